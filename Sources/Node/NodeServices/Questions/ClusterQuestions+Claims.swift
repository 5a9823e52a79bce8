// Turns a survey into the evidence of claims. `Verdict` decides.

import ClusterModel
import Coordination
import NodeCore

extension ClusterSurvey {
    /// The claim that some batches are complete, before their sinks are checked.
    ///
    /// - Parameters:
    ///   - batches: with their second passes.
    ///   - isAll: whether batches that only other nodes know count too.
    func claim(about batches: [Batch], isAll: Bool = false) -> BatchClaim {
        let ids: [BatchID] = Set(batches.map(\.id) + (isAll ? Array(evidence.keys) : [])).sorted()
        // A report omits the batches of which it has nothing to count; `accounting` proves that all have reported.
        func sum(_ count: (BatchID) -> Int?) -> UInt64 { UInt64(ids.compactMap(count).reduce(0, +)) }
        return BatchClaim(
            accounting: accounting(of: ids, isAll: isAll), pendingCount: sum { counts[$0]?.pending },
            unreplicatedCount: sum { owed[$0] }, inheritedShardCount: choice.inherited.count,
            undeliveredCount: sum { undelivered[$0] }, sink: .sinkUnchecked)
    }
}

extension ClusterQuestions {
    /// What a survey says about a batch whose sink is being checked.
    func sinkSurvey(of id: BatchID, _ survey: ClusterSurvey) async throws -> SinkSurvey {
        let batches: [Batch] = try await own.batches(named: nil).filter { $0.id == id || $0.improves == id }
        guard batches.contains(where: { $0.id == id }) else {
            throw OperationError("batch \(id.name) was removed", code: "batch-removed")
        }
        return SinkSurvey(
            work: survey.claim(about: batches), counts: survey.counts[id] ?? OutcomeCounts(),
            keys: survey.held[id] ?? KeyTally(), submissions: survey.submissions[id] ?? [],
            epochs: survey.epochs[id, default: ReportedSum()].value)
    }
}
