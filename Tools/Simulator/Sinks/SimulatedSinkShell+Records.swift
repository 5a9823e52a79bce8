// Moves records between a simulated cluster and its sink, as the extensions of `BatchSinks` do.

internal import ClusterModel
internal import Coordination
internal import NodeCore

extension SimulatedSinkShell {
    private static let formats = SinkFormats(
        key: JobRegistry.key,
        decodeSummary: {
            JobResult(
                pages: [], sourceSHA256: [], engine: "", models: "", profileDigest: "",
                node: NodeID(Bits128(high: 0, low: 0)),
                milliseconds: 0, filePageCount: $0.filePageCount)
        }, stub: \.stub, needsFallback: { _ in false })

    // MARK: The cluster

    /// Continues after a round trip to the other nodes.
    func askPeers(then next: @escaping () -> Void) {
        world.after(.nanoseconds(2 * world.world.latency())) { _ in resume(next) }
    }

    /// Gives the node's coordinator an input.
    func ask(_ input: (RequestID) -> CoordinatorInput, then next: @escaping (CoordinatorReply) -> Void) {
        guard isAlive else { return fail(OperationError("the process has ended")) }
        world.ask(
            node,
            .follow { reply in
                guard let reply else { return fail(OperationError("the node did not answer")) }
                resume { next(reply) }
            }, input)
    }

    func announce(_ records: [SubmissionRecord], then next: @escaping () -> Void) {
        ask({ .announce($0, id, Inventory(submissions: records)) }) { _ in next() }
    }

    func admit(_ entries: [Submission], then next: @escaping () -> Void) {
        guard !entries.isEmpty else { return next() }
        world.checker.noteSubmission(entries.count)
        ask({ .submit($0, entries) }) { reply in
            guard case .submitted(let admission) = reply, admission.refusal == nil, admission.unanswered == 0 else {
                return fail(OperationError("the jobs were not confirmed"))
            }
            next()
        }
    }

    func survey(then next: @escaping (SinkSurvey) -> Void) {
        askPeers {
            guard let survey = world.sinkSurvey(of: id, from: node) else {
                return fail(OperationError("batch removed"))
            }
            askPeers { next(survey) }
        }
    }

    /// The records of the batch in the shards that answer, and whether all have.
    func records(then next: @escaping ([Record], _ isWhole: Bool) -> Void) {
        askPeers {
            guard let answer = world.answer(about: id, from: node) else { return fail(OperationError("batch removed")) }
            askPeers { next(answer.records, answer.choice.unknown.isEmpty) }
        }
    }

    /// The results that these jobs have from second passes.
    func improvements(of records: [Record]) -> [JobKey: StoredResult] {
        let answering: [ClusterNode] = world.open.filter { world.isInReach($0, of: node) }
        var kept: [JobKey: StoredResult] = [:]
        for record in records where record.outcome == .done {
            let results: [StoredResult] = world.jobs.jobs.filter { $0.first == record.key }.flatMap { pass in
                answering.compactMap { try? $0.disk.result(pass.key) }
            }
            kept[record.key] = results.first { $0.digest == record.resultDigest }
        }
        return kept
    }

    // MARK: From the sink to the cluster

    /// Returns jobs to the results that their reruns have displaced.
    func restore(_ lines: [DisplacedLine], then next: @escaping () -> Void) {
        let entries: [Submission] = lines.map { line in
            var job: JobSpecification = line.latest.specification
            job.batch = id
            return SinkReconciler.restoration(
                of: line, as: (JobRegistry.key(id, job.source, job.pages), job),
                result: line.earlier.result.whole, keep: { _, _ in nil },
                damage: { _, _ in nil })
        }
        admit(entries, then: next)
    }

    /// Attaches what the sink has to some entries, after its journal has the new ones and their further parts are jobs.
    func adopt(_ entries: [Submission], then next: @escaping ([Submission]) -> Void) {
        guard !entries.isEmpty else { return next([]) }
        contents(isFresh: false) { contents in
            let adoptions: [Adoption] = entries.map {
                Adoption(
                    of: $0, contents.index.jobs(of: $0.specification.source),
                    earlier: contents.index.earlierLines(of: $0.specification.source), createdSeconds: 0,
                    formats: Self.formats)
            }
            let accepted: [SinkEntry] = adoptions.compactMap(\.acceptance).map(SinkEntry.init(journalling:))
            state { state in
                guard let state else { return fail(OperationError("batch removed")) }
                append(accepted, of: state.batch, to: contents.label) {
                    node.sinks.indexes[id.name]?.index.add(accepted)
                    world.checkAdoptions(adoptions.map(\.first), by: self)
                    admit(adoptions.flatMap(\.parts)) { next(adoptions.map(\.first)) }
                }
            }
        }
    }

    /// Returns the number of jobs that the cluster lacked.
    func restoreAbsent(_ index: SimulatedIndex, then next: @escaping (Int) -> Void) {
        records { records, isWhole in
            guard isWhole else { return fail(OperationError("some shards did not answer")) }
            let held: Set<JobKey> = Set(records.map(\.key))
            var count: Int = 0
            let wanted: [SourceReference] = index.sources.filter { source in
                let jobs: [SinkEntry] = index.jobs(of: source)
                let absent: Int = jobs.count {
                    !held.contains(JobRegistry.key(id, source, $0.record.specification.pages))
                }
                count += absent
                return absent > 0 || jobs.contains { $0.kind == .journalled }
            }
            restore(wanted, from: index) { next(count) }
        }
    }

    func compare(
        _ outcomes: [Outcome], with index: SimulatedIndex, adopts: Bool, then next: @escaping (SinkDifferences) -> Void
    ) {
        records { all, _ in
            let records: [Record] = all.filter { outcomes.isEmpty || outcomes.contains($0.outcome) }
            let differences: SinkDifferences = SinkReconciler.differences(of: records, states: index.jobs(of:))
            let sources: Set<SourceReference> = adopts ? Set(differences.behind) : []
            restore(index.sources.filter(sources.contains), from: index) { next(differences) }
        }
    }

    private func restore(_ sources: [SourceReference], from index: SimulatedIndex, then next: @escaping () -> Void) {
        let entries: [Submission] = sources.compactMap {
            Adoption.entry(restoring: index.jobs(of: $0), to: id, formats: Self.formats, origin: { $0 })
        }
        adopt(entries) { admit($0, then: next) }
    }
}

extension SinkEntry {
    init(journalling record: Record) { self.init(kind: .journalled, record: record, stub: nil) }
}
