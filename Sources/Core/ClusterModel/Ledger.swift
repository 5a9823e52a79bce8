// The interface to the ledger, the node's database of jobs and results. The Coordination core calls it synchronously,
// inside one transaction that the shell opens and commits.
//
// Implementations: `SQLiteLedger` and `InMemoryLedger`, tested against each other.
//
// Contract: between `begin` and `commit` a core may call everything else any number of times and sees its own writes.
// Nothing is durable, and no effect may be released, before `commit` returned. After an error of any call the
// transaction is rolled back and the node stops: the core's memory may no longer agree with the disk.

/// An error of the ledger: what failed and what to do. State: the transaction is lost, everything before it is kept.
package struct LedgerError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: String, Hashable, Sendable {
        case diskFull, ioError, corrupt, newerSchema, locked, invalid, other
    }
    package let kind: Kind
    package let message: String
    package let hint: String
    /// Of `corrupt`: the damage is in the structure of the file or in a table that every question needs, not in one job's rows.
    package var isStructural = false

    package init(_ kind: Kind, _ message: String, hint: String = "") {
        self.kind = kind
        self.message = message
        self.hint = hint
    }

    /// An error about an argument; nothing has changed.
    package static func invalid(_ message: String) -> LedgerError { LedgerError(.invalid, message) }

    package var description: String { hint.isEmpty ? message : "\(message); \(hint)" }
}

/// Where a pending record stands in the queue: higher priority first, then order of arrival on this node.
package struct QueuePosition: Hashable, Comparable, Sendable {
    package let priority: Int
    /// The ledger's local number of the record; rises with arrival.
    package let sequence: Int64

    package init(priority: Int, sequence: Int64) {
        self.priority = priority
        self.sequence = sequence
    }

    /// "Earlier in the queue."
    package static func < (left: QueuePosition, right: QueuePosition) -> Bool {
        left.priority != right.priority ? left.priority > right.priority : left.sequence < right.sequence
    }
}

/// A pending record and its position in the queue.
package struct QueuedRecord: Hashable, Sendable {
    package let position: QueuePosition
    package let record: Record

    package init(position: QueuePosition, record: Record) {
        self.position = position
        self.record = record
    }
}

/// What a merge did to the ledger.
package struct MergeEffect: Hashable, Sendable {
    /// The record before, nil if it was not there.
    package let old: Record?
    /// The record now.
    package let new: Record
    /// Where it stands in the queue while it is pending.
    package let position: QueuePosition
    package var changed: Bool { old != new }

    package init(old: Record?, new: Record, position: QueuePosition) {
        self.old = old
        self.new = new
        self.position = position
    }
}

/// One entry of the outbox: a record that this node still owes to a peer.
package struct OutboxEntry: Hashable, Sendable {
    /// Rises with each entry; acknowledgements name it, so that a record that changed meanwhile stays owed.
    package let sequence: Int64
    package let key: JobKey
    package let target: NodeID

    package init(sequence: Int64, key: JobKey, target: NodeID) {
        self.sequence = sequence
        self.key = key
        self.target = target
    }
}

