// The messages that the coordination cores of two nodes exchange. `Wire` encodes them; the cores and the simulator use
// the values directly.
//
// Every message is one-way and may be lost, duplicated or reordered, so a sender that needs an answer retries. The
// receiver validates a message before it acts on it, and a message changes a record only through a merge.

/// One message from a core to that of another node.
package enum CoordinationMessage: Hashable, Sendable {
    // MARK: Replication
    /// Records for the receiver to merge, with the batches that they belong to.
    case copies(CopyBatch)
    /// These copies are committed at the sender of the receipts.
    case receipts([CopyReceipt])

    // MARK: Anti-entropy
    /// "This is what I hold of the shards that we share": answered by `comparison`.
    case digests(DigestOffer)
    case comparison(DigestComparison)
    /// "These are the records that I hold of one bucket": answered by `keyAnswer`, and by copies of what is newer there.
    case keys(KeyList)
    case keyAnswer(KeyAnswer)

    // MARK: Batches and settings of the whole cluster
    /// Digest of the sender's catalogue; one who has another answers with `catalogue`.
    case catalogueDigest(UInt64)
    /// "I have the catalogue with this digest": to a node that goes, and answered by nobody.
    case catalogueConfirmation(UInt64)
    /// Batches and settings to merge. `wantsAnswer`: the receiver sends its own back if it differs.
    case catalogue(Catalogue, wantsAnswer: Bool)
    /// What the batches must contain.
    case inventory(InventoryMessage)

    // MARK: Submission
    /// Jobs for the receiver to admit as their primary.
    case admit(AdmitRequest)
    case admitted(AdmitAnswer)

    // MARK: Stealing
    case steal(StealRequest)
    case grant(StealGrant)
    /// "I still hold these": a thief to the primary of the jobs, at each renewal interval.
    case renew([HeldJob])
    /// The receiver of `renew` has given these to somebody else, or they have ended: what has not begun is dropped.
    case lost([HeldJob])
    /// Un-started jobs that the thief gives back.
    case giveBack([HeldJob])

    // MARK: Sinks
    /// Reports that these records have been delivered to the sinks of their batches. At most `Limits.deliveryStatusChunkCount`.
    /// `segment` names the file that has their lines, if the sender knows it.
    case delivered([RecordStamp], segment: String? = nil)
    /// Asks which of these records have been delivered to their sinks. The receiver answers with `delivered`, if any
    /// have.
    case undelivered([RecordStamp])

    // MARK: Operators' changes
    case operate(OperateRequest)
    case operated(OperateAnswer)

    // MARK: Second passes
    /// A second result for the receiver to compare, as primary of the job that has the first one.
    case improve(ImproveRequest)
    /// The request of that number is decided, and what came of it committed.
    case improved(UInt64)

    // MARK: Health
    case linkProbe(LinkProbe)
}

/// Tests the link to a peer that has left a request unanswered.
package enum LinkProbe: Hashable, Sendable {
    case request, answer

    /// Bytes added to both on the wire, so that a path that drops full-sized packets fails the test. More than a jumbo frame.
    package static let paddingByteCount: Int = 10_000
}

/// A copy of a record on its way between nodes; a done record always with its result (ARCHITECTURE.md#records).
package struct RecordCopy: Hashable, Sendable {
    /// The sender's outbox entry; 0 for a copy that anti-entropy found to be missing.
    package let sequence: Int64
    package let record: Record
    package let result: StoredResult?

    package init(sequence: Int64, record: Record, result: StoredResult?) {
        self.sequence = sequence
        self.record = record
        self.result = result
    }
}

/// At most `Limits.replicationChunkCount` copies.
package struct CopyBatch: Hashable, Sendable {
    package var batches: [Batch]
    package var copies: [RecordCopy]

    package init(batches: [Batch], copies: [RecordCopy]) {
        self.batches = batches
        self.copies = copies
    }
}

/// "This copy is committed here."
package struct CopyReceipt: Hashable, Sendable {
    package let sequence: Int64
    /// The stamp of the copy that arrived (not of what the merge made of it).
    package let stamp: RecordStamp

    package init(sequence: Int64, stamp: RecordStamp) {
        self.sequence = sequence
        self.stamp = stamp
    }
}

/// A shard and the digest of what somebody holds of it.
package struct ShardDigest: Hashable, Sendable {
    package let shard: ShardIndex
    package let digest: RecordDigest

    package init(shard: ShardIndex, digest: RecordDigest) {
        self.shard = shard
        self.digest = digest
    }
}

