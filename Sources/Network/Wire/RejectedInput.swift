// An input that could not be submitted is stored as a failed job. Its reason names the submission that rejected it, so
// that a later run of that submission can withdraw the failure once the input is corrected or removed.

import ClusterModel

/// Creates and recognises the failures of rejected inputs.
package enum RejectedInput {
    private static let opening = " [submission "
    private static let digitCount = 8

    /// The digits by which reasons and messages refer to a submission.
    package static func label(of submission: UInt64) -> String {
        String(Bits128(high: submission, low: 0).hex.prefix(digitCount))
    }

    /// `failure` with the submission's label appended; the label survives the length limit of a reason.
    package static func failure(_ failure: Failure, of submission: UInt64) -> Failure {
        let mark = opening + label(of: submission) + "]"
        var detail = failure.detail
        while detail.utf8.count + mark.utf8.count > Limits.failureDetailByteCount { detail.removeLast() }
        return Failure(failure.code, detail + mark)
    }

    /// The label in a job's reason; nil when the job is not a rejected input.
    package static func label(in reason: String) -> String? {
        let tail = reason.suffix(opening.count + digitCount + 1)
        guard tail.starts(with: opening), tail.last == "]" else { return nil }
        return String(tail.dropFirst(opening.count).dropLast())
    }

    /// Whether a job is a withdrawn rejection or a dismissed failure. Neither affects the exit status for its batch.
    package static func isWithdrawn(outcome: Outcome, failure: Failure?) -> Bool {
        outcome == .cancelled && failure.map { $0.isDismissed || label(in: $0.detail) != nil } == true
    }

    /// A valid job source for any name, including one that was rejected for its form.
    package static func source(for name: SourceReference) -> SourceReference {
        let escaped = URLPasswords.removed(from: name.bytes).flatMap { $0 == 0 ? Array("%00".utf8) : [$0] }
        let rooted = name.isPath || name.remoteScheme != nil ? escaped : [UInt8(ascii: "/")] + escaped
        return SourceReference(bytes: Array(rooted.prefix(Limits.sourceByteCount)))
    }
}
