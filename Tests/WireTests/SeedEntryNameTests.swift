// Names of entries in a seed registry: only the cluster key makes one, and only for its own cluster.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite(.computes) struct SeedEntryNameTests {
    private let key = ClusterKey.random()
    private let member = NodeID(Bits128(high: 1, low: 2))
    private let endpoint = Endpoint(ipv4: 0x0A00_0007, port: 7_400)

    private var name: String { SeedEntryName.make(cluster: "ocr", member: member, endpoint: endpoint, key: key) }

    @Test(arguments: [Endpoint(ipv4: 0x0A00_0007, port: 1), Endpoint(address: Bits128(high: 9, low: 9), port: 65_535)])
    func `an entry is read with any accepted key`(endpoint: Endpoint) throws {
        var keyring = Keyring(.random())
        try keyring.add(key)
        let name = SeedEntryName.make(cluster: "a.b", member: member, endpoint: endpoint, key: key)
        #expect(SeedEntryName.read(name, cluster: "a.b", keyring: keyring) == .entry(member, endpoint))
        #expect(SeedEntryName.read(name, cluster: "a", keyring: keyring) == .unrelated)
    }

    @Test func `another key, address or cluster name does not authenticate`() {
        #expect(SeedEntryName.read(name, cluster: "ocr", keyring: Keyring(.random())) == .otherKey)
        let moved = name.replacing(".0a000007.", with: ".0a000008.")
        #expect(SeedEntryName.read(moved, cluster: "ocr", keyring: Keyring(key)) == .otherKey)
        #expect(SeedEntryName.read("x" + name, cluster: "xocr", keyring: Keyring(key)) == .otherKey)
    }

    @Test(arguments: ["", "ocr.", "ocr.....", "ocr.txt", "ocr.1.2.3.4"])
    func `other files are ignored`(name: String) {
        #expect(SeedEntryName.read(name, cluster: "ocr", keyring: Keyring(key)) == .unrelated)
    }
}
