// Changes to the cluster's state, for commands and background work alike. Each goes through the step loop, and is answered
// after its commit.

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Logging
import NodeEngine
import NodeSupport
import ObjectStorage
import Results
import Wire

/// Makes them through this node.
struct ClusterChanges: Sendable {
    /// Times that jobs are offered to primaries that do not answer.
    private static let admissionTryCount: Int = 3

    let own: NodeAnswers

    /// Has the core change something.
    func reply(_ make: @Sendable (RequestID) -> CoordinatorInput) async throws -> CoordinatorReply {
        try await Self.answer(of: own.loop.enqueue(make))
    }

    private static func answer(of reply: StepLoop.Reply) async throws -> CoordinatorReply {
        try await reply.wait().mapError { OperationError($0.message, hint: $0.hint, code: "ledger") }.get()
    }

    // MARK: Jobs

    /// Submits one chunk as it is.
    func admission(of submissions: [Submission]) async throws -> Admission {
        guard !submissions.isEmpty else { return Admission() }
        return try await Self.admission(own.loop.enqueue { .submit($0, submissions) })
    }

    /// Waits for the reply to a chunk. Throws if its batch has been removed.
    static func admission(_ reply: StepLoop.Reply) async throws -> Admission {
        guard case .submitted(let admission) = try await answer(of: reply) else {
            throw OperationError("the node did not confirm the submission", code: "internal")
        }
        if let refusal = admission.refusal { throw OperationError(refusal, code: "batch-removed") }
        return admission
    }

    /// Returns when all are jobs.
    func admitAll(_ entries: [Submission]) async throws {
        for chunk in entries.chunked(by: Limits.submissionChunkCount) {
            for tryCount in 1... {
                let admission = try await admission(of: chunk)
                guard admission.unanswered > 0 else { break }
                guard tryCount < Self.admissionTryCount else {
                    throw OperationError(
                        "no node confirmed "
                            + "\(HumanText.count(admission.unanswered, "job that was", "jobs that were")) restored from the sink",
                        hint: "check `node status`, then submit again", kind: .incomplete, code: "unanswered")
                }
            }
        }
    }

    // MARK: Inventories

    /// What a batch must contain, as far as this node knows.
    func inventory(of batch: BatchID) async throws -> ClusterModel.Inventory {
        try await own.read { try $0.inventory(of: batch) }
    }

    /// The records of a batch's requests, as far as this node knows.
    func submissions(of batch: BatchID) async throws -> [UInt64: SubmissionRecord] {
        try await own.read { try $0.submissions(of: batch, layout: own.facts.layout) }
    }

    /// Merges an update into a batch's inventory. Returns when the live nodes have it.
    func announce(_ update: ClusterModel.Inventory, in batch: BatchID) async throws {
        if case .refused(let reason) = try await reply({ .announce($0, batch, update) }) {
            throw OperationError(reason, code: "batch-removed")
        }
    }

    /// The same for one record.
    func announce(_ record: SubmissionRecord, in batch: BatchID) async throws {
        try await announce([record], in: batch)
    }

    /// The same for several.
    func announce(_ records: [SubmissionRecord], in batch: BatchID) async throws {
        // An inventory forgets its oldest finished records, so due webhooks are written again with each new one.
        let webhooks: [SubmissionRecord] = try await submissions(of: batch).values.filter(\.isDueWebhook)
        try await announce(ClusterModel.Inventory(submissions: webhooks + records), in: batch)
    }

    /// Stores a record without waiting: a node that is down must not slow a submission's progress reports.
    func checkpoint(_ record: SubmissionRecord, in batch: BatchID) {
        _ = own.loop.enqueue { .announce($0, batch, ClusterModel.Inventory(submissions: [record])) }
    }

    /// A new run of a submission, owned by this node.
    func nextRun(_ id: UInt64, after earlier: SubmissionRecord?, kind: SubmissionRecord.Kind) -> SubmissionRecord {
        SubmissionRecord(id: id, run: earlier?.nextRun ?? 1, kind: kind, owner: own.facts.id, boot: own.facts.boot)
    }
}

extension JobSpecification {
    var key: JobKey { JobKeys.key(batch: batch, source: source, pages: pages) }
    /// The key of the first job of its file.
    var fileKey: JobKey { JobKeys.key(batch: batch, source: source, pages: .all) }
}

extension Submission {
    init(_ job: JobSpecification) { self.init(key: job.key, specification: job) }
}

extension NodeAnswers {
    var changes: ClusterChanges { ClusterChanges(own: self) }
}

/// A part of a node's services that asks the cluster and changes it.
protocol ClusterUser: Sendable {
    var questions: ClusterQuestions { get }
}

extension ClusterUser {
    var own: NodeAnswers { questions.own }
    var facts: NodeFacts { own.facts }
    var loop: StepLoop { own.loop }
    var changes: ClusterChanges { own.changes }
    var logger: Logger { own.engine.logger }
    var stores: RemoteStores { own.engine.options.stores }
    var resolver: SourceResolver { own.engine.sources.resolver }
}
