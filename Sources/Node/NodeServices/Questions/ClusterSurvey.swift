// Combines what every node knows: each is asked for its own metrics and for the jobs of the shards that fall to it, so
// that every job is counted exactly once (ARCHITECTURE.md#cluster-wide-queries).
//
// One round of calls is enough while everybody agrees: each node is asked for the shards of which it is primary as far as
// this one knows. Where the answers say otherwise, those whose shards are others are asked again.

import ClusterModel
import Coordination
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Transport
import Wire

/// The answers of the members, and what they add up to.
package struct ClusterSurvey: Sendable {
    var members: [MemberView]
    /// Each member's own metrics. Members that did not answer in time are absent.
    package var nodes: [NodeID: Ocr_V1_ReportResponse]
    /// Who answers for which shard; after a survey with their counts.
    var choice: ShardChoice
    /// Jobs of the chosen shards by batch.
    package var counts: [BatchID: OutcomeCounts] = [:]
    /// Jobs that slots of any node run.
    package var running: [BatchID: Int] = [:]
    /// Records that any node still owes to another.
    var owed: [BatchID: Int] = [:]
    /// The number of jobs in the chosen shards that have ended but are not yet in their sink, by batch.
    var undelivered: [BatchID: Int] = [:]
    /// Of the done jobs of the chosen shards those of which a little is lost.
    package var damaged: [BatchID: Int] = [:]
    /// The number of low-confidence pages in the chosen shards, by batch. Omits nodes that do not report it.
    package var lowConfidencePages: [BatchID: Int] = [:]
    /// The same of the pages that have an estimated accuracy: their number, and the sum of those, each 0...100.
    var accuracies: [BatchID: (count: Double, sum: Double)] = [:]
    /// The same of the pages that seem to be in another language.
    var otherLanguagePages: [BatchID: UInt64] = [:]
    /// The sum of the epochs of the chosen shards' jobs by batch. It rises whenever a job runs again.
    var epochs: [BatchID: ReportedSum] = [:]
    /// Files and pages of the chosen shards by batch.
    var files: [BatchID: ReportedSum] = [:]
    var pages: [BatchID: ReportedSum] = [:]
    /// Why a node cannot write to a batch's sink, as "node NAME: …", from the first such node by name.
    var sinkProblems: [BatchID: String] = [:]
    package var now: Instant
    /// Whether this node belongs to its cluster.
    var membership: Finding = .unknown("membership was not checked")
    /// What decides the completeness of each batch that any node knows to be live (ClusterSurvey+Completeness).
    var evidence: [BatchID: Completeness.Evidence] = [:]
    /// The submissions that this node knows, oldest first, without their recipes and cursors.
    var submissions: [BatchID: [SubmissionRecord]] = [:]
    /// Of batches that are short: the update that accepts the loss.
    var waivers: [BatchID: Inventory] = [:]
    /// The keys of each batch's jobs.
    var held: [BatchID: KeyTally] = [:]
    /// The status of the repair of each batch that has lost jobs.
    var repairs: [BatchID: RepairStatus] = [:]
    /// The boot of each live member.
    var boots: [NodeID: Boot] = [:]
    /// Names that several live batches have.
    var twinNames: Set<String> = []

    /// The mean estimated accuracy of the pages of some batches; nil if none has one.
    func accuracy(of batches: [BatchID]) -> Double? {
        let parts: [(count: Double, sum: Double)] = batches.compactMap { accuracies[$0] }
        let count: Double = parts.reduce(0) { $0 + $1.count }
        return count > 0 ? min((10 * parts.reduce(0) { $0 + $1.sum } / count).rounded() / 10, 100) : nil
    }

    /// Whether `lowConfidencePages` covers every result in the cluster.
    var hasLowConfidenceCounts: Bool { coversAllShards && nodes.values.allSatisfy(\.poorPagesComplete) }

    package var total: OutcomeCounts { counts.values.reduce(into: OutcomeCounts()) { $0 += $1 } }

    /// Jobs that their primaries put off because nobody could read their file; one that is tried again just now is not
    /// among them.
    var unreachable: UInt64 { nodes.values.reduce(0) { $0 + $1.work.unreachable } }

    /// Jobs of a batch that run; a job that runs twice, or has just ended, is not counted beyond those that are pending.
    package func running(_ batch: BatchID) -> Int { min(running[batch] ?? 0, counts[batch]?.pending ?? 0) }

    /// Jobs that slots of any node work at.
    var runningKeys: Set<JobKey> {
        Set(
            nodes.values.flatMap { report in
                report.node.slots.compactMap { $0.hasJob ? Bits128(hex: $0.job).map(JobKey.init) : nil }
            })
    }

    /// Nodes per second together; nil while none is known.
    package var jobsPerSecond: Double? {
        let rates = nodes.values.compactMap { $0.node.hasJobsPerSecond ? $0.node.jobsPerSecond : nil }
        return rates.isEmpty ? nil : rates.reduce(0, +)
    }

    /// Nil unless every node that answered reports it.
    var pagesPerSecond: Double? {
        let rates = nodes.values.map(\.node)
        return rates.allSatisfy(\.hasPagesPerSecond) ? rates.reduce(0) { $0 + $1.pagesPerSecond } : nil
    }

    package func etaSeconds(pending: Int, isPaused: Bool) -> Double? {
        if pending == 0 { return 0 }
        guard let rate = jobsPerSecond, rate > 0, !isPaused else { return nil }
        return Double(pending) / rate
    }

    /// Names of members that are there, or should be, and did not answer.
    var silent: [String] {
        members.filter { nodes[$0.identity.id] == nil && $0.status != .left && $0.facts.serviceState == .serving }
            .map(\.facts.name).sorted()
    }

    /// Members whose work the others have taken over. What they report may be frozen, so nobody waits for them to catch up.
    package var passedOver: Set<NodeID> { Set(members.lazy.filter(\.facts.isPassedOver).map(\.identity.id)) }

    /// A member with what it answered and what gossip says about it.
    package func status(of member: MemberView) -> Ocr_V1_NodeStatus {
        var node = nodes[member.identity.id]?.node ?? Ocr_V1_NodeStatus(member, at: now)
        node.note(member, at: now)
        node.noteHealth(of: member, nameOf: name(of:))
        return node
    }

    package func name(of id: NodeID) -> String {
        members.first { $0.identity.id == id }?.facts.name ?? String(id.description.prefix(8))
    }

    /// Fills `sinkProblems` from the nodes' reports.
    fileprivate mutating func noteSinkProblems() {
        let reports = nodes.values.sorted { $0.node.name < $1.node.name }
        for report in reports {
            for batch in report.batchReports where !batch.sinkTrouble.isEmpty && sinkProblems[batch.id] == nil {
                sinkProblems[batch.id] = "node \(report.node.name): \(batch.sinkTrouble)"
            }
        }
    }

    /// Adds the jobs that a node runs or owes to others, whatever their shards.
    fileprivate mutating func addActivity(_ reports: [Ocr_V1_ReportBatch]) {
        for report in reports {
            counts[report.id] = counts[report.id] ?? OutcomeCounts()
            running[report.id, default: 0] += Int(clamping: report.counts.running)
            owed[report.id, default: 0] += Int(clamping: report.owed)
        }
    }

    /// Adds the jobs of the shards for which a node answers.
    fileprivate mutating func addJobs(_ reports: [Ocr_V1_ReportBatch]) {
        for report in reports {
            let id: BatchID = report.id
            var own = OutcomeCounts()
            own.pending = Int(clamping: report.counts.pending)
            own.failed = Int(clamping: report.counts.failed)
            own.cancelled = Int(clamping: report.counts.cancelled)
            own.done = Int(clamping: report.counts.done)
            counts[id, default: OutcomeCounts()] += own
            // A node that has no such jobs has no files or pages either, whether or not it can count them.
            if own.total > 0 {
                epochs[id, default: ReportedSum()].add(report.hasEpochs ? report.epochs : nil)
                files[id, default: ReportedSum()].add(report.counts.hasFiles ? report.counts.files : nil)
            }
            if own.done > 0 {
                pages[id, default: ReportedSum()].add(report.counts.hasPages ? report.counts.pages : nil)
            }
            if report.counts.damaged > 0 { damaged[id, default: 0] += Int(clamping: report.counts.damaged) }
            if report.unsunk > 0 { undelivered[id, default: 0] += Int(clamping: report.unsunk) }
            if report.hasPoorPages { lowConfidencePages[id, default: 0] += Int(clamping: report.poorPages) }
            accuracies[id, default: (0, 0)].count += Double(report.ratedPages)
            accuracies[id, default: (0, 0)].sum += Double(report.accuracySum) / 1_000
            otherLanguagePages[id, default: 0] &+= report.otherLanguagePages
        }
    }
}

