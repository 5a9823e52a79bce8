// A SQLite database of a batch: table `jobs`, `search`, an FTS5 index over it, and `damaged_pages`.
//
//   SELECT source, snippet(search, 1, '[', ']', '…', 12) FROM search JOIN jobs ON jobs.id = search.rowid
//   WHERE search MATCH 'invoice' ORDER BY rank;
//
// Every SQLite can ask it; what it finds beyond words between spaces is the work of `ReadableTokenizer`, which writes it.

import ClusterModel
internal import Glibc
import Results
import SQLite
internal import SearchWords
import SystemPackage
import SystemSupport

/// Writes rows to PATH.partial, which becomes PATH when it is complete. Equal rows give equal bytes: nothing in it depends on
/// when or where it is written.
///
/// Invariant: what is committed is what the state in it says; so an export that goes on does so behind the last commit.
final class SQLiteWriter: ExportWriter {
    private let path: [UInt8]
    private let temporary: [UInt8]
    private var database: SQLConnection?
    private var rowCount = 0
    private var byteCount = 0
    private static let checkpointRowCount = 4_096

    init(path: [UInt8], resuming: ExportState? = nil) throws(ExportError) {
        self.path = path
        temporary = OutputFile.partialName(for: path)
        if resuming == nil { abandon() }
        do throws(ExportError) {
            database = try Self.open(temporary)
            try change { database in
                if resuming == nil { try database.execute(Self.schema) }
                try database.execute(Self.damageSchema)
                try database.execute("BEGIN EXCLUSIVE")
            }
        } catch {
            if resuming == nil { abandon() }
            throw error
        }
    }

    private static func open(_ path: [UInt8]) throws(ExportError) -> SQLConnection {
        // SQLite takes paths as text.
        guard let name = String(validating: path, as: UTF8.self) else {
            throw ExportError("\(SourceReference(bytes: path).text): a database path must be valid UTF-8")
        }
        do {
            let database = try SQLConnection(path: name, subject: "the database")
            let code = ReadableTokenizer.register(on: database.handle)
            guard code == 0 else { throw LedgerError(.other, "SQLite refuses the tokeniser (\(code))") }
            try database.execute(
                "PRAGMA page_size = 4096; PRAGMA encoding = 'UTF-8'; PRAGMA journal_mode = DELETE; PRAGMA synchronous = OFF"
            )
            return database
        } catch {
            throw Self.error(path, error)
        }
    }

    /// The state of the export that this database is of; nil when it is none that can go on.
    static func state(in path: [UInt8]) -> ExportState? {
        guard CPath.with(path, { access($0, R_OK | W_OK) }) == 0, let database = try? open(path) else { return nil }
        let json = try? database.text("SELECT state FROM export")
        return json.flatMap { ExportState(json: Array($0.utf8)) }
    }

    static let schema = """
        CREATE TABLE jobs (
          id INTEGER PRIMARY KEY, job TEXT NOT NULL, source TEXT NOT NULL, source_bytes BLOB NOT NULL,
          batch TEXT NOT NULL, page INTEGER, pages INTEGER, outcome TEXT NOT NULL, language TEXT NOT NULL, text TEXT,
          confidence REAL, words INTEGER, width INTEGER, height INTEGER, dpi INTEGER, rotation INTEGER, sha256 TEXT,
          engine TEXT, models TEXT, profile TEXT, node TEXT, attempts INTEGER NOT NULL, milliseconds INTEGER,
          reason TEXT, blank INTEGER);
        CREATE VIRTUAL TABLE search USING fts5(
          source, text, content='jobs', content_rowid='id', tokenize='unicode61 remove_diacritics 2');
        CREATE TABLE export (id INTEGER PRIMARY KEY, state TEXT NOT NULL);
        """

    /// A table of its own, so that `SELECT * FROM jobs` keeps its columns. An export that an earlier version began lacks it.
    private static let damageSchema = """
        CREATE TABLE IF NOT EXISTS damaged_pages (
          job TEXT NOT NULL, page INTEGER NOT NULL, unread INTEGER NOT NULL, damage TEXT NOT NULL)
        """

    var isCheckpointDue: Bool {
        rowCount >= Self.checkpointRowCount || byteCount >= Self.checkpointByteCount
    }

