// The commands that only ask: each is a question to the cluster, and changes nothing.

import GRPCCore
import NodeSupport
import Wire

extension AdminService {
    /// Runs an answer of any length, and cancels it when its caller has gone. gRPC tells of that and cancels no task, so an
    /// answer that has nothing to write would continue for nobody.
    func whileCallerWaits(_ answer: @escaping @Sendable () async throws -> Void) async throws {
        let run = Task { try await answer() }
        try await withTaskCancellationHandler {
            try await withRPCCancellationHandler {
                try await run.value
            } onCancelRPC: { [departure] in
                // The server's shutdown looks the same, but leaves answers some time to end.
                if departure.stage < .left { run.cancel() }
            }
        } onCancel: {
            run.cancel()
        }
    }

    package func search(
        request: Ocr_V1_SearchRequest, response: GRPCCore.RPCWriter<Ocr_V1_SearchHit>, context: GRPCCore.ServerContext
    ) async throws {
        try await whileCallerWaits { try await questions.search(request, sinks: sinks, to: response) }
    }

    package func jobs(
        request: Ocr_V1_JobsRequest, response: GRPCCore.RPCWriter<Ocr_V1_JobLine>, context: GRPCCore.ServerContext
    ) async throws {
        try await whileCallerWaits { try await questions.list(request) { try await response.write($0) } }
        if !request.hasBatch { try await own.requireMembership("other jobs are not listed") }
    }

    package func show(
        request: Ocr_V1_ShowRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_ShowResponse {
        var response: Ocr_V1_ShowResponse = try await questions.show(request)
        if request.wholeResults { try await completeResults(of: &response.jobs) }
        return response
    }

    package func verify(
        request: Ocr_V1_VerifyRequest, response: GRPCCore.RPCWriter<Ocr_V1_VerifyMessage>,
        context: GRPCCore.ServerContext
    ) async throws {
        try await whileCallerWaits { try await questions.verify(request) { try await response.write($0) } }
    }

    package func status(
        request: Ocr_V1_StatusRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_StatusResponse {
        var response: Ocr_V1_StatusResponse = try await questions.status(request)
        if request.why { response.verdicts = try await verdicts() }
        return response
    }

    package func wait(
        request: Ocr_V1_WaitRequest, response: GRPCCore.RPCWriter<Ocr_V1_WaitProgress>, context: GRPCCore.ServerContext
    ) async throws {
        try await whileCallerWaits { try await questions.wait(request, sinks: sinks, to: response) }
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
        try await whileCallerWaits { try await questions.export(request, sinks: sinks, to: response) }
    }

    package func watches(
        request: Ocr_V1_WatchesRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_WatchesResponse {
        try await questions.watches(request)
    }
}
