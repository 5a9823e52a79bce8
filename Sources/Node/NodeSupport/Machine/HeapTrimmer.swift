// Returns freed memory to the kernel. glibc does that only at the end of a heap, so a node would keep the peak of its
// largest submission or export.

import CShims
import ClusterModel
import Synchronization

/// Trims the heap at most once per interval.
package final class HeapTrimmer: Sendable {
    private static let interval: Duration = .seconds(30)

    private let next: Mutex<Instant> = Mutex(.origin)

    package init() {}

    /// Blocks for up to a few milliseconds.
    package func trimIfDue(at now: Instant) {
        let isDue: Bool = next.withLock { next in
            guard now >= next else { return false }
            next = now + Self.interval
            return true
        }
        if isDue { trim_heap() }
    }
}
