// A value that one thread provides and other threads or tasks wait for.

import Synchronization
import SystemSupport

/// Holds the first value that it is given.
package final class Latch<Value: Sendable>: Sendable {
    private let state = Mutex<(value: Value?, tasks: [CheckedContinuation<Value, Never>])>((nil, []))
    private let condition = MonotonicCondition()

    package init() {}

    /// Nil until it is set.
    package var value: Value? { state.withLock { $0.value } }

    /// Returns whether this is the first value. A later one is ignored.
    @discardableResult
    package func set(_ value: Value) -> Bool {
        let tasks: [CheckedContinuation<Value, Never>]? = state.withLock { state in
            state.value == nil ? exchange(&state, with: (.some(value), [])).tasks : nil
        }
        condition.withLock { condition.broadcast() }
        for task in tasks ?? [] { task.resume(returning: value) }
        return tasks != nil
    }

    /// Suspends until it is set, even if the task is cancelled.
    package func wait() async -> Value {
        await withCheckedContinuation { task in
            let value: Value? = state.withLock { state in
                if state.value == nil { state.tasks.append(task) }
                return state.value
            }
            if let value { task.resume(returning: value) }
        }
    }

    /// Blocks until it is set; nil if that takes longer than `timeout`.
    @discardableResult
    package func wait(_ timeout: Duration) -> Value? {
        let end: ContinuousClock.Instant = .now + timeout
        condition.withLock { while value == nil, condition.wait(until: end) {} }
        return value
    }
}
