// Deadlines of pages in processor time: a machine that is busy with other things makes no page a bad one.

import ClusterModel
import Glibc

/// The processor time of the calling thread, on which a page is read from its first byte to its last word.
package enum ProcessorClock {
    /// A moment of the thread's life.
    package struct Instant: Hashable, Sendable {
        fileprivate let nanoseconds: Int64

        package func duration(to other: Instant) -> Duration { .nanoseconds(other.nanoseconds - nanoseconds) }

        package static func + (instant: Instant, duration: Duration) -> Instant {
            Instant(nanoseconds: instant.nanoseconds + duration.nanoseconds)
        }
    }

    package static var now: Instant {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }
}
