// Tracks what a fallback engine has cost on this machine, across restarts, and whether its spending limit is reached.

internal import ClusterModel
import Dispatch
import FoundationEssentials
import Synchronization
internal import SystemSupport

/// The total cost of one fallback engine on this machine, which is saved to a file in the background.
final class SpendingTracker: Sendable {
    private struct State {
        var micros: Int
        /// Whether a write is on its way that will have the amount of then.
        var isWriting = false
    }

    private static let files = DispatchQueue(label: "reader-spending")

    private let file: String?
    private let limit: Int?
    private let state: Mutex<State>

    /// - Parameters:
    ///   - file: where the amount is kept; nil keeps nothing. A file that cannot be read counts as an empty one.
    ///   - limit: dollars; nil: none.
    init(file: String?, limit: Double?) {
        self.file = file
        self.limit = limit.map { ReaderPrice(page: $0).micros() }
        let stored = file.flatMap { try? String(contentsOfFile: $0, encoding: .utf8) }
        let micros = stored.flatMap { Int($0.trimmed) } ?? 0
        state = Mutex(State(micros: max(micros, 0)))
    }

    /// Millionths of a dollar.
    var micros: Int { state.withLock { $0.micros } }

    /// Whether nothing more is to be paid. Pages that are being read then still are.
    var isAtLimit: Bool { limit.map { micros >= $0 } ?? false }

    func add(_ micros: Int) {
        guard micros > 0 else { return }
        let isFirst = state.withLock { state in
            state.micros = state.micros.addingReportingOverflow(micros).overflow ? .max : state.micros + micros
            defer { state.isWriting = true }
            return !state.isWriting
        }
        guard isFirst, let file else { return }
        Self.files.async { [self] in
            let amount = state.withLock { state in
                state.isWriting = false
                return state.micros
            }
            // A disk that is full costs the node more than this.
            try? AtomicFile.replace(file, with: "\(amount)\n".utf8)
        }
    }
}
