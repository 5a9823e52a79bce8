// What the users of a simulated cluster do with batches that have a sink: they submit, change jobs and wait, and follow
// the advice of a command that fails.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// A `submit` command to a batch with a sink, which can be repeated.
struct SinkCommand {
    let name: String
    /// `SubmissionRecord.id`.
    let id: UInt64
    let repeatIt: () -> Void
}

extension ClusterWorld {
    /// How long a command may take in a cluster without faults.
    static let commandBound: Duration = .seconds(120)

    /// The live batches with a sink that a node knows.
    func sinkBatches(of node: ClusterNode) -> [Batch] { batches(of: node).filter { $0.sink != nil && !$0.isRemoved } }

    // MARK: Submitting

    /// One run of a submission. `retry` is called if it fails.
    func submit(_ task: SubmissionTask, _ draft: BatchDraft, through node: ClusterNode, retry: @escaping () -> Void) {
        let id: UInt64 = UInt64(task.numbers.lowerBound) + 1
        remember(SinkCommand(name: task.name, id: id) { [unowned self] in submit(task.repeated) })
        SimulatedSinkShell(node, BatchID(name: task.name), in: self) { [unowned self] error in
            trace(node, "submission \(id) to \(task.name) has failed: \(error)")
            if (error as? OperationError)?.code == "sink-taken" { deleteRemovedResults(of: task.name, known: node) }
            // The user supplies the model at first, and afterwards only if somebody has damaged the sink.
            if (error as? OperationError)?.code == "model-missing",
                checker.confirmed.isEmpty || store[task.name].damageCount > 0
            {
                node.models.formUnion(AdaptedModel.all(in: draft.language))
            }
            after(.seconds(1)) { _ in retry() }
        }.openBatch(draft) { [unowned self] shell, batch in
            // A second pass has the name, so `submit` refuses with `sink-differs`.
            guard batch.sink != nil else { return task.isDone = true }
            let entries: [Submission] = entries(of: task, in: batch, through: node)
            let command: String = task.startsWatch ? SubmissionRecord.watchCommand : ""
            var record: SubmissionRecord = shell.nextRun(of: id, command: command)
            func finish() {
                record.state = .finished
                shell.announce([record]) { [unowned self] in
                    confirm(task.numbers, of: record, in: batch.id)
                    finishSubmission(task)
                }
            }
            func admit() {
                shell.adopt(entries) { [unowned self] adopted in
                    checker.noteSubmission(adopted.count)
                    shell.ask({ .submit($0, adopted) }) { [unowned self] reply in
                        guard case .submitted(let admission) = reply, accept(admission, of: adopted.map(\.key), node)
                        else { return shell.fail(OperationError("the jobs were not confirmed")) }
                        finish()
                    }
                }
            }
            let isNewWatch: Bool = task.startsWatch && !shell.watches.contains(where: \.isRunning)
            if isNewWatch || settings.startsWatches {
                watch(batch.id, isNewWatch ? 0 : task.numbers.lowerBound, through: node)
            }
            shell.announce([record]) { isNewWatch ? shell.reopenSink(then: admit) : shell.openSink(then: admit) }
        }
    }

    /// Notes the latest form of a command.
    func remember(_ command: SinkCommand) {
        client.sinkCommands.removeAll { $0.name == command.name && $0.id == command.id }
        client.sinkCommands.append(command)
    }

    private func deleteRemovedResults(of name: String, known node: ClusterNode) {
        store[name].deleteSegments(of: removedIdentities(of: name, at: node))
    }

    /// The identities of the batches of one name that a node knows to be removed.
    func removedIdentities(of name: String, at node: ClusterNode) -> Set<String> {
        Set(batches(of: node).filter { $0.isRemoved && $0.id.name == name }.flatMap(\.allCreations).map(\.identity))
    }

    // MARK: Job commands

    /// Runs a job command between catching up with the sinks and recording it there.
    ///
    /// - Parameter end: gets whether the command exits with 0.
    func operate(_ operation: Operation, withSinksOf node: ClusterNode, then end: @escaping (Bool) -> Void) {
        let ids: [BatchID] = sinkBatches(of: node).map(\.id).filter {
            operation.selection == .allBatches || operation.selection == .batch($0)
        }
        var isRecorded: Bool = true
        let command = SimulatedSinkShell(node, BatchID(name: "all"), in: self) { _ in end(false) }
        func each(
            _ ids: ArraySlice<BatchID>, _ step: @escaping (SimulatedSinkShell, @escaping () -> Void) -> Void,
            then next: @escaping () -> Void
        ) {
            guard let id = ids.first else { return next() }
            var shell: SimulatedSinkShell = command.catching { _ in
                isRecorded = false
                each(ids.dropFirst(), step, then: next)
            }
            shell.id = id
            step(shell) { each(ids.dropFirst(), step, then: next) }
        }
        each(ids[...], { $0.catchUp(then: $1) }) { [unowned self] in
            guard isRecorded || operation.kind == .cancel else { return end(false) }
            expect(operation)
            command.ask({ .operate($0, operation) }) { _ in
                each(ids[...], { $0.journalJobCommands(then: $1) }) { end(isRecorded) }
            }
        }
    }

