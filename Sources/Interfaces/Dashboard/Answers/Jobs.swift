// The dashboard's answers about batches, their failures and their low-confidence pages.

/// Why jobs failed. At most `countedLimit` jobs are examined; if there are more, the groups count only the first ones.
package struct FailureSummary: Encodable, Hashable, Sendable {
    package static let countedLimit = 10_000
    /// Jobs that a group shows.
    package static let exampleCount = 5

    /// The largest first.
    package var groups: [FailureGroup] = []
    /// Jobs in the groups.
    package var counted: UInt64 = 0
    /// Jobs that have failed.
    package var total: UInt64 = 0

    package init() {}

    /// Groups jobs by their reason, keeping a few of each.
    package init(_ jobs: some Sequence<JobRow>, total: UInt64) {
        var groups: [String: FailureGroup] = [:]
        for job in jobs {
            let reason = job.reason ?? "unknown"
            counted += 1
            groups[reason, default: FailureGroup(reason: reason)].add(job)
        }
        self.groups = groups.values.sorted { ($1.count, $0.reason) < ($0.count, $1.reason) }
        // Jobs may have failed since they were counted.
        self.total = max(total, counted)
    }
}

package struct FailureGroup: Encodable, Hashable, Sendable {
    /// The code: "undecodable", "timeout", …
    package var reason: String
    package var count: UInt64 = 0
    package var examples: [JobRow] = []

    fileprivate mutating func add(_ job: JobRow) {
        count += 1
        if examples.count < FailureSummary.exampleCount { examples.append(job) }
    }
}

/// A job in a list.
package struct JobRow: Encodable, Hashable, Sendable {
    /// 32 hexadecimal digits.
    package var job: String
    package var source: String
    package var batch: String
    /// The first page of the job in its file; nil for a whole file.
    @Known package var page: Int?
    @Known package var reason: String?
    @Known package var detail: String?
    /// Of its worst page, 0...100, where that was asked for.
    @Known package var confidence: Float?
    /// The numbers of the job's low-confidence pages. The name is serialised as a JSON key, so it must not change.
    package var poorPages: [Int] = []
    /// Of a job to review: its pages on which much ink gave no words, those with an ambiguous layout, and the option to try next.
    package var unreadInkPages: [Int] = []
    package var ambiguousPages: [Int] = []
    package var advice: String?
    /// Of a job to review: the estimated accuracy of its worst page, 0...100, and all pages that were selected.
    package var accuracy: Float?
    package var reviewed: [ReviewRow] = []
}

/// A page to review, with the reason and the option to try.
package struct ReviewRow: Encodable, Hashable, Sendable {
    package var page: Int
    package var accuracy: Int
    package var reason: String
    package var advice: String?
}

package struct BatchAnswer: Encodable, Hashable, Sendable {
    package var batch: BatchRow
    package var language: String
    /// "text", "words", …
    package var outputs: [String]
    package var createdSeconds: Int64
    /// Where its results go as they are made.
    @Known package var sink: String?
    package var failures: FailureSummary
    /// Of the cancelled jobs, those that no longer fail the batch.
    package var dismissed: Int = 0
    /// Done jobs by the confidence of their worst page: 0 to 1, 1 to 2, … 99 to 100; empty where it is not known.
    package var confidences: [UInt64]
}

package struct ReviewAnswer: Encodable, Hashable, Sendable {
    /// The least confident of all first.
    package var jobs: [JobRow]
    /// How many there are behind them.
    package var moreCount: UInt64
    /// As in `BatchAnswer`.
    package var confidences: [UInt64]

    package init(jobs: [JobRow], moreCount: UInt64 = 0, confidences: [UInt64] = []) {
        self.jobs = jobs
        self.moreCount = moreCount
        self.confidences = confidences
    }
}

package struct SearchAnswer: Encodable, Hashable, Sendable {
    /// One for each matching page.
    package var hits: [FoundPage]
    /// More pages match than the limit allows.
    package var hasMore: Bool
    /// Why other pages may match too; empty if all were searched.
    package var incompleteReason: String = ""
    /// Without hits: words on the searched pages that are near those of the query, and the query that finds them.
    package var suggestions: [String] = []
    @Known package var suggestedQuery: String?

    package init(hits: [FoundPage], hasMore: Bool = false) {
        self.hits = hits
        self.hasMore = hasMore
    }
}

package struct FoundPage: Encodable, Hashable, Sendable {
    package var job: String
    package var source: String
    package var batch: String
    package var page: Int
    package var pages: Int
    package var snippet: [SnippetPart]
    /// False if the page matches only because of a `~`.
    package var exact: Bool = true
    /// As in the HTTP API.
    @Known package var probability: Double?
    @Known package var line: Int?
    @Known package var box: [Int]?
    /// The top left, top right and bottom left corners of that box in the picture, as shares of its width and height.
    package var corners: [Float] = []

    package init(job: String, source: String, batch: String, page: Int, pages: Int, snippet: [SnippetPart]) {
        self.job = job
        self.source = source
        self.batch = batch
        self.page = page
        self.pages = pages
        self.snippet = snippet
    }
}

/// A run of text that either matches or does not.
package struct SnippetPart: Encodable, Hashable, Sendable {
    package var text: String
    package var isMatch: Bool

    package init(_ text: String, isMatch: Bool) {
        self.text = text
        self.isMatch = isMatch
    }

    /// Cuts a text at the marks around its matches, U+0002 and U+0003.
    package static func parts(of marked: String) -> [SnippetPart] {
        var parts: [SnippetPart] = []
        var text = String.UnicodeScalarView()
        var isMatch = false
        func flush() { if !text.isEmpty { parts.append(SnippetPart(String(text), isMatch: isMatch)) } }
        for scalar in marked.unicodeScalars {
            guard scalar.value == 2 || scalar.value == 3 else {
                text.append(scalar)
                continue
            }
            flush()
            text = .init()
            isMatch = scalar.value == 2
        }
        flush()
        return parts
    }
}
