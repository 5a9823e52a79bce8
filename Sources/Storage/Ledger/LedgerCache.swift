// The ledger writer's in-memory state: batches with their counters, the names behind row numbers, and the next free
// numbers. It is a value, so that `begin` can save a copy and `rollback` can restore it.

import ClusterModel
import SQLite

/// A row of the table `batches` in memory: the batch, its counters and the range of its records' sequence numbers.
struct CachedBatch {
    var batch: Batch
    var counts = OutcomeCounts()
    var owed = 0
    /// Keys of the batch in `origins`.
    var origins = 0
    /// Up to where the keys of a removed batch have been dropped from `origins`.
    var droppedOrigins: JobKey?
    /// The last record of a removed batch whose result and outbox entries have been deleted; not stored.
    var detachedSequence: Int64 = 0
    var firstSequence: Int64 = 0
    var lastSequence: Int64 = -1
    var isChanged = true
}

/// A cell of `counts`.
struct ShardCell: Hashable, Comparable {
    let batch: Int
    let shard: Int

    /// The order of the tables.
    static func < (left: ShardCell, right: ShardCell) -> Bool { (left.batch, left.shard) < (right.batch, right.shard) }
}

/// The ledger writer's in-memory copy of the small tables and counters, with the changes that `commit` has to write.
struct LedgerCache: RowNames {
    /// Row `index + 1` of `batches`, in order of arrival.
    var batches: [CachedBatch] = []
    var batchIndex: [BatchID: Int] = [:]
    /// Row `index + 1` of `languages`.
    var languages: [String] = []
    var languageIndex: [String: Int] = [:]
    /// Row `index + 1` of `nodes`: those to which something is owed, and those that records name.
    var nodes: [NodeID] = []
    var nodeIndex: [NodeID: Int] = [:]
    /// Outbox entries to each of `nodes`.
    var owedTo: [Int] = []
    var nextRecord: Int64 = 1
    var nextResult: Int64 = 1
    var nextOwed: Int64 = 1
    var divergentCount: Int64 = 0
    /// The number of records that their sinks do not have yet, which are the rows of the table `unsunk`.
    var undeliveredCount = 0
    /// Changes of `counts` that `commit` writes.
    var shardChanges: [ShardCell: OutcomeCounts] = [:]
    /// The same of `parts` and `epochs`.
    var partChanges: ShardSums = ShardSums(.parts)
    var epochChanges: ShardSums = ShardSums(.epochs)

    /// Moves one record of a batch from one outcome to another; nil is "not there".
    mutating func count(batch: Int, shard: ShardIndex, from old: Outcome?, to new: Outcome?) {
        guard old != new else { return }
        let cell = ShardCell(batch: batch, shard: shard.rawValue)
        if let old {
            batches[batch].counts[old] -= 1
            shardChanges[cell, default: OutcomeCounts()][old] -= 1
        }
        if let new {
            batches[batch].counts[new] += 1
            shardChanges[cell, default: OutcomeCounts()][new] += 1
        }
        batches[batch].isChanged = true
    }

    /// Counts outbox entries of a batch to a node, both by index, in or out.
    mutating func owe(batch: Int, to node: Int, by count: Int) {
        batches[batch].owed += count
        batches[batch].isChanged = true
        owedTo[node] += count
    }

    mutating func noteOrigins(batch: Int, by count: Int) {
        batches[batch].origins += count
        batches[batch].isChanged = true
    }
}

extension LedgerCache {
    /// Reads the small tables.
    init(_ connection: SQLConnection) throws(LedgerError) {
        let names = try ReadNames(connection)
        (batches, batchIndex, languages, nodes) = (names.batches, names.batchIndex, names.languages, names.nodes)
        for (table, count) in [("batches", batches.count), ("languages", languages.count), ("nodes", nodes.count)] {
            guard
                try connection.integer("SELECT count(*) FROM \(table) WHERE id BETWEEN 1 AND \(count)") == Int64(count)
            else { throw .corrupt("a row of \(table) is missing") }
        }
        for (index, language) in languages.enumerated() { languageIndex[language] = index }
        for (index, node) in nodes.enumerated() { nodeIndex[node] = index }
        owedTo = Array(repeating: 0, count: nodes.count)
        let owedRows = try connection.prepare(
            "SELECT target, count(*) FROM outbox INDEXED BY outbox_target GROUP BY target")
        while try owedRows.step() {
            guard nodes.indices.contains(Int(owedRows.integer(0)) - 1) else {
                throw .corrupt("an outbox entry names a node that is not known")
            }
            owedTo[Int(owedRows.integer(0)) - 1] = Int(owedRows.integer(1))
        }
        nextRecord = try connection.meta("next_record")
        nextResult = try connection.meta("next_result")
        nextOwed = try connection.meta("next_owed")
        divergentCount = try connection.meta("divergent")
        undeliveredCount = Int(try connection.integer("SELECT count(*) FROM unsunk") ?? 0)
    }

