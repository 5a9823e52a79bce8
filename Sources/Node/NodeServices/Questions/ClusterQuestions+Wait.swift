// `node wait`: the progress of some batches, until their verdict is proved or cannot be.

import AdminCodec
import ClusterModel
import Coordination
import GRPCCore
import Membership
import NodeCore
import NodeEngine
import Reports
import SwiftProtobuf
import Wire

extension ClusterQuestions {
    /// The shortest and the longest pause between two polls of a node that is alone.
    private static let localPollInterval = WaitInterval.shortest
    private static let longestPollInterval = WaitInterval.longestInSmallCluster

    /// How long a loss must show before `wait` gives up: a node that has the jobs may not have reported them yet, and a repair
    /// needs a moment to start.
    private static let lossTimeout = Duration.seconds(10)

    /// How long `wait` tries to check a sink, or to join a cluster, before it reports what it could not establish.
    private static let unknownTimeout: Duration = .seconds(30)

    /// How some work goes, until it has ended.
    ///
    /// - Parameter sinks: checked when only the sinks of the batches are left to prove.
    package func wait(
        _ request: Ocr_V1_WaitRequest, sinks: BatchSinks, to response: GRPCCore.RPCWriter<Ocr_V1_WaitProgress>
    ) async throws {
        let name = request.hasBatch ? request.batch : nil
        var last: Ocr_V1_WaitProgress?
        var lastWrite: ContinuousClock.Instant?
        var wasFinished = false
        var isScanned: Bool = false
        var stalledSince: ContinuousClock.Instant?
        let begin = ContinuousClock.now
        while true {
            let seen = OwnWork(loop.snapshot)
            let survey = try await survey()
            let batches: [Batch] = try await batchesWithPasses(named: name)
            var claim: BatchClaim = survey.claim(about: batches, isAll: name == nil)
            var progress = progress(of: batches, isAll: name == nil, survey, claim)
            let isShared = survey.members.count { $0.status != .left } > 1
            // A job that ended between two answers of one survey may be done at its primary and still owed by the node
            // that ran it, which was asked earlier. The second survey sees it.
            let isFinished: Bool = Verdict(claim).isProved(apartFrom: .sink)
            // Only at the end, so that polling a running batch lists nothing.
            if isFinished, !isScanned, case let watches = watches(of: batches), !watches.isEmpty {
                isScanned = try await scan(watches)
                if !isScanned { try await Task.sleep(for: Self.longestPollInterval) }
                continue
            }
            let checksSinks: Bool = isFinished && (wasFinished || !isShared)
            wasFinished = isFinished
            if checksSinks { claim.sink = await sinks.check(.close, of: batches, after: survey).worst }
            if claim.sink.state == .proved, batches.contains(where: { $0.sink != nil }) {
                // The proof may cover jobs that another node has restored from the sink since they were counted.
                guard try await haveSameCounts(batches, as: survey) else { continue }
            }
            let verdict = Verdict(claim)
            progress.finished = verdict.isProved
            var timeout = progress.completeness.missing > 0 ? Self.lossTimeout : Self.localPollInterval
            if let item = verdict.unproved.first(where: {
                $0.subject == .membership && claim.pendingCount == 0 || checksSinks
            }) {
                (progress.unproved, progress.obstacle) = (.init(item.finding, about: item.subject), item.finding.detail)
                progress.stalled = item.finding.isFinal || item.finding.state == .unknown
                if !item.finding.isFinal { timeout = Self.unknownTimeout }
            }
            stalledSince = progress.stalled ? stalledSince ?? .now : nil
            progress.stalled = stalledSince.map { ContinuousClock.now - $0 >= timeout } ?? false
            let hasEnded = progress.finished || progress.stalled
            let isDue = lastWrite.map { ContinuousClock.now - $0 >= .milliseconds(200) } ?? true
            if hasEnded || (progress != last && isDue) {
                try await response.write(progress)
                last = progress
                lastWrite = .now
            }
            if progress.finished, request.wantsFiles {
                // A message of its own: this may take long, and a poll must not report the batch as running meanwhile.
                let files: BatchVerdict = try await self.verdict(onFilesOf: name, after: WaitProgress(progress))
                // A job that `retry` has restarted meanwhile is in no list of damaged jobs.
                guard try await haveSameCounts(batches, as: survey) else { continue }
                try await response.write(Ocr_V1_WaitProgress.with { $0.files = files.message })
            }
            if hasEnded { return }
            // A check costs requests to the store, so it is repeated less often than a survey.
            if checksSinks { try await Task.sleep(for: Self.longestPollInterval) }
            // Peers report their progress only when they are asked.
            let pause = WaitInterval.pause(
                nodeCount: survey.members.count { $0.status != .left }, waited: .now - begin,
                remaining: progress.hasEtaSeconds ? .seconds(min(progress.etaSeconds, 86_400)) : nil)
            try await Task.sleep(for: isFinished ? Self.localPollInterval : pause)
            // A node that is alone has nothing new to report until a job starts or ends.
            let idle = ContinuousClock.now
            while !isShared, progress.pending + progress.running > 0, OwnWork(loop.snapshot) == seen,
                ContinuousClock.now - idle < Self.longestPollInterval
            {
                try await Task.sleep(for: Self.localPollInterval)
            }
        }
    }

