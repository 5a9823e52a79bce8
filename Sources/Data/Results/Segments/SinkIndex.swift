// The jobs that the sink has of one batch, by source, in a scratch database: what admission looks up before a job may run
// (docs/guides/sinks.md#resuming-on-a-new-cluster). Each segment is read once; memory does not grow with their number.
//
// Jobs are found by source and pages, not by key: another cluster may have had the batch under other keys.

import ClusterModel
internal import Glibc
import SQLite
internal import Synchronization
internal import Wire

/// An index of one batch's segments. Calls block. After an error of the database it must be thrown away: it has no journal.
package final class SinkIndex: Sendable {
    private let path: String
    private let connection: Mutex<SQLConnection>

    /// Makes an empty index in a file that goes with it.
    package init(path: String) throws {
        self.path = path
        unlink(path)
        connection = Mutex(try SQLConnection(path: path, subject: "the index of the sink"))
        try connection.withLock { database in
            try database.execute(
                """
                PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
                PRAGMA cache_size = -8192;
                CREATE TABLE segments(name TEXT PRIMARY KEY) WITHOUT ROWID;
                CREATE TABLE jobs(
                  source BLOB NOT NULL, first_page INTEGER NOT NULL, last_page INTEGER NOT NULL,
                  is_readings INTEGER NOT NULL, rank BLOB NOT NULL, entry BLOB NOT NULL,
                  UNIQUE(source, first_page, last_page, is_readings));
                CREATE TABLE profiles(language TEXT, digest TEXT, PRIMARY KEY(language, digest)) WITHOUT ROWID;
                """)
        }
    }

    deinit { unlink(path) }

    /// Runs `body` in one transaction. Its errors carry no advice that is meant for a ledger.
    private func use<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        try connection.withLock { database in
            do {
                try database.cached("BEGIN").run()
                defer { if database.isInTransaction { try? database.execute("ROLLBACK") } }
                let value = try body(database)
                try database.cached("COMMIT").run()
                return value
            } catch let error as LedgerError {
                throw LedgerError(error.kind, error.message)
            }
        }
    }

    // MARK: Filling

    /// How many segments were added.
    package func segmentCount() throws -> Int {
        try use { Int(try $0.integer("SELECT count(*) FROM segments") ?? 0) }
    }

    /// Those of some segments that were not added yet.
    package func missing(of names: [String]) throws -> [String] {
        try use { database in
            try names.filter { try !database.query("SELECT 1 FROM segments WHERE name = ?", [$0]).step() }
        }
    }

    /// Adds a segment by its summary. Returns false for a damaged summary: the segment itself has to be added then.
    package func add(_ name: String, summary: [UInt8]) throws -> Bool {
        try use { database in
            do {
                try SegmentSummary.read(summary) { try Self.insert($0, Array($1), database) }
            } catch is ExportError {
                return false
            }
            try database.query("INSERT OR IGNORE INTO segments VALUES (?)", [name]).run()
            return true
        }
    }

    /// Adds a segment by its lines. Throws `ExportError` for a damaged one.
    package func add(_ name: String, segment: [UInt8]) throws {
        try use { database in
            let reader = try SegmentReader()
            try reader.read(segment) { line throws(ExportError) in
                guard let job = try SunkJob(line: line) else { return }
                let entry = try job.bytes
                do {
                    try Self.insert(job, entry, database)
                    try Self.noteProfile(of: job, database)
                } catch {
                    throw ExportError("it cannot be indexed: \(error)")
                }
            }
            try reader.finish()
            try database.query("INSERT OR IGNORE INTO segments VALUES (?)", [name]).run()
        }
    }

    private static func insert(_ job: SunkJob, _ entry: [UInt8], _ database: SQLConnection) throws {
        let record = job.record
        // The order of `Record.merge`; of equal ones, that which knows the version of its source.
        var rank = withUnsafeBytes(of: record.epoch.bigEndian) { Array($0) }
        rank.append(record.outcome.rawValue)
        rank += record.resultDigest?.bytes ?? []
        rank.append(job.kind == .unversioned ? 0 : 1)
        var (first, last) = (0, 0)
        if case .pages(let from, let to) = record.specification.pages { (first, last) = (from, to) }
        try database.query(
            """
            INSERT INTO jobs VALUES (?, ?, ?, ?, ?, ?)
            ON CONFLICT(source, first_page, last_page, is_readings)
            DO UPDATE SET rank = excluded.rank, entry = excluded.entry WHERE excluded.rank > jobs.rank
            """,
            [
                record.specification.source.bytes, first, last, job.kind == .readings,
                rank, entry,
            ]
        ).run()
    }

    /// Only of epoch 0: a later result may be that of a second pass with other options.
    private static func noteProfile(of job: SunkJob, _ database: SQLConnection) throws {
        guard job.record.epoch == 0, let body = job.remainder?.body else { return }
        let digest = try ResultCodec.decode(body).profileDigest
        try database.query("INSERT OR IGNORE INTO profiles VALUES (?, ?)", [job.record.specification.language, digest])
            .run()
    }

    // MARK: Looking up

    /// How many different jobs the segments have.
    package func jobCount() throws -> Int {
        try use { Int(try $0.integer("SELECT count(*) FROM jobs WHERE NOT is_readings") ?? 0) }
    }

    /// The newest state of each job of a source, in the order of pages; the job that was submitted comes first.
    package func jobs(of source: SourceReference) throws -> [SunkJob] {
        try use { database in
            let row = try database.query(
                "SELECT entry FROM jobs WHERE source = ? ORDER BY first_page, last_page, is_readings", [source.bytes])
            var jobs: [SunkJob] = []
            while try row.step() {
                let job = try SunkJob(bytes: row.bytes(0)[...])
                if job.kind != .readings {
                    jobs.append(job)
                } else if let text = jobs.last?.record, text.specification.pages == job.record.specification.pages,
                    text.resultDigest == job.record.resultDigest, text.epoch < job.record.epoch
                {
                    jobs[jobs.count - 1] = job
                }
            }
            return jobs
        }
    }

    /// The next sources in byte order, at most `limit`, each with the pages of its jobs.
    package func sources(
        after last: SourceReference?, limit: Int
    ) throws -> [(source: SourceReference, pages: [PageRange])] {
        try use { database in
            let row = try database.query(
                """
                SELECT source, first_page, last_page FROM jobs WHERE source > ? AND NOT is_readings
                ORDER BY source, first_page, last_page
                """, [last?.bytes ?? [0]])
            var found: [(source: SourceReference, pages: [PageRange])] = []
            while try row.step() {
                let source = SourceReference(bytes: row.bytes(0))
                if found.last?.source != source {
                    guard found.count < limit else { break }
                    found.append((source, []))
                }
                let (first, last) = (Int(row.integer(1)), Int(row.integer(2)))
                found[found.count - 1].pages.append(first == 0 ? .all : .pages(first: first, last: last))
            }
            return found
        }
    }

    /// Whether the segments without a summary, whose label names no options, were made with a profile. True where they have
    /// no result that tells.
    ///
    /// - Parameter language: that of the batch, which lines do not name where it was detected.
    package func agrees(with profile: Profile, language: String) throws -> Bool {
        try use { database in
            let row = try database.prepare("SELECT language, digest FROM profiles")
            var isEmpty = true
            while try row.step() {
                isEmpty = false
                let digest = row.text(1)
                if [row.text(0), language].contains(where: { ProfileDigest.digest(of: profile, language: $0) == digest }
                ) {
                    return true
                }
            }
            return isEmpty
        }
    }
}
