// To whom there may be something to send.

import ClusterModel
@testable import Coordination
import TestHarness
import Testing

@Suite("States of peers", .computes)
struct PeerStatesTests {
    private let now = Instant.origin + .seconds(10)
    private let first = NodeID(Bits128(high: 1, low: 1))
    private let second = NodeID(Bits128(high: 2, low: 2))

    @Test func `the greatest backlog that gossip can tell is a backlog`() {
        let load = KnownLoad(metrics: LoadMetrics(workers: 1, backlog: .max, secondsToDrain: 5), since: now)
        #expect(load.expectedBacklog(at: now) > 1 << 62)
    }

    /// Who is not waiting for anybody any more.
    private func settled() -> PeerStates {
        var peers = PeerStates()
        _ = peers.takePending(owed: [], at: now)
        return peers
    }

    @Test("At the start, whoever is owed something is pending, once")
    func start() {
        var peers = PeerStates()
        #expect(peers.areAllPending)
        #expect(peers.takePending(owed: [second, first], at: now) == [first, second])
        #expect(!peers.areAllPending)
        #expect(peers.takePending(owed: [], at: now).isEmpty)
    }

    @Test("All that are known are pending after they were woken together")
    func wakeAll() {
        var peers = settled()
        peers[first] = PeerState()
        #expect(peers.takePending(owed: [], at: now).isEmpty)
        peers.wakeAll()
        #expect(peers.takePending(owed: [second], at: now) == [first, second])
    }

    @Test("Who has not confirmed is pending when it is time to send again, until it has or is gone")
    func resend() {
        var peers = settled()
        var state = PeerState()
        state.resendAt = now
        peers[first] = state
        peers[second] = state
        #expect(peers.nextResend == now)
        #expect(peers.takePending(owed: [], at: now - .nanoseconds(1)).isEmpty)
        #expect(peers.takePending(owed: [], at: now) == [first, second])
        state.resendAt = nil
        peers[first] = state
        peers[second] = nil
        #expect(peers.nextResend == nil)
        #expect(peers.takePending(owed: [], at: now).isEmpty)
    }
}
