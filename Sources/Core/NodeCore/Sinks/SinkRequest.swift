// What the procedures of `SinkLifecycle` ask of their shell, and the answers. All requests concern one batch and its
// location in a sink.

package import ClusterModel

/// One action of a shell. It answers with the reply, or records an error.
package enum SinkRequest: Sendable {
    // MARK: This node

    /// Nil for a batch that has been removed.
    case readBatch(SinkReply<SinkBatchState?>)
    case remember(@Sendable (inout SinkMemory) -> Void, SinkReply<Void>)
    /// A random token.
    case makeToken(SinkReply<String>)

    // MARK: The sink

    case readHeader(SinkReply<SinkHeader>)
    /// Creates the location with a label, or replaces its label.
    case begin(SinkLabel, SinkReply<Void>)
    case write(any SinkFile, SinkReply<Void>)
    /// Lists the objects that belong to a label, without reading them.
    case list(SinkLabel?, SinkReply<SinkListing>)
    /// Brings the node's index up to date with a new listing. The requests below use that index. Fails if the sink's label
    /// selects other objects than this one by now.
    case index(SinkLabel?, SinkReply<SinkTotals>)
    /// Whether the indexed results were made with a profile and a language; true if no result tells.
    case agrees(Profile, language: String, hasLabel: Bool, SinkReply<Bool>)
    /// Those of the records for which `SinkReconciler.isLost` holds.
    case stillLost([Record], SinkReply<[Record]>)
    /// Reads the objects of an inventory again, to tell their jobs from the other indexed ones. For an inventory of an earlier
    /// release, those are the objects without an identity.
    case remains(of: SinkInventory, SinkLabel, SinkReply<SinkRemains>)
    /// A source whose newest line is by another cluster, which has restarted its job in another language than a third
    /// one, in the same block of epochs. Files that are both in the listing have been compared before.
    case fork(since: SinkListing?, own: [String], SinkReply<SourceReference?>)
    /// Reads the segments that match no receipt, or all, and answers with a damaged one. If `records`, the sink gets receipts
    /// for the intact ones, and the others are marked, so that every index leaves them out. With `readsAll`, it fails if a
    /// PDF cannot be read.
    case auditSegments(SinkLabel, readsAll: Bool, records: Bool, SinkReply<String?>)
    /// The same for the PDFs of the indexed files.
    case auditPDFs(records: Bool, SinkReply<PDFAudit>)
    /// Each answers with the sum of the `SinkObject.version` in its folder, and reads no object.
    case listPDFs(SinkReply<UInt64>)
    case listModels(SinkReply<UInt64>)
    /// Those of the models that the sink does not have with their digests.
    case lackedModels([AdaptedModel], SinkReply<[AdaptedModel]>)
    /// Writes models from this node or its peers.
    case storeModels([AdaptedModel], SinkReply<Void>)

    // MARK: The cluster

    case survey(SinkReply<SinkSurvey>)
    /// Admits the indexed jobs that the cluster lacks, or whose newest state is only in the journal (`Adoption`).
    /// Answers with the number that it lacked.
    case restoreAbsent(SinkReply<Int>)
    /// Admits `SinkReconciler.restoration` for each `DisplacedLine` of the index.
    case restoreDisplaced(SinkReply<Void>)
    /// Admits `SinkReconciler.repetitions` for those records that have returned to the result of an earlier line, with that
    /// line's text. Answers with their number.
    case redeliver([Record], SinkReply<Int>)
    /// Compares the cluster's records with the index; no outcomes stand for all. If `adopts`, it admits the sink's state
    /// of each record that is behind.
    case compare([Outcome], adopts: Bool, SinkReply<SinkDifferences>)
    /// Has the PDFs of these first parts written again, without recognising anything.
    case remakePDFs([Record], SinkReply<Void>)
    /// The results that second passes keep of these jobs.
    case improvements([Record], SinkReply<[JobKey: StoredResult]>)
    /// Whether this node can read the sources of all these jobs, and they are unchanged.
    case haveSources([Record], SinkReply<Bool>)
    case admit([Submission], SinkReply<Void>)
    /// Adds submissions of another cluster to the batch's inventory, as interrupted ones that any real run supersedes.
    case inherit([SinkSubmission], SinkReply<Void>)
    /// Has a peer that can read the label run a check. Answers nil if every peer that was asked cannot.
    case delegate(SinkCheck, SinkReply<Finding?>)
    /// Logs a repair.
    case warn(String, SinkReply<Void>)
}