package struct DigestOffer: Hashable, Sendable {
    /// Names the offer in its answer.
    package let number: UInt64
    package var shards: [ShardDigest]

    package init(number: UInt64, shards: [ShardDigest]) {
        self.number = number
        self.shards = shards
    }
}

/// The answer to a `DigestOffer`: every shard of it is in one of the two lists.
package struct DigestComparison: Hashable, Sendable {
    package let number: UInt64
    /// The answerer holds the same, committed.
    package var equal: [ShardIndex]
    /// Those that differ, with the answerer's own buckets (`ShardLayout.bucketCount` each).
    package var differing: [ShardBuckets]

    package init(number: UInt64, equal: [ShardIndex], differing: [ShardBuckets]) {
        self.number = number
        self.equal = equal
        self.differing = differing
    }
}

package struct ShardBuckets: Hashable, Sendable {
    package let shard: ShardIndex
    package let buckets: [RecordDigest]

    package init(shard: ShardIndex, buckets: [RecordDigest]) {
        self.shard = shard
        self.buckets = buckets
    }
}

/// All records of one bucket that the sender holds, by stamp in order of the keys; in several lists where they are more
/// than `Limits.keyListCount`.
package struct KeyList: Hashable, Sendable {
    /// Names the list in its answer.
    package let number: UInt64
    package let shard: ShardIndex
    package let bucket: Int
    /// The keys that the list is complete for: what the receiver holds between them and is not named is missing at the
    /// sender.
    package let first: JobKey
    package let last: JobKey
    package var stamps: [RecordStamp]
    /// The sender is no replica of the shard and wants to get rid of these: it takes nothing back.
    package let isHandOver: Bool

    package init(
        number: UInt64, shard: ShardIndex, bucket: Int, first: JobKey, last: JobKey, stamps: [RecordStamp],
        isHandOver: Bool
    ) {
        self.number = number
        self.shard = shard
        self.bucket = bucket
        self.first = first
        self.last = last
        self.stamps = stamps
        self.isHandOver = isHandOver
    }
}

/// The answer to a `KeyList`.
package struct KeyAnswer: Hashable, Sendable {
    package let number: UInt64
    /// Keys of the list whose records the answerer lacks or has with another stamp. Of all others it holds, committed,
    /// what the list names.
    package var wanted: [JobKey]

    package init(number: UInt64, wanted: [JobKey]) {
        self.number = number
        self.wanted = wanted
    }
}

/// A value of the whole cluster; last writer wins by (version, writer).
package struct ClusterSetting: Hashable, Sendable {
    package enum Name: String, Hashable, CaseIterable, Sendable {
        /// "yes": no node takes work until it is "no".
        case paused
    }

    package let name: Name
    package var value: String
    package var version: UInt64
    package var writer: NodeID

    package init(name: Name, value: String, version: UInt64, writer: NodeID) {
        self.name = name
        self.value = value
        self.version = version
        self.writer = writer
    }

    package static func merge(_ left: ClusterSetting, _ right: ClusterSetting) -> ClusterSetting {
        precondition(left.name == right.name, "merge of two different settings")
        return (left.version, left.writer, left.value) >= (right.version, right.writer, right.value) ? left : right
    }
}

/// Batches, tombstones included, settings and watches: what every node has.
package struct Catalogue: Hashable, Sendable {
    /// At most `Limits.catalogueChunkCount`; a larger catalogue goes in several messages.
    package var batches: [Batch]
    package var settings: [ClusterSetting]
    /// At most `Limits.watchChunkCount`.
    package var watches: [Watch]
    /// The history that the sender belongs to; 0 if it has none yet, or does not say.
    package var lineage: UInt64 = 0
    /// The latest `pause --cluster` or `resume --cluster` of each history, at most `lineageLimit`.
    package var pauses: [UInt64: ClusterSetting] = [:]

    /// Histories whose pauses are kept apart. Nodes of further ones follow the setting of the whole cluster.
    package static let lineageLimit: Int = 1_024

    package init(batches: [Batch], settings: [ClusterSetting] = [], watches: [Watch] = []) {
        self.batches = batches
        self.settings = settings
        self.watches = watches
    }
}

