// The sums by shard: files are counted once, into however many jobs they are split, and epochs add up.

import ClusterModel
import LedgerWorkload
import TestHarness
import Testing

@testable import Ledger
@testable import SQLite

@Suite(.computes) struct ShardSumTests {
    private let directory = TemporaryDirectory()
    private let batch = Workload.batchIDs[0]

    /// Two files: one of a single job, and one of four.
    private var records: [Record] {
        let ranges: [PageRange] = [.all, .all] + PageSplit.furtherParts(pageCount: 16)
        return ranges.enumerated().map { number, pages in
            Record(
                key: Workload(seed: 0).key(batch, number),
                specification: JobSpecification(
                    batch: batch, source: SourceReference(path: "/\(min(number, 1))"), pages: pages, language: "deu"))
        }
    }

    private func fill() throws -> SQLiteLedger {
        let ledger = try SQLiteLedger(directory: directory.path)
        try ledger.begin()
        _ = try ledger.merge(Workload.batch(batch))
        for record in records { _ = try ledger.merge(record, result: nil) }
        try ledger.commit()
        return ledger
    }

    private func files(in shards: ShardSet = .all(.standard)) throws -> Int? {
        try LedgerReader(directory: directory.path).accounts(shards: shards).files[batch]
    }

    @Test func `the count follows jobs that change, leave or are rolled back`() throws {
        let ledger = try fill()
        #expect(try files() == 2 && files(in: ShardSet(layout: .standard)) == 0)
        var cancelled = records[2]
        cancelled.outcome = .cancelled
        try ledger.begin()
        _ = try ledger.drop([records[4].stamp])
        ledger.rollback()
        try ledger.begin()
        _ = try ledger.merge(cancelled, result: nil)
        #expect(try ledger.drop([records[0].stamp, records[3].stamp]).count == 2)
        try ledger.commit()
        #expect(try files() == 1)
    }

    @Test(arguments: ["DROP TABLE epochs", "UPDATE epochs SET count = 1"])
    func `epochs follow their jobs, also after an earlier release has had the ledger`(change: String) throws {
        func epochs() throws -> Int? {
            try LedgerReader(directory: directory.path).accounts(shards: .all(.standard)).epochs[batch]
        }
        let ledger = try fill()
        #expect(try epochs() == 0)
        var later = records
        try ledger.begin()
        for (index, epoch) in [(0, 2), (0, 5), (1, 30), (2, 400)] as [(Int, UInt32)] {
            later[index].epoch = epoch
            _ = try ledger.merge(later[index], result: nil)
        }
        _ = try ledger.drop([later[1].stamp])
        try ledger.commit()
        #expect(try epochs() == 405)
        try ledger.close()
        try SQLConnection(path: directory.path + "/ledger.sqlite").execute(change)
        let reopened = try SQLiteLedger(directory: directory.path)
        #expect(try epochs() == 405)
        try reopened.close()
    }

    @Test(arguments: [
        "DROP TABLE parts; ALTER TABLE records DROP COLUMN signed_url; \(droppingVersion13) PRAGMA user_version = 10",
        "UPDATE parts SET count = 0; UPDATE meta SET value = 0 WHERE name = 'clean'",
    ])
    func `a migration and a crash count the parts again`(change: String) throws {
        try fill().close()
        try SQLConnection(path: directory.path + "/ledger.sqlite").execute(change)
        let ledger = try SQLiteLedger(directory: directory.path)
        #expect(try files() == 2)
        try ledger.close()
    }
}
