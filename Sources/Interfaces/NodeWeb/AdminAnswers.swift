// The answers that the web page shows: those of the commands, asked over the same socket.

import ClusterModel
import Dashboard
import FoundationEssentials
import NodeEngine
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Reports
import Results

/// Asks this node as a command does.
struct AdminAnswers: Answers {
    let client: AdminClient
    let host: HostNode
    let pictures: PictureSource
    let context: OperationContext
    let downloads = Permits(4, of: "downloads")
    private let failures = AnswerCache<FailureSummary>(lasting: .seconds(300))
    private let distributions = AnswerCache<[UInt64]>(lasting: .seconds(60))
    private let clusterMetrics = ClusterMetrics()

    /// Jobs that are listed to find the worst among them: those of one step of confidence may be many.
    private static let reviewedCount = 10_000
    /// The timeout of calls to the node. Nobody waits longer than this for an empty page.
    static let timeout: Duration = .seconds(60)

    func explain(_ error: any Error) -> OperationError { OperationError(from: error) }

    // MARK: The run

    func overview() async throws -> Overview {
        let status = try await client.status()
        return Overview(status, failures: try await failures(status.work.failed))
    }

    /// Returns the values for `/metrics`. This node's own are current; those of the cluster may come from a cache.
    func metrics() async throws -> NodeMetrics {
        var current: Overview
        if let recent = clusterMetrics.recent(at: .now) {
            let node = try await host.status()
            current = recent
            current.status.nodes = recent.status.nodes.map { $0.id == node.id ? node : $0 }
        } else {
            current = try await overview()
            clusterMetrics.keep(current, at: .now)
        }
        var metrics = NodeMetrics(current)
        (metrics.recognition, metrics.pages) = (host.gauges.recognition, host.gauges.pageCount)
        (metrics.commits, metrics.droppedLogLines) = (host.gauges.commitCount, NodeLog.droppedLines.value)
        return metrics
    }

    func node(_ name: String) async throws -> NodeStatus {
        guard let node = try await client.status(of: name).nodes.first else {
            throw OperationError("there is no node \(name)", kind: .notFound)
        }
        return node
    }

    /// The failures of a batch, or of all batches. They are cached, so that not every poll lists them again.
    private func failures(_ total: UInt64, in batch: String? = nil) async throws -> FailureSummary {
        // Not remembered: the first failure must show at once.
        guard total > 0 else { return FailureSummary() }
        var summary: FailureSummary = try await failures.value(of: batch, with: total) {
            FailureSummary(try await failedJobs(in: batch), total: total)
        }
        summary.total = total
        return summary
    }

    /// Clears the cached answers, so that a change shows in the next poll.
    func forget() {
        failures.forget()
        distributions.forget()
    }

    func failedJobs(in batch: String?) async throws -> [JobLine] {
        try await client.collect(JobQuery(batch: batch, state: .failed, limit: FailureSummary.countedLimit)) { $0 }
    }

    // MARK: Batches and pages

    func batch(_ name: String) async throws -> JSONValue {
        let batches = try await client.batches().batches
        guard let found = batches.first(where: { $0.counts.label == name }) else {
            throw OperationError("there is no batch \(name)", hint: "see the overview", kind: .notFound)
        }
        let failures: FailureSummary = try await failures(found.counts.failed, in: name)
        // Done jobs by the confidence of their worst page. Cached, so that not every poll asks for them again.
        let confidences: [UInt64] = try await distributions.value(of: name, with: found.counts.done) {
            try await client.confidences(of: name)
        }
        // Of the cancelled jobs, those that no longer fail the batch.
        var dismissed: [String]?
        if (1...UInt64(FailureSummary.countedLimit)).contains(found.counts.cancelled) {
            // If they cannot be listed, downloads stay marked as partial.
            let cancelled = JobQuery(batch: name, state: .cancelled)
            dismissed = try? await client.collect(cancelled) { $0.part.isWithdrawn ? $0.job : nil }
        }
        return .object([
            ("batch", found.counts.row), ("language", .text(found.language)), ("sink", JSONValue(found.sink)),
            ("outputs", .array(found.outputs.map(JSONValue.text))), ("created_seconds", .integer(found.createdSeconds)),
            ("failures", failures.json), ("dismissed", JSONValue(dismissed?.count ?? 0)),
            ("confidences", .array(confidences.map(JSONValue.unsigned))),
        ])
    }

    /// By source in natural order, then by batch. A page before the end may have fewer files than its limit.
    func files(_ query: JobQuery, after: [UInt8], containing text: String) async throws -> JSONValue {
        let page: FilePage = try await client.files(query, after: after, containing: text, isNatural: true)
        let files: [JSONValue] = page.files.map { job, counts in
            .object([
                ("job", job.row), ("jobs", counts.jobs.row(damaged: counts.damaged)),
                ("pages", JSONValue(job.part.filePageCount)), ("damage", JSONValue(job.damage)),
            ])
        }
        return .object([
            ("files", .array(files)), ("next", JSONValue(page.next.map { Data($0).base64EncodedString() })),
            // While a submission runs, the files so far are still worth showing.
            ("incomplete_reason", .text(page.gap?.message ?? "")),
        ])
    }

