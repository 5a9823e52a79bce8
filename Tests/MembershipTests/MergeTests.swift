// Which clusters merge, and which must stay apart although they share a key and a name.

import ClusterModel
import TestHarness
import Testing

@testable import Membership

@Suite(.computes) struct MergeTests {
    /// A new machine with a new id at the address of `former`.
    private func successor(_ number: Int, of former: Int, in world: World) -> Membership {
        var facts = Make.facts(number)
        facts.endpoint = Make.endpoint(former)
        return Membership(
            configuration: MembershipConfiguration(), cluster: Make.cluster, identity: Make.identity(number),
            facts: facts, seed: UInt64(number), at: world.now)
    }

    private func remembered(_ numbers: Int...) -> [RememberedMember] {
        numbers.map { RememberedMember(id: Make.id($0), name: "node-\($0)", endpoint: Make.endpoint($0)) }
    }

    private func exchangeCount(_ world: World, with number: Int) -> Int {
        world.effects.count {
            if case .exchange(_, _, Make.endpoint(number), _, _) = $0.effect { true } else { false }
        }
    }

    @Test(arguments: [1, 2, 3, 4, 5] as [UInt64])
    func `seeds that are replaced by empty machines merge with the cluster`(seed: UInt64) {
        let seeds = [Make.endpoint(1), Make.endpoint(2)]
        var world = World(count: 5, seed: seed)
        for number in 3...5 { world.give(number, .join(seeds)) }
        world.run(for: .seconds(5))
        for number in 1...2 { world.stop(number) }
        world.run(for: .seconds(60))
        #expect(world[3].presentCount == 3)
        world.start(successor(11, of: 1, in: world), as: 11)
        world.start(successor(12, of: 2, in: world), as: 12)
        world.start(Make.core(13, at: world.now), as: 13)
        for number in 11...13 { world.give(number, .join(seeds)) }
        world.run(for: .seconds(90)) { $0.agrees && $0[3].presentCount == 6 }
        #expect(world.agrees && world[3].presentCount == 6 && world[13].presentCount == 6)
    }

    @Test func `two clusters merge when one discovers a node of the other`() {
        var world = World(count: 3)
        for number in 11...13 { world.start(Make.core(number, at: world.now), as: number) }
        for number in 12...13 { world.give(number, .join([Make.endpoint(11)])) }
        world.run(for: .seconds(10))
        #expect(world[1].presentCount == 3 && world[11].presentCount == 3)
        world.give(2, .discovered([SeedContact(Make.endpoint(13), member: Make.id(13))], source: 1))
        world.run(for: .seconds(10)) { $0.agrees }
        #expect(world.agrees && world[1].presentCount == 6)
    }

    @Test func `a seed is asked at a bounded rate while no member is there, and not once it is withdrawn`() {
        var world = World(count: 12)
        for number in 1...12 { world.give(number, .discovered([SeedContact(Make.endpoint(99))], source: 0)) }
        world.run(for: .seconds(20))
        world.effects = []
        world.run(for: .seconds(200))
        #expect((8...40).contains(exchangeCount(world, with: 99)), "about once in 10 s by all nodes together")
        for number in 1...12 { world.give(number, .discovered([], source: 0)) }
        world.effects = []
        world.run(for: .seconds(100))
        #expect(exchangeCount(world, with: 99) == 0)
    }

    @Test func `a restarted node finds its cluster through a remembered member`() {
        var world = World(count: 3)
        world.start(Make.core(3, boot: 2, at: world.now), as: 3)
        world.give(3, .rejoin(remembered(1, 2)))
        world.run(for: .seconds(10)) { $0.agrees }
        #expect(world.agrees && world[3].isJoined && world[3].presentCount == 3)
    }

    @Test func `a restarted node does not join a stranger at a remembered address`() {
        var world = World(count: 2)
        world.stop(1)
        world.start(successor(11, of: 1, in: world), as: 11)
        world.start(Make.core(2, boot: 2, at: world.now), as: 2)
        world.give(2, .rejoin(remembered(1)))
        world.run(for: .seconds(120))
        #expect(exchangeCount(world, with: 1) > 1)
        #expect(world[2].members.count == 1 && world[11].members.count == 1)
        // The operator's word still counts.
        world.give(2, .join([Make.endpoint(1)]))
        world.run(for: .seconds(40)) { $0.agrees }
        #expect(world.agrees && world[2].presentCount == 2)
    }

    @Test(arguments: [1, 2, 3, 4, 5] as [UInt64])
    func `probes and gossip for a dead member do not draw in the stranger at its address`(seed: UInt64) {
        var world = World(count: 5, seed: seed)
        world.stop(1)
        world.start(successor(11, of: 1, in: world), as: 11)
        world.start(Make.core(2, boot: 2, seed: seed, at: world.now), as: 2)
        world.give(2, .rejoin(remembered(1, 3)))
        world.run(for: .seconds(120))
        #expect(world[11].counters.misdirected > 0)
        #expect(world[11].members.count == 1)
        #expect(world[2].presentCount == 4 && world[2].view(of: Make.id(11)) == nil)
    }

    @Test func `a member that stops on purpose is told from one that was convicted`() {
        var world = World(count: 4)
        world.give(3, .leaveForRestart)
        world.stop(4)
        world.run(for: .seconds(60))
        let views = [3, 4].compactMap { world[1].view(of: Make.id($0)) }
        #expect(views.map(\.status) == [.dead, .dead])
        #expect(views.map(\.isStopped) == [true, false])
    }
}
