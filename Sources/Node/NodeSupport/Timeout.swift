// A timeout for work that ignores cancellation, such as a read from a disk that hangs.

import ClusterModel
import Dispatch

/// Runs `work` and returns its result, or nil after `timeout`. Work that times out continues in the background.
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
