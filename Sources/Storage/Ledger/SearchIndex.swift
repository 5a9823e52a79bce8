// Full text over the results that this node holds, in a file of its own that can be deleted at any time.
//
// The index keeps words and where they stand, not the text: that lies in the ledger, and is read again for the few hits
// that are shown. Results that were superseded, or whose shard went to another node, stay in the index as words; a hit
// counts only while the ledger has its result. When most of the index is such words, it is rebuilt at the next start.
//
// One connection writes, another reads: a search waits for no step of `update` but those that it asks for itself.
//
// An index that an earlier program made goes on answering while a new one is made beside it, in steps of `update` that
// have nothing else to do. When that is complete it takes the place of the old one.

import ClusterModel
import CSQLite
import Glibc
import SQLite
import Synchronization
import SystemSupport

/// What a result says to the index.
package struct IndexedText: Hashable, Sendable {
    /// By page.
    package let pages: [String]
    /// Pages of the whole file where the result is of a part of it; nil where `pages` are all.
    package let filePageCount: Int?

    package init(pages: [String], filePageCount: Int? = nil) {
        self.pages = pages
        self.filePageCount = filePageCount
    }
}

/// The full-text index of a data directory (FTS5). Brought up to date in bounded steps, by whoever calls `update`.
/// Calls block: not for the cooperative pool.
package final class SearchIndex: Sendable {
    let reader: LedgerReader
    let text: @Sendable ([UInt8]) -> IndexedText?
    private let node: NodeID
    private let writing: Mutex<Files>
    /// Nil until the first search, and after another file has taken the place of the one that was open.
    private let reading = Mutex<SearchConnection?>(nil)

    /// What is open for writing; all nil before the first use, and after another file has taken the place of the old one.
    private struct Files {
        var answering: SearchFile?
        /// The file that is made while one of the past answers.
        var next: SearchFile?
    }

    /// Bodies that one step has in memory; those with outputs have megabytes.
    private static let stepByteCount = 8 << 20
    /// Delivered results that one step passes over.
    private static let skippedCount: Int = 10_000

    /// Opens the index of the reader's directory; a missing, foreign or damaged one is replaced by an empty one.
    ///
    /// - Parameters:
    ///   - node: the ledger's identity; an index of another ledger is dropped.
    ///   - text: the text in a result's body; nil where it is none.
    package init(
        reader: LedgerReader, node: NodeID, text: @escaping @Sendable ([UInt8]) -> IndexedText?
    ) throws(LedgerError) {
        self.reader = reader
        self.text = text
        self.node = node
        writing = Mutex(try Self.open(reader, node))
    }

    private static func open(_ reader: LedgerReader, _ node: NodeID) throws(LedgerError) -> Files {
        let done = try reader.totals().batches.reduce(0) { $0 + $1.counts.done }
        let answering = try open(DataDirectory.searchPath(in: reader.directory), node, resultCount: done)
        let nextPath = DataDirectory.nextSearchPath(in: reader.directory)
        guard answering.version != .current else {
            SearchFile.remove(nextPath)
            return Files(answering: answering)
        }
        // An earlier program may have begun a replacement in its own version.
        if try open(nextPath, node, resultCount: done).version != .current { SearchFile.remove(nextPath) }
        return Files(answering: answering, next: try open(nextPath, node, resultCount: done))
    }

    private static func open(_ path: String, _ node: NodeID, resultCount: Int) throws(LedgerError) -> SearchFile {
        do throws(LedgerError) {
            return try SearchFile(path, node, resultCount: resultCount)
        } catch {
            guard [.corrupt, .other, .invalid].contains(error.kind) else { throw error }
            SearchFile.remove(path)
            return try SearchFile(path, node, resultCount: resultCount)
        }
    }

    /// Whether an index of an earlier program answers, while a new one is made.
    package var isBeingRenewed: Bool { writing.withLock { $0.next != nil } }

    /// Takes up to `limit` results that are new since the last call into the index; where there are none, results of
    /// before into the one that is being rebuilt. Returns how many, or `limit` if it has passed over delivered ones; 0
    /// when everything is up to date.
    package func update(limit: Int) throws(LedgerError) -> Int {
        let outcome = writing.withLock { files in
            Result { () throws(LedgerError) in
                if files.answering == nil { files = try Self.open(reader, node) }
                let count = try take(limit, into: files.answering)
                guard count == 0, files.next != nil else { return count }
                let renewed = try take(limit, into: files.next)
                if renewed == 0 { try replace(&files) }
                return renewed
            }
        }
        return try outcome.get()
    }

    private func take(_ limit: Int, into file: SearchFile?) throws(LedgerError) -> Int {
        guard let file else { return 0 }
        let last: Int64 = try file.lastResult()
        // A resumed batch adds millions of stubs, which have no text.
        if let delivered = try reader.lastDeliveredResult(after: last, limit: Self.skippedCount) {
            try file.advance(to: delivered)
            return limit
        }
        let results = try reader.resultsAfter(
            id: last, limit: limit, byteLimit: Self.stepByteCount)
        try file.add(results) { text($0)?.pages }
        return results.count
    }

    /// Lets the new file answer from the next search on.
    private func replace(_ files: inout Files) throws(LedgerError) {
        guard let path = files.next?.path, let old = files.answering?.path, try files.next?.settle() == true else {
            return
        }
        let code = reading.withLock { questions in
            // SQLite must not have a file open that is exchanged.
            questions = nil
            files = Files()
            for suffix in ["-wal", "-shm"] { unlink(old + suffix) }
            return rename(path, old) == 0 ? 0 : errno
        }
        guard code == 0 else { throw DataDirectory.systemError("replace \(old)", code) }
    }

    /// Runs `body` with the connection for searches.
    func ask<Value: Sendable>(
        _ body: @Sendable (SearchConnection) throws(LedgerError) -> Value
    ) throws(LedgerError) -> Value {
        let outcome = reading.withLock { questions in
            Result { () throws(LedgerError) in
                if questions == nil {
                    questions = try SearchConnection(DataDirectory.searchPath(in: reader.directory))
                }
                guard let questions else { throw LedgerError.invalid("the search index is closed") }
                return try body(questions)
            }
        }
        return try outcome.get()
    }

    /// The newest result that a search of this moment has to know.
    package func newestResult() throws(LedgerError) -> Int64 { try reader.lastResultID() }

    /// About how many results the index lacks of those up to `newest`; 0 exactly when it has all of them.
    ///
    /// - Parameter forNearMatches: an index without a vocabulary cannot find these, so its replacement counts.
    package func missingCount(upTo newest: Int64, forNearMatches: Bool = false) throws(LedgerError) -> Int {
        if forNearMatches {
            let renewed = writing.withLock { files in
                Result { () throws(LedgerError) in
                    try files.answering?.version.hasVocabulary == true ? nil : files.next?.lastResult()
                }
            }
            if let last = try renewed.get() { return max(1, Int(newest - last)) }
        }
        let last = try ask { questions throws(LedgerError) in
            try questions.connection.integer("SELECT last_result FROM source") ?? 0
        }
        return max(0, Int(newest - last))
    }
}
