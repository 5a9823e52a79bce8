// One small HTTP request, to a service beside or near the machine as a rule: bounded in time and size, without following
// redirects.

package import AsyncHTTPClient
internal import ClusterModel
import NIOCore
import NIOHTTP1

/// Sends small requests. Its connections close with it.
package final class SmallExchange: Sendable {
    /// A request; values of headers are secrets and never part of an error.
    package struct Request: Sendable {
        package var method = "GET"
        package var url: String
        package var headers: [(name: String, value: String)] = []
        package var body: [UInt8] = []

        package init(
            method: String = "GET", _ url: String, headers: [(name: String, value: String)] = [], body: [UInt8] = []
        ) {
            self.method = method
            self.url = url
            self.headers = headers
            self.body = body
        }
    }

    /// An HTTP proxy that tunnels.
    package struct Proxy: Sendable {
        let host: String
        let port: UInt16
        /// "USER:PASSWORD" in Base64.
        let credentials: String?

        package init(host: String, port: UInt16, credentials: String?) {
            self.host = host
            self.port = port
            self.credentials = credentials
        }
    }

    private let client: HTTPClient
    private let timeout: Duration

    /// - Parameters:
    ///   - timeout: longest time for one request, answer included.
    ///   - proxy: for a service that is elsewhere. A metadata service answers the machine itself: whatever proxy the environment
    ///     names must not see the question.
    ///   - configure: sets what HTTPS needs.
    package init(
        timeout: Duration = .seconds(2), proxy: Proxy? = nil,
        configure: (inout HTTPClient.Configuration) -> Void = { _ in }
    ) {
        self.timeout = timeout
        let time = TimeAmount.nanoseconds(timeout.nanoseconds)
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: time, read: time))
        configuration.proxy = proxy.map { proxy in
            .server(
                host: proxy.host, port: Int(proxy.port),
                authorization: proxy.credentials.map { .basic(credentials: $0) })
        }
        configuration.connectionPool.idleTimeout = .seconds(30)
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.httpVersion = .http1Only
        configure(&configuration)
        client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { client.shutdown { _ in } }

    /// Asks once. Throws `MetadataError` that names the address without its query, and no header.
    package func send(_ request: Request) async throws(MetadataError) -> MetadataResponse {
        let location = request.url.prefix { $0 != "?" }
        do {
            let answer = try await BufferedExchange.answer(
                to: Self.message(request), by: client, within: timeout, byteLimit: MetadataLimits.answerByteCount)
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

    private static func message(_ request: Request) -> HTTPClientRequest {
        var message = HTTPClientRequest(url: request.url)
        message.method = HTTPMethod(rawValue: request.method)
        for (name, value) in request.headers { message.headers.add(name: name, value: value) }
        if !request.body.isEmpty || request.method == "POST" { message.body = .bytes(ByteBuffer(bytes: request.body)) }
        return message
    }
}