    private func haveSameCounts(_ batches: [Batch], as earlier: ClusterSurvey) async throws -> Bool {
        let latest: ClusterSurvey = try await survey()
        return batches.map(\.id).allSatisfy {
            latest.counts[$0] == earlier.counts[$0] && latest.damaged[$0] == earlier.damaged[$0]
                && latest.epochs[$0] == earlier.epochs[$0]
        }
    }

    /// The part of a node's work that shows in the progress of its batches. Reading it costs a hundredth of a survey.
    private struct OwnWork: Equatable {
        let counters: CoordinatorCounters?
        let running: [BatchID: Int]?
        let backlog: Int?

        init(_ snapshot: CoordinatorSnapshot?) {
            (counters, running, backlog) = (snapshot?.counters, snapshot?.running, snapshot?.backlog)
        }
    }

    /// A batch with its second passes, or all batches. A batch is finished when its second passes are.
    func batchesWithPasses(named name: String?) async throws -> [Batch] {
        let named: [Batch] = try await own.batches(named: name)
        return name == nil ? named : named + (try await own.secondPasses(of: named.map(\.id)))
    }

    /// Everything but the verdict. `claim` is the survey's about these batches.
    private func progress(of batches: [Batch], isAll: Bool, _ survey: ClusterSurvey, _ claim: BatchClaim)
        -> Ocr_V1_WaitProgress
    {
        promptRepairs(survey)
        // What becomes of the jobs of a second pass does not count, for each has a result already.
        let passes: [Batch] = isAll ? batches.filter { $0.improves != nil } : Array(batches.dropFirst())
        let wanted = batches.map(\.id).filter { id in !passes.contains { $0.id == id } }
        var progress = Ocr_V1_WaitProgress()
        for id in batches.map(\.id) {
            let status = Self.status(of: id, survey)
            progress.pending += status.pending
            progress.running += status.running
            progress.outbox += UInt64(survey.owed[id] ?? 0)
            guard wanted.contains(id) else { continue }
            progress.done += status.done
            progress.failed += status.failed
            progress.cancelled += status.cancelled
            progress.unsunk += UInt64(survey.undelivered[id] ?? 0)
            if status.hasPoorPages { progress.poorPages += status.poorPages }
            if progress.sinkTrouble.isEmpty { progress.sinkTrouble = survey.sinkProblems[id] ?? "" }
        }
        let watches = own.watchCounts
        progress.watches = UInt64(wanted.reduce(0) { $0 + (watches[$1] ?? 0) })
        progress.poorPagesComplete = survey.hasLowConfidenceCounts
        progress.unknownShards = UInt64(survey.choice.unknown.count)
        progress.paused = loop.snapshot?.isPaused ?? false
        let left = Int(clamping: progress.pending + progress.running)
        if progress.pending > 0 { progress.obstacle = Self.obstacle(survey) }
        if progress.obstacle.isEmpty { progress.obstacle = Self.readerObstacle(of: batches, survey) }
        progress.nodeProblems = Self.nodeProblems(survey)
        progress.completeness = survey.completenessStatus(of: isAll ? nil : batches.map(\.id))
        let completeness = CompletenessReport(progress.completeness)
        let isIdle: Bool = Verdict(claim).isProved(apartFrom: .shards, .submissions, .watches, .uploads, .sink)
        progress.stalled =
            isIdle && completeness.isIncomplete && completeness.value?.isFinal == true
            && !completeness.unfinished.contains(where: \.active) && !completeness.isRepairing
        if let rate = survey.jobsPerSecond { progress.jobsPerSecond = rate }
        if let seconds = survey.etaSeconds(pending: left, isPaused: progress.paused) { progress.etaSeconds = seconds }
        return progress
    }

