// The bridge from blocking to asynchronous code.

import Dispatch
import Synchronization

/// An asynchronous call that a thread waits for. Never on the cooperative pool: the call may need the thread that waits.
package final class BlockingCall<Value: Sendable>: Sendable {
    private final class Answer: Sendable {
        let value: Mutex<Value?> = Mutex(nil)
        let ended = DispatchSemaphore(value: 0)
    }

    private let answer: Answer
    private let task: Task<Void, Never>

    /// Starts the call.
    package init(_ call: @escaping @Sendable () async -> Value) {
        let answer = Answer()
        self.answer = answer
        task = Task {
            let value: Value = await call()
            answer.value.withLock { $0 = .some(value) }
            answer.ended.signal()
        }
    }

    /// Asks the call to end early.
    package func cancel() { task.cancel() }

    /// Blocks until the call has ended. Call it once.
    package func wait() -> Value {
        answer.ended.wait()
        guard let value = answer.value.withLock({ $0 }) else { preconditionFailure("a call ended without a value") }
        return value
    }

    /// Runs a call and blocks until it has ended.
    package static func wait(_ call: @escaping @Sendable () async -> Value) -> Value { BlockingCall(call).wait() }
}