/// One job to admit; its key was computed by the shell from the specification.
package struct Submission: Hashable, Sendable {
    package let key: JobKey
    package let specification: JobSpecification
    /// Of a further part of a file: the epoch of the file's first part, which counted the pages. 0 for what a client
    /// submits.
    package let fileEpoch: UInt32
    /// Names pages that the file, as the specification says it is, does not have: nothing new is made of it, and what is
    /// there of another version of the file is taken back.
    package let isBeyondEnd: Bool
    /// Why the input cannot be processed as it was given. It becomes a failed job, which restarts when it is submitted
    /// without a rejection.
    package var rejection: Failure?
    /// The state of this job in the batch's sink or in a backup: an ended record, with the stub of its result if it is
    /// done.
    package var sinkEntry: RecordCopy? { if case .copy(let copy) = boxedSinkEntry { copy } else { nil } }
    /// The job comes from a backup: it ended as `sinkEntry`, whose result may be whole, or is pending in `fileEpoch`. It says
    /// nothing about the source as it is now, so a known job changes only if the backup has a later state of it.
    package let isRestored: Bool
    /// Whether a job that came through another node stays as it is, although its fingerprint differs. The same path may be
    /// another file there.
    package var keepsOtherOrigin: Bool = false
    /// Whether a drain of the submitting node waits for its command, and then lists the files again. Not sent to peers.
    package var holdsDrain: Bool = false
    /// Are added to the job in any case.
    package var corrections: Corrections = .none
    /// It only brings corrections to a job that was admitted before. `sinkEntry` is that job, with its whole result.
    package var isCorrection: Bool = false

    /// Few entries have a copy. Stored inline, it would more than double the memory of the chunks in flight.
    private indirect enum Boxed: Hashable, Sendable { case copy(RecordCopy) }
    private let boxedSinkEntry: Boxed?

    package init(
        key: JobKey, specification: JobSpecification, fileEpoch: UInt32 = 0, isBeyondEnd: Bool = false,
        rejection: Failure? = nil, sinkEntry: RecordCopy? = nil, isRestored: Bool = false
    ) {
        self.isRestored = isRestored
        self.rejection = rejection
        self.key = key
        self.specification = specification
        self.fileEpoch = fileEpoch
        self.isBeyondEnd = isBeyondEnd
        boxedSinkEntry = sinkEntry.map(Boxed.copy)
        corrections = sinkEntry?.record.corrections ?? .none
    }
}

package struct AdmitRequest: Hashable, Sendable {
    /// Of the sender's choosing; the same when it asks again.
    package let number: UInt64
    package var batch: Batch
    /// At most `Limits.submissionChunkCount`.
    package var entries: [Submission]
    /// The highest `CellMarks.floor` of the entries' cells at the sender: a primary that has just joined may not know it.
    package var floor: UInt32

    package init(number: UInt64, batch: Batch, entries: [Submission], floor: UInt32 = 0) {
        self.floor = floor
        self.number = number
        self.batch = batch
        self.entries = entries
    }
}

package struct AdmitAnswer: Hashable, Sendable {
    package var number: UInt64
    package var new: Int
    package var known: Int
    package var changed: Int
    /// See `Admission.otherLanguage`.
    package var otherLanguage: Int = 0
    /// See `Admission.otherOrigin`.
    package var otherOrigin: Int = 0
    /// Nodes that have committed all of it.
    package var copies: Int
    /// Why nothing was admitted; nil when it was.
    package var refusal: String?
    /// The marks that cover the admitted jobs, so that they outlive the shard's replicas.
    package var marks: Inventory = Inventory()

    package init(number: UInt64, new: Int = 0, known: Int = 0, changed: Int = 0, copies: Int, refusal: String? = nil) {
        self.number = number
        self.new = new
        self.known = known
        self.changed = changed
        self.copies = copies
        self.refusal = refusal
    }
}

/// A thief asks for work (docs/internals/coordination.md#work-stealing-and-leases).
package struct StealRequest: Hashable, Sendable {
    package let number: UInt64
    package var boot: Boot
    /// What the thief has waiting, in milliseconds of work of one slot.
    package var workMilliseconds: UInt64
    package var workers: UInt32
    /// Slots that have nothing to do at all.
    package var idle: UInt32
    /// Languages that its slots have loaded, the most frequent first; at most `Limits.stealLanguageCount`.
    package var languages: [String]
    /// What it lacks, so that it wants no jobs which need that: texts that mean the same at every node, at most
    /// `Limits.stealNeedCount`.
    package var lacked: [String]

    package init(
        number: UInt64, boot: Boot, workMilliseconds: UInt64, workers: UInt32, idle: UInt32, languages: [String],
        lacked: [String] = []
    ) {
        self.lacked = lacked
        self.number = number
        self.boot = boot
        self.workMilliseconds = workMilliseconds
        self.workers = workers
        self.idle = idle
        self.languages = languages
    }
}

