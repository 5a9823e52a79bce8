// Names of seeds that get their addresses after the node has started.

import ClusterModel
import Testing

@testable import NodeRuntime

@Suite struct SeedNamesTests {
    private let own = Endpoint(ipv4: 0x7F00_0001, port: 7_400)
    private let second = Endpoint(ipv4: 0x7F00_0002, port: 7_400)
    private let third = Endpoint(ipv4: 0x7F00_0003, port: 7_400)

    @Test func `a name without an address is a trouble until it has one, which is joined once`() {
        let names = SeedNames(["seed:7400"], addresses: [])
        #expect(names.note([], members: [own]).isEmpty)
        #expect(names.trouble == "none of its seeds can be resolved: seed")
        #expect(names.note([own, second], members: [own]) == [second])
        #expect(names.trouble == nil)
        // A name server that fails for a while makes no address new.
        #expect(names.note([], members: [own]).isEmpty)
        #expect(names.note([own, second], members: [own]).isEmpty)
    }

    @Test func `a cluster joins the strangers that its name gets, and not its members`() {
        let names = SeedNames(["seed"], addresses: [own])
        #expect(names.note([own, second, third], members: [own, second]) == [third])
    }

    @Test func `a node without seeds, or with company, has no trouble`() {
        #expect(SeedNames([], addresses: []).trouble == nil)
        let names = SeedNames(["seed"], addresses: [])
        _ = names.note([], members: [own, second])
        #expect(names.trouble == nil)
    }
}
