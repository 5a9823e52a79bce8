// A condition variable whose timeouts do not depend on the wall clock.
//
// On Linux, the timed waits of `NSCondition` and `DispatchSemaphore` use CLOCK_REALTIME: if the clock is set back by an hour,
// they wait an hour longer.

import Glibc

/// A lock with a condition variable, used like `NSCondition`.
///
/// `@unchecked Sendable`: the pointers never change, and pthreads synchronises what they point to.
package final class MonotonicCondition: @unchecked Sendable {
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

    package init() {
        pthread_mutex_init(mutex, nil)
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(condition, &attributes)
        pthread_condattr_destroy(&attributes)
    }

    deinit {
        pthread_cond_destroy(condition)
        pthread_mutex_destroy(mutex)
        condition.deallocate()
        mutex.deallocate()
    }

    package func lock() { pthread_mutex_lock(mutex) }
    package func unlock() { pthread_mutex_unlock(mutex) }

    package func withLock<Value>(_ body: () -> Value) -> Value {
        lock()
        defer { unlock() }
        return body()
    }

    /// Wakes one waiting thread.
    package func signal() { pthread_cond_signal(condition) }
    /// Wakes all waiting threads.
    package func broadcast() { pthread_cond_broadcast(condition) }

    /// Waits for a signal. The caller holds the lock and checks its predicate again afterwards.
    package func wait() { pthread_cond_wait(condition, mutex) }

    /// Like `wait()`, but returns false once the deadline has passed.
    package func wait(until deadline: ContinuousClock.Instant) -> Bool {
        let remaining = deadline - ContinuousClock.now
        guard remaining > .zero else { return false }
        var now = timespec()
        clock_gettime(CLOCK_MONOTONIC, &now)
        let end = (Duration.seconds(now.tv_sec) + .nanoseconds(now.tv_nsec) + remaining).components
        var time = timespec(tv_sec: Int(end.seconds), tv_nsec: Int(end.attoseconds / 1_000_000_000))
        return pthread_cond_timedwait(condition, mutex, &time) != ETIMEDOUT
    }
}
