// A node that is short of CPU does not add to the overload of a large cluster.

import ClusterModel
import TestHarness
import Testing

@testable import Membership

@Suite(.computes) struct StarvationTests {
    /// Runs for two minutes with every timer late, among members that answer pings after `answerTime`.
    private func drive(among count: Int, lateness: Duration, answerTime: Duration) -> Driver {
        var driver = Driver(among: count)
        driver.respond = { MembershipEffect.answers(to: $0, silent: []).map { (answerTime, $0.input) } }
        let end = driver.now + .seconds(120)
        while driver.now < end, let deadline = driver.core.nextDeadline {
            driver.run(for: max(.zero, deadline - driver.now - .nanoseconds(1)))
            if driver.core.nextDeadline == deadline { driver.pause(for: lateness + .nanoseconds(1)) }
        }
        return driver
    }

    private func handshakeCount(_ driver: Driver) -> Int {
        driver.effects.count { if case .probeOverStream = $0 { true } else { false } }
    }

    @Test func `slow answers cause neither handshakes nor suspicions`() {
        let starved = drive(among: 100, lateness: .milliseconds(190), answerTime: .seconds(5))
        #expect(starved.core.isStarved && starved.core.counters.probes > 5)
        #expect(handshakeCount(starved) <= 5 && starved.core.counters.suspicionsRaised <= 1)
        let punctual = drive(among: 100, lateness: .zero, answerTime: .seconds(5))
        #expect(handshakeCount(punctual) > 10 && punctual.core.counters.suspicionsRaised > 3)
    }

    @Test func `a starved node still convicts a member that is gone`() {
        var driver = drive(among: 40, lateness: .milliseconds(190), answerTime: .milliseconds(1))
        driver.respond = { MembershipEffect.answers(to: $0, silent: [7]) }
        driver.hear(Make.update(7, .suspect))
        driver.run(for: .seconds(300)) { $0.status(7) == .dead }
        #expect(driver.status(7) == .dead)
    }

    @Test func `the usual pace returns with the CPU`() {
        var driver = drive(among: 100, lateness: .seconds(1), answerTime: .milliseconds(1))
        #expect(driver.core.isStarved)
        driver.run(for: .seconds(300))
        #expect(!driver.core.isStarved)
    }

    @Test func `a small cluster keeps its pace`() {
        #expect(!drive(among: 10, lateness: .seconds(1), answerTime: .milliseconds(1)).core.isStarved)
    }
}