    /// Writes the counters and next free numbers that have changed since `saved` to the database.
    mutating func flush(to connection: SQLConnection, since saved: LedgerCache) throws(LedgerError) {
        for index in batches.indices where batches[index].isChanged {
            try batches[index].store(row: index + 1, in: connection)
            batches[index].isChanged = false
        }
        let addCounts = try connection.cached(
            """
            INSERT INTO counts(batch, shard, pending, failed, cancelled, done) VALUES (?, ?, ?, ?, ?, ?)
            ON CONFLICT(batch, shard) DO UPDATE SET pending = pending + excluded.pending,
                failed = failed + excluded.failed, cancelled = cancelled + excluded.cancelled,
                done = done + excluded.done
            """)
        // In the order of the table, so that its pages are visited once.
        for (cell, change) in shardChanges.sorted(by: { $0.key < $1.key }) {
            try addCounts.with(cell.batch + 1, cell.shard, change.pending, change.failed, change.cancelled, change.done)
                .run()
        }
        shardChanges.removeAll(keepingCapacity: true)
        try partChanges.add(to: connection)
        try epochChanges.add(to: connection)
        (partChanges, epochChanges) = (ShardSums(.parts), ShardSums(.epochs))
        func flush(_ name: String, _ value: Int64, _ old: Int64) throws(LedgerError) {
            if value != old {
                try connection.cached("UPDATE meta SET value = ? WHERE name = ?").with(value, name).run()
            }
        }
        try flush("next_record", nextRecord, saved.nextRecord)
        try flush("next_result", nextResult, saved.nextResult)
        try flush("next_owed", nextOwed, saved.nextOwed)
        try flush("divergent", divergentCount, saved.divergentCount)
    }
}

extension CachedBatch {
    static let columnCount: Int32 = firstColumnCount + 5
    static let columns = "options, " + firstColumns + ", sink, improves_name, improves_generation, creations, checksum"
    /// Those that a file of schema version 2 has besides its options; the count includes the options.
    static let firstColumns = """
        name, generation, language, version, writer, created, removed,
        pending, failed, cancelled, done, owed, first_sequence, last_sequence, origins
        """
    static let firstColumnCount: Int32 = 16
    /// Options are stored one per line. Within a value, this control character stands for a line feed.
    private static let storedLineFeed: UInt8 = 0x1F

    /// Reads the current row of a statement that selects `columns` first. Throws `corrupt` when it does not match its
    /// checksum.
    init(columnsOf row: SQLStatement) throws(LedgerError) {
        try self.init(firstColumnsOf: row)
        batch.sink = row.optionalText(16)
        if let name = row.optionalText(17), let generation = UInt32(exactly: row.integer(18)) {
            batch.improves = BatchID(name: name, generation: generation)
        }
        batch.creations = [BatchCreation](bytes: row.bytes(19)) ?? []
        guard row.optionalInteger(Self.columnCount - 1) == checksum else {
            throw .corrupt("batch “\(batch.id)” does not match its checksum")
        }
    }

