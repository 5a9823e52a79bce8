// The jobs that the sink has of one batch, by source, in a scratch database: what admission looks up before a job may run
// (docs/guides/sinks.md#resuming-on-a-new-cluster). Each file is read once; memory does not grow with their number.
//
// Jobs are found by source and pages, not by key: another cluster may have had the batch under other keys.

import ClusterModel
internal import Glibc
import Results
import SQLite
internal import Synchronization
internal import Wire

/// An index of one batch's segments and journal. Calls block. After an error of the database it must be thrown away: it has no journal.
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
                CREATE TABLE files(
                  name TEXT PRIMARY KEY, is_listed INTEGER NOT NULL, lacks_summary INTEGER NOT NULL) WITHOUT ROWID;
                CREATE TABLE jobs(
                  source BLOB NOT NULL, first_page INTEGER NOT NULL, last_page INTEGER NOT NULL,
                  slot INTEGER NOT NULL, rank BLOB NOT NULL, kind INTEGER NOT NULL, file TEXT NOT NULL,
                  lacks_text INTEGER NOT NULL, entry BLOB NOT NULL, UNIQUE(source, first_page, last_page, slot));
                -- The newest done entry of an earlier epoch, at least where the newest state lacks text.
                CREATE TABLE earlier(
                  source BLOB NOT NULL, first_page INTEGER NOT NULL, last_page INTEGER NOT NULL,
                  rank BLOB NOT NULL, file TEXT NOT NULL, entry BLOB NOT NULL, UNIQUE(source, first_page, last_page));
                -- The union of the corrections in all entries of a job, whichever of them wins.
                CREATE TABLE corrections(
                  source BLOB, first_page INTEGER, last_page INTEGER, bytes BLOB NOT NULL,
                  UNIQUE(source, first_page, last_page));
                CREATE TABLE models(name TEXT PRIMARY KEY) WITHOUT ROWID;
                CREATE TABLE profiles(language TEXT, digest TEXT, PRIMARY KEY(language, digest)) WITHOUT ROWID;
                -- The languages in which each cluster has restarted a file, by block of epochs.
                CREATE TABLE restarts(
                  source BLOB, block INTEGER, writer TEXT, language TEXT, file TEXT NOT NULL,
                  PRIMARY KEY(source, block, writer, language)) WITHOUT ROWID;
                \(Self.receiptTables)
                """)
        }
    }

    deinit { unlink(path) }

    /// Runs `body` in one transaction. Its errors carry no advice that is meant for a ledger.
    func use<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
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

    /// Those files of a listing that were not added yet. Nil if a file of an earlier listing is gone: the index is then obsolete.
    package func missing(of names: [String]) throws -> [String]? {
        try use { database in
            let missing = try names.filter { name in
                try database.query("UPDATE files SET is_listed = 1 WHERE name = ? AND NOT is_listed", [name]).run()
                return try !database.query("SELECT 1 FROM files WHERE name = ?", [name]).step()
            }
            let listedCount = Int(try database.integer("SELECT count(*) FROM files WHERE is_listed") ?? 0)
            return listedCount + missing.count == names.count ? missing : nil
        }
    }

    /// Adds a journal file, or a segment by its summary. Returns false, and adds nothing, for damaged bytes.
    ///
    /// - Parameter isListed: false for a file that this node has just written, which a listing in progress may not show.
    /// - Parameter batch: the name of the batch whose jobs it must have; nil for any.
    package func add(_ name: String, summary: [UInt8], batch: String? = nil, isListed: Bool = true) throws -> Bool {
        guard let jobs = try? SegmentSummary.read(summary),
            batch == nil || jobs.first?.job.record.specification.batch.name == batch
        else { return false }
        return try use { database in
            for (job, bytes) in jobs { try Self.insert(job, Array(bytes), of: name, database) }
            try database.query("INSERT OR IGNORE INTO files VALUES (?, ?, 0)", [name, isListed]).run()
            return true
        }
    }

    /// Adds a segment by its lines. Returns false, and adds nothing, for damaged bytes.
    ///
    /// - Parameter lacksSummary: whether it was written with a summary, which is lost or damaged.
    package func add(_ name: String, segment: [UInt8], lacksSummary: Bool = false) throws -> Bool {
        let reader = try SegmentReader()
        var jobs: [(job: SinkEntry, bytes: [UInt8])] = []
        var byteCount: Int = 0
        do throws(ExportError) {
            try reader.read(segment) { line throws(ExportError) in
                byteCount += line.count
                guard byteCount <= SinkJobFiles.segmentByteLimit else { throw ExportError("it is too large") }
                if let job = try SinkEntry(line: line, mayOwePDF: lacksSummary) { jobs.append((job, try job.bytes)) }
            }
            try reader.finish()
        } catch {
            return false
        }
        return try use { database in
            for (job, bytes) in jobs {
                try Self.insert(job, bytes, of: name, database)
                try Self.noteProfile(of: job, database)
            }
            try database.query("INSERT OR IGNORE INTO files VALUES (?, 1, ?)", [name, lacksSummary]).run()
            return true
        }
    }

    /// The names of the summaries that were lost or damaged, so that their segments were read instead.
    package func damagedSummaries() throws -> [String] {
        try use { try $0.texts("SELECT name FROM files WHERE lacks_summary") }.map(SegmentSummary.name(ofSegment:))
    }

    /// The adapted models that its jobs name.
    package func models() throws -> [AdaptedModel] {
        try use { try $0.texts("SELECT name FROM models") }.compactMap { AdaptedModel($0) }
    }

    private static func insert(_ job: SinkEntry, _ entry: [UInt8], of file: String, _ database: SQLConnection) throws {
        // The results of a second pass keep the language of the first, so only its model's file records it.
        for model in AdaptedModel.all(in: job.record.specification.language) {
            try database.query("INSERT OR IGNORE INTO models VALUES (?)", [model.description]).run()
        }
        let (first, last) = columns(of: job.record.specification.pages)
        let (source, rank): ([UInt8], [UInt8]) = (job.record.specification.source.bytes, job.rank)
        if case let block = Int(job.record.epoch / Limits.epochBlockSize), block > 0, first == 0,
            job.kind != .unversioned,
            let writer = SinkName.identity(in: file)
        {
            try database.query(
                "INSERT OR IGNORE INTO restarts VALUES (?, ?, ?, ?, ?)",
                [source, block, writer, job.record.specification.language, file]
            ).run()
        }
        if !job.record.corrections.isEmpty {
            let all: Corrections = try corrections(of: job.record, database)
            try database.query(
                "INSERT OR REPLACE INTO corrections VALUES (?, ?, ?, ?)", [source, first, last, all.bytes]
            )
            .run()
        }
        func keep(_ rows: String, _ values: [any SQLValue]) throws {
            try database.query(
                """
                INSERT INTO earlier \(rows) ON CONFLICT(source, first_page, last_page)
                DO UPDATE SET rank = excluded.rank, file = excluded.file, entry = excluded.entry
                WHERE excluded.rank > earlier.rank
                """, [source, first, last] + values
            ).run()
        }
        if job.record.lacksText, job.record.epoch > 0, job.slot == .state {
            try keep(
                """
                SELECT source, first_page, last_page, rank, file, entry FROM jobs
                WHERE source = ? AND first_page = ? AND last_page = ? AND slot = 0 AND \(isDone)
                  AND substr(rank, 1, 4) < substr(?, 1, 4)
                """, [rank])
        }
        try database.query(
            """
            INSERT INTO jobs VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
            ON CONFLICT(source, first_page, last_page, slot)
            DO UPDATE SET rank = excluded.rank, kind = excluded.kind, file = excluded.file,
              lacks_text = excluded.lacks_text, entry = excluded.entry
            WHERE excluded.rank > jobs.rank
            """,
            [
                source, first, last, job.slot.rawValue, rank, Int(job.kind.rawValue),
                job.kind == .journalled ? "" : file, job.record.lacksText, entry,
            ]
        ).run()
        if job.record.outcome == .done, job.slot == .state, database.changeCount == 0 {
            try keep(
                """
                SELECT source, first_page, last_page, ?4, ?5, ?6 FROM jobs
                WHERE source = ?1 AND first_page = ?2 AND last_page = ?3 AND slot = 0
                  AND substr(rank, 1, 4) > substr(?4, 1, 4)
                """, [rank, file, entry])
        }
    }

    /// Those of a record, and those that other entries of its job have.
    private static func corrections(of job: Record, _ database: SQLConnection) throws -> Corrections {
        let (first, last) = columns(of: job.specification.pages)
        let row = try database.query(
            "SELECT bytes FROM corrections WHERE source = ? AND first_page = ? AND last_page = ?",
            [job.specification.source.bytes, first, last])
        return job.corrections.union(try row.step() ? Corrections(bytes: row.bytes(0)) ?? .none : .none)
    }

    /// Whether a row of `jobs` is done. The outcome follows the epoch in a rank.
    private static let isDone: String = "substr(jobs.rank, 5, 1) = x'0\(Outcome.done.rawValue)'"

    private static func columns(of pages: PageRange) -> (first: Int, last: Int) {
        if case .pages(let first, let last) = pages { (first, last) } else { (0, 0) }
    }

    /// Only of epoch 0: a later result may be that of a second pass with other options.
    private static func noteProfile(of job: SinkEntry, _ database: SQLConnection) throws {
        guard job.record.epoch == 0, let body = job.stub?.body else { return }
        let digest = try ResultCodec.decode(body).profileDigest
        try database.query("INSERT OR IGNORE INTO profiles VALUES (?, ?)", [job.record.specification.language, digest])
            .run()
    }

    // MARK: Looking up

    /// Whether the newest state of a job is only in the journal, or owes a PDF for which there is no receipt.
    private static let isUndelivered: String = """
        (kind = \(SinkEntry.Kind.journalled.rawValue) OR kind = \(SinkEntry.Kind.pdfPending.rawValue) AND NOT EXISTS (
          SELECT 1 FROM jobs r WHERE r.source = jobs.source AND r.first_page = jobs.first_page
            AND r.last_page = jobs.last_page AND r.slot = \(SinkEntry.Slot.receipt.rawValue) AND r.rank = jobs.rank))
        """

    /// Takes time with the number of jobs.
    package func counts() throws -> SinkCounts {
        try use { database in
            let row = try database.prepare(
                "SELECT count(*), sum(first_page = 0), sum(\(Self.isUndelivered)) FROM jobs WHERE slot = 0")
            _ = try row.step()
            return SinkCounts(jobs: Int(row.integer(0)), files: Int(row.integer(1)), undelivered: Int(row.integer(2)))
        }
    }

    /// The number of jobs whose newest state is done.
    package func doneCount() throws -> Int {
        try use { Int(try $0.integer("SELECT count(*) FROM jobs WHERE slot = 0 AND \(Self.isDone)") ?? 0) }
    }

    /// The next jobs that must return to an earlier line, at most `limit`. Each stub names the segment with its text.
    ///
    /// - Parameter position: 0, or that of the previous answer.
    package func displaced(after position: Int64, limit: Int) throws -> (lines: [DisplacedLine], position: Int64) {
        try use { database in
            let row = try database.query(
                """
                SELECT e.rowid, jobs.entry, e.entry, e.file, (
                  SELECT r.entry FROM jobs r WHERE r.source = e.source AND r.first_page = e.first_page
                    AND r.last_page = e.last_page AND r.slot = \(SinkEntry.Slot.readings.rawValue))
                FROM earlier e CROSS JOIN jobs USING (source, first_page, last_page)
                WHERE e.rowid > ? AND jobs.slot = 0 AND jobs.lacks_text ORDER BY e.rowid
                """, [position])
            var found: (lines: [DisplacedLine], position: Int64) = ([], position)
            while found.lines.count < limit, try row.step() {
                found.position = row.integer(0)
                let entries: [SinkEntry] = try ([2, 4] as [Int32]).filter { !row.isNull($0) }
                    .map { try SinkEntry(bytes: row.bytes($0)[...]) }
                let earlier: SinkEntry = SinkEntry.states(of: entries)[0].located(in: row.text(3))
                let latest = try SinkEntry(bytes: row.bytes(1)[...])
                if let line = DisplacedLine(latest: latest, earlier: earlier, decode: ResultCodec.summary) {
                    found.lines.append(line)
                }
            }
            return found
        }
    }

    /// Compares the jobs, under their keys in a batch, with the index of some of the same files.
    package func remains(in earlier: SinkIndex, of batch: BatchID) throws -> SinkRemains {
        var remains = SinkRemains()
        var page: [Source] = try sources(after: nil, limit: Limits.lookupCount)
        while let last = page.last {
            for found in page {
                let states: [SinkEntry] = try earlier.jobs(of: found.source)
                for job in try jobs(of: found.source).map(\.record) {
                    remains.add(
                        JobKeys.key(batch: batch, source: found.source, pages: job.specification.pages), job,
                        among: states)
                }
            }
            page = try sources(after: last.source, limit: Limits.lookupCount)
        }
        return remains
    }

    /// Answers `SinkRequest.fork`. A cluster that had seen the other's restart would have begun the next block.
    ///
    /// - Parameter compared: `SinkListing.hashes`.
    package func fork(apartFrom compared: Set<UInt32>, own: [String]) throws -> SourceReference? {
        try use { database in
            let row = try database.query(
                """
                SELECT a.source, a.writer, a.file, b.file FROM restarts a
                CROSS JOIN restarts b ON b.source = a.source AND b.block = a.block AND b.writer != a.writer
                CROSS JOIN jobs ON jobs.source = a.source AND first_page = 0 AND slot = 0
                WHERE instr(jobs.file, a.writer) AND EXISTS (
                  SELECT 1 FROM restarts later WHERE later.source = a.source AND later.block >= a.block
                    AND later.writer = a.writer AND later.language != b.language)
                """, [])
            while try row.step() {
                let isNew: Bool = !compared.isSuperset(of: [row.text(2), row.text(3)].map(SinkListing.hash))
                if isNew, !own.contains(row.text(1)) { return SourceReference(bytes: row.bytes(0)) }
            }
            return nil
        }
    }

    /// See `SinkInventory.epochs`.
    package func epochSum() throws -> Int {
        try use { database in
            let row = try database.prepare(
                "SELECT rank FROM jobs WHERE slot = 0 AND file != '' AND rank >= x'00000001'")
            var sum: Int = 0
            while try row.step() { sum += SinkInventory.epoch(ofRank: row.bytes(0)) }
            return sum
        }
    }

    /// The newest state of each job of a source, in the order of pages; the job that was submitted comes first. Each
    /// stub names the segment with its text.
    package func jobs(of source: SourceReference) throws -> [SinkEntry] {
        try use { database in
            let row = try database.query(
                "SELECT entry, file FROM jobs WHERE source = ? ORDER BY first_page, last_page, slot", [source.bytes])
            var winners: [SinkEntry] = []
            var segment: String = ""
            while try row.step() {
                var entry = try SinkEntry(bytes: row.bytes(0)[...])
                entry.record.corrections = try Self.corrections(of: entry.record, database)
                if entry.slot == .state { segment = row.text(1) }
                winners.append(entry.located(in: segment))
            }
            return SinkEntry.states(of: winners)
        }
    }

    /// The newest line with a result of each job of a source whose newest state lacks text, and perhaps of others.
    package func earlierLines(of source: SourceReference) throws -> [SinkEntry] {
        try use { database in
            let row = try database.query("SELECT entry, file FROM earlier WHERE source = ?", [source.bytes])
            return try row.rows { ($0.bytes(0), $0.text(1)) }.map { try SinkEntry(bytes: $0[...]).located(in: $1) }
        }
    }

    /// The segment with a job's result that has a digest, whether in its newest line or in the one that a rerun has displaced.
    package func segment(of source: SourceReference, pages: PageRange, digest: Bits128) throws -> String? {
        try use { database in
            let (first, last) = Self.columns(of: pages)
            // The digest follows the epoch and the outcome in a rank.
            let job: String = "source = ?1 AND first_page = ?2 AND last_page = ?3 AND substr(rank, 6, 16) = ?4"
            let row = try database.query(
                "SELECT file FROM jobs WHERE \(job) AND slot = 0 UNION ALL SELECT file FROM earlier WHERE \(job)",
                [source.bytes, first, last, digest.bytes])
            return try row.step() ? row.text(0) : nil
        }
    }

    /// The sources whose first job has failed without an attempt, at most `limit`.
    package func rejectedSources(limit: Int) throws -> [SourceReference] {
        try use { database in
            // The outcome follows the epoch in a rank.
            let row = try database.query(
                "SELECT entry FROM jobs WHERE first_page = 0 AND slot = 0 AND substr(rank, 5, 1) = ?",
                [[Outcome.failed.rawValue]])
            var sources: [SourceReference] = []
            while sources.count < limit, try row.step() {
                let record = try SinkEntry(bytes: row.bytes(0)[...]).record
                if record.attempts == 0 { sources.append(record.specification.source) }
            }
            return sources
        }
    }

    /// A source with the pages of its jobs.
    package struct Source: Sendable {
        package let source: SourceReference
        package var pages: [PageRange] = []
        /// Whether the newest state of one of them is only in the journal.
        package var isJournalled: Bool = false
    }

    /// The next sources in byte order, at most `limit`.
    package func sources(after last: SourceReference?, limit: Int) throws -> [Source] {
        try use { database in
            let row = try database.query(
                """
                SELECT source, first_page, last_page, kind = \(SinkEntry.Kind.journalled.rawValue) FROM jobs
                WHERE source > ? AND slot = 0
                ORDER BY source, first_page, last_page
                """, [last?.bytes ?? [0]])
            var found: [Source] = []
            while try row.step() {
                let source = SourceReference(bytes: row.bytes(0))
                if found.last?.source != source {
                    guard found.count < limit else { break }
                    found.append(Source(source: source))
                }
                let (first, last) = (Int(row.integer(1)), Int(row.integer(2)))
                found[found.count - 1].pages.append(first == 0 ? .all : .pages(first: first, last: last))
                if row.integer(3) != 0 { found[found.count - 1].isJournalled = true }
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
            let found = try database.prepare("SELECT language, digest FROM profiles").rows { ($0.text(0), $0.text(1)) }
            return found.isEmpty
                || found.contains { own, digest in
                    [own, language].contains { ProfileDigest.digest(of: profile, language: $0) == digest }
                }
        }
    }
}

extension SinkEntry {
    /// The same with a stub that names the segment with its text.
    fileprivate func located(in segment: String) -> SinkEntry {
        SinkEntry(kind: kind, record: record, stub: stub.map { ResultCodec.locating($0, in: segment) })
    }
}
