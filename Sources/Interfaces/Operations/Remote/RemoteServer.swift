// The HTTP port of a node, as a machine outside the cluster reaches it.

import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import NIOCore
import NIOHTTP1
import NIOSSL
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
    private static let problemByteLimit: Int = 64 << 10

    /// - Parameter environment: NODE_TOKEN is the bearer token, and SSL_CERT_FILE has custom CA certificates.
    package init(_ text: String, environment: [String: String]) throws(OperationError) {
        guard let url = StoreURL(text) else {
            throw .badUsage(
                "the server '\(HumanText.printable(text))' is not a URL", hint: "expected http(s)://HOST:PORT")
        }
        address = url.origin + url.path
        token = environment["NODE_TOKEN"].map { $0.filter { !$0.isWhitespace } }.flatMap { $0.isEmpty ? nil : $0 }
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: .seconds(10), read: Self.silenceLimit))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 2 * FileUploader.concurrency
        if let file = environment["SSL_CERT_FILE"], !file.isEmpty {
            var security = TLSConfiguration.makeClientConfiguration()
            security.additionalTrustRoots = [.file(file)]
            configuration.tlsConfiguration = security
        }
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
            return OperationError(
                "\(address) responded with status \(status)",
                hint: "it must be the HTTP port of a node of 0.2 or later",
                kind: .unavailable, code: status == 413 ? "too-large" : nil)
        }
        let kind: OperationError.Kind =
            status == 404 ? .notFound : status == 429 || status >= 500 ? .unavailable : .refused
        let hint: String = status == 401 ? "set NODE_TOKEN to a token from `node http-token`" : problem.hint ?? ""
        return OperationError(
            HumanText.printable(problem.detail), hint: HumanText.printable(hint), kind: kind, code: problem.code)
    }
}
