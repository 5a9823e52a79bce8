// A time limit for work that does not notice a cancellation, such as a read from a disk that hangs.

import ClusterModel
import Dispatch

/// The result of `work`, or nil if it has not ended in time. It then continues in the background.
package func withTimeout<Value: Sendable>(
    _ timeout: Duration, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value? {
    let (results, end) = AsyncThrowingStream.makeStream(of: Value.self)
    Task {
        do {
            end.yield(try await work())
        } catch {
            end.finish(throwing: error)
        }
    }
    DispatchQueue.global().asyncAfter(deadline: .now() + timeout.inSeconds) { end.finish() }
    for try await result in results { return result }
    return nil
}
