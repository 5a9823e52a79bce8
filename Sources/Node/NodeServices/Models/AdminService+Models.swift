// Takes adapted models from commands, and gives them to backups.

import ClusterModel
import GRPCCore
import Wire

extension AdminService {
    package func putModel(
        request: GRPCCore.RPCAsyncSequence<Ocr_V1_ModelChunk, any Swift.Error>, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_ModelResponse {
        var receiver = ModelFile.Receiver()
        for try await chunk in request { try receiver.add(chunk) }
        let file = try receiver.finish()
        try await sinks.models.accept(file)
        var response = Ocr_V1_ModelResponse()
        response.model = file.model.description
        return response
    }

    package func getModel(
        request: Ocr_V1_ModelRequest, response: GRPCCore.RPCWriter<Ocr_V1_ModelChunk>, context: GRPCCore.ServerContext
    ) async throws {
        guard let model = AdaptedModel(request.model) else { throw OperationError.badUsage("specify NAME@DIGEST") }
        for chunk in try await sinks.models.file(model).chunks { try await response.write(chunk) }
    }
}
