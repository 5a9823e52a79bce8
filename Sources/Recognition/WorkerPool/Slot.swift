// One slot: what its thread and everybody else share.
//
//     starting ──ready──▶ idle ──job──▶ busy ──answer──▶ idle
//        ▲ ▲                │             │
//        │ └── recycled ────┘             └── death, deadline, nonsense ──▶ starting (the job is answered first)
//        └── backing-off ◀── start failed
//
// In a pool that starts on demand, a slot is idle without a worker until its first job.
//
// Invariants:
// - every assignment is answered exactly once: it is in `queue`, or `running`, or answered;
// - the thread that spawns workers lives as long as they do: the parent-death signal fires when the thread ends.

import ClusterModel
import Glibc
import Synchronization

final class Slot: Sendable {
    struct Shared {
        var queue: [Assignment] = []
        var statistics = SlotStatistics()
        /// Monotonic nanoseconds after which running work is cut off; nil while the slot is to go on.
        var stopDeadline: Int64?
        /// What was taken up and not answered; its source may still be on its way.
        var running: Assignment?
        /// Pages of a job at which workers died. It is tried again at once without them.
        var lostPages: (job: Assignment, pages: [LostPage])?
        /// It is to be given back.
        var isInterrupted = false
        /// Processor time of children that were reaped.
        var reapedCPUSeconds = 0.0
        /// Workers that became ready.
        var starts = 0
        /// Whether the thread takes nothing any more.
        var hasEnded = false
        var thread: pthread_t?
        /// Time in which the slot had a job that is over.
        var busyNanoseconds: Int64 = 0

        /// The job that was taken up is over, or back in the queue.
        mutating func endJob() {
            if let started = statistics.jobStarted {
                busyNanoseconds += MonotonicClock.nanoseconds() - started.nanoseconds
            }
            running = nil
            statistics.endJob()
        }
    }

    let index: SlotIndex
    let configuration: WorkerPoolConfiguration
    let callbacks: WorkerPool.Callbacks
    /// Of the whole pool.
    let engineSwitch: EngineSwitch
    /// Of the whole pool; nil unless it starts on demand. It is raised when a worker fails to start. Every slot then tries,
    /// so that a machine on which none can start is found out at once, and not slot by slot.
    let startGate: WakeSignal?
    let shared = Mutex(Shared())
    /// Raised when the queue or the stop deadline changed.
    let wake = WakeSignal()

    init(
        index: SlotIndex, configuration: WorkerPoolConfiguration, callbacks: WorkerPool.Callbacks,
        engineSwitch: EngineSwitch, startGate: WakeSignal?
    ) {
        self.index = index
        self.configuration = configuration
        self.callbacks = callbacks
        self.engineSwitch = engineSwitch
        self.startGate = startGate
        precondition(wake.descriptor >= 0, "no descriptors left for a worker slot")
    }

    func start() {
        let context = Unmanaged.passRetained(self)
        var thread = pthread_t()
        let status = pthread_create(
            &thread, nil,
            { context in
                guard let context else { return nil }
                Unmanaged<Slot>.fromOpaque(context).takeRetainedValue().run()
                return nil
            }, context.toOpaque())
        precondition(status == 0, "no thread for a worker slot")
        shared.withLock { $0.thread = thread }
    }

    /// False when the slot is full or stops: the assignment was not taken.
    func offer(_ assignment: Assignment) -> Bool {
        let isTaken = shared.withLock { shared in
            let depth = shared.queue.count + (shared.statistics.job == nil ? 0 : 1)
            guard shared.stopDeadline == nil, !shared.hasEnded, depth < Limits.slotDepthCeiling else { return false }
            shared.queue.append(assignment)
            return true
        }
        if isTaken { wake.raise() }
        return isTaken
    }

    func takeQueued() -> [Assignment] { shared.withLock { exchange(&$0.queue, with: []) } }

    func takeLastQueued() -> Assignment? { shared.withLock { $0.queue.popLast() } }

    /// Asks for the running job back, or gives the first one that has not begun.
    func interrupt() -> (running: Assignment?, waiting: Assignment?) {
        let found = shared.withLock { shared -> (running: Assignment?, waiting: Assignment?) in
            if let running = shared.running {
                shared.isInterrupted = true
                return (running, nil)
            }
            return (nil, shared.queue.isEmpty ? nil : shared.queue.removeFirst())
        }
        if found.running != nil { wake.raise() }
        return found
    }

    func requestStop(at deadline: Int64) {
        shared.withLock { $0.stopDeadline = min($0.stopDeadline ?? .max, deadline) }
        wake.raise()
    }

    func join() {
        if let thread = shared.withLock({ $0.thread.take() }) { pthread_join(thread, nil) }
    }

    func statistics() -> SlotStatistics {
        // Under the lock, because a pid in `statistics` is not reaped before it is taken out under the lock.
        shared.withLock { shared in
            var statistics = shared.statistics
            statistics.cpuSeconds = shared.reapedCPUSeconds
            if let pid = statistics.pid {
                statistics.rssBytes = ProcessMetrics.rssBytes(of: pid)
                statistics.cpuSeconds += Double(ProcessMetrics.cpuNanoseconds(of: pid)) / 1e9
            }
            return statistics
        }
    }

    /// Time since the start in which the slot had a job, waiting for its image included, in nanoseconds.
    var busyNanoseconds: Int64 {
        shared.withLock { shared in
            let running = shared.statistics.jobStarted.map { MonotonicClock.nanoseconds() - $0.nanoseconds }
            return shared.busyNanoseconds + (running ?? 0)
        }
    }

    var isInterrupted: Bool { shared.withLock { $0.isInterrupted } }
    var stopDeadline: Int64? { shared.withLock { $0.stopDeadline } }
}
