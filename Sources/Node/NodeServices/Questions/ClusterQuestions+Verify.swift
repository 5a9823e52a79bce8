// `node verify`: a sample of the done jobs is recognised again, each on another node than the one that did, and compared.
// Queue and ledger hear nothing of it.

import ClusterModel
import Membership
import NodeSupport
import SwiftProtobuf
import Wire

extension ClusterQuestions {
    /// Ends early when its task is cancelled.
    func verify(_ request: Ocr_V1_VerifyRequest, _ write: (Ocr_V1_VerifyMessage) async throws -> Void) async throws {
        let batches = try await own.batches(named: request.hasBatch ? request.batch : nil)
        let survey = try await survey()
        let done = batches.reduce(0) { $0 + (survey.counts[$1.id]?.done ?? 0) }
        let wanted = try Self.sampleCount(request, of: done)
        let verifiers = await verifiers(survey)
        let run = VerifyRun(self, verifiers, survey, batches, isOne: request.hasBatch)
        var message = Ocr_V1_VerifyMessage()
        message.header.done = UInt64(done)
        message.header.sample = UInt64(wanted)
        message.header.nodes = verifiers.map { Ocr_V1_VerifyingNode($0) }
        try await write(message)
        let summary = try await run.run(wanted) { job in
            try await write(Ocr_V1_VerifyMessage.with { $0.job = job })
        }
        message.summary = summary
        try await write(message)
    }

    /// How many jobs are wanted, one at least where there is one.
    static func sampleCount(_ request: Ocr_V1_VerifyRequest, of done: Int) throws -> Int {
        switch request.sample {
        case .count(let count) where count > 0: return min(Int(clamping: count), done)
        case .share(let share) where share > 0 && share <= 1:
            return min(max(1, Int((Double(done) * share).rounded())), done)
        case .count, .share, nil:
            throw OperationError.badUsage("a sample is a number of jobs, or a fraction above 0 and at most 1")
        }
    }

    /// The nodes that take work now, this one first, the others by name.
    private func verifiers(_ survey: ClusterSurvey) async -> [Verifier] {
        func isWorking(_ id: NodeID) -> Bool { survey.nodes[id]?.node.state == "alive" }
        let own = survey.nodes[facts.id].map { Verifier(id: facts.id, other: nil, report: $0.node) }
        let others = await otherNodes().compactMap { other -> Verifier? in
            let id = other.member.identity.id
            guard isWorking(id), other.member.facts.serviceState == .serving, let report = survey.nodes[id] else {
                return nil
            }
            return Verifier(id: id, other: other, report: report.node)
        }
        return (isWorking(facts.id) || others.isEmpty ? [own].compactMap { $0 } : [])
            + others.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    }
}

extension Ocr_V1_VerifyingNode {
    fileprivate init(_ verifier: Verifier) {
        self.init()
        id = verifier.id.description
        name = verifier.name
        engine = verifier.report.engine
        if let set = verifier.instructionSet { instructionSet = set }
    }
}
