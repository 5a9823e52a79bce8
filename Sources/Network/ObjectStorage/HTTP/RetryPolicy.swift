// When a request is sent again: full-jitter backoff, and a budget that all requests to one endpoint share, so that a store
// that is down or overloaded is not asked ever more often ("standard" retry mode of the AWS SDKs).

internal import ClusterModel
import Synchronization

package struct RetryPolicy: Sendable {
    /// Requests in all without a byte of progress between them.
    package var attemptCount: Int
    /// A wait is drawn from 0 ... min(ceiling, base * 2^n).
    package var base: Duration
    package var ceiling: Duration
    /// Draws from 0 ..< 1.
    package var chance: @Sendable () -> Double
    package var sleep: @Sendable (Duration) async throws -> Void
    package var now: @Sendable () -> ContinuousClock.Instant = { .now }

    /// The longest pause that a request waits out when a server asks for one. If the server asks for more, the request
    /// fails as unavailable.
    package static let pauseTimeout = Duration.seconds(120)

    /// The least wait after status 429. R2 and Google Cloud Storage allow one write a second to a key.
    static let throttlePause: Duration = .seconds(1)

    package init(
        attemptCount: Int = 5, base: Duration = .milliseconds(250), ceiling: Duration = .seconds(20),
        chance: @escaping @Sendable () -> Double = { Double.random(in: 0..<1) },
        sleep: @escaping @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) }
    ) {
        self.attemptCount = attemptCount
        self.base = base
        self.ceiling = ceiling
        self.chance = chance
        self.sleep = sleep
    }

    /// The wait before the attempt after `failures` failed ones (counted from 1), at least as long as the server asked for,
    /// as far as `ceiling` allows.
    package func wait(failures: Int, atLeast asked: Duration?) -> Duration {
        let exponent = min(max(0, failures - 1), 30)
        let longest = min(ceiling, base * (1 << exponent))
        return max(longest * chance(), min(asked ?? .zero, ceiling))
    }
}

/// The budgets and the concurrency of all endpoints.
package final class EndpointGates: Sendable {
    private struct Gate {
        var inUse = 0
        var waiters: [(id: UInt64, continuation: CheckedContinuation<Bool, Never>)] = []
        /// Tokens for retries, shared by all requests to the endpoint. A retry takes some, a success gives some back: when most
        /// requests fail there are none left, and the first failure of each is its last.
        var tokens: Int = EndpointGates.tokenCapacity
        /// Until then the server wants no request.
        var pauseEnd: ContinuousClock.Instant?
    }

    private struct State {
        var gates: [String: Gate] = [:]
        var waiterCount: UInt64 = 0
    }

    /// The maximum number of endpoints that are remembered. Beyond it, the budgets are reset.
    private static let endpointCount = 1_024
    private static let tokenCapacity: Int = 500
    private static let retryCost: Int = 5
    private static let timeoutCost: Int = 10

    private let state = Mutex(State())
    private let limit: Int
    private let keepsPauses: Bool

    /// - Parameters:
    ///   - limit: requests to one endpoint at the same time.
    ///   - keepsPauses: whether a server that wants a pause is asked for nothing meanwhile, and not only for what it did not give.
    package init(limit: Int, keepsPauses: Bool = false) {
        self.limit = limit
        self.keepsPauses = keepsPauses
    }

    /// The server wants no request before. False where pauses are not kept.
    func pause(_ endpoint: String, until end: ContinuousClock.Instant) -> Bool {
        guard keepsPauses else { return false }
        state.withLock { state in
            let later = max(end, state.gates[endpoint]?.pauseEnd ?? end)
            state.gates[endpoint, default: Gate()].pauseEnd = later
        }
        return true
    }

    /// Nil where the server wants no pause.
    func pauseEnd(of endpoint: String, at now: ContinuousClock.Instant) -> ContinuousClock.Instant? {
        state.withLock { state in
            guard let end = state.gates[endpoint]?.pauseEnd else { return nil }
            if end > now { return end }
            state.gates[endpoint]?.pauseEnd = nil
            return nil
        }
    }

    /// Takes what a retry costs. Nil when there is not enough.
    func takeRetry(at endpoint: String, afterTimeout isTimeout: Bool) -> Int? {
        let cost: Int = isTimeout ? Self.timeoutCost : Self.retryCost
        return state.withLock { state in
            guard state.gates[endpoint, default: Gate()].tokens >= cost else { return nil }
            state.gates[endpoint, default: Gate()].tokens -= cost
            return cost
        }
    }

    /// A request ended well: gives back what its last retry cost, or one.
    func succeed(at endpoint: String, returning cost: Int?) {
        state.withLock { state in
            guard let tokens = state.gates[endpoint]?.tokens else { return }
            state.gates[endpoint]?.tokens = min(Self.tokenCapacity, tokens + (cost ?? 1))
        }
    }

    /// Waits for one's turn; nil when the task was cancelled meanwhile. The turn ends with the last reference.
    package func enter(_ endpoint: String) async -> EndpointPermit? {
        let id = state.withLock { state in
            if state.gates.count >= Self.endpointCount, state.gates[endpoint] == nil {
                state.gates = state.gates.filter { $0.value.inUse > 0 || !$0.value.waiters.isEmpty }
            }
            state.waiterCount += 1
            return state.waiterCount
        }
        let isIn = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let now: Bool? = state.withLock { state in
                    if Task.isCancelled { return false }
                    if state.gates[endpoint, default: Gate()].inUse < limit {
                        state.gates[endpoint, default: Gate()].inUse += 1
                        return true
                    }
                    state.gates[endpoint]?.waiters.append((id, continuation))
                    return nil
                }
                if let now { continuation.resume(returning: now) }
            }
        } onCancel: {
            let waiter = state.withLock { state in
                guard let index = state.gates[endpoint]?.waiters.firstIndex(where: { $0.id == id }) else {
                    return Optional<CheckedContinuation<Bool, Never>>.none
                }
                return state.gates[endpoint]?.waiters.remove(at: index).continuation
            }
            waiter?.resume(returning: false)
        }
        return isIn ? EndpointPermit(self, endpoint) : nil
    }

    fileprivate func leave(_ endpoint: String) {
        let next: CheckedContinuation<Bool, Never>? = state.withLock { state in
            guard var gate = state.gates[endpoint] else { return nil }
            defer { state.gates[endpoint] = gate }
            if gate.waiters.isEmpty {
                gate.inUse -= 1
                return nil
            }
            return gate.waiters.removeFirst().continuation
        }
        next?.resume(returning: true)
    }
}

/// One of the requests that an endpoint is sent at the same time.
package final class EndpointPermit: Sendable {
    private let gates: EndpointGates
    private let endpoint: String

    fileprivate init(_ gates: EndpointGates, _ endpoint: String) {
        self.gates = gates
        self.endpoint = endpoint
    }

    deinit { gates.leave(endpoint) }
}