    /// From a statement that selects the options and `firstColumns`; does not verify the checksum.
    init(firstColumnsOf row: SQLStatement) throws(LedgerError) {
        let pairs: [OptionPair] = row.withBytes(0) { bytes in
            bytes.split(separator: UInt8(ascii: "\n")).map { line in
                let name = line.prefix { $0 != UInt8(ascii: "=") }
                let value: [UInt8] = line.dropFirst(name.count + 1).map { $0 == Self.storedLineFeed ? 0x0A : $0 }
                return OptionPair(String(decoding: name, as: UTF8.self), String(decoding: value, as: UTF8.self))
            }
        }
        guard let profile = Profile(pairs: pairs), let writer = row.bits(5),
            let generation = UInt32(exactly: row.integer(2))
        else {
            throw .corrupt("batch “\(row.text(1))” is damaged")
        }
        batch = Batch(
            id: BatchID(name: row.text(1), generation: generation), profile: profile, language: row.text(3),
            version: UInt64(bitPattern: row.integer(4)), writer: NodeID(writer), createdSeconds: row.integer(6),
            isRemoved: row.integer(7) != 0)
        counts = OutcomeCounts(columnsOf: row, from: 8)
        owed = Int(row.integer(12))
        firstSequence = row.integer(13)
        lastSequence = row.integer(14)
        origins = Int(row.integer(15))
        isChanged = false
    }

    /// Covers every column but the counters, which follow from the rows that they count.
    var checksum: Int64 {
        var sum = Checksum()
        sum.combine(batch.id.name)
        sum.combine(Int64(batch.id.generation))
        sum.combine(Int64(batch.profile.pageSegmentationMode))
        sum.combine(batch.profile.dpi.map { Int64($0) })
        sum.combine(batch.profile.outputs.map(\.rawValue).joined(separator: ","))
        sum.combine(batch.language)
        sum.combine(batch.version)
        sum.combine(batch.writer.bits)
        sum.combine(batch.createdSeconds)
        sum.combine(Int64(batch.isRemoved ? 1 : 0))
        sum.combine(firstSequence)
        sum.combine(lastSequence)
        // Nothing where there is nothing: batches that are older than these columns keep their checksums.
        let profile = batch.profile
        if profile.models != .fast || profile.rotatesPages || profile.deskews {
            sum.combine("options \(profile.models.rawValue) \(profile.rotatesPages) \(profile.deskews)")
        }
        // `best` and `auto` are among the later pairs, as they are for a release that does not know them.
        let quality: Profile.Quality = profile.quality.isLater ? .plain : profile.quality
        if quality != .plain || profile.shrinks {
            sum.combine("quality \(quality.rawValue) \(profile.shrinks)")
        }
        if let reader = profile.reader { sum.combine("reader " + reader) }
        for pair in profile.laterPairs { sum.combine("option \(pair.name)=\(pair.value)") }
        if let sink = batch.sink { sum.combine("sink " + sink) }
        if let improves = batch.improves { sum.combine("improves \(improves.generation) \(improves.name)") }
        if !batch.creations.isEmpty { sum.combine(batch.creations.bytes) }
        return sum.value
    }

    private static let insert =
        "INSERT OR REPLACE INTO batches(\(columns), id) VALUES (?\(String(repeating: ", ?", count: Int(columnCount))))"

    /// Writes its row of `batches`.
    func store(row: Int, in connection: SQLConnection) throws(LedgerError) {
        let statement = try connection.cached(Self.insert)
        let lines: [String] = batch.profile.pairs.map { pair in
            pair.name + "="
                + String(decoding: pair.value.utf8.map { $0 == 0x0A ? Self.storedLineFeed : $0 }, as: UTF8.self)
        }
        statement.with(
            lines.joined(separator: "\n"), batch.id.name, Int64(batch.id.generation), batch.language,
            Int64(bitPattern: batch.version), batch.writer.bits, batch.createdSeconds, batch.isRemoved, counts.pending,
            counts.failed, counts.cancelled, counts.done, owed, firstSequence, lastSequence, origins)
        statement.bind(17, batch.sink)
        statement.bind(18, batch.improves?.name)
        statement.bind(19, batch.improves.map { Int64($0.generation) })
        if batch.creations.isEmpty { statement.bindNull(20) } else { statement.bind(20, batch.creations.bytes) }
        statement.bind(21, checksum)
        statement.bind(22, row)
        try statement.run()
    }
}

extension OutcomeCounts {
    /// Reads four columns, in the order of `Outcome`.
    init(columnsOf row: SQLStatement, from first: Int32) {
        self.init()
        for (outcome, column) in zip(Outcome.allCases, first...) { self[outcome] = Int(row.integer(column)) }
    }
}
