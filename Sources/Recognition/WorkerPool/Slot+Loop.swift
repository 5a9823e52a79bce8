// The slot's thread: keeps a worker ready and gives it one job after the other.

import ClusterModel
import Glibc
import Synchronization

extension Slot {
    func run() {
        var child: WorkerChild?
        var failedStarts = 0
        var history = StartHistory()
        var hasOptionalCodecs: Bool = false
        // Kept while a worker is replaced for its sake, so that it is not fetched again.
        var opened: (job: Assignment, source: OpenedSource)?
        if let startGate { awaitDemand(startGate) }
        while true {
            let kept = opened.take()
            guard let worker = child ?? startWorker(&failedStarts, &history, withCodecs: hasOptionalCodecs) else {
                if stopDeadline != nil { break }
                continue
            }
            child = worker
            if stopDeadline != nil { break }
            guard let assignment = shared.withLock({ $0.queue.first }) else {
                // A job that was recalled meanwhile must not keep its source while the slot waits.
                if kept != nil { continue }
                if !waitIdle(worker) { child = nil }
                continue
            }
            guard hasModels(worker, for: assignment.profile) else {
                bury(worker)
                child = nil
                continue
            }
            guard take(assignment) else { continue }
            let source: Result<OpenedSource, Failure> =
                if let kept, kept.job == assignment { .success(kept.source) } else { callbacks.openSource(assignment) }
            if !hasOptionalCodecs, case .success(let file) = source, file.mayNeedOptionalCodecs {
                (hasOptionalCodecs, opened) = (true, (assignment, file))
                putBack(assignment)
                bury(worker)
                child = nil
                continue
            }
            switch work(assignment, source: source, on: worker) {
            case .survived: failedStarts = 0
            case .ended: child = nil
            case .neverBegan:
                child = nil
                failedStarts += 1
                backOff(failedStarts, after: Failure(.workerCrashed, "a worker exited between two jobs"))
            }
            if let worker = child, recycle(worker) { child = nil }
        }
        if let child { bury(child) }
        let rest = shared.withLock { shared in
            shared.hasEnded = true
            shared.statistics.state = .stopped
            return exchange(&shared.queue, with: [])
        }
        for assignment in rest { callbacks.onOutcome(index, assignment, .returned, 0) }
    }

    /// False if a new worker would have optional models for a job that this one lacks.
    private func hasModels(_ worker: WorkerChild, for profile: Profile) -> Bool {
        (profile.models == .fast || worker.bestTessdata == configuration.bestTessdata())
            && (!profile.needsLineModel || worker.lineModel == configuration.lineModel())
    }

    /// Marks the next assignment as running. False when it has been recalled or the slot stops.
    private func take(_ assignment: Assignment) -> Bool {
        shared.withLock { shared in
            guard shared.stopDeadline == nil, shared.queue.first == assignment else { return false }
            shared.queue.removeFirst()
            shared.running = assignment
            shared.statistics.begin(assignment, at: Instant(nanoseconds: MonotonicClock.nanoseconds()))
            return true
        }
    }

    /// Undoes `take`. A job that was interrupted meanwhile is given back.
    func putBack(_ assignment: Assignment) {
        let isGivenBack = shared.withLock { shared in
            defer { shared.isInterrupted = false }
            shared.endJob()
            if !shared.isInterrupted { shared.queue.insert(assignment, at: 0) }
            return shared.isInterrupted
        }
        if isGivenBack { callbacks.onOutcome(index, assignment, .returned, 0) }
    }

    /// Waits for something to do; false when the worker ended meanwhile, which is nobody's fault.
    private func waitIdle(_ worker: WorkerChild) -> Bool {
        switch worker.wait(until: nil, wake: wake.descriptor) {
        case .woken:
            wake.clear()
            return true
        case .timeout: return true
        case .ended: buryIdle(worker)
        case .frame, .broken:
            bury(worker)
            let failure = Failure(.workerProtocol, "the worker sent an unexpected message")
            callbacks.onEvent(.died(slot: index, pid: worker.pid, job: nil, failure: failure))
        }
        return false
    }

    // MARK: Starting and ending workers

