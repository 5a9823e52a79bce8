// What is known of the way back to this node, and of members that it cannot talk to although they are there.

internal import ClusterModel
import Synchronization

/// Has this node called back after it has joined, and again while it is not reached.
final class ReachedAddress: Sendable {
    private struct State {
        var ask: (@Sendable (Endpoint) async -> CallBack.Outcome)?
        var onTrouble: (@Sendable (AddressTrouble) -> Void)?
        var member: Endpoint?
        var evidence = AddressEvidence()
        var isLooking = false
    }

    /// Between two looks while the node is not reached.
    private static let pause = Duration.seconds(30)

    private let state = Mutex(State())

    var trouble: AddressTrouble? { state.withLock { $0.evidence.trouble } }

    func set(
        _ ask: @escaping @Sendable (Endpoint) async -> CallBack.Outcome,
        onTrouble: @escaping @Sendable (AddressTrouble) -> Void
    ) {
        state.withLock { ($0.ask, $0.onTrouble) = (ask, onTrouble) }
    }

    /// A member has let this node in.
    func hear(of member: Endpoint) {
        let begins = state.withLock { state in
            state.member = member
            defer { state.isLooking = true }
            return !state.isLooking
        }
        guard begins else { return }
        Task {
            while await look()?.isOpen == true {
                do { try await Task.sleep(for: Self.pause) } catch { break }
            }
            state.withLock { $0.isLooking = false }
        }
    }

    /// Asks for call-backs until they prove the address right or wrong, or no further one fits before the deadline. Returns
    /// the problem that is proven.
    func verify(until deadline: ContinuousClock.Instant) async -> AddressTrouble? {
        for _ in 0..<AddressEvidence.timeoutCount {
            guard let evidence = await look(), evidence.isOpen, evidence.trouble == nil,
                ContinuousClock.now + CallBack.promptReport < deadline
            else { break }
        }
        return trouble
    }

    /// Asks the member that has let this node in to call it. Nil when there is none yet.
    private func look() async -> AddressEvidence? {
        let (ask, member) = state.withLock { ($0.ask, $0.member) }
        guard let ask, let member else { return nil }
        let outcome = await ask(member)
        let (before, evidence, onTrouble) = state.withLock { state in
            let before = state.evidence.trouble
            state.evidence.note(outcome)
            return (before, state.evidence, state.onTrouble)
        }
        if let trouble = evidence.trouble, trouble != before { onTrouble?(trouble) }
        return evidence
    }
}

/// Members that are there and with which this node has no key in common.
final class KeylessMembers: Sendable {
    private let ids = Mutex<Set<NodeID>>([])

    var members: [NodeID] { ids.withLock { $0.sorted() } }

    func note(_ id: NodeID, isKeyless: Bool) {
        ids.withLock { ids in
            if isKeyless { ids.insert(id) } else if !ids.isEmpty { ids.remove(id) }
        }
    }
}
