// The verdict on the files of finished batches. The node computes it.

import ClusterModel
import Results
import Synchronization

/// The queries from which a `BatchVerdict` is computed.
package protocol JobQueries: Sendable {
    func allBatches() async throws -> BatchList
    /// Returns only if the list is complete.
    func list(_ query: JobQuery, to send: @escaping @Sendable (JobLine) async throws -> Void)
        async throws
    /// Whether a job is known to belong to an earlier version of its file.
    func isSuperseded(_ line: JobLine, in batch: String) async throws -> Bool
}

/// The worst verdict on any file, with counts of the jobs that are done but damaged.
package struct BatchVerdict: Sendable {
    /// All damaged jobs.
    package var count: UInt64 = 0
    /// Those of them with a page that could not be read at all.
    package var incomplete: UInt64 = 0
    /// Those of them whose PDF the sink could not be given.
    package var withoutPDF: UInt64 = 0
    /// Those of them that have kept their earlier text after a `relabel`.
    package var notRelabelled: UInt64 = 0
    /// Those of them that have all their pages and outputs.
    package var readInPart: UInt64 = 0
    package var verdict: FileVerdict = .whole

    package init() {}

    /// The command that lists them.
    package static func command(batch: String?) -> String {
        "node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "") + " --damaged"
    }

    /// Judges a batch, or all (nil), whose wait has ended with `progress`.
    package static func of(_ batch: String?, after progress: WaitProgress, asking cluster: some JobQueries)
        async throws -> BatchVerdict
    {
        let all: BatchList = try await cluster.allBatches()
        let batches: [BatchDetail] = batch.flatMap(all.batch(named:)).map { [$0] } ?? all.batches
        let result = Mutex(BatchVerdict())
        if batches.contains(where: { $0.counts.damaged ?? 0 > 0 || $0.counts.mayHaveSplitFiles }) {
            try await cluster.list(JobQuery(batch: batch, state: .damaged)) { line in
                result.withLock { $0.add(damaged: line.part) }
            }
        }
        var files: BatchVerdict = result.withLock { $0 }
        for (state, count) in [(JobQuery.State.failed, progress.failed), (.cancelled, progress.cancelled)]
        where count > 0 && files.verdict.hasAllText {
            let query = JobQuery(batch: batch, state: state)
            if try await !cluster.areHarmless(query, count: count) { files.verdict = .lacksPages }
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

extension JobQueries {
    /// Whether all `count` jobs of a list are withdrawn or superseded. Stops at the first that is neither.
    fileprivate func areHarmless(_ query: JobQuery, count: UInt64) async throws -> Bool {
        let seen = Mutex<(harmless: UInt64, hasLoss: Bool)>((0, false))
        do {
            try await list(query) { line in
                let batch: String = query.batch ?? line.batch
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
