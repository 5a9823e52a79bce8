// Jobs as a node lists them.

import ClusterModel

/// Selects jobs.
package struct JobQuery: Sendable {
    /// An outcome, or a subset of the pending or the done jobs.
    package enum State: String, Sendable { case pending, running, failed, cancelled, done, damaged }

    /// Nil for all batches.
    package var batch: String?
    package var state: State?
    /// Only done jobs with a page that it selects.
    package var below: PageThreshold?
    package var limit: Int?

    package init(batch: String?, state: State? = nil, below: PageThreshold? = nil, limit: Int? = nil) {
        (self.batch, self.state, self.below, self.limit) = (batch, state, below, limit)
    }
}

/// One job, without its result.
package struct JobLine: Sendable {
    package var job: String = ""
    package var source: SourceReference = SourceReference(bytes: [])
    package var batch: String = ""
    /// Nil for the job that was submitted.
    package var firstPage: Int?
    package var lastPage: Int?
    package var running: Bool = false
    package var priority: Int = 0
    package var attempts: Int = 0
    package var failure: FailureReport?
    package var damage: String?
    package var part: FilePart = FilePart(pages: .all, outcome: .pending)
    /// Whether it stands for an input that could not be submitted.
    package var isRejected: Bool = false
    /// Why pages of a done job were not read; empty if all were.
    package var unreadCodes: [Failure.Code] = []
    /// The corrections of its lines that have not been replaced.
    package var correctionCount: Int = 0
    /// Only for `JobQuery.below`.
    package var review: PageReview?

    package init() {}

    /// The outcome, or "running".
    package var stateName: String { running ? "running" : part.outcome.name }
}

/// Why a job failed. Unlike a `Failure`, it may have a code of a later release.
package struct FailureReport: Sendable {
    package var code: String = ""
    package var detail: String = ""

    package init() {}

    /// "undecodable: …".
    package var text: String { "\(code): \(detail)" }
}

/// Why `jobs --below` lists a job.
package struct PageReview: Sendable {
    /// Of its worst page.
    package var confidence: Float = 0
    /// Empty for a file of one page.
    package var lowConfidencePages: [Int] = []
    package var unreadInkPages: [Int] = []
    package var quality: String?
    package var ambiguousPages: [Int] = []
    /// The selected pages; at least one.
    package var pages: [ReviewedPage] = []

    package init() {}
}

/// A page to review.
package struct ReviewedPage: Sendable {
    /// In its file, from 1.
    package let number: Int
    package let estimate: ErrorEstimate

    package init(number: Int, estimate: ErrorEstimate) { (self.number, self.estimate) = (number, estimate) }
}
