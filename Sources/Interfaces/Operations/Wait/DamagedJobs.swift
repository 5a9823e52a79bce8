// Jobs that are done although something of their pages is lost, as commands ask for them and tell of them.

import ClusterModel
import GRPCCore
import NodeServices
import Reports
import Results
import Wire

/// How many such jobs there are.
package struct DamagedJobs: Sendable {
    package private(set) var count: UInt64 = 0
    /// Those of them with a page that could not be read at all.
    package private(set) var incomplete: UInt64 = 0
    /// Those of them whose PDF the sink could not be given.
    package private(set) var withoutPDF: UInt64 = 0
    /// Those of them that have kept their earlier text after a `relabel`.
    private var notRelabelled: UInt64 = 0
    /// Those of them that have all their pages and outputs.
    private var readInPart: UInt64 = 0
    /// What they make of their files.
    private(set) var verdict: FileVerdict = .whole

    /// What a request for jobs names as their outcome to get these.
    package static let outcome = "damaged"

    /// The command that lists them.
    package static func command(batch: String?) -> String {
        "node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "") + " --damaged"
    }

    /// Counts those of a batch, or of all (nil).
    static func counted(in batch: String?, _ admin: AdminClient, options: CallOptions) async throws -> DamagedJobs {
        let all: Ocr_V1_BatchesResponse = try await admin.batches(.init(), options: options)
        let batches = batch.flatMap(all.batch(named:)).map { [$0] } ?? all.batches
        // A node that counts neither damage nor files may not know the question.
        guard batches.contains(where: { $0.counts.damaged > 0 || $0.counts.hasFiles && $0.counts.mayHaveSplitFiles })
        else { return DamagedJobs() }
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.outcome = outcome
        return try await admin.jobs(request, options: options) { response in
            var jobs = DamagedJobs()
            for try await line in response.messages {
                let part: FilePart = line.part
                jobs.count += 1
                jobs.verdict = max(jobs.verdict, part.verdict)
                if part.hasUnreadPages { jobs.incomplete += 1 }
                if part.lacksPDF { jobs.withoutPDF += 1 }
                if part.isNotRelabelled { jobs.notRelabelled += 1 }
                if part.verdict == .damaged { jobs.readInPart += 1 }
            }
            return jobs
        }
    }

    /// `counts` with the command that lists them.
    package func note(batch: String?) -> String? { counts.map { "\($0): \(Self.command(batch: batch))" } }

    /// "1 job with unread pages, 2 jobs with damaged pages"; nil where there are none.
    var counts: String? {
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
