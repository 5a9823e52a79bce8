// Names of seeds that get their addresses after the node has started.

import ClusterModel
@testable import NodeCluster
import TestHarness
import Testing

@Suite(.computes) struct SeedNamesTests {
    private let own = Endpoint(ipv4: 0x7F00_0001, port: 7_400)
    private let second = Endpoint(ipv4: 0x7F00_0002, port: 7_400)
    private let third = Endpoint(ipv4: 0x7F00_0003, port: 7_400)

    @Test func `a name without an address is a problem until it has one`() {
        let names = SeedNames(["seed:7400"], addresses: [])
        #expect(names.note([], isAlone: true).isEmpty)
        #expect(names.problem == "none of its seeds can be resolved: seed")
        #expect(names.note([own, second], isAlone: true) == [own, second])
        #expect(names.problem == nil)
    }

    @Test func `a lookup replaces the addresses, unless it fails`() {
        let names = SeedNames(["seed"], addresses: [own, second])
        #expect(names.note([], isAlone: false) == [own, second])
        #expect(names.note([own, third], isAlone: false) == [own, third])
    }

    @Test func `a node without seeds, or with company, has no problem`() {
        #expect(SeedNames([], addresses: []).problem == nil)
        let names = SeedNames(["seed"], addresses: [])
        _ = names.note([], isAlone: false)
        #expect(names.problem == nil)
    }
}
