// Whether a survey covers every job that was submitted. `Completeness` decides; this gathers the evidence.

import AdminCodec
import ClusterModel
import Coordination
import Ledger
import Membership
import NodeEngine
import NodeSupport
import Reports
import Wire

extension ClusterSurvey {
    /// Unfinished submissions, and commands, that one answer lists.
    private static let listedCount: Int = 16

    fileprivate static let ownBatch: Finding = .proved(
        "this node has not joined a cluster, and was given the batch itself")

    /// Whether some node has answered for every shard. The answer may still lack jobs that are lost.
    var coversAllShards: Bool { choice.unknown.isEmpty }

    package func completeness(of batch: BatchID) -> Completeness { completeness(of: [batch]) }

    package func completeness(of batches: [BatchID]) -> Completeness { Completeness(accounting(of: batches)) }

    /// The evidence of some batches together. A batch that the survey did not meet is unknown.
    ///
    /// - Parameter isAll: whether the claim is about all work of the cluster. A node that has not joined runs alone and
    ///   answers for the batches that it was given, but cannot know that there are no others.
    func accounting(of batches: [BatchID], isAll: Bool = false) -> Completeness.Evidence {
        var sum = Completeness.Evidence(
            membership: isAll || membership.state == .proved ? membership : Self.ownBatch,
            unknownShards: choice.unknown.count,
            isCurrent: batches.allSatisfy { evidence[$0] != nil })
        for case let found? in batches.map({ evidence[$0] }) { sum += found }
        return sum
    }

    /// The completeness of some batches, with what an operator needs to act on it.
    ///
    /// - Parameter batches: nil for all.
    func completenessStatus(of batches: [BatchID]?) -> Ocr_V1_CompletenessStatus {
        let (batches, isAll) = ((batches ?? Array(evidence.keys)).sorted(), batches == nil)
        var status = Ocr_V1_CompletenessStatus(Completeness(accounting(of: batches, isAll: isAll)))
        let unfinished = batches.flatMap { submissions[$0] ?? [] }.filter(\.isUnfinished)
        // A repair first: it must not fall off the end of the list.
        let ordered = unfinished.filter { $0.kind == .repair } + unfinished.filter { $0.kind != .repair }
        status.unfinished = ordered.prefix(Self.listedCount).map { record in
            var submission = Ocr_V1_UnfinishedSubmission()
            submission.command = record.command
            submission.active = record.isActive(ownerBoot: boots[record.owner])
            submission.repair = record.kind == .repair
            submission.count = record.count
            return submission
        }
        let statuses = batches.compactMap { repairs[$0] }
        status.commands = Array(statuses.flatMap(\.commands).prefix(Self.listedCount))
        let stages: [BatchRepair] = [.running, .due, .exhausted]
        status.repair = stages.first { stage in statuses.contains { $0.stage == stage } }?.rawValue ?? ""
        status.repairProblem = statuses.map(\.cursor.problem).first { !$0.isEmpty } ?? ""
        if statuses.isEmpty { status.repairProblem = unfinished.lazy.compactMap(\.problem).first ?? "" }
        status.unproven = statuses.reduce(0) { $0 + $1.cursor.unproven }
        return status
    }

    /// Throws what an answer that may lack jobs ends with: exit status 2.
    ///
    /// - Parameters:
    ///   - batch: nil for all.
    ///   - consequence: what this means for the command, as a clause.
    func requireComplete(_ batch: BatchID?, _ consequence: String) throws(OperationError) {
        let status = completenessStatus(of: batch.map { [$0] })
        let report = CompletenessReport(status)
        guard var problem = report.problem else { return }
        if status.value == .unknown(.shardsUnavailable) { problem = unavailableShards }
        throw OperationError.incomplete(
            "\(problem): \(consequence)", hint: report.remedy(batch: batch.map(label)))
    }

    /// Whether another live batch has the same name.
    func hasTwin(_ batch: BatchID) -> Bool { twinNames.contains(batch.name) }

    /// How a command names a batch.
    package func label(_ batch: BatchID) -> String { hasTwin(batch) ? batch.selector : batch.name }

    /// "95 of 1024 shards are unavailable (no response from n3)".
    var unavailableShards: String {
        let names = silent.isEmpty ? "" : " (no response from \(silent.prefix(5).joined(separator: ", ")))"
        return "\(choice.unknown.count) of \(choice.unknown.layout.count) shards are unavailable\(names)"
    }
}

