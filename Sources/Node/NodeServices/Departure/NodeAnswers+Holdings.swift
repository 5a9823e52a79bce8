// What would be lost with this node's disk if every other node were gone too.

import ClusterModel
import Ledger
import NodeCluster
import NodeCore
import NodeSupport
import SystemSupport
import Wire

extension NodeAnswers {
    /// Whether this node belongs to its cluster, and may therefore answer for it.
    package func membership() async -> Finding {
        await cluster.value?.membership() ?? .proved("this node has no cluster ports, so it has no peers")
    }

    /// Throws with exit status 2 unless this node may speak for all batches of its cluster.
    ///
    /// - Parameter consequence: what that means for the command, as a clause.
    func requireMembership(_ consequence: String) async throws {
        let membership: Finding = await membership()
        guard membership.state != .proved else { return }
        throw OperationError.incomplete(
            "\(membership.detail): \(consequence)", hint: "ask a member of the cluster, or name a batch with --batch")
    }

    /// Counts the records of this ledger, of all shards, that no sink has. Works after the ledger is closed for writing.
    func holdings() async throws -> NodeHoldings {
        let (reader, all) = (reader, ShardSet.all(facts.layout))
        // In this order, a job that ends in between is counted twice and never missed.
        let (totals, undelivered) = try await reads.run { (try reader.totals(), try reader.undelivered(shards: all)) }
        var holdings = NodeHoldings(undeliveredCount: UInt64(undelivered.reduce(0) { $0 + $1.count }))
        for entry in totals.batches where !entry.batch.isRemoved {
            holdings.pendingCount += UInt64(entry.counts.pending)
            // The results of a second pass are kept in the batch that it improves.
            guard entry.batch.sink == nil, entry.batch.improves == nil else { continue }
            holdings.sinklessCount += UInt64(entry.counts.total - entry.counts.pending)
        }
        return holdings
    }
}

extension NodeHoldings {
    init(_ message: Ocr_V1_DiskHoldings) {
        self.init(pendingCount: message.pending, sinklessCount: message.sinkless, undeliveredCount: message.unsunk)
    }

    package var message: Ocr_V1_DiskHoldings {
        var message = Ocr_V1_DiskHoldings()
        (message.pending, message.sinkless, message.unsunk) = (pendingCount, sinklessCount, undeliveredCount)
        return message
    }
}
