// What `node verify` says.

import ClusterModel
import Reports
import Results
internal import Wire

/// The comparisons of a verification, as far as it has come.
package struct VerifyReport: Sendable {
    /// How the two results of a job compare, in the order of the report.
    fileprivate enum Verdict: String, CaseIterable { case equal, divergent, changed, unreadable, failed }

    private var header = Ocr_V1_VerifyHeader()
    private var summary: Ocr_V1_VerifySummary?
    private var verdicts: [Verdict: UInt64] = [:]
    /// Jobs that are not equal, at most `listedCount`.
    private var listed: [Ocr_V1_VerifiedJob] = []
    private var sameNodeCount: UInt64 = 0

    /// Jobs that are named; more are counted only.
    private static let listedCount = 1_000

    /// A verification reports its start, each job, and its end.
    mutating func take(_ message: Ocr_V1_VerifyMessage) {
        switch message.kind {
        case .header(let start): header = start
        case .summary(let end): summary = end
        case nil: break
        case .job(let job):
            verdicts[job.comparison, default: 0] += 1
            if job.sameNode { sameNodeCount += 1 }
            if job.comparison != .equal, listed.count < Self.listedCount { listed.append(job) }
        }
    }

    package var isComplete: Bool { summary != nil }
    package var wanted: UInt64 { header.sample }
    package var ended: UInt64 { verdicts.values.reduce(0, +) }

    private func count(_ verdict: Verdict) -> UInt64 { verdicts[verdict] ?? 0 }

    /// 0 all equal, 1 some diverge, 2 some could not be compared.
    package var exitCode: Int32 {
        if count(.divergent) > 0 { return 1 }
        return count(.equal) > 0 && count(.equal) == ended && summary?.unknownShards == 0 ? 0 : 2
    }

    /// "197 equal, 2 divergent".
    package var counts: String {
        Verdict.allCases.filter { $0 == .equal || count($0) > 0 }.map {
            "\(HumanText.count(count($0))) \($0.rawValue)"
        }
        .joined(separator: ", ")
    }

    // MARK: JSON

    package var json: JSONValue {
        let jobs = listed.sorted { $0.place < $1.place }
        return .object(
            [("done", .unsigned(header.done)), ("sample", .unsigned(ended))]
                + Verdict.allCases.map { ($0.rawValue, JSONValue.unsigned(count($0))) } + [
                    ("reused", .unsigned(summary?.reused ?? 0)), ("same_node", .unsigned(sameNodeCount)),
                    ("unknown_shards", .unsigned(summary?.unknownShards ?? 0)),
                    (
                        "nodes",
                        .array(
                            header.nodes.map { node in
                                .object([
                                    ("id", .text(node.id)), ("name", .text(node.name)), ("engine", .text(node.engine)),
                                    ("instruction_set", node.hasInstructionSet ? .text(node.instructionSet) : .null),
                                ])
                            })
                    ),
                    ("jobs", .array(jobs.map(Self.json))),
                    ("unlisted", .unsigned(ended - count(.equal) - UInt64(jobs.count))),
                ])
    }

    private static func json(_ job: Ocr_V1_VerifiedJob) -> JSONValue {
        .object([
            ("job", .text(job.job)), ("source", .text(job.sourceText)), ("batch", .text(job.batch)),
            ("page", job.hasFirstPage ? .unsigned(UInt64(job.firstPage)) : .null),
            ("last_page", job.hasLastPage ? .unsigned(UInt64(job.lastPage)) : .null),
            ("verdict", .text(job.comparison.rawValue)), ("causes", .array(job.causes.map { .text($0) })),
            ("difference", job.hasDifference ? .text(job.difference) : .null),
            ("reason", job.hasReason ? .text(job.reason) : .null),
            ("first", json(job.firstNode, job.hasFirst ? job.first : nil)),
            ("second", job.hasSecondNode ? json(job.secondNode, job.hasSecond ? job.second : nil) : .null),
        ])
    }

    private static func json(_ node: String, _ result: Ocr_V1_VerifiedResult?) -> JSONValue {
        guard let result else { return .object([("node", .text(node))]) }
        return .object([
            ("node", .text(node)), ("digest", .text(result.digest)), ("engine", .text(result.engine)),
            ("models", .text(result.models)), ("profile", .text(result.profile)),
            ("instruction_set", result.hasInstructionSet ? .text(result.instructionSet) : .null),
            ("confidence", result.hasConfidence ? .float(result.confidence) : .null),
            ("text_page", result.hasPage ? .unsigned(UInt64(result.page)) : .null),
            ("excerpt", result.hasExcerpt ? .text(result.excerpt) : .null),
        ])
    }

    // MARK: Text

    package var text: String {
        var lines = [
            "\(HumanText.count(ended)) of \(HumanText.count(header.done)) done jobs recognised again: \(counts)"
        ]
        for job in listed.sorted(by: { $0.place < $1.place }) { lines += Self.lines(job) }
        let unlisted = ended - count(.equal) - UInt64(listed.count)
        if unlisted > 0 { lines.append("and \(HumanText.count(unlisted)) more") }
        return lines.joined(separator: "\n") + "\n"
    }

    /// What is no result, and has to be known to read it.
    package var notes: [String] {
        var notes: [String] = []
        if header.done == 0 { notes.append("no job is done") }
        if sameNodeCount > 0 {
            let which = sameNodeCount == ended ? "each job" : HumanText.count(sameNodeCount, "job")
            notes.append(
                "there was no other node: \(which) ran on the node that first recognised it. This shows whether results can "
                    + "be repeated, not whether machines agree")
        }
        if let summary, summary.reused > 0 {
            notes.append(
                "\(HumanText.count(summary.reused, "result was", "results were")) skipped: deduplicated "
                    + "from another job "
                    + "with the same image")
        }
        if let summary, summary.unknownShards > 0 {
            notes.append(
                "\(HumanText.count(summary.unknownShards, "shard is", "shards are")) unavailable: their "
                    + "jobs are not in the sample"
            )
        }
        return notes
    }

    private static func lines(_ job: Ocr_V1_VerifiedJob) -> [String] {
        let pages =
            job.hasFirstPage ? " pages \(job.firstPage) to \(job.hasLastPage ? job.lastPage : job.firstPage)" : ""
        let source = HumanText.printable(job.sourceText) + pages
        var heading = "\(job.comparison.rawValue)  \(source): "
        switch job.comparison {
        case .divergent: heading += difference(job) + ", " + because(job)
        case .changed: heading += HumanText.printable(job.hasReason ? job.reason : "the file has changed")
        default: heading += HumanText.printable(job.reason)
        }
        guard job.hasFirst, job.hasSecond else {
            return [heading + (job.hasSecondNode ? " (on \(HumanText.printable(job.secondNode)))" : "")]
        }
        return [heading, side(job.firstNode, job.first, job), side(job.secondNode, job.second, job)]
    }

    private static func difference(_ job: Ocr_V1_VerifiedJob) -> String {
        switch job.difference {
        case "text": "different text on page \(job.first.page)"
        case "confidence": "the same text with a different confidence"
        case "figures": "the same text with different metadata (words, size or resolution)"
        case "outputs": "the same text with different outputs"
        default: "the same text and metadata"
        }
    }

    private static func because(_ job: Ocr_V1_VerifiedJob) -> String {
        if !job.causes.isEmpty { return "because of the \(job.causes.joined(separator: " and the "))" }
        guard job.first.hasInstructionSet, job.second.hasInstructionSet else {
            return "although engine, models and profile are the same; the original processor is unknown"
        }
        return "although engine, models, profile and processor are the same"
    }

    /// "    a: models eng:7d4322bd2a7749724879683fc3912cb5; “…of the text”".
    private static func side(_ node: String, _ result: Ocr_V1_VerifiedResult, _ job: Ocr_V1_VerifiedJob) -> String {
        var parts = job.causes.map { cause in
            switch cause {
            case "engine": EngineName(result.engine).recogniser
            case "runtime": "ONNX Runtime \(EngineName(result.engine).runtime ?? "not used")"
            case "models": "models \(result.models)"
            case "profile": "profile \(result.profile)"
            default: result.hasInstructionSet ? result.instructionSet : "different processor"
            }
        }
        if job.difference == "confidence", result.hasConfidence {
            parts.append("confidence \(result.confidence)")
        }
        if result.hasExcerpt {
            let line = result.excerpt.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            parts.append("“\(line)”")
        }
        return HumanText.printable("    \(node): \(parts.joined(separator: "; "))")
    }
}

extension Ocr_V1_VerifiedJob {
    fileprivate var comparison: VerifyReport.Verdict { VerifyReport.Verdict(rawValue: verdict) ?? .failed }
    fileprivate var sourceText: String { SourceReference(bytes: Array(source)).text }
}