extension ClusterQuestions {
    /// How long a survey waits for nodes to agree on what was submitted, and how often it asks meanwhile.
    private static let agreementTimeout: Duration = .seconds(3)
    private static let agreementInterval: Duration = .milliseconds(50)

    /// Asks every present member. Where their inventories differ, has them compared and asks again.
    func survey() async throws -> ClusterSurvey {
        let end = ContinuousClock.now + Self.agreementTimeout
        var earlier: ClusterAudit?
        var pause = Self.agreementInterval
        while true {
            let (counted, reports) = try await count()
            let (survey, audit) = try await audited(counted, reports, earlier: earlier)
            // While a submission runs, or a shard is unavailable, agreement would not make the answer complete.
            let stale = survey.evidence.filter { _, evidence in
                !evidence.isCurrent && evidence.activeSubmissions == 0 && evidence.unknownShards == 0
            }
            guard !stale.isEmpty, ContinuousClock.now + pause < end else { return survey }
            loop.post(synchronising: stale.keys.flatMap { audit.dissenters(on: $0) })
            try await Task.sleep(for: pause)
            earlier = audit
            pause *= 2
        }
    }

    private func audited(
        _ counted: ClusterSurvey, _ reports: [NodeID: Ocr_V1_ReportResponse], earlier: ClusterAudit?
    ) async throws -> (ClusterSurvey, ClusterAudit) {
        var survey = counted
        survey.membership = await own.membership()
        var accounts: [NodeID: ClusterAudit.Report] = [:]
        let passedOver = survey.passedOver
        for (id, report) in reports where !report.shortShards.isEmpty {
            var own: [BatchID: BatchAccount] = [:]
            for batch in report.batchReports { own[batch.id] = batch.account.account(layout: facts.layout) }
            accounts[id] = ClusterAudit.Report(
                accounts: own, isWritable: report.node.ledger.isEmpty && !passedOver.contains(id))
        }
        for node in survey.choice.byNode.keys {
            for (batch, account) in accounts[node]?.accounts ?? [:] {
                survey.held[batch, default: KeyTally()] += account.held
            }
        }
        let present = survey.members.filter { $0.status.isPresent }
        survey.boots = Dictionary(present.map { ($0.identity.id, $0.identity.boot) }, uniquingKeysWith: max)
        // Submissions record the boot that their process started with, which membership may have raised since.
        for (id, report) in survey.nodes { survey.boots[id] = Boot(report.node.boot) }
        let audit = ClusterAudit(
            choice: survey.choice, requester: facts.id, reports: accounts,
            isAnybodySilent: present.contains { survey.nodes[$0.identity.id] == nil }, earlier: earlier)
        let known = try await own.read { try $0.batches() }
        let removed = Set(known.filter(\.isRemoved).map(\.id))
        survey.submissions = currentSubmissions(own.reader.accountedSubmissions(), survey)
        for batch in audit.batches.union(known.map(\.id)).subtracting(removed) {
            let evidence = audit.evidence(
                of: batch, isIdle: survey.counts[batch]?.pending ?? 0 == 0,
                unfinished: survey.submissions[batch, default: []].filter(\.isUnfinished), boots: survey.boots,
                membership: ClusterSurvey.ownBatch)
            survey.evidence[batch] = evidence
            if case .short = Completeness(evidence) { survey.waivers[batch] = audit.waivers(of: batch) }
        }
        for (batch, waivers) in survey.waivers {
            let isOpen = survey.submissions[batch, default: []].contains { $0.kind == .repair && $0.state == .open }
            survey.repairs[batch] = try await repairStatus(of: batch, waivers: waivers, isOpen: isOpen)
        }
        let names = Dictionary(grouping: survey.evidence.keys, by: \.name)
        survey.twinNames = Set(names.filter { $0.value.count > 1 }.keys)
        return (survey, audit)
    }
}

extension StepLoop {
    /// Nodes with which one survey has inventories compared. The others follow from those by gossip, or in the next survey.
    private static let synchronisedCount: Int = 64

    fileprivate func post(synchronising peers: [NodeID]) {
        if !peers.isEmpty { post(.synchronise(Array(Set(peers).prefix(Self.synchronisedCount)))) }
    }
}
