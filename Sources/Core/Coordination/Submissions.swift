// The state of submissions in progress: chunks that wait for their primaries, and admitted jobs that wait for
// replication. Coordinator+Admission runs the protocol.

import ClusterModel

/// A client's chunk, in parts at several primaries.
struct PendingSubmission: Sendable {
    struct Part: Sendable {
        var entries: [Submission]
        var primary: NodeID
    }

    let request: RequestID
    let batch: BatchID
    /// By the number of the request to the primary.
    var parts: [UInt64: Part] = [:]
    /// Parts of which this node is primary and that still wait for their copies.
    var ownParts = 0
    var admission = Admission()
    var deadline: Instant
    /// When the unanswered parts are next resent, or given up if the deadline has passed.
    var nextCheck: Instant
    /// Whether the deadline was moved because a primary stopped answering.
    var isExtended = false
    /// How often the next retransmission may still be postponed because other answers keep arriving.
    var postponementsLeft: Int = PendingSubmission.postponementCount
    static let postponementCount: Int = 5

    /// A primary has admitted some of the jobs. The part with the fewest copies counts.
    mutating func add(_ answer: AdmitAnswer) {
        admission.otherLanguage += answer.otherLanguage
        admission.otherOrigin += answer.otherOrigin
        admission.new += answer.new
        admission.known += answer.known
        admission.changed += answer.changed
        admission.copies = min(admission.copies, answer.copies)
        admission.refusal = answer.refusal ?? admission.refusal
    }
}

/// Admitted jobs that wait for their copies before the one who asked is told.
struct PendingAdmission: Sendable {
    /// Who asked for an admission, and is answered once the jobs are replicated.
    enum Requester: Hashable, Sendable {
        case client(RequestID)
        case peer(NodeID, number: UInt64)
        /// Whoever has run a second pass, and waits for the copies of the better result.
        case secondPass(NodeID, number: UInt64)
    }

    let requester: Requester
    /// What was admitted, with the marks that cover it.
    var answer = AdmitAnswer(number: 0, copies: 0)
    /// Copies that no receipt has come for yet: by replica, the jobs with the outbox entries of their admission. A
    /// receipt for such an entry, or for a later one that has replaced it, says that the replica has the job.
    var owed: [NodeID: [JobKey: Int64]]
    let shards: ShardSet
    /// The replica sets to which the jobs were sent.
    let table: PlacementTable
    let deadline: Instant
    /// The batch of the admitted jobs; nil for the result of a second pass.
    var batch: BatchID?

    mutating func note(_ receipt: CopyReceipt, by peer: NodeID) {
        guard let sequence = owed[peer]?[receipt.stamp.key], receipt.sequence >= sequence else { return }
        owed[peer]?[receipt.stamp.key] = nil
        if owed[peer]?.isEmpty == true { owed[peer] = nil }
    }
}

/// Submissions that were made through this node, and those that it has admitted as a primary.
struct Submissions: Sendable {
    private static let answeredCount = 1_024

    var byRequest: [RequestID: PendingSubmission] = [:]
    var admitted: [PendingAdmission] = []
    /// Of each primary that has not answered its latest request: that request's number, and the parts that wait for it.
    var pipes: [NodeID: (asked: UInt64, waiting: [(request: RequestID, number: UInt64)])] = [:]
    /// When any primary last answered.
    var lastAnswer: Instant?
    /// The latest answers to peers, which ask again if one is lost, and their order.
    private var answered: [PendingAdmission.Requester: AdmitAnswer] = [:]
    private var answerOrder: [PendingAdmission.Requester] = []

    var isEmpty: Bool { byRequest.isEmpty && admitted.isEmpty }

    /// The earliest time at which a submission is resent or an admission stops waiting for its replicas.
    var nextCheck: Instant? {
        [byRequest.values.map(\.nextCheck).min(), admitted.map(\.deadline).min()].compactMap(\.self).min()
    }

    /// Whether an admission for this requester is still waiting for its replicas.
    func isAwaited(by requester: PendingAdmission.Requester) -> Bool { admitted.contains { $0.requester == requester } }

    /// What a peer was told that asks once more.
    func answer(to peer: NodeID, _ number: UInt64) -> AdmitAnswer? { answered[.peer(peer, number: number)] }

    mutating func keep(_ answer: AdmitAnswer, to peer: NodeID) {
        let requester = PendingAdmission.Requester.peer(peer, number: answer.number)
        if answered.updateValue(answer, forKey: requester) == nil { answerOrder.append(requester) }
        if answerOrder.count > Self.answeredCount { answered[answerOrder.removeFirst()] = nil }
    }

    /// A peer has committed a copy.
    mutating func note(_ receipt: CopyReceipt, by peer: NodeID) {
        for index in admitted.indices { admitted[index].note(receipt, by: peer) }
    }
}