/// A sum that is unknown as soon as one of its terms is.
struct ReportedSum: Hashable, Sendable {
    private(set) var value: UInt64? = 0

    mutating func add(_ term: UInt64?) {
        guard let sum = value, let term else { return value = nil }
        value = sum &+ term
    }
}

extension ShardReport {
    /// Reads what a node says. Nil when it is of another layout, or makes no sense.
    init?(_ report: Ocr_V1_ReportResponse, layout: ShardLayout) {
        guard let primary = ShardSet(words: report.primaryShards, layout: layout),
            let replica = ShardSet(words: report.replicaShards, layout: layout),
            let synced = ShardSet(words: report.syncedShards, layout: layout),
            let stray = ShardSet(words: report.strayShards, layout: layout)
        else { return nil }
        self.init(
            primary: primary, replica: replica, synced: synced, stray: stray,
            short: ShardSet(words: report.shortShards, layout: layout),
            weight: report.batchReports.reduce(0) { $0 + Int(UInt32(clamping: $1.account.weight)) })
    }
}

extension ClusterQuestions {
    /// How long a member may take to report before the survey omits it, and says so.
    static let reportTimeout = Duration.seconds(2)
    /// The report timeout for a member that is unlikely to answer, and whose shards other members cover.
    private static let shortTimeout = Duration.milliseconds(500)
    /// Added to `reportTimeout` for each member asked: the first survey makes a TLS handshake with all of them at once.
    private static let reportTimeoutPerMember: Duration = .milliseconds(20)

