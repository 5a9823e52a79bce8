// The interface of `Coordinator`: the inputs that it handles, and the effects, replies and events that it produces.

import ClusterModel

/// Names a request of a client, so that the shell can route the reply.
package struct RequestID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (left: RequestID, right: RequestID) -> Bool { left.rawValue < right.rawValue }
}

/// The batch that a client wants to submit to.
package struct BatchDraft: Hashable, Sendable {
    package var name: String
    package var profile: Profile
    package var language: String
    /// Seconds since 1970, for people.
    package var createdSeconds: Int64
    /// Where results go as they are made; nil: they stay.
    package var sink: String?
    /// The batch of which this one is a second pass.
    package var improves: BatchID?
    /// Of a batch from a backup: the generation that it had, on which the IDs of its jobs depend. It keeps that unless the
    /// cluster has used it or a later one.
    package var restoredGeneration: UInt32?
    /// Of such a batch: the creation of the oldest removed batch whose objects in the sink are its own.
    package var predecessor: BatchCreation?

    package init(
        name: String, profile: Profile, language: String, createdSeconds: Int64, sink: String? = nil,
        improves: BatchID? = nil
    ) {
        self.name = name
        self.profile = profile
        self.language = language
        self.createdSeconds = createdSeconds
        self.sink = sink
        self.improves = improves
    }
}

/// A node of the cluster as the membership core sees it. Nodes that have left are not among them.
package struct ClusterMember: Hashable, Sendable {
    package let id: NodeID
    package var boot: Boot
    /// Whether it is there: alive or suspect, not dead.
    package var isAlive: Bool
    /// Whether the member is serving, draining or failing.
    package var serviceState: ServiceState
    package var zone: String
    /// Of one that is not there: for how long it had been away when that was first told.
    package var absence: Duration
    /// Whether it reports that this node does not answer it.
    package var reportsSilence: Bool

    package init(
        id: NodeID, boot: Boot, isAlive: Bool = true, serviceState: ServiceState = .serving, zone: String = "",
        absence: Duration = .zero, reportsSilence: Bool = false
    ) {
        self.reportsSilence = reportsSilence
        self.absence = absence
        self.id = id
        self.boot = boot
        self.isAlive = isAlive
        self.serviceState = serviceState
        self.zone = zone
    }
}

extension [ClusterMember] {
    /// The same members, each absence as it was first told: whoever is told of changes hears of nobody twice.
    package func steady(since told: [ClusterMember]) -> [ClusterMember] {
        guard contains(where: { !$0.isAlive }) else { return self }
        return map { member in
            guard !member.isAlive, let before = told.first(where: { $0.id == member.id }), !before.isAlive else {
                return member
            }
            var same = member
            same.absence = before.absence
            return same
        }
    }
}

/// What was last heard of a member's load.
package struct MemberLoad: Hashable, Sendable {
    package let id: NodeID
    /// The load that the member reported.
    package var metrics: LoadMetrics
    /// How old it was when it was handed in.
    package var age: Duration

    package init(id: NodeID, metrics: LoadMetrics, age: Duration) {
        self.id = id
        self.metrics = metrics
        self.age = age
    }
}

/// An instruction to drain a node: whether it leaves or restarts, and how long its running jobs may take.
package struct DrainDirective: Hashable, Sendable {
    package enum Mode: Hashable, Sendable {
        /// The node leaves permanently. After the drain, its machine can be terminated.
        case leave
        /// It comes back with its data: nothing is handed over but what nobody else has yet.
        case restart
    }

    package var mode: Mode
    /// Running jobs that have not ended by then are given back.
    package var deadline: Duration

    package init(mode: Mode, deadline: Duration) {
        self.mode = mode
        self.deadline = deadline
    }
}

