// One file of the full-text index: its tables, and what goes into them.

import ClusterModel
import CSQLite
import Glibc
import SQLite
import SearchWords

/// The writing connection of a file of the index.
package final class SearchFile {
    /// How words are found in a text; `PRAGMA user_version`. A file of another version is of no use.
    private static let version: Int64 = 6

    package let connection: SQLConnection
    /// Words that `vocabulary` has.
    private let recent: RecentWords = RecentWords()
    private let extra: ExtraTokens = ExtraTokens()

    /// Words without a result that are worth nothing to get rid of.
    private static let tolerableWasteCount = 10_000

    /// Opens a file. One that is missing, foreign, outdated or damaged is replaced by an empty one.
    ///
    /// - Parameters:
    ///   - owner: the identity of what is indexed.
    ///   - resultCount: how many texts that has; nil if unknown.
    package static func open(_ path: String, owner: Bits128, resultCount: Int?) throws(LedgerError) -> SearchFile {
        try openOrReplace(path) { () throws(LedgerError) in try SearchFile(path, owner, resultCount) }
    }

    /// Opens any index that can be made again. If its file is of no use, it is removed and opened once more.
    static func openOrReplace<Index>(_ path: String, _ open: () throws(LedgerError) -> sending Index)
        throws(LedgerError) -> sending Index
    {
        do throws(LedgerError) {
            return try open()
        } catch {
            guard [.corrupt, .other, .invalid].contains(error.kind) else { throw error }
            remove(path)
            return try open()
        }
    }

    /// Throws `invalid` for a file that is of no use.
    private init(_ path: String, _ owner: Bits128, _ resultCount: Int?) throws(LedgerError) {
        try DataDirectory.makePrivateFile(path)
        connection = try Self.connect(path, noting: recent, adding: extra)
        try connection.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -8192;")
        if try connection.integer("SELECT count(*) FROM sqlite_schema") == 0 {
            try Self.fill(connection, owner)
            return
        }
        guard try connection.integer("PRAGMA user_version") == Self.version else {
            throw .invalid("the search index has a different schema")
        }
        let query = try connection.prepare("SELECT node FROM source")
        guard try query.step(), query.bits(0) == owner else {
            throw .invalid("the search index belongs to another ledger")
        }
        query.reset()
        guard let resultCount else { return }
        let documents = Int(try connection.integer("SELECT count(*) FROM documents") ?? 0)
        guard documents <= 2 * resultCount + Self.tolerableWasteCount else {
            throw .invalid("most of the search index is of results that are gone")
        }
    }

    /// A connection that knows the tokenizers.
    static func connect(_ path: String, noting recent: RecentWords? = nil, adding extra: ExtraTokens? = nil)
        throws(LedgerError) -> SQLConnection
    {
        let connection = try SQLConnection(path: path, subject: "the search index")
        let code = WordTokenizer.register(on: connection.handle, noting: recent, adding: extra)
        guard code == SQLITE_OK else { throw .sqlite(code, connection.handle, while: "add a tokenizer") }
        return connection
    }

    private static func fill(_ connection: SQLConnection, _ owner: Bits128) throws(LedgerError) {
        try connection.transaction { () throws(LedgerError) in
            try connection.execute(
                """
                CREATE TABLE source(node BLOB NOT NULL, last_result INTEGER NOT NULL) STRICT;
                -- The row of a result, that of its batch in the ledger, and the 16 leading bits of its job's key.
                CREATE TABLE documents(id INTEGER PRIMARY KEY, batch INTEGER NOT NULL, range INTEGER NOT NULL) STRICT;
                CREATE VIRTUAL TABLE words USING fts5(text, content = '', tokenize = '\(WordTokenizer.name)');
                -- Each word of `words` once. FTS5 has them too, but looks one up in every segment, which is far slower.
                -- It also has the tokens of `ExtraTokens.uncertain`.
                CREATE TABLE vocabulary(word BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
                PRAGMA user_version = \(version);
                """)
            try connection.prepare("INSERT INTO source(node, last_result) VALUES (?, 0)").with(owner).run()
        }
    }

    /// Removes a file with its log. No connection may be open.
    package static func remove(_ path: String) {
        for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) }
    }

    /// The newest result that was taken in; 0 for none.
    func lastResult() throws(LedgerError) -> Int64 { try connection.integer("SELECT last_result FROM source") ?? 0 }

    /// Runs `body`, which adds texts, in a transaction.
    package func transaction(_ body: () throws(LedgerError) -> Void) throws(LedgerError) {
        do throws(LedgerError) {
            try connection.transaction(body)
        } catch {
            recent.forget()
            throw error
        }
    }

    /// Takes the pages of a job in, under an ID that is greater than all earlier ones. Call it within `transaction`.
    ///
    /// - Parameters:
    ///   - batch: its row in the ledger.
    ///   - key: decides the shard.
    package func add(_ indexed: IndexedText, id: Int64, batch: Int64 = 0, key: JobKey? = nil) throws(LedgerError) {
        guard indexed.pages.contains(where: { !$0.isEmpty }) else { return }
        let text = PagedText(pages: indexed.pages, layout: indexed.layout)
        text.addIndexTokens(to: extra)
        try connection.query("INSERT INTO words(rowid, text) VALUES (?, ?)", [id, text.joined]).run()
        try addNewWords()
        try connection.query("INSERT INTO documents VALUES (?, ?, ?)", [id, batch, key.map(Self.range) ?? 0]).run()
    }

    /// Notes that the index needs nothing more of the results up to this one.
    func advance(to id: Int64) throws(LedgerError) {
        try connection.query("UPDATE source SET last_result = ?", [id]).run()
    }

    private func addNewWords() throws(LedgerError) {
        let words = recent.takeNewWords()
        guard !words.isEmpty else { return }
        let insert = try connection.cached("INSERT OR IGNORE INTO vocabulary VALUES (?)")
        for word in words {
            try insert.with(word).run()
        }
    }

    /// The leading bits of a key that decide its shard, whatever the layout.
    private static func range(of key: JobKey) -> Int64 { Int64(key.bits.high >> 48) }
    static let rangeBitCount = 16
}
