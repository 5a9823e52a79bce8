// The nodes that recognise jobs again, and how many each is given at once.

import ClusterModel
import NodeSupport
import Synchronization
import Wire

/// A node that recognises jobs again.
struct Verifier: Sendable {
    let id: NodeID
    /// Nil for this node.
    let other: RemoteNode?
    let report: Ocr_V1_NodeStatus

    var name: String { report.name }
    var instructionSet: String? { report.knownInstructionSet }

    /// One job for each worker that it has for this, and one whose image is fetched meanwhile.
    var permitCount: Int { VerifyWorkers.slotCount(beside: Int(clamping: report.workers)) + 1 }

    func has(_ language: String) -> Bool {
        (LanguageSpecification.names(in: language) ?? []).allSatisfy { report.languages.contains($0) }
    }

    /// The nodes that may verify a job: those that did not recognise it, limited to those with its models if there are
    /// any. If there is no other node, the one that recognised it.
    static func candidates(_ verifiers: [Verifier], for language: String, recognisedBy node: NodeID) -> [Verifier] {
        let others = verifiers.filter { $0.id != node }
        let able = others.filter { $0.has(language) }
        return able.isEmpty ? (others.isEmpty ? verifiers : others) : able
    }
}

extension Ocr_V1_NodeStatus {
    var knownInstructionSet: String? { hasInstructionSet ? instructionSet : nil }
}

/// Whoever may ask one of some nodes waits until the first of them has room.
final class VerifierPermits: Sendable {
    private struct Waiter {
        let candidates: [Verifier]
        /// Set by whoever removes the waiter; to nil if it is cancelled.
        let permit = Latch<Verifier?>()
    }

    private struct State {
        var free: [NodeID: Int]
        /// By age.
        var waiters: [Waiter] = []
    }

    private let state: Mutex<State>

    init(_ verifiers: [Verifier]) {
        state = Mutex(State(free: Dictionary(verifiers.map { ($0.id, $0.permitCount) }) { first, _ in first }))
    }

    /// Runs `body` with the node that has most room, of equals the first.
    ///
    /// Throws `CancellationError`, and what `body` throws.
    func withOne<Value>(of candidates: [Verifier], _ body: (Verifier) async throws -> Value) async throws -> Value {
        let verifier = try await take(candidates)
        defer { give(verifier) }
        return try await body(verifier)
    }

    private func take(_ candidates: [Verifier]) async throws -> Verifier {
        try Task.checkCancellation()
        let waiter = Waiter(candidates: candidates)
        state.withLock { state in
            let freest = candidates.max { (state.free[$0.id] ?? 0) < (state.free[$1.id] ?? 0) }
            guard let freest, let free = state.free[freest.id], free > 0 else { return state.waiters.append(waiter) }
            state.free[freest.id] = free - 1
            waiter.permit.set(freest)
        }
        let verifier: Verifier? = await withTaskCancellationHandler {
            await waiter.permit.wait()
        } onCancel: {
            let removed: Waiter? = state.withLock { state in
                state.waiters.firstIndex { $0.permit === waiter.permit }.map { state.waiters.remove(at: $0) }
            }
            removed?.permit.set(nil)
        }
        guard let verifier else { throw CancellationError() }
        return verifier
    }

    private func give(_ verifier: Verifier) {
        let waiter = state.withLock { state -> Waiter? in
            let first = state.waiters.firstIndex { $0.candidates.contains { $0.id == verifier.id } }
            guard let first else {
                state.free[verifier.id, default: 0] += 1
                return nil
            }
            return state.waiters.remove(at: first)
        }
        waiter?.permit.set(verifier)
    }
}
