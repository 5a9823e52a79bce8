// Slots of simulated nodes: what `WorkerPool` does with the effects of a coordinator.

internal import ClusterModel
internal import Coordination

extension ClusterWorld {
    /// A worker ends what takes longer.
    private static let longestRun = Duration.seconds(60)

    /// One of seven files is split, in worlds with sinks.
    func pageCount(of number: Int) -> Int {
        settings.writesToSinks && number % 7 == 1 ? Limits.unsplitPageCount + 2 : 1
    }

    /// Adds a submitted job to the registry, with the further parts of its file.
    func register(_ job: SimulatedJob, _ source: SourceReference) {
        var job: SimulatedJob = job
        let count: Int = JobRegistry.number(of: source).map(pageCount) ?? 1
        if PageSplit.isSplit(pageCount: count) { job.filePageCount = count }
        let keys: [JobKey] = PageSplit.furtherParts(pageCount: count).map { JobRegistry.key(job.batch, source, $0) }
        let parts: [SimulatedJob] = keys.map {
            SimulatedJob(
                key: $0, batch: job.batch, behaviour: .succeeds, duration: job.duration, language: job.language,
                mayBeGone: job.mayBeGone)
        }
        for job in [job] + parts {
            jobs.add(job, key: job.key)
            if client.cancelled.contains(job.batch) { jobs.edit(job.key) { $0.mayBeCancelled = true } }
        }
        checker.noteSubmission(parts.count)
    }

    func run(_ assignment: Assignment, in slot: SlotIndex, of node: ClusterNode) {
        guard node.slots.indices.contains(slot.rawValue) else {
            return violate(.slot, "\(node.name) gave work to slot \(slot.rawValue), which it has not")
        }
        checkAssignment(assignment, of: node)
        node.slots[slot.rawValue].waiting.append(assignment)
        if node.slots[slot.rawValue].running == nil { startNext(slot.rawValue, of: node) }
    }

    private func startNext(_ slot: Int, of node: ClusterNode) {
        guard !node.slots[slot].waiting.isEmpty else { return }
        let assignment = node.slots[slot].waiting.removeFirst()
        node.slots[slot].running = assignment
        node.slots[slot].run += 1
        let run = node.slots[slot].run
        let life = node.life
        guard let job = jobs[assignment.key] else {
            return violate(.slot, "\(node.name) runs a job that nobody has submitted")
        }
        jobs.edit(assignment.key) { $0.starts += 1 }
        var duration = min(job.duration * node.slowness, Self.longestRun)
        let ending = ending(of: job, in: assignment.specification.language, at: node)
        if ending != .result { duration = duration * chance.fraction() + .milliseconds(1) }
        if ending == .result, let pageCount = job.filePageCount {
            take(.counted(assignment, pageCount: pageCount), by: node)
        }
        after(duration) { $0.workEnds(node, life, slot, run, ending) }
    }

    private enum Ending: Hashable {
        case result, death, machineFault
        case failure(Failure)
    }

    private func ending(of job: SimulatedJob, in language: String, at node: ClusterNode) -> Ending {
        let transient = Ending.failure(Failure(.workerKilled, "signal 9"))
        if node.needsModels, node.models.isEmpty { violate(.sink, "\(node.name) runs a job without its model") }
        if node.isBroken { return .machineFault }
        if let failure = node.jobFailure { return .failure(failure) }
        if node.lacked.contains(language) { return .failure(Failure(.languageUnavailable, language)) }
        if node.sourcesReturn > now { return .failure(Failure(.sourceUnreachable, "nobody has it")) }
        switch job.behaviour {
        case .failsPermanently: return .failure(Failure(.undecodable, "not an image"))
        case .fails: return transient
        case .failsAtFirst(let count) where job.transientFailures < count: return transient
        case .killsNode: return .death
        case .killsNodeAtFirst(let count) where job.interruptions < count: return .death
        case .succeeds, .failsAtFirst, .killsNodeAtFirst:
            return chance.happens(node.workerDeaths) ? transient : .result
        }
    }

    private func workEnds(_ node: ClusterNode, _ life: Int, _ slot: Int, _ run: Int, _ ending: Ending) {
        guard node.life == life, node.slots[slot].run == run, let assignment = node.slots[slot].running else { return }
        switch ending {
        case .death:
            trace(node, "killed by \(ClusterText.text(assignment.key))")
            crash(node)
            // Somebody starts it again before long.
            return after(chance.uniform(.seconds(1), .seconds(5))) { $0.restart(node) }
        case .machineFault where settings.sabotage.contains(.blameJobs):
            end(slot, of: node, .failed(Failure(.workerCrashed, "the models do not load")))
        case .machineFault:
            // The shell's test page fails too, so the language counts as missing here.
            if node.isBroken, !node.lacked.contains(assignment.specification.language) {
                node.lacked.insert(assignment.specification.language)
                node.lackedSince = now
            }
            end(slot, of: node, .returned)
        case .failure(let failure):
            if failure.detail == Degradation.failureDetail {
                jobs.edit(assignment.key) { $0.hasMetFailingMachine = true }
            }
            if !failure.code.maySucceedElsewhere { jobs.edit(assignment.key) { $0.transientFailures += 1 } }
            end(slot, of: node, .failed(failure))
        case .result:
            let pageCount: Int? = jobs[assignment.key]?.filePageCount
            let result = JobRegistry.result(
                assignment.key, language: assignment.specification.language, engine: node.engine,
                filePageCount: pageCount)
            end(slot, of: node, pageCount.map { .recognisedFirstPart(result, pageCount: $0) } ?? .recognised(result))
        }
    }

    private func end(_ slot: Int, of node: ClusterNode, _ outcome: WorkOutcome) {
        guard let assignment = node.slots[slot].running else { return }
        node.slots[slot].running = nil
        take(.finished(SlotIndex(slot), assignment, outcome), by: node)
        startNext(slot, of: node)
    }

    /// Gives the last assignment that has not begun back, if there is one.
    func recall(_ slot: SlotIndex, of node: ClusterNode) {
        guard let assignment = node.slots[slot.rawValue].waiting.popLast() else { return }
        take(.finished(slot, assignment, .returned), by: node)
    }

    /// Stops what runs and gives it back.
    func interrupt(_ slot: SlotIndex, of node: ClusterNode) {
        guard node.slots[slot.rawValue].running != nil else { return }
        node.slots[slot.rawValue].run += 1
        end(slot.rawValue, of: node, .returned)
    }

    /// What runs or waits in slots at a node.
    func assignmentCount(_ node: ClusterNode) -> Int {
        node.slots.reduce(0) { $0 + $1.waiting.count + ($1.running == nil ? 0 : 1) }
    }
}
