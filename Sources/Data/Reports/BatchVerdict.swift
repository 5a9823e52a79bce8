// The verdict on the files of finished batches. The node computes it; a client does so only for a node up to 0.3.

import ClusterModel
import Results
import Synchronization
import Wire

/// The queries from which a `BatchVerdict` is computed.
package protocol JobQueries: Sendable {
    func allBatches() async throws -> Ocr_V1_BatchesResponse
    /// Returns only if the list is complete.
    func list(_ request: Ocr_V1_JobsRequest, to send: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void)
        async throws
    /// Whether a job is known to belong to an earlier version of its file.
    func isSuperseded(_ line: Ocr_V1_JobLine, in batch: String) async throws -> Bool
}

/// The worst verdict on any file, with counts of the jobs that are done but damaged.
package struct BatchVerdict: Sendable {
    /// All damaged jobs.
    package private(set) var count: UInt64 = 0
    /// Those of them with a page that could not be read at all.
    package private(set) var incomplete: UInt64 = 0
    /// Those of them whose PDF the sink could not be given.
    package private(set) var withoutPDF: UInt64 = 0
    /// Those of them that have kept their earlier text after a `relabel`.
    private var notRelabelled: UInt64 = 0
    /// Those of them that have all their pages and outputs.
    private var readInPart: UInt64 = 0
    package private(set) var verdict: FileVerdict = .whole

    /// What a request for jobs names as their outcome to get the damaged ones.
    package static let damagedOutcome: String = "damaged"

    /// The command that lists them.
    package static func command(batch: String?) -> String {
        "node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "") + " --damaged"
    }

    /// Judges a batch, or all (nil), whose wait has ended with `progress`.
    package static func of(_ batch: String?, after progress: Ocr_V1_WaitProgress, asking cluster: some JobQueries)
        async throws -> BatchVerdict
    {
        let all: Ocr_V1_BatchesResponse = try await cluster.allBatches()
        let batches: [Ocr_V1_BatchDetail] = batch.flatMap(all.batch(named:)).map { [$0] } ?? all.batches
        let result = Mutex(BatchVerdict())
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        // A node that counts neither damage nor files may not know the question.
        if batches.contains(where: { $0.counts.damaged > 0 || $0.counts.hasFiles && $0.counts.mayHaveSplitFiles }) {
            request.outcome = damagedOutcome
            try await cluster.list(request) { line in result.withLock { $0.add(damaged: line.part) } }
        }
        var files: BatchVerdict = result.withLock { $0 }
        for (outcome, count) in [(Outcome.failed, progress.failed), (.cancelled, progress.cancelled)]
        where count > 0 && files.verdict.hasAllText {
            request.outcome = outcome.name
            if try await !cluster.areHarmless(request, count: count) { files.verdict = .lacksPages }
        }
        return files
    }

    private mutating func add(damaged part: FilePart) {
        count += 1
        verdict = max(verdict, part.verdict)
        if part.hasUnreadPages { incomplete += 1 }
        if part.lacksPDF { withoutPDF += 1 }
        if part.isNotRelabelled { notRelabelled += 1 }
        if part.verdict == .damaged { readInPart += 1 }
    }

    /// `counts` with the command that lists them.
    package func note(batch: String?) -> String? { counts.map { "\($0): \(Self.command(batch: batch))" } }

    /// "1 job with unread pages, 2 jobs with damaged pages"; nil where there are none.
    package var counts: String? {
        let kinds: [(count: UInt64, name: String)] = [
            (incomplete, "with unread pages"), (withoutPDF, "without a PDF"), (readInPart, "with damaged pages"),
            (notRelabelled, "not relabelled"),
        ]
        let parts = kinds.filter { $0.count > 0 }.map {
            "\(HumanText.count($0.count)) job\($0.count == 1 ? "" : "s") \($0.name)"
        }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }
}

extension BatchVerdict {
    /// Nil if the node has sent no verdict, or one of a later version.
    package init?(_ message: Ocr_V1_BatchVerdictMessage) {
        guard message.hasVerdict, let verdict = FileVerdict(rawValue: Int(message.verdict)) else { return nil }
        self.init(
            count: message.damaged, incomplete: message.incomplete, withoutPDF: message.withoutPdf,
            notRelabelled: message.notRelabelled, readInPart: message.readInPart, verdict: verdict)
    }

    /// The form in which a node sends it.
    package var message: Ocr_V1_BatchVerdictMessage {
        var message = Ocr_V1_BatchVerdictMessage()
        (message.verdict, message.damaged, message.incomplete) = (UInt32(verdict.rawValue), count, incomplete)
        (message.withoutPdf, message.notRelabelled, message.readInPart) = (withoutPDF, notRelabelled, readInPart)
        return message
    }
}

extension JobQueries {
    /// Whether all `count` jobs of a list are withdrawn or superseded. Stops at the first that is neither.
    fileprivate func areHarmless(_ request: Ocr_V1_JobsRequest, count: UInt64) async throws -> Bool {
        let seen = Mutex<(harmless: UInt64, hasLoss: Bool)>((0, false))
        do {
            try await list(request) { line in
                let batch: String = request.hasBatch ? request.batch : line.batch
                if line.part.verdict != .whole, try await !isSuperseded(line, in: batch) {
                    seen.withLock { $0.hasLoss = true }
                    throw CancellationError()
                }
                seen.withLock { $0.harmless += 1 }
            }
        } catch  where seen.withLock({ $0.hasLoss }) {
            return false
        }
        return seen.withLock { $0.harmless } >= count
    }
}

extension Ocr_V1_BatchStatus {
    /// False only if the batch is known to have as many files as jobs.
    package var mayHaveSplitFiles: Bool { !hasFiles || files < total }
}