    func review(_ batch: String?, below: PageThreshold, offset: Int, limit: Int) async throws -> JSONValue {
        let confidences = try await client.confidences(of: batch, byAccuracy: below.isAccuracy)
        // As low a limit as gives enough of them: what is found first is not the worst.
        let wanted = offset + limit
        var (enough, lowered) = (UInt64(0), below)
        for (step, count) in confidences.enumerated() where enough < wanted {
            enough += count
            if enough >= wanted { lowered.limit = min(lowered.limit, Float(step + 1)) }
        }
        var query = JobQuery(batch: batch, below: lowered, limit: Self.reviewedCount)
        let ranked: @Sendable (JobLine) -> (rank: (Float, String, String), line: JobLine) = { line in
            let score: Float? = below.isAccuracy ? line.accuracy : line.review?.confidence
            return ((score ?? 0, line.source.text, line.job), line)
        }
        var found = try await client.collect(query, ranked)
        // The distribution also counts superseded jobs, which are not listed.
        if found.count < wanted, lowered != below {
            query.below = below
            found = try await client.collect(query, ranked)
        }
        found.sort { $0.rank < $1.rank }
        let worst: [JSONValue] = found.dropFirst(offset).prefix(limit).map(\.line.row)
        let seen = UInt64(min(offset, found.count) + worst.count)
        let isAll: Bool = query.below == below && found.count < Self.reviewedCount
        let total = isAll ? 0 : confidences.prefix(Int(below.limit.rounded(.up))).reduce(0, +)
        return .object([
            ("jobs", .array(worst)), ("more_count", .unsigned(max(total, UInt64(found.count)) - seen)),
            ("confidences", .array(confidences.map(JSONValue.unsigned))),
        ])
    }

    func page(_ question: PageQuestion) async throws -> PageAnswer {
        let job = try await job(question.job, withResult: true)
        var answer = try PageAnswer(job.line, job.record, page: question.isOfFile ? nil : question.page)
        // Without a result a job knows its own pages only.
        let others = answer.pageCount == nil ? await parts(of: job) : FileParts()
        let named: Batch = try await host.batch(named: job.line.batch)
        let batch: BatchID = named.id
        if named.improves == nil, job.line.part.outcome == .done,
            try await client.isSuperseded(job.line, in: batch.selector)
        {
            throw OperationError.notFound("the page belongs to an earlier version of its file")
        }
        // Without a page model, such boxes fit only the picture as the file has it.
        if named.profile.coordinates == .source, (try? job.record.get())?.result?.pages.first?.model.isEmpty == true {
            (answer.rotation, answer.skew) = (0, 0)
        }
        answer.findNeighbours(of: job, in: batch, others: others)
        guard question.isOfFile, let wanted = question.page, wanted != answer.page else { return answer }
        guard let location = answer.location(of: wanted, from: job, in: batch, others: others) else {
            throw OperationError("the file has no page \(wanted)", kind: .notFound)
        }
        var located: PageQuestion = question
        (located.job, located.isOfFile) = (location.job, false)
        return try await page(located)
    }

    /// How long the file of a job is, as far as its other parts tell.
    private func parts(of job: JobDetail) async -> FileParts {
        let file = JobTarget(source: job.line.source.bytes)
        guard let jobs = try? await client.jobs(of: file, in: job.line.batch, withResults: false)
        else { return FileParts() }
        var parts = FileParts()
        parts.lastPage = jobs.compactMap(\.line.lastPage).max()
        if let done = jobs.first(where: { $0.line.part.outcome == .done }),
            let detail = try? await self.job(done.line.job, withResult: true)
        {
            parts.pageCount = try? detail.record.get().result?.filePageCount
        }
        return parts
    }

    func job(_ id: String, withResult: Bool) async throws -> JobDetail {
        try await client.jobs(of: JobTarget(id: id), withResults: withResult)[0]
    }

    func picture(_ question: PageQuestion) async throws -> Picture {
        try await pictures.picture(of: try await job(question.job, withResult: false), page: question.page)
    }

    func thumbnail(_ question: PageQuestion) async throws -> Picture {
        try await pictures.thumbnail(of: try await job(question.job, withResult: false), page: question.page)
    }

    func words(_ question: PageQuestion) async throws -> PageWords {
        try await pictures.words(of: try await job(question.job, withResult: true), page: question.page)
    }

    func uploadOptions() async throws -> JSONValue {
        let (languages, qualities) = try await host.installedChoices()
        let facts: NodeFacts = host.facts
        // The default outputs, and the one that keeps uploads for their searchable PDFs.
        let outputs: [String] = Set(facts.defaultProfile.outputs + [.pdfLayer]).map(\.rawValue).sorted()
        return .object([
            ("languages", .array(languages.map(JSONValue.text))), ("outputs", .array(outputs.map(JSONValue.text))),
            ("default_language", .text(facts.defaultLanguage(for: facts.defaultProfile))),
            ("qualities", .array(qualities.map { .text($0.rawValue) })),
            ("default_quality", .text(facts.defaultProfile.quality.rawValue)),
        ])
    }

    func search(_ query: String, in batch: String?, limit: Int, isName: Bool, isPartial: Bool) async throws -> JSONValue
    {
        let result: SearchResult = try await client.search(
            query, nameVariants: isName ? [] : nil, in: batch, limit: limit)
        if let gap = result.gap, !isPartial { throw gap }
        let hits: [JSONValue] = result.hits.map { hit in
            let members: [(String, JSONValue)] = [
                ("job", .text(hit.job)), ("source", .text(hit.source)), ("batch", .text(hit.batch)),
                ("page", JSONValue(max(1, hit.page ?? 1))), ("pages", JSONValue(max(1, hit.pageCount ?? 1))),
                ("snippet", .array(SnippetPart.parts(of: hit.markedSnippet).map(\.json))),
                ("corners", .array(hit.corners.map(JSONValue.float))),
            ]
            return .object(members + hit.matchFields)
        }
        return .object([
            ("hits", .array(hits)), ("has_more", .bool(result.hasMore)),
            ("incomplete_reason", .text(result.gap?.description ?? result.warnings.joined(separator: "; "))),
            ("suggestions", .array(result.suggestions.map(JSONValue.text))),
            ("suggested_query", JSONValue(result.suggestedQuery)),
        ])
    }
}
