// The summary of `node run`: its failures with their fixes, and the pages that a person should review.

import ClusterModel
import Results

/// Gathers the rows of a batch. Memory does not grow with their number.
package struct RunSummary: Sendable {
    /// Failures of one reason.
    private struct Group {
        var count: UInt64 = 0
        var sources: [String] = []
        var areRejected = true
    }

    /// The verdict on all files.
    package private(set) var verdict: FileVerdict = .whole
    package private(set) var done: UInt64 = 0
    /// Of the done jobs, those that an earlier run finished.
    package private(set) var unchanged: UInt64 = 0
    /// Of the done jobs, those that took the result of an identical image, as a moved or renamed file does.
    package private(set) var reused: UInt64 = 0
    /// The nodes that recognised the other done jobs, up to `Self.nodeLimit`.
    package private(set) var nodes: Set<String> = []
    package private(set) var failed: UInt64 = 0
    package private(set) var cancelled: UInt64 = 0
    /// Jobs that have not ended.
    package private(set) var pending: UInt64 = 0
    /// The number of low-confidence pages, including those with unread ink or an ambiguous layout.
    package private(set) var lowConfidencePages: UInt64 = 0
    /// The quality level of the run, on which the advice for those pages depends.
    package var quality: String?
    package private(set) var damage = DamageTally()
    private var failures: [String: Group] = [:]
    /// The worst, in order.
    private var worst: [(confidence: Float, source: String, page: Int)] = []
    private static let nodeLimit = 10_000
    private static let namedSourceCount = 3
    private static let namedPageCount = 10

    package init() {}

    /// Counts jobs that have not ended and have no record, as in a sink.
    package mutating func addPending(_ count: UInt64) {
        pending += count
        if count > 0 { verdict = .unfinished }
    }

    /// - Parameter isUnchanged: whether the job was done before this run began.
    package mutating func add(_ record: ExportRecord, isUnchanged: Bool = false) {
        verdict = max(verdict, record.part.verdict)
        switch record.outcome {
        case .done:
            done += 1
            if isUnchanged {
                unchanged += 1
            } else if record.result?.reused != nil {
                reused += 1
            } else if let node = record.node, nodes.count < Self.nodeLimit {
                nodes.insert(node)
            }
        case .cancelled: cancelled += 1
        case .failed:
            failed += 1
            let code: String = record.failure?.code.name ?? ""
            var group = failures[code] ?? Group()
            group.count += 1
            group.areRejected = group.areRejected && record.isRejected
            if group.sources.count < Self.namedSourceCount {
                let source = HumanText.printable(record.source.text)
                let detail = HumanText.printable(record.failure?.detail ?? "")
                // Some reasons name the file themselves.
                group.sources.append(
                    detail.isEmpty ? source : detail.contains(source) ? detail : "\(source) (\(detail))")
            }
            failures[code] = group
        case .pending: pending += 1
        }
        damage.add(record)
        for page in record.result?.lowConfidencePages(below: Limits.lowConfidenceThreshold) ?? [] {
            lowConfidencePages += 1
            // `damage` names it.
            if let notes = record.result?.pages[page.index].notes, notes.hasUnreadInk || notes.hasAmbiguousLayout {
                continue
            }
            if worst.count == Self.namedPageCount, let last = worst.last, last.confidence <= page.confidence {
                continue
            }
            let position = worst.firstIndex { $0.confidence > page.confidence } ?? worst.count
            worst.insert((page.confidence, record.source.text, (record.page ?? 1) + page.index), at: position)
            if worst.count > Self.namedPageCount { worst.removeLast() }
        }
    }

    /// "71 done, 7 failed".
    package var counts: String {
        var parts = ["\(HumanText.count(done)) done", "\(HumanText.count(failed)) failed"]
        if cancelled > 0 { parts.append("\(HumanText.count(cancelled)) cancelled") }
        if pending > 0 { parts.append("\(HumanText.count(pending)) remaining") }
        if let pages = damage.counts { parts.append(pages) }
        return parts.joined(separator: ", ")
    }

    /// Of the done jobs, those that went through OCR in this run.
    package var recognised: UInt64 { done - unchanged - reused }

    /// "3 recognised, 1 reused, 67 unchanged".
    package var work: String {
        "\(HumanText.count(recognised)) recognised, \(HumanText.count(reused)) reused, "
            + "\(HumanText.count(unchanged)) unchanged"
    }

    /// Lines for a person: each reason for failures with its fix and some files, then the damaged pages.
    package var problems: [String] {
        let groups = failures.sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }
        let lines = groups.flatMap { name, group in
            let fix =
                group.areRejected
                ? "correct the input and rerun the command"
                : Failure.Code(name: name)?.fix(for: group.sources.joined())
            let more = group.count - UInt64(group.sources.count)
            return ["\(HumanText.count(group.count)) \(name)" + (fix.map { " → \($0)" } ?? "")]
                + group.sources.map { "  \($0)" } + (more > 0 ? ["  … and \(HumanText.count(more)) more"] : [])
        }
        return lines + damage.notes + damage.reviewNotes(advice: LowConfidencePages.nextOption(after: quality))
    }

    /// `problems`, then the pages with the lowest confidence.
    package var notes: [String] {
        var lines: [String] = problems + [damage.existingTextNote].compactMap(\.self)
        let count: UInt64 = lowConfidencePages - UInt64(damage.reviewCount)
        if count > 0 {
            lines.append(
                "to review: \(HumanText.count(count)) page\(count == 1 ? "" : "s") below confidence "
                    + "\(Int(Limits.lowConfidenceThreshold)) (\(LowConfidencePages.advice(after: quality)))")
            lines += worst.map { "  \(HumanText.printable($0.source)) page \($0.page): \(Int($0.confidence))" }
            let more = count - UInt64(worst.count)
            if more > 0 { lines.append("  … and \(HumanText.count(more)) more") }
        }
        return lines
    }

    /// Members of the JSON document.
    package var members: [(String, JSONValue)] {
        [
            ("done", .unsigned(done)), ("failed", .unsigned(failed)), ("cancelled", .unsigned(cancelled)),
            ("pending", .unsigned(pending)), ("recognised", .unsigned(recognised)), ("reused", .unsigned(reused)),
            ("unchanged", .unsigned(unchanged)),
            (
                "failures",
                .array(
                    failures.sorted { $0.key < $1.key }.map {
                        .object([("reason", .text($0.key)), ("jobs", .unsigned($0.value.count))])
                    })
            ),
            ("poor_pages", .unsigned(lowConfidencePages)),
        ] + damage.members
    }
}
