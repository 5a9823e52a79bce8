// Takes adapted models from commands, and gives them to backups.

import ClusterModel
import GRPCCore
import SwiftProtobuf
import Wire

extension AdminService {
    package func putModel(
        request: GRPCCore.RPCAsyncSequence<Ocr_V1_ModelChunk, any Swift.Error>, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_ModelResponse {
        var receiver = ModelFile.Receiver()
        for try await chunk in request { try receiver.add(chunk) }
        let file = try receiver.finish()
        try await sinks.models.accept(file)
        return Ocr_V1_ModelResponse.with { $0.model = file.model.description }
    }

    package func getModel(
        request: Ocr_V1_ModelRequest, response: GRPCCore.RPCWriter<Ocr_V1_ModelChunk>, context: GRPCCore.ServerContext
    ) async throws {
        guard let model = AdaptedModel(request.model) else { throw OperationError.badUsage("specify NAME@DIGEST") }
        for chunk in try await sinks.models.file(model).chunks { try await response.write(chunk) }
    }
}
