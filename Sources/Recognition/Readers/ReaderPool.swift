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
        let answer: CheckedContinuation<Outcome, Never>
        /// Raised when it is cancelled.
        let wake = WakeSignal()
        /// Guarded by the pool's lock.
        var isCancelled = false

        init(_ page: ReaderPage, _ answer: CheckedContinuation<Outcome, Never>) {
            self.page = page
            self.answer = answer
        }
    }

    /// Loading models takes longer than any page.
    private static let startTime = Duration.seconds(120)

    private let start: ReaderStart
    private let limit: Int
    private let pageTimeout: Duration
    private let emptyPage: String
    private let condition = MonotonicCondition()
    private var waiting: [(id: UInt64, readRequest: ReadRequest)] = []
    private var reading: [UInt64: ReadRequest] = [:]
    private var cancelled: Set<UInt64> = []
    private var threads = 0
    private var idle = 0
    private var nextID: UInt64 = 0
    private var isStopped = false

    /// - Parameters:
    ///   - limit: processes at the same time, 1 or more.
    ///   - emptyPage: a file that the program may read, if possible `EmptyPage`.
    init(_ start: ReaderStart, limit: Int, pageTimeout: Duration, emptyPage: String) {
        self.start = start
        self.limit = max(limit, 1)
        self.pageTimeout = pageTimeout
        self.emptyPage = emptyPage
    }

    /// Reads a page as soon as a process is free for it. Ends early when its task is cancelled.
    func read(_ page: ReaderPage) async throws(ReaderFailure) -> PageReading {
        let id = locked {
            nextID += 1
            return nextID
        }
        let outcome = await withTaskCancellationHandler {
            await withCheckedContinuation { enqueue(ReadRequest(page, $0), as: id) }
        } onCancel: {
            cancel(id)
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
        let rest = locked {
            isStopped = true
            for readRequest in reading.values { Self.cancel(readRequest) }
            defer { waiting = [] }
            condition.broadcast()
            return waiting
        }
        for (_, readRequest) in rest { readRequest.answer.resume(returning: .failure(Self.givenUp)) }
    }

    private static let givenUp = ReaderFailure(.cancelled, "given up")

    /// Queues a request, and wakes or starts a thread for it. Fails it at once if it was cancelled or the pool has
    /// stopped.
    private func enqueue(_ readRequest: ReadRequest, as id: UInt64) {
        let isRefused = locked {
            if isStopped || cancelled.remove(id) != nil { return true }
            waiting.append((id, readRequest))
            if waiting.count > idle, threads < limit {
                threads += 1
                OSThread.start("reader") { self.work() }
            } else {
                condition.signal()
            }
            return false
        }
        if isRefused { readRequest.answer.resume(returning: .failure(Self.givenUp)) }
    }

    private func cancel(_ id: UInt64) {
        let given = locked { () -> ReadRequest? in
            if let index = waiting.firstIndex(where: { $0.id == id }) { return waiting.remove(at: index).readRequest }
            if let readRequest = reading[id] { Self.cancel(readRequest) } else { cancelled.insert(id) }
            return nil
        }
        given?.answer.resume(returning: .failure(Self.givenUp))
    }

    /// Inside the lock.
    private static func cancel(_ readRequest: ReadRequest) {
        readRequest.isCancelled = true
        readRequest.wake.raise()
    }

    // MARK: A process's thread

    private func work() {
        var process: ReaderProcess?
        while let (id, readRequest) = next() {
            let outcome = read(readRequest, &process)
            locked {
                reading[id] = nil
                // A cancellation that came too late is forgotten.
                cancelled.remove(id)
            }
            readRequest.answer.resume(returning: outcome)
        }
        _ = process?.bury()
    }

    /// The next page; nil when none has come for a while: then this thread counts no more.
    private func next() -> (UInt64, ReadRequest)? {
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
        let (id, readRequest) = waiting.removeFirst()
        reading[id] = readRequest
        return (id, readRequest)
    }

    private func read(_ readRequest: ReadRequest, _ process: inout ReaderProcess?) -> Outcome {
        // The second process finds out whether the first one died of the page.
        for isLast in [false, true] {
            do throws(ReaderFailure) {
                let running = if let process { process } else { try ReaderProcess(start) }
                process = running
                let answer = try ask(running, readRequest.page, for: readRequest)
                if case .line(let line) = answer {
                    return .success(try ReaderProtocol.reading(line, number: running.requestCount))
                }
                process = nil
                let failure = failure(answer, of: running)
                if isLast || failure.kind != .crashed { return .failure(failure) }
                process = try startAgain(for: readRequest)
            } catch {
                // Out of step with its answers, it cannot be asked again.
                if error.kind == .badAnswer {
                    _ = process?.bury()
                    process = nil
                }
                return .failure(error)
            }
        }
        return .failure(Self.givenUp)
    }

    private func ask(
        _ process: ReaderProcess, _ page: ReaderPage, for readRequest: ReadRequest
    ) throws(ReaderFailure) -> ReaderProcess.Answer {
        let timeout = process.hasAnswered ? pageTimeout : pageTimeout + Self.startTime
        let answer = try process.ask(
            page, by: (MonotonicClock.now + timeout).nanoseconds, wake: readRequest.wake,
            isCancelled: { locked { readRequest.isCancelled } })
        if case .line = answer { process.hasAnswered = true }
        return answer
    }

    /// A process in place of one that died. Throws when it cannot read an empty page either.
    private func startAgain(for readRequest: ReadRequest) throws(ReaderFailure) -> ReaderProcess {
        let process = try ReaderProcess(start)
        let answer = try ask(process, ReaderPage(path: emptyPage), for: readRequest)
        if case .line = answer { return process }
        let failure = failure(answer, of: process)
        guard failure.kind != .cancelled else { throw failure }
        throw ReaderFailure(.unusable, "it does not start, or reads no page: \(failure.message)", isOfReader: true)
    }

    /// Ends a process that has not answered, and says why it did not.
    private func failure(_ answer: ReaderProcess.Answer, of process: ReaderProcess) -> ReaderFailure {
        switch answer {
        case .line, .cancelled:
            _ = process.bury()
            return Self.givenUp
        case .timeout:
            _ = process.bury()
            return ReaderFailure(.timeout, "the page was not read within \(Int(pageTimeout.inSeconds)) s")
        case .tooMuchMemory(let byteCount):
            _ = process.bury()
            return ReaderFailure(.crashed, "the fallback engine used \(byteCount >> 20) MiB of memory for the page")
        case .tooLong:
            _ = process.bury()
            return ReaderFailure(.badAnswer, "an answer of more than \(ReaderLimits.answerByteCount >> 20) MiB")
        case .ended:
            return ReaderFailure(
                .crashed,
                "the fallback engine exited while processing the page (\(process.bury(timeout: .seconds(2))))")
        }
    }

    private func locked<Value>(_ body: () -> Value) -> Value {
        condition.lock()
        defer { condition.unlock() }
        return body()
    }
}
