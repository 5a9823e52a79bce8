// The listings, repairs and webhooks that are open in any batch, read without the batches' marks.

import ClusterModel
import SQLite

/// The open cluster tasks as of one read.
package struct OpenTasks: Sendable {
    fileprivate struct Entry: Sendable {
        let version: Int64
        let records: [SubmissionRecord]
        let webhooks: [SubmissionRecord]
    }

    fileprivate var entries: [BatchID: Entry] = [:]

    package init() {}

    /// In no particular order.
    package var all: [(batch: BatchID, record: SubmissionRecord)] {
        entries.flatMap { batch, entry in entry.records.map { (batch: batch, record: $0) } }
    }

    /// The webhooks that have yet to be delivered, in no particular order.
    package var webhooks: [(batch: BatchID, record: SubmissionRecord)] {
        entries.flatMap { batch, entry in entry.webhooks.map { (batch: batch, record: $0) } }
    }
}

extension SubmissionRecord {
    /// The `command` of a record that holds a webhook (docs/internals/completeness.md#webhooks).
    package static let webhookCommand: String = "webhook"

    /// Whether this record holds a webhook that has yet to be delivered.
    ///
    /// A webhook is stored as a repair that is never open, so that verdicts and sinks ignore it.
    package var isDueWebhook: Bool { kind == .repair && state == .finished && command == Self.webhookCommand }
}

extension LedgerReader {
    /// The submissions of a batch's inventory, without the cost of reading its marks.
    package func submissions(of batch: BatchID, layout: ShardLayout) throws(LedgerError) -> [UInt64: SubmissionRecord] {
        try read { snapshot, names in
            guard let index = names.batchIndex[batch] else { return [:] }
            return try InventoryRows.inventory(snapshot, batch: index, layout: layout, withMarks: false).submissions
        }
    }

    /// The open tasks of the live batches. Reads only the batches whose inventories have changed since `earlier`.
    package func openTasks(updating earlier: OpenTasks, layout: ShardLayout) throws(LedgerError) -> OpenTasks {
        try read { snapshot, names in
            let versions: [Int: Int64] = try snapshot.inventoryVersions()
            var tasks = OpenTasks()
            for (index, cachedBatch) in names.batches.enumerated() where !cachedBatch.batch.isRemoved {
                guard let version = versions[index] else { continue }
                if let known = earlier.entries[cachedBatch.batch.id], known.version == version {
                    tasks.entries[cachedBatch.batch.id] = known
                    continue
                }
                let records = try InventoryRows.inventory(snapshot, batch: index, layout: layout, withMarks: false)
                    .orderedSubmissions
                tasks.entries[cachedBatch.batch.id] = OpenTasks.Entry(
                    version: version, records: records.filter { $0.state == .open && $0.kind != .client },
                    webhooks: records.filter(\.isDueWebhook))
            }
            return tasks
        }
    }
}
