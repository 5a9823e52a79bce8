// A count that several tasks add to.

import Synchronization

package final class Tally: Sendable {
    private let count = Mutex<UInt64>(0)

    package init() {}

    package var value: UInt64 { count.withLock { $0 } }

    package func add(_ more: UInt64) { count.withLock { $0 += more } }
}
