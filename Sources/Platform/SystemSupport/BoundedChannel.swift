// A bounded channel between a task that makes values and one that takes them: a fast maker waits.

import Synchronization

/// Values in order, from one task to one other.
///
/// `send` and `next` are inlinable so that other modules specialise them: an export passes every row through them.
@usableFromInline
package final class BoundedChannel<Element: Sendable>: Sendable {
    @usableFromInline
    struct State {
        @usableFromInline var values: [Element] = []
        @usableFromInline var end: Result<Void, any Error>?
        /// The taker has gone.
        @usableFromInline var isClosed = false
        @usableFromInline var maker: CheckedContinuation<Void, Never>?
        @usableFromInline var taker: CheckedContinuation<Void, Never>?
    }

    @usableFromInline let limit: Int
    @usableFromInline let state = Mutex(State())

    /// - Parameter limit: values that wait at most, 1 or more.
    package init(limit: Int) { self.limit = limit }

    /// Waits for room. Throws `CancellationError` when nobody takes any more.
    @inlinable
    package func send(_ value: Element) async throws {
        await withCheckedContinuation { continuation in
            let (mayGoOn, taker) = state.withLock { state -> (Bool, CheckedContinuation<Void, Never>?) in
                if state.isClosed { return (true, nil) }
                state.values.append(value)
                defer { state.taker = nil }
                if state.values.count < limit { return (true, state.taker) }
                state.maker = continuation
                return (false, state.taker)
            }
            taker?.resume()
            if mayGoOn { continuation.resume() }
        }
        if state.withLock({ $0.isClosed }) { throw CancellationError() }
    }

    /// Passes a value on unless the taker has another to take. Any task may call it, to send a heartbeat.
    package func offer(_ value: Element) {
        let taker = state.withLock { state -> CheckedContinuation<Void, Never>? in
            guard state.values.isEmpty, state.end == nil, !state.isClosed else { return nil }
            state.values.append(value)
            return state.taker.take()
        }
        taker?.resume()
    }

    /// The values as a sequence, which ends with an error when the task that reads it is cancelled.
    package var stream: AsyncThrowingStream<Element, any Error> {
        AsyncThrowingStream { [self] in
            try await withTaskCancellationHandler {
                try await next()
            } onCancel: {
                finish(.failure(CancellationError()))
            }
        }
    }

    /// No more values come. An error is thrown to the taker after the values that came before it.
    package func finish(_ end: Result<Void, any Error>) {
        let taker = state.withLock { state in
            if state.end == nil { state.end = end }
            return state.taker.take()
        }
        taker?.resume()
    }

    /// The next value; nil at the end.
    @inlinable
    package func next() async throws -> Element? {
        while true {
            let (value, end, maker) = state.withLock { state in
                let value = state.values.isEmpty ? nil : state.values.removeFirst()
                defer { state.maker = nil }
                return (value, value == nil ? state.end : nil, state.maker)
            }
            maker?.resume()
            if let value { return value }
            if let end {
                try end.get()
                return nil
            }
            await withCheckedContinuation { continuation in
                let isReady = state.withLock { state in
                    let isReady = !state.values.isEmpty || state.end != nil
                    if !isReady { state.taker = continuation }
                    return isReady
                }
                if isReady { continuation.resume() }
            }
        }
    }

    /// Nothing is taken any more: a maker that waits, or sends, gets an error.
    package func close() {
        let maker = state.withLock { state in
            state.isClosed = true
            state.values = []
            return state.maker.take()
        }
        maker?.resume()
    }
}
