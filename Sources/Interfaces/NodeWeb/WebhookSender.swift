// Delivers the webhooks of batches that have ended (docs/guides/api.md#webhooks).
//
// There is no leader. The serving nodes rank themselves for each webhook. The first delivers it at once, and the next two
// do so if it is still due a little later. A webhook stays due until a node has had a 2xx response and told the others, so
// a crash at any moment causes at most a duplicate.

import ClusterModel
import Crypto
import FoundationEssentials
import Logging
import NodeServices
import ObjectStorage
import Operations
import Results
import Wire

/// The webhook loop of one node.
struct WebhookSender: Sendable {
    let service: AdminService
    let context: OperationContext
    let logger: Logger

    private static let interval: Duration = .seconds(1)
    /// Nodes that watch each webhook; more than one, because a node of release 0.1 watches none.
    private static let senderCount: Int = 3
    private static let delayPerRank: Duration = .seconds(15)
    private static let timeout: Duration = .seconds(10)
    private static let longestPause: Duration = .seconds(600)
    /// How long one node repeats a failing delivery before it gives up for all.
    private static let patience: Duration = .seconds(86_400)
    /// Batches whose state one node checks, or whose webhooks it sends, at the same time.
    private static let concurrency: Int = 16

    private struct Attempts: Sendable {
        /// When this node first saw the batch in a final state.
        var ended: ContinuousClock.Instant?
        var next: ContinuousClock.Instant = .now
        var pause: Duration = WebhookSender.interval
    }

    /// Runs until its task is cancelled.
    func run() async {
        var reader = WebhookReader()
        var attempts: [String: Attempts] = [:]
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard let due = try? await reader.due(service) else { continue }
            let own: [(hook: DueWebhook, rank: Int)] = due.compactMap { hook in
                hook.rank(service).flatMap { $0 < Self.senderCount ? (hook, $0) : nil }
            }
            attempts = Dictionary(own.map { ($0.hook.id, attempts[$0.hook.id] ?? Attempts()) }) { first, _ in first }
            let ready = own.compactMap { entry in attempts[entry.hook.id].map { (entry: entry, before: $0) } }
                .filter { $0.before.next <= .now }.sorted { $0.before.next < $1.before.next }
            await withTaskGroup(of: (String, Attempts).self) { group in
                for (entry, before) in ready.prefix(Self.concurrency) {
                    group.addTask { (entry.hook.id, await attempt(entry.hook, rank: entry.rank, after: before)) }
                }
                for await (id, after) in group { attempts[id] = after }
            }
        }
    }

    private func attempt(_ hook: DueWebhook, rank: Int, after before: Attempts) async -> Attempts {
        guard var state = try? await context.state(ofBatch: hook.batch.selector, patience: .zero),
            state.verdict != .running
        else { return Attempts(next: .now + Self.delayPerRank * rank) }
        state.name = hook.batch.name
        var attempts: Attempts = before
        let ended: ContinuousClock.Instant = before.ended ?? .now
        (attempts.ended, attempts.next) = (ended, ended + Self.delayPerRank * rank)
        guard attempts.next <= .now else { return attempts }
        do {
            try await send(hook, state)
        } catch {
            attempts.pause = min(before.pause * 2, Self.longestPause)
            attempts.next = .now + attempts.pause
            let isLast: Bool = .now - ended >= Self.patience
            logger.warning(
                "the webhook of batch \(hook.batch) failed\(isLast ? " permanently" : " and will be retried"): \(error)"
            )
            guard isLast else { return attempts }
        }
        try? await service.close(hook)
        return attempts
    }

    private func send(_ hook: DueWebhook, _ state: BatchState) async throws {
        var body: [UInt8] = []
        JSONValue.object([("type", .text("batch.ended")), ("data", state.json)]).write(to: &body)
        let time = String(Int64(Date().timeIntervalSince1970))
        try await service.stores.client.post(
            body, to: SourceReference(path: hook.webhook.url),
            headers: [
                ("Content-Type", "application/json"), ("webhook-id", hook.id), ("webhook-timestamp", time),
                ("webhook-signature", Self.signature(of: body, id: hook.id, time: time, secret: hook.webhook.secret)),
            ], timeout: Self.timeout)
    }

    /// As in the Standard Webhooks specification, whose libraries take the key in Base64 after "whsec_".
    static func signature(of body: [UInt8], id: String, time: String, secret: String) -> String {
        let encoded: Data? = secret.hasPrefix("whsec_") ? Data(base64Encoded: String(secret.dropFirst(6))) : nil
        let key = SymmetricKey(data: encoded ?? Data(secret.utf8))
        return "v1,"
            + Data(HMAC<SHA256>.authenticationCode(for: Array("\(id).\(time).".utf8) + body, using: key))
            .base64EncodedString()
    }
}
