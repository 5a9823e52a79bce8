// Sends adapted models to a node.

import ClusterModel
import GRPCCore
internal import Wire

extension AdminClient {
    /// Returns when the node has stored and tested a model.
    package func putModel(named name: String, _ bytes: [UInt8]) async throws {
        let file = try ModelFile(named: name, bytes)
        _ = try await stub.putModel(options: options) { writer in
            for chunk in file.chunks { try await writer.write(chunk) }
        }
    }
}
