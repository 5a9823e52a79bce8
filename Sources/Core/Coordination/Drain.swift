// The progress of this node's drain. Coordinator+Drain advances it.

import ClusterModel

/// A drain under way.
struct Drain: Sendable {
    /// The requested mode and time limit of the drain.
    var directive: DrainDirective
    var deadline: Instant
    var phase: DrainPhase
    /// Whether the placement has been computed without this node.
    var isAnnounced = false
    /// When the last job here had ended: from then on nothing but copies is waited for.
    var pushingSince: Instant?
    /// Digest of the catalogue that somebody who stays has too.
    var confirmedCatalogue: UInt64?
    /// The last round of requests before the drain is safe, which checks that the holders of the copies are still
    /// there.
    var finalConfirmation: FinalConfirmation?
    /// Who did not answer it: what they hold proves nothing.
    var silent: Set<NodeID> = []
    var jobsLeft = 0
    var resultsLeft = 0
    var outboxLeft = 0
    /// Records that some serving replica has not confirmed.
    var shortCount: Int = 0
}

/// The last round of a drain, in which every remaining node is queried once more. Confirmations that arrived while
/// long jobs were finishing may be minutes old.
struct FinalConfirmation: Sendable {
    /// By the number of the question.
    var asked: [UInt64: NodeID] = [:]
    var answered: Set<NodeID> = []
    /// Whoever has not answered by then is not there.
    let end: Instant

    var isComplete: Bool { answered.count == asked.count }
}
