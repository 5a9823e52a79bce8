// Rows of inputs that were rejected at submission (`RejectedInput`).

internal import Wire

extension ExportRecord {
    /// Whether the row stands for an input that could not be submitted. Its source may not be a file at all.
    package var isRejected: Bool { reason.flatMap { RejectedInput.label(in: $0) } != nil }

    /// Whether that failure was withdrawn, because the input was corrected or is no longer wanted.
    package var isWithdrawn: Bool { RejectedInput.isWithdrawn(outcome: outcome, reason: reason) }
}