    /// The batches that have not finished, each with what `wait` and `status` would say of it.
    func stalls() async throws -> [(batch: Batch, reason: String)] {
        let survey = try await survey()
        var stalls: [(batch: Batch, reason: String)] = []
        for batch in try await own.batches(named: nil) where batch.improves == nil {
            let batches: [Batch] = try await batchesWithPasses(named: batch.id.selector)
            let claim: BatchClaim = survey.claim(about: batches)
            guard !Verdict(claim).isProved(apartFrom: .sink) else { continue }
            var progress = progress(of: batches, isAll: false, survey, claim)
            if progress.obstacle.isEmpty {
                let needs = Set(survey.nodes.values.flatMap(\.node.waits).map { "\($0.kind) \($0.what)" })
                progress.obstacle = needs.min().map { "waiting for \($0)" } ?? ""
            }
            stalls.append((batch, WaitProgress(progress).summary))
        }
        return stalls
    }

    /// Unhealthy nodes that one progress message names.
    private static let nodeProblemLimit = 5

    /// Only nodes with a symptom: silence between two nodes either ends or becomes one within seconds.
    private static func nodeProblems(_ survey: ClusterSurvey) -> [String] {
        let unhealthy = survey.members.filter { $0.facts.isPassedOver || $0.facts.health.symptom != nil }
        let nodes: [NodeStatus] = survey.nodes.values.map { NodeStatus($0.node) }
        let problems: [StatusProblem] =
            unhealthy.compactMap { StatusProblem(health: NodeStatus(survey.status(of: $0))) }
            + StatusReport.machineProblems(on: nodes)
            + StatusReport.failingMachines(on: nodes)
        return problems.prefix(nodeProblemLimit).map(\.sentence)
    }

    /// The error of the origin that keeps the most jobs waiting for their files; empty if there is none.
    private static func obstacle(_ survey: ClusterSurvey) -> String {
        let waits = survey.nodes.values.flatMap(\.node.waits).filter { $0.kind == "place" && $0.seconds >= shortWait }
        guard let worst = waits.max(by: { ($0.jobs, $1.what) < ($1.jobs, $0.what) }) else { return "" }
        return worst.reason.isEmpty ? "cannot fetch files from \(worst.what)" : worst.reason
    }

    /// The reader that the rest of a second pass waits for, and why it does not read; empty where there is none.
    static func readerObstacle(of batches: [Batch], _ survey: ClusterSurvey) -> String {
        for batch in batches where batch.improves != nil && (survey.counts[batch.id]?.pending ?? 0) > 0 {
            guard let reader = batch.profile.reader,
                let problem = StatusReport.problem(
                    ofReader: reader, on: survey.nodes.values.map { NodeStatus($0.node) })
            else { continue }
            return "fallback engine \(reader): \(problem)"
        }
        return ""
    }

    /// An origin that has been failing for fewer seconds than this is not reported.
    private static let shortWait = 10.0
}
