// The state of a job in a sink, the location to which a batch delivers its results, and how several such states merge
// (docs/internals/completeness.md#the-journal-of-a-sink).

/// One state of a job as a sink stores it, in the summary of a segment or in the journal.
package struct SinkEntry: Hashable, Sendable {
    /// What the sink holds of the job. Raw values are stored in sinks.
    package enum Kind: UInt8, Sendable {
        /// The job's whole line.
        case whole = 0
        /// Only what fallback engines added to a text that an earlier segment has.
        case readings = 1
        /// The whole line, in a segment without a summary: the version of the source is not known.
        case unversioned = 2
        /// Nothing: this state is only in the journal, and is never done.
        case journalled = 3
        /// The sink has the job's whole line, but its PDF has not been delivered yet.
        case pdfPending = 4
        /// A receipt in the journal: the PDF of the `pdfPending` entry with the same state has been delivered.
        case pdfDelivered = 5
    }

    /// Entries compete only with those of the same job and slot.
    package enum Slot: Int, Sendable { case state, readings, receipt }

    package var kind: Kind
    package var record: Record
    /// The job's result without its texts and outputs; set exactly when the job is done. If a PDF is or was pending,
    /// this is the whole result, from which the PDF is made.
    package var stub: StoredResult?

    package init(kind: Kind, record: Record, stub: StoredResult?) {
        self.kind = kind
        self.record = record
        self.stub = stub
    }

    package var slot: Slot { kind == .readings ? .readings : kind == .pdfDelivered ? .receipt : .state }

    /// The greatest wins its slot: the order of `Record.merge`, and then the entry that has delivered most. A receipt has
    /// the rank of the line that it settles.
    package var rank: [UInt8] {
        let delivered: UInt8 =
            switch kind {
            case .journalled: 0
            case .unversioned: 1
            case .pdfPending, .pdfDelivered: 2
            case .whole, .readings: 3
            }
        return withUnsafeBytes(of: record.epoch.bigEndian) { Array($0) } + [record.outcome.rawValue]
            + (record.resultDigest?.bytes ?? []) + [delivered]
    }

    /// The state of each job of a source.
    ///
    /// - Parameter winners: of each slot, in the order of pages and then of slots.
    package static func states(of winners: [SinkEntry]) -> [SinkEntry] {
        var states: [SinkEntry] = []
        var line: SinkEntry?
        for entry in winners {
            if entry.slot == .state {
                line = entry
                states.append(entry)
            }
            guard let line, line.record.specification.pages == entry.record.specification.pages else { continue }
            if entry.slot == .readings, line.record.resultDigest == entry.record.resultDigest,
                line.record.epoch < entry.record.epoch
            {
                states[states.count - 1] = entry
            } else if entry.slot == .receipt, line.rank == entry.rank, states.last?.kind == .pdfPending {
                states[states.count - 1].kind = .whole
            }
        }
        return states
    }

    /// Whether this is a later state of the same pages.
    package func supersedes(_ other: Record) -> Bool {
        record.specification.pages == other.specification.pages
            && (record.epoch, record.outcome) > (other.epoch, other.outcome)
    }

    /// Whether this has corrections that a record of the same pages lacks.
    package func corrects(_ other: Record) -> Bool {
        record.specification.pages == other.specification.pages
            && other.corrections.union(record.corrections) != other.corrections
    }

    /// Whether this delivers an ended job, or makes it obsolete. A job's epoch may rise without a new text.
    package func accountsFor(_ ended: Record) -> Bool {
        guard record.specification.pages == ended.specification.pages else { return false }
        if kind == .journalled || kind == .pdfPending { return record.epoch > ended.epoch }
        // The line of a job that has restarted since names another version or language, even if its text is the same.
        let isSameRun: Bool = record.epoch / Limits.epochBlockSize == ended.epoch / Limits.epochBlockSize
        if ended.outcome == .done, isSameRun, record.resultDigest == ended.resultDigest,
            record.lacksPDF == ended.lacksPDF
        {
            return true
        }
        return (record.epoch, record.outcome) >= (ended.epoch, ended.outcome)
    }
}

