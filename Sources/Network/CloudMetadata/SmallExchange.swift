// One small HTTP request, to a service beside or near the machine as a rule: bounded in time and size, without following
// redirects.

package import AsyncHTTPClient
internal import ClusterModel
import NIOCore
package import NIOHTTP1

/// Sends small requests. Its connections close with it.
package final class SmallExchange: Sendable {
    private let client: HTTPClient
    private let timeout: Duration

    /// - Parameters:
    ///   - timeout: longest time for one request, answer included.
    ///   - proxy: for a service that is elsewhere. A metadata service answers the machine itself: whatever proxy the environment
    ///     names must not see the question.
    ///   - configure: sets what HTTPS needs.
    package init(
        timeout: Duration = .seconds(2), proxy: HTTPClient.Configuration.Proxy? = nil,
        configure: (inout HTTPClient.Configuration) -> Void = { _ in }
    ) {
        self.timeout = timeout
        let time = TimeAmount.nanoseconds(timeout.nanoseconds)
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: time, read: time))
        configuration.proxy = proxy
        configuration.connectionPool.idleTimeout = .seconds(30)
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.httpVersion = .http1Only
        configure(&configuration)
        client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { client.shutdown { _ in } }

    /// Asks once. Throws `MetadataError` that names the address without its query, and no header: their values are secrets.
    package func send(
        _ url: String, method: HTTPMethod = .GET, headers: [(String, String)], body: [UInt8] = []
    ) async throws(MetadataError) -> MetadataResponse {
        let location = url.prefix { $0 != "?" }
        var request = HTTPClientRequest(url: url)
        (request.method, request.headers) = (method, HTTPHeaders(headers))
        if !body.isEmpty || method == .POST { request.body = .bytes(ByteBuffer(bytes: body)) }
        do {
            let answer = try await BufferedExchange.answer(
                to: request, by: client, within: timeout, byteLimit: MetadataLimits.answerByteCount)
            return MetadataResponse(status: Int(answer.head.status.code), body: answer.body)
        } catch let error as HTTPClientError where error == .deadlineExceeded {
            throw MetadataError("\(location): no answer within \(timeout)")
        } catch is NIOTooManyBytesError {
            throw MetadataError("\(location): an answer of more than \(MetadataLimits.answerByteCount) bytes")
        } catch let error as HTTPClientError {
            throw MetadataError("\(location): \(error.shortDescription)")
        } catch is CancellationError {
            throw MetadataError("\(location): cancelled")
        } catch {
            throw MetadataError("\(location): no connection")
        }
    }
}
