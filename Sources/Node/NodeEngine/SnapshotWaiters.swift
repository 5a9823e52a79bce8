// Lets background tasks sleep until the core's state concerns them, instead of polling it.

import Coordination
import Synchronization

/// The tasks that wait for a snapshot.
package final class SnapshotWaiters: Sendable {
    /// Runs on the step loop's thread after every step: it must be cheap and must not wait.
    package typealias Condition = @Sendable (CoordinatorSnapshot) -> Bool

    private struct Waiter {
        let condition: Condition
        let end: AsyncStream<Void>.Continuation
    }

    private struct State {
        var waiters: [Int: Waiter] = [:]
        var nextNumber: Int = 0
        var latest: CoordinatorSnapshot?
    }

    private let state: Mutex<State> = Mutex(State())

    /// Takes the snapshot of the latest step, and wakes those whose condition it meets.
    func publish(_ snapshot: CoordinatorSnapshot) {
        state.withLock { $0.latest = snapshot }
        check()
    }

    /// Tests the conditions again, because something else that they read has changed.
    package func check() {
        let (waiters, latest) = state.withLock { ($0.waiters, $0.latest) }
        guard let latest else { return }
        for waiter in waiters.values where waiter.condition(latest) { waiter.end.finish() }
    }

    /// Returns when the latest snapshot meets the condition, when `limit` has passed, or when the task is cancelled.
    package func wait(atMost limit: Duration? = nil, until condition: @escaping Condition) async {
        let (ended, end) = AsyncStream<Void>.makeStream()
        let number = state.withLock { state in
            state.nextNumber += 1
            state.waiters[state.nextNumber] = Waiter(condition: condition, end: end)
            return state.nextNumber
        }
        defer { state.withLock { $0.waiters[number] = nil } }
        if let latest = state.withLock({ $0.latest }), condition(latest) { return }
        let timer = limit.map { limit in
            Task {
                try? await Task.sleep(for: limit)
                end.finish()
            }
        }
        for await _ in ended {}
        timer?.cancel()
    }
}
