// One job on a worker: hand it over, watch its deadlines, take its answer or name its death.

import ClusterModel
import Glibc
import Synchronization

extension Slot {
    /// Whether a worker process survived a job and, if not, whether it had started the job.
    enum WorkerOutcome {
        case survived
        /// Buried; its job is answered.
        case ended
        /// Buried before it took the job, which is back at the head of the queue.
        case neverBegan
    }

    /// The other parts of the file may be of its earlier version, and together they would lack pages or repeat them.
    private static let changedFile = Failure(
        .sourceChanged, "the file has changed since it was submitted; submit it again")

    func work(
        _ assignment: Assignment, source: Result<OpenedSource, Failure>, on worker: WorkerChild
    ) -> WorkerOutcome {
        let began = MonotonicClock.nanoseconds()
        let file: OpenedSource
        switch source {
        case .failure(let failure):
            // A stop or an interruption ends the waiting for a source: nothing was tried.
            let isGivenBack = failure.code == .sourceUnreachable && (stopDeadline != nil || isInterrupted)
            finish(assignment, isGivenBack ? .returned : .failed(failure), began: began)
            return .survived
        case .success(let opened) where opened.hasChanged && assignment.specification.pages != .all:
            finish(assignment, .failed(Self.changedFile), began: began)
            return .survived
        case .success(let opened):
            if let answer = opened.answer {
                finish(assignment, .recognised(answer), began: began)
                return .survived
            }
            file = opened
        }
        let request = WorkerRequest(
            language: assignment.specification.language, profile: assignment.profile,
            pages: assignment.specification.pages, limits: configuration.limits, engine: engineUse(for: assignment),
            isRepeated: assignment.failures > 0, lostPages: lostPages(of: assignment),
            pictureSidePixels: assignment.profile.reader.flatMap { configuration.pictureSidePixels[$0] } ?? 0,
            existingOCR: file.existingOCR, terms: Companion.terms(in: assignment.specification.companion))
        worker.child.forgetErrors()
        let clock = PageClock(configuration, pid: worker.pid)
        // The worker gets its own copy of the descriptor, which `source` keeps open until then.
        let isSent = withExtendedLifetime(source) {
            worker.send(
                .job(request), descriptor: file.descriptor,
                by: MonotonicClock.deadline(after: configuration.hardDeadline))
        }
        guard isSent else {
            buryIdle(worker)
            putBack(assignment)
            return .neverBegan
        }
        let answer = withExtendedLifetime(source) {
            let first = awaitAnswer(
                worker, of: assignment, read: request.engine, image: file.descriptor, hasChanged: file.hasChanged,
                clock: clock)
            guard assignment.profile.reader != nil, case .answered(let outcome) = first else { return first }
            return complete(outcome, of: assignment, request, image: file.descriptor, on: worker)
        }
        switch answer {
        case .answered(let outcome):
            worker.jobs += 1
            finish(assignment, outcome, began: began)
            return .survived
        case .died(let failure, let page):
            callbacks.onEvent(.died(slot: index, pid: worker.pid, job: assignment.key, failure: failure))
            if !leaveOut(page, of: assignment, because: failure) {
                finish(assignment, .failed(failure), began: began)
            }
            return .ended
        case .cutOff(let outcome):
            bury(worker)
            finish(assignment, outcome, began: began)
            return .ended
        }
    }

    private enum Answer {
        case answered(WorkOutcome)
        /// At a page, counted from 1; 0 where none is to blame.
        case died(Failure, page: Int)
        /// The slot has to end the worker, which is not at fault: the job is refused, stopped or interrupted.
        case cutOff(WorkOutcome)
    }

    /// Lets the fallback engine read. A self-contained PDF is then made again by the worker, which alone parses the file.
    private func complete(
        _ first: WorkOutcome, of assignment: Assignment, _ given: WorkerRequest, image: CInt, on worker: WorkerChild
    ) -> Answer {
        let whole = callbacks.complete(assignment, first)
        // The digest covers the text of the pages, and not the readings that were rejected.
        guard assignment.profile.outputs.contains(.pdf), let (revised, pageCount) = whole.recognition,
            revised.digest != first.recognition?.result.digest
        else { return .answered(whole) }
        var request: WorkerRequest = given
        (request.revisedResult, request.existingOCR) = (revised.body, nil)
        // A worker that is gone shows as its end.
        _ = worker.send(
            .job(request), descriptor: image, by: MonotonicClock.deadline(after: configuration.hardDeadline))
        let clock = PageClock(configuration, pid: worker.pid)
        let answer = awaitAnswer(worker, of: assignment, read: .fast, image: image, hasChanged: false, clock: clock)
        guard let pageCount, case .answered(.recognised(let result)) = answer else { return answer }
        return .answered(.recognisedFirstPart(result, pageCount: pageCount))
    }

