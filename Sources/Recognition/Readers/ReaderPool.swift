// The process pool of a fallback engine that is a local program. Processes start on demand and exit when idle.
//
// Each process has its own thread, which starts it, sends it pages and stops it. All threads share one queue of pages.
//
//     (none) ──page──▶ starts ──▶ reads ──▶ idle ──page──▶ reads
//                        ▲          │         └──nothing for `idleTime`──▶ (none)
//                        └── died ──┘
//
// A process that dies is replaced, and the new one gets an empty page first. If it dies too, the engine is unusable and
// pages wait. Otherwise the original page is tried a second time.
//
// Invariant: every page is answered exactly once.

internal import ClusterModel
internal import SystemSupport
import WorkerPool

/// Runs the processes of one fallback engine and distributes pages among them.
///
/// `@unchecked Sendable`: all mutable state is accessed only between `lock` and `unlock` of `condition`.
final class ReaderPool: @unchecked Sendable {
    typealias Outcome = Result<PageReading, ReaderFailure>

    /// A queued or running request to read one page, with the continuation that waits for its outcome.
    private final class ReadRequest: @unchecked Sendable {
        let page: ReaderPage
        /// Set before it is queued.
        var answer: CheckedContinuation<Outcome, Never>?
        /// Raised when it is cancelled.
        let wake = WakeSignal()
        /// Guarded by the pool's lock.
        var isCancelled = false

        init(_ page: ReaderPage) { self.page = page }

        /// Inside the lock.
        func cancel() {
            isCancelled = true
            wake.raise()
        }
    }

    private let start: ReaderStart
    private let limit: Int
    private let pageTimeout: Duration
    private let emptyPage: String
    private let condition = MonotonicCondition()
    private var waiting: [ReadRequest] = []
    private var reading: [ReadRequest] = []
    private var threads = 0
    private var idle = 0
    private var isStopped = false

    /// - Parameter emptyPage: a file that the program may read, if possible `EmptyPage`.
    init(_ definition: ReaderDefinition, _ start: ReaderStart, emptyPage: String) {
        self.start = start
        limit = max(definition.parallelCount, 1)
        pageTimeout = definition.pageTimeout
        self.emptyPage = emptyPage
    }

    /// Reads a page as soon as a process is free for it. Ends early when its task is cancelled.
    func read(_ page: ReaderPage) async throws(ReaderFailure) -> PageReading {
        let readRequest = ReadRequest(page)
        let outcome = await withTaskCancellationHandler {
            await withCheckedContinuation { answer in
                readRequest.answer = answer
                enqueue(readRequest)
            }
        } onCancel: {
            cancel(readRequest)
        }
        return try outcome.get()
    }

    /// Sends an empty page, and throws if the program cannot read any page. An error about that page is an answer.
    func probe() async throws(ReaderFailure) {
        do {
            _ = try await read(ReaderPage(path: emptyPage))
        } catch {
            if error.needsProbe { throw ReaderFailure(error.kind, error.message, isOfReader: true) }
            if error.kind == .cancelled { throw error }
        }
    }

    /// Gives all pages back and ends all processes. Does not wait for them.
    func stop() {
        let rest = condition.withLock {
            isStopped = true
            for readRequest in reading { readRequest.cancel() }
            defer { waiting = [] }
            condition.broadcast()
            return waiting
        }
        for readRequest in rest { readRequest.answer?.resume(returning: .failure(.givenUp)) }
    }

    /// Queues a request, and wakes or starts a thread for it. Fails it at once if it was cancelled or the pool has
    /// stopped.
    private func enqueue(_ readRequest: ReadRequest) {
        let isRefused = condition.withLock {
            if isStopped || readRequest.isCancelled { return true }
            waiting.append(readRequest)
            if waiting.count > idle, threads < limit {
                threads += 1
                OSThread.start("reader") { self.work() }
            } else {
                condition.signal()
            }
            return false
        }
        if isRefused { readRequest.answer?.resume(returning: .failure(.givenUp)) }
    }

    private func cancel(_ readRequest: ReadRequest) {
        let waited: ReadRequest? = condition.withLock {
            readRequest.cancel()
            return waiting.firstIndex { $0 === readRequest }.map { waiting.remove(at: $0) }
        }
        waited?.answer?.resume(returning: .failure(.givenUp))
    }

    // MARK: A process's thread

    private func work() {
        var process: ReaderProcess?
        while let readRequest = next() {
            let outcome = Result { () throws(ReaderFailure) in try read(readRequest, &process) }
            condition.withLock { reading.removeAll { $0 === readRequest } }
            readRequest.answer?.resume(returning: outcome)
        }
        process?.bury()
    }

    /// The next page; nil when none has come for a while: then this thread counts no more.
    private func next() -> ReadRequest? {
        condition.lock()
        defer { condition.unlock() }
        let end = ContinuousClock.now + start.idleTime
        idle += 1
        defer { idle -= 1 }
        while waiting.isEmpty {
            if isStopped || !condition.wait(until: end), waiting.isEmpty {
                threads -= 1
                return nil
            }
        }
        reading.append(waiting.removeFirst())
        return reading.last
    }

    private func read(_ readRequest: ReadRequest, _ process: inout ReaderProcess?, isLast: Bool = false)
        throws(ReaderFailure) -> PageReading
    {
        let running = if let process { process } else { try ReaderProcess(start) }
        process = running
        do {
            let line: [UInt8] = try ask(running, readRequest.page, for: readRequest)
            return try ReaderProtocol.reading(line, number: running.requestCount)
        } catch {
            // These are proper answers of the program.
            guard error.kind != .busy, error.kind != .unreadable else { throw error }
            // Out of step with its answers, it cannot be asked again.
            process.take()?.bury()
            guard !isLast, error.kind == .crashed else { throw error }
        }
        // The second process finds out whether the first one died of the page.
        process = try startAgain(for: readRequest)
        return try read(readRequest, &process, isLast: true)
    }

    private func ask(_ process: ReaderProcess, _ page: ReaderPage, for readRequest: ReadRequest) throws(ReaderFailure)
        -> [UInt8]
    {
        try process.ask(page, within: pageTimeout, wake: readRequest.wake) {
            condition.withLock { readRequest.isCancelled }
        }
    }

    /// A process in place of one that died. Throws when it cannot read an empty page either.
    private func startAgain(for readRequest: ReadRequest) throws(ReaderFailure) -> ReaderProcess {
        let process = try ReaderProcess(start)
        do {
            _ = try ask(process, ReaderPage(path: emptyPage), for: readRequest)
            return process
        } catch {
            process.bury()
            guard error.kind != .cancelled else { throw error }
            throw .unusable("it does not start, or reads no page: \(error.message)")
        }
    }
}
