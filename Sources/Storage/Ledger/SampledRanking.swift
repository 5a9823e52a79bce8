// BM25 in a time that does not grow with how frequent the words are.
//
// FTS5's own `bm25` first counts the matches of each phrase of the query in the whole index. For a phrase of two words that
// are in most of a million texts, that takes several times as long as the search itself. Here the count of a phrase ends after
// `sampleCount` matches; the rest is estimated from the share of the rows that these took. Rare words, whose weight
// decides, are counted exactly. The formula and its constants are those of FTS5 (SQLite documentation, FTS5, section 5.1.1).

import ClusterModel
import CSQLite
import Glibc
import SQLite
import SearchWords

extension SQLConnection {
    /// Name of the function in SQL: `sampled_bm25(TABLE)`, less for better matches, like `bm25`.
    static let rankingFunction = "sampled_bm25"

    /// Makes the function known to the full-text tables of this connection.
    func addSampledRanking() throws(LedgerError) {
        let (interface, code) = FullTextInterface.of(handle)
        guard code == SQLITE_OK, let interface, let create = interface.pointee.xCreateFunction else {
            throw .sqlite(code, handle, while: "find the full-text search")
        }
        let created = create(interface, Self.rankingFunction, nil, rank, nil)
        guard created == SQLITE_OK else { throw .sqlite(created, handle, while: "add a ranking") }
    }
}

/// What the ranking knows of a query, from its first match on.
private final class QueryWeights {
    /// Matches of a phrase that are counted one by one.
    static let sampleCount = 5_000

    /// Words of a text on average.
    let averageLength: Double
    /// How much a match of each phrase tells: its inverse document frequency.
    let weights: [Double]
    /// How often each phrase is in the text at hand.
    var frequencies: [Double]

    private struct Sample {
        var count = 0
        var first: Int64 = 0
        var last: Int64 = 0
    }

    /// Throws SQLite's code.
    init(_ interface: Fts5ExtensionApi, _ context: OpaquePointer?) throws(SQLCode) {
        var rowCount: Int64 = 0
        var wordCount: Int64 = 0
        try SQLCode.check(interface.xRowCount(context, &rowCount))
        try SQLCode.check(interface.xColumnTotalSize(context, -1, &wordCount))
        averageLength = max(1, Double(wordCount) / Double(max(1, rowCount)))
        var weights: [Double] = []
        for phrase in 0..<interface.xPhraseCount(context) {
            var sample = Sample()
            let code = withUnsafeMutablePointer(to: &sample) { sample in
                interface.xQueryPhrase(context, phrase, sample) { interface, context, sample in
                    guard let interface, let sample = sample?.assumingMemoryBound(to: Sample.self) else {
                        return SQLITE_MISUSE
                    }
                    let row = interface.pointee.xRowid(context)
                    if sample.pointee.count == 0 { sample.pointee.first = row }
                    sample.pointee.last = row
                    sample.pointee.count += 1
                    return sample.pointee.count < QueryWeights.sampleCount ? SQLITE_OK : SQLITE_DONE
                }
            }
            try SQLCode.check(code)
            weights.append(Self.weight(sample, of: Double(rowCount)))
        }
        self.weights = weights
        frequencies = Array(repeating: 0, count: weights.count)
    }

    private static func weight(_ sample: Sample, of rowCount: Double) -> Double {
        var matchCount = Double(sample.count)
        if sample.count >= sampleCount {
            let share = matchCount / (Double(sample.last) - Double(sample.first) + 1)
            matchCount = min(rowCount, max(matchCount, share * rowCount))
        }
        // A word that is in more than half of all texts would count against them.
        return max(1e-6, log((rowCount - matchCount + 0.5) / (matchCount + 0.5)))
    }

    func score(_ interface: Fts5ExtensionApi, _ context: OpaquePointer?) throws(SQLCode) -> Double {
        for phrase in frequencies.indices { frequencies[phrase] = 0 }
        var instanceCount: Int32 = 0
        try SQLCode.check(interface.xInstCount(context, &instanceCount))
        for instance in 0..<instanceCount {
            var (phrase, column, offset): (Int32, Int32, Int32) = (0, 0, 0)
            try SQLCode.check(interface.xInst(context, instance, &phrase, &column, &offset))
            if frequencies.indices.contains(Int(phrase)) { frequencies[Int(phrase)] += 1 }
        }
        var length: Int32 = 0
        try SQLCode.check(interface.xColumnSize(context, -1, &length))
        let saturation = 1.2 * (1 - 0.75 + 0.75 * Double(length) / averageLength)
        return frequencies.indices.reduce(0) { sum, phrase in
            let frequency = frequencies[phrase]
            return sum - weights[phrase] * frequency * (1.2 + 1) / (frequency + saturation)
        }
    }
}

/// A code of SQLite that is not `SQLITE_OK`.
private struct SQLCode: Error {
    let code: Int32

    static func check(_ code: Int32) throws(SQLCode) {
        if code != SQLITE_OK { throw SQLCode(code: code) }
    }
}

/// The function itself; its weights are kept with the query, which drops them.
private func rank(
    _ interface: UnsafePointer<Fts5ExtensionApi>?, _ context: OpaquePointer?, _ answer: OpaquePointer?,
    _ argumentCount: Int32, _ arguments: UnsafeMutablePointer<OpaquePointer?>?
) {
    guard let interface = interface?.pointee else { return sqlite3_result_error_code(answer, SQLITE_MISUSE) }
    do throws(SQLCode) {
        let query: QueryWeights
        if let known = interface.xGetAuxdata(context, 0) {
            query = Unmanaged<QueryWeights>.fromOpaque(known).takeUnretainedValue()
        } else {
            query = try QueryWeights(interface, context)
            let code = interface.xSetAuxdata(context, Unmanaged.passRetained(query).toOpaque()) { known in
                if let known { Unmanaged<QueryWeights>.fromOpaque(known).release() }
            }
            // Where it fails, SQLite has dropped them already.
            try SQLCode.check(code)
        }
        sqlite3_result_double(answer, try query.score(interface, context))
    } catch { sqlite3_result_error_code(answer, error.code) }
}