/// A job given to a thief, its attempt already marked and committed by the victim.
package struct GrantedJob: Hashable, Sendable {
    package let record: Record
    /// Whether this is a speculative execution: a second run of a job that is taking very long on another node.
    package let isSpeculative: Bool

    package init(record: Record, isSpeculative: Bool) {
        var job: Record = record
        // A grant has many jobs, and the replicas apply the corrections to whatever result they get.
        job.corrections = .none
        self.record = job
        self.isSpeculative = isSpeculative
    }
}

package struct StealGrant: Hashable, Sendable {
    package let number: UInt64
    /// None: there is nothing to spare.
    package var jobs: [GrantedJob]
    /// The batches of the jobs.
    package var batches: [Batch]
    package var leaseMilliseconds: UInt64
    /// What one job takes here, about; 0 when not known.
    package var typicalMilliseconds: UInt64
    /// Jobs that are still waiting here.
    package var backlog: UInt64

    package init(
        number: UInt64, jobs: [GrantedJob], batches: [Batch], leaseMilliseconds: UInt64, typicalMilliseconds: UInt64,
        backlog: UInt64
    ) {
        self.number = number
        self.jobs = jobs
        self.batches = batches
        self.leaseMilliseconds = leaseMilliseconds
        self.typicalMilliseconds = typicalMilliseconds
        self.backlog = backlog
    }
}

/// A job that somebody holds, by attempt.
package struct HeldJob: Hashable, Sendable {
    package let key: JobKey
    package let epoch: UInt32
    package let attempt: UInt32
    /// Whether a slot works at it.
    package let isRunning: Bool

    package init(key: JobKey, epoch: UInt32, attempt: UInt32, isRunning: Bool) {
        self.key = key
        self.epoch = epoch
        self.attempt = attempt
        self.isRunning = isRunning
    }
}

/// A change that an operator makes to many jobs.
package struct Operation: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// Failed jobs, done ones with pages that could not be read and, unless `onlyFailed`, cancelled ones become pending in
        /// the next epoch.
        case retry(onlyFailed: Bool)
        /// Pending jobs become cancelled.
        case cancel
        /// Failed jobs become cancelled, keep their reason, and no longer fail their batch.
        case dismiss
        /// Jobs whose source matches the pattern (`*`, `?`, over the whole source) get another language, in the next
        /// epoch; finished ones only with `redo`.
        case relabel(language: String, pattern: [UInt8], redo: Bool)
    }

    package enum Selection: Hashable, Sendable {
        case batch(BatchID)
        case allBatches
        /// At most `Limits.operationJobCount`.
        case jobs([JobKey])
    }

    package var kind: Kind
    package var selection: Selection

    package init(kind: Kind, selection: Selection) {
        self.kind = kind
        self.selection = selection
    }
}

/// An operation on the shards of which the receiver is primary, among those that are named.
package struct OperateRequest: Hashable, Sendable {
    package let number: UInt64
    package var operation: Operation
    package var shards: ShardSet

    package init(number: UInt64, operation: Operation, shards: ShardSet) {
        self.number = number
        self.operation = operation
        self.shards = shards
    }
}

package struct OperateAnswer: Hashable, Sendable {
    package let number: UInt64
    package var changed: Int
    /// The shards that it was done for.
    package var shards: ShardSet
    /// Of the jobs that were named: those that are there.
    package var found: [JobKey]

    package init(number: UInt64, changed: Int, shards: ShardSet, found: [JobKey]) {
        self.number = number
        self.changed = changed
        self.shards = shards
        self.found = found
    }
}

/// The result of a second pass, on its way to the job that it may better.
package struct ImproveRequest: Hashable, Sendable {
    package let number: UInt64
    /// Of the job that has the first result.
    package let key: JobKey
    /// As that job would be with this result: the language is that of the second pass.
    package let specification: JobSpecification
    package let result: StoredResult

    package init(number: UInt64, key: JobKey, specification: JobSpecification, result: StoredResult) {
        self.number = number
        self.key = key
        self.specification = specification
        self.result = result
    }
}
