// Removing a large batch by truncating the table.

import ClusterModel
import Foundation
import LedgerWorkload
import MemoryLedger
import TestHarness
import Testing

@testable import Ledger

@Suite("Bulk removal", .computes) struct BulkRemovalTests {
    private let directory = TemporaryDirectory()
    private let layout = ShardLayout(exponent: 4)

    private func open(_ options: LedgerOptions) throws -> SQLiteLedger {
        try SQLiteLedger(directory: directory.path, layout: layout, identity: Workload.node, options: options)
    }

    @Test(
        "ends like a removal row by row, and every step is consistent and can be rolled back",
        arguments: 0..<(Tier.isLong ? 4 : 1))
    func equalsModel(seed: Int) throws {
        var options = LedgerOptions()
        options.bulkRemovalMinimumCount = 1
        options.integrityCheck = .everything
        var ledger = try open(options)
        let model = InMemoryLedger(layout: layout, node: Workload.node)
        let calls = (0..<60).flatMap(Workload(seed: UInt64(seed)).calls).filter {
            if case .dropRemoved = $0 { false } else { true }
        }
        let removal = Workload.batch(Workload.batchIDs[0], version: 100, isRemoved: true)
        for each in [ledger, model] as [any Ledger] {
            try each.begin()
            for call in calls { _ = try call.apply(to: each) }
            #expect(try each.counts(removal.id).done > 0)
            _ = try each.merge(removal)
            try each.commit()
        }
        try model.begin()
        _ = try model.dropRemoved(limit: .max)
        try model.commit()
        var handled = 1
        while handled > 0 {
            let before = try Observation(ledger, layout: layout)
            #expect(before.contradictions == [])
            try ledger.begin()
            _ = try ledger.dropRemoved(limit: 9)
            ledger.rollback()
            #expect(try Observation(ledger, layout: layout).differences(from: before) == [])
            try ledger.begin()
            handled = try ledger.dropRemoved(limit: 9)
            try ledger.commit()
        }
        let expected = try Observation(model, layout: layout)
        #expect(try Observation(ledger, layout: layout).differences(from: expected) == [])
        try ledger.close()
        ledger = try open(options)
        #expect(ledger.opening.events == [])
        #expect(try Observation(ledger, layout: layout).differences(from: expected) == [])
    }

    @Test("writes each page about once", arguments: Tier.isLong ? [Outcome.done, .pending] : [.done])
    func writesLittle(outcome: Outcome) throws {
        var options = LedgerOptions()
        // Without checkpoints, the size of the write-ahead log is all that was written.
        options.checkpointPageCount = 1 << 30
        var ledger = try open(options)
        let (large, small) = (Workload.batchIDs[2], Workload.batchIDs[3])
        let workload = Workload(seed: 0)
        let result = outcome == .done ? StoredResult(digest: Bits128(high: 1, low: 1), body: Array(0..<200)) : nil
        try ledger.begin()
        for batch in [large, small] { _ = try ledger.merge(Workload.batch(batch)) }
        for number in 0..<30_000 {
            let batch = number % 100 == 0 ? small : large
            let specification = JobSpecification(
                batch: batch, source: SourceReference(path: "/scans/\(number).png"), language: "eng")
            let record = Record(
                key: workload.key(batch, number), specification: specification, outcome: outcome, attempts: 1,
                resultDigest: result?.digest)
            _ = try ledger.merge(record, result: result)
        }
        _ = try ledger.merge(Workload.batch(large, version: 2, isRemoved: true))
        try ledger.commit()
        try ledger.close()
        ledger = try open(options)
        func size(_ name: String) throws -> Int {
            let attributes = try FileManager.default.attributesOfItem(atPath: directory.path + "/" + name)
            return try #require(attributes[.size] as? Int)
        }
        let logged = try size("ledger.sqlite-wal")
        var handled = 1
        while handled > 0 {
            try ledger.begin()
            handled = try ledger.dropRemoved(limit: Limits.submissionChunkCount)
            try ledger.commit()
        }
        #expect(try ledger.counts(large).total == 0)
        #expect(try ledger.counts(small).total == 300)
        let (written, ledgerSize) = (try size("ledger.sqlite-wal") - logged, try size("ledger.sqlite"))
        #expect(written < ledgerSize * 3 / 2)
    }
}
