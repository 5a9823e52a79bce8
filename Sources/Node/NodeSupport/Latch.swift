// A value that one thread provides and others wait for.

import Synchronization
import SystemSupport

/// Holds the first value that it is given.
package final class Latch<Value: Sendable>: Sendable {
    private let first = Mutex<Value?>(nil)
    private let condition = MonotonicCondition()

    package init() {}

    /// Nil until it is set.
    package var value: Value? { first.withLock { $0 } }

    package func set(_ value: Value) {
        first.withLock { if $0 == nil { $0 = .some(value) } }
        condition.withLock { condition.broadcast() }
    }

    /// Blocks until it is set; nil if that takes longer than `timeout`.
    @discardableResult
    package func wait(_ timeout: Duration) -> Value? {
        let end: ContinuousClock.Instant = .now + timeout
        condition.withLock { while value == nil, condition.wait(until: end) {} }
        return value
    }
}
