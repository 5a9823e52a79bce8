// The HTTP port of a node, as a machine outside the cluster reaches it.

import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1
import ObjectStorage
import Results

/// The node that `--server` or NODE_SERVER names.
package final class RemoteServer: Sendable {
    /// "https://host:7480", with the path of a reverse proxy if there is one.
    package let address: String
    private let token: String?
    private let http: HTTPClient

    /// Several heartbeats.
    private static let silenceLimit: TimeAmount = .seconds(120)
    /// A stream has stalled if it has no response after so many later requests had theirs, with a pause around each.
    private static let stallProbeCount: Int = 2
    private static let stallPause: Duration = .seconds(2)
    private static let problemByteLimit: Int = 64 << 10
    private static let proxyGuide: String = "docs/guides/dashboard.md#reverse-proxy-and-tls"

    /// - Parameter caFile: a PEM file of custom CA certificates.
    package init(_ text: String, token: String?, caFile: String?) throws(OperationError) {
        guard let url = StoreURL(text) else {
            throw .badUsage(
                "the server '\(HumanText.printable(text))' is not a URL", hint: "expected http(s)://HOST:PORT")
        }
        address = url.origin + url.path
        self.token = token.map { $0.filter { !$0.isWhitespace } }.flatMap { $0.isEmpty ? nil : $0 }
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: .seconds(10), read: Self.silenceLimit))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 2 * FileUploader.concurrency
        configuration.trustAuthorities(and: caFile.flatMap { $0.isEmpty ? nil : $0 })
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { http.shutdown { _ in } }

    /// Sends a request and returns a successful response. Throws the node's error, or one of kind `unavailable`.
    func send(_ method: HTTPMethod, _ target: String, body: HTTPClientRequest.Body? = nil) async throws
        -> HTTPClientResponse
    {
        var request = HTTPClientRequest(url: address + target)
        (request.method, request.body) = (method, body)
        if let token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
        let response: HTTPClientResponse
        do {
            response = try await http.execute(request, deadline: .distantFuture)
        } catch {
            try Task.checkCancellation()
            throw error as? OperationError ?? lost(error)
        }
        guard response.status == .ok else { throw await refusal(response) }
        return response
    }

    /// Sends a POST whose body may wait for parts of the response. A node begins that at once, but a proxy that collects
    /// the whole request first would keep both sides waiting for ever.
    ///
    /// - Parameter isSent: whether the body has ended.
    func stream(_ target: String, body: HTTPClientRequest.Body, isSent: @escaping @Sendable () -> Bool) async throws
        -> HTTPClientResponse
    {
        try await withThrowingTaskGroup(of: HTTPClientResponse?.self) { group in
            group.addTask { try await self.send(.POST, target, body: body) }
            group.addTask {
                try await self.watchForStall(until: isSent)
                return nil
            }
            defer { group.cancelAll() }
            for try await case let response? in group { return response }
            throw CancellationError()
        }
    }

    /// Tells a stall from a busy node by whether other requests are answered meanwhile.
    private func watchForStall(until isSent: () -> Bool) async throws {
        for count in 0...Self.stallProbeCount {
            try await Task.sleep(for: Self.stallPause)
            if isSent() { return }
            guard count < Self.stallProbeCount else { break }
            do {
                _ = try await http.execute(HTTPClientRequest(url: address + "/healthz"), deadline: .distantFuture)
            } catch {
                try Task.checkCancellation()
                throw lost(error)
            }
        }
        throw OperationError(
            "\(address) responds, but not to a streamed request: a reverse proxy seems to buffer it",
            hint: "for nginx, set proxy_http_version 1.1 and proxy_request_buffering off; see \(Self.proxyGuide)",
            kind: .configuration, code: "proxy-buffers")
    }

    /// The error for a connection that failed.
    func lost(_ error: any Error) -> OperationError {
        OperationError(
            "no response from \(address): \(StoreClient.reason(for: error))",
            hint: "check that the node is running and was started with --http", kind: .unavailable)
    }

    private struct Problem: Decodable {
        let detail: String
        let code: String
        let hint: String?
    }

    private func refusal(_ response: HTTPClientResponse) async -> OperationError {
        let body: ByteBuffer = (try? await response.body.collect(upTo: Self.problemByteLimit)) ?? ByteBuffer()
        let status: UInt = response.status.code
        guard let problem = try? JSONDecoder().decode(Problem.self, from: Data(body.readableBytesView)) else {
            guard status != 413 else {
                return .refused(
                    "too-large", "a proxy at \(address) limits the size of requests (nginx: client_max_body_size)",
                    hint: "see \(Self.proxyGuide)")
            }
            return OperationError(
                "\(address) responded with status \(status)",
                hint: "it must be the HTTP port of a running node", kind: .unavailable)
        }
        let kind: OperationError.Kind =
            status == 404 ? .notFound : status == 429 || status >= 500 ? .unavailable : .refused
        let hint: String = status == 401 ? "set NODE_TOKEN to a token from `node http-token`" : problem.hint ?? ""
        return OperationError(
            HumanText.printable(problem.detail), hint: HumanText.printable(hint), kind: kind, code: problem.code)
    }
}
