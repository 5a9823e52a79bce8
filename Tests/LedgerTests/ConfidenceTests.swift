// The index of confidence follows the ledger, whatever becomes of its results.

import ClusterModel
import Glibc
import LedgerWorkload
import TestHarness
import Testing

@testable import Ledger
@testable import SQLite

@Suite(.computes) struct ConfidenceTests {
    private let directory = TemporaryDirectory()

    /// Stores a result whose bytes are the confidence of its pages; nil: the job is to be done again.
    private func store(
        _ ledger: SQLiteLedger, _ number: Int, _ pages: [UInt8]?, batch: Int = 0, epoch: UInt32 = 0
    ) throws {
        let id = Workload.batchIDs[batch]
        let result = pages.map { StoredResult(digest: Bits128(high: UInt64($0.count), low: UInt64(epoch)), body: $0) }
        let record = Record(
            key: Workload(seed: 0).key(id, number),
            specification: JobSpecification(batch: id, source: SourceReference(path: "/\(number)"), language: "deu"),
            epoch: epoch, outcome: result == nil ? .pending : .done, attempts: result == nil ? 0 : 1,
            resultDigest: result?.digest)
        try ledger.begin()
        _ = try ledger.merge(Workload.batch(id))
        _ = try ledger.merge(record, result: result)
        try ledger.commit()
    }

    private func open(_ ledger: SQLiteLedger) throws -> ConfidenceIndex {
        try ConfidenceIndex(
            reader: LedgerReader(directory: directory.path), node: ledger.nodeID, layout: ledger.layout
        ) { body in
            PageRating(
                pageCount: body.count, lowConfidenceCount: body.count { $0 < 60 }, lowest: body.min().map { Float($0) },
                accuracies: body.map { Float($0) / 2 })
        }
    }

    private func pages(_ index: ConfidenceIndex) throws -> [BatchID: Int] {
        #expect(try index.catchUp(within: .seconds(60)))
        return try index.lowConfidencePages(shards: .all(.standard))
    }

    private func records(_ index: ConfidenceIndex, below limit: Float, batch: BatchID? = nil) throws -> [Int64] {
        try index.records(below: PageThreshold(limit), batch: batch, shards: .all(.standard), after: 0, limit: 10)
    }

