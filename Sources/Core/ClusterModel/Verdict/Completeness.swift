// Whether an answer about batches accounts for every job that was submitted: the part of a `Verdict` that counts, lists
// and exports depend on.

/// Whether an answer covers every job of its batches. It says nothing about how far those jobs have progressed.
package enum Completeness: Hashable, Sendable {
    case complete
    /// Cannot be proven now. Except after an interrupted submission, it resolves without an operator.
    case unknown(Reason)
    /// At least this many accepted jobs are on no node.
    case short(Int)

    /// Why completeness cannot be proven. The raw values appear in JSON output.
    package enum Reason: String, Hashable, Sendable, CaseIterable {
        /// The node has seeds, and has not found its cluster through them.
        case notJoined = "not-joined"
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

    /// The unfinished submissions of one kind.
    package struct Intake: Hashable, Sendable {
        package var activeCount: Int = 0
        package var interruptedCount: Int = 0

        fileprivate func finding(_ things: String) -> Finding {
            activeCount == 0 && interruptedCount > 0
                ? .refuted("interrupted \(things): \(interruptedCount)", isFinal: true)
                : .none(activeCount, "\(things) in progress")
        }

        fileprivate static func += (left: inout Intake, right: Intake) {
            left.activeCount += right.activeCount
            left.interruptedCount += right.interruptedCount
        }
    }

    /// The claim that an answer covers every job of its batches. The evidence of several batches adds up.
    package struct Evidence: Claim, Hashable {
        /// Whether the answering node belongs to its cluster.
        package var membership: Finding
        /// Accepted jobs that are absent from shards whose replicas have all answered and agree.
        package var missing: Int = 0
        /// Accepted jobs that are absent from the answer but may still be on a node that is down or handing over.
        package var unconfirmed: Int = 0
        package var unknownShards: Int
        /// Whether whoever counted the jobs knew everything that any node knows about the submissions.
        package var isCurrent: Bool
        package var submissions = Intake()
        package var watches = Intake()
        package var uploads = Intake()

        package init(membership: Finding, unknownShards: Int, isCurrent: Bool) {
            (self.membership, self.unknownShards, self.isCurrent) = (membership, unknownShards, isCurrent)
        }

        /// Of every kind.
        package var activeSubmissions: Int { submissions.activeCount + watches.activeCount + uploads.activeCount }

        package static func += (left: inout Evidence, right: Evidence) {
            left.membership = .worst(of: [left.membership, right.membership], otherwise: left.membership)
            left.missing += right.missing
            left.unconfirmed += right.unconfirmed
            left.unknownShards = max(left.unknownShards, right.unknownShards)
            left.isCurrent = left.isCurrent && right.isCurrent
            left.submissions += right.submissions
            left.watches += right.watches
            left.uploads += right.uploads
        }

        package func requirement(of subject: Subject) -> Requirement {
            switch subject {
            case .membership: .required(membership)
            case .shards: .required(shards)
            case .submissions: .required(submissions.finding("submissions"))
            case .watches: .required(watches.finding("scans of watches"))
            case .uploads: .required(uploads.finding("uploads"))
            case .jobs, .replication, .outputs, .sink, .disks, .originals, .models, .requests, .earlierBackup:
                .irrelevant
            }
        }

        private var shards: Finding {
            if missing > 0, isCurrent { return .refuted("lost jobs: \(missing)", isFinal: true) }
            if unknownShards > 0 { return .unknown("shards that did not answer: \(unknownShards)") }
            if unconfirmed > 0 { return .unknown("jobs on nodes that are down or handing over: \(unconfirmed)") }
            return isCurrent
                ? .proved("every shard has all the jobs that it accepted")
                : .unknown("the nodes are still comparing what was submitted")
        }
    }

    /// Summarises the verdict on some evidence. A proven loss is reported even while other parts of the answer are unknown.
    package init(_ evidence: Evidence) {
        if Verdict(evidence).isProved {
            self = .complete
        } else if evidence.membership.state != .proved {
            self = .unknown(.notJoined)
        } else if evidence.missing > 0, evidence.isCurrent {
            self = .short(evidence.missing)
        } else if evidence.unknownShards > 0 {
            self = .unknown(.shardsUnavailable)
        } else if evidence.unconfirmed > 0 {
            self = .unknown(.dataMoving)
        } else if evidence.activeSubmissions > 0 {
            self = .unknown(.submissionInProgress)
        } else {
            self = .unknown(evidence.isCurrent ? .submissionInterrupted : .inventoryStale)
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