package enum CoordinatorInput: Hashable, Sendable {
    // MARK: From clients
    case openBatch(RequestID, BatchDraft)
    /// At most `Limits.submissionChunkCount` entries, of one batch.
    case submit(RequestID, [Submission])
    /// On the whole cluster; answered when every shard's primary has done it, or with those that have not.
    case operate(RequestID, Operation)
    /// This node alone.
    case pause(RequestID)
    case resume(RequestID)
    /// All nodes, those included that are not here now.
    case setClusterPaused(RequestID, Bool)
    /// Without a generation: the latest live batch of that name.
    case removeBatch(RequestID, String, generation: UInt32? = nil, removal: BatchRemoval = BatchRemoval())
    /// Merges submissions or waivers into a batch's inventory. Answered by `done` once the live members have committed
    /// them, or after `CoordinatorTiming.proof`; by `refused` if the batch was removed.
    case announce(RequestID, BatchID, Inventory)
    /// These members reported other inventories than this node has: compare with them now.
    case synchronise([NodeID])
    /// At most `Limits.watchesPerBatchCount`. Answered by `watches`, or `refused`: then nothing has changed.
    case startWatches(RequestID, [Watch])
    case stopWatches(RequestID, WatchSelection)
    /// This node sees the folder of a watch of which it is the origin, or whose origin is away; with the watch as it was
    /// when that was found.
    case claimWatch(Watch, FolderIdentity?)
    /// Reports that these records are durable in the sinks of their batches. At most `Limits.deliveryStatusChunkCount` stamps.
    /// `segment` names the file that has their lines.
    case delivered(RequestID, [RecordStamp], segment: String? = nil)
    /// Records that this node reads these jobs' files in place of a node that is leaving. Refused for an unknown batch.
    case takeOverFiles(RequestID, [JobKey], BatchID)
    /// Starts a drain, whose progress appears in the snapshot. A second directive changes only the deadline.
    case drain(DrainDirective)
    /// Ends a drain that has not ended itself: the node works again.
    case cancelDrain
    /// Which records are only here, by answers of nodes that are there now? Answered by `proof`.
    case prove(RequestID)
    /// Whether the node asks others for work when its own runs out; a node starts as one that does. Not kept over a
    /// restart.
    case setStealing(Bool)
    /// What the node can run has changed.
    case abilities(NodeAbilities)

    // MARK: From slots
    /// A slot reads another version of a job's file than was submitted.
    case found(Assignment, version: SourceFingerprint)
    /// The file of a job that a slot has begun has so many pages: more than one job is to cover.
    case counted(Assignment, pageCount: Int)
    case finished(SlotIndex, Assignment, WorkOutcome)
    /// The file of an assignment that was to be fetched is here, or why it is not.
    case fetched(Assignment, Failure?)
    /// No more claims; what runs may still finish.
    case stop

    // MARK: From the cluster
    /// All members that have not left, this node included. Before the first one the node claims nothing, unless it was
    /// made alone.
    case members([ClusterMember])
    /// New load reports. Members that are not listed keep their previous report.
    /// `stretch` is above 1 while this node is short of CPU; see `Membership.gossipStretch`.
    case loads([MemberLoad], stretch: Int = 1)
    /// A message of a member, checked for its limits.
    case message(CoordinationMessage, from: NodeID)
}

package enum CoordinatorEffect: Hashable, Sendable {
    case run(SlotIndex, Assignment)
    /// Fetch the file of a job, which will be run here; answered by `fetched`, unless it is abandoned before.
    case fetch(Assignment)
    /// A file that was to be fetched is not wanted any more: end the transfer.
    case abandon(Assignment)
    /// Take one un-started assignment back from a slot: another slot is idle, or the node drains.
    case recall(SlotIndex)
    /// Stop what a slot runs now and give it back: the deadline of a drain has passed.
    case interrupt(SlotIndex)
    case reply(RequestID, CoordinatorReply)
    /// Delivered at most a few times, perhaps never; order is not kept.
    case send(NodeID, CoordinationMessage)
    case event(CoordinatorEvent)
}

extension CoordinationMessage {
    /// Whether a node that cannot write may take it.
    var changesNothing: Bool {
        switch self {
        case .receipts, .digests, .comparison, .keys, .keyAnswer, .lost, .catalogueDigest, .catalogueConfirmation,
            .linkProbe:
            true
        case .copies, .catalogue, .admit, .admitted, .steal, .grant, .renew, .giveBack, .operate, .operated, .delivered,
            .undelivered, .improve, .improved, .inventory:
            false
        }
    }
}

