// Clients of a simulated cluster: they submit until they are told that all is safe, and change what they have submitted.

internal import ClusterModel
internal import Coordination

/// A number of files that somebody wants to have recognised.
final class SubmissionTask {
    let name: String
    let numbers: Range<Int>
    let language: String
    /// Another number is another content of the same files.
    let version: Int64
    /// How each job behaves when it runs, in the order of `numbers`.
    let behaviours: [Behaviour]
    let durations: [Duration]
    /// The batch of which these are recognised again, as far as they are done.
    let improves: BatchID?
    var batch: Batch?
    var isDone = false
    /// Whether it stands for a scan of a watch, which is started if none runs.
    var startsWatch: Bool = false

    init(
        name: String, numbers: Range<Int>, language: String, version: Int64, behaviours: [Behaviour],
        durations: [Duration], improves: BatchID? = nil
    ) {
        self.improves = improves
        self.name = name
        self.numbers = numbers
        self.language = language
        self.version = version
        self.behaviours = behaviours
        self.durations = durations
    }

    /// The same command, not yet run.
    var repeated: SubmissionTask {
        SubmissionTask(
            name: name, numbers: numbers, language: language, version: version, behaviours: behaviours,
            durations: durations, improves: improves)
    }
}

/// What clients are waiting for.
struct ClusterClient {
    enum Purpose {
        case open(SubmissionTask)
        case submit(SubmissionTask, [JobKey])
        /// Afterwards the name is used again.
        case remove(BatchID, then: SubmissionTask?)
        case change
        case prove
        /// Hears the reply, or nil if none comes.
        case follow((CoordinatorReply?) -> Void)
    }

    struct Pending {
        let purpose: Purpose
        let node: ClusterNode
        let life: Int
    }

    var pending: [RequestID: Pending] = [:]
    var nextRequest: UInt64 = 1
    /// The node through which all submissions go; nil for any that is not degraded.
    var gateway: ClusterNode?
    var tasks: [SubmissionTask] = []
    /// Batches whose jobs somebody has asked to be cancelled: those too that are submitted at the same time.
    var cancelled: Set<BatchID> = []
    /// Batches that somebody has asked to be removed.
    var removals: Set<BatchID> = []
    /// Those whose removal was confirmed, with the creations that it named.
    var removed: [BatchID: [BatchCreation]] = [:]
    /// The number of commands that have used a sink, and those that are running or waiting in each lane.
    var commandCount: Int = 0
    var lanes: [SinkLane: [() -> Void]] = [:]
    var sinkCommands: [SinkCommand] = []
    /// Why the latest verdict on a batch was not proved.
    var unprovedSinks: [BatchID: String] = [:]

    /// Submissions that nobody has confirmed yet.
    var openCount: Int { tasks.count { !$0.isDone } }
    /// Their jobs: two nodes may be offered one, each as its primary.
    var openJobCount: Int { tasks.reduce(0) { $0 + ($1.isDone ? 0 : $1.numbers.count) } }
}

extension ClusterWorld {
    /// How long a client waits for the reply to a request.
    private static let timeout = Duration.seconds(25)

    // MARK: Submitting

    func submit(_ task: SubmissionTask) {
        client.tasks.append(task)
        goOn(with: task)
    }

    /// Takes the next step of a submission through some node that can be talked to.
    private func goOn(with task: SubmissionTask) {
        guard !task.isDone else { return }
        if let first = task.improves, client.removals.contains(first) {
            // A client does not request a second pass of a batch that it has removed.
            task.isDone = true
            return
        }
        let open = client.gateway.map { [$0] } ?? open.filter { !$0.isDegraded }
        guard !open.isEmpty else { return after(.seconds(2)) { $0.goOn(with: task) } }
        let node = open[chance.number(below: open.count)]
        let draft: BatchDraft = draft(task.name, language: task.language, improves: task.improves)
        func retry() { goOn(with: task) }
        guard draft.sink == nil else { return submit(task, draft, through: node, retry: retry) }
        guard settings.writesToSinks, let first = task.improves else {
            return ask(node, .open(task)) { .openBatch($0, draft) }
        }
        SimulatedSinkShell(node, first, in: self) { [unowned self] _ in
            // `redo` exits with 2, and its user gives up if the batch cannot be used any more.
            task.isDone = isContested(first.name)
            after(.seconds(2)) { _ in retry() }
        }.catchUp { [unowned self] in ask(node, .open(task)) { .openBatch($0, draft) } }
    }

    private func submit(_ task: SubmissionTask, to batch: Batch, through node: ClusterNode) {
        let entries: [Submission] = entries(of: task, in: batch, through: node)
        if settings.startsWatches { watch(batch.id, task.numbers.lowerBound, through: node) }
        checker.noteSubmission(entries.count)
        ask(node, .submit(task, entries.map(\.key))) { .submit($0, entries) }
    }

