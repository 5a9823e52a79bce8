// What a timer says that is not set, due, or still to come.

import ClusterModel
@testable import Coordination
import TestHarness
import Testing

@Suite("Timers", .computes)
struct TimersTests {
    private let now = Instant.origin + .seconds(10)

    @Test("A timer that is not set is neither due nor ahead")
    func unset() {
        let timers = Timers()
        #expect(!timers.isDue(.leases, at: now))
        #expect(!timers.isAhead(.leases, at: now))
        #expect(timers.earliest { _ in true } == nil)
    }

    @Test("A timer is due from its time on")
    func due() {
        var timers = Timers()
        timers[.leases] = now
        #expect(timers.isDue(.leases, at: now))
        #expect(!timers.isAhead(.leases, at: now))
        #expect(!timers.isDue(.leases, at: now - .nanoseconds(1)))
        #expect(timers.isAhead(.leases, at: now - .nanoseconds(1)))
    }

    @Test("A start changes no timer that is set; bringing it forward never puts it off")
    func changes() {
        var timers = Timers()
        timers.start(.leases, at: now)
        timers.start(.leases, at: now - .seconds(1))
        #expect(timers[.leases] == now)
        timers.bringForward(.leases, to: now + .seconds(1))
        #expect(timers[.leases] == now)
        timers.bringForward(.leases, to: now - .seconds(1))
        #expect(timers[.leases] == now - .seconds(1))
        timers.bringForward(.renewal, to: now)
        #expect(timers[.renewal] == now)
    }

    @Test("The earliest is sought among those that count")
    func earliest() {
        var timers = Timers()
        timers[.leases] = now
        timers[.renewal] = now + .seconds(1)
        #expect(timers.earliest { _ in true } == now)
        #expect(timers.earliest { $0 != .leases } == now + .seconds(1))
    }
}
