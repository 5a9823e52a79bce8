// How far a drain of this node has come (Coordinator+Drain).

import ClusterModel

/// A drain under way.
struct Drain: Sendable {
    var directive: DrainDirective
    var deadline: Instant
    var phase: DrainPhase
    /// Whether the placement has been computed without this node.
    var isAnnounced = false
    /// When the last job here had ended: from then on nothing but copies is waited for.
    var pushingSince: Instant?
    /// Digest of the catalogue that somebody who stays has too.
    var confirmedCatalogue: UInt64?
    /// The last question before it is safe: who of those that hold the copies is there now?
    var rollCall: FinalConfirmation?
    /// Who did not answer it: what they hold proves nothing.
    var silent: Set<NodeID> = []
    var jobsLeft = 0
    var resultsLeft = 0
    var outboxLeft = 0
}

/// What a drain was told while long jobs ended may be minutes old: everybody who stays is asked once more.
struct FinalConfirmation: Sendable {
    /// By the number of the question.
    var asked: [UInt64: NodeID] = [:]
    var answered: Set<NodeID> = []
    /// Whoever has not answered by then is not there.
    let end: Instant

    var isComplete: Bool { answered.count == asked.count }
}
