import Synchronization
import SystemSupport
import TestHarness
import Testing

@Suite(.computes) struct ConcurrentMapTests {
    private final class Gauge: Sendable { let counts = Mutex((running: 0, most: 0)) }

    @Test func `results keep the order of the elements, and no more calls run than the limit`() async throws {
        let gauge = Gauge()
        let squares = try await (0..<100).concurrentMap(limit: 3) { number in
            gauge.counts.withLock { $0 = ($0.running + 1, max($0.most, $0.running + 1)) }
            for _ in 0..<(100 - number) { await Task.yield() }
            gauge.counts.withLock { $0.running -= 1 }
            return number * number
        }
        #expect(squares == (0..<100).map { $0 * $0 })
        #expect(gauge.counts.withLock { $0.most } <= 3)
    }

    @Test func `an error of one call is thrown`() async {
        await #expect(throws: CancellationError.self) {
            try await (0..<10).concurrentMap(limit: 2) { if $0 == 5 { throw CancellationError() } }
        }
    }
}
