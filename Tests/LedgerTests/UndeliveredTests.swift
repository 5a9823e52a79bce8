// What a ledger keeps of a result after it has been delivered to its batch's sink.

import ClusterModel
import LedgerWorkload
import MemoryLedger
import TestHarness
import Testing

@testable import Ledger

@Suite("Undelivered records", .computes)
struct UndeliveredTests {
    @Test("An equal result of a later epoch is stored whole again: of the older one only a stub was left")
    func laterEpoch() throws {
        let directory = TemporaryDirectory()
        let ledgers: [any Ledger] = [try SQLiteLedger(directory: directory.path), InMemoryLedger()]
        let batch = Workload.batchIDs[0]
        let whole = StoredResult(digest: Bits128(high: 1, low: 2), body: [UInt8](repeating: 7, count: 100))
        func record(epoch: UInt32) -> Record {
            Record(
                key: JobKey(Bits128(high: 3, low: 4)),
                specification: JobSpecification(
                    batch: batch, source: SourceReference(bytes: [1]), pages: .all, language: "eng", priority: 0,
                    fingerprint: nil, origin: nil),
                epoch: epoch, outcome: .done, attempts: 1, runner: nil, failures: 0, lastFailure: nil,
                resultDigest: whole.digest)
        }
        for ledger in ledgers {
            try ledger.begin()
            _ = try ledger.merge(Workload.batch(batch))
            _ = try ledger.merge(record(epoch: 0), result: whole)
            let stub = StoredResult(digest: whole.digest, body: [])
            #expect(try ledger.markDelivered(record(epoch: 0).key, stub: stub))
            #expect(try ledger.result(record(epoch: 0).key) == stub)
            // This replica never heard of the pending record between the two.
            _ = try ledger.merge(record(epoch: 1), result: whole)
            #expect(try ledger.isUndelivered(record(epoch: 1).key))
            #expect(try ledger.result(record(epoch: 1).key) == whole)
            try ledger.commit()
        }
    }
}
