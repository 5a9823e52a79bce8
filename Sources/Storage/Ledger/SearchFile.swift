// One file of the full-text index: its tables, and what goes into them.

import ClusterModel
import CSQLite
import Glibc
import SQLite
import SearchWords

/// The writing connection of a file of the index.
final class SearchFile {
    /// How words are found in a text; `PRAGMA user_version`. Files of another version than these are of no use.
    enum Version: Int64 {
        /// Words between spaces: an index of the past, which answers until the present one is complete.
        case spaced = 2
        /// Words of every script, also over the end of a line: of the past, too.
        case words = 3
        /// The same, with the table `vocabulary` for near matches.
        case vocabulary = 4
        /// The same, with historical letters folded.
        case current = 5

        /// Whether it can find near matches.
        var hasVocabulary: Bool { rawValue >= Self.vocabulary.rawValue }

        /// For FTS5's `tokenize`.
        var tokenizer: String {
            switch self {
            case .spaced: "unicode61 remove_diacritics 2"
            case .words, .vocabulary, .current: WordTokenizer.name
            }
        }
    }

    let path: String
    let version: Version
    private let connection: SQLConnection
    /// Words that `vocabulary` has.
    private let recent: RecentWords = RecentWords()

    /// Words without a result that are worth nothing to get rid of.
    private static let tolerableWasteCount = 10_000

    /// Opens a file, and makes a missing one. Throws `invalid` for one that is of no use.
    ///
    /// - Parameter resultCount: results in the ledger.
    init(_ path: String, _ node: NodeID, resultCount: Int) throws(LedgerError) {
        self.path = path
        try DataDirectory.makePrivateFile(path)
        connection = try Self.connect(path, noting: recent)
        try connection.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -8192;")
        if try connection.integer("SELECT count(*) FROM sqlite_schema") == 0 {
            version = .current
            try Self.fill(connection, node)
            return
        }
        guard let version = Version(rawValue: try connection.integer("PRAGMA user_version") ?? 0) else {
            throw .invalid("the search index has a different schema")
        }
        self.version = version
        let query = try connection.prepare("SELECT node FROM source")
        guard try query.step(), query.bits(0) == node.bits else {
            throw .invalid("the search index belongs to another ledger")
        }
        query.reset()
        let documents = Int(try connection.integer("SELECT count(*) FROM documents") ?? 0)
        guard documents <= 2 * resultCount + Self.tolerableWasteCount else {
            throw .invalid("most of the search index is of results that are gone")
        }
    }

    /// A connection that knows the tokenizers.
    static func connect(_ path: String, noting recent: RecentWords? = nil) throws(LedgerError) -> SQLConnection {
        let connection = try SQLConnection(path: path)
        let code = WordTokenizer.register(on: connection.handle, noting: recent)
        guard code == SQLITE_OK else { throw .sqlite(code, connection.handle, while: "add a tokenizer") }
        return connection
    }

    private static func fill(_ connection: SQLConnection, _ node: NodeID) throws(LedgerError) {
        try connection.transaction { () throws(LedgerError) in
            try connection.execute(
                """
                CREATE TABLE source(node BLOB NOT NULL, last_result INTEGER NOT NULL) STRICT;
                -- The row of a result, that of its batch in the ledger, and the 16 leading bits of its job's key.
                CREATE TABLE documents(id INTEGER PRIMARY KEY, batch INTEGER NOT NULL, range INTEGER NOT NULL) STRICT;
                CREATE VIRTUAL TABLE words USING fts5(text, content = '', tokenize = '\(Version.current.tokenizer)');
                -- Each word of `words` once. FTS5 has them too, but looks one up in every segment, which is far slower.
                CREATE TABLE vocabulary(word BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
                PRAGMA user_version = \(Version.current.rawValue);
                """)
            let insert = try connection.prepare("INSERT INTO source(node, last_result) VALUES (?, 0)")
            insert.bind(1, node.bits)
            try insert.run()
        }
    }

    /// Removes a file with its log. No connection may be open.
    static func remove(_ path: String) {
        for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) }
    }

    /// The newest result that was taken in; 0 for none.
    func lastResult() throws(LedgerError) -> Int64 { try connection.integer("SELECT last_result FROM source") ?? 0 }

    /// Moves everything from the log into the file itself. Returns whether that was possible.
    func settle() throws(LedgerError) -> Bool { try connection.checkpoint() }

    /// Takes results in, the last of which is the newest.
    ///
    /// - Parameter pages: the text in a result's body; nil where it is none.
    func add(_ results: [ReadResult], pages: ([UInt8]) -> [String]?) throws(LedgerError) {
        guard let end = results.last else { return }
        var isCommitted: Bool = false
        defer { if !isCommitted { recent.forget() } }
        try connection.transaction { () throws(LedgerError) in
            let addWords = try connection.prepare("INSERT INTO words(rowid, text) VALUES (?, ?)")
            let addDocument = try connection.prepare("INSERT INTO documents(id, batch, range) VALUES (?, ?, ?)")
            for result in results {
                guard let pages = pages(result.result.body), pages.contains(where: { !$0.isEmpty }) else { continue }
                addWords.bind(1, result.id)
                addWords.bind(2, pages.joined(separator: "\u{0C}"))
                try addWords.run()
                try addNewWords()
                addDocument.bind(1, result.id)
                addDocument.bind(2, result.batchRow)
                addDocument.bind(3, Self.range(of: result.record.key))
                try addDocument.run()
            }
            try advance(to: end.id)
        }
        isCommitted = true
    }

    /// Notes that the index needs nothing more of the results up to this one.
    func advance(to id: Int64) throws(LedgerError) {
        try connection.query("UPDATE source SET last_result = ?", [id]).run()
    }

    private func addNewWords() throws(LedgerError) {
        let words = recent.takeNewWords()
        guard version.hasVocabulary, !words.isEmpty else { return }
        let insert = try connection.cached("INSERT OR IGNORE INTO vocabulary VALUES (?)")
        for word in words {
            insert.bind(1, word)
            try insert.run()
        }
    }

    /// The leading bits of a key that decide its shard, whatever the layout.
    private static func range(of key: JobKey) -> Int64 { Int64(key.bits.high >> 48) }
    static let rangeBitCount = 16
}