/// What checking a sink may change. The raw values are sent to peers.
package enum SinkCheck: String, Sendable, CaseIterable {
    /// Only whether the label can be read, and the location is this cluster's.
    case locate
    /// Only whether the sink is still closed with the same objects. It needs no cluster, given an earlier survey.
    case unchanged
    /// Changes nothing.
    case inspect
    /// As `inspect`, but the sink need not be closed, nor the batch's second passes finished.
    case export
    /// Closes a sink that has every result, and changes no job.
    case forecast
    /// Also repairs the sink. A running watch keeps it open.
    case close
    /// As `close`, but leaves a closed sink alone: its owner may be moving it away.
    case background
    /// As `close`, for a fleet that is about to exit.
    case idle
    /// As `close`, also under a running watch, which is about to stop.
    case shutdown
    /// As `close`, after an operator has accepted that lost results may be gone for good.
    case accept

    var writes: Bool { ![.locate, .unchanged, .inspect, .export].contains(self) }
    var repairs: Bool { writes && self != .forecast }
    /// Whether its proof lets the user delete disks. Only a download shows that a segment is intact and readable.
    var readsBack: Bool { [.inspect, .forecast, .idle, .shutdown].contains(self) }
    /// Whether it is repeated unattended, and so reads the same segments back only once.
    var isPolled: Bool { self == .inspect || self == .idle }
}

/// What a node remembers of one batch's sink. A restart loses it, which costs only requests.
package struct SinkMemory: Hashable, Sendable {
    /// What a sink is opened for.
    package struct Reasons: Hashable, Sendable {
        let submissions: [SinkSubmission]
        let watches: [Watch]
    }

    /// For which this node has last opened the sink.
    package var opened: Reasons?
    /// The state in which it last found every result, where no inventory records that.
    var verified: SinkInventory?
    /// The token of the opening during which it last repeated lost results.
    var repeatedToken: String?
    /// The same for lost PDFs.
    var remadeToken: String?
    /// The listing whose segments each polled check has last read back.
    var readBack: [SinkCheck: SinkListing] = [:]
    /// The files of models that it has written or read, and found intact.
    package var models: Set<SinkObject> = []
    /// The token of the other cluster's opening whose jobs it has adopted, or the term of this cluster's.
    var adoptedToken: String?
    /// The `SinkOpening.term` in which it has last indexed the sink for admission.
    var indexedTerm: String?
    /// At least this many results were lost beyond repair when it last reported such a loss.
    package var unrecoverableCount: Int = 0
    /// What the sink held when it was last proved for an export.
    package var exported: SinkInventory?

    package init() {}
}

/// What a node knows of a batch without asking anyone.
package struct SinkBatchState: Sendable {
    package let batch: Batch
    /// The removed batches that had the same name and sink.
    package let removed: [Batch]
    package let inventory: Inventory
    package let watches: [Watch]
    package let hasSecondPasses: Bool
    /// See `ModelCatalogue.needed(by:)`.
    package let models: [AdaptedModel]
    package let memory: SinkMemory

    package init(
        batch: Batch, removed: [Batch], inventory: Inventory, watches: [Watch], hasSecondPasses: Bool,
        models: [AdaptedModel], memory: SinkMemory
    ) {
        (self.batch, self.removed, self.inventory, self.watches) = (batch, removed, inventory, watches)
        (self.hasSecondPasses, self.models, self.memory) = (hasSecondPasses, models, memory)
    }

    /// False for a batch to which only release 0.1 has submitted. Its sink is checked, but never opened or closed.
    package var isRecorded: Bool { !batch.creations.isEmpty || !watches.isEmpty || inventory.hasSubmissions }

    /// Whether this node has opened the sink for the batch's present submissions and watches.
    package var isOpened: Bool { memory.opened == reasons }

    var hasPDFs: Bool { batch.profile.outputs.contains(.pdfLayer) }
    var isWatched: Bool { watches.contains(where: \.isRunning) }
    var reasons: SinkMemory.Reasons {
        SinkMemory.Reasons(submissions: SinkSubmission.listed(Array(inventory.submissions.values)), watches: watches)
    }
}

/// The small files of a sink. Each is nil if it is absent or damaged; a file that cannot be read is an error.
package struct SinkHeader: Sendable {
    package let label: SinkLabel?
    package let proof: SinkProof

    package init(label: SinkLabel?, proof: SinkProof) { (self.label, self.proof) = (label, proof) }

    /// Without what removed batches have written. Their writes may land after their successor has begun.
    func excluding(_ removed: [Batch]) -> SinkHeader {
        let identities: [String] = removed.flatMap(\.allCreations).map(\.identity) + (label?.removed ?? [])
        let opening: SinkOpening? = proof.opening?.identity.map(identities.contains) == true ? nil : proof.opening
        // A new cluster starts counting generations again, but only the inventory of the present opening is its own.
        let isStale: Bool =
            proof.inventory?.token != opening?.token
            && removed.contains { $0.id.generation == proof.inventory?.generation }
        return SinkHeader(label: label, proof: SinkProof(opening: opening, inventory: isStale ? nil : proof.inventory))
    }
}

