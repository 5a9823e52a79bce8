// Sends the messages of this node's coordination core to the cores of other nodes
// (docs/internals/protocol.md#coordination-messages).
//
// Invariants:
// - `post` never blocks: a full queue drops its oldest messages. The cores request again whatever they miss.
// - At most one call per peer is in flight, and it carries the messages queued since the previous one. A slow peer
//   therefore costs few calls, and a fast one sees no delay.
// - The messages of a failed call are not resent.

import ClusterModel
import Synchronization

/// Queues coordination messages for each peer and sends them in batches, without blocking the caller.
package final class PeerSender: Sendable {
    /// A message that waits to be sent, with its approximate size on the wire.
    struct QueuedMessage: Sendable {
        let message: CoordinationMessage
        let byteCount: Int
    }

    /// How one delivery ended.
    package enum Answer: Sendable {
        case taken, busy, failed
    }

    private struct Outbox {
        var queued: [QueuedMessage] = []
        var byteCount = 0
        /// Link probes go with the next delivery, however long the queue is. One of each kind.
        var probes: [CoordinationMessage] = []
        var isDelivering = false

        /// Queues messages, and drops the oldest until the limits are kept; the newest stays.
        mutating func add(_ items: [QueuedMessage]) {
            for item in items {
                if !item.message.isLinkProbe {
                    queued.append(item)
                    byteCount += item.byteCount
                } else if !probes.contains(item.message) {
                    probes.append(item.message)
                }
            }
            var count = 0
            while queued.count - count > Limits.sendQueueMessageCount
                || (byteCount > Limits.sendQueueByteCount && queued.count - count > 1)
            {
                byteCount -= queued[count].byteCount
                count += 1
            }
            queued.removeFirst(count)
        }
    }

    private let outboxes = Mutex<[NodeID: Outbox]>([:])
    private let deliver: @Sendable ([CoordinationMessage], NodeID) async -> Answer

    /// Pauses before a delivery that was refused as busy is tried again; then its messages are dropped.
    private static let busyPauses: [Duration] = [50, 100, 200, 400, 800].map { .milliseconds($0) }

    /// - Parameter deliver: makes one call; bounded in time.
    package init(deliver: @escaping @Sendable ([CoordinationMessage], NodeID) async -> Answer) {
        self.deliver = deliver
    }

    /// Queues messages together, so that they share a call. Called on the step loop's thread.
    package func post(_ messages: [CoordinationMessage], to peer: NodeID) {
        let queued = messages.map { QueuedMessage(message: $0, byteCount: $0.approximateByteCount) }
        let wasDelivering: Bool = outboxes.withLock { outboxes in
            outboxes[peer, default: Outbox()].add(queued)
            return exchange(&outboxes[peer, default: Outbox()].isDelivering, with: true)
        }
        if !wasDelivering { Task { await run(peer) } }
    }

    /// Repeats a delivery after each of a few pauses for as long as it is refused as busy.
    package static func retryWhileBusy(_ deliver: () async throws -> Answer) async rethrows -> Answer {
        var answer = try await deliver()
        for pause in busyPauses where answer == .busy {
            // A sleep that is cut short is a process that ends.
            guard (try? await Task.sleep(for: pause)) != nil else { break }
            answer = try await deliver()
        }
        return answer
    }

    private func run(_ peer: NodeID) async {
        while let batch = take(for: peer) {
            _ = await Self.retryWhileBusy { await deliver(batch, peer) }
        }
    }

    /// The next delivery; nil, and nobody delivers any more, when nothing waits.
    private func take(for peer: NodeID) -> [CoordinationMessage]? {
        outboxes.withLock { outboxes in
            guard var outbox = outboxes[peer], !outbox.queued.isEmpty || !outbox.probes.isEmpty else {
                outboxes[peer] = nil
                return nil
            }
            var count = 0
            var byteCount = 0
            while count < min(outbox.queued.count, Limits.deliveryMessageCount - outbox.probes.count),
                count == 0 || byteCount + outbox.queued[count].byteCount <= Limits.deliveryByteCount
            {
                byteCount += outbox.queued[count].byteCount
                count += 1
            }
            let taken = outbox.probes + outbox.queued[..<count].map(\.message)
            outbox.probes = []
            outbox.queued.removeFirst(count)
            outbox.byteCount -= byteCount
            outboxes[peer] = outbox
            return taken
        }
    }
}

extension CoordinationMessage {
    package var isLinkProbe: Bool { if case .linkProbe = self { true } else { false } }

    /// What it takes on the wire, about; for limits of memory.
    package var approximateByteCount: Int {
        switch self {
        case .copies(let batch):
            batch.copies.reduce(256 * batch.batches.count) {
                $0 + 256 + $1.record.specification.source.bytes.count + ($1.result?.body.count ?? 0)
            }
        case .receipts(let receipts): 40 * receipts.count
        case .digests(let offer): 32 + 16 * offer.shards.count
        case .comparison(let answer):
            32 + 4 * answer.equal.count + answer.differing.count * (8 + 12 * ShardLayout.bucketCount)
        case .keys(let list): 64 + 24 * list.stamps.count
        case .keyAnswer(let answer): 32 + 16 * answer.wanted.count
        case .catalogueDigest, .catalogueConfirmation, .steal: 128
        case .admitted(let answer): 128 + 24 * answer.marks.cells.count
        case .inventory(let message): message.approximateByteCount
        case .catalogue(let catalogue, _):
            64 + 256 * (catalogue.batches.count + catalogue.settings.count) + 48 * catalogue.pauses.count
                + catalogue.watches.reduce(0) { $0 + $1.approximateByteCount }
        case .admit(let request):
            request.entries.reduce(256) { sum, entry in
                let job = 128 + entry.specification.source.bytes.count + entry.corrections.bytes.count
                return sum + job + (entry.sinkEntry.map { job + ($0.result?.body.count ?? 0) } ?? 0)
            }
        case .grant(let grant):
            grant.jobs.reduce(256 * (1 + grant.batches.count)) {
                $0 + 192 + $1.record.specification.source.bytes.count
            }
        case .renew(let jobs), .lost(let jobs), .giveBack(let jobs): 32 + 32 * jobs.count
        case .delivered(let stamps, _), .undelivered(let stamps): 32 + 24 * stamps.count
        case .operate(let request):
            if case .jobs(let keys) = request.operation.selection { 512 + 16 * keys.count } else { 1_024 }
        case .operated(let answer): 256 + 16 * answer.found.count
        case .improve(let request):
            256 + request.specification.source.bytes.count + request.result.body.count
        case .improved: 128
        case .linkProbe: LinkProbe.paddingByteCount
        }
    }
}
