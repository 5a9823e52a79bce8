// Records of earlier releases have no fields for unread pages and rejected inputs, and those releases replicate ours. So both
// are marks inside a record's reason (`PageNotes.unreadMark`, `RejectedInput`), and commands get them decoded here.

import ClusterModel

extension Ocr_V1_JobLine {
    /// Why pages of a done job were not read; empty if all were.
    package var unreadCodes: [Failure.Code] { Failure.Code.ofUnreadPages(in: damage) }

    /// Whether the job is done without some of its pages.
    package var hasUnreadPages: Bool { PageNotes.marksUnreadPages(damage) }

    /// Whether the job stands for an input that could not be submitted.
    package var isRejected: Bool { RejectedInput.label(in: failure.detail) != nil }

    /// Whether it is such an input whose failure was withdrawn.
    package var isWithdrawn: Bool { RejectedInput.isWithdrawn(outcome: outcome, reason: failure.detail) }
}
