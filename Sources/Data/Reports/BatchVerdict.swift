// The verdict on the files of finished batches. The node computes it.

import ClusterModel
import Results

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

    /// Counts a job that is done but damaged.
    package mutating func add(damaged part: FilePart) {
        count += 1
        verdict = max(verdict, part.verdict)
        if part.hasUnreadPages { incomplete += 1 }
        if part.lacksPDF { withoutPDF += 1 }
        if part.isNotRelabelled { notRelabelled += 1 }
        if [.whole, .damaged].contains(part.verdict) { readInPart += 1 }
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
            "\(HumanText.count($0.count, "job")) \($0.name)"
        }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }
}
