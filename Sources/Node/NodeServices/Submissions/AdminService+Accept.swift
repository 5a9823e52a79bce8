// `node batch accept`: an operator declares a batch complete without the inputs that it lacks.

import ClusterModel
import Coordination
import GRPCCore
import NodeCore
import Wire

extension AdminService {
    package func acceptBatch(
        request: Ocr_V1_AcceptBatchRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_AcceptBatchResponse {
        let batch = try await own.batch(named: request.name)
        let survey = try await questions.survey()
        let evidence = survey.accounting(of: [batch.id])
        let inventory = try await changes.inventory(of: batch.id)
        let loss = survey.waivers[batch.id]
        // A listing that cannot reach its bucket would otherwise be retried for ever.
        var given = inventory.orderedSubmissions.filter { record in
            // A watch that is running would open its record again.
            guard !record.isWatch else {
                return survey.submissions[batch.id]?.contains { $0.id == record.id && $0.state == .interrupted } == true
            }
            return record.isUnfinished && record.kind != .repair
                && (!record.isActive(ownerBoot: survey.boots[record.owner]) || !record.position.totals.error.isEmpty)
        }
        let repair = inventory.submissions[BatchRepair.id]
        var response = Ocr_V1_AcceptBatchResponse()
        response.submissions = given.map { record in
            var submission = Ocr_V1_UnfinishedSubmission()
            submission.command = record.command
            submission.count = record.count
            return submission
        }
        let lostResultCount: Int = await sinks.unrecoverableCount(of: batch.id)
        response.missing = UInt64((loss == nil ? 0 : evidence.missing) + lostResultCount)
        response.repairing = survey.repairs[batch.id].map { $0.stage != .exhausted } ?? false
        response.unsettled = evidence.unknownShards + evidence.unconfirmed > 0
        response.token = given.reduce(loss.map { BatchRepair.digest(ofLoss: $0) } ?? 0) {
            $0 ^ InventoryHash.of($1.id, UInt64($1.run))
        }
        response.token ^= UInt64(lostResultCount)
        guard request.hasToken else { return response }
        guard request.token == response.token else {
            throw OperationError.refused(
                "batch-changed", "batch \(request.name) has changed meanwhile; nothing was accepted",
                hint: "run the command again")
        }
        if loss != nil, let repair, repair.state == .open { given.append(repair) }
        for index in given.indices { given[index].state = .accepted }
        try await changes.announce(ClusterModel.Inventory(cells: loss?.cells ?? [:], submissions: given), in: batch.id)
        if lostResultCount > 0 {
            let finding: Finding = await sinks.check(.accept, of: batch.id, isForPeer: true)
            guard finding.state != .unknown, !finding.isFinal else {
                throw OperationError.incomplete(finding.detail)
            }
        }
        return response
    }
}