    /// Asks every present member once. Only what this node itself cannot read is an error.
    ///
    /// - Returns: also each node's report on the shards that were finally chosen for it.
    package func count() async throws -> (survey: ClusterSurvey, reports: [NodeID: Ocr_V1_ReportResponse]) {
        guard let placement = loop.snapshot?.placement else { throw OperationError.starting }
        let guess = ShardChoice(guessing: placement)
        let members = await cluster.members()
        let present = members.filter { $0.status.isPresent && !$0.isSelf }
        var asked = try await reports(of: present, guess, withShortTimeoutFor: unresponsive(among: members))
        for member in members where member.facts.isPassedOver {
            // Its replicas repeat what it cannot send, and the inventories reveal jobs that only it has.
            for index in asked[member.identity.id]?.batchReports.indices ?? 0..<0 {
                asked[member.identity.id]?.batchReports[index].owed = 0
            }
        }
        var survey = ClusterSurvey(
            members: members, nodes: asked, choice: guess, now: cluster.value?.loop.now ?? .origin)
        let shardReports = asked.compactMapValues { ShardReport($0, layout: facts.layout) }
        // The newest placement: the questions took a while.
        survey.choice = ShardChoice(placement: loop.snapshot?.placement ?? placement, reports: shardReports)
        survey.noteSinkProblems()
        let none = ShardSet(layout: facts.layout)
        let changed = survey.choice.byNode.filter { $0.value != guess.byNode[$0.key] }
        let again =
            changed.isEmpty
            ? [:]
            : try await reports(
                of: present.filter { changed[$0.identity.id] != nil }, survey.choice,
                withOwn: changed[facts.id] != nil)
        for (id, report) in asked.sorted(by: { $0.key < $1.key }) {
            survey.addActivity(report.batchReports)
            let isSame = survey.choice.byNode[id, default: none] == guess.byNode[id, default: none]
            if let current = isSame ? report : again[id] {
                survey.addJobs(current.batchReports)
            } else if survey.choice.byNode[id] != nil {
                survey.choice.lose(id)
            }
        }
        return (survey, asked.merging(again) { _, second in second })
    }

    /// Members that are passed over for their links or a stalled disk; on a passed-over node also its silent peers.
    private func unresponsive(among members: [MemberView]) -> Set<NodeID> {
        var found: Set<NodeID> = []
        for member in members where member.facts.isPassedOver {
            if member.isSelf {
                found.formUnion(loop.snapshot?.links.silent ?? [])
            } else if member.facts.health.symptom == .brokenLinks || member.facts.health.symptom == .stalledLedger {
                found.insert(member.identity.id)
            }
        }
        return found
    }

    /// The reports of members and of this node, each with the jobs of its shards.
    private func reports(
        of members: [MemberView], _ choice: ShardChoice, withOwn: Bool = true, withShortTimeoutFor: Set<NodeID> = []
    ) async throws -> [NodeID: Ocr_V1_ReportResponse] {
        let none = ShardSet(layout: facts.layout)
        let clients = cluster.value?.clients
        clients?.reserveConnections(members.count)
        let timeout = Self.reportTimeout + Self.reportTimeoutPerMember * members.count
        return try await withThrowingTaskGroup(of: (NodeID, Ocr_V1_ReportResponse?).self) { group in
            if let clients {
                for member in members {
                    let id = member.identity.id
                    var request = Ocr_V1_ReportRequest()
                    request.shards = choice.byNode[id, default: none].words
                    group.addTask { [request] in
                        let answer = await clients.ask(
                            PeerMethod.Report.self, request, at: member.facts.endpoint, member: id,
                            timeout: withShortTimeoutFor.contains(id) ? Self.shortTimeout : timeout)
                        return (id, try? answer.get())
                    }
                }
            }
            if withOwn {
                group.addTask { (facts.id, try await own.ownReport(choice.byNode[facts.id, default: none])) }
            }
            var reports: [NodeID: Ocr_V1_ReportResponse] = [:]
            for try await case (let id, let report?) in group { reports[id] = report }
            return reports
        }
    }
}

extension Ocr_V1_ReportBatch {
    var id: BatchID { BatchID(name: name, generation: generation) }
}
