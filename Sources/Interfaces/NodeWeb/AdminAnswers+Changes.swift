// What an operator changes from a page: the commands of the same names.

import ClusterModel
import Dashboard
import OCRClient
import Reports
import Results

extension AdminAnswers {
    func change(_ change: Change) async throws -> ChangeAnswer {
        defer { forget() }
        return switch change {
        case .retry(let job): try await retry(JobSelection(ids: [job]))
        case .redo(let job, let reading): try await redo(reading, ids: [job])
        case .redoLowConfidence(let batch, let below, let reading):
            try await redo(reading, batch: batch, below: below)
        case .retryFailed(let batch, nil): try await retry(JobSelection(batch: batch), onlyFailed: true)
        case .retryFailed(let batch, let reason?):
            try await retry(try await failedJobs(in: batch).filter { $0.failure?.code == reason }.map(\.job))
        case .retryFile(let job): try await retry(try await file(of: job))
        case .cancel(let batch): Self.answer("Cancelled", try await client.cancel(JobSelection(batch: batch)))
        case .cancelFile(let job): Self.answer("Cancelled", try await client.cancel(file(of: job)))
        case .dismiss(let batch, let reason):
            Self.answer(
                "Dismissed", try await client.within(nil).dismiss(JobSelection(batch: batch), reason: reason))
        case .remove(let batch):
            ChangeAnswer("Deleted the batch and its results.", count: try await client.remove(batch: batch))
        case .pause(let node): try await pause(node)
        case .resume(let node): try await resume(node)
        case .resumeCluster: try await resume(nil)
        case .drain(let node, let isTrial, let allowsFewer):
            try await drain(node, isTrial: isTrial, allowsFewerReplicas: allowsFewer)
        }
    }

    private func retry(_ jobs: [String]) async throws -> ChangeAnswer {
        // A request without jobs means all of them.
        guard !jobs.isEmpty else { return ChangeAnswer("No failed jobs to retry.", count: 0) }
        return try await retry(JobSelection(ids: jobs), onlyFailed: true)
    }

    private func retry(_ selection: JobSelection, onlyFailed: Bool = false) async throws -> ChangeAnswer {
        Self.answer("Requeued", try await client.retry(selection, onlyFailed: onlyFailed))
    }

    private func file(of job: String) async throws -> JobSelection {
        let line = try await self.job(job, withResult: false).line
        return JobSelection(batch: line.batch, sources: [line.source.bytes])
    }

    private static func answer(_ verb: String, _ changed: ChangeResult) -> ChangeAnswer {
        let done: String = "\(verb) \(HumanText.count(changed.count, "job"))."
        let gap: [String] = changed.gap.map { ["\($0.message). Try again later."] } ?? []
        return ChangeAnswer(
            ([done] + gap + changed.warnings.map { "Warning: \($0)." }).joined(separator: " "), count: changed.count)
    }

    private func redo(_ reading: Change.Reading, batch: String? = nil, below: PageThreshold? = nil, ids: [String] = [])
        async throws -> ChangeAnswer
    {
        // No deadline: scanning the results of a million jobs takes a long time.
        let passes: [RedoProgress] = try await client.within(nil).redo(
            batch: batch, below: below, ids: ids, language: reading.language, asked: reading.options)
        try passes.requireConfirmed()
        func sum(_ count: KeyPath<RedoProgress, UInt64>) -> UInt64 {
            passes.reduce(0) { $0 + $1[keyPath: count] }
        }
        func jobs(_ count: UInt64) -> String { HumanText.count(count, "job") }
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
        let answer = try await client.setPaused(false, node: node, isCluster: node == nil)
        guard node != nil else { return ChangeAnswer("Cluster resumed.") }
        return ChangeAnswer(
            answer.paused
                ? "The node is still paused because the whole cluster is. Resume the cluster on the overview."
                : "Node resumed.")
    }

    private func pause(_ node: String) async throws -> ChangeAnswer {
        let answer = try await client.setPaused(true, node: node)
        return ChangeAnswer("Node paused; \(HumanText.count(answer.running, "job")) still running.")
    }

    private func drain(_ node: String, isTrial: Bool, allowsFewerReplicas: Bool) async throws -> ChangeAnswer {
        var drain = DrainOptions(nodes: [node], reason: "requested from the dashboard")
        (drain.mode, drain.allowFewerReplicas) = (isTrial ? .dryRun : .detach, allowsFewerReplicas)
        let last: DrainUpdate? = try await client.drain(drain)
        let message: String = last?.message ?? ""
        if last?.refused == true { throw OperationError(message, kind: .refused) }
        return ChangeAnswer(
            message.isEmpty ? "Drain started: the node hands over its data and leaves the cluster." : message)
    }
}
