// Sends adapted models to a node.

import ClusterModel
import GRPCCore
internal import Wire

extension AdminClient {
    /// Returns when the node has stored and tested a model.
    package func putModel(named name: String, _ bytes: [UInt8]) async throws {
        let file = try ModelFile(named: name, bytes)
        do {
            _ = try await stub.putModel(options: options) { writer in
                for chunk in file.chunks { try await writer.write(chunk) }
            }
        } catch  where (error as? RPCError)?.code == .unimplemented || OperationError(from: error).code == "forbidden" {
            throw OperationError.refused(
                "older-node", "the node does not accept the adapted model \(name)",
                hint: "upgrade it; with --server, also check that the token is an operator's")
        }
    }
}
