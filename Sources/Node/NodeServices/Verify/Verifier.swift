// The nodes that recognise jobs again, and how many each is given at once.

import ClusterModel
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
        let number: UInt64
        let candidates: [Verifier]
        let continuation: CheckedContinuation<Verifier?, Never>
    }

    private struct State {
        var free: [NodeID: Int]
        /// By age.
        var waiters: [Waiter] = []
        var waiterCount: UInt64 = 0
    }

    private let state: Mutex<State>

    init(_ verifiers: [Verifier]) {
        state = Mutex(State(free: Dictionary(verifiers.map { ($0.id, $0.permitCount) }) { first, _ in first }))
    }

    /// Runs `body` with the node that has most room, of equals the first.
    ///
    /// Throws `CancellationError`, and what `body` throws.
    func withOne<Value>(
        of candidates: [Verifier], _ body: (Verifier) async throws -> Value
    ) async throws -> Value {
        let verifier = try await take(candidates)
        defer { give(verifier) }
        return try await body(verifier)
    }

    private func take(_ candidates: [Verifier]) async throws -> Verifier {
        let number = state.withLock { state in
            state.waiterCount += 1
            return state.waiterCount
        }
        let verifier = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer = state.withLock { state -> Verifier?? in
                    // If it is cancelled later than here, the handler finds the waiter.
                    if Task.isCancelled { return .some(nil) }
                    let freest = candidates.max { (state.free[$0.id] ?? 0) < (state.free[$1.id] ?? 0) }
                    if let freest, let free = state.free[freest.id], free > 0 {
                        state.free[freest.id] = free - 1
                        return .some(freest)
                    }
                    state.waiters.append(Waiter(number: number, candidates: candidates, continuation: continuation))
                    return nil
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            let waiter = state.withLock { state in
                state.waiters.firstIndex { $0.number == number }.map { state.waiters.remove(at: $0) }
            }
            waiter?.continuation.resume(returning: nil)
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
        waiter?.continuation.resume(returning: verifier)
    }
}
