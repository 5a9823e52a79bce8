// Numbers in names stand in the order of their values.

import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct SourceOrderTests {
    @Test(arguments: [
        ["/a/1.tif", "/a/2.tif", "/a/010.tif", "/a/10.tif", "/a/100.tif", "/b/1.tif"],
        ["", "0", "00", "007", "07", "7", "8", "a", "a1", "a1b", "a1b2", "a1b10", "a2"],
        ["vol 2 page 9", "vol 2 page 11", "vol 10 page 1"],
        ["x" + String(repeating: "9", count: 130), "x1" + String(repeating: "0", count: 130)],
    ])
    func `names with numbers`(names: [String]) {
        let sorted = names.reversed().map { (name: $0, key: SourceOrder.natural.key(of: Array($0.utf8))) }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        #expect(sorted.map(\.name) == names)
    }

    @Test func `the order of bytes is that of the sources`() {
        #expect(SourceOrder.bytes.key(of: [3, 1, 2]) == [3, 1, 2])
    }
}
