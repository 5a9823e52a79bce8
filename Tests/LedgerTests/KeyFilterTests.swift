// The filter that spares the ledger a lookup for most new keys.

import ClusterModel
import TestHarness
import Testing

@testable import Ledger

@Suite(.computes) struct KeyFilterTests {
    @Test func `knows every added key while it grows from a list into a Bloom filter`() {
        let keys: [JobKey] = (1...100).map { (number: UInt64) in JobKey(Bits128(high: number, low: number << 2)) }
        var filter = KeyFilter()
        for (index, key) in keys.enumerated() {
            #expect(!filter.mayContain(key))
            filter.add(key)
            #expect(keys[...index].allSatisfy { filter.mayContain($0) })
        }
    }
}