    @Test func `low-confidence pages are counted by batch, and found below any confidence`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 1, [59, 60, 10])
        try store(ledger, 2, [95])
        try store(ledger, 3, [])
        try store(ledger, 4, [30], batch: 1)
        let index = try open(ledger)
        #expect(try index.lowConfidencePages(shards: .all(.standard)) == [:])
        let (first, second) = (Workload.batchIDs[0], Workload.batchIDs[1])
        #expect(try pages(index) == [first: 2, second: 1])
        #expect(try index.lowConfidencePages(shards: ShardSet(layout: .standard)) == [:])
        #expect(try records(index, below: 60) == [1, 4])
        #expect(try records(index, below: 9) == [])
        #expect(try records(index, below: 100, batch: first) == [1, 2])
        #expect(
            try index.records(below: PageThreshold(100), batch: nil, shards: .all(.standard), after: 1, limit: 1) == [2]
        )
    }

    @Test func `accuracies are summed and found apart from confidences, also after a restart`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 1, [80, 20])
        try store(ledger, 2, [90])
        for _ in 0..<2 {
            let index = try open(ledger)
            #expect(try index.catchUp(within: .seconds(60)))
            let tally = try #require(try index.pages(shards: .all(.standard))[Workload.batchIDs[0]])
            #expect(tally.ratedCount == 3 && tally.accuracySum == 95_000)
            let threshold = PageThreshold(15, isAccuracy: true)
            #expect(try index.records(below: threshold, batch: nil, shards: .all(.standard), after: 0, limit: 9) == [1])
            #expect(try index.distribution(batch: nil, shards: .all(.standard), isAccuracy: true)[45] == 1)
        }
    }

    @Test func `every result is counted with its pages, also after a restart and when one has gone`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        let results: [[UInt8]] = [[90, 90, 90], [20], []]
        for (number, pages) in results.enumerated() { try store(ledger, number, pages) }
        func counts() throws -> [Int] {
            let index = try open(ledger)
            #expect(try index.catchUp(within: .seconds(60)))
            let tally = try #require(try index.pages(shards: .all(.standard))[Workload.batchIDs[0]])
            return [tally.resultCount, tally.pageCount]
        }
        #expect(try counts() == [3, 4])
        try store(ledger, 0, nil, epoch: 1)
        #expect(try counts() == [2, 1])
    }

    @Test func `results are counted by the confidence of their worst page`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        let results: [[UInt8]] = [[59, 60], [59], [100], [0], []]
        for (number, pages) in results.enumerated() { try store(ledger, number, pages) }
        try store(ledger, 9, [59], batch: 1)
        let index = try open(ledger)
        #expect(try index.catchUp(within: .seconds(60)))
        func counts(_ batch: BatchID?, _ shards: ShardSet = .all(.standard)) throws -> [Int: UInt64] {
            let steps = try index.distribution(batch: batch, shards: shards)
            #expect(steps.count == 100)
            return Dictionary(uniqueKeysWithValues: steps.enumerated().filter { $1 > 0 }.map { ($0, $1) })
        }
        #expect(try counts(nil) == [0: 1, 59: 3, 99: 1])
        #expect(try counts(Workload.batchIDs[0]) == [0: 1, 59: 2, 99: 1])
        #expect(try counts(nil, ShardSet(layout: .standard)) == [:])
    }

    @Test func `a better result replaces a low-confidence one, and one that has gone counts no more`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...3 { try store(ledger, number, [20]) }
        let index = try open(ledger)
        let batch = Workload.batchIDs[0]
        #expect(try pages(index) == [batch: 3])
        try store(ledger, 1, [90], epoch: 1)
        #expect(try pages(index) == [batch: 2])
        try store(ledger, 2, nil, epoch: 1)
        #expect(try pages(index) == [batch: 1])
        #expect(try records(index, below: 60) == [3])
    }

    @Test
    func `the index outlives its process, and is rebuilt for another ledger, for an older one and when damaged`()
        throws
    {
        let path = directory.path + "/confidence.sqlite"
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 1, [20])
        let batch = Workload.batchIDs[0]
        #expect(try pages(try open(ledger)) == [batch: 1])
        #expect(try open(ledger).lowConfidencePages(shards: .all(.standard)) == [batch: 1])
        for change in [
            "UPDATE source SET last_result = 99", "UPDATE source SET node = zeroblob(16)", "PRAGMA user_version = 9",
            // Version 0.3.0 did not rate ambiguous layouts.
            "PRAGMA user_version = 3",
            "UPDATE rated SET shard = -7, batch = 1 << 40",
        ] {
            // Its count is wrong too, so only a rebuilt index has the right one.
            try SQLConnection(path: path).execute(change + "; UPDATE rated SET poor = 5")
            let index = try open(ledger)
            #expect(try pages(index).values.reduce(0, +) <= 1, "\(change)")
            if !change.contains("shard") { #expect(try pages(index) == [batch: 1], "\(change)") }
        }
        let descriptor = Glibc.open(path, O_WRONLY | O_TRUNC)
        #expect(write(descriptor, "no database", 11) == 11)
        close(descriptor)
        for suffix in ["-wal", "-shm"] { unlink(path + suffix) }
        #expect(try pages(try open(ledger)) == [batch: 1])
    }
}

extension ConfidenceIndex {
    fileprivate func lowConfidencePages(shards: ShardSet) throws -> [BatchID: Int] {
        try pages(shards: shards).mapValues(\.lowConfidenceCount).filter { $0.value > 0 }
    }
}
