// The answers that the web page shows: those of the commands, asked over the same socket.

import ClusterModel
import Dashboard
import FoundationEssentials
import GRPCCore
import GRPCNIOTransportHTTP2
import NodeEngine
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Reports
import Synchronization
import Wire

/// Asks this node as a command does.
struct AdminAnswers: Answers {
    let client: AdminClient
    let machine: MachineGauges
    let pictures: PictureSource
    let service: AdminService
    let context: OperationContext
    /// This node alone, without its jobs in the ledger: asks nobody else.
    let own: @Sendable () async throws -> Ocr_V1_NodeStatus
    let downloads = Permits(4, of: "downloads")
    private let failures = AnswerCache<FailureSummary>(lasting: .seconds(300))
    private let distributions = AnswerCache<[UInt64]>(lasting: .seconds(60))
    private let clusterMetrics = ClusterMetrics()

    /// Jobs that are listed to find the worst among them: those of one step of confidence may be many.
    private static let reviewedCount = 10_000
    /// The timeout of calls to the node. Nobody waits longer than this for an empty page.
    private static let timeout = Duration.seconds(60)

    static var options: CallOptions {
        var options = CallOptions.defaults
        options.timeout = timeout
        return options
    }

    /// Says of an error what a page can show.
    static func asking<Answer>(_ ask: () async throws -> Answer) async throws(OperationError) -> Answer {
        do {
            return try await ask()
        } catch {
            throw OperationError(from: error)
        }
    }

    // MARK: The run

    func overview() async throws(OperationError) -> Overview {
        try await Self.asking {
            let status = try await client.status(.init(), options: Self.options)
            return Overview(status, failures: try await failures(status.work.failed))
        }
    }

    /// Returns the values for `/metrics`. This node's own are current; those of the cluster may come from a cache.
    func metrics() async throws(OperationError) -> NodeMetrics {
        try await Self.asking {
            if let recent = clusterMetrics.recent(at: .now) {
                let node = try await own()
                var status = recent.status
                status.nodes = status.nodes.map { $0.id == node.id ? node : $0 }
                return NodeMetrics(status, failures: recent.failures, machine)
            }
            let status = try await client.status(.init(), options: Self.options)
            let summary = try await failures(status.work.failed)
            clusterMetrics.keep(status, summary, at: .now)
            return NodeMetrics(status, failures: summary, machine)
        }
    }

    func node(_ name: String) async throws(OperationError) -> NodeAnswer {
        try await Self.asking {
            var request = Ocr_V1_StatusRequest()
            request.node = name
            guard let node = try await client.status(request, options: Self.options).nodes.first else {
                throw OperationError("there is no node \(name)", kind: .notFound)
            }
            return NodeAnswer(node)
        }
    }

    /// The failures of a batch, or of all batches. They are cached, so that not every poll lists them again.
    private func failures(_ total: UInt64, in batch: String? = nil) async throws -> FailureSummary {
        // Not remembered: the first failure must show at once.
        guard total > 0 else { return FailureSummary() }
        if var known = failures.value(of: batch, with: total, at: .now) {
            known.total = total
            return known
        }
        let summary = FailureSummary(try await failedJobs(in: batch), total: total)
        failures.keep(summary, of: batch, with: total, at: .now)
        return summary
    }

    /// Clears the cached answers, so that a change shows in the next poll.
    func forget() {
        failures.forget()
        distributions.forget()
    }

    func failedJobs(in batch: String?) async throws -> [JobRow] {
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.outcome = Outcome.failed.name
        request.limit = UInt64(FailureSummary.countedLimit)
        return try await jobs(request)
    }

    private func jobs(_ request: Ocr_V1_JobsRequest) async throws -> [JobRow] {
        try await client.jobs(request, options: Self.options) { response in
            var rows: [JobRow] = []
            for try await line in response.messages { rows.append(JobRow(line)) }
            return rows
        }
    }

    // MARK: Batches and pages

