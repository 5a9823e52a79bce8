// Sends adapted models to a node, and gets them from it.

import ClusterModel
import GRPCCore
package import Wire

extension AdminClient {
    /// Returns when the node has stored and tested a model.
    package func put(_ file: ModelFile) async throws {
        do {
            _ = try await stub.putModel(options: options) { writer in
                for chunk in file.chunks { try await writer.write(chunk) }
            }
        } catch  where (error as? RPCError)?.code == .unimplemented || OperationError(from: error).code == "forbidden" {
            throw OperationError.refused(
                "older-node", "the node does not accept the adapted model \(file.model.name)",
                hint: "upgrade it; with --server, also check that the token is an operator's")
        }
    }

    /// A model of the cluster.
    package func model(_ model: AdaptedModel) async throws -> ModelFile {
        var request = Ocr_V1_ModelRequest()
        request.model = model.description
        return try await stub.getModel(request, options: options) { response in
            var receiver = ModelFile.Receiver(of: model)
            for try await chunk in response.messages { try receiver.add(chunk) }
            return try receiver.finish()
        }
    }
}
