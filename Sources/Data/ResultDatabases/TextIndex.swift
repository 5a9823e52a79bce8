// The full-text index of results outside a ledger: those of a batch in a sink, or the documents of a folder. It is a
// `SearchFile` that also keeps the newest line of each job, so that a search downloads nothing twice.
//
// Invariants:
// - An object is recorded in the transaction that adds its lines, so an interrupted update continues where it stopped.
// - After `update`, every line is of an object that was just listed.
// - One search uses the file at a time.

import ClusterModel
internal import Glibc
import Ledger
import Results
import SQLite
import SystemPackage
import SystemSupport
internal import Wire

/// An open index. `@unchecked Sendable`: only `queue` touches the file.
package final class TextIndex: @unchecked Sendable {
    /// What an object holds.
    package enum Contents: Sendable {
        case segment([UInt8])
        case document(ExportRecord)
    }

    private struct Row: Sendable {
        let record: ExportRecord
        let rank: [UInt8]
        let packedLine: [UInt8]
    }

    private let path: String
    private let queue = BlockingQueue("text-index")
    private var openFile: SearchFile?

    /// Jobs after which a transaction ends.
    private static let transactionCount: Int = 500
    /// Objects that may fail before a store counts as down.
    private static let failureLimit: Int = 5
    /// A node needs the rest of its disk for the ledger.
    private static let reservedByteCount: UInt = 256 << 20
    private static let lockInterval: Duration = .milliseconds(20)
    /// Changes with the tables below, so that the file is rebuilt.
    private static let format = Bits128(high: 0, low: 1)

    private init(path: String) { self.path = path }

    /// What the names of a location's files begin with.
    package static func fileName(of location: String) -> String { String(InventoryHash.of(location.utf8), radix: 16) }

    /// Runs `body` with the index of a location, once no other search has it. A damaged index is rebuilt.
    ///
    /// - Parameter folder: has the indexes. It is created for this user alone.
    package static func with<Value>(of location: String, in folder: String, _ body: (TextIndex) async throws -> Value)
        async throws -> Value
    {
        let index = TextIndex(path: "\(folder)/\(fileName(of: location)).sqlite")
        let lock: FileDescriptor = try await index.queue.run {
            try Files.makeFolder(folder, permissions: 0o700)
            return try .open(
                bytes: Array((index.path + "-lock").utf8), .readWrite, options: .create, permissions: 0o600)
        }
        defer { lock.release() }
        while flock(lock.rawValue, LOCK_EX | LOCK_NB) != 0 {
            guard errno == EWOULDBLOCK else { throw Errno.latest }
            try await Task.sleep(for: lockInterval)
        }
        // Closing is not enough while a child that was just forked has its copy.
        defer { flock(lock.rawValue, LOCK_UN) }
        var outcome: Result<Value, any Error>
        var mayRebuild: Bool = true
        while true {
            do { outcome = .success(try await body(index)) } catch { outcome = .failure(error) }
            await index.queue.run { index.openFile = nil }
            guard mayRebuild, case .failure(let error as LedgerError) = outcome, error.kind == .corrupt else { break }
            await index.queue.run { SearchFile.remove(index.path) }
            mayRebuild = false
        }
        return try outcome.get()
    }

    private func file() throws(LedgerError) -> SearchFile {
        if let openFile { return openFile }
        let file = try SearchFile.open(path, owner: Self.format, resultCount: nil)
        try file.connection.execute(
            """
            CREATE TABLE IF NOT EXISTS objects(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);
            -- As in SegmentMerge. The checksum is not filled in, because it depends on the cluster.
            CREATE TABLE IF NOT EXISTS lines(
              id INTEGER PRIMARY KEY AUTOINCREMENT, source BLOB NOT NULL, first_page INTEGER NOT NULL,
              last_page INTEGER NOT NULL, checksum INTEGER, pages INTEGER NOT NULL, rank BLOB NOT NULL,
              is_done INTEGER NOT NULL, object INTEGER NOT NULL, UNIQUE(source, first_page, last_page));
            CREATE INDEX IF NOT EXISTS by_object ON lines(object);
            CREATE TABLE IF NOT EXISTS texts(id INTEGER PRIMARY KEY, line BLOB NOT NULL);
            CREATE TRIGGER IF NOT EXISTS forget AFTER DELETE ON lines BEGIN
              DELETE FROM texts WHERE id = old.id; DELETE FROM documents WHERE id = old.id; END;
            -- What `holdings` has found since the last change, and the version that the index is known to match.
            CREATE TABLE IF NOT EXISTS totals(batch TEXT PRIMARY KEY, jobs, checksum, lacking, epochs, done);
            """)
        openFile = file
        return file
    }

    // MARK: Updating

    /// Makes the index hold exactly these objects, as far as they can be read. Returns why the others are missing.
    ///
    /// - Parameters:
    ///   - names: each changes with the contents of its object.
    ///   - maySupersede: whether an object can replace the lines of another, which count again when it is gone.
    ///   - progress: takes about how many results are left, once a second.
    ///   - read: gives the object with an index in `names`.
    package func update(
        to names: [String], maySupersede: Bool, progress: (UInt64) async throws -> Void,
        read: (Int) async throws -> Contents
    ) async throws -> [String] {
        let missing: [Int] = try await queue.run { try self.retain(names, maySupersede) }
        var (unwritten, problems): ([(name: String, rows: [Row])], [String]) = ([], [])
        var (rowCount, writtenCount, failureCount, toldAt) = (0, 0, 0, ContinuousClock.now)
        for (number, index) in missing.enumerated() where failureCount < Self.failureLimit {
            try Task.checkCancellation()
            do {
                let contents: Contents = try await read(index)
                let rows: [Row] = try await queue.run { try Self.rows(of: contents) }
                unwritten.append((names[index], rows))
                (rowCount, failureCount) = (rowCount + rows.count, 0)
            } catch let error as ExportError {
                problems.append("\(names[index]) cannot be searched (\(error.message))")
            } catch {
                problems.append("\(names[index]) cannot be read (\(error))")
                failureCount += 1
            }
            guard rowCount - writtenCount >= Self.transactionCount else { continue }
            try await queue.run { [unwritten] in try self.write(unwritten) }
            (unwritten, writtenCount) = ([], rowCount)
            guard .now - toldAt >= .seconds(1) else { continue }
            toldAt = .now
            try await progress(UInt64((missing.count - number) * rowCount / (number + 1)))
        }
        if !unwritten.isEmpty { try await queue.run { [unwritten] in try self.write(unwritten) } }
        return problems
    }

    /// Whether `confirm` was called with this version, and the index has not changed since.
    package func matches(version: UInt64) async throws -> Bool {
        try await queue.run {
            try self.file().connection.integer("SELECT count(*) FROM totals WHERE batch = '/\(version)'") == 1
        }
    }

    /// Records that the index has all texts of a folder, as it was at some version.
    package func confirm(version: UInt64) async throws {
        try await queue.run {
            try self.file().connection.execute("DELETE FROM totals; INSERT INTO totals(batch) VALUES ('/\(version)')")
        }
    }

    /// Drops the objects that are gone, and returns the indexes of the new ones.
    private func retain(_ names: [String], _ maySupersede: Bool) throws -> [Int] {
        var known: [String: Int64] = [:]
        do {
            let row = try file().connection.prepare("SELECT name, id FROM objects")
            while try row.step() { known[row.text(0)] = row.integer(1) }
        }
        let missing: [Int] = names.indices.filter { known.removeValue(forKey: names[$0]) == nil }
        guard !known.isEmpty else { return missing }
        // The words of deleted lines stay in the file.
        if maySupersede || known.count > names.count - missing.count {
            openFile = nil
            SearchFile.remove(path)
            return Array(names.indices)
        }
        let (database, gone) = (try file().connection, known.values.map { "\($0)" }.joined(separator: ","))
        try database.transaction { () throws(LedgerError) in
            try database.execute(
                "DELETE FROM totals; DELETE FROM lines WHERE object IN (\(gone)); DELETE FROM objects WHERE id IN (\(gone))"
            )
        }
        return missing
    }

    /// Throws for a damaged segment.
    private static func rows(of contents: Contents) throws(ExportError) -> [Row] {
        func row(_ given: SegmentRecord, rank: [UInt8]) -> Row {
            var line: SegmentRecord = given
            // No search needs them.
            line.record.result?.outputs = []
            return Row(record: line.record, rank: rank, packedLine: Zstandard.pack(line.line))
        }
        switch contents {
        case .document(let record): return [row(SegmentRecord(record: record, epoch: 0, digest: nil), rank: [0])]
        case .segment(let bytes):
            var rows: [Row] = []
            let reader = try SegmentReader()
            try reader.read(bytes) { line throws(ExportError) in
                let key = try SegmentSortKey(line)
                guard let rank = key.rank else { throw ExportError("the line of job \(key.job) is damaged") }
                if key.readingsEpoch == nil { rows.append(row(try SegmentRecord(line: line), rank: rank)) }
            }
            try reader.finish()
            return rows
        }
    }

    private func write(_ objects: [(name: String, rows: [Row])]) throws {
        let file: SearchFile = try file()
        var disk = statvfs()
        guard statvfs(path, &disk) != 0 || disk.f_bavail * disk.f_frsize > Self.reservedByteCount else {
            throw LedgerError(.diskFull, "the disk is too full for the search index \(path)", hint: "free some space")
        }
        let database: SQLConnection = file.connection
        func insert(_ sql: String, _ values: [any SQLValue]) throws(LedgerError) -> Int64? {
            try database.query(sql, values).run()
            guard database.changeCount > 0 else { return nil }
            let id = try database.cached("SELECT last_insert_rowid()")
            return try id.step() ? id.integer(0) : nil
        }
        try file.transaction { () throws(LedgerError) in
            try database.execute("DELETE FROM totals")
            for (name, rows) in objects {
                let object: Int64 = try insert("INSERT INTO objects(name) VALUES (?)", [name]) ?? 0
                for row in rows {
                    let (job, result): (ExportRecord, JobResult?) = (row.record, row.record.result)
                    let key: [any SQLValue] = [job.source.bytes, job.page ?? 0, job.lastPage ?? 0, row.rank]
                    try database.query(
                        "DELETE FROM lines WHERE source = ? AND first_page = ? AND last_page = ? AND rank < ?", key
                    ).run()
                    let id: Int64? = try insert(
                        """
                        INSERT OR IGNORE INTO lines(source, first_page, last_page, rank, pages, is_done, object)
                        VALUES (?, ?, ?, ?, ?, ?, ?)
                        """, key + [result.map { $0.filePageCount ?? $0.pages.count } ?? 0, result != nil, object])
                    guard let id else { continue }
                    try database.query("INSERT INTO texts VALUES (?, ?)", [id, row.packedLine]).run()
                    if let result { try file.add(IndexedText(result), id: id) }
                }
            }
        }
    }

    // MARK: Asking

    /// The jobs in the index, and how many of them are done.
    ///
    /// - Parameter batch: the one whose job keys are tallied; nil for no checksum.
    package func holdings(of batch: BatchID?) async throws -> (held: SinkHoldings, doneCount: Int) {
        try await queue.run {
            let (database, name): (SQLConnection, String) = (try self.file().connection, batch?.selector ?? "")
            let known = try database.query("SELECT * FROM totals WHERE batch = ?", [name])
            if try known.step() {
                let keys = KeyTally(count: Int(known.integer(1)), checksum: UInt64(bitPattern: known.integer(2)))
                var held = SinkHoldings(keys: keys, lackingPartCount: Int(known.integer(3)))
                held.epochs = Int(known.integer(4))
                return (held, Int(known.integer(5)))
            }
            let held: SinkHoldings = try SegmentMerge.holdings(in: database, keyedFor: batch)
            let done = Int(try database.integer("SELECT sum(is_done) FROM lines") ?? 0)
            try database.query(
                "INSERT INTO totals VALUES (?, ?, ?, ?, ?, ?)",
                [
                    name, held.keys.count, Int64(bitPattern: held.keys.checksum), held.lackingPartCount, held.epochs,
                    done,
                ]
            ).run()
            return (held, done)
        }
    }

    /// Whether the newest line of any job comes from one of these objects.
    package func hasLines(of names: [String]) async throws -> Bool {
        try await queue.run {
            let sql: String = "SELECT 1 FROM objects JOIN lines ON object = objects.id WHERE name = ?"
            return try names.contains { try self.file().connection.query(sql, [$0]).step() }
        }
    }

    /// `SearchConnection.search`, without the pages of a file's earlier versions.
    ///
    /// - Parameter batch: gives the jobs their keys in a cluster, which may have resumed the batch; nil keeps them.
    package func search(_ query: String, nameVariants: [String]?, limit: Int, timeout: Duration, as batch: BatchID?)
        async throws
        -> SearchResults
    {
        try await queue.run {
            _ = try self.file()
            return try SearchConnection(self.path).search(
                query, nameVariants: nameVariants, limit: limit, timeout: timeout
            ) {
                ids throws(LedgerError) in
                var texts: [SearchConnection.Text] = []
                for id in ids {
                    guard let line = try self.line("?", id), let result = line.record.result else { continue }
                    let record: ExportRecord = line.record
                    if record.page != nil,
                        let first = try self.line(
                            "SELECT id FROM lines WHERE source = ? AND first_page = 0", record.source.bytes),
                        FileResult([first.record.part, record.part]).parts.count < 2
                    {
                        continue
                    }
                    let key = batch.map { JobKeys.key(batch: $0, source: record.source, pages: record.pageRange) }
                    var job = SearchedJob(
                        key: key?.description ?? record.job, source: record.source, batch: record.batch)
                    job.delivered = line.digest.map { .init(epoch: line.epoch, digest: $0) }
                    texts.append((id, job, record.page ?? 1, IndexedText(result)))
                }
                return texts
            }
        }
    }

    /// - Parameter id: an SQL expression with one parameter.
    private func line(_ id: String, _ parameter: any SQLValue) throws(LedgerError) -> SegmentRecord? {
        let row = try file().connection.query("SELECT line FROM texts WHERE id = (\(id))", [parameter])
        guard try row.step() else { return nil }
        guard let line = try? SegmentRecord(line: SegmentMerge.unpack(row.bytes(0))) else {
            throw .corrupt("a line of the search index \(path) is damaged")
        }
        return line
    }
}