    func checkpoint(_ state: inout ExportState) throws(ExportError) {
        let json = String(decoding: state.json, as: UTF8.self)
        try change { database in
            try database.query("INSERT OR REPLACE INTO export (id, state) VALUES (1, ?)", [json]).run()
            try database.execute("COMMIT; BEGIN EXCLUSIVE")
        }
        (rowCount, byteCount) = (0, 0)
    }

    func write(_ record: ExportRecord) throws(ExportError) {
        rowCount += 1
        byteCount += record.result?.pages.reduce(0) { $0 + $1.text.utf8.count } ?? 0
        var values: [any SQLValue] = record.columns.map { $0.1 }
        values += [record.source.bytes, record.result.map { JSONValue.bool($0.isEmpty) } ?? JSONValue.null]
        try change { database in
            try database.query(Self.insertion, values).run()
            for (index, page) in (record.result?.pages ?? []).enumerated() {
                guard let damage = page.notes.damage else { continue }
                let number = (record.page ?? 1) + index
                try database.query(
                    "INSERT INTO damaged_pages VALUES (?, ?, ?, ?)", [record.job, number, page.notes.isUnread, damage]
                ).run()
            }
        }
    }

    private static let insertion: String = {
        let names = ExportRecord.columnNames + ["source_bytes", "blank"]
        let marks = Array(repeating: "?", count: names.count).joined(separator: ",")
        return "INSERT INTO jobs (\(names.joined(separator: ","))) VALUES (\(marks))"
    }()

    private func change(_ body: (SQLConnection) throws -> Void) throws(ExportError) {
        do {
            if let database { try body(database) }
        } catch {
            throw Self.error(path, error)
        }
    }

    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles {
        try change { database in
            try database.execute(
                """
                DROP TABLE export; CREATE UNIQUE INDEX jobs_job ON jobs (job);
                INSERT INTO search (search) VALUES ('rebuild'); INSERT INTO search (search) VALUES ('optimize'); COMMIT
                """)
        }
        database = nil
        do throws(Errno) {
            let file = try AtomicFile(path, temporary: temporary, options: [])
            var digest = StreamDigest()
            do throws(Errno) {
                try file.descriptor.readPieces(failure: \.self) { piece throws(Errno) in digest.update(piece) }
                try file.commit()
            } catch {
                file.abandon()
                throw error
            }
            return .stream(digest)
        } catch {
            throw .unwritable(path, error.rawValue)
        }
    }

    func abandon() {
        suspend()
        for ending in ["", "-journal"] { CPath.with(temporary + Array(ending.utf8)) { _ = unlink($0) } }
    }

    func suspend() {
        // What is not committed is rolled back.
        database = nil
    }

    private static func error(_ path: [UInt8], _ error: any Error) -> ExportError {
        ExportError(
            "\(SourceReference(bytes: path).text) cannot be written: \((error as? LedgerError)?.message ?? "\(error)")")
    }
}

extension JSONValue: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) {
        switch self {
        case .integer(let number): statement.bind(index, Int64(number))
        case .unsigned(let number): statement.bind(index, Int64(clamping: number))
        case .double(let number): statement.bind(index, real: number)
        case .float(let number): statement.bind(index, real: Double(number))
        case .text(let text): statement.bind(index, text)
        case .bool(let flag): flag.bind(to: statement, at: index)
        case .null, .array, .object: statement.bindNull(index)
        }
    }
}

extension ExportRun {
    /// An export in any format.
    package convenience init(
        _ plan: ExportPlan, _ facts: ExportFacts, output: (any ByteOutput)? = nil, resuming: ExportState? = nil
    ) throws(ExportError) {
        try self.init(plan, facts, output: output, resuming: resuming, database: SQLiteWriter.init)
    }

    /// Leaves what was begun where the export can go on; else removes it. Returns whether it can.
    package func suspend() -> Bool {
        // A database tells its state only when it is closed.
        close()
        guard ExportState.load(plan) != nil else {
            abandon()
            return false
        }
        return true
    }
}

extension ExportState {
    /// The state that an export to this path left, if it can resume. Changes nothing.
    package static func load(_ plan: ExportPlan) -> ExportState? {
        guard let state = saved(plan) else { return nil }
        guard plan.format == .sqlite else { return state }
        // The database may be ahead of the file.
        return plan.beside(".partial").flatMap(SQLiteWriter.state(in:)).flatMap {
            $0.identity == state.identity ? $0 : nil
        }
    }
}