    /// A worker that is ready, or nil after one failed attempt and its pause, or when the slot stops.
    private func startWorker(_ failedStarts: inout Int, _ history: inout StartHistory, withCodecs: Bool) -> WorkerChild?
    {
        guard stopDeadline == nil else { return nil }
        let next = shared.withLock { shared in
            shared.statistics.state = .starting
            return shared.queue.first
        }
        let fastEngineOff = engineSwitch.offReason ?? history.reasonToSkipFastEngine
        let lineModel: LineModelLocation? = next?.profile.needsLineModel == true ? configuration.lineModel() : nil
        let isStandIn: Bool = lineModel != nil && history.lineModelFailed
        let hello = WorkerHello(
            parentPID: getpid(), tessdata: configuration.tessdata,
            bestTessdata: configuration.bestTessdata(), adaptedModels: configuration.adaptedModels,
            lineModel: isStandIn ? nil : lineModel?.directory, niceness: configuration.niceness,
            memoryLimitBytes: configuration.memoryLimitBytes,
            softDeadlineMs: UInt32(clamping: configuration.softDeadline.nanoseconds / 1_000_000),
            cpuLimitSeconds: UInt32(clamping: Int64(configuration.cpuLimit.inSeconds.rounded(.up))),
            limits: configuration.limits, sandbox: configuration.sandbox, fastEngineOff: fastEngineOff,
            language: next.flatMap { $0.profile.models == .fast ? $0.specification.language : nil },
            cachedSelfTests: configuration.cachedSelfTests(), loadsOptionalCodecs: withCodecs)
        let reason: Failure
        switch Result(catching: { () throws(Failure) in try WorkerChild(configuration, hello: hello) }) {
        case .failure(let failure): reason = failure
        case .success(let worker):
            (worker.bestTessdata, worker.lineModel, worker.isStandIn) = (hello.bestTessdata, lineModel, isStandIn)
            shared.withLock { $0.statistics.pid = worker.pid }
            switch awaitReady(worker) {
            case .success(let ready):
                if let record = ready.passedSelfTest { configuration.cacheSelfTest(record) }
                shared.withLock { shared in
                    shared.statistics.state = .idle
                    shared.starts += 1
                    shared.statistics.restarts = shared.starts - 1
                }
                callbacks.onEvent(
                    .started(slot: index, pid: worker.pid, sandbox: ready.sandbox, engine: ready.engine))
                if let reason = history.crash { turnOffFastEngine(because: reason) }
                history = StartHistory()
                return worker
            case .failure(let failure):
                // A damaged runtime must fail its jobs, not close the slot for all others.
                if hello.lineModel != nil {
                    history.lineModelFailed = true
                    return nil
                }
                reason = failure
                history.note(failure, triedFastEngine: fastEngineOff == nil)
            }
        }
        guard stopDeadline == nil else { return nil }
        failedStarts += 1
        backOff(failedStarts, after: reason)
        return nil
    }

    private func awaitReady(_ worker: WorkerChild) -> Result<WorkerReady, Failure> {
        let deadline = MonotonicClock.deadline(after: configuration.startDeadline)
        while true {
            switch worker.wait(until: deadline, wake: wake.descriptor) {
            case .frame(.ready(let ready)) where ready.protocolVersion == WorkerHello.protocolVersion:
                return .success(ready)
            case .woken:
                wake.clear()
                guard stopDeadline == nil else {
                    bury(worker)
                    return .failure(Failure(.interrupted, "the node stops"))
                }
            case .ended:
                let death = bury(worker, timeout: .seconds(2))
                return .failure(death.failure(insideFrame: worker.isInsideFrame))
            case .timeout:
                let death = bury(worker)
                return .failure(
                    Failure(
                        .timeout,
                        "the worker was not ready after \(configuration.startDeadline.inSeconds) s: \(death.lastWords)")
                )
            case .frame, .broken:
                bury(worker)
                return .failure(Failure(.workerProtocol, "the worker's first message was not a ready message"))
            }
        }
    }

    /// Tells of a failed start and pauses; a stop ends the pause.
    private func backOff(_ consecutive: Int, after failure: Failure) {
        let pause: Duration = (1..<min(consecutive, 32)).reduce(configuration.startBackoff) { pause, _ in
            min(pause * 2, configuration.startBackoffLimit)
        }
        shared.withLock { $0.statistics.state = .backingOff }
        startGate?.raise()
        callbacks.onEvent(
            .startFailed(slot: index, failure: failure, consecutive: consecutive, retryIn: pause))
        let end = MonotonicClock.deadline(after: pause)
        while stopDeadline == nil {
            let left = end - MonotonicClock.nanoseconds()
            guard left > 0 else { return }
            if !Descriptor.readable([wake.descriptor], within: left).isEmpty { wake.clear() }
        }
    }

    private func recycle(_ worker: WorkerChild) -> Bool {
        // Reading /proc costs as much as an instant job: every worker's memory is checked, but not after every job.
        let isDue = worker.isStandIn || worker.jobs >= configuration.recycleAfterJobs
        let rss = isDue || worker.jobs % 8 == 0 ? ProcessMetrics.rssBytes(of: worker.pid) : 0
        guard isDue || rss > configuration.recycleRSSBytes else { return false }
        callbacks.onEvent(.recycled(slot: index, pid: worker.pid, jobs: worker.jobs, rssBytes: rss))
        bury(worker)
        return true
    }

    /// Reaps and reports a worker that has ended without a job.
    func buryIdle(_ worker: WorkerChild) {
        let death: WorkerDeath = bury(worker, timeout: .seconds(2))
        callbacks.onEvent(.died(slot: index, pid: worker.pid, job: nil, failure: death.failure()))
    }

    /// Ends and reaps a worker. An idle one has nothing to lose, so that SIGKILL is the quickest clean end.
    @discardableResult
    func bury(_ worker: WorkerChild, timeout: Duration = .zero) -> WorkerDeath {
        shared.withLock { shared in
            // The processor time of a dead child would be missing between here and its reaping: that is a moment.
            shared.statistics.pid = nil
            shared.statistics.languages = []
        }
        let death = worker.child.bury(timeout: timeout)
        shared.withLock { $0.reapedCPUSeconds += death.cpuSeconds }
        return death
    }
}
