// The entry point of the library (docs/guides/swift.md). Whatever is `public` here is a promise to other packages.

import ClusterModel
import GRPCCore
import Submission

@_exported import enum ClusterModel.FileVerdict
@_exported import struct ClusterModel.OperationError

/// A cluster, reached through any of its nodes. Each call connects by itself, and fails with an `OperationError`.
public struct OCRCluster: Sendable {
    package enum Endpoint: Sendable {
        case dataDirectory([UInt8])
        case server(RemoteServer)
    }

    let endpoint: Endpoint
    let report: @Sendable (OperationEvent) -> Void

    package init(_ endpoint: Endpoint, report: @escaping @Sendable (OperationEvent) -> Void = { _ in }) {
        self.endpoint = endpoint
        self.report = report
    }

    /// Uses the node that runs in a data directory on this machine.
    public init(dataDirectory: String) { self.init(.dataDirectory(Array(dataDirectory.utf8))) }

    /// Uses the HTTP port of a node, such as "https://host:7480". Local files are uploaded to it.
    ///
    /// - Parameters:
    ///   - server: the URL of the node or its reverse proxy.
    ///   - token: from `ocr-node http-token`.
    ///   - caFile: a PEM file of custom CA certificates.
    public init(server: String, token: String? = nil, caFile: String? = nil) throws {
        self.init(.server(try RemoteServer(server, token: token, caFile: caFile)))
    }

    /// Runs `body` with a connection to the node.
    package func withNode<Value: Sendable>(_ body: @Sendable (AdminClient) async throws -> Value) async throws -> Value
    {
        switch endpoint {
        case .dataDirectory(let path): try await NodeClient.with(dataDirectory: path, body)
        case .server(let server): try await ReleaseCheck.with(.http(server), body)
        }
    }

    /// `withNode` for public methods, whose callers cannot name the errors of other modules.
    func call<Value: Sendable>(_ body: @Sendable (AdminClient) async throws -> Value) async throws -> Value {
        do {
            return try await withNode(body)
        } catch {
            try Task.checkCancellation()
            throw error is RPCError || error is SubmissionError ? OperationError(from: error) : error
        }
    }
}
