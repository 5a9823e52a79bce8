// What is done to the store of a simulated cluster, and what its nodes do about it: adoption and reconciliation.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension ClusterWorld {
    private static let formats = SinkFormats(
        key: { batch, source, _ in
            JobRegistry.key(batch, source.text.split(separator: "/").last.flatMap { Int($0) } ?? 0)
        },
        decodeSummary: { _ in nil }, stub: { StoredResult(digest: $0.digest, body: []) }, needsFallback: { _ in false })

    /// What clients ask for: two of three worlds with sinks have PDFs.
    func draft(_ name: String, language: String, improves: BatchID? = nil) -> BatchDraft {
        var profile: Profile = .standard
        if settings.deliversPDFs { profile.outputs = [.text, .pdfLayer] }
        return BatchDraft(
            name: name, profile: profile, language: language, createdSeconds: 0,
            sink: settings.writesToSinks && improves == nil ? "/sink" : nil, improves: improves)
    }

    /// The entries with what the sink has of them, after its journal has them. Nil if the store refuses the node.
    func adopt(_ entries: [Submission], through node: ClusterNode) -> [Submission]? {
        guard store.accepts(from: node, at: now) else { return nil }
        let adoptions: [Adoption] = entries.map {
            Adoption(of: $0, store.states(of: $0.key), createdSeconds: 0, formats: Self.formats)
        }
        store.add(
            journal: adoptions.compactMap(\.acceptance).map { SinkEntry(kind: .journalled, record: $0, stub: nil) })
        return adoptions.map(\.first)
    }

    /// Injects one of `Fault.storeFaults`. Returns what was done; nil when nothing could be.
    func injectStoreFault(_ kind: ClusterPlan.Fault, at node: ClusterNode, for duration: Duration) -> String? {
        let forTime: String = "for \(duration.inSeconds.text(1)) s"
        switch kind {
        case .storeDown: store.downUntil = now + duration
        case .refusedPDFs: store.refusesPDFsUntil = now + duration * 2
        case .refusedNode:
            store.refusesNodeUntil[node.index] = now + .seconds(3_600)
            return node.name
        case .lostOriginal:
            store.lostOriginals.formUnion(jobs.jobs.filter { _ in chance.happens(0.2) }.map(\.key))
            return "\(store.lostOriginals.count) in all"
        case .lostSegment:
            guard store.segmentCount > 0 else { return nil }
            let keys: [JobKey] = store.lose(segment: chance.number(below: store.segmentCount))
            for key in keys { jobs.edit(key) { $0.hasLostLine = true } }
            return "with \(keys.count) jobs"
        default: return nil
        }
        return forTime
    }

    /// Ends the faults of the store, except that one node stays refused where replicas can deliver for it.
    func healStore() {
        (store.downUntil, store.refusesPDFsUntil) = (.origin, .origin)
        let staying: [ClusterNode] = nodes.filter { !$0.isGone && $0.drain != .leave }
        let kept: Int? = settings.replicas > 1 && staying.count > 1 ? store.refusesNodeUntil.keys.min() : nil
        store.refusesNodeUntil = store.refusesNodeUntil.filter { $0.key == kept && !settings.isFleet }
    }

    /// The results that these jobs have from second passes.
    private func improvements(of records: [Record]) -> [JobKey: StoredResult] {
        var kept: [JobKey: StoredResult] = [:]
        for record in records where record.outcome == .done {
            let results: [StoredResult] = jobs.jobs.filter { $0.first == record.key }.flatMap { pass in
                running.compactMap { try? $0.disk.result(pass.key) }
            }
            kept[record.key] = results.first { $0.digest == record.resultDigest }
        }
        return kept
    }

    /// Compares the batches of a cluster at rest with their sinks, as `SinkKeeper` does. Returns whether all may be closed.
    func closeSinks() -> Bool {
        guard settings.writesToSinks, let node = open.first(where: { store.accepts(from: $0, at: now) }) else {
            return true
        }
        var isClosed: Bool = true
        for batch in batches(of: node) where batch.sink != nil && !batch.isRemoved {
            var (lost, absent): ([Record], [Submission]) = ([], [])
            for job in jobs.jobs where job.batch == batch.id {
                let states: [SinkEntry] = store.states(of: job.key)
                if let record = running.lazy.compactMap({ self.record(job.key, on: $0) }).first {
                    if SinkReconciler.isLost(record, among: states) { lost.append(record) }
                } else if let entry = Adoption.entry(
                    restoring: states, to: batch.id, formats: Self.formats, origin: { $0 })
                {
                    absent.append(entry)
                }
            }
            guard !lost.isEmpty || !absent.isEmpty else { continue }
            isClosed = false
            let kept: [JobKey: StoredResult] = improvements(of: lost)
            // Another engine may read it differently, and a second pass that was relabelled has another result by now.
            for record in lost where kept[record.key] == nil { jobs.edit(record.key) { $0.isFirstMissing = true } }
            let entries: [Submission]? =
                absent.isEmpty
                ? node.reconciler.repetitions(
                    of: lost, kept: kept, in: batch.id, token: "\(store.opening)", isAll: true)
                : adopt(absent, through: node)
            guard let entries else {
                violate(.sink, "the sink of \(batch.id) lacks \(lost.map(ClusterText.text)) after a repetition")
                return true
            }
            for record in lost where absent.isEmpty && jobs[record.key]?.hasLostLine != true {
                violate(.sink, "\(ClusterText.text(record)) is repeated, although the sink has lost nothing of it")
            }
            ask(node, .change) { .submit($0, entries) }
        }
        return isClosed
    }
}
