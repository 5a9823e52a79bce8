// A connection for as long as some calls take.

package import GRPCCore

extension GRPCClient {
    /// Connects, runs `body`, and drops the connection. Throws what `body` throws.
    ///
    /// Unlike `withGRPCClient` it waits for no graceful shutdown, which may never end when the server closes at the same moment,
    /// as a node does after its drain.
    package func use<Value: Sendable>(_ body: @Sendable (GRPCClient) async throws -> Value) async throws -> Value {
        // Calls fail by themselves when the connection does.
        let connection = Task { try? await runConnections() }
        defer { connection.cancel() }
        return try await body(self)
    }
}