    /// What a task submits to its batch.
    func entries(of task: SubmissionTask, in batch: Batch, through node: ClusterNode) -> [Submission] {
        task.batch = batch
        var entries: [Submission] = []
        for (position, number) in task.numbers.enumerated() {
            let key = JobRegistry.key(batch.id, number)
            let first = batch.improves.map { JobRegistry.key($0, number) }
            // Only a finished job can have a low-confidence result, and the node finds only those of nodes that it can
            // reach.
            if let first, task.improves != nil,
                !open.contains(where: { isInReach($0, of: node) && record(first, on: $0)?.outcome == .done })
            {
                continue
            }
            if first != nil, PageSplit.isSplit(pageCount: pageCount(of: number)) { continue }
            let specification = JobSpecification(
                batch: batch.id, source: source(number), language: task.language,
                priority: 0, fingerprint: SourceFingerprint(byteCount: 1, modifiedNanoseconds: task.version))
            register(
                SimulatedJob(
                    key: key, batch: batch.id, behaviour: task.behaviours[position], duration: task.durations[position],
                    language: task.language, first: first,
                    mayBeGone: client.removals.contains(batch.id)
                        || batch.improves.map(client.removals.contains) ?? false),
                specification.source)
            noteAgain(key)
            entries.append(Submission(key: key, specification: specification))
        }
        return entries
    }

    /// Whether a node can ask another one now.
    func isInReach(_ other: ClusterNode, of node: ClusterNode) -> Bool {
        other === node || node.core?.placement.alive.contains(other.id) == true && isOpen(node, other) && !other.isDeaf
    }

    /// After a random delay, requests second passes of the batch's finished jobs: in the same language, in another one,
    /// in both or in neither.
    private func requestSecondPasses(_ task: SubmissionTask, of batch: Batch) {
        for language in [task.language, "frk"] where chance.happens(0.7) {
            after(chance.uniform(.seconds(1), .seconds(20))) { world in
                world.submit(
                    SubmissionTask(
                        name: "\(task.name).redo-\(language)", numbers: task.numbers, language: language,
                        version: task.version, behaviours: task.behaviours.map { _ in .succeeds },
                        durations: task.durations, improves: batch.id))
            }
        }
    }

    /// Submitted again while all who have it are away, a job is new to those who are there.
    private func noteAgain(_ key: JobKey) {
        guard let job = jobs[key], !job.opened.isEmpty, !open.contains(where: { record(key, on: $0) != nil }) else {
            return
        }
        checker.allowDuplicates(1)
    }

    /// Begins a watch for the batch; now and then stops those that it has, or takes one over.
    func watch(_ batch: BatchID, _ number: Int, through node: ClusterNode) {
        let id = WatchID(Bits128(high: UInt64(number % 5) &* 0x9E37_79B9_7F4A_7C15, low: UInt64(batch.generation)))
        let source = number % 2 == 0 ? "/scans/\(number % 5)" : "s3://scans/\(number % 5)"
        let known = node.core?.watches.first { $0.id == id }
        if number % 3 == 2 {
            ask(node, .change) { .stopWatches($0, .batch(batch)) }
        } else if number % 3 == 1, let known {
            take(.claimWatch(known, FolderIdentity(number: UInt64(number), madeNanoseconds: 0)), by: node)
        } else {
            let wanted = Watch(
                id: id, batch: known?.batch ?? batch, source: known?.source ?? SourceReference(path: source),
                language: "deu", priority: number % 1_000, origin: node.id, writer: node.id, createdSeconds: 0)
            ask(node, .change) { .startWatches($0, [wanted]) }
        }
    }

    // MARK: Changing

    func operate(_ operation: Operation, through node: ClusterNode) {
        guard !settings.writesToSinks else { return operate(operation, withSinksOf: node) { _ in } }
        expect(operation)
        ask(node, .change) { .operate($0, operation) }
    }

    /// Tells the checkers what a job command may do.
    func expect(_ operation: Operation) {
        switch operation.kind {
        case .cancel, .dismiss:
            if case .batch(let id) = operation.selection { client.cancelled.insert(id) }
            jobs.editAll { job in
                if Self.selects(operation.selection, job) { job.mayBeCancelled = true }
            }
        // What is pending again may run on both sides of a cut.
        case .retry, .relabel: checker.noteSubmission(jobs.jobs.count { Self.selects(operation.selection, $0) })
        }
    }

    private static func selects(_ selection: Operation.Selection, _ job: SimulatedJob) -> Bool {
        switch selection {
        case .allBatches: true
        case .batch(let id): job.batch == id
        case .jobs(let keys): keys.contains(job.key)
        }
    }

