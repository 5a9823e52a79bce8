// The shell of a simulated node that carries out the tasks of `DeliveryPlanner`, as `SinkWriter` does.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension ClusterWorld {
    /// A record that has not been delivered to its sink yet, with its arrival sequence number and its result.
    private typealias UndeliveredRecord = (sequence: Int64, record: Record, result: StoredResult?)

    /// Starts the delivery and the keeper of a process.
    func startDelivery(_ node: ClusterNode) {
        var timing = DeliveryPlanner.Timing()
        (timing.timeout, timing.rest) = (.seconds(10), .milliseconds(500) ... .seconds(2))
        timing.policy = DutyPolicy(
            takeover: .seconds(5), takeoverStep: .seconds(5), backoff: .seconds(1) ... .seconds(8))
        if settings.sinkScript != nil { timing.timeout = .seconds(1) }
        node.planner = DeliveryPlanner(node: node.id, timing: timing)
        node.sinks = SinkProcess()
        planDelivery(node, node.life)
        SimulatedKeeper(node, in: self, policy: timing.policy).run()
    }

    private func planDelivery(_ node: ClusterNode, _ life: Int) {
        guard node.life == life, let snapshot = node.core?.snapshot else { return }
        after(chance.uniform(.milliseconds(200), .milliseconds(settings.sinkScript == nil ? 2_000 : 500))) {
            $0.planDelivery(node, life)
        }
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
            && PDFDeliveryTracker.concernsPDF(entry.record, hasLayer: entry.result?.hasText == true)
    }

    private func writeText(
        _ records: [UndeliveredRecord], _ delivery: DeliveryPlanner.DeliveryTask, by node: ClusterNode
    ) {
        let id: BatchID = delivery.batch.id
        var (lines, receipts): ([SinkEntry], [SinkEntry]) = ([], [])
        var (delivered, owed): ([RecordStamp], [RecordStamp]) = ([], [])
        for entry in records {
            let (record, stamp) = (entry.record, entry.record.stamp)
            let stub: StoredResult? = entry.result?.stub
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
                if entry.result?.hasText != false {
                    lines.append(SinkEntry(kind: .whole, record: record, stub: stub))
                }
                delivered.append(stamp)
            }
        }
        let gone: Set<RecordStamp> = node.planner[id].stamps.subtracting(records.map(\.record.stamp))
        if settings.sabotage.contains(.sinkBeforeDurable) { markDelivered(delivered, by: node) }
        let shell: SimulatedSinkShell = shell(for: delivery, by: node)
        func end() {
            node.planner[id].forget(gone.union(delivered))
            markDelivered(delivered, by: node)
            node.planner.end(delivery, problem: nil, at: node.member.local(now))
        }
        func writeReceipts() {
            node.planner[id].noteWritten(owed)
            guard !receipts.isEmpty else { return end() }
            shell.label { [unowned self] label in
                // Only the label that was lost or rolled back knew the journal's name, so these receipts may never be read.
                let isStale: Bool =
                    store[id.name].damageCount > 0
                    && !removedIdentities(of: id.name, at: node).isSubset(of: label?.removed ?? [])
                for receipt in receipts where label == nil || isStale {
                    jobs.edit(receipt.record.key) { $0.hasLostLine = true }
                }
                shell.append(receipts, of: delivery.batch, to: label, then: end)
            }
        }
        guard !lines.isEmpty else { return writeReceipts() }
        let name: String = store.makeName("segment")
        shell.send(.write(name)) { [unowned self] in
            store[id.name].put(.segment(lines, identity: delivery.batch.identity), as: name)
            store.written.formUnion(lines.map { SinkLine($0.record) })
        } then: {
            writeReceipts()
        }
    }

    /// A shell whose failure ends a delivery task.
    private func shell(for delivery: DeliveryPlanner.DeliveryTask, by node: ClusterNode) -> SimulatedSinkShell {
        let life: Int = node.life
        return SimulatedSinkShell(node, delivery.batch.id, in: self) { [unowned self] error in
            if node.life == life { node.planner.end(delivery, problem: "\(error)", at: node.member.local(now)) }
        }
    }

    private func writePDFs(
        _ records: [UndeliveredRecord], _ delivery: DeliveryPlanner.DeliveryTask, by node: ClusterNode
    ) {
        let (id, shell) = (delivery.batch.id, shell(for: delivery, by: node))
        let due: [UndeliveredRecord] = records.filter {
            node.planner[id].isDue($0.record.stamp, at: node.member.local(now))
        }
        var failures: [JobKey: Failure] = [:]
        var (files, parts): ([Bits128], [Record]) = ([], [])
        for entry in due where Self.concernsPDF(entry, of: delivery.batch) {
            let job: JobSpecification = entry.record.specification
            if entry.record.outcome == .done, store.lostOriginals.contains(entry.record.key) {
                failures[entry.record.key] = Failure(.sourceMissing, "gone")
            } else if JobRegistry.number(of: job.source).map(pageCount) != 1 {
                parts.append(entry.record)
            } else if let digest = entry.record.resultDigest {
                files.append(digest)
            }
        }
        func writeFiles() {
            guard !files.isEmpty else { return settle(due, failures, delivery, by: node) }
            shell.send(.write("PDFs"), isRefused: now < store.refusesPDFsUntil) { [unowned self] in
                store.deliveredPDFs.formUnion(files)
                store.lostPDFs.subtract(files)
            } then: { [unowned self] in
                settle(due, failures, delivery, by: node)
            }
        }
        guard !parts.isEmpty else { return writeFiles() }
        // As `SinkPDFWriter`: each part stores its layer, and the one that finds all of them writes the PDF.
        shell.send(.write("layers")) { [unowned self] in
            store.layers.formUnion(parts.compactMap(\.resultDigest))
            for part in parts { store.layerJobs[part.key] = part.outcome == .done ? part.specification : nil }
        } then: { [unowned self] in
            shell.records { [unowned self] all, isWhole in
                guard isWhole else { return shell.fail(OperationError("some shards did not answer")) }
                for part in parts {
                    let jobs: [Record] = all.filter { $0.specification.source == part.specification.source }
                    trace(node, "PDF of \(ClusterText.text(part)): \(jobs.map { ClusterText.text($0) })")
                    switch PDFDeliveryTracker.turn(for: file(of: jobs)) {
                    case .laterPart:
                        guard part.outcome == .done, hasLayers(of: jobs.filter { $0.outcome == .pending }, like: part)
                        else { break }
                        failures[part.key] = Failure(.sourceUnreachable, "the nodes disagree about its parts")
                    case .retry: failures[part.key] = Failure(.sourceUnreachable, "some parts are not in the cluster")
                    case .nobody: break
                    case .now:
                        let digests: [Bits128] = jobs.compactMap(\.resultDigest)
                        if digests.allSatisfy(store.layers.contains) { files += digests }
                    }
                }
                writeFiles()
            }
        }
    }

    /// As `SinkStorage.requireLaterPart`.
    private func hasLayers(of jobs: [Record], like own: Record) -> Bool {
        jobs.allSatisfy {
            store.layerJobs[$0.key].map {
                $0.language == own.specification.language && $0.fingerprint == own.specification.fingerprint
            } == true
        }
    }

    /// Whether a split file has lost some of its parts. The others owe its PDF until it is submitted again.
    func lacksParts(_ batch: BatchID, at node: ClusterNode) -> Bool {
        Dictionary(grouping: answer(about: batch, from: node)?.records ?? [], by: \.specification.source).values
            .contains { !file(of: $0).missingParts.isEmpty }
    }

    /// As `RepairRun.restoreParts`, for the files that the sink cannot restore because it has lost their first part.
    func restoreParts(of batch: BatchID, through node: ClusterNode) {
        let (records, location) = (answer(about: batch, from: node)?.records ?? [], store[batch.name])
        let segments = location.jobFiles(of: location.label).values.filter { $0.isSegment && $0.isWhole }
        let (held, delivered) = (Set(records.map(\.key)), Set(segments.flatMap { $0.entries.map(\.record.key) }))
        for first in records where first.outcome == .done && !delivered.contains(first.key) {
            guard first.specification.pages == .all, let count = jobs[first.key]?.filePageCount else { continue }
            let parts: [Submission] = PageSplit.furtherParts(pageCount: count).map { pages in
                var part: JobSpecification = first.specification
                part.pages = pages
                return Submission(
                    key: JobRegistry.key(batch, part.source, pages), specification: part, fileEpoch: first.epoch)
            }.filter { !held.contains($0.key) }
            if !parts.isEmpty { ask(node, .change) { .submit($0, parts) } }
        }
    }

    private func file(of jobs: [Record]) -> FileResult {
        FileResult(
            jobs.sorted { $0.specification.pages.firstPage < $1.specification.pages.firstPage }.map { record in
                var part: FilePart = record.part
                if record.outcome == .done {
                    part.filePageCount = JobRegistry.number(of: record.specification.source).map(pageCount)
                }
                return part
            })
    }

    /// Ends a pass over the PDFs that were due.
    private func settle(
        _ due: [UndeliveredRecord], _ failures: [JobKey: Failure], _ delivery: DeliveryPlanner.DeliveryTask,
        by node: ClusterNode
    ) {
        let (id, local) = (delivery.batch.id, node.member.local(now))
        for (_, record, result) in due {
            guard let failure = failures[record.key] else {
                node.planner[id].markPDFDelivered(record.stamp)
                continue
            }
            guard node.planner[id].noteFailure(failure, of: record.stamp, at: local), let result else { continue }
            let amended = PDFDeliveryTracker.amendment(of: record, result: result, damage: PageNotes.noPDFMark + "gone")
            ask(node, .change) { .submit($0, [amended]) }
            node.planner[id].forget([record.stamp])
        }
        node.planner.end(delivery, problem: nil, at: local)
    }

    private func markDelivered(_ stamps: [RecordStamp], by node: ClusterNode) {
        if !stamps.isEmpty { ask(node, .change) { .delivered($0, stamps) } }
    }
}
