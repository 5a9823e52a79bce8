// Combines the batch accounts that the nodes report into the evidence that decides `Completeness`. Commands and the
// simulator share this code.

import ClusterModel

/// The accounts of all nodes that answered one question.
package struct ClusterAudit: Sendable {
    /// What one node reported.
    package struct Report: Sendable {
        /// Of its live batches, for the shards that were finally chosen for it.
        package var accounts: [BatchID: BatchAccount]
        /// False while its ledger cannot be written: it then learns nothing, and nobody waits until it agrees.
        package var isWritable: Bool

        package init(accounts: [BatchID: BatchAccount], isWritable: Bool = true) {
            self.accounts = accounts
            self.isWritable = isWritable
        }
    }

    private let choice: ShardChoice
    private let requester: NodeID
    private let reports: [NodeID: Report]
    private let isAnybodySilent: Bool
    /// For each batch, the weight of the inventory that the answering nodes must know together.
    private var weights: [BatchID: Int] = [:]

    /// - Parameters:
    ///   - reports: none for a node of a release without inventories.
    ///   - isAnybodySilent: a live member did not answer, and may hold what seems to be missing.
    ///   - earlier: the audit of the previous attempt at the same question. While jobs are being admitted, some node always
    ///     knows more than the holders did a moment before; it is enough that they know what was known then.
    package init(
        choice: ShardChoice, requester: NodeID, reports: [NodeID: Report], isAnybodySilent: Bool,
        earlier: ClusterAudit? = nil
    ) {
        self.choice = choice
        self.requester = requester
        self.reports = reports
        self.isAnybodySilent = isAnybodySilent
        for report in reports.values where report.isWritable {
            for (batch, account) in report.accounts { weights[batch] = max(weights[batch] ?? 0, account.weight) }
        }
        for (batch, weight) in earlier?.weights ?? [:] { weights[batch] = weights[batch].map { min($0, weight) } }
    }

    /// The live batches of any node.
    package var batches: Set<BatchID> { Set(weights.keys) }

    /// The evidence for one batch.
    ///
    /// - Parameters:
    ///   - isIdle: no job of the batch is pending. An answer is then final, so all nodes must agree exactly.
    ///   - unfinished: the batch's unfinished submissions at the asking node.
    ///   - boots: the boot of each live member.
    ///   - membership: whether the asking node belongs to its cluster.
    package func evidence(
        of batch: BatchID, isIdle: Bool, unfinished: [SubmissionRecord], boots: [NodeID: Boot], membership: Finding
    ) -> Completeness.Evidence {
        var evidence = Completeness.Evidence(
            membership: membership, unknownShards: choice.unknown.count, isCurrent: false)
        var known = 0
        for node in choice.byNode.keys {
            guard let account = reports[node]?.accounts[batch] else { continue }
            known += account.askedWeight
            for (cell, count) in account.missing {
                if isSettled(cell.shard) { evidence.missing += count } else { evidence.unconfirmed += count }
            }
        }
        let canWeigh = choice.unknown.isEmpty && choice.byNode.keys.allSatisfy { reports[$0] != nil }
        evidence.isCurrent =
            dissenters(on: batch, exactly: isIdle).isEmpty && (!canWeigh || known >= weights[batch] ?? 0)
        for record in unfinished {
            let intake: WritableKeyPath<Completeness.Evidence, Completeness.Intake> =
                record.isWatch ? \.watches : record.isUpload ? \.uploads : \.submissions
            if record.isActive(ownerBoot: boots[record.owner]) {
                evidence[keyPath: intake].activeCount += 1
            } else {
                evidence[keyPath: intake].interruptedCount += 1
            }
        }
        return evidence
    }

    /// The update that accepts the loss that `evidence` counts as missing.
    package func waivers(of batch: BatchID) -> Inventory {
        var waivers = Inventory()
        for node in choice.byNode.keys {
            for (cell, marks) in reports[node]?.accounts[batch]?.waivers.cells ?? [:] where isSettled(cell.shard) {
                waivers[cell] = marks
            }
        }
        return waivers
    }

    /// The nodes whose inventory of a batch differs from that of the asking node, in the order of their ids.
    ///
    /// - Parameter exactly: false to compare only the submissions.
    package func dissenters(on batch: BatchID, exactly: Bool = true) -> [NodeID] {
        func digest(at node: NodeID) -> UInt64 {
            reports[node]?.accounts[batch].map { exactly ? $0.digest : $0.submissionsDigest } ?? 0
        }
        let own = digest(at: requester)
        return reports.filter { $0.value.isWritable && digest(at: $0.key) != own }.keys.sorted()
    }

    /// Whether everybody who could hold a shard's jobs has answered, and they agree.
    private func isSettled(_ shard: ShardIndex) -> Bool {
        !isAnybodySilent && !choice.moving.contains(shard) && !choice.underReplicated.contains(shard)
    }
}
