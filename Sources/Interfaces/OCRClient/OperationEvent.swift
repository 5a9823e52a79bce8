// Progress and messages, which a front end may show.

import Reports

/// What an operation reports while it runs.
package enum OperationEvent: Sendable {
    case note(String)
    case warning(String)
    /// Why nothing moves.
    case waiting(String)
    /// A line that needs no label, such as a skipped source.
    case detail(String)
    /// Running totals of a submission.
    case submitting(accepted: UInt64, skipped: UInt64)
    /// Watches that were started, after their first scan.
    case watching([WatchDetail])
    /// The state of the jobs that are waited for.
    case progress(WaitProgress)
    case exporting(rows: UInt64, total: UInt64)
    /// Images that a plan has found so far.
    case listing(found: Int)
    case sampling(models: String, ended: Int, total: Int)
    /// No more running totals of the current phase follow.
    case phaseEnded
}
