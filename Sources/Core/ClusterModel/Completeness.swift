// Decides whether an answer about batches accounts for every job that was submitted. Every report of "complete" comes
// from this one decision.

/// Whether an answer covers every job of its batches. It says nothing about how far those jobs have progressed.
package enum Completeness: Hashable, Sendable {
    case complete
    /// Cannot be proven now. Except after an interrupted submission, it resolves without an operator.
    case unknown(Reason)
    /// At least this many accepted jobs are on no node.
    case short(Int)

    /// Why completeness cannot be proven. The raw values appear in JSON output.
    package enum Reason: String, Hashable, Sendable, CaseIterable {
        /// No node can answer for some shards.
        case shardsUnavailable = "shards-unavailable"
        /// Jobs are absent from shards that are being moved or that have a replica down.
        case dataMoving = "data-moving"
        /// The nodes do not yet agree on what was submitted.
        case inventoryStale = "inventory-stale"
        case submissionInProgress = "submission-in-progress"
        /// A submission stopped before its end. It must be resumed or accepted.
        case submissionInterrupted = "submission-interrupted"
    }

    /// The facts that decide completeness. The evidence of several batches adds up.
    package struct Evidence: Hashable, Sendable {
        /// Accepted jobs that are absent from shards whose replicas have all answered and agree.
        package var missing: Int = 0
        /// Accepted jobs that are absent from the answer but may still be on a node that is down or handing over.
        package var unconfirmed: Int = 0
        package var unknownShards: Int = 0
        /// Whether whoever counted the jobs knew everything that any node knows about the submissions.
        package var isCurrent: Bool = true
        package var activeSubmissions: Int = 0
        package var interruptedSubmissions: Int = 0

        package init() {}

        package static func += (left: inout Evidence, right: Evidence) {
            left.missing += right.missing
            left.unconfirmed += right.unconfirmed
            left.unknownShards = max(left.unknownShards, right.unknownShards)
            left.isCurrent = left.isCurrent && right.isCurrent
            left.activeSubmissions += right.activeSubmissions
            left.interruptedSubmissions += right.interruptedSubmissions
        }
    }

    /// Decides. A proven loss is reported even while other parts of the answer are unknown.
    package init(_ evidence: Evidence) {
        if evidence.missing > 0, evidence.isCurrent {
            self = .short(evidence.missing)
        } else if evidence.unknownShards > 0 {
            self = .unknown(.shardsUnavailable)
        } else if evidence.unconfirmed > 0 {
            self = .unknown(.dataMoving)
        } else if evidence.activeSubmissions > 0 {
            self = .unknown(.submissionInProgress)
        } else if !evidence.isCurrent {
            self = .unknown(.inventoryStale)
        } else if evidence.interruptedSubmissions > 0 {
            self = .unknown(.submissionInterrupted)
        } else {
            self = .complete
        }
    }

    /// Whether waiting cannot change the answer: only a repair or an operator can.
    package var isFinal: Bool {
        switch self {
        case .complete, .short, .unknown(.submissionInterrupted): true
        case .unknown: false
        }
    }
}
