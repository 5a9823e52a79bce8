// Recognising a sample again on other nodes.

import ClusterModel
import GRPCCore
internal import Wire

/// How many of the done jobs are verified.
package enum SampleSize: Hashable, Sendable {
    case count(UInt64)
    /// Above 0 and up to 1.
    case share(Double)
}

/// A verification reports its start, each job, and its end.
package enum VerifyEvent: Sendable {
    case started(done: UInt64, sample: UInt64, nodes: [VerifyingNode])
    case job(VerifiedJob)
    case ended(reused: UInt64, unknownShards: UInt64)
}

/// A node that takes part.
package struct VerifyingNode: Sendable {
    package let id: String
    package let name: String
    package let engine: String
    package let instructionSet: String?

    init(_ message: Ocr_V1_VerifyingNode) {
        id = message.id
        name = message.name
        engine = message.engine
        instructionSet = message.hasInstructionSet ? message.instructionSet : nil
    }
}

/// A job of the sample.
package struct VerifiedJob: Sendable {
    package let position: UInt64
    package let job: String
    package let source: SourceReference
    package let batch: String
    package let firstPage: Int?
    package let lastPage: Int?
    package let verdict: Verdict
    package let firstNode: String
    package let secondNode: String?
    package let sameNode: Bool
    package let causes: [String]
    package let difference: String?
    package let first: VerifiedResult?
    package let second: VerifiedResult?
    /// Why there is no second result.
    package let reason: String?

    init(_ message: Ocr_V1_VerifiedJob) {
        position = message.place
        job = message.job
        source = SourceReference(bytes: Array(message.source))
        batch = message.batch
        firstPage = message.hasFirstPage ? Int(message.firstPage) : nil
        lastPage = message.hasLastPage ? Int(message.lastPage) : nil
        verdict = Verdict(rawValue: message.verdict) ?? .failed
        firstNode = message.firstNode
        secondNode = message.hasSecondNode ? message.secondNode : nil
        sameNode = message.sameNode
        causes = message.causes
        difference = message.hasDifference ? message.difference : nil
        first = message.hasFirst ? VerifiedResult(message.first) : nil
        second = message.hasSecond ? VerifiedResult(message.second) : nil
        reason = message.hasReason ? message.reason : nil
    }

    /// How the two results compare, in the order of the report.
    package enum Verdict: String, CaseIterable, Sendable { case equal, divergent, changed, unreadable, failed }
}

/// One of two results that differ.
package struct VerifiedResult: Sendable {
    package let digest: String
    package let engine: String
    package let models: String
    package let profile: String
    package let instructionSet: String?
    package let confidence: Float?
    /// The text around the first difference.
    package let excerpt: String?
    package let page: Int?

    init(_ message: Ocr_V1_VerifiedResult) {
        digest = message.digest
        engine = message.engine
        models = message.models
        profile = message.profile
        instructionSet = message.hasInstructionSet ? message.instructionSet : nil
        confidence = message.hasConfidence ? message.confidence : nil
        excerpt = message.hasExcerpt ? message.excerpt : nil
        page = message.hasPage ? Int(message.page) : nil
    }
}

extension AdminClient {
    /// Verifies a sample of one batch, or of all (nil).
    package func verify(_ sample: SampleSize, of batch: String?, report: @escaping @Sendable (VerifyEvent) -> Void)
        async throws
    {
        var request = Ocr_V1_VerifyRequest()
        if let batch { request.batch = batch }
        switch sample {
        case .count(let count): request.count = count
        case .share(let share): request.share = share
        }
        try await stub.verify(request, options: options) { response in
            for try await message in response.messages {
                switch message.kind {
                case .header(let start):
                    report(.started(done: start.done, sample: start.sample, nodes: start.nodes.map(VerifyingNode.init)))
                case .job(let job): report(.job(VerifiedJob(job)))
                case .summary(let end): report(.ended(reused: end.reused, unknownShards: end.unknownShards))
                case nil: break
                }
            }
        }
    }
}
