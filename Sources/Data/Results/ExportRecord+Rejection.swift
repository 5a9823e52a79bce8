// The reasons of rows, and rows of inputs that were rejected at submission (`RejectedInput`).

import ClusterModel
internal import Wire

extension ExportRecord {
    /// The code at the start of `reason`.
    package var failureCode: Failure.Code? {
        reason.flatMap { reason in Failure.Code.allCases.first { reason.hasPrefix($0.name + ":") } }
    }

    /// Whether the row stands for an input that could not be submitted. Its source may not be a file at all.
    package var isRejected: Bool { reason.flatMap { RejectedInput.label(in: $0) } != nil }

    /// Whether that failure was withdrawn, because the input was corrected or is no longer wanted.
    package var isWithdrawn: Bool { RejectedInput.isWithdrawn(outcome: outcome, reason: reason) }
}
