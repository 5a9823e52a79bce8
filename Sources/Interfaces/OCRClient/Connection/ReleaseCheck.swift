// Keeps commands from a node that is too old: it would ignore parts of their requests, and still report success.

import ClusterModel
import GRPCCore
import Synchronization
internal import Wire

/// Asks the node for its version before a connection's first call, within the time limit of that call.
final class ReleaseCheck: ClientInterceptor {
    /// The connection, until its node has passed the check.
    private let unchecked: Mutex<GRPCClient<NodeTransport>?> = Mutex(nil)

    /// Runs `body` with a client whose calls fail if the node is too old.
    static func with<Value: Sendable>(
        _ transport: NodeTransport, _ body: @Sendable (AdminClient) async throws -> Value
    ) async throws -> Value {
        let check = ReleaseCheck()
        let client = GRPCClient(transport: transport, interceptors: [check])
        check.unchecked.withLock { $0 = client }
        defer { check.unchecked.withLock { $0 = nil } }
        return try await client.use { try await body(AdminClient(connection: $0)) }
    }

    func intercept<Request: Sendable, Reply: Sendable>(
        request: StreamingClientRequest<Request>, context: ClientContext,
        next: (StreamingClientRequest<Request>, ClientContext) async throws -> StreamingClientResponse<Reply>
    ) async throws -> StreamingClientResponse<Reply> {
        if context.descriptor != Ocr_V1_Admin.Method.Ping.descriptor, let client = unchecked.withLock({ $0 }) {
            let version = try await Ocr_V1_Admin.Client(wrapping: client).ping(.init()).version
            guard !PeerRelease.isTooOld(version) else {
                let refusal = OperationError.refused(
                    "older-node", "the node runs release \(version), which does not mix with this one",
                    hint: PeerRelease.upgradeStep)
                throw RPCError(code: refusal.rpcErrorCode, message: refusal.message, metadata: refusal.rpcErrorMetadata)
            }
            unchecked.withLock { $0 = nil }
        }
        return try await next(request, context)
    }
}
