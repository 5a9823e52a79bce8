// The shell of a simulated node that carries out the tasks of `DeliveryPlanner`, as `SinkWriter` does.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension ClusterWorld {
    /// A record that has not been delivered to its sink yet, with its arrival sequence number and its result.
    private typealias UndeliveredRecord = (sequence: Int64, record: Record, result: StoredResult?)

    /// Starts the delivery of a process.
    func startDelivery(_ node: ClusterNode) {
        var timing = DeliveryPlanner.Timing()
        (timing.timeout, timing.rest) = (.seconds(10), .milliseconds(500) ... .seconds(2))
        timing.policy = DutyPolicy(
            takeover: .seconds(5), takeoverStep: .seconds(5), backoff: .seconds(1) ... .seconds(8))
        node.planner = DeliveryPlanner(node: node.id, timing: timing)
        planDelivery(node, node.life)
    }

    private func planDelivery(_ node: ClusterNode, _ life: Int) {
        guard node.life == life, let snapshot = node.core?.snapshot else { return }
        after(chance.uniform(.milliseconds(200), .seconds(2))) { $0.planDelivery(node, life) }
        guard !world.isHeldUp(node.member), !node.disk.isFull, node.stalledStep == nil else { return }
        let deliveries = node.planner.plan(
            waiting(at: node), snapshot, isLeaving: node.drain != nil, at: node.member.local(now))
        for delivery in deliveries {
            trace(
                node,
                "delivers \(delivery.kind) of \(delivery.batch.id), shards \(delivery.shards.shards.map(\.rawValue))")
            let records: [UndeliveredRecord] = undelivered(at: node).filter {
                $0.record.specification.batch == delivery.batch.id && delivery.shards.contains($0.record.key)
            }
            if delivery.kind == .text {
                writeText(records, delivery, by: node)
            } else {
                writePDFs(records, delivery, by: node)
            }
        }
    }

    private func undelivered(at node: ClusterNode) -> [UndeliveredRecord] {
        var found: [UndeliveredRecord] = []
        do throws(LedgerError) {
            for (sequence, key) in try node.disk.undelivered(afterSequence: 0, limit: Limits.deliveryStatusChunkCount) {
                if let record = try node.disk.record(key) {
                    found.append((sequence, record, try node.disk.result(key)))
                }
            }
        } catch { violate(.ledger, "\(node.name) cannot read: \(error)") }
        return found
    }

    /// As `LedgerReader.undelivered(shards:)`.
    private func waiting(at node: ClusterNode) -> [UndeliveredBatch] {
        let byBatch = Dictionary(grouping: undelivered(at: node), by: \.record.specification.batch)
        guard !byBatch.isEmpty else { return [] }
        return batches(of: node).filter { !$0.isRemoved }.compactMap { batch in
            guard let records = byBatch[batch.id] else { return nil }
            let shards = Dictionary(grouping: records) { settings.layout.shard(of: $0.record.key) }
            var pending = ShardSet(layout: settings.layout)
            for entry in (try? node.disk.records(batch: batch.id, outcome: .pending, afterSequence: 0, limit: .max))
                ?? []
            {
                pending.insert(settings.layout.shard(of: entry.record.key))
            }
            return UndeliveredBatch(
                batch: batch,
                shards: shards.sorted { $0.key < $1.key }.map {
                    UndeliveredBatch.Shard($0.key, count: $0.value.count, oldest: $0.value[0].sequence)
                }, pendingShards: pending)
        }
    }

    private static func concernsPDF(_ entry: UndeliveredRecord, of batch: Batch) -> Bool {
        batch.profile.outputs.contains(.pdfLayer)
            && PDFDeliveryTracker.concernsPDF(entry.record, hasLayer: entry.result?.body.isEmpty == false)
    }

    private func writeText(
        _ records: [UndeliveredRecord], _ delivery: DeliveryPlanner.DeliveryTask, by node: ClusterNode
    ) {
        let (id, life) = (delivery.batch.id, node.life)
        var (lines, receipts): ([SinkEntry], [SinkEntry]) = ([], [])
        var (delivered, owed): ([RecordStamp], [RecordStamp]) = ([], [])
        for entry in records {
            let (record, stamp) = (entry.record, entry.record.stamp)
            let stub: StoredResult? = entry.result.map { StoredResult(digest: $0.digest, body: []) }
            switch node.planner[id].step(for: stamp, concernsPDF: Self.concernsPDF(entry, of: delivery.batch)) {
            case .wait: break
            case .confirm:
                receipts.append(SinkEntry(kind: .pdfDelivered, record: record, stub: stub))
                delivered.append(stamp)
            case .write(isOwed: true):
                lines.append(SinkEntry(kind: .pdfPending, record: record, stub: entry.result))
                owed.append(stamp)
            case .write:
                // A stub implies that the sink already has the whole result.
                if entry.result?.body.isEmpty != true {
                    lines.append(SinkEntry(kind: .whole, record: record, stub: stub))
                }
                delivered.append(stamp)
            }
        }
        let gone: Set<RecordStamp> = node.planner[id].stamps.subtracting(records.map(\.record.stamp))
        if settings.sabotage.contains(.sinkBeforeDurable) { markDelivered(delivered, by: node) }
        request(by: node) { [self] in
            store.add(segment: lines)
            store.add(journal: receipts)
        } then: { [self] isWritten in
            guard node.life == life else { return }
            if isWritten {
                node.planner[id].noteWritten(owed)
                node.planner[id].forget(gone.union(delivered))
                markDelivered(delivered, by: node)
            }
            node.planner.end(delivery, problem: isWritten ? nil : "refused", at: node.member.local(now))
        }
    }

    private func writePDFs(
        _ records: [UndeliveredRecord], _ delivery: DeliveryPlanner.DeliveryTask, by node: ClusterNode
    ) {
        let (id, life) = (delivery.batch.id, node.life)
        let due: [UndeliveredRecord] = records.filter {
            node.planner[id].isDue($0.record.stamp, at: node.member.local(now))
        }
        let deliverable: [UndeliveredRecord] = due.filter {
            $0.record.outcome == .done && Self.concernsPDF($0, of: delivery.batch)
        }
        let lost: Set<JobKey> = store.lostOriginals
        request(by: node, isRefused: now < store.refusesPDFsUntil && !deliverable.isEmpty) { [self] in
            store.deliveredPDFs.formUnion(
                deliverable.filter { !lost.contains($0.record.key) }.compactMap(\.record.resultDigest))
        } then: { [self] isWritten in
            guard node.life == life else { return }
            let local: Instant = node.member.local(now)
            for (_, record, result) in due where isWritten {
                guard lost.contains(record.key), let result, deliverable.contains(where: { $0.record == record }) else {
                    node.planner[id].markPDFDelivered(record.stamp)
                    continue
                }
                guard node.planner[id].noteFailure(Failure(.sourceMissing, "gone"), of: record.stamp, at: local) else {
                    continue
                }
                let amended = PDFDeliveryTracker.amendment(
                    of: record, result: result, damage: PageNotes.noPDFMark + "gone")
                ask(node, .change) { .submit($0, [amended]) }
                node.planner[id].forget([record.stamp])
            }
            node.planner.end(delivery, problem: isWritten ? nil : "refused", at: local)
        }
    }

    /// A request to the store. It may take effect although its answer is lost, and after its process has ended.
    private func request(
        by node: ClusterNode, isRefused: Bool = false, _ write: @escaping () -> Void, then end: @escaping (Bool) -> Void
    ) {
        let life: Int = node.life
        after(chance.uniform(.milliseconds(10), .seconds(2))) { world in
            let arrives: Bool =
                !isRefused && world.store.accepts(from: node, at: world.now) && world.chance.happens(0.9)
                && (node.life == life || world.chance.happens(0.5))
            if arrives { write() }
            end(arrives && world.chance.happens(0.9))
        }
    }

    private func markDelivered(_ stamps: [RecordStamp], by node: ClusterNode) {
        if !stamps.isEmpty { ask(node, .change) { .delivered($0, stamps) } }
    }
}
