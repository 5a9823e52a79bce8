// The requests through which a node may yet receive jobs, and that have no open submission record.
//
// They are reported, not recorded: nothing of them has been acknowledged, so they end with their request or their node.

import SwiftProtobuf
import Synchronization
import Wire

/// One node's streams of one kind.
package final class OpenStreams: Sendable {
    /// A node reports streams among its watches, under IDs with these prefixes.
    enum Kind: String {
        /// It keeps its batch incomplete.
        case upload = "upload:"
        /// `submit --watch -`, which keeps the fleet from being idle.
        case liveInput = "input:"
    }

    /// Has a stream reported for as long as it exists.
    package final class Hold: Sendable {
        private let owner: OpenStreams
        private let batch: String

        fileprivate init(_ owner: OpenStreams, batch: String) {
            (self.owner, self.batch) = (owner, batch)
            owner.counts.withLock { $0[batch, default: 0] += 1 }
        }

        deinit { owner.counts.withLock { counts in counts[batch] = counts[batch].flatMap { $0 > 1 ? $0 - 1 : nil } } }
    }

    private let kind: Kind
    private let counts: Mutex<[String: Int]> = Mutex([:])

    init(_ kind: Kind) { self.kind = kind }

    /// - Parameter batch: as a command names it.
    package func hold(batch: String) -> Hold { Hold(self, batch: batch) }

    var batches: [String] { counts.withLock { Array($0.keys) } }

    /// One message for each batch.
    var progress: [Ocr_V1_WatchProgress] {
        batches.map { batch in
            return Ocr_V1_WatchProgress.with { $0.id = kind.rawValue + batch }
        }
    }

    /// The names of the batches for which a node has streams of a kind.
    static func batches(with kind: Kind, in report: Ocr_V1_ReportResponse) -> [String] {
        report.watches.filter { $0.id.hasPrefix(kind.rawValue) }.map { String($0.id.dropFirst(kind.rawValue.count)) }
    }
}
