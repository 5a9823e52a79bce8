// Starts the procedures of `SinkLifecycle` for simulated submissions, job commands and verdicts, as `BatchSinks` does.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// Work of one process on one batch that runs in sequence, as with `SharedRuns`.
struct SinkLane: Hashable {
    enum Kind { case openings, checks, peerChecks }

    let node: Int
    let life: Int
    let batch: BatchID
    let kind: Kind
}

extension SimulatedSinkShell {
    /// Runs a procedure after the earlier ones of its kind.
    private func run<Outcome>(
        in kind: SinkLane.Kind, _ make: @escaping (SinkLifecycle) -> SinkProcedure<Outcome>,
        then next: @escaping (Outcome) -> Void
    ) {
        let lane = SinkLane(node: node.index, life: node.life, batch: id, kind: kind)
        func leave() {
            world.client.lanes[lane]?.removeFirst()
            if let waiting = world.client.lanes[lane]?.first { world.after(.zero) { _ in waiting() } }
        }
        let shell: SimulatedSinkShell = catching { error in
            leave()
            fail(error)
        }
        let start: () -> Void = {
            shell.run(make) { outcome in
                leave()
                next(outcome)
            }
        }
        world.client.lanes[lane, default: []].append(start)
        if world.client.lanes[lane]?.count == 1 { start() }
    }

    // MARK: Submitting

    /// Prepares the sink for a submission, and finds or creates the batch. The shell that `next` gets is that batch's.
    func openBatch(_ draft: BatchDraft, then next: @escaping (SimulatedSinkShell, Batch) -> Void) {
        func open() {
            ask({ .openBatch($0, draft) }) { reply in
                guard case .batch(.opened(let batch, _)) = reply else { return fail(OperationError("\(reply)")) }
                var shell: SimulatedSinkShell = self
                shell.id = batch.id
                next(shell, batch)
            }
        }
        guard let existing = world.batches(of: node).last(where: { $0.id.name == draft.name && !$0.isRemoved }) else {
            let models = AdaptedModel.all(in: draft.language)
            return acquire(models) {
                run({ $0.begin(draft, removed: removed, isDryRun: false) }) {
                    models.isEmpty ? open() : run({ $0.keep(models) }, then: open)
                }
            }
        }
        guard existing.sink != nil else { return open() }
        var shell: SimulatedSinkShell = self
        shell.id = existing.id
        shell.run({ $0.rejoin(isDryRun: false) }) { label in
            contents(isFresh: false) { known in
                guard !known.isOf(label) else { return open() }
                contents(isFresh: true) { _ in open() }
            }
        }
    }

    /// The record of the next run of a submission.
    func nextRun(of submission: UInt64, kind: SubmissionRecord.Kind = .client, command: String = "") -> SubmissionRecord
    {
        let known: SubmissionRecord? = (try? node.disk.inventory(of: id))?.submissions[submission]
        return SubmissionRecord(
            id: submission, run: (known?.run ?? 0) + 1, kind: kind, owner: node.id, boot: node.member.boot,
            command: command)
    }

    func openSink(then next: @escaping () -> Void) {
        state { state in
            guard let state, state.batch.sink != nil, !state.isOpened else { return next() }
            run(in: .openings, { $0.open() }, then: next)
        }
    }

    /// Opens the sink of a batch that has got work without a new submission.
    func reopenSink(then next: @escaping () -> Void) {
        func announceReopening(then next: @escaping () -> Void) {
            var record: SubmissionRecord = nextRun(of: SinkLifecycle.reopeningID, kind: .repair)
            record.state = .accepted
            announce([record], then: next)
        }
        node.sinks.memories[id]?.opened = nil
        catching { error in announceReopening { fail(error) } }.openSink { announceReopening(then: next) }
    }

    // MARK: Job commands

    func catchUp(isForCommand: Bool = true, then next: @escaping () -> Void) {
        run({ $0.catchUp(isForCommand: isForCommand) }, then: next)
    }

    /// Adds the effect of `cancel`, `retry` or `relabel` to the journal.
    func journalJobCommands(then next: @escaping () -> Void) {
        records { records, _ in
            let commanded: [Record] = records.filter(SinkReconciler.isCommanded)
            guard !commanded.isEmpty, let batch = world.batches(of: node).first(where: { $0.id == id }) else {
                return next()
            }
            func write() {
                label { append(commanded.map(SinkEntry.init(journalling:)), of: batch, to: $0, then: next) }
            }
            if commanded.contains(where: { $0.outcome == .pending }) { reopenSink(then: write) } else { write() }
        }
    }

    // MARK: Checking

    /// Never calls `fail`: what fails is unknown.
    func check(
        _ check: SinkCheck, after survey: SinkSurvey? = nil, isForPeer: Bool = false,
        then next: @escaping (Finding) -> Void
    ) {
        func end(_ finding: Finding) {
            world.trace(node, "check \(check) of \(id): \(finding.state), \(finding.detail)")
            next(finding)
        }
        func make(_ lifecycle: SinkLifecycle) -> SinkProcedure<Finding> {
            lifecycle.check(check, after: survey, mayDelegate: !isForPeer && check != .background)
        }
        let shell: SimulatedSinkShell = catching { end(.unknown("\($0)")) }
        guard check != .locate else { return shell.run(make, then: end) }
        shell.run(in: isForPeer ? .peerChecks : .checks, make, then: end)
    }
}
