// Measures how long slots have been idle because the files of their jobs were still being fetched.

import ClusterModel

/// The time of all slots together in which they had no job while one was being fetched for them.
package struct FetchWait: Hashable, Sendable {
    private var earlier: Duration = .zero
    private var slotCount: Int = 0
    private var since: Instant = .origin

    /// The total since the start, including the waits that still last.
    package func total(at now: Instant) -> Duration { earlier + max(.zero, now - since) * slotCount }

    /// So many slots wait from now on.
    mutating func note(waiting count: Int, at now: Instant) {
        guard count != slotCount else { return }
        (earlier, slotCount, since) = (total(at: now), count, now)
    }
}
