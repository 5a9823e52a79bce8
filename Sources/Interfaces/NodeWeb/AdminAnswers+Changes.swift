// What an operator changes from a page: the commands of the same names.

import ClusterModel
import Dashboard
import GRPCCore
import NodeRuntime
import Results
import Wire

extension AdminAnswers {
    func change(_ change: Change) async throws(OperationError) -> ChangeAnswer {
        defer { forget() }
        return try await Self.asking {
            switch change {
            case .retry(let job): try await retry { $0.jobs = [job] }
            case .redo(let job, let reading): try await redo(reading) { $0.jobs = [job] }
            case .redoPoor(let batch, let below, let reading):
                try await redo(reading) {
                    if let batch { $0.batch = batch }
                    $0.belowConfidence = below
                }
            case .retryFailed(let batch, nil):
                try await retry {
                    if let batch { $0.batch = batch }
                    $0.onlyFailed = true
                }
            case .retryFailed(let batch, let reason?):
                try await retry(try await failedJobs(in: batch).filter { $0.reason == reason }.map(\.job))
            case .retryFile(let job): try await retryFile(of: job)
            case .cancel(let batch): try await cancel { $0.batch = batch }
            case .cancelFile(let job): try await cancelFile(of: job)
            case .remove(let batch): try await remove(batch)
            case .pause(let node): try await pause(node)
            case .resume(let node): try await resume(node)
            case .resumeCluster: try await resume(nil)
            case .drain(let node, let isTrial, let allowsFewer):
                try await drain(node, isTrial: isTrial, allowsFewerReplicas: allowsFewer)
            }
        }
    }

    private func retry(_ jobs: [String]) async throws -> ChangeAnswer {
        // A request without jobs means all of them.
        guard !jobs.isEmpty else { return ChangeAnswer("No failed jobs to retry.", count: 0) }
        return try await retry {
            $0.jobs = jobs
            $0.onlyFailed = true
        }
    }

    private func retry(_ fill: (inout Ocr_V1_RetryRequest) -> Void) async throws -> ChangeAnswer {
        var request = Ocr_V1_RetryRequest()
        fill(&request)
        return Self.answer("Requeued", try await client.retry(request, options: Self.options))
    }

    private func retryFile(of job: String) async throws -> ChangeAnswer {
        let line = try await self.job(PageQuestion(job: job, page: nil), withResult: false).line
        return try await retry { ($0.batch, $0.sources) = (line.batch, [line.source]) }
    }

    private func cancelFile(of job: String) async throws -> ChangeAnswer {
        let line = try await self.job(PageQuestion(job: job, page: nil), withResult: false).line
        return try await cancel { ($0.batch, $0.sources) = (line.batch, [line.source]) }
    }

    private func cancel(_ fill: (inout Ocr_V1_CancelRequest) -> Void) async throws -> ChangeAnswer {
        var request = Ocr_V1_CancelRequest()
        fill(&request)
        return Self.answer("Cancelled", try await client.cancel(request, options: Self.options))
    }

    private func remove(_ batch: String) async throws -> ChangeAnswer {
        var request = Ocr_V1_RemoveBatchRequest()
        request.name = batch
        let count = try await client.removeBatch(request, options: Self.options).count
        return ChangeAnswer("Deleted the batch and its results.", count: count)
    }

    private static func answer(_ verb: String, _ changed: Ocr_V1_CountResponse) -> ChangeAnswer {
        let rest =
            changed.unknownShards == 0 ? "" : " \(changed.unknownShards) shards did not respond: try again later."
        return ChangeAnswer(
            "\(verb) \(HumanText.count(changed.count)) \(changed.count == 1 ? "job" : "jobs")." + rest,
            count: changed.count)
    }

    private func redo(
        _ reading: Change.Reading, _ fill: (inout Ocr_V1_RedoRequest) -> Void
    ) async throws -> ChangeAnswer {
        var request = Ocr_V1_RedoRequest()
        fill(&request)
        if let language = reading.language { request.language = language }
        request.asked = reading.options
        // No deadline: a look at the results of a million jobs takes its time.
        let passes = try await client.redo(request) { response in
            var passes: [Ocr_V1_RedoProgress] = []
            for try await progress in response.messages where progress.finished { passes.append(progress) }
            return passes
        }
        func sum(_ count: KeyPath<Ocr_V1_RedoProgress, UInt64>) -> UInt64 {
            passes.reduce(0) { $0 + $1[keyPath: count] }
        }
        func jobs(_ count: UInt64) -> String { "\(HumanText.count(count)) \(count == 1 ? "job" : "jobs")" }
        var said: [String] = []
        if sum(\.newCount) > 0 {
            said.append("Queued \(jobs(sum(\.newCount))) for reprocessing. The better result is kept.")
        }
        if sum(\.knownCount) > 0 { said.append("Already reprocessed with these options: \(jobs(sum(\.knownCount))).") }
        if sum(\.same) > 0 {
            said.append(
                "\(jobs(sum(\.same))) would use the same options as before: choose a different language or model.")
        }
        if let skipping = passes.first(where: { $0.skipped > 0 }) {
            said.append("Skipped: \(jobs(sum(\.skipped))), because \(skipping.skippedReason).")
        }
        return ChangeAnswer(
            said.isEmpty ? "Nothing to reprocess." : said.joined(separator: " "), count: sum(\.newCount))
    }

    /// - Parameter node: nil for the cluster.
    private func resume(_ node: String?) async throws -> ChangeAnswer {
        var request = Ocr_V1_PauseRequest()
        if let node { request.node = node } else { request.cluster = true }
        let answer = try await client.resume(request, options: Self.options)
        guard node != nil else { return ChangeAnswer("Cluster resumed.") }
        return ChangeAnswer(
            answer.paused
                ? "The node is still paused because the whole cluster is. Resume the cluster on the overview."
                : "Node resumed.")
    }

    private func pause(_ node: String) async throws -> ChangeAnswer {
        var request = Ocr_V1_PauseRequest()
        request.node = node
        let answer = try await client.pause(request, options: Self.options)
        return ChangeAnswer("Node paused; \(answer.running) jobs still running.")
    }

    private func drain(_ node: String, isTrial: Bool, allowsFewerReplicas: Bool) async throws -> ChangeAnswer {
        var request = Ocr_V1_DrainRequest()
        request.node = node
        request.dryRun = isTrial
        request.allowFewerReplicas = allowsFewerReplicas
        request.detach = !isTrial
        request.reason = "requested from the dashboard"
        let last = try await client.drain(request, options: Self.options) { response in
            var last = Ocr_V1_DrainProgress()
            for try await progress in response.messages { last = progress }
            return last
        }
        if last.refused { throw OperationError(last.message, kind: .refused) }
        return ChangeAnswer(
            last.message.isEmpty ? "Drain started: the node hands over its data and leaves the cluster." : last.message)
    }
}