    func batch(_ name: String) async throws(OperationError) -> BatchAnswer {
        try await Self.asking {
            let batches = try await client.batches(.init(), options: Self.options).batches
            guard let found = batches.first(where: { $0.counts.label == name }) else {
                throw OperationError("there is no batch \(name)", hint: "see the overview", kind: .notFound)
            }
            var answer = BatchAnswer(
                batch: BatchRow(found.counts), language: found.language, outputs: found.outputs,
                createdSeconds: found.createdSeconds, sink: found.hasSink ? found.sink : nil,
                failures: try await failures(found.counts.failed, in: name),
                confidences: try await confidences(found.counts.done, in: name))
            if (1...UInt64(FailureSummary.countedLimit)).contains(found.counts.cancelled) {
                // If they cannot be listed, downloads stay marked as partial.
                answer.dismissed = (try? await client.ids(of: .cancelled, in: name) { $0.part.isWithdrawn })?.count ?? 0
            }
            return answer
        }
    }

    func files(_ question: FilesQuestion) async throws(OperationError) -> FilesAnswer {
        try await Self.asking {
            var request = Ocr_V1_JobsRequest()
            if let batch = question.batch { request.batch = batch }
            if let state = question.state { request.outcome = state.rawValue }
            (request.files.contains, request.files.natural) = (question.text, true)
            request.files.after = Data(question.after)
            request.files.limit = UInt32(clamping: question.limit)
            return try await client.jobs(request, options: Self.options) { response in
                var answer = FilesAnswer()
                do {
                    for try await line in response.messages {
                        if line.hasNextFiles { answer.next = line.nextFiles.base64EncodedString() }
                        if line.hasFile { answer.files.append(FileRow(line)) }
                    }
                } catch {
                    // While a submission runs, the files so far are still worth showing.
                    let failure = OperationError(from: error)
                    guard failure.kind == .incomplete else { throw failure }
                    answer.incompleteReason = failure.message
                }
                return answer
            }
        }
    }

    func review(_ question: ReviewQuestion) async throws(OperationError) -> ReviewAnswer {
        try await Self.asking {
            let confidences = try await distribution(of: question.batch)
            // As low a limit as gives enough of them: what is found first is not the worst.
            let wanted = question.offset + question.limit
            var (enough, limit) = (UInt64(0), question.below)
            for (step, count) in confidences.enumerated() where enough < wanted {
                enough += count
                if enough >= wanted { limit = min(limit, Float(step + 1)) }
            }
            var request = Ocr_V1_JobsRequest()
            if let batch = question.batch { request.batch = batch }
            request.belowConfidence = limit
            request.limit = UInt64(Self.reviewedCount)
            var found: [JobRow] = try await jobs(request)
            // The distribution also counts superseded jobs, which are not listed.
            if found.count < wanted, limit < question.below {
                request.belowConfidence = question.below
                found = try await jobs(request)
            }
            found.sort {
                ($0.confidence ?? 0, $0.source, $0.job) < ($1.confidence ?? 0, $1.source, $1.job)
            }
            let worst = Array(found.dropFirst(question.offset).prefix(question.limit))
            let seen = UInt64(min(question.offset, found.count) + worst.count)
            let isAll: Bool = request.belowConfidence == question.below && found.count < Self.reviewedCount
            let total = isAll ? 0 : confidences.prefix(Int(question.below.rounded(.up))).reduce(0, +)
            return ReviewAnswer(
                jobs: worst, moreCount: max(total, UInt64(found.count)) - seen, confidences: confidences)
        }
    }

    /// The confidence distribution of a batch. It is cached, so that not every poll asks for it again.
    private func confidences(_ done: UInt64, in batch: String) async throws -> [UInt64] {
        if let known = distributions.value(of: batch, with: done, at: .now) { return known }
        let counts = try await distribution(of: batch)
        distributions.keep(counts, of: batch, with: done, at: .now)
        return counts
    }

    /// Done jobs by the confidence of their worst page.
    private func distribution(of batch: String?) async throws -> [UInt64] {
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.distribution = true
        return try await client.jobs(request, options: Self.options) { response in
            var counts: [UInt64] = []
            for try await line in response.messages where !line.distribution.isEmpty { counts = line.distribution }
            return counts
        }
    }

