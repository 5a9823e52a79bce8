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
    private let reply: Ocr_V1_VerifyingNode

    init(_ reply: Ocr_V1_VerifyingNode) { self.reply = reply }

    package var id: String { reply.id }
    package var name: String { reply.name }
    package var engine: String { reply.engine }
    package var instructionSet: String? { reply.hasInstructionSet ? reply.instructionSet : nil }
}

/// A job of the sample.
package struct VerifiedJob: Sendable {
    private let reply: Ocr_V1_VerifiedJob

    init(_ reply: Ocr_V1_VerifiedJob) { self.reply = reply }

    package var position: UInt64 { reply.place }
    package var job: String { reply.job }
    package var source: SourceReference { SourceReference(bytes: Array(reply.source)) }
    package var batch: String { reply.batch }
    package var firstPage: Int? { reply.hasFirstPage ? Int(reply.firstPage) : nil }
    package var lastPage: Int? { reply.hasLastPage ? Int(reply.lastPage) : nil }
    package var verdict: Verdict { Verdict(rawValue: reply.verdict) ?? .failed }
    package var firstNode: String { reply.firstNode }
    package var secondNode: String? { reply.hasSecondNode ? reply.secondNode : nil }
    package var sameNode: Bool { reply.sameNode }
    package var causes: [String] { reply.causes }
    package var difference: String? { reply.hasDifference ? reply.difference : nil }
    package var first: VerifiedResult? { reply.hasFirst ? VerifiedResult(reply.first) : nil }
    package var second: VerifiedResult? { reply.hasSecond ? VerifiedResult(reply.second) : nil }
    /// Why there is no second result.
    package var reason: String? { reply.hasReason ? reply.reason : nil }

    /// How the two results compare, in the order of the report.
    package enum Verdict: String, CaseIterable, Sendable { case equal, divergent, changed, unreadable, failed }
}

/// One of two results that differ.
package struct VerifiedResult: Sendable {
    private let reply: Ocr_V1_VerifiedResult

    init(_ reply: Ocr_V1_VerifiedResult) { self.reply = reply }

    package var digest: String { reply.digest }
    package var engine: String { reply.engine }
    package var models: String { reply.models }
    package var profile: String { reply.profile }
    package var instructionSet: String? { reply.hasInstructionSet ? reply.instructionSet : nil }
    package var confidence: Float? { reply.hasConfidence ? reply.confidence : nil }
    /// The text around the first difference.
    package var excerpt: String? { reply.hasExcerpt ? reply.excerpt : nil }
    package var page: Int? { reply.hasPage ? Int(reply.page) : nil }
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
