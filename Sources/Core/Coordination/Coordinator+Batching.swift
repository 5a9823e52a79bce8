// Batches the replication of a busy node (docs/internals/coordination.md#replication).
//
// A node's jobs spread over all its peers, so in a large cluster each result would cost two calls and two commits per
// replica. While the node has work, results therefore stay in the outbox for a moment and leave together, along with the
// receipts for the peers' results. Receipts that arrive are committed with the next step that writes anyway. Whatever a
// client or a peer waits for is sent at once.

import ClusterModel

/// Replication work that a busy node has put off.
struct ReplicationBatch: Sendable {
    /// Peers that are owed records which need not leave yet.
    var targets: Set<NodeID> = []
    /// For each sender, the receipts for its messages that this node has committed.
    var acknowledgements: [NodeID: [[CopyReceipt]]] = [:]
    /// Receipts of peers, in order of arrival.
    var receipts: [(peer: NodeID, receipts: [CopyReceipt])] = []
}

extension CoordinatorInput {
    /// Whether the input neither writes as a rule nor depends on receipts that arrived before it.
    var mayOvertakeReceipts: Bool {
        switch self {
        case .loads, .fetched(_, nil), .message(.receipts, _): true
        default: false
        }
    }
}

extension CopyBatch {
    /// Whether these are only results and attempts of work in progress.
    var isProgress: Bool {
        copies.contains { $0.result != nil }
            && copies.allSatisfy { $0.sequence > 0 && $0.record.epoch == 0 && $0.record.attempts > 0 }
    }
}

extension Coordinator {
    /// The delay grows with the cluster, so that a node makes about the same number of deliveries per second at any size.
    private static let batchingPerPeer: Duration = .milliseconds(125)

    private func delay(upTo limit: Duration) -> Duration { min(limit, Self.batchingPerPeer * members.alivePeers.count) }

    /// A node without work has nothing to wait for, and `wait` needs its last results.
    private var isBatching: Bool { takesWork && !claims.isEmpty && delay(upTo: timing.batching) > .zero }

    private var isBatchingReceipts: Bool { isBatching && timing.receiptBatching > .zero }

    /// Whether the mark of an attempt may reach the replicas late. It tells them that a job may have killed its node, so it is
    /// urgent from the second attempt on, and while any death is recent.
    func mayBatchMark(_ record: Record) -> Bool {
        record.attempts == 1 && record.runner == node && timers[.replacement] == nil
    }

    /// Notes that the other replicas are owed a record, and sends it with the next batch.
    mutating func oweInBatch(_ key: JobKey, in step: inout Step<some Ledger>) throws(LedgerError) {
        for replica in placement.replicas(of: key) where replica != node {
            try step.ledger.owe(key, to: replica)
            replicationBatch.targets.insert(replica)
            timers.start(.batching, at: step.now + delay(upTo: timing.batching))
        }
    }

    /// Sends the receipts for a peer's copies, now or with the next batch.
    mutating func acknowledge(
        _ receipts: [CopyReceipt], to peer: NodeID, isAwaited: Bool, in step: inout Step<some Ledger>
    ) {
        let count = replicationBatch.acknowledgements[peer, default: []].reduce(receipts.count) { $0 + $1.count }
        // The sender's window must not fill with copies that are committed here.
        guard isBatchingReceipts, !isAwaited, members.isServing(peer), count < Limits.replicationChunkCount else {
            return send(.receipts(receipts), to: peer, in: &step)
        }
        replicationBatch.acknowledgements[peer, default: []].append(receipts)
        timers.bringForward(.batching, to: step.now + delay(upTo: timing.receiptBatching))
    }

    /// How long a healthy peer may keep its answer to a message back.
    func answerDelay(of message: CoordinationMessage) -> Duration {
        guard case .copies(let batch) = message, batch.isProgress else { return .zero }
        return delay(upTo: configuration.timing.receiptBatching)
    }

    /// Takes a peer's receipts, now or with a later step.
    mutating func receive(
        _ receipts: [CopyReceipt], from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        replicationBatch.receipts.append((peer, receipts))
        let isAwaited = !submissions.admitted.isEmpty || peers[peer]?.isWindowFull ?? true
        if isBatchingReceipts, !isAwaited, replicationBatch.receipts.count < Limits.stepInputCount {
            timers.bringForward(.batching, to: step.now + delay(upTo: timing.receiptBatching))
        } else {
            try applyReceipts(in: &step)
        }
    }

    mutating func applyReceipts(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard !replicationBatch.receipts.isEmpty else { return }
        let waiting = replicationBatch.receipts
        replicationBatch.receipts = []
        for (peer, receipts) in waiting { try handleReceipts(receipts, from: peer, in: &step) }
    }

    /// Ends the batch when its time has come or the node has run out of work.
    mutating func releaseBatch(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard timers[.batching] != nil else { return }
        // Copies whose receipts are here must not be sent again.
        if peers.nextResend.map({ $0 <= step.now }) == true { try applyReceipts(in: &step) }
        guard !isBatching || timers.isDue(.batching, at: step.now) else { return }
        timers[.batching] = nil
        try applyReceipts(in: &step)
        for target in replicationBatch.targets { peers.wake(target) }
        for (peer, messages) in replicationBatch.acknowledgements.inOrder where members.isAlive(peer) {
            for receipts in messages { send(.receipts(receipts), to: peer, in: &step) }
        }
        replicationBatch = ReplicationBatch()
    }

    /// Sends a peer its part of the batch now. Digests that follow it do not differ merely because of the delay.
    mutating func releaseBatch(to peer: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) {
        if replicationBatch.targets.remove(peer) != nil { try replicate(to: peer, in: &step) }
    }
}
