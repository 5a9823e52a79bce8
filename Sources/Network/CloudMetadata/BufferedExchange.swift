// A whole HTTP exchange within a time: the client's own limit ends with the head of an answer, whose body may drip for ever.

package import AsyncHTTPClient
internal import ClusterModel
import NIOCore

package enum BufferedExchange {
    /// Sends a request and takes the whole answer.
    ///
    /// Throws `HTTPClientError.deadlineExceeded` when the time is over, `NIOTooManyBytesError` for a longer body, and what the
    /// client throws.
    package static func answer(
        to request: HTTPClientRequest, by client: HTTPClient, within limit: Duration, byteLimit: Int
    ) async throws -> (head: HTTPClientResponse, body: [UInt8]) {
        try await withThrowingTaskGroup(of: (head: HTTPClientResponse, body: [UInt8]).self) { group in
            group.addTask {
                let response = try await client.execute(request, timeout: .nanoseconds(limit.nanoseconds))
                let body = try await response.body.collect(upTo: byteLimit)
                return (response, Array(body.readableBytesView))
            }
            group.addTask {
                try await Task.sleep(for: limit)
                throw HTTPClientError.deadlineExceeded
            }
            defer { group.cancelAll() }
            guard let answer = try await group.next() else { throw CancellationError() }
            return answer
        }
    }
}
