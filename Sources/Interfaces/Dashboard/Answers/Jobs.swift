// The dashboard's answers about batches, their failures and their low-confidence pages.

import ClusterModel
import Reports
import Results

/// Why jobs failed. At most `countedLimit` jobs are examined; if there are more, the groups count only the first ones.
package struct FailureSummary: Sendable {
    package static let countedLimit = 10_000
    /// Jobs that a group shows.
    private static let exampleCount = 5

    /// The largest first. A reason is the code of a failure: "undecodable", "timeout", …
    let groups: [(reason: String, count: UInt64, examples: [JobLine])]
    /// Jobs in the groups.
    let counted: UInt64
    /// Jobs that have failed.
    package var total: UInt64

    /// Groups jobs by their reason, keeping a few of each.
    package init(_ jobs: [JobLine] = [], total: UInt64 = 0) {
        groups = Dictionary(grouping: jobs) { $0.failure?.code ?? "unknown" }
            .sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }
            .map { ($0.key, UInt64($0.value.count), Array($0.value.prefix(Self.exampleCount))) }
        counted = UInt64(jobs.count)
        // Jobs may have failed since they were counted.
        self.total = max(total, counted)
    }

    package var json: JSONValue {
        let groups: [JSONValue] = groups.map { reason, count, examples in
            .object([("reason", .text(reason)), ("count", .unsigned(count)), ("examples", .array(examples.map(\.row)))])
        }
        return .object([("groups", .array(groups)), ("counted", .unsigned(counted)), ("total", .unsigned(total))])
    }
}

extension JobCounts {
    /// Job counts with their total, as one flat object.
    ///
    /// - Parameter damaged: done although a page, or some of one, is lost; part of `done`.
    package func row(damaged: UInt64?) -> JSONValue {
        .object(countMembers + [("total", .unsigned(remaining + ended)), ("damaged", .unsigned(damaged ?? 0))])
    }
}

extension BatchStatus {
    /// A batch in a list.
    package var row: JSONValue {
        .object([
            ("name", .text(label)), ("jobs", jobs.row(damaged: damaged)), ("files", JSONValue(files)),
            ("pages", JSONValue(pages)), ("poor_pages", JSONValue(lowConfidencePages)),
            ("accuracy", JSONValue(accuracy)),
            ("incomplete_reason", .text(completeness.problem ?? "")),
        ])
    }
}

extension JobLine {
    /// Of a job to review: the estimated accuracy of its worst page, 0...100.
    package var accuracy: Float? { review?.worst.map { 100 - 100 * $0.estimate.rate } }

    /// A job in a list. One to review has its selected pages, each with the reason and the option to try.
    package var row: JSONValue {
        func numbers(_ pages: [Int]?) -> JSONValue { .array((pages ?? []).map { JSONValue($0) }) }
        func member(advice: String?) -> [(String, JSONValue)] { advice.map { [("advice", .text($0))] } ?? [] }
        let reviewed: [JSONValue] = (review?.pages ?? []).map { page in
            let members: [(String, JSONValue)] = [
                ("page", JSONValue(page.number)), ("accuracy", JSONValue(page.accuracy)),
                ("reason", .text(page.reason)),
            ]
            return .object(members + member(advice: page.advice(after: review?.quality)))
        }
        var members: [(String, JSONValue)] = [
            ("job", .text(job)), ("source", .text(source.text)), ("batch", .text(batch)),
            ("page", JSONValue(firstPage)),
            ("reason", JSONValue(failure?.code)), ("detail", JSONValue(failure?.detail)),
            ("confidence", review.map { .float($0.confidence) } ?? .null), ("reviewed", .array(reviewed)),
            ("poor_pages", numbers(review?.lowConfidencePages)), ("unread_ink_pages", numbers(review?.unreadInkPages)),
            ("ambiguous_pages", numbers(review?.ambiguousPages)),
        ]
        if let accuracy { members.append(("accuracy", .float(accuracy))) }
        return .object(members + member(advice: review?.advice))
    }
}

/// A run of text that either matches or does not.
package struct SnippetPart: Hashable, Sendable {
    let text: String
    let isMatch: Bool

    package var json: JSONValue { .object([("text", .text(text)), ("is_match", .bool(isMatch))]) }

    /// Cuts a text at the marks around its matches, U+0002 and U+0003.
    package static func parts(of marked: String) -> [SnippetPart] {
        let scalars: String.UnicodeScalarView = marked.unicodeScalars
        return scalars.split { $0 == "\u{2}" || $0 == "\u{3}" }.map { run in
            SnippetPart(text: String(run), isMatch: scalars[..<run.startIndex].last == "\u{2}")
        }
    }
}
