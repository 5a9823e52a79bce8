// The summary of `node run`: its failures with their fixes, and the pages that a person should review.

import ClusterModel
import Results

/// Gathers the rows of a batch. Memory grows only with the number of pages to review.
package struct RunSummary: Sendable {
    /// Failures of one reason.
    private struct Group {
        var sources = NameSample(nameLimit: namedSourceCount)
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
    /// The file that has `reviewList`, once it is written.
    package var reviewListName: String?
    /// The quality level of the run, on which the advice for those pages depends.
    package var quality: String?
    package private(set) var damage = DamageTally()
    private var failures: [String: Group] = [:]
    private var reviewed: [(source: SourceReference, page: ReviewedPage, member: String?)] = []
    /// The lines of the folder's review list whose sources this run has not met, by their first field.
    private var otherReviews: [String: [[String]]] = [:]
    /// Of the pages that have an estimate.
    private var accuracies: (count: Double, sum: Double) = (0, 0)
    private var otherLanguagePages: UInt64 = 0
    private var handwrittenPages: UInt64 = 0
    private static let nodeLimit = 10_000
    private static let namedSourceCount = 3
    private static let namedPageCount = 10

    private static let reviewHeading: [String] = ["source", "page", "accuracy", "reason", "try", "member"]

    /// - Parameter earlierList: the `reviewList` that earlier runs have left in the output folder.
    package init(earlierList: [String] = []) {
        let rows: [[String]] = earlierList.dropFirst().map {
            $0.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
        }
        otherReviews = Dictionary(grouping: rows.filter { $0.count >= Self.reviewHeading.count }) { $0[0] }
    }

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
            group.areRejected = group.areRejected && record.isRejected
            let source = HumanText.printable(record.source.text)
            let detail = HumanText.printable(record.failure?.detail ?? "")
            // Some reasons name the file themselves.
            group.sources.add(detail.isEmpty ? source : detail.contains(source) ? detail : "\(source) (\(detail))")
            failures[code] = group
        case .pending: pending += 1
        }
        damage.add(record)
        if !otherReviews.isEmpty { otherReviews[HumanText.printable(record.source.text)] = nil }
        for (index, page) in (record.result?.pages ?? []).enumerated() {
            guard let estimate = page.estimate else { continue }
            accuracies = (accuracies.count + 1, accuracies.sum + Double(1 - estimate.rate))
            if estimate.cause == .language { otherLanguagePages += 1 }
            if estimate.cause == .handwriting { handwrittenPages += 1 }
            guard PageThreshold.review.selects(page) else { continue }
            let brief = ErrorEstimate(rate: estimate.rate, cause: estimate.cause)
            reviewed.append(
                (record.source, ReviewedPage(number: (record.page ?? 1) + index, estimate: brief), page.notes.member))
        }
    }

    /// The number of pages to review.
    package var lowConfidencePages: Int { reviewed.count }

    /// The mean estimated accuracy of the pages, 0...100.
    package var accuracy: Double? {
        accuracies.count > 0 ? (1_000 * accuracies.sum / accuracies.count).rounded() / 10 : nil
    }

    private var worstFirst: [(source: SourceReference, page: ReviewedPage, member: String?)] {
        reviewed.sorted { $0.page.estimate.rate > $1.page.estimate.rate }
    }

    /// A heading and a line for each page to review in the folder, the worst first, with tabs between the fields.
    package var reviewList: [String] {
        let own: [[String]] = worstFirst.map { source, page, member in
            [
                HumanText.printable(source.text), String(page.number), String(page.accuracy), page.reason,
                page.advice(after: quality) ?? "", member.map { "./" + HumanText.printable($0) } ?? "",
            ]
        }
        let others: [[String]] = otherReviews.sorted { $0.key < $1.key }.flatMap(\.value)
        let rows: [[String]] = (own + others).sorted { Int($0[2]) ?? 0 < Int($1[2]) ?? 0 }
        return ([Self.reviewHeading] + rows).map { $0.joined(separator: "\t") }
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
        let groups = failures.sorted { ($1.value.sources.count, $0.key) < ($0.value.sources.count, $1.key) }
        let lines = groups.flatMap { name, group in
            let fix =
                group.areRejected
                ? "correct the input and rerun the command"
                : Failure.Code(name: name)?.fix(for: group.sources.names.joined())
            return group.sources.lines(
                under: "\(HumanText.count(UInt64(group.sources.count))) \(name)" + (fix.map { " → \($0)" } ?? ""))
        }
        return lines + damage.notes
    }

    /// `problems`, then the worst pages to review.
    package var notes: [String] {
        let advice: [String?] = [
            damage.existingTextNote, LowConfidencePages.note(otherLanguage: otherLanguagePages),
            LowConfidencePages.note(handwritten: handwrittenPages),
        ]
        let lines: [String] = problems + advice.compactMap(\.self)
        let count: Int = reviewed.count
        guard count > 0 else { return lines }
        let named: [String] = worstFirst.prefix(Self.namedPageCount).map { source, page, _ in
            "  \(HumanText.printable(source.text)) page \(page.number): accuracy \(page.accuracy)%, \(page.text(after: quality))"
        }
        let heading: String = "to review: \(HumanText.count(count, "page"))"
        let more: String = "  … and \(HumanText.count(UInt64(count - named.count))) more"
        return lines + [heading + (reviewListName.map { ", listed in \(HumanText.printable($0))" } ?? "")] + named
            + (count > named.count ? [more + (reviewListName == nil ? " (--to DIR lists them all)" : "")] : [])
    }

    /// Members of the JSON document.
    package var members: [(String, JSONValue)] {
        let reasons: [JSONValue] = failures.sorted { $0.key < $1.key }.map {
            .object([("reason", .text($0.key)), ("jobs", JSONValue($0.value.sources.count))])
        }
        return [
            ("done", .unsigned(done)), ("failed", .unsigned(failed)), ("cancelled", .unsigned(cancelled)),
            ("pending", .unsigned(pending)), ("recognised", .unsigned(recognised)), ("reused", .unsigned(reused)),
            ("unchanged", .unsigned(unchanged)),
            ("failures", .array(reasons)),
            ("poor_pages", JSONValue(lowConfidencePages)), ("accuracy", JSONValue(accuracy)),
            ("other_language_pages", .unsigned(otherLanguagePages)),
            ("unread_handwriting_pages", .unsigned(handwrittenPages)),
        ] + damage.members
    }
}