/// What the index of a sink adds up to.
package struct SinkTotals: Sendable {
    package let counts: SinkCounts
    /// See `SinkInventory.epochs`.
    package let epochs: Int
    /// The jobs whose newest state is done.
    package let doneCount: Int
    /// Whether it has a `DisplacedLine`.
    package let hasDisplaced: Bool
    /// The `Batch.identity` of each writer of segments; nil for those of earlier releases.
    package let writers: Set<String?>
    /// See `SinkJobFiles.unjournalled`.
    let unjournalled: [String: [String]]

    package init(
        counts: SinkCounts, epochs: Int, doneCount: Int, hasDisplaced: Bool, writers: Set<String?>,
        unjournalled: [String: [String]] = [:]
    ) {
        (self.writers, self.unjournalled) = (writers, unjournalled)
        (self.counts, self.epochs, self.doneCount, self.hasDisplaced) = (counts, epochs, doneCount, hasDisplaced)
    }
}

/// What all nodes report about one batch.
package struct SinkSurvey: Sendable {
    /// Includes the batch's second passes.
    package let work: BatchClaim
    package let counts: OutcomeCounts
    package let keys: KeyTally
    package let submissions: [SubmissionRecord]
    /// The sum of the jobs' epochs; nil if it is not known.
    package let epochs: UInt64?

    package init(
        work: BatchClaim, counts: OutcomeCounts, keys: KeyTally, submissions: [SubmissionRecord],
        epochs: UInt64?
    ) {
        self.epochs = epochs
        (self.work, self.counts, self.keys, self.submissions) = (work, counts, keys, submissions)
    }

    /// Whether only the sink is left to prove. Copies that replicas are still owed do not change what it must contain.
    var hasFinished: Bool { Verdict(work).isProved(apartFrom: .sink, .replication) && work.inheritedShardCount == 0 }

    /// See `SinkInventory.revision`. A new epoch outweighs the result that it takes away.
    var revision: UInt64? { epochs.map { 2 &* $0 &+ UInt64(counts.done) } }

    /// Whether the batch is far enough for a check. An export waits neither for second passes nor for handoffs.
    func allows(_ check: SinkCheck) -> Bool { check == .export ? counts.pending == 0 : hasFinished }
}

/// How a cluster's records differ from its sink.
package struct SinkDifferences: Sendable {
    /// The most lost records that one comparison returns. The next comparison finds the others.
    package static let lostLimit: Int = 200_000

    /// Ended jobs for which the sink does not account.
    package var lost: [Record] = []
    /// The sources of jobs of which another cluster has written a later state. That counts even if its text is the same,
    /// because a change on top of the earlier epoch would lose to it.
    package var behind: [SourceReference] = []
    /// The source of a job for which `SinkReconciler.hasDiverged` holds.
    package var diverged: SourceReference?

    package init() {}

    /// Adds the differences of further records, up to `lostLimit` of each kind.
    package mutating func add(_ more: SinkDifferences) {
        lost += more.lost.prefix(Self.lostLimit - lost.count)
        behind += more.behind.prefix(Self.lostLimit - behind.count)
        diverged = diverged ?? more.diverged
    }
}

/// How the PDFs of a sink compare with its index.
package struct PDFAudit: Sendable {
    /// As `SinkRequest.listPDFs` answers.
    package var listing: UInt64 = 0
    /// The name of a PDF in cold storage.
    package var archived: String?
    /// The first jobs of files whose PDFs are absent, damaged or out of date; about `SinkDifferences.lostLimit` at most.
    package var lost: [Record] = []
    /// Whether some of them were uploaded, and no node has the file any more.
    package var hasLostUploads: Bool = false

    package init() {}
}

extension SinkSubmission {
    /// The record with which a cluster inherits it; nil if its ID is malformed. The cluster continues an order by itself.
    package func inherited(by node: NodeID, boot: Boot) -> SubmissionRecord? {
        UInt64(id, radix: 16).map {
            SubmissionRecord(
                id: $0, run: 0, state: order == nil ? .interrupted : .open, kind: order == nil ? .client : .listing,
                owner: node, boot: boot, command: command, cursor: order.map { Array($0.utf8) } ?? [])
        }
    }

    /// The submissions that a sink lists.
    static func listed(_ records: [SubmissionRecord]) -> [SinkSubmission] {
        records.filter { $0.kind != .repair }.sorted { $0.id < $1.id }.map(SinkSubmission.init)
    }
}