    /// Returns with the worker idle (`answered`), buried (`died`) or still at work (`cutOff`).
    private func awaitAnswer(
        _ worker: WorkerChild, of assignment: Assignment, read use: EngineUse, image: CInt, hasChanged: Bool,
        clock: PageClock
    ) -> Answer {
        // Read twice, a job tells of each page twice.
        let lastPage = configuration.limits.maximumPages * (use == .both ? 2 : 1)
        var clock = clock
        var pageCount: Int?
        var page: UInt32 = 0
        while true {
            if isInterrupted { return .cutOff(.returned) }
            let stop = stopDeadline
            switch worker.wait(until: min(clock.nextCheck, stop ?? .max), wake: wake.descriptor) {
            case .frame(.page(let number)):
                // Rising and bounded: a worker cannot prolong its life without end.
                guard number > page, number <= lastPage else {
                    return .died(nonsense(worker, "page \(number) after page \(page)"), page: 0)
                }
                page = number
                clock = PageClock(configuration, pid: worker.pid)
            case .frame(.pageCount(let count)):
                guard assignment.specification.pages == .all, page == 0, pageCount == nil,
                    PageSplit.isSplit(pageCount: Int(count)), count <= configuration.limits.maximumPages
                else { return .died(nonsense(worker, "\(count) pages where none were expected"), page: 0) }
                guard !hasChanged else { return .cutOff(.failed(Self.changedFile)) }
                pageCount = Int(count)
                callbacks.onPageCount(index, assignment, Int(count))
            case .frame(.languages(let names)): shared.withLock { $0.statistics.languages = names }
            case .frame(.engineDiffers(let detail)):
                callbacks.onDifference(assignment, image, detail)
                turnOffFastEngine(because: "it read a page of job \(assignment.key) differently")
            case .frame(.picture(let number, let bytes)) where assignment.profile.reader != nil:
                // Of the page that is being read, read twice or once.
                guard number >= 1, self.page(number) == self.page(page) else {
                    return .died(nonsense(worker, "a picture of page \(number) at page \(page)"), page: 0)
                }
                callbacks.onPicture(assignment, self.page(number), bytes)
            case .frame(.result(let result)):
                guard callbacks.validate(result) else { return .died(nonsense(worker, "a malformed result"), page: 0) }
                return .answered(
                    pageCount.map { .recognisedFirstPart(result, pageCount: $0) } ?? .recognised(result))
            case .frame(.failure(let failure)): return .answered(.failed(failure))
            case .frame(let frame): return .died(nonsense(worker, "an unexpected message (\(frame.kind))"), page: 0)
            case .broken(let error): return .died(nonsense(worker, error.text), page: 0)
            case .woken: wake.clear()
            case .ended:
                let insideFrame = worker.isInsideFrame
                return .died(
                    bury(worker, timeout: .seconds(2)).failure(insideFrame: insideFrame), page: self.page(page))
            case .timeout:
                if let stop, MonotonicClock.nanoseconds() >= stop { return .cutOff(.returned) }
                guard let failure = clock.verdict(on: page == 0 ? "the first page" : "page \(page)") else { continue }
                bury(worker)
                return .died(failure, page: self.page(page))
            }
        }
    }

    /// The page of the file that a worker has named: read twice, they are counted on.
    private func page(_ named: UInt32) -> Int {
        named == 0 ? 0 : (Int(named) - 1) % max(configuration.limits.maximumPages, 1) + 1
    }

    // MARK: Pages that workers die of

    private func lostPages(of assignment: Assignment) -> [LostPage] {
        shared.withLock { shared in
            if shared.lostPages?.job != assignment { shared.lostPages = nil }
            return shared.lostPages?.pages ?? []
        }
    }

    /// Puts a job back to the head of the queue, to be read without a page that its worker died of, if nothing else may help: the
    /// page took its time and no other node will try it, or the job has failed before. False where the job is to fail.
    private func leaveOut(_ page: Int, of assignment: Assignment, because failure: Failure) -> Bool {
        guard page > 0, assignment.failures > 0 || !failure.code.isTransient else { return false }
        guard !assignment.canRetryElsewhere || !failure.code.mayBeMachineFault else { return false }
        return shared.withLock { shared in
            let known = shared.lostPages?.job == assignment ? shared.lostPages?.pages ?? [] : []
            // A job has no more pages; a worker that dies of one which it was not to try does not tell the truth.
            guard known.count < Limits.unsplitPageCount, !known.contains(where: { $0.number == page }),
                !shared.isInterrupted
            else { return false }
            shared.lostPages = (assignment, known + [LostPage(number: page, failure: failure)])
            shared.endJob()
            shared.statistics.state = .idle
            shared.queue.insert(assignment, at: 0)
            return true
        }
    }

    /// Whose functions read a job. Chosen by its key, so that it does not depend on who runs it.
    private func engineUse(for assignment: Assignment) -> EngineUse {
        // A retry does not die of the same fault again. Attempts also count jobs that were only stolen or interrupted.
        guard engineSwitch.offReason == nil, assignment.failures % 2 == 0 else { return .library }
        let interval = configuration.comparedJobInterval
        return interval > 0 && assignment.key.bits.low % interval == 0 ? .both : .fast
    }

    func turnOffFastEngine(because reason: String) {
        if engineSwitch.turnOff(because: reason) { callbacks.onEvent(.fastEngineTurnedOff(because: reason)) }
    }

    /// Kills a worker whose words make no sense: its memory cannot be trusted any more.
    private func nonsense(_ worker: WorkerChild, _ what: String) -> Failure {
        bury(worker)
        return Failure(.workerProtocol, "the worker sent \(what)")
    }

    private func finish(_ assignment: Assignment, _ outcome: WorkOutcome, began: Int64) {
        shared.withLock { shared in
            shared.endJob()
            shared.isInterrupted = false
            shared.statistics.state = .idle
            if outcome != .returned { shared.statistics.jobsDone += 1 }
        }
        let milliseconds = Int((MonotonicClock.nanoseconds() - began) / 1_000_000)
        callbacks.onOutcome(index, assignment, outcome, milliseconds)
    }
}
