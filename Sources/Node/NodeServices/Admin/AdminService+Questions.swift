// The commands that only ask: each is a question to the cluster, and changes nothing.

import GRPCCore
import Wire

extension AdminService {
    package func search(
        request: Ocr_V1_SearchRequest, response: GRPCCore.RPCWriter<Ocr_V1_SearchHit>, context: GRPCCore.ServerContext
    ) async throws {
        try await questions.search(request, to: response)
    }

    package func jobs(
        request: Ocr_V1_JobsRequest, response: GRPCCore.RPCWriter<Ocr_V1_JobLine>, context: GRPCCore.ServerContext
    ) async throws {
        try await questions.jobs(request, to: response)
    }

    package func show(
        request: Ocr_V1_ShowRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_ShowResponse {
        try await questions.show(request)
    }

    package func verify(
        request: Ocr_V1_VerifyRequest, response: GRPCCore.RPCWriter<Ocr_V1_VerifyMessage>,
        context: GRPCCore.ServerContext
    ) async throws {
        try await questions.verify(request, to: response)
    }

    package func status(
        request: Ocr_V1_StatusRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_StatusResponse {
        try await questions.status(request)
    }

    package func wait(
        request: Ocr_V1_WaitRequest, response: GRPCCore.RPCWriter<Ocr_V1_WaitProgress>, context: GRPCCore.ServerContext
    ) async throws {
        try await questions.wait(request, to: response) {
            await sinks.closeSinks(named: request.hasBatch ? request.batch : nil, checksWatched: true)
        }
    }

    package func batches(
        request: Ocr_V1_BatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_BatchesResponse {
        try await questions.batches(request)
    }

    package func export(
        request: Ocr_V1_ExportRequest, response: GRPCCore.RPCWriter<Ocr_V1_ExportMessage>,
        context: GRPCCore.ServerContext
    ) async throws {
        try await questions.export(request, to: response) { try await sinks.wholeResults(of: $0, in: $1) }
    }

    package func watches(
        request: Ocr_V1_WatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        try await questions.watches(request)
    }
}
