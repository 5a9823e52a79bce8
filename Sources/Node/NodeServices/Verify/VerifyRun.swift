// One run of `node verify`: takes the jobs of a sample, spreads them over the nodes, a few at once for each, and says of every
// one how it ended.

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import Reports
import SystemSupport
import Wire

/// How a job of a sample ended; the raw values are those of `VerifiedJob.verdict`.
enum VerifyVerdict: String, Sendable {
    case equal, divergent
    /// The file is another one now.
    case changed
    /// Nobody gives the file.
    case unreadable
    /// It could not be recognised again.
    case failed

    /// Why there is no second result.
    init(_ failure: Failure) {
        switch failure.code {
        case .sourceChanged, .objectChanged: self = .changed
        case .sourceMissing, .sourceUnreadable, .sourceUnreachable, .objectMissing, .notARegularFile, .emptyFile:
            self = .unreadable
        case .undecodable, .unsupportedFormat, .tooManyPixels, .tooManyBytes, .tooManyPages, .languageUnavailable,
            .timeout, .outOfMemory, .workerCrashed, .workerKilled, .workerProtocol, .cpuLimit, .engineError,
            .interrupted:
            self = .failed
        }
    }
}

struct VerifyRun: Sendable {
    private let questions: ClusterQuestions
    private let verifiers: [Verifier]
    private let survey: ClusterSurvey
    private let batches: [BatchID: Batch]
    /// Nil: all of them.
    private let batch: BatchID?
    private let permits: VerifierPermits
    /// Results that differ are compared one at a time: with their outputs they may be large.
    private let comparisons = BlockingQueue("verify-compare")

    /// How long a node may take to find its next jobs for the sample.
    private static let sampleTimeout = Duration.seconds(600)
    /// How many times the sample is restarted because a node did not answer.
    private static let feedAttemptCount = 3

    /// - Parameters:
    ///   - batches: those whose jobs are in the sample.
    ///   - isOne: whether only the first of them is meant.
    init(
        _ questions: ClusterQuestions, _ verifiers: [Verifier], _ survey: ClusterSurvey, _ batches: [Batch], isOne: Bool
    ) {
        self.questions = questions
        self.verifiers = verifiers
        self.survey = survey
        self.batches = Dictionary(batches.map { ($0.id, $0) }) { first, _ in first }
        batch = isOne ? batches.first?.id : nil
        permits = VerifierPermits(verifiers)
    }

    // MARK: The sample

    /// Verifies the requested number of jobs, or all if there are fewer, and reports each as soon as it has ended.
    func run(_ wanted: Int, _ write: (Ocr_V1_VerifiedJob) async throws -> Void) async throws -> Ocr_V1_VerifySummary {
        var feed = SampleFeed(fetches(survey))
        var unknown = survey.choice.unknown.count
        var attempts = Self.feedAttemptCount
        // More than the nodes are given at once: a job that waits for its node holds up none for the others.
        let limit = min(Limits.verifyJobCount, 2 * verifiers.reduce(0) { $0 + $1.permitCount })
        try await withThrowingTaskGroup(of: Ocr_V1_VerifiedJob.self) { group in
            var (taken, underWay) = (0, 0)
            var isAtEnd = false
            while true {
                while !isAtEnd, taken < wanted, underWay < limit {
                    var next: SampledJob?
                    do {
                        next = try await feed.next()
                        isAtEnd = next == nil
                    } catch {
                        try Task.checkCancellation()
                        attempts -= 1
                        guard attempts > 0 else { throw error }
                        // Others hold the jobs of a node that is gone.
                        let survey = try await questions.survey()
                        unknown = max(unknown, survey.choice.unknown.count)
                        feed.takeUp(fetches(survey))
                    }
                    guard let job = next, try await !questions.current([job]).isEmpty else { continue }
                    taken += 1
                    underWay += 1
                    group.addTask { [taken] in try await verify(job, position: taken) }
                }
                guard let job = try await group.next() else { break }
                underWay -= 1
                try await write(job)
            }
        }
        var summary = Ocr_V1_VerifySummary()
        summary.reused = feed.reusedCount
        summary.unknownShards = UInt64(unknown)
        return summary
    }

    private func fetches(_ survey: ClusterSurvey) -> [SampleFeed.Fetch] {
        questions.chosenNodes(survey).map { node, shards in
            var part = Ocr_V1_PeerSampleRequest(batch)
            part.shards = shards.words
            part.limit = UInt32(Limits.sampledJobCount)
            return { [part] after in
                var part = part
                if let after { part.after = Data(after.key.bits.bytes) }
                guard let node else { return try await questions.own.sampleHere(part) }
                return try await node.sample(part, timeout: Self.sampleTimeout)
            }
        }
    }

    // MARK: One job

