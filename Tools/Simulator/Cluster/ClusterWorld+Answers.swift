// Questions to a simulated cluster, answered by the code that answers `status`, `wait` and `export`.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// What one node answers about one batch.
struct SimulatedAnswer {
    let evidence: Completeness.Evidence
    let waivers: Inventory
    /// Who answers for which shard.
    let choice: ShardChoice
    /// The submissions that any of the answering nodes has heard of.
    let heardSubmissions: Set<UInt64>
    /// Of the nodes that answer for their shards.
    var records: [Record] = []
    var undeliveredCount: Int = 0
    /// Copies that are owed to live nodes.
    var owedCount: Int = 0

    var completeness: Completeness { Completeness(evidence) }
}

extension ClusterWorld {
    /// Asks the members that `requester` takes for alive, all at the same moment. Nil if it does not know the batch.
    func answer(about batch: BatchID, from requester: ClusterNode) -> SimulatedAnswer? {
        do throws(LedgerError) {
            guard let placement = requester.core?.placement, try requester.disk.batch(batch)?.isRemoved == false else {
                return nil
            }
            return try survey(batch, requester, placement)
        } catch {
            violate(.ledger, "\(requester.name) cannot read: \(error)")
            return nil
        }
    }

    private func survey(
        _ batch: BatchID, _ requester: ClusterNode, _ placement: Placement
    ) throws(LedgerError) -> SimulatedAnswer {
        // A survey has one answer for each ID, also while the copy of a disk runs under that of its original.
        var ids: Set<NodeID> = [requester.id]
        let answering = open.filter {
            $0 === requester || isInReach($0, of: requester) && !world.isHeldUp($0.member) && ids.insert($0.id).inserted
        }
        var shards: [NodeID: ShardReport] = [:]
        for node in answering {
            guard let snapshot = node.core?.snapshot else { continue }
            var short = ShardSet(layout: settings.layout)
            let accounts = try accounts(of: node, asked: ShardSet(layout: settings.layout), short: &short)
            shards[node.id] = ShardReport(
                primary: snapshot.primaryShards, replica: snapshot.replicaShards, synced: snapshot.syncedShards,
                stray: snapshot.strayShards, short: short, weight: accounts.values.reduce(0) { $0 + $1.weight })
        }
        let choice = ShardChoice(placement: placement, reports: shards)
        var reports: [NodeID: ClusterAudit.Report] = [:]
        var boots: [NodeID: Boot] = [:]
        var heard: Set<UInt64> = []
        var (records, undeliveredCount, owedCount): ([Record], Int, Int) = ([], 0, 0)
        for node in answering {
            let asked = choice.byNode[node.id] ?? ShardSet(layout: settings.layout)
            var short = ShardSet(layout: settings.layout)
            reports[node.id] = ClusterAudit.Report(accounts: try accounts(of: node, asked: asked, short: &short))
            boots[node.id] = node.member.boot
            heard.formUnion(try node.disk.inventory(of: batch).submissions.keys)
            for (_, record) in try node.disk.records(batch: batch, outcome: nil, afterSequence: 0, limit: .max) {
                if try node.disk.pendingRecipients(of: record.key).contains(where: placement.alive.contains) {
                    owedCount += 1
                }
                guard asked.contains(record.key) else { continue }
                records.append(record)
                if try node.disk.isUndelivered(record.key) { undeliveredCount += 1 }
            }
        }
        let audit = ClusterAudit(
            choice: choice, requester: requester.id, reports: reports,
            isAnybodySilent: reports.count < placement.alive.count)
        let unfinished = try requester.disk.inventory(of: batch).orderedSubmissions.filter(\.isUnfinished)
        let evidence: Completeness.Evidence = audit.evidence(
            of: batch, isIdle: !records.contains { $0.outcome == .pending }, unfinished: unfinished, boots: boots,
            membership: .proved("simulated"))
        return SimulatedAnswer(
            evidence: evidence, waivers: audit.waivers(of: batch), choice: choice, heardSubmissions: heard,
            records: records, undeliveredCount: undeliveredCount, owedCount: owedCount)
    }

    /// What the same evidence says about a batch with a sink and its second passes.
    func sinkSurvey(of id: BatchID, from requester: ClusterNode) -> SinkSurvey? {
        guard let own = answer(about: id, from: requester), let inventory = try? requester.disk.inventory(of: id) else {
            return nil
        }
        let passes: [SimulatedAnswer] = batches(of: requester).filter { $0.improves == id }
            .compactMap { answer(about: $0.id, from: requester) }
        var (accounting, counts, keys) = (own.evidence, OutcomeCounts(), KeyTally())
        for pass in passes { accounting += pass.evidence }
        for record in own.records {
            counts[record.outcome] += 1
            keys += KeyTally(record.key)
        }
        let all: [SimulatedAnswer] = [own] + passes
        let work = BatchClaim(
            accounting: accounting, pendingCount: UInt64(all.flatMap(\.records).count { $0.outcome == .pending }),
            unreplicatedCount: UInt64(all.map(\.owedCount).reduce(0, +)),
            inheritedShardCount: own.choice.inherited.count,
            undeliveredCount: UInt64(own.undeliveredCount), sink: .sinkUnchecked)
        return SinkSurvey(
            work: work, counts: counts, keys: keys, submissions: inventory.orderedSubmissions,
            epochs: own.records.reduce(0) { $0 + UInt64($1.epoch) })
    }

    private func accounts(
        of node: ClusterNode, asked: ShardSet, short: inout ShardSet
    ) throws(LedgerError) -> [BatchID: BatchAccount] {
        var accounts: [BatchID: BatchAccount] = [:]
        for batch in try node.disk.batches() where !batch.isRemoved {
            accounts[batch.id] = BatchAccount(
                inventory: try node.disk.inventory(of: batch.id), holdings: try node.disk.holdings(of: batch.id),
                asked: asked, short: &short)
        }
        return accounts
    }

    /// Whether a job would be in an export that follows this answer.
    func isExported(_ key: JobKey, by answer: SimulatedAnswer) -> Bool {
        answer.choice.byNode.contains { id, shards in
            shards.contains(key) && byID[id].flatMap { record(key, on: $0) } != nil
        }
    }

    /// Why the nodes' inventories are not at rest; nil when they are.
    func unequalInventory() -> String? {
        guard let first = running.first else { return nil }
        for batch in batches(of: first) {
            let digests = running.map { node in try? node.disk.inventory(of: batch.id).digest }
            if Set(digests).count > 1 { return "the inventories of \(batch.id) differ" }
        }
        return nil
    }

    /// A cluster at rest that has lost nothing must say that it is complete.
    func checkNoFalseAlarm() {
        guard let requester = open.first else { return }
        for batch in batches(of: requester) where !client.removals.contains(where: { batch.id.name.hasPrefix($0.name) })
        {
            guard let answer = answer(about: batch.id, from: requester), answer.completeness != .complete else {
                continue
            }
            violate(.answer, "nothing of \(batch.id) is lost, and \(requester.name) says \(answer.completeness)")
        }
    }
}
