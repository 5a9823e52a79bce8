// Webhooks as records of a batch's inventory, which every node has (docs/internals/completeness.md#webhooks).
//
//     finished (due) ──delivered or given up──▶ accepted ──registered again, as the next run──▶ finished

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import NodeCore
import NodeEngine
import NodeSupport

/// A request to be notified when a batch ends.
package struct Webhook: Codable, Hashable, Sendable {
    package let url: String
    /// The key of the signature.
    package let secret: String
    /// Tells this registration from those of other clusters, which count their runs from 1 too. Nil before 0.3.
    fileprivate var nonce: UInt32?

    package init(url: String, secret: String) {
        self.url = url
        self.secret = secret
    }
}

/// A webhook that has yet to be delivered.
package struct DueWebhook: Hashable, Sendable {
    package let batch: BatchID
    package let webhook: Webhook
    fileprivate let record: SubmissionRecord

    /// The same on every node and in every attempt.
    package var id: String {
        let hash: UInt64 = InventoryHash.of(Array(batch.selector.utf8), seed: record.id ^ UInt64(webhook.nonce ?? 0))
        return "msg_\(String(hash, radix: 16))_\(record.run)"
    }

    /// This node's position in the order in which the serving nodes deliver the webhook; nil if it is not serving.
    package func rank(_ webhooks: Webhooks) -> Int? {
        let own: NodeAnswers = webhooks.changes.own
        return DutyPolicy.rank(
            of: own.facts.id, for: InventoryHash.of(Array(batch.selector.utf8), seed: record.id),
            among: own.loop.snapshot?.servingNodes ?? [])
    }
}

/// Reads the due webhooks of all batches, and rereads only what has changed.
package struct WebhookReader: Sendable {
    private var tasks = OpenTasks()
    private var digest: UInt64?

    package init() {}

    /// The webhooks that are due now.
    package mutating func due(_ webhooks: Webhooks) async throws -> [DueWebhook] {
        let own: NodeAnswers = webhooks.changes.own
        let now: UInt64? = own.loop.snapshot?.inventoryDigest
        if now != digest {
            tasks = try await own.read { [tasks] in try $0.openTasks(updating: tasks, layout: own.facts.layout) }
            digest = now
        }
        return tasks.webhooks.compactMap { batch, record in
            (try? JSONDecoder().decode(Webhook.self, from: Data(record.cursor))).map {
                DueWebhook(batch: batch, webhook: $0, record: record)
            }
        }
    }
}

/// The webhooks of the cluster's batches.
package struct Webhooks: Sendable {
    /// Due webhooks of one batch.
    private static let webhookLimit: Int = 8

    let changes: ClusterChanges

    /// The time by which `Duties` are kept.
    package var now: Instant { changes.own.loop.now }

    /// Has a URL notified when a batch next ends. Returns when the live nodes know of it.
    package func register(_ webhook: Webhook, for name: String) async throws {
        var webhook: Webhook = webhook
        webhook.nonce = .random(in: 1 ... .max)
        let batch: BatchID = try await changes.own.batch(named: name).id
        let known: [UInt64: SubmissionRecord] = try await changes.inventory(of: batch).submissions
        let id: UInt64 = max(InventoryHash.of(Array("webhook \(webhook.url)".utf8)), BatchRepair.id + 1)
        guard known.values.count(where: { $0.isDueWebhook && $0.id != id }) < Self.webhookLimit else {
            throw OperationError.refused("webhook-limit", "a batch has at most \(Self.webhookLimit) webhooks")
        }
        var record: SubmissionRecord = changes.nextRun(id, after: known[id], kind: .repair)
        (record.state, record.command) = (.finished, SubmissionRecord.webhookCommand)
        record.cursor = Array(try JSONEncoder().encode(webhook))
        guard record.cursor.count <= SubmissionRecord.cursorByteCount else {
            throw OperationError.badUsage("the URL and the secret of the webhook are too long")
        }
        try await changes.announce(ClusterModel.Inventory(submissions: [record]), in: batch)
    }

    /// Tells all nodes that a webhook needs no further attempt, and forgets its secret.
    package func close(_ due: DueWebhook) async throws {
        var record: SubmissionRecord = due.record
        (record.state, record.cursor) = (.accepted, [])
        try await changes.announce(ClusterModel.Inventory(submissions: [record]), in: due.batch)
    }
}
