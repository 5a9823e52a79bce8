// How well the pages of each result were read, in a file of its own that can be deleted at any time.
//
// The ledger keeps results as bytes. This index has a row for each result, so that counting pages and finding the
// low-confidence ones does not require reading every result. It follows the ledger by result number, in bounded steps.
// A record has one row, and a newer result replaces the older. A result can also disappear without a newer one, when
// its job is to be redone or its shard moves to another node. Such rows are found by a sweep over the index, which runs
// only after results have disappeared.

import ClusterModel
import CSQLite
import Glibc
import SQLite
import Synchronization

/// What a result says of its pages.
package struct PageRating: Hashable, Sendable {
    /// Pages that were read, blank ones included.
    package let pageCount: Int
    /// The number of pages that `PageThreshold.review` selects.
    package let lowConfidenceCount: Int
    /// The confidence of the worst page, 0...100; nil where no page has words.
    package let lowest: Float?
    /// Of the pages that have one, 0...100.
    package let accuracies: [Float]
    /// Pages that seem to be in a language whose model has not read them.
    package var otherLanguageCount: Int = 0

    package init(pageCount: Int, lowConfidenceCount: Int, lowest: Float?, accuracies: [Float] = []) {
        self.accuracies = accuracies
        self.pageCount = pageCount
        self.lowConfidenceCount = lowConfidenceCount
        self.lowest = lowest
    }
}

/// Sums over some results.
package struct PageTally: Hashable, Sendable {
    package var resultCount = 0
    package var pageCount = 0
    /// The number of pages that `PageThreshold.review` selects.
    package var lowConfidenceCount = 0
    /// The pages that have an estimated accuracy, and the sum of those in thousandths of a per cent.
    package var ratedCount: Int = 0
    package var accuracySum: Int = 0
    package var otherLanguageCount: Int = 0

    package init() {}

    /// From six columns, which may be damaged: any number may stand there.
    fileprivate init(_ row: SQLStatement, from column: Int32) {
        func count(_ offset: Int32) -> Int { Int(min(max(row.integer(column + offset), 0), 1 << 50)) }
        (resultCount, pageCount, lowConfidenceCount) = (count(0), count(1), count(2))
        (ratedCount, accuracySum, otherLanguageCount) = (count(3), count(4), count(5))
    }

    fileprivate init(_ rating: PageRating?) {
        (resultCount, pageCount, lowConfidenceCount) = (1, rating?.pageCount ?? 0, rating?.lowConfidenceCount ?? 0)
        let accuracies: [Int] = rating?.accuracies.map(ConfidenceIndex.thousandths) ?? []
        (ratedCount, accuracySum) = (accuracies.count, accuracies.reduce(0, +))
        otherLanguageCount = rating?.otherLanguageCount ?? 0
    }

    fileprivate mutating func add(_ other: PageTally, times sign: Int = 1) {
        resultCount = max(0, resultCount + sign * other.resultCount)
        pageCount = max(0, pageCount + sign * other.pageCount)
        lowConfidenceCount = max(0, lowConfidenceCount + sign * other.lowConfidenceCount)
        ratedCount = max(0, ratedCount + sign * other.ratedCount)
        accuracySum = max(0, accuracySum + sign * other.accuracySum)
        otherLanguageCount = max(0, otherLanguageCount + sign * other.otherLanguageCount)
    }
}