/// A job whose newest state in a sink lacks text that an earlier line has.
package struct DisplacedLine: Sendable {
    package let latest: Record
    /// Its result is a stub.
    package let earlier: EarlierResult

    /// Nil unless the job must return to the result of `earlier`.
    package init?(latest: SinkEntry, earlier line: SinkEntry, decode: (StoredResult) -> JobResult?) {
        guard let stub = line.stub, case let earlier = EarlierResult(line.record, stub),
            earlier.replaces(latest.record, rerun: latest.stub, decode: decode)
        else { return nil }
        (self.latest, self.earlier) = (latest.record, earlier)
    }
}

/// What is left in the objects of an inventory, and the sink's other jobs.
package struct SinkRemains: Sendable {
    package private(set) var keys: KeyTally = KeyTally()
    /// How many of those jobs were submitted, without the further parts of their files.
    package private(set) var fileCount: Int = 0
    /// The sum of their epochs, including those that the journal would restore.
    package private(set) var epochs: Int = 0
    /// The checksums of the other jobs' keys, and of those among them that have run again.
    private var laterKeys: [UInt64] = []
    private var repeatedKeys: [UInt64] = []

    package init() {}

    /// Takes the sink's next job, in the order of sources.
    ///
    /// - Parameter states: those of its source in the inventory's objects.
    package mutating func add(_ key: JobKey, _ job: Record, among states: [SinkEntry]) {
        let pages: PageRange = job.specification.pages
        let own: Record? = states.first { $0.record.specification.pages == pages }?.record
        // The journal has only the first part of a changed file, which restarts the others.
        let restart: UInt32 = (states.first?.record.epoch ?? 0) / Limits.epochBlockSize * Limits.epochBlockSize
        epochs += Int(max(own?.epoch ?? 0, restart))
        if own == nil {
            laterKeys.append(KeyTally(key).checksum)
            if job.epoch > 0 { repeatedKeys.append(KeyTally(key).checksum) }
        } else {
            keys += KeyTally(key)
            if pages == .all { fileCount += 1 }
        }
    }

    /// Whether the other jobs can be shown to include those that are missing from a tally.
    package func areCompleted(to whole: KeyTally) -> Bool {
        let lost = KeyTally(count: whole.count - keys.count, checksum: whole.checksum ^ keys.checksum)
        return lost.isFound(among: laterKeys) || lost.isFound(among: repeatedKeys)
    }
}

/// One ledger's count, by shard, of a batch's jobs that have ended but have not been delivered to its sink.
package struct UndeliveredBatch: Hashable, Sendable {
    /// Those of one shard.
    package struct Shard: Hashable, Sendable {
        package let index: ShardIndex
        package let count: Int
        /// The ledger's sequence number of the first.
        package let oldest: Int64

        package init(_ index: ShardIndex, count: Int, oldest: Int64) {
            self.index = index
            self.count = count
            self.oldest = oldest
        }
    }

    package let batch: Batch
    package let shards: [Shard]
    /// The shards in which the batch has jobs that have not ended.
    package let pendingShards: ShardSet

    package init(batch: Batch, shards: [Shard], pendingShards: ShardSet) {
        self.batch = batch
        self.shards = shards
        self.pendingShards = pendingShards
    }

    package var count: Int { shards.reduce(0) { $0 + $1.count } }
}

/// What a sink has, without repetitions.
package struct SinkCounts: Hashable, Sendable {
    package let jobs: Int
    /// The jobs that were submitted, without the further parts of their files.
    package let files: Int
    /// The jobs whose newest state is only in the journal, or whose PDF is owed.
    package let undelivered: Int

    package init(jobs: Int, files: Int, undelivered: Int) {
        self.jobs = jobs
        self.files = files
        self.undelivered = undelivered
    }

    /// Whether the sink may be closed for a batch of so many jobs without comparing them one by one.
    package func agrees(withJobCount count: Int) -> Bool { undelivered == 0 && jobs == count }
}
