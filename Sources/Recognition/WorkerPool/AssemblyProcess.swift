// A sandboxed worker for searchable PDFs, as the process that delivers the documents holds it.

import ClusterModel
import Glibc

/// Runs the steps of one document after the other. Its calls block. The worker ends with the thread that made it.
package final class AssemblyProcess {
    /// What stands behind `worker` on its command line.
    package static let argument: String = "pdf"
    /// A worker that writes nothing for so long is ended.
    private static let silence: Duration = .seconds(600)

    private let worker: WorkerChild
    private let limits: RecognitionLimits
    var documentCount: Int = 0

    /// Starts the worker, with the program, the limits and the sandbox of a pool.
    init(_ pool: WorkerPoolConfiguration) throws(Failure) {
        var configuration: WorkerPoolConfiguration = pool
        configuration.arguments = ["worker", Self.argument]
        limits = pool.limits
        let hello = WorkerHello(
            parentPID: getpid(), tessdata: "", niceness: 0, memoryLimitBytes: pool.memoryLimitBytes,
            softDeadlineMs: 0, cpuLimitSeconds: 0, limits: pool.limits, sandbox: pool.sandbox)
        worker = try WorkerChild(configuration, hello: hello)
        guard case .ready = try next() else { throw Failure(.workerProtocol, "the worker for the PDF did not start") }
    }

    deinit { worker.child.bury() }

    /// Whether an idle worker is still there.
    var isAlive: Bool {
        guard case .timeout = worker.wait(until: MonotonicClock.deadline(after: .microseconds(500)), wake: -1) else {
            return false
        }
        return true
    }

    /// Gives the worker a file, and passes what it writes to `take`. Returns its warnings so far.
    package func perform(_ step: AssemblyStep, on file: CInt, take: ([UInt8]) throws(Failure) -> Void) throws(Failure)
        -> [String]
    {
        var request = WorkerRequest(language: "", profile: .standard, pages: .all, limits: limits)
        request.step = step
        // A worker that is gone shows as its end.
        _ = worker.send(.job(request), descriptor: file, by: MonotonicClock.deadline(after: Self.silence))
        while true {
            switch try next() {
            case .document(let bytes): try take(bytes)
            case .result(let result):
                return result.body.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
            case .failure(let failure): throw failure
            case let frame: throw Failure(.workerProtocol, "the worker sent an unexpected message (\(frame.kind))")
            }
        }
    }

    private func next() throws(Failure) -> Frame {
        switch worker.wait(until: MonotonicClock.deadline(after: Self.silence), wake: -1) {
        case .frame(let frame): return frame
        case .broken(let error): throw Failure(.workerProtocol, "the worker sent \(error.text)")
        case .timeout, .woken: throw Failure(.timeout, "the worker for the PDF has stalled")
        case .ended: throw worker.child.bury(timeout: .seconds(2)).failure()
        }
    }
}
