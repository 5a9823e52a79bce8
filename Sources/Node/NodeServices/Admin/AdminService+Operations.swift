// Operators' changes, of jobs, of batches, of what takes work: on the whole cluster, from any node.

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import NodeCore
import NodeEngine
import NodeSupport
import Wire

extension AdminService {
    package func retry(
        request: Ocr_V1_RetryRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_CountResponse {
        try await operate(
            .retry(onlyFailed: request.onlyFailed), batch: request.hasBatch ? request.batch : nil,
            jobs: request.jobs, sources: request.sources)
    }

    package func cancel(
        request: Ocr_V1_CancelRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_CountResponse {
        if request.dismiss, request.jobs.isEmpty { throw OperationError.badUsage("name the jobs to dismiss") }
        return try await operate(
            request.dismiss ? .dismiss : .cancel, batch: request.hasBatch ? request.batch : nil, jobs: request.jobs,
            sources: request.sources)
    }

    package func relabel(
        request: Ocr_V1_RelabelRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_CountResponse {
        guard (1...Limits.sourceByteCount).contains(request.pattern.count) else {
            throw OperationError.badUsage("a pattern must have 1 to \(Limits.sourceByteCount) bytes")
        }
        let batch = request.hasBatch ? try await own.batch(named: request.batch) : nil
        let scope = try await sinks.models.scope(of: batch?.id.name ?? "", batch, sink: batch?.sink)
        let (language, complaint) = try await admissions.read(
            language: request.language, models: batch?.profile.models ?? .fast, in: scope)
        if let complaint { throw OperationError.missingLanguage(complaint) }
        if !AdaptedModel.all(in: language).isEmpty {
            guard let batch else {
                throw OperationError.badUsage("specify the --batch that is to use an adapted model")
            }
            try await admissions.declareModels(of: [language], in: batch)
        }
        return try await operate(
            .relabel(language: language, pattern: Array(request.pattern), redo: request.redo),
            batch: request.hasBatch ? request.batch : nil, jobs: [], sources: [])
    }

    private func operate(
        _ kind: ClusterModel.Operation.Kind, batch name: String?, jobs: [String], sources: [Data]
    ) async throws -> Ocr_V1_CountResponse {
        let running: Departure.RunningRequest = try departure.beginSubmission()
        defer { withExtendedLifetime(running) {} }
        if name == nil, jobs.isEmpty, sources.isEmpty { try await own.requireMembership("nothing was changed") }
        var response = Ocr_V1_CountResponse()
        do {
            try await sinks.catchUp(try await affectedBatches(named: name, jobs: jobs, hasSources: !sources.isEmpty))
        } catch let error as OperationError where kind == .cancel && error.kind == .incomplete {
            // An operator must be able to cancel jobs while their sink is down.
            response.warnings = [error.message]
        }
        let selection: ClusterModel.Operation.Selection
        var candidates: [(text: String, keys: [JobKey])] = []
        var orders: [(id: UInt64, batch: BatchID)] = []
        if jobs.isEmpty, sources.isEmpty {
            if let name { selection = .batch(try await own.batch(named: name).id) } else { selection = .allBatches }
            for found in try await own.batches(named: name) {
                let batch: BatchID = found.id
                do {
                    try await admissions.withdrawOrders(against: kind, on: found)
                    if let record = try await admissions.order(kind, in: batch) { orders.append((record.id, batch)) }
                    if kind != .cancel, orders.last?.batch == batch { try await sinks.openSink(of: batch) }
                } catch let error as OperationError {
                    response.warnings.append(error.message)
                }
            }
        } else {
            candidates = try await self.candidates(
                jobs: jobs, sources: sources.map { SourceReference(bytes: Array($0)) }, batch: name)
            let keys = Set(candidates.flatMap(\.keys)).sorted()
            guard keys.count <= Limits.operationJobCount else {
                throw OperationError.badUsage(
                    "\(keys.count) jobs are too many for one request", hint: "specify --batch, or fewer jobs")
            }
            selection = .jobs(keys)
        }
        let operation = ClusterModel.Operation(kind: kind, selection: selection)
        guard case .changed(let count, let found, let missing) = try await changes.reply({ .operate($0, operation) })
        else {
            throw OperationError("the node did not confirm the operation", code: "internal")
        }
        // Also if nothing has changed: repeating the command records what an earlier one could not.
        response.warnings += try await sinks.journalJobCommands(
            for: selection, hasRestarted: count > 0 && kind != .cancel)
        response.unrecorded = !response.warnings.isEmpty
        for (id, batch) in orders where try await admissions.outlastsScans(id, in: batch) {
            response.warnings.append("batch \(batch.name) is still being submitted; the rest will be changed as well")
        }
        response.count = UInt64(count)
        if case .retry = kind { response.count += UInt64(try await sinks.retryPDFs(of: selection)) }
        response.unknownShards = UInt64(missing.count)
        let there = Set(found)
        // What lies in a shard that did not answer may well be there.
        response.notFound = candidates.filter { _, keys in
            !keys.contains { there.contains($0) || missing.contains(facts.layout.shard(of: $0)) }
        }.map(\.text)
        return response
    }

    /// The batches in which a command may select jobs. Jobs that the cluster knows by their IDs name their own.
    private func affectedBatches(named name: String?, jobs: [String], hasSources: Bool) async throws -> [Batch] {
        let batches: [Batch] = try await own.batches(named: name).filter { $0.sink != nil }
        let keys: [JobKey] = jobs.compactMap { Bits128(hex: $0).map(JobKey.init) }
        guard !batches.isEmpty, !hasSources, (1...Limits.lookupCount).contains(keys.count) else { return batches }
        let found: [JobKey: Ocr_V1_JobDetail] = try await questions.details(of: keys).found
        guard keys.allSatisfy({ found[$0] != nil }) else { return batches }
        let names: Set<String> = Set(found.values.map(\.line.batch))
        return batches.filter { names.contains($0.id.name) || names.contains($0.id.selector) }
    }

    /// The keys that jobs and sources of a request can mean.
    private func candidates(
        jobs: [String], sources: [SourceReference], batch name: String?
    ) async throws -> [(text: String, keys: [JobKey])] {
        let batches = try await own.batches(named: name).map(\.id)
        var candidates = jobs.map { (text: $0, keys: Bits128(hex: $0).map { [JobKey($0)] } ?? []) }
        for source in sources {
            candidates.append((source.withoutSecrets.text, try await questions.keys(of: source, in: batches)))
        }
        return candidates
    }

    // MARK: Pause

    package func pause(
        request: Ocr_V1_PauseRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_PauseResponse {
        try await setPaused(true, request)
    }

    package func resume(
        request: Ocr_V1_PauseRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_PauseResponse {
        try await setPaused(false, request)
    }

    private func setPaused(_ isPaused: Bool, _ request: Ocr_V1_PauseRequest) async throws -> Ocr_V1_PauseResponse {
        var request = request
        request.resume = !isPaused
        guard let other = try await questions.otherNode(request.hasNode ? request.node : nil) else {
            return try await setPausedHere(request)
        }
        request.clearNode()
        return try await other.ask(PeerMethod.Pause.self, request)
    }

    /// Pauses or resumes this node, or the cluster through it.
    func setPausedHere(_ request: Ocr_V1_PauseRequest) async throws -> Ocr_V1_PauseResponse {
        let isPaused = !request.resume
        let before = loop.snapshot
        var response = Ocr_V1_PauseResponse()
        if request.cluster {
            response.changed = before?.isClusterPaused != isPaused
            _ = try await changes.reply { .setClusterPaused($0, isPaused) }
        } else {
            _ = try await changes.reply { isPaused ? .pause($0) : .resume($0) }
            response.changed = before?.isPaused != loop.snapshot?.isPaused
        }
        // A node that was paused by itself goes on being so when the cluster is resumed, and the other way round.
        response.paused = loop.snapshot?.isPaused ?? isPaused
        response.running = UInt64(loop.snapshot?.runningCount ?? 0)
        return response
    }

    // MARK: Batches

    package func removeBatch(
        request: Ocr_V1_RemoveBatchRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_CountResponse {
        let batch = try await own.batch(named: request.name)
        if let first = batch.improves, ModelCatalogue.isDeclaration(batch), try await own.batch(first) != nil {
            throw OperationError.refused(
                "model-in-use", "this records a model that batch \(first.name) uses",
                hint: "it is removed with that batch")
        }
        try await admissions.withdrawOrders(against: .cancel, on: batch)
        let removed = try await [batch] + own.secondPasses(of: [batch.id])
        let survey = try await questions.survey()
        var response = Ocr_V1_CountResponse()
        response.count = UInt64(removed.reduce(0) { $0 + (survey.counts[$1.id]?.total ?? 0) })
        response.unknownShards = UInt64(survey.choice.unknown.count)
        let removal = BatchRemoval(seconds: Int64(Date().timeIntervalSince1970), nodeName: facts.name)
        let answer = try await changes.reply {
            .removeBatch($0, batch.id.name, generation: batch.id.generation, removal: removal)
        }
        if case .refused(let reason) = answer {
            throw OperationError.notFound(reason)
        }
        return response
    }
}