    func page(_ question: PageQuestion) async throws(OperationError) -> PageAnswer {
        try await Self.asking {
            let job = try await job(question, withResult: true)
            var answer = try PageAnswer(job, page: question.isOfFile ? nil : question.page)
            // Without a result a job knows its own pages only.
            let others = answer.pageCount == nil ? await parts(of: job) : FileParts()
            let named: Batch = try await pictures.batch(job.line.batch)
            let batch: BatchID = named.id
            // Such boxes belong to the picture as the file has it.
            if named.profile.coordinates == .source { (answer.rotation, answer.skew) = (0, 0) }
            answer.findNeighbours(of: job, in: batch, others: others)
            guard question.isOfFile, let wanted = question.page, wanted != answer.page else { return answer }
            guard let location = answer.location(of: wanted, from: job, in: batch, others: others) else {
                throw OperationError("the file has no page \(wanted)", kind: .notFound)
            }
            return try await page(PageQuestion(job: location.job, page: wanted))
        }
    }

    /// How long the file of a job is, as far as its other parts tell.
    private func parts(of job: Ocr_V1_JobDetail) async -> FileParts {
        let file = JobTarget(source: Array(job.line.source))
        guard let jobs = try? await client.jobs(of: file, in: job.line.batch, withResults: false, options: Self.options)
        else { return FileParts() }
        var parts = FileParts()
        parts.lastPage = jobs.filter(\.line.hasLastPage).map { Int($0.line.lastPage) }.max()
        if let done = jobs.first(where: { $0.line.outcome == Outcome.done.name }),
            let detail = try? await self.job(PageQuestion(job: done.line.job, page: nil), withResult: true)
        {
            parts.pageCount = (try? ResultCodec.decode(Array(detail.result), withOutputs: false))?.filePageCount
        }
        return parts
    }

    func job(_ question: PageQuestion, withResult: Bool) async throws -> Ocr_V1_JobDetail {
        try await client.jobs(of: JobTarget(id: question.job), withResults: withResult, options: Self.options)[0]
    }

    func picture(_ question: PageQuestion) async throws(OperationError) -> Picture {
        try await Self.asking {
            try await pictures.picture(of: try await job(question, withResult: false), page: question.page)
        }
    }

    func thumbnail(_ question: PageQuestion) async throws(OperationError) -> Picture {
        try await Self.asking {
            try await pictures.thumbnail(of: try await job(question, withResult: false), page: question.page)
        }
    }

    func words(_ question: PageQuestion) async throws(OperationError) -> PageWords {
        try await Self.asking {
            try await pictures.words(of: try await job(question, withResult: true), page: question.page)
        }
    }

    func uploadOptions() async throws(OperationError) -> UploadOptions {
        try await Self.asking {
            let (languages, qualities) = try await service.admissions.installedChoices()
            let facts: NodeFacts = service.facts
            let outputs: Set<Profile.Output> = Set(facts.defaultProfile.outputs + [.words, .pdfLayer])
            return UploadOptions(
                languages: languages, defaultLanguage: facts.defaultLanguage, qualities: qualities.map(\.rawValue),
                defaultQuality: facts.defaultProfile.quality.rawValue, outputs: outputs.map(\.rawValue).sorted())
        }
    }

    func search(_ question: SearchQuestion) async throws(OperationError) -> SearchAnswer {
        try await Self.asking {
            let result: SearchResult = try await client.search(
                question.query, in: question.batch, limit: question.limit, options: Self.options)
            if let gap = result.gap, !question.isPartial { throw gap }
            var answer = SearchAnswer(hits: result.hits.map(FoundPage.init))
            answer.hasMore = result.hasMore
            answer.incompleteReason = result.gap?.description ?? result.warnings.joined(separator: "; ")
            (answer.suggestions, answer.suggestedQuery) = (result.suggestions, result.suggestedQuery)
            return answer
        }
    }
}
