// What `node verify` says.

import ClusterModel
import OCRClient
import Reports
import Results

struct VerifyReport: Sendable {
    private var header: (done: UInt64, sample: UInt64, nodes: [VerifyingNode]) = (0, 0, [])
    private var summary: (reused: UInt64, unknownShards: UInt64)?
    private var verdicts: [VerifiedJob.Verdict: UInt64] = [:]
    /// Jobs that are not equal, at most `listedCount`.
    private var listed: [VerifiedJob] = []
    private var sameNodeCount: UInt64 = 0

    /// Jobs that are named; more are counted only.
    private static let listedCount = 1_000

    mutating func take(_ event: VerifyEvent) {
        switch event {
        case .started(let done, let sample, let nodes): header = (done, sample, nodes)
        case .ended(let reused, let unknownShards): summary = (reused, unknownShards)
        case .job(let job):
            verdicts[job.verdict, default: 0] += 1
            if job.sameNode { sameNodeCount += 1 }
            if job.verdict != .equal, listed.count < Self.listedCount { listed.append(job) }
        }
    }

    var isComplete: Bool { summary != nil }
    var wanted: UInt64 { header.sample }
    var ended: UInt64 { verdicts.values.reduce(0, +) }

    private func count(_ verdict: VerifiedJob.Verdict) -> UInt64 { verdicts[verdict] ?? 0 }

    /// 0 all equal, 1 some diverge, 2 some could not be compared.
    var exitCode: Int32 {
        if count(.divergent) > 0 { return 1 }
        return count(.equal) > 0 && count(.equal) == ended && summary?.unknownShards == 0 ? 0 : 2
    }

    /// "197 equal, 2 divergent".
    var counts: String {
        VerifiedJob.Verdict.allCases.filter { $0 == .equal || count($0) > 0 }.map {
            "\(HumanText.count(count($0))) \($0.rawValue)"
        }
        .joined(separator: ", ")
    }

    // MARK: JSON

    var json: JSONValue {
        let jobs = listed.sorted { $0.position < $1.position }
        return .object(
            [("done", .unsigned(header.done)), ("sample", .unsigned(ended))]
                + VerifiedJob.Verdict.allCases.map { ($0.rawValue, JSONValue.unsigned(count($0))) } + [
                    ("reused", .unsigned(summary?.reused ?? 0)), ("same_node", .unsigned(sameNodeCount)),
                    ("unknown_shards", .unsigned(summary?.unknownShards ?? 0)),
                    (
                        "nodes",
                        .array(
                            header.nodes.map { node in
                                .object([
                                    ("id", .text(node.id)), ("name", .text(node.name)), ("engine", .text(node.engine)),
                                    ("instruction_set", JSONValue(node.instructionSet)),
                                ])
                            })
                    ),
                    ("jobs", .array(jobs.map(Self.json))),
                    ("unlisted", .unsigned(ended - count(.equal) - UInt64(jobs.count))),
                ])
    }

    private static func json(_ job: VerifiedJob) -> JSONValue {
        .object([
            ("job", .text(job.job)), ("source", .text(job.source.text)), ("batch", .text(job.batch)),
            ("page", JSONValue(job.firstPage)),
            ("last_page", JSONValue(job.lastPage)), ("verdict", .text(job.verdict.rawValue)),
            ("causes", .array(job.causes.map { .text($0) })), ("difference", JSONValue(job.difference)),
            ("reason", JSONValue(job.reason)),
            ("first", json(job.firstNode, job.first)),
            ("second", job.secondNode.map { json($0, job.second) } ?? .null),
        ])
    }

    private static func json(_ node: String, _ result: VerifiedResult?) -> JSONValue {
        guard let result else { return .object([("node", .text(node))]) }
        return .object([
            ("node", .text(node)), ("digest", .text(result.digest)), ("engine", .text(result.engine)),
            ("models", .text(result.models)), ("profile", .text(result.profile)),
            ("instruction_set", JSONValue(result.instructionSet)),
            ("confidence", result.confidence.map(JSONValue.float) ?? .null),
            ("text_page", JSONValue(result.page)),
            ("excerpt", JSONValue(result.excerpt)),
        ])
    }

    // MARK: Text

    var text: String {
        var lines = [
            "\(HumanText.count(ended)) of \(HumanText.count(header.done)) done jobs recognised again: \(counts)"
        ]
        for job in listed.sorted(by: { $0.position < $1.position }) { lines += Self.lines(job) }
        let unlisted = ended - count(.equal) - UInt64(listed.count)
        if unlisted > 0 { lines.append("and \(HumanText.count(unlisted)) more") }
        return lines.joined(separator: "\n") + "\n"
    }

    /// What is no result, and has to be known to read it.
    var notes: [String] {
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

    private static func lines(_ job: VerifiedJob) -> [String] {
        let pages = job.firstPage.map { " pages \($0) to \(job.lastPage ?? $0)" } ?? ""
        let source = HumanText.printable(job.source.text) + pages
        var heading = "\(job.verdict.rawValue)  \(source): "
        switch job.verdict {
        case .divergent: heading += difference(job) + ", " + because(job)
        case .changed: heading += HumanText.printable(job.reason ?? "the file has changed")
        default: heading += HumanText.printable(job.reason ?? "")
        }
        guard let first = job.first, let second = job.second else {
            return [heading + (job.secondNode.map { " (on \(HumanText.printable($0)))" } ?? "")]
        }
        return [heading, side(job.firstNode, first, job), side(job.secondNode ?? "", second, job)]
    }

    private static func difference(_ job: VerifiedJob) -> String {
        switch job.difference {
        case "text": "different text on page \(job.first?.page ?? 0)"
        case "confidence": "the same text with a different confidence"
        case "figures": "the same text with different metadata (words, size or resolution)"
        case "outputs": "the same text with different outputs"
        default: "the same text and metadata"
        }
    }

    private static func because(_ job: VerifiedJob) -> String {
        if !job.causes.isEmpty { return "because of the \(job.causes.joined(separator: " and the "))" }
        guard job.first?.instructionSet != nil, job.second?.instructionSet != nil else {
            return "although engine, models and profile are the same; the original processor is unknown"
        }
        return "although engine, models, profile and processor are the same"
    }

    /// "    a: models eng:7d4322bd2a7749724879683fc3912cb5; “…of the text”".
    private static func side(_ node: String, _ result: VerifiedResult, _ job: VerifiedJob) -> String {
        var parts = job.causes.map { cause in
            switch cause {
            case "engine": EngineName(result.engine).recogniser
            case "runtime": "ONNX Runtime \(EngineName(result.engine).runtime ?? "not used")"
            case "models": "models \(result.models)"
            case "profile": "profile \(result.profile)"
            default: result.instructionSet ?? "different processor"
            }
        }
        if job.difference == "confidence", let confidence = result.confidence {
            parts.append("confidence \(confidence)")
        }
        if let excerpt = result.excerpt {
            let line = excerpt.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            parts.append("“\(line)”")
        }
        return HumanText.printable("    \(node): \(parts.joined(separator: "; "))")
    }
}
