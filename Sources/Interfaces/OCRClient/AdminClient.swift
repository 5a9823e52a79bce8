// The typed API of a node, for the commands and both HTTP APIs. Its methods turn values into messages and back.

import AdminCodec
import GRPCCore
import Reports
internal import Wire

/// A connection to a node.
package struct AdminClient: Sendable {
    /// For adapters that pass messages on as they are.
    package let connection: GRPCClient<NodeTransport>
    private(set) var options: CallOptions = .defaults

    var stub: Ocr_V1_Admin.Client<NodeTransport> { .init(wrapping: connection) }

    /// The same connection with a time limit for each call, or with none (nil).
    package func within(_ timeout: Duration?) -> AdminClient {
        var limited: AdminClient = self
        limited.options.timeout = timeout
        return limited
    }

    /// Returns once the node is ready to serve.
    package func ping() async throws -> (name: String, pid: UInt32) {
        let response = try await stub.ping(.init(), options: options)
        return (response.nodeName, response.pid)
    }

    /// The status of one node, by its name or ID, or of all (nil).
    ///
    /// - Parameter withVerdicts: lists the sinks of finished batches, which may take minutes.
    package func status(of node: String? = nil, withVerdicts: Bool = false) async throws -> StatusReport {
        var request = Ocr_V1_StatusRequest()
        if let node { request.node = node }
        request.why = withVerdicts
        return StatusReport(try await stub.status(request, options: options))
    }

    /// All batches.
    package func batches() async throws -> BatchList { BatchList(try await stub.batches(.init(), options: options)) }

    /// Passes the progress of a batch to `body`, until it has finished or stalled.
    package func progress<Value: Sendable>(
        of batch: String, _ body: @escaping @Sendable (any AsyncSequence<WaitProgress, any Error>) async throws -> Value
    ) async throws -> Value {
        var request = Ocr_V1_WaitRequest()
        request.batch = batch
        return try await stub.wait(request, options: options) { try await body($0.messages.map { WaitProgress($0) }) }
    }
}