    private func verify(_ job: SampledJob, position: Int) async throws -> Ocr_V1_VerifiedJob {
        var answer = Ocr_V1_VerifiedJob()
        answer.place = UInt64(position)
        answer.job = job.key.description
        answer.source = Data(job.specification.source.bytes)
        answer.batch = job.specification.batch.name
        if case .pages(let first, let last) = job.specification.pages {
            answer.firstPage = UInt32(clamping: first)
            answer.lastPage = UInt32(clamping: last)
        }
        answer.firstNode = questions.own.nodeName(job.node)
        guard let batch = batches[job.specification.batch] else {
            answer.end(.failed, "its batch was only just created")
            return answer
        }
        let question = RecogniseQuestion(
            key: job.key, specification: job.specification, batch: batch, knownDigest: job.resultDigest)
        let model: String? = batch.jobProfile.requiredLineModel
        let able: [Verifier] = verifiers.filter { model.map(NodeStatus($0.report).has(lineModel:)) ?? true }
        var candidates = Verifier.candidates(able, for: job.specification.language, recognisedBy: job.node)
        answer.end(.failed, "no node\(model.map { " with the model '\($0)'" } ?? "") is accepting work")
        while !candidates.isEmpty {
            let (verifier, reply) = try await permits.withOne(of: candidates) { ($0, try await ask($0, question)) }
            answer.secondNode = verifier.name
            answer.sameNode = verifier.id == job.node
            switch reply {
            case .success(.equal): answer.end(.equal)
            case .success(.other(let result)): try await compare(job, result, by: verifier, into: &answer)
            case .success(.failed(let failure)): answer.end(VerifyVerdict(failure), failure.text)
            case .success(.working): answer.end(.failed, "\(verifier.name) aborted")
            case .failure(let error):
                // Another one may answer.
                answer.end(.failed, error.message)
                answer.clearSecondNode()
                candidates.removeAll { $0.id == verifier.id }
                continue
            }
            break
        }
        return answer
    }

    /// Throws `CancellationError` only; an error that is returned says why the node gave no answer.
    private func ask(
        _ verifier: Verifier, _ question: RecogniseQuestion
    ) async throws -> Result<RecogniseReply, OperationError> {
        do {
            guard let other = verifier.other else { return .success(try await questions.own.recogniseHere(question)) }
            return .success(try await other.recognise(question))
        } catch {
            try Task.checkCancellation()
            return .failure(
                error as? OperationError
                    ?? OperationError("node \(verifier.name): \(error)", code: "node-unreachable"))
        }
    }

    // MARK: Two results

    private func compare(
        _ job: SampledJob, _ stored: StoredResult, by verifier: Verifier, into answer: inout Ocr_V1_VerifiedJob
    ) async throws {
        let second = try await comparisons.run { try ResultCodec.decode(stored.body) }
        guard second.sourceSHA256 == job.sourceSHA256 else { return answer.end(.changed) }
        let detail = try await questions.details(of: [job.key], withResult: true).found[job.key]
        guard let detail, detail.hasResult else { return answer.end(.failed, "its result cannot be read any more") }
        let body = Array(detail.result)
        let (first, digest) = try await comparisons.run {
            var first = try ResultCodec.decode(body)
            if !first.corrections.isEmpty {
                // Only the pages are kept as the machine has read them.
                first = first.recognised
                first.outputs = second.outputs
            }
            return (first, ResultCodec.digest(of: first))
        }
        // The queue has had the job recognised again meanwhile.
        guard digest != stored.digest else { return answer.end(.equal) }
        let sets = (first: survey.nodes[first.node]?.node.knownInstructionSet, second: verifier.instructionSet)
        let comparison = await comparisons.run { ResultComparison(first, second, instructionSets: sets) }
        answer.end(.divergent)
        answer.causes = comparison.causes.map(\.rawValue)
        answer.difference = comparison.difference.rawValue
        answer.first = Ocr_V1_VerifiedResult(first, digest, sets.first)
        answer.second = Ocr_V1_VerifiedResult(second, stored.digest, sets.second)
        if let excerpts = comparison.excerpts {
            answer.first.page = UInt32(clamping: excerpts.page)
            answer.second.page = answer.first.page
            answer.first.excerpt = excerpts.first
            answer.second.excerpt = excerpts.second
        }
    }
}

extension Ocr_V1_VerifiedJob {
    fileprivate mutating func end(_ verdict: VerifyVerdict, _ reason: String? = nil) {
        self.verdict = verdict.rawValue
        if let reason { self.reason = reason } else { clearReason() }
    }
}

extension Ocr_V1_VerifiedResult {
    fileprivate init(_ result: JobResult, _ digest: Bits128, _ instructionSet: String?) {
        self.init()
        self.digest = digest.hex
        engine = result.engine
        models = result.models
        profile = result.profileDigest
        if let instructionSet { self.instructionSet = instructionSet }
        if let confidence = result.confidence { self.confidence = confidence }
    }
}
