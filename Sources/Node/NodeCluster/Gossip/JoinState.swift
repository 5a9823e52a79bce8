// Who waits for this node to be joined: `node join` at a running node, and a node that was started by it.

import ClusterModel
import Dispatch
import Membership
import NodeSupport
import Synchronization

/// Follows the membership core's tries to join.
final class JoinState: Sendable {
    private typealias Waiter = Latch<Result<(through: Endpoint, members: Int), OperationError>>

    private struct State {
        var waiters: [Waiter] = []
        var hasJoined = false
        /// Of the latest `join`.
        var seeds: [Endpoint] = []
        /// What went wrong at the latest try of each address.
        var complaints: [Endpoint: String] = [:]

        var complaint: String {
            complaints.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }.joined(separator: "; ")
        }

        /// The failure of a join, if a seed did respond but has another key.
        var keyFailure: OperationError? {
            let seeds = complaints.filter { $0.value.contains(JoinState.wrongKeyText) }.keys.sorted()
            guard !seeds.isEmpty else { return nil }
            return OperationError(
                "\(JoinState.wrongKeyText): this node has no key in common with "
                    + seeds.map(\.description).joined(separator: ", "),
                hint:
                    "copy the key file from a member, stop this node if it still runs, and join again with --key FILE",
                kind: .incomplete, code: "join-timeout")
        }
    }

    /// How `PeerFailure` words a handshake without a common key; the membership core passes on only the text.
    private static let wrongKeyText: String = "wrong cluster key"

    private let state = Mutex(State())

    /// Why the node has not found the cluster that it was told to join; nil if it has, or was not told to join one.
    var problem: String? {
        state.withLock { state in
            state.hasJoined || state.complaints.isEmpty ? nil : "no seed has accepted it: \(state.complaint)"
        }
    }
    private let isJoining: Bool
    private let onFatal: @Sendable (OperationError) -> Void
    private let timers = DispatchQueue(label: "join")

    init(isJoining: Bool, onFatal: @escaping @Sendable (OperationError) -> Void) {
        self.isJoining = isJoining
        self.onFatal = onFatal
    }

    func note(_ event: MembershipEvent) {
        switch event {
        case .joined(let endpoint, let members):
            let waiters = state.withLock { state in
                (state.hasJoined, state.complaints) = (true, [:])
                return exchange(&state.waiters, with: [])
            }
            for waiter in waiters { waiter.set(.success((endpoint, members))) }
        case .joinFailed(let endpoint, let why, _):
            let failure: OperationError? = state.withLock { state in
                state.complaints[endpoint] = why
                let isFinal: Bool = state.seeds.allSatisfy { state.complaints[$0]?.contains(Self.wrongKeyText) == true }
                return isFinal ? state.keyFailure : nil
            }
            if let failure { failWaiters(failure, code: failure.code) }
        case .joinRefused(let endpoint, let refusal, _):
            let hasJoined = state.withLock { state in
                state.complaints[endpoint] = refusal.description
                return state.hasJoined
            }
            guard case .mismatch(let mismatch) = refusal, !hasJoined else { return }
            let failure: OperationError =
                if case .release = mismatch {
                    OperationError("the node at \(endpoint) is refused: \(mismatch)", kind: .refused)
                } else {
                    OperationError(
                        "the node at \(endpoint) belongs to another cluster: \(mismatch)",
                        hint: "set [cluster] name and shards to match that cluster, or use another seed", kind: .refused
                    )
                }
            failWaiters(failure)
            if isJoining { onFatal(failure) }
        default: break
        }
    }

    /// Drops the complaints about addresses that are no longer seeds.
    func forget(_ endpoints: Set<Endpoint>) {
        state.withLock { state in for endpoint in endpoints { state.complaints[endpoint] = nil } }
    }

    private func failWaiters(_ failure: OperationError, code: String = "join") {
        let failure = OperationError(failure.message, hint: failure.hint, kind: failure.kind, code: code)
        for waiter in state.withLock({ exchange(&$0.waiters, with: []) }) { waiter.set(.failure(failure)) }
    }

    /// Begins a try and returns when a seed has answered. Throws when none has within the time, one refuses, or all
    /// have another key.
    func join(_ seeds: [Endpoint], within timeout: Duration, _ begin: () -> Void) async throws -> (
        through: Endpoint, members: Int
    ) {
        let waiter = Waiter()
        state.withLock { state in
            (state.hasJoined, state.seeds) = (false, seeds)
            state.complaints = [:]
            state.waiters = state.waiters.filter { $0.value == nil } + [waiter]
        }
        timers.asyncAfter(deadline: .now() + timeout.inSeconds) { [self] in
            let (complaint, keyFailure) = state.withLock { ($0.complaint, $0.keyFailure) }
            let failure: OperationError =
                keyFailure
                ?? OperationError(
                    "no seed answered within \(Int(timeout.inSeconds)) s\(complaint.isEmpty ? "" : ": ")\(complaint)",
                    hint: "the node keeps retrying; `node doctor` tests each seed", kind: .incomplete,
                    code: "join-timeout")
            waiter.set(.failure(failure))
        }
        begin()
        return try await waiter.wait().get()
    }

    /// Ends a node that was started by `node join` and is still alone after that time.
    func giveUp(after timeout: Duration, _ seeds: [String]) {
        timers.asyncAfter(deadline: .now() + timeout.inSeconds) { [self] in
            let (hasJoined, complaint, keyFailure) = state.withLock { ($0.hasJoined, $0.complaint, $0.keyFailure) }
            guard !hasJoined else { return }
            onFatal(
                keyFailure
                    ?? OperationError(
                        "no seed answered within \(Int(timeout.inSeconds)) s (\(seeds.joined(separator: ", ")))\(complaint.isEmpty ? "" : ": ")\(complaint)",
                        hint:
                            "check that the seeds are running with the same key and that their port is open for UDP and TCP; `node doctor` tests this",
                        kind: .incomplete))
        }
    }
}