/// The confidence of the results of a data directory. Calls block: not for the cooperative pool.
package final class ConfidenceIndex: Sendable {
    private let reader: LedgerReader
    private let layout: ShardLayout
    private let rate: @Sendable ([UInt8]) -> PageRating?
    private let state: Mutex<State>

    /// By batch row and shard. Nested, so that the copy which each step makes does not grow with all batches' shards.
    private struct Tallies {
        private(set) var batches: [Int: [Int: PageTally]] = [:]

        mutating func add(_ tally: PageTally, batch: Int, shard: Int, times sign: Int = 1) {
            batches[batch, default: [:]][shard, default: PageTally()].add(tally, times: sign)
            if batches[batch]?[shard]?.resultCount == 0 { batches[batch]?[shard] = nil }
            if batches[batch]?.isEmpty == true { batches[batch] = nil }
        }
    }

    private struct State {
        let connection: SQLConnection
        var counts = Tallies()
        /// The sequence number of the last record that the current sweep has checked, or nil between sweeps.
        var position: Int64?
        /// How many results had been deleted when the current sweep began, and when the last complete one did.
        var goneAtStart: Int64 = 0
        var goneBefore: Int64 = -1
    }

    /// Shape and meaning of the tables: `PRAGMA user_version`. An index of another version is rebuilt.
    private static let version = 6
    /// Bodies that one step has in memory.
    private static let stepByteCount = 8 << 20
    private static let stepCount = 200
    /// The number of rows that one step of a sweep checks.
    private static let roundCount = 1_000

    /// Opens the index of the reader's directory; a missing, foreign or damaged one is replaced by an empty one.
    ///
    /// - Parameters:
    ///   - node: the ledger's identity; an index of another ledger is dropped.
    ///   - rate: what the body of a result says; nil where it cannot be read.
    package init(
        reader: LedgerReader, node: NodeID, layout: ShardLayout, rate: @escaping @Sendable ([UInt8]) -> PageRating?
    ) throws(LedgerError) {
        self.reader = reader
        self.layout = layout
        self.rate = rate
        let path = DataDirectory.confidencePath(in: reader.directory)
        let next = try reader.resultCounters().next
        state = Mutex(
            try SearchFile.openOrReplace(path) { () throws(LedgerError) in try Self.open(path, node, nextResult: next) }
        )
    }

    /// Throws `invalid` for an index that is of no use.
    private static func open(_ path: String, _ node: NodeID, nextResult: Int64) throws(LedgerError) -> State {
        try DataDirectory.makePrivateFile(path)
        let connection = try SQLConnection(path: path)
        try connection.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -4096;")
        if try connection.integer("SELECT count(*) FROM sqlite_schema") == 0 {
            try connection.execute(
                """
                BEGIN IMMEDIATE;
                CREATE TABLE source(node BLOB NOT NULL, last_result INTEGER NOT NULL) STRICT;
                -- Pages, those to review, and the lowest confidence in thousandths; null without words. Then the pages with
                -- an estimated accuracy, and the sum and the lowest of those in thousandths. Last, the pages in another language.
                CREATE TABLE rated(
                    record INTEGER PRIMARY KEY, result INTEGER NOT NULL, batch INTEGER NOT NULL, shard INTEGER NOT NULL,
                    pages INTEGER NOT NULL, poor INTEGER NOT NULL, lowest INTEGER,
                    estimated INTEGER NOT NULL, accuracy INTEGER NOT NULL, lowest_accuracy INTEGER,
                    other_language INTEGER NOT NULL) STRICT;
                PRAGMA user_version = \(version);
                """)
            try connection.prepare("INSERT INTO source(node, last_result) VALUES (?, 0)").with(node.bits).run()
            try connection.execute("COMMIT")
            return State(connection: connection)
        }
        guard try connection.integer("PRAGMA user_version") == Int64(version) else {
            throw .invalid("the index of confidence has a different schema")
        }
        let query = try connection.prepare("SELECT node, last_result FROM source")
        // Behind the ledger's end: a backup of the ledger was put in its place.
        guard try query.step(), query.bits(0) == node.bits, query.integer(1) < nextResult else {
            throw .invalid("the index of confidence belongs to another ledger")
        }
        query.reset()
        var counts = Tallies()
        let sums = try connection.prepare(
            "SELECT batch, shard, count(*), sum(pages), sum(poor), sum(estimated), sum(accuracy), sum(other_language) "
                + "FROM rated GROUP BY batch, shard")
        while try sums.step() {
            counts.add(PageTally(sums, from: 2), batch: Int(sums.integer(0)), shard: Int(sums.integer(1)))
        }
        return State(connection: connection, counts: counts)
    }

    // MARK: Keeping up

    /// Takes what is new into the index, for as long as it may.
    ///
    /// - Returns: whether every result is in it.
    package func catchUp(within timeout: Duration) throws(LedgerError) -> Bool {
        let end = ContinuousClock.now + timeout
        while ContinuousClock.now < end {
            if try update(limit: Self.stepCount) < Self.stepCount { return true }
        }
        return false
    }

    /// Takes up to `limit` results that are new since the last call into the index, and goes on with a round when there are no
    /// more. Returns how many were taken.
    package func update(limit: Int) throws(LedgerError) -> Int {
        try state.withLock { state throws(LedgerError) in
            let count = try take(&state, limit)
            if count < limit { try goRound(&state) }
            return count
        }
    }

    private func take(_ state: inout State, _ limit: Int) throws(LedgerError) -> Int {
        let connection = state.connection
        let last = try connection.integer("SELECT last_result FROM source") ?? 0
        let results = try reader.resultsAfter(id: last, limit: limit, byteLimit: Self.stepByteCount)
        guard let end = results.last else { return 0 }
        var counts = state.counts
        try connection.transaction { () throws(LedgerError) in
            let insert = try connection.prepare("INSERT INTO rated VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
            for result in results {
                try Self.remove(record: result.sequence, connection, &counts)
                let rating = rate(result.result.body)
                let tally = PageTally(rating)
                let cell = ShardCell(batch: Int(result.batchRow), shard: layout.shard(of: result.record.key).rawValue)
                insert.with(
                    result.sequence, result.id, cell.batch, cell.shard, tally.pageCount, tally.lowConfidenceCount)
                insert.bind(7, rating?.lowest.map { Int64(Self.thousandths($0)) })
                insert.bind(8, tally.ratedCount)
                insert.bind(9, tally.accuracySum)
                insert.bind(10, rating?.accuracies.min().map { Int64(Self.thousandths($0)) })
                insert.bind(11, tally.otherLanguageCount)
                try insert.run()
                counts.add(tally, batch: cell.batch, shard: cell.shard)
            }
            try connection.prepare("UPDATE source SET last_result = ?").with(end.id).run()
        }
        state.counts = counts
        // A step may end early because its results are large: there are more.
        guard results.count < limit else { return limit }
        return try reader.lastResultID() > end.id ? limit : results.count
    }

    private static func remove(
        record: Int64, _ connection: SQLConnection, _ counts: inout Tallies
    ) throws(LedgerError) {
        // Most records have no row yet, and a query costs far less than `DELETE … RETURNING`.
        let row = try connection.query(
            "SELECT batch, shard, 1, pages, poor, estimated, accuracy, other_language FROM rated WHERE record = ?",
            [record])
        guard try row.step() else { return }
        counts.add(PageTally(row, from: 2), batch: Int(row.integer(0)), shard: Int(row.integer(1)), times: -1)
        row.reset()
        try connection.query("DELETE FROM rated WHERE record = ?", [record]).run()
    }

    fileprivate static func thousandths(_ confidence: Float) -> Int {
        Int((min(max(confidence, 0), 100) * 1_000).rounded())
    }

    /// Runs one step of the sweep that removes the rows of deleted results. A sweep starts only if results were deleted
    /// since the last one.
    private func goRound(_ state: inout State) throws(LedgerError) {
        let counters = try reader.resultCounters()
        if state.position == nil {
            guard counters.gone != state.goneBefore else { return }
            state.position = 0
            state.goneAtStart = counters.gone
        }
        let connection = state.connection
        let query = try connection.prepare("SELECT record, result FROM rated WHERE record > ? ORDER BY record LIMIT ?")
        let rows = try query.with(state.position ?? 0, Self.roundCount).rows {
            (record: $0.integer(0), result: $0.integer(1))
        }
        let present = try reader.presentResults(of: rows.map(\.result))
        let gone = rows.filter { !present.contains($0.result) }
        if !gone.isEmpty {
            var counts = state.counts
            try connection.transaction { () throws(LedgerError) in
                for row in gone { try Self.remove(record: row.record, connection, &counts) }
            }
            state.counts = counts
        }
        if rows.count == Self.roundCount {
            state.position = rows.last?.record
        } else {
            state.position = nil
            state.goneBefore = state.goneAtStart
        }
    }

    // MARK: Asking

    /// The pages of some shards by batch; no batch without results. Results that have gone count until a round finds them.
    package func pages(shards: ShardSet) throws(LedgerError) -> [BatchID: PageTally] {
        let counts = state.withLock { $0.counts.batches }
        guard !counts.isEmpty else { return [:] }
        let batches = try reader.read { _, names in names.batches.map(\.batch.id) }
        var pages: [BatchID: PageTally] = [:]
        for (row, tallies) in counts where row > 0 && row <= batches.count {
            var sum = PageTally()
            for (shard, tally) in tallies where Self.has(shards, shard) { sum.add(tally) }
            if sum.resultCount > 0 { pages[batches[row - 1]] = sum }
        }
        return pages
    }

    /// The file may be damaged: any number may stand there.
    private static func has(_ shards: ShardSet, _ number: Int) -> Bool {
        (0..<shards.layout.count).contains(number) && shards.contains(ShardIndex(number))
    }

    private static func column(isAccuracy: Bool) -> String { isAccuracy ? "lowest_accuracy" : "lowest" }

    /// Results with words by the confidence or the accuracy of their worst page: how many there are from 0 to 1, from 1 to 2,
    /// … from 99 to 100.
    ///
    /// - Parameter batch: nil: of all but second passes.
    package func distribution(batch: BatchID?, shards: ShardSet, isAccuracy: Bool = false) throws(LedgerError)
        -> [UInt64]
    {
        let column: String = Self.column(isAccuracy: isAccuracy)
        let rows = Set(try reader.liveBatchRows(batch))
        return try state.withLock { state throws(LedgerError) in
            let query = try state.connection.prepare(
                "SELECT batch, shard, \(column) FROM rated WHERE \(column) IS NOT NULL")
            var counts = [UInt64](repeating: 0, count: 100)
            while try query.step() {
                guard rows.contains(query.integer(0)), Self.has(shards, Int(query.integer(1))) else { continue }
                counts[Int(min(max(query.integer(2), 0), 99_999) / 1_000)] += 1
            }
            return counts
        }
    }

    /// The sequence numbers, after `position` and ascending, of records with a page below a threshold. A record may
    /// have another result by now, or none, or no page that is strictly below.
    ///
    /// - Parameter batch: nil: of all but second passes.
    package func records(
        below threshold: PageThreshold, batch: BatchID?, shards: ShardSet, after position: Int64, limit: Int
    ) throws(LedgerError) -> [Int64] {
        let column: String = Self.column(isAccuracy: threshold.isAccuracy)
        let rows = Set(try reader.liveBatchRows(batch))
        return try state.withLock { state throws(LedgerError) in
            let query = try state.connection.prepare(
                "SELECT record, batch, shard FROM rated WHERE record > ? AND \(column) <= ? ORDER BY record")
            query.with(position, Self.thousandths(threshold.limit))
            var found: [Int64] = []
            while found.count < limit, try query.step() {
                let isWanted = rows.contains(query.integer(1)) && Self.has(shards, Int(query.integer(2)))
                if isWanted { found.append(query.integer(0)) }
            }
            return found
        }
    }
}

extension LedgerReader {
    /// The ID that the next result will get, and the number of results that have been deleted or superseded.
    fileprivate func resultCounters() throws(LedgerError) -> (next: Int64, gone: Int64) {
        try read { snapshot, names in
            let next = try snapshot.meta("next_result")
            return (next, next - 1 - Int64(names.batches.reduce(0) { $0 + $1.counts.done }))
        }
    }

    /// Those of some results that are there.
    fileprivate func presentResults(of ids: [Int64]) throws(LedgerError) -> Set<Int64> {
        try read { snapshot, _ in
            let query = try snapshot.cached("SELECT 1 FROM results WHERE id = ?")
            return Set(try ids.filter { try query.with($0).hasRow() })
        }
    }
}
