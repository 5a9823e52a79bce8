// The ledger of a node: one SQLite file, one writer.
//
// Invariants, true after every commit:
// - a record is done exactly when `result` names a row of `results`, whose digest is that of the record;
// - a row of `results` has its body, or names a file that has it (BodyFiles);
// - the counters of `batches` and `counts` equal the rows that they count;
// - numbers of records, results and outbox entries are never used twice, also when the last of them is deleted.
//
// One thread at a time uses a ledger; `LedgerReader` is for the others.

import ClusterModel
import SQLite

/// Where a commit stands; tests stop the process there.
package enum CommitPoint: String, CaseIterable, Sendable {
    case beforeCommit, afterCommit, beforeCheckpoint, afterCheckpoint
}

/// What an operator should hear of.
package enum LedgerEvent: Hashable, Sendable {
    /// The counters of this many batches did not match their records and were counted again.
    case countersRepaired(batchCount: Int)
    /// The digests that the last stop left were damaged: the file was checked and they were counted again.
    case digestsRepaired
    /// What is committed is safe, but could not be moved from the write-ahead log yet; tried again later.
    case checkpointFailed(LedgerError)
}

/// How the ledger is opened. The defaults are measured (docs: `ledger-bench`).
package struct LedgerOptions: Sendable {
    /// Pages in the write-ahead log at which a commit moves them to the database (8 KiB each).
    package var checkpointPageCount = 10_000
    /// Page cache of the writer.
    package var cacheByteCount = 32 << 20
    /// Removed batches with at least this many records are dropped in bulk.
    package var bulkRemovalMinimumCount: Int = 10_000
    /// The most records of other batches that a bulk removal writes again, in one transaction of about a second.
    package var bulkRemovalKeptCount: Int = 100_000
    /// When the file is read through before it is used.
    package var integrityCheck = IntegrityCheck.afterUncleanStop
    package var schema = Schema.current

    package enum IntegrityCheck: Sendable {
        /// After a crash, and where the stored digests are damaged: all tables but `results`, whose rows are checked by
        /// their checksum when they are read.
        case afterUncleanStop
        /// At every start, every table: O(size of the file).
        case everything
    }

    package init() {}
}

/// What opening found.
package struct LedgerOpening: Hashable, Sendable {
    /// False after a crash or a power failure.
    package var wasClosedCleanly: Bool
    /// Schema version that was brought forward; nil where nothing was to do.
    package var migratedFrom: Int?
    package var events: [LedgerEvent] = []
}

/// Where a record is stored: its row in `records`, and the index of its batch in `LedgerCache.batches`.
struct RecordLocation {
    let sequence: Int64
    let batch: Int
}