    func remove(_ batch: BatchID, through node: ClusterNode, then next: SubmissionTask?) {
        // The node removes the latest one of that name that it knows.
        let named = client.tasks.compactMap(\.batch?.id).filter { $0.name == batch.name }
        client.removals.formUnion(named + [batch])
        // Its second passes go with it, as far as the node knows of them; also what was submitted to them by their names.
        let passes = disks.flatMap(batches).filter { $0.improves.map(client.removals.contains) == true }.map(\.id)
        let gone = client.removals.union(passes)
        jobs.editAll { [jobs] job in
            let first = job.first.flatMap { jobs[$0] }?.batch
            if gone.contains(job.batch) || first.map(gone.contains) == true { job.mayBeGone = true }
        }
        ask(node, .remove(batch, then: next)) { .removeBatch($0, batch.name) }
    }

    func pauseCluster(_ isPaused: Bool, through node: ClusterNode) {
        ask(node, .change) { .setClusterPaused($0, isPaused) }
    }

    /// Somebody asks whether a machine may go.
    func prove(_ node: ClusterNode) { ask(node, .prove) { .prove($0) } }

    func pauseNode(_ isPaused: Bool, _ node: ClusterNode) {
        ask(node, .change) { isPaused ? .pause($0) : .resume($0) }
    }

    // MARK: Asking and hearing

    func ask(
        _ node: ClusterNode, _ purpose: ClusterClient.Purpose, _ input: (RequestID) -> CoordinatorInput
    ) {
        let request = RequestID(client.nextRequest)
        client.nextRequest += 1
        client.pending[request] = ClusterClient.Pending(purpose: purpose, node: node, life: node.life)
        take(input(request), by: node)
        after(Self.timeout) { world in
            // No answer: the node has ended, or was cut off. Submitting again is safe.
            guard let left = world.client.pending.removeValue(forKey: request) else { return }
            switch left.purpose {
            case .open(let task), .submit(let task, _): world.goOn(with: task)
            case .follow(let next): next(nil)
            case .remove, .change, .prove: break
            }
        }
    }

    func hear(_ reply: CoordinatorReply, to request: RequestID) {
        guard let asked = client.pending.removeValue(forKey: request) else { return }
        switch (asked.purpose, reply) {
        case (.follow(let next), _): next(reply)
        case (.open(let task), .batch(.opened(let batch, _))): submit(task, to: batch, through: asked.node)
        // That of a batch whose name was used again; its end was asked of a node that did not know of this one.
        case (.open(let task), .batch(.passDiffers)): task.isDone = true
        case (.open, .batch(let opening)): violate(.reply, "a batch was not opened: \(opening)")
        case (.submit(let task, let keys), .submitted(let admission)): hear(admission, of: task, keys, asked.node)
        case (.remove(let batch, let next), .done):
            // A node that knew of nobody else may take it with it; one that did not know this generation of the name
            // has removed an older one.
            let tombstone = batches(of: asked.node).first { $0.id == batch && $0.isRemoved }
            if let tombstone, (asked.node.core?.placement.alive.count ?? 0) > 1 {
                client.removed[batch] = tombstone.allCreations
            }
            if let next { submit(next) }
        case (.prove, .proof(let proof)): hear(proof, of: asked.node)
        case (.remove, .refused), (.change, _): break
        default: violate(.reply, "\(asked.node.name) answered something else than it was asked")
        }
    }

    private func hear(_ admission: Admission, of task: SubmissionTask, _ keys: [JobKey], _ node: ClusterNode) {
        guard accept(admission, of: keys, node) else { return after(.seconds(1)) { $0.goOn(with: task) } }
        if settings.writesToSinks, let first = task.improves, admission.new + admission.changed > 0 {
            SimulatedSinkShell(node, first, in: self) { _ in }.reopenSink {}
        }
        finishSubmission(task)
    }

    /// Takes the promises of an admission. Returns false if the batch was removed, or a part of the cluster did not answer.
    func accept(_ admission: Admission, of keys: [JobKey], _ node: ClusterNode) -> Bool {
        let counted = admission.new + admission.known + admission.changed
        if admission.refusal == nil, counted + admission.unanswered != keys.count {
            violate(.reply, "\(node.name) was given \(keys.count) jobs and answered for \(counted)")
        }
        guard admission.refusal == nil, admission.unanswered == 0 else { return false }
        for key in keys { promise(key, copies: admission.copies, by: node) }
        return true
    }

    func finishSubmission(_ task: SubmissionTask) {
        task.isDone = true
        if settings.makesCorrections, let batch = task.batch, batch.improves == nil {
            requestCorrections(task, of: batch)
        }
        if settings.requestsSecondPasses, let batch = task.batch, batch.improves == nil {
            requestSecondPasses(task, of: batch)
        }
    }
}
