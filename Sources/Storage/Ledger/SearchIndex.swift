// Full text over the results that this node holds, in a file of its own that can be deleted at any time.
//
// The index keeps words and where they stand, not the text: that lies in the ledger, and is read again for the few hits
// that are shown. Results that were superseded, or whose shard went to another node, stay in the index as words; a hit
// counts only while the ledger has its result. When most of the index is such words, it is rebuilt at the next start.
//
// One connection writes, another reads: a search waits for no step of `update` but those that it asks for itself.

import ClusterModel
import SQLite
import SearchWords
import Synchronization

/// What a result says to the index.
package struct IndexedText: Sendable {
    /// By page.
    package let pages: [String]
    /// Pages of the whole file where the result is of a part of it; nil where `pages` are all.
    package let filePageCount: Int?
    /// Decodes the model of the page with an index; nil if it has none.
    package var layout: @Sendable (Int) -> WordLayout? = { _ in nil }

    package init(pages: [String], filePageCount: Int? = nil) {
        self.pages = pages
        self.filePageCount = filePageCount
    }
}

/// The full-text index of a data directory (FTS5). Brought up to date in bounded steps, by whoever calls `update`.
/// Calls block: not for the cooperative pool.
package final class SearchIndex: Sendable {
    private let reader: LedgerReader
    private let text: @Sendable ([UInt8]) -> IndexedText?
    private let writing: Mutex<SearchFile>
    private let reading: Mutex<SearchConnection>

    /// Bodies that one step has in memory; those with outputs have megabytes.
    private static let stepByteCount = 8 << 20
    /// Delivered results that one step passes over.
    private static let skippedCount: Int = 10_000

    /// Opens the index of the reader's directory; a missing, foreign, outdated or damaged one is replaced by an empty one.
    ///
    /// - Parameters:
    ///   - node: the ledger's identity; an index of another ledger is dropped.
    ///   - text: the text in a result's body; nil where it is none.
    package init(
        reader: LedgerReader, node: NodeID, text: @escaping @Sendable ([UInt8]) -> IndexedText?
    ) throws(LedgerError) {
        self.reader = reader
        self.text = text
        // A rebuild of an earlier release that did not finish.
        SearchFile.remove(DataDirectory.nextSearchPath(in: reader.directory))
        let path: String = DataDirectory.searchPath(in: reader.directory)
        let done: Int = try reader.totals().batches.reduce(0) { $0 + $1.counts.done }
        writing = Mutex(try SearchFile.open(path, owner: node.bits, resultCount: done))
        reading = Mutex(try SearchConnection(path))
        try ask { questions throws(LedgerError) in
            try questions.connection.execute(
                """
                -- Results that were passed over because they are corrupt.
                CREATE TABLE IF NOT EXISTS unread(id INTEGER PRIMARY KEY) STRICT;
                CREATE TABLE temp.undelivered(id INTEGER PRIMARY KEY);
                """)
        }
    }

    /// Takes up to `limit` results that are new since the last call into the index. Returns how many, or `limit` if it
    /// has passed over delivered or corrupt ones; 0 when everything is up to date.
    package func update(limit: Int) throws(LedgerError) -> Int {
        try writing.withLock { file in Result { () throws(LedgerError) in try take(limit, into: file) } }.get()
    }

    private func take(_ limit: Int, into file: SearchFile) throws(LedgerError) -> Int {
        let last: Int64 = try file.lastResult()
        // A resumed batch adds millions of stubs, which have no text.
        if let delivered = try reader.lastDeliveredResult(after: last, limit: Self.skippedCount) {
            try file.advance(to: delivered)
            return limit
        }
        let results: [ReadResult]
        do throws(LedgerError) {
            results = try reader.resultsAfter(id: last, limit: limit, byteLimit: Self.stepByteCount)
        } catch {
            guard error.kind == .corrupt, !error.isStructural else { throw error }
            if limit > 1 {
                _ = try take(limit / 2, into: file)
            } else if let corrupt = try reader.result(from: last + 1) {
                try file.connection.query("INSERT OR IGNORE INTO unread VALUES (?)", [corrupt.id]).run()
                try file.advance(to: corrupt.id)
            }
            return limit
        }
        guard let end = results.last else { return 0 }
        try file.transaction { () throws(LedgerError) in
            for read in results {
                guard let indexed = text(read.result.body) else { continue }
                try file.add(indexed, id: read.id, batch: read.batchRow, key: read.record.key)
            }
            try file.advance(to: end.id)
        }
        return results.count
    }

    /// Runs `body` with the connection for searches.
    private func ask<Value: Sendable>(
        _ body: @Sendable (SearchConnection) throws(LedgerError) -> Value
    ) throws(LedgerError) -> Value {
        try reading.withLock { questions in Result { () throws(LedgerError) in try body(questions) } }.get()
    }

    /// The newest result that a search of this moment has to know.
    package func newestResult() throws(LedgerError) -> Int64 { try reader.lastResultID() }

    /// About how many results the index lacks of those up to `newest`; 0 exactly when it has all of them.
    package func missingCount(upTo newest: Int64) throws(LedgerError) -> Int {
        let last = try ask { questions throws(LedgerError) in
            try questions.connection.integer("SELECT last_result FROM source") ?? 0
        }
        return max(0, Int(newest - last))
    }

    /// `SearchConnection.search` over the texts in the ledger, which are not those that a sink has taken.
    ///
    /// - Parameters:
    ///   - batch: nil for all batches but second passes.
    ///   - shards: only jobs of these; nil for all that are here.
    package func search(
        _ query: String, nameVariants: [String]? = nil, batch: BatchID?, limit: Int, shards: ShardSet? = nil,
        timeout: Duration = SearchConnection.longestSearch
    ) throws(LedgerError) -> SearchResults {
        let live: [Int64] = try reader.liveBatchRows(batch)
        let (whole, undelivered) = try reader.searchableResults(of: live)
        let rows: String = whole.map { "\($0)" }.joined(separator: ",")
        // The words of delivered results stay in the index, and would crowd out the others.
        var scope: String = "(d.batch IN (\(rows))" + (undelivered.isEmpty ? ")" : " OR d.id IN temp.undelivered)")
        // All shards are the usual case of a node alone.
        if let shards, shards.count < shards.layout.count {
            let numbers: String = shards.shards.map { "\($0.rawValue)" }.joined(separator: ",")
            scope += " AND (d.range >> \(SearchFile.rangeBitCount - shards.layout.exponent)) IN (\(numbers))"
        }
        return try ask { [scope] questions throws(LedgerError) in
            try questions.connection.execute("DELETE FROM temp.undelivered")
            try questions.connection.query(
                "INSERT OR IGNORE INTO temp.undelivered SELECT value FROM json_each(?)", ["\(undelivered)"]
            ).run()
            var results = try questions.search(
                query, nameVariants: nameVariants, scope: scope, limit: limit, timeout: timeout, read: texts)
            let unread = try questions.connection.prepare("SELECT id FROM unread")
            while try unread.step() {
                guard let corrupt = try reader.result(from: unread.integer(0)), corrupt.id == unread.integer(0),
                    live.contains(corrupt.batchRow), shards?.contains(corrupt.key) ?? true
                else { continue }
                results.shortfall = .missedPages(
                    "the stored result of job \(corrupt.key) is corrupt",
                    hint: "check this node's disk; see docs/operating/backup.md")
            }
            return results
        }
    }

    private func texts(_ ids: [Int64]) throws(LedgerError) -> [SearchConnection.Text] {
        try reader.results(ids: ids).compactMap { read in
            let job: JobSpecification = read.record.specification
            let named = SearchedJob(key: read.record.key.description, source: job.source, batch: job.batch.name)
            return text(read.result.body).map { (read.id, named, job.pages.firstPage, $0) }
        }
    }
}
