// Workers for searchable PDFs that serve many documents: starting one costs more than the PDF of a typical scan.

import ClusterModel
import Dispatch
import Synchronization
import SystemSupport

/// Lends workers to any thread. They end with the pool.
package final class AssemblyPool: Sendable {
    /// `@unchecked Sendable`: it has one owner at a time, either the pool or a borrower.
    private struct Held: @unchecked Sendable {
        let process: AssemblyProcess
        /// Ends the thread that started the process, and with it the process.
        let keeper: Keeper
    }

    private final class Keeper: Sendable {
        let released = DispatchSemaphore(value: 0)

        deinit { released.signal() }
    }

    /// Bounds what a worker leaks, and what a hostile file could learn of later ones.
    private static let documentLimit: Int = 200
    /// A worker that has read more is not kept, because its heap stays large.
    private static let keptByteLimit: Int64 = 32 << 20

    private let configuration: WorkerPoolConfiguration
    private let idle = Mutex<[Held]>([])

    /// - Parameter configuration: gives the program, the limits and the sandbox.
    package init(_ configuration: WorkerPoolConfiguration) { self.configuration = configuration }

    /// Runs `body`, which must write one document to its end, with an idle or a new worker. Blocks.
    ///
    /// - Parameter body: returns the size of the document.
    package func withWorker(_ body: (AssemblyProcess) throws(Failure) -> Int64) throws(Failure) {
        let held: Held
        if let kept = idle.withLock({ $0.popLast() }), kept.process.isAlive { held = kept } else { held = try start() }
        defer { withExtendedLifetime(held) {} }
        let byteCount: Int64 = try body(held.process)
        held.process.documentCount += 1
        guard held.process.documentCount < Self.documentLimit, byteCount <= Self.keptByteLimit else { return }
        idle.withLock { $0.append(held) }
    }

    /// Ends the idle workers. Blocks.
    package func trim() { _ = idle.withLock { exchange(&$0, with: []) } }

    private func start() throws(Failure) -> Held {
        final class Start: Sendable {
            let result = Mutex<Result<Held, Failure>?>(nil)
            let ended = DispatchSemaphore(value: 0)
        }
        let start = Start()
        let isStarted: Bool = OSThread.tryToStart("pdf-worker") { [configuration] in
            func begin() -> DispatchSemaphore {
                let keeper = Keeper()
                let result = Result { () throws(Failure) in
                    Held(process: try AssemblyProcess(configuration), keeper: keeper)
                }
                start.result.withLock { $0 = result }
                return keeper.released
            }
            let released: DispatchSemaphore = begin()
            start.ended.signal()
            released.wait()
        }
        if isStarted { start.ended.wait() }
        guard let result = start.result.withLock({ $0.take() }) else {
            throw Failure(.outOfMemory, "no thread is left for the worker that writes a PDF")
        }
        return try result.get()
    }
}
