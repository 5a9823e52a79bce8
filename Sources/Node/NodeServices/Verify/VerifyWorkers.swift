// Workers beside those of a node's queue, which run only while somebody asks: for `node verify`, for pictures of pages, and
// for `POST /v1/ocr`.

import ClusterModel
import Dispatch
import NodeEngine
import NodeSupport
import Synchronization
import Wire
import WorkerPool

package final class VerifyWorkers: Sendable {
    private struct State {
        var workers: SampleWorkers?
        /// Calls that are under way, and all that ever were.
        var callCount = 0
        var totalCount: UInt32 = 0
        var isStopped = false
    }

    /// How long workers are kept that nobody asks, with the models that they have loaded.
    private let idleTime: DispatchTimeInterval
    /// Calls that may be under way.
    private let callLimit: Int
    /// Images that are larger come one at a time.
    private static let prefetchBytes = 64 << 20

    private let configuration: WorkerPoolConfiguration
    private let engine: NodeEngine
    private let product: SampleWorkers.Product
    private let state = Mutex(State())
    /// Where workers are stopped, which blocks.
    private let stopping = DispatchQueue(label: "verify-workers")

    /// - Parameter workers: those of the node's queue.
    init(beside workers: WorkerPoolConfiguration, of engine: NodeEngine, product: SampleWorkers.Product = .texts) {
        var configuration = workers
        configuration.slots = Self.slotCount(beside: workers.slots)
        self.configuration = configuration
        self.engine = engine
        self.product = product
        idleTime = .seconds(15)
        callLimit = Limits.recogniseCallCount
    }

    /// As many workers as the queue has, at the node's own CPU priority, so that the kernel runs them first. The caller
    /// limits the calls.
    init(aheadOf engine: NodeEngine) {
        var configuration = engine.options.workers
        configuration.niceness = 0
        self.configuration = configuration
        self.engine = engine
        product = .texts
        idleTime = .seconds(300)
        callLimit = .max
    }

    /// The node's own work goes on: they are a quarter of its workers.
    static func slotCount(beside slotCount: Int) -> Int { max(1, slotCount / 4) }

    /// Recognises a job's source, whatever result there is of it. A cancelled task gives it up.
    ///
    /// Throws `OperationError` when there is no room, or the node stops.
    package func work(on specification: JobSpecification, as key: JobKey, profile: Profile) async throws -> WorkOutcome
    {
        try Task.checkCancellation()
        let (workers, number) = try enter()
        defer { leave() }
        // The epoch distinguishes this call from another for the same job.
        let assignment = Assignment(key: key, epoch: number, attempt: 1, specification: specification, profile: profile)
        let outcome = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                workers.recognise(assignment) { _, outcome in continuation.resume(returning: outcome) }
                // The handler may have run before there was something to cancel.
                if Task.isCancelled { workers.cancel(assignment) }
            }
        } onCancel: {
            workers.cancel(assignment)
        }
        try Task.checkCancellation()
        if outcome == .returned { throw Self.unavailable }
        return outcome
    }

    private static let unavailable = OperationError(
        "the node is stopping", hint: "use another node", kind: .unavailable, code: "stopping")

    private func enter() throws -> (SampleWorkers, UInt32) {
        try state.withLock { state in
            guard !state.isStopped else { throw Self.unavailable }
            guard state.callCount < callLimit else {
                throw OperationError(
                    "\(state.callCount) jobs are already queued for verification", hint: "try again later", code: "busy"
                )
            }
            let workers: SampleWorkers
            if let running = state.workers {
                workers = running
            } else {
                workers = SampleWorkers(
                    configuration, node: engine.facts.id, resolver: engine.sources.resolver,
                    prefetchBytes: Self.prefetchBytes, product: product)
                workers.start()
                state.workers = workers
            }
            state.callCount += 1
            state.totalCount &+= 1
            return (workers, state.totalCount)
        }
    }

    private func leave() {
        let last = state.withLock { state in
            state.callCount -= 1
            return state.callCount == 0 ? state.totalCount : nil
        }
        guard let last else { return }
        stopping.asyncAfter(deadline: .now() + idleTime) { [self] in
            let idle = state.withLock { state in
                state.callCount == 0 && state.totalCount == last ? state.workers.take() : nil
            }
            idle?.stop()
        }
    }

    /// Gives up what is under way; later calls are refused. Blocks: never call it on the cooperative pool.
    package func stop() {
        let workers = state.withLock { state in
            state.isStopped = true
            return state.workers.take()
        }
        stopping.sync { workers?.stop() }
    }
}