/// The ledger on disk. See `protocol Ledger` for the contract of its calls.
package final class SQLiteLedger: Ledger {
    /// The random identity that the data directory was given when it was made.
    package let nodeID: NodeID
    /// How often the directory was opened, this time included.
    package let boot: Boot
    package let layout: ShardLayout
    /// The directory, without a trailing slash.
    package let directory: String
    /// The same directory, which is locked.
    package let dataDirectory: DataDirectory
    package let opening: LedgerOpening
    /// Called at each point of a commit; for tests.
    package var commitHook: ((CommitPoint) -> Void)?
    /// Called with what happens after opening.
    package var onEvent: ((LedgerEvent) -> Void)?

    let connection: SQLConnection
    let statements: LedgerStatements
    let options: LedgerOptions
    var bodies: BodyFiles
    private let walPages: UnsafeMutablePointer<Int32>

    /// The writer's in-memory copy of the small tables and counters. `saved` is its state at `begin`.
    var cache: LedgerCache
    var saved: LedgerCache?
    /// Counters and digests of the shards; they undo by themselves what a transaction did to them.
    var shards: ShardCounters
    var inventories = InventoryCache()
    /// The error that made the open transaction useless.
    var failure: LedgerError?
    /// The locations of recently used or queued records. A job is looked up again when it is claimed, finished and
    /// added to the outbox. Without this, each lookup would read a page of the key index, which is too large for
    /// SQLite's cache.
    var locations: [JobKey: RecordLocation] = [:]
    /// Jobs that were looked for lately and are not there.
    var absentKeys: Set<JobKey> = []
    /// The batch that was made last, since this ledger was opened, with the keys of its records. While a new batch is filled,
    /// nearly every job is new: without this each costs a read of a page of the key index.
    var youngest: (batch: Int, keys: KeyFilter)?
    private var nextCheckpointPages: Int32
    private var isClosed = false

    /// Opens the ledger of a data directory; makes both when they are missing (modes 0700 and 0600).
    ///
    /// - Parameters:
    ///   - layout: must be that with which the ledger was made.
    ///   - identity: the node id that a new ledger is made under, random where nil; one that exists keeps its own.
    ///
    /// Throws `locked`, `newerSchema`, `corrupt`, `invalid` (another shard layout), `diskFull`, `ioError`.
    package init(
        directory: String, layout: ShardLayout = .standard, identity newIdentity: NodeID? = nil,
        options: LedgerOptions = LedgerOptions()
    ) throws(LedgerError) {
        let dataDirectory = try DataDirectory(path: directory)
        dataDirectory.removeLeftovers()
        let path = DataDirectory.ledgerPath(in: directory)
        try DataDirectory.makePrivateFile(path)
        let connection = try SQLConnection(path: path)
        try Self.configure(connection, options)
        let found = try options.schema.prepare(connection, path)
        var opening = LedgerOpening(
            wasClosedCleanly: true, migratedFrom: found.flatMap { $0 == options.schema.version ? nil : $0 })

        let identity = try LedgerIdentity.readOrCreate(connection, layout, newIdentity)
        guard identity.layout == layout else {
            throw LedgerError(
                .invalid, "the ledger was made with \(identity.layout.count) shards, not \(layout.count)",
                hint: "the number of shards is fixed when a cluster is created: restore the original value")
        }
        opening.wasClosedCleanly = identity.wasClosedCleanly
        (cache, shards) = try LedgerIntegrity.load(connection, layout, options, &opening)

        nodeID = identity.nodeID
        boot = Boot(identity.boot + 1)
        try identity.noteOpened(connection)
        statements = try LedgerStatements(connection)
        self.dataDirectory = dataDirectory
        self.directory = directory
        bodies = BodyFiles(dataDirectory: directory)
        self.layout = layout
        self.options = options
        self.opening = opening
        self.connection = connection
        nextCheckpointPages = Int32(clamping: options.checkpointPageCount)
        walPages = .allocate(capacity: 1)
        walPages.pointee = 0
        connection.countWALPages(into: walPages)
        // A clean stop leaves no file without a row.
        if !opening.wasClosedCleanly { try bodies.sweep(isNamed: isNamed) }
    }

    deinit {
        connection.countWALPages(into: nil)
        walPages.deallocate()
    }

    private static func configure(_ connection: SQLConnection, _ options: LedgerOptions) throws(LedgerError) {
        // The page size counts only for an empty file, and only before it is in WAL mode. Checkpoints are made by
        // `commit`, where tests can see them. Debian's SQLite overwrites deleted content with zeros unless told not to.
        try connection.execute(
            """
            PRAGMA page_size = 8192;
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = FULL;
            PRAGMA wal_autocheckpoint = 0;
            PRAGMA cache_size = -\(options.cacheByteCount / 1_024);
            PRAGMA temp_store = FILE;
            PRAGMA secure_delete = OFF;
            PRAGMA cell_size_check = ON;
            PRAGMA trusted_schema = OFF;
            """)
        guard try connection.text("PRAGMA journal_mode") == "wal", try connection.integer("PRAGMA synchronous") == 2
        else {
            throw LedgerError(
                .ioError, "the file system of the data directory does not support SQLite's write-ahead log",
                hint: "use a local file system")
        }
    }

    /// Ends the use of the ledger: undoes an open transaction, empties the write-ahead log and notes the clean stop.
    ///
    /// Without it the next start takes the stop for a crash and checks the file.
    ///
    /// - Parameter unlocks: whether others may have the directory from now on; where not, `dataDirectory` gives it free.
    package func close(unlocks: Bool = true) throws(LedgerError) {
        guard !isClosed else { return }
        rollback()
        isClosed = true
        do throws(LedgerError) {
            try noteClosed { () throws(LedgerError) in try shards.store(connection) }
        } catch {
            // A full disk may still have room for the note: then the next start counts the digests again.
            guard error.kind == .diskFull else { throw error }
            try noteClosed {}
        }
        // A reader may still hold its snapshot: then the log stays, which is harmless.
        try? connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        if unlocks { dataDirectory.unlock() }
    }

    private func noteClosed(_ body: () throws(LedgerError) -> Void) throws(LedgerError) {
        try connection.transaction { () throws(LedgerError) in
            try body()
            try connection.execute("UPDATE meta SET value = 1 WHERE name = 'clean'")
        }
    }

    // MARK: Transactions

    package func begin() throws(LedgerError) {
        guard saved == nil, !isClosed else { throw .invalid("the ledger is closed or in a transaction already") }
        try statements.begin.run()
        saved = cache
        failure = nil
    }

    package func commit() throws(LedgerError) {
        guard let before = saved else { throw .invalid("no transaction is open") }
        do throws(LedgerError) {
            if let failure { throw failure }
            try cache.flush(to: connection, since: before)
            try flushInventories()
            try bodies.synchronise()
            commitHook?(.beforeCommit)
            try statements.commit.run()
        } catch {
            rollback()
            throw error
        }
        saved = nil
        shards.commit()
        commitHook?(.afterCommit)
        bodies.endTransaction(isCommitted: true, isNamed: isNamed)
        if walPages.pointee >= nextCheckpointPages { checkpoint() }
    }

    package func rollback() {
        locations.removeAll(keepingCapacity: true)
        absentKeys.removeAll(keepingCapacity: true)
        youngest = nil
        failure = nil
        guard let saved else { return }
        // SQLite itself may have undone the transaction after an error of the disk.
        if connection.isInTransaction { try? connection.execute("ROLLBACK") }
        cache = saved
        inventories = InventoryCache()
        shards.rollback()
        self.saved = nil
        bodies.endTransaction(isCommitted: false, isNamed: isNamed)
    }

    /// Moves what is committed from the log to the database. Its failure takes nothing back.
    private func checkpoint() {
        commitHook?(.beforeCheckpoint)
        let step = Int32(clamping: options.checkpointPageCount)
        do throws(LedgerError) {
            // A reader's snapshot may hold it up: the log then grows by one more step before the next try.
            nextCheckpointPages = try connection.checkpoint() ? step : walPages.pointee &+ step
        } catch {
            nextCheckpointPages = walPages.pointee &+ step
            onEvent?(.checkpointFailed(error))
        }
        commitHook?(.afterCheckpoint)
    }

    /// Remembers where a record lies, for a bounded number of records.
    func remember(_ key: JobKey, _ location: RecordLocation) {
        if locations.count >= Self.cachedLocationCount { locations.removeAll(keepingCapacity: true) }
        locations[key] = location
    }

    /// The maximum number of entries in `locations`, and in `absentKeys`. Each is emptied when it is full.
    static let cachedLocationCount = 16_384

    /// Runs a call inside the open transaction; after an error of the disk nothing works until `rollback`.
    func writing<Value>(_ body: () throws(LedgerError) -> Value) throws(LedgerError) -> Value {
        guard saved != nil else { throw .invalid("no transaction is open") }
        return try reading(body)
    }

    func reading<Value>(_ body: () throws(LedgerError) -> Value) throws(LedgerError) -> Value {
        if let failure { throw failure }
        do throws(LedgerError) {
            return try body()
        } catch {
            if error.kind != .invalid { failure = error }
            throw error
        }
    }
}
