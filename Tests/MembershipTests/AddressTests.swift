// A member whose address changes while it runs.

import ClusterModel
import TestHarness
import Testing

@testable import Membership

@Suite(.computes) struct AddressTests {
    private let newAddress: Endpoint = Make.endpoint(99)

    @Test func `a node announces a new address at once, in an alive update with a raised incarnation`() throws {
        var driver = Driver(among: 5)
        driver.give(.address(newAddress))
        #expect(driver.events == [.moved(Make.id(1), from: Make.endpoint(1))])
        let told = try #require(driver.sent.first?.packet.updates.first)
        #expect(told.status == .alive && told.incarnation == 1 && told.facts?.endpoint == newAddress)
        driver.forgetEffects()
        driver.give(.address(newAddress))
        #expect(driver.effects.isEmpty && driver.core.own.incarnation == 1)
    }

    @Test(arguments: [Duration.zero, .seconds(5), .seconds(120)])
    func `all members learn the address, however long the node was cut off before`(outage: Duration) {
        var world = World(count: 5)
        world.passes = { from, to, _ in from != 3 && to != 3 }
        world.run(for: outage)
        world.passes = { _, _, _ in true }
        world.give(3, .address(newAddress))
        world.run(for: .seconds(15))
        for number in 1...5 {
            let view = world[number].view(of: Make.id(3))
            #expect(view?.facts.endpoint == newAddress && view?.status == .alive, "at node \(number)")
        }
    }

    @Test func `a member remembers the new address for its next start`() {
        var world = World(count: 3)
        world.give(3, .address(newAddress))
        world.run(for: .seconds(60))
        #expect(world.events.count { $0.event == .moved(Make.id(3), from: Make.endpoint(3)) } == 3)
        let kept = world.effects.compactMap { done -> [RememberedMember]? in
            if done.node == 1, case .remember(let members) = done.effect { members } else { nil }
        }
        #expect(kept.last?.contains { $0.endpoint == newAddress } == true)
    }
}
