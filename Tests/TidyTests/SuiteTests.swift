// Rules that keep every test isolated.

import Foundation
import TestHarness
import Testing

@Suite(.computes) struct SuiteTests {
    @Test func `every suite has a lane`() throws {
        let files = try SourceTree.files(in: "Tests", suffixes: [".swift"]).filter { $0.mentions("@Test") }
        #expect(files.count > 200)
        for file in files {
            let starts = file.lines.indices.filter { file.lines[$0].hasPrefix("@Suite") }
            #expect(!starts.isEmpty, "\(file.path) has tests, but no suite")
            for start in starts {
                let end = try #require(file.lines[start...].firstIndex { $0.hasSuffix("{") })
                let traits = file.lines[start...end].joined()
                let hasLane = [".computes", ".waits", ".runsAlone"].contains { traits.contains($0) }
                #expect(hasLane, "\(file.path):\(start + 1): add .computes, .waits or .runsAlone")
            }
        }
    }
}