    // MARK: Waiting

    /// One poll of `wait`, `status --why` or `drain --cluster`. A verdict that is proved goes to the oracle.
    ///
    /// - Parameter end: gets nil if the node cannot tell.
    func verdict(on id: BatchID, _ check: SinkCheck, from node: ClusterNode, then end: @escaping (Verdict?) -> Void) {
        let shell = SimulatedSinkShell(node, id, in: self) { _ in end(nil) }
        let question = SinkQuestion(check, by: shell)
        shell.survey { [unowned self] survey in
            var claim: BatchClaim = survey.work
            guard Verdict(claim).isProved(apartFrom: .sink) else { return end(Verdict(claim)) }
            shell.check(check, after: survey) { [unowned self] finding in
                claim.sink = finding
                if Verdict(claim).isProved {
                    checkProved(question, survey)
                    pass(.proof, at: id.name)
                    releaseWrites(at: id.name)
                }
                end(Verdict(claim))
            }
        }
    }

    /// Has somebody ask about some batch every few seconds, until the faults of the store end.
    func keepAsking() {
        guard store.faultShare > 0 else { return }
        after(chance.uniform(.milliseconds(200), .seconds(4))) { world in
            world.keepAsking()
            guard let node = world.chance.pick(world.open), let batch = world.chance.pick(world.sinkBatches(of: node)),
                let check = world.chance.pick([SinkCheck.close, .close, .inspect, .forecast])
            else { return }
            world.verdict(on: batch.id, check, from: node) { _ in }
        }
    }

    /// Runs the world until a command has ended. Returns nil if it does not.
    func finish<Value>(_ command: (@escaping (Value) -> Void) -> Void) -> Value? {
        var value: Value?
        command { value = $0 }
        _ = world.run(within: Self.commandBound, every: .milliseconds(50)) { _ in value != nil }
        return value
    }

    /// Has the verdict on every sink of a cluster at rest. Returns whether all are proved, and it is still at rest.
    ///
    /// - Parameter followsAdvice: false leaves the batches alone that need an operator.
    func closeSinks(followsAdvice: Bool = true) -> Bool {
        guard settings.writesToSinks, let node = chance.pick(open) else { return true }
        var isProved: Bool = true
        for batch in sinkBatches(of: node) where !isContested(batch.id.name) {
            let changeCount: Int = store[batch.id.name].authors.count
            let hadHeldWrites: Bool = store.heldWrites[batch.id.name] != nil
            guard let verdict = finish({ self.verdict(on: batch.id, .close, from: node, then: $0) }) ?? nil else {
                return false
            }
            client.unprovedSinks[batch.id] = verdict.isProved ? nil : verdict.reason
            if !followsAdvice, !verdict.isProved, lacksParts(batch.id, at: node) { continue }
            if verdict.unproved.contains(where: \.finding.isFinal) || hasAbandonedRun(batch.id, at: node) {
                guard followsAdvice, followAdvice(on: verdict, batch.id, node) else { continue }
            }
            // Only an undisturbed proof shows that the sink stays closed.
            if !verdict.isProved || hadHeldWrites || store[batch.id.name].authors.count > changeCount {
                isProved = false
            }
        }
        return isProved && store.lateCount == 0 && reasonNotQuiescent(awaitsDelivery: followsAdvice) == nil
    }

    /// A client that is killed leaves its record open. The real node marks it as interrupted.
    func hasAbandonedRun(_ id: BatchID, at node: ClusterNode) -> Bool {
        client.openCount == 0
            && (try? node.disk.inventory(of: id))?.submissions.values.contains(where: \.isUnfinished) == true
    }

    /// Accepts the loss, or repeats the submissions, that a verdict asks for. Returns false if none can help.
    @discardableResult
    func followAdvice(on verdict: Verdict, _ id: BatchID, _ node: ClusterNode) -> Bool {
        let records: [UInt64: SubmissionRecord] = (try? node.disk.inventory(of: id))?.submissions ?? [:]
        let isDamaged: Bool = verdict[.sink].isFinal
        if isDamaged, store[id.name].damageCount == 0 {
            violate(.sink, "nothing has damaged the sink of \(id), and \(verdict.reason)")
            return false
        }
        if verdict[.sink].detail.contains("cold storage") { return store[id.name].restoreArchived() }
        if verdict[.sink].detail.contains("batch accept") {
            SimulatedSinkShell(node, id, in: self) { _ in }.check(.accept, isForPeer: true) { _ in }
            return true
        }
        let commands: [SinkCommand] = client.sinkCommands.filter {
            $0.name == id.name && records[$0.id].map { $0.isUnfinished || isDamaged } == true
        }
        for command in commands { command.repeatIt() }
        return !commands.isEmpty
    }
}