/// The ledger inside one transaction.
package protocol Ledger: AnyObject {
    /// Opens the transaction. State before the first write is that of the last commit.
    func begin() throws(LedgerError)
    /// Makes everything since `begin` durable: after it returns, power may fail.
    func commit() throws(LedgerError)
    /// Undoes everything since `begin`.
    func rollback()

    /// The record of a job, nil if there is none.
    func record(_ key: JobKey) throws(LedgerError) -> Record?
    /// Tells that these jobs of a batch are about to be looked up and merged, so that a ledger may know in advance
    /// which of them it lacks. Changes nothing.
    func expect(_ keys: [JobKey], of batch: BatchID)
    /// The stored result of a done record, nil if it has none.
    func result(_ key: JobKey) throws(LedgerError) -> StoredResult?
    /// Merges a copy of a record into the ledger. `result` must be given exactly when `incoming.outcome` is `done`; it
    /// is stored if the merged record is that copy. The result of an epoch that ended is dropped.
    /// Throws `invalid` for an inconsistent record or an unknown batch; then nothing has changed.
    func merge(_ incoming: Record, result: StoredResult?) throws(LedgerError) -> MergeEffect
    /// The result that was set aside for a job while it runs again, nil if there is none.
    func earlierResult(_ key: JobKey) throws(LedgerError) -> EarlierResult?
    /// Sets a result aside, or with nil forgets it. It goes with its record. Throws `invalid` if there is no record.
    func setEarlierResult(_ earlier: EarlierResult?, of key: JobKey) throws(LedgerError)
    /// Pending records in queue order, strictly after `position` (nil: from the front), at most `limit`.
    func pending(after position: QueuePosition?, limit: Int) throws(LedgerError) -> [QueuedRecord]
    /// Records of a batch with an outcome (nil: any) in arrival order, `sequence` strictly after the given one.
    func records(
        batch: BatchID, outcome: Outcome?, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)]

    /// Merges a copy of a batch. A tombstone drops the batch's records and outbox entries (in bounded steps, see
    /// `dropRemoved`).
    func merge(_ batch: Batch) throws(LedgerError) -> Batch
    /// One batch, tombstones included; nil if it is not known.
    func batch(_ id: BatchID) throws(LedgerError) -> Batch?
    /// All batches, tombstones included, by id.
    func batches() throws(LedgerError) -> [Batch]
    /// Drops up to `limit` records and noted origins of removed batches; returns how many were dropped.
    func dropRemoved(limit: Int) throws(LedgerError) -> Int

    /// Counts of one batch, kept exact in the same transaction as the records.
    func counts(_ batch: BatchID) throws(LedgerError) -> OutcomeCounts
    /// Counts of one shard, all batches together.
    func counts(_ shard: ShardIndex) throws(LedgerError) -> OutcomeCounts

    // MARK: Inventories

    /// What a batch must contain, as far as this node knows. Empty for a batch that is unknown or removed.
    func inventory(of batch: BatchID) throws(LedgerError) -> Inventory
    /// Merges an update into a batch's inventory and returns what changed. Ignored for a batch that is unknown or removed.
    func merge(_ update: Inventory, into batch: BatchID) throws(LedgerError) -> Inventory
    /// What is here of a batch, kept exact in the same transaction as the records.
    func holdings(of batch: BatchID) throws(LedgerError) -> Holdings
    /// The jobs of one cell in order of arrival. Takes time with the number of records in the cell's shard.
    func keys(of batch: BatchID, in cell: InventoryCell) throws(LedgerError) -> [HeldKey]

    // MARK: Comparing and handing over

    /// The digests of a shard's buckets (`ShardLayout.bucketCount`), kept up in the same transaction as the records.
    func digests(_ shard: ShardIndex) throws(LedgerError) -> [RecordDigest]
    /// Stamps of records with keys in a range that lies within one shard, by key, at most `limit`.
    func stamps(in range: ClosedRange<JobKey>, limit: Int) throws(LedgerError) -> [RecordStamp]
    /// Removes records whose copies are safe elsewhere, with their results. Records that are still owed to somebody, or
    /// whose stamp is another one, stay. A job that was submitted through this node is noted as such (`isOrigin`): it
    /// may be run again elsewhere. Returns those that were removed.
    func drop(_ stamps: [RecordStamp]) throws(LedgerError) -> [RecordStamp]
    /// Remembers that these jobs were submitted through this node although their records may not be here: their sources
    /// may be read from here. `true` in `isOrigin` until the batch is removed. Throws `invalid` for an unknown batch.
    func noteOrigin(of keys: [JobKey], batch: BatchID) throws(LedgerError)
    func isOrigin(of key: JobKey) throws(LedgerError) -> Bool

    // MARK: Sinks

    // A record of a batch with a sink is *undelivered* from the transaction in which it ends or gets another result,
    // until `markDelivered` or until it is pending again. This holds however the record arrived, so an ended record
    // that is not undelivered is in the sink.

    /// Up to `limit` records that have ended but are not yet in their sinks, in order of arrival, strictly after
    /// `afterSequence`.
    func undelivered(afterSequence: Int64, limit: Int) throws(LedgerError) -> [(sequence: Int64, key: JobKey)]
    /// The number of records that have ended but are not yet in their sinks.
    func undeliveredCount() throws(LedgerError) -> Int
    /// Whether the job has ended but is not yet known to be in its batch's sink.
    func isUndelivered(_ key: JobKey) throws(LedgerError) -> Bool
    /// Records that the job has been delivered to its sink, and replaces its stored result with `stub`; nil keeps the
    /// result. Throws `invalid` if the stub's digest differs from the record's. Returns whether the record was
    /// undelivered.
    @discardableResult
    func markDelivered(_ key: JobKey, stub: StoredResult?) throws(LedgerError) -> Bool

    // MARK: Outbox

    /// Notes that the record of `key` is owed to `target`. A second note replaces the first (with a new sequence).
    /// Returns the entry's sequence.
    @discardableResult
    func owe(_ key: JobKey, to target: NodeID) throws(LedgerError) -> Int64
    /// Entries for a target in sequence order after the given one.
    func outbox(to target: NodeID, afterSequence: Int64, limit: Int) throws(LedgerError) -> [OutboxEntry]
    /// Removes the entry if it is still the one with this sequence. Returns whether it was.
    func acknowledge(_ entry: OutboxEntry) throws(LedgerError) -> Bool
    /// Outbox entries in all, or of one batch.
    func outboxCount(_ batch: BatchID?) throws(LedgerError) -> Int
    /// Nodes to whom something is owed, sorted, with the number of entries.
    func outboxTargets() throws(LedgerError) -> [(target: NodeID, count: Int)]
    /// The nodes for which the outbox has an entry of this record, sorted.
    func pendingRecipients(of key: JobKey) throws(LedgerError) -> [NodeID]

    /// A named value of the node (paused, …); survives restarts.
    func setting(_ name: String) throws(LedgerError) -> String?
    func setSetting(_ name: String, to value: String) throws(LedgerError)
    /// All settings whose names begin so, by name.
    func settings(withPrefix prefix: String) throws(LedgerError) -> [(name: String, value: String)]
    /// Forgets a setting; nothing happens where there is none.
    func removeSetting(_ name: String) throws(LedgerError)
}

extension Ledger {
    package func expect(_ keys: [JobKey], of batch: BatchID) {}
}
