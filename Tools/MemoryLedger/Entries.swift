// The rows and index entries of `InMemoryLedger`.

import ClusterModel

/// A record as it is stored. Never changed, so that the journal keeps the old one by reference.
final class Entry {
    let sequence: Int64
    let record: Record
    let result: StoredResult?
    let isDivergent: Bool
    let isUndelivered: Bool
    let stamp: RecordStamp
    let batchEntry: BatchEntry

    init(
        sequence: Int64, record: Record, result: StoredResult?, isDivergent: Bool, isUndelivered: Bool,
        batchEntry: BatchEntry
    ) {
        self.sequence = sequence
        self.record = record
        self.result = result
        self.isDivergent = isDivergent
        self.isUndelivered = isUndelivered
        self.batchEntry = batchEntry
        stamp = record.stamp
    }

    /// A copy of this entry with the given delivery state. If `stub` is given, it replaces the result.
    func with(isUndelivered: Bool, stub: StoredResult? = nil) -> Entry {
        Entry(
            sequence: sequence, record: record, result: stub ?? result, isDivergent: isDivergent,
            isUndelivered: isUndelivered, batchEntry: batchEntry)
    }

    /// The job's position in the queue, nil unless pending.
    var queued: QueuedKey? {
        guard record.outcome == .pending else { return nil }
        return QueuedKey(
            position: QueuePosition(priority: record.specification.priority, sequence: sequence), key: record.key)
    }
}

/// A batch, with the counters and indexes that are derived from its records.
final class BatchEntry {
    var batch: Batch
    var counts = OutcomeCounts()
    var owed = 0
    var arrivals = SortedList<Arrival>()
    var origins = SortedList<JobKey>()
    var holdings = Holdings()
    var inventory = Inventory()

    init(_ batch: Batch) { self.batch = batch }
}

/// The counters, digests and sorted keys that are derived from the records of one shard.
final class ShardEntry {
    static let emptyDigests = Array(repeating: RecordDigest(), count: ShardLayout.bucketCount)

    var counts = OutcomeCounts()
    var digests = ShardEntry.emptyDigests
    var keys = SortedList<JobKey>()
}

/// Numbers that `begin` copies.
struct Tally {
    var nextRecord: Int64 = 1
    var nextOwed: Int64 = 1
    var divergentCount = 0

    package init() {}
}

/// What undoes one step; nil is "it was not there".
enum Inverse {
    case entry(JobKey, Entry?)
    case debt(JobKey, NodeID, Int64?)
    case batch(BatchEntry, Batch?)
    case origin(JobKey, BatchEntry, wasNoted: Bool)
    case earlierResult(JobKey, EarlierResult?)
    case setting(String, String?)
    case inventory(BatchEntry, Inventory)
}

struct Debt {
    let target: NodeID
    let sequence: Int64
}

struct Arrival: Comparable {
    let sequence: Int64
    let key: JobKey
    static func < (left: Arrival, right: Arrival) -> Bool { left.sequence < right.sequence }
}

struct QueuedKey: Comparable {
    let position: QueuePosition
    let key: JobKey
    static func < (left: QueuedKey, right: QueuedKey) -> Bool { left.position < right.position }
}

struct OwedKey: Comparable {
    let sequence: Int64
    let key: JobKey
    static func < (left: OwedKey, right: OwedKey) -> Bool { left.sequence < right.sequence }
}