extension CoordinatorEffect {
    /// Whether the effect may be carried out although its transaction was rolled back: what says nothing but what the
    /// ledger held before, or offers a copy that the receiver commits by itself.
    package var isSafeWithoutCommit: Bool {
        guard case .send(_, let message) = self else { return false }
        switch message {
        case .copies, .digests, .comparison, .keys, .keyAnswer, .renew, .giveBack, .catalogueDigest, .catalogue,
            .undelivered, .linkProbe:
            return true
        case .receipts, .catalogueConfirmation, .admit, .admitted, .steal, .grant, .lost, .operate, .operated,
            .delivered,
            .improve, .improved, .inventory:
            return false
        }
    }
}

package enum CoordinatorReply: Hashable, Sendable {
    case batch(BatchOpening)
    case submitted(Admission)
    /// Records that an operation changed, those of the named jobs that are there, and the shards whose primary did not
    /// answer in time.
    case changed(Int, found: [JobKey], missing: ShardSet)
    case done
    case proof(CopyProof.Outcome)
    /// Those that were started or are running as asked, or those that were stopped.
    case watches([Watch])
    case refused(String)
}

package enum BatchOpening: Hashable, Sendable {
    case opened(Batch, isNew: Bool)
    /// The batch exists with another profile; its text differs from the one asked for.
    case profileDiffers(existing: Batch)
    /// The batch exists as a second pass of another one, or as none.
    case passDiffers(existing: Batch)
    case invalidName(String)
}

/// What became of one chunk of a submission.
package struct Admission: Hashable, Sendable {
    package var new = 0
    package var known = 0
    /// Known ones whose file changed since: pending again, in the next epoch.
    package var changed = 0
    /// Known ones that keep another language than the submitted one.
    package var otherLanguage: Int = 0
    /// Known ones that `Submission.keepsOtherOrigin` has kept from restarting.
    package var otherOrigin: Int = 0
    /// Nodes that have committed the chunk when the reply is released.
    package var copies = 1
    package var wantedCopies = 1
    /// Entries that no primary has answered for in time. Submitting again is safe.
    package var unanswered = 0
    /// Set when nothing was admitted: the batch is unknown or was removed meanwhile.
    package var refusal: String?

    package init() {}
}

/// Things an operator or a checker wants to know; the shell makes log lines of them.
package enum CoordinatorEvent: Hashable, Sendable {
    case attemptFailed(JobKey, SourceReference, attempt: UInt32, Failure, retryIn: Duration?)
    case jobFailed(JobKey, SourceReference, Failure)
    case diverged(JobKey, SourceReference)
    /// A second pass has given a job a better result.
    case improved(JobKey, SourceReference)
    /// A second pass has ended, but the result that it was to improve cannot be found, probably because the members
    /// that held it are permanently gone. The new result stays in its own batch.
    case firstMissing(JobKey, SourceReference)
    /// A second pass has read another file than the first. The new result stays in its own batch.
    case secondPassOfOtherFile(JobKey, SourceReference)
    /// A peer sent a record that cannot be: counted, not merged.
    case rejectedCopy(NodeID, JobKey, String)
    /// Jobs came from, or went to, another node.
    case stole(Int, from: NodeID)
    case granted(Int, to: NodeID)
    /// A lease has ended without a word of the thief.
    case leaseExpired(JobKey, NodeID)
    /// Other nodes finish the jobs that fail here, so this node takes none for a while.
    case resting(Duration, Failure)
    /// A slow job was given to a second node for speculative execution.
    case speculated(JobKey, to: NodeID)
    /// A shard that is not this node's any more was given up: all its replicas have it.
    case shardDropped(ShardIndex)
    case drainPhase(DrainPhase)
    /// A batch that was live here was removed, by a command to this node or to another.
    case batchRemoved(Batch)
    /// A removal and a live batch of the same name met, and the removal was of another creation.
    case removalSparedBatch(Batch)
    case watchTakenOver(WatchID, SourceReference, from: NodeID)
}
