// Delivers the webhooks of batches that have ended (docs/guides/api.md#webhooks).
//
// The serving nodes share the work by `Duties`. A webhook stays due until a node has had a 2xx response and told the others,
// so a crash at any moment causes at most a duplicate.

import ClusterModel
import FoundationEssentials
import Logging
import NodeCore
import NodeServices
import ObjectStorage
import Operations
import Results
import SystemSupport

/// The webhook loop of one node.
struct WebhookSender: Sendable {
    let webhooks: Webhooks
    let client: StoreClient
    let context: OperationContext
    let logger: Logger

    private static let interval: Duration = .seconds(1)
    /// The least that Standard Webhooks recommends: a slow receiver holds up a whole round.
    private static let timeout: Duration = .seconds(15)
    /// How long one node retries a failing webhook delivery before it gives up on behalf of all nodes.
    private static let retryPeriod: Duration = .seconds(86_400)
    /// Batches whose state one node checks, or whose webhooks it sends, at the same time.
    private static let concurrency: Int = 16

    /// Runs until its task is cancelled.
    func run() async {
        var reader = WebhookReader()
        // The time until a takeover counts from the end of a batch, which only polling the batch reveals.
        var (polls, deliveries) = (Duties<String>(.webhook), Duties<String>(.webhook))
        var rotation: Int = 0
        while (try? await Task.sleep(for: Self.interval)) != nil {
            guard let due = try? await reader.due(webhooks) else { continue }
            let ids = Set(due.map(\.id))
            polls.keep(where: ids.contains)
            deliveries.keep(where: ids.contains)
            let now: Instant = webhooks.now
            let ready: [(hook: DueWebhook, rank: Int)] = due.compactMap { hook in
                guard let rank = hook.rank(webhooks), rank < DutyPolicy.candidateCount else { return nil }
                let hasEnded: Bool = deliveries.age(of: hook.id, at: now) > .zero
                let isTurn: Bool =
                    hasEnded
                    ? deliveries.isTurn(hook.id, rank: rank, at: now) : polls.isTurn(hook.id, rank: rank, at: now)
                return isTurn ? (hook, rank) : nil
            }
            rotation = ready.isEmpty ? 0 : (rotation + Self.concurrency) % ready.count
            let turn = Array((ready[rotation...] + ready[..<rotation]).prefix(Self.concurrency))
            let states: [BatchState?] =
                (try? await turn.concurrentMap(limit: Self.concurrency) { await finalState(of: $0.hook) }) ?? []
            var sent: [(hook: DueWebhook, state: BatchState, age: Duration)] = []
            for ((hook, rank), state) in zip(turn, states) {
                polls.succeed(hook.id)
                guard let state else {
                    deliveries.succeed(hook.id)
                    continue
                }
                guard deliveries.begin(hook.id, rank: rank, at: webhooks.now) else { continue }
                sent.append((hook, state, deliveries.age(of: hook.id, at: webhooks.now)))
            }
            _ = try? await sent.concurrentMap(limit: Self.concurrency) {
                await deliver($0.hook, $0.state, age: $0.age)
            }
            // One that was delivered is no longer due in the next round.
            for attempt in sent { deliveries.fail(attempt.hook.id, at: webhooks.now) }
        }
    }

    /// Nil while the batch is running, or cannot be asked for.
    private func finalState(of hook: DueWebhook) async -> BatchState? {
        guard let ended = try? await context.state(ofBatch: hook.batch.selector, timeout: .zero),
            ended.verdict != .running
        else { return nil }
        var state: BatchState = await context.countingFiles(of: ended)
        state.name = hook.batch.name
        return state
    }

    /// - Parameter age: since this node saw that the batch had ended.
    private func deliver(_ hook: DueWebhook, _ state: BatchState, age: Duration) async {
        do throws(StoreError) {
            try await send(hook, state, age: age)
        } catch {
            let isLast: Bool = age >= Self.retryPeriod || error.kind == .missing
            logger.warning(
                "the webhook of batch \(hook.batch) failed\(isLast ? " permanently" : " and will be retried"): \(error)"
            )
            guard isLast else { return }
        }
        try? await webhooks.close(hook)
    }

    private func send(_ hook: DueWebhook, _ state: BatchState, age: Duration) async throws(StoreError) {
        let now: Double = Date().timeIntervalSince1970
        let ended = CivilTime(secondsSince1970: Int64(now - age / .seconds(1)))
        var body: [UInt8] = []
        JSONValue.object([("type", .text("batch.ended")), ("timestamp", .text(ended.text + "Z")), ("data", state.json)])
            .write(to: &body)
        let time = String(Int64(now))
        try await client.post(
            body, to: SourceReference(path: hook.webhook.url),
            headers: [
                ("Content-Type", "application/json"), ("webhook-id", hook.id), ("webhook-timestamp", time),
                ("webhook-signature", WebhookSecret(hook.webhook.secret).signatures(of: body, id: hook.id, time: time)),
            ], timeout: Self.timeout)
    }
}
