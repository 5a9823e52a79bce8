// How much of their time slots wait for images.

import ClusterModel
import Coordination
import Synchronization

/// Time of all slots together since the start, in nanoseconds.
package struct SlotTimes: Hashable, Sendable {
    /// In which they had a job, waiting for its image included.
    package var busyNanoseconds: Int64
    /// In which they had a job and waited for its image.
    package var waitingNanoseconds: Int64
}

extension NodeEngine {
    /// The executor's times plus the core's: a slot gets a remote file only when it has arrived, so the executor does not see
    /// that wait.
    package var slotTimes: SlotTimes? {
        let fetching: Int64 = loop.snapshot?.counters.fetchWait.total(at: loop.now).nanoseconds ?? 0
        return executor.times().map {
            SlotTimes(
                busyNanoseconds: $0.busyNanoseconds + fetching, waitingNanoseconds: $0.waitingNanoseconds + fetching)
        }
    }
}

/// The part of the last minute.
package final class WaitingMeter: Sendable {
    private let window = Mutex(MinuteWindow<SlotTimes>())

    /// Takes the times as they are now. Rising instants; more often than once a second does no harm.
    package func note(_ times: SlotTimes, at now: Instant) { window.withLock { $0.note(times, at: now) } }

    /// Waiting in proportion to having a job, 0...1, over the last minute; nil while no slot had one.
    package var share: Double? {
        guard let (_, first, last) = window.withLock({ $0.ends }), last.busyNanoseconds > first.busyNanoseconds
        else { return nil }
        let waited = max(0, last.waitingNanoseconds - first.waitingNanoseconds)
        return min(1, Double(waited) / Double(last.busyNanoseconds - first.busyNanoseconds))
    }
}
