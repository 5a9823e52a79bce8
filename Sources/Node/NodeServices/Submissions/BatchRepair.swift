// Whether a batch needs a repair, and how its repair stands.
//
//     (short) ──▶ due ──submissions ended──▶ running ──▶ (complete)
//                  ▲                            └──▶ exhausted ──the loss changes──┐
//                  └───────────────────────────────────────────────────────────────┘
//
// A batch has one repair record. When a repair ends it stores a digest of the loss that is left, so the same loss is not
// repaired twice.

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import NodeEngine
import NodeSupport
import Wire

/// The stage of a batch's repair. The raw values appear in JSON output.
enum BatchRepair: String, Sendable {
    case due, running, exhausted

    /// The id of the repair among the submissions of a batch.
    static let id: UInt64 = 1

    /// - Parameter waivers: those of a survey that has found the batch short.
    init(record: SubmissionRecord?, waivers: ClusterModel.Inventory) {
        if record?.state == .open {
            self = .running
        } else {
            self = record?.position.repair.loss == Self.digest(ofLoss: waivers) ? .exhausted : .due
        }
    }

    /// Identifies a loss by what is left in the cohorts that it hit. Later submissions go into other cohorts.
    static func digest(ofLoss waivers: ClusterModel.Inventory) -> UInt64 {
        waivers.cells.reduce(0) { digest, entry in
            guard let base = entry.value.marks.first else { return digest }
            let cell = InventoryHash.of(UInt64(entry.key.rawValue), UInt64(base.cohort))
            return digest ^ InventoryHash.of(cell, base.tally.checksum)
        }
    }

    /// A serving node through which local files or a manifest were submitted, and that has not listed them yet.
    static func nextLister(of sources: [RecordedSource], serving: [NodeID], tried: [Data]) -> NodeID? {
        sources.lazy.compactMap(\.recipe).filter { $0.needsOrigin && !tried.contains($0.origin) }
            .compactMap(\.originID).first { serving.contains($0) }
    }
}

extension Ocr_V1_SubmitRecipe {
    /// Whether the node that it was submitted through may find files that others do not.
    var needsOrigin: Bool { isListable && (hasPaths || hasManifest) }
}

/// The progress of the repair of a batch that has lost jobs, as a survey found it.
struct RepairStatus: Sendable {
    let stage: BatchRepair
    /// Empty unless a repair has seen this loss.
    var cursor: Ocr_V1_RepairCursor = Ocr_V1_RepairCursor()
    /// The commands that restore the lost jobs: those of the sources that no repair could list, or else all.
    var commands: [String] = []
}

extension ClusterQuestions {
    /// The status of the repair of a batch that has lost jobs.
    /// - Parameter isOpen: the survey has seen the repair running. If it has ended since, `waivers` is out of date.
    func repairStatus(of batch: BatchID, waivers: ClusterModel.Inventory, isOpen: Bool) async throws -> RepairStatus {
        let inventory = try await own.read { try $0.inventory(of: batch) }
        let record = inventory.submissions[BatchRepair.id]
        var status = RepairStatus(stage: isOpen ? .running : BatchRepair(record: record, waivers: waivers))
        if let record, status.stage != .due { status.cursor = record.position.repair }
        let sources = RecordedSource.all(of: batch, inventory, watches: loop.snapshot?.watches ?? [])
        let unlisted = sources.filter { !status.cursor.listed.contains($0.id) }
        status.commands = (unlisted.isEmpty ? sources : unlisted).map(\.command)
        return status
    }

    /// Has a repair that is due start now, rather than at the auditor's next survey.
    func promptRepairs(_ survey: ClusterSurvey) {
        if survey.repairs.keys.contains(where: survey.mayRepair) { own.watches.tasks.prompt() }
    }
}

extension ClusterSurvey {
    /// Whether a repair is due, and no submission is adding jobs. A second pass that waits for the repair does not count.
    fileprivate func mayRepair(_ batch: BatchID) -> Bool {
        repairs[batch]?.stage == .due
            && !submissions[batch, default: []].contains { $0.order == nil && $0.isActive(ownerBoot: boots[$0.owner]) }
    }
}

extension Admissions {
    /// Opens a repair for each batch that is short, has no submission in progress, and whose loss is new.
    /// - Returns: whether no loss can show without another change to the cluster.
    func startDueRepairs() async throws -> Bool {
        let batches = try await own.batches(named: nil)
        guard !batches.isEmpty, let snapshot = loop.snapshot, snapshot.servingNodes.contains(facts.id) else {
            return true
        }
        let survey = try await questions.survey()
        var isSettled = true
        for batch in batches {
            guard let evidence = survey.evidence[batch.id] else { continue }
            let stage = survey.repairs[batch.id]?.stage
            if evidence.unknownShards + evidence.unconfirmed > 0 || evidence.missing > 0 && stage != .exhausted {
                isSettled = false
            }
            guard survey.mayRepair(batch.id) else { continue }
            let inventory = try await changes.inventory(of: batch.id)
            let earlier = inventory.submissions[BatchRepair.id]
            guard earlier?.state != .open else { continue }
            var record = changes.nextRun(BatchRepair.id, after: earlier, kind: .repair)
            let sources = RecordedSource.all(of: batch.id, inventory, watches: snapshot.watches)
            record.owner = BatchRepair.nextLister(of: sources, serving: snapshot.servingNodes, tried: []) ?? facts.id
            try await announce(record, in: batch.id)
            tasks.wake()
        }
        return isSettled
    }
}
