// What `node status`, `node wait` and `node batches` show: the whole cluster, from any node.

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import Ledger
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Reports
import Wire

extension ClusterQuestions {
    /// The nodes, and how the work goes.
    package func status(_ request: Ocr_V1_StatusRequest) async throws -> Ocr_V1_StatusResponse {
        let survey = try await survey()
        let batches = try await own.batches(named: nil)
        promptRepairs(survey)
        var response = Ocr_V1_StatusResponse()
        response.answeredBy = facts.id.description
        response.cluster.name = facts.clusterName
        response.cluster.shards = UInt64(facts.layout.count)
        response.cluster.replicas = UInt64(facts.replicas)
        response.cluster.underReplicatedShards = UInt64(survey.choice.underReplicated.count)
        response.cluster.protocolVersion = UInt64(NodeFacts.protocolVersion)
        response.batches = batches.map { Self.status(of: $0, survey) }
        response.work = work(survey, batches)
        if survey.members.isEmpty {
            response.cluster.nodesAlive = 1
            response.cluster.nodesTotal = 1
            response.nodes = survey.nodes.values.map(\.node)
        } else {
            response.cluster.nodesTotal = UInt64(survey.members.count { $0.status != .left })
            response.cluster.nodesAlive = UInt64(survey.members.count { $0.status.isPresent })
            response.nodes = survey.members.map { survey.status(of: $0) }
        }
        return try filtered(response, request)
    }

    private func work(_ survey: ClusterSurvey, _ batches: [Batch]) -> Ocr_V1_WorkStatus {
        var work = Ocr_V1_WorkStatus()
        work.completeness = survey.completenessStatus(of: nil)
        work.complete = work.completeness.value == .complete
        work.unknownShards = UInt64(survey.choice.unknown.count)
        let all = batches.map { Self.status(of: $0.id, survey) }
        // Sums of what is known; a shard that did not answer is missing in them, and `complete` says so.
        work.pending = all.reduce(0) { $0 + $1.pending }
        work.running = all.reduce(0) { $0 + $1.running }
        work.done = all.reduce(0) { $0 + $1.done }
        work.failed = all.reduce(0) { $0 + $1.failed }
        work.cancelled = all.reduce(0) { $0 + $1.cancelled }
        work.total = all.reduce(0) { $0 + $1.total }
        work.damaged = all.reduce(0) { $0 + $1.damaged }
        var (files, pages) = (ReportedSum(), ReportedSum())
        // A second pass reads files and pages that are counted with the first one.
        for (batch, status) in zip(batches, all) where batch.improves == nil {
            files.add(status.hasFiles ? status.files : nil)
            pages.add(status.hasPages ? status.pages : nil)
        }
        if let files = files.value { work.files = files }
        if let pages = pages.value { work.pages = pages }
        if let rate = survey.pagesPerSecond { work.pagesPerSecond = rate }
        let reports = survey.nodes.values
        work.duplicates = reports.reduce(0) { $0 + $1.work.duplicates }
        // Each replica sees a divergence when the second result comes to it.
        work.divergent = reports.map(\.work.divergent).max() ?? 0
        // Since the start of each node; known when each of them says it.
        if !reports.isEmpty, reports.allSatisfy({ $0.node.hasReused }) {
            work.reused = reports.reduce(0) { $0 + $1.node.reused }
        }
        work.deferred = reports.reduce(0) { $0 + $1.work.deferred }
        work.unreachable = survey.unreachable
        // The low-confidence pages of a second pass are counted with its first pass.
        let lowConfidenceCounts = batches.filter { $0.improves == nil }.compactMap { survey.lowConfidencePages[$0.id] }
        if !lowConfidenceCounts.isEmpty || batches.isEmpty { work.poorPages = UInt64(lowConfidenceCounts.reduce(0, +)) }
        work.poorPagesComplete = survey.hasLowConfidenceCounts
        if let rate = survey.jobsPerSecond { work.jobsPerSecond = rate }
        work.watches = UInt64(own.watchCounts.values.reduce(0, +))
        let pending = Int(clamping: work.pending + work.running)
        let isPaused = loop.snapshot?.isClusterPaused ?? false
        work.clusterPaused = isPaused
        if let seconds = survey.etaSeconds(pending: pending, isPaused: isPaused), survey.coversAllShards {
            work.etaSeconds = seconds
        }
        addCosts(survey, to: &work)
        return work
    }

    /// What the machines have cost, are costing and will cost at the current throughput. Adds nothing if none has a
    /// price.
    private func addCosts(_ survey: ClusterSurvey, to work: inout Ocr_V1_WorkStatus) {
        for report in survey.nodes.values {
            for cost in report.costs {
                guard let bits = Bits128(bytes: Array(cost.node)) else { continue }
                own.costs.note(MachineCost(perHour: cost.perHour, spent: cost.spent), of: NodeID(bits))
            }
        }
        let known = own.costs.costs(at: .now)
        let spent = known.values.reduce(0) { $0 + MachineCost.dollars($1.spent) }
        let isPresent = Set(survey.members.filter { $0.status.isPresent }.map(\.identity.id) + [facts.id])
        let perHour = known.filter { isPresent.contains($0.key) }.values.reduce(0) {
            $0 + MachineCost.dollars($1.perHour)
        }
        guard spent > 0 || perHour > 0 else { return }
        work.costSoFar = spent
        work.costPerHour = perHour
        if spent > 0, survey.coversAllShards { work.imagesPerDollar = Double(work.done) / spent }
        if work.hasEtaSeconds { work.costToFinish = work.etaSeconds / 3_600 * perHour }
    }

    /// Leaves only the node that was asked for: by name, id or unique prefix of its id.
    private func filtered(
        _ response: Ocr_V1_StatusResponse, _ request: Ocr_V1_StatusRequest
    ) throws -> Ocr_V1_StatusResponse {
        guard request.hasNode else { return response }
        let known = response.nodes.map { node in
            NamedNode(name: node.name, id: node.id, isPresent: node.state != "dead" && node.state != "left")
        }
        let wanted = try NamedNode.find(request.node, among: known)
        var response = response
        response.nodes = response.nodes.filter { $0.id == wanted.id }
        return response
    }

    /// The statistics of one batch, and the state of its sink.
    static func status(of batch: Batch, _ survey: ClusterSurvey) -> Ocr_V1_BatchStatus {
        var status = status(of: batch.id, survey)
        status.completeness = survey.completenessStatus(of: [batch.id])
        if survey.hasTwin(batch.id) { status.selector = batch.id.selector }
        // A second pass's pages are counted with the first one.
        if batch.improves == nil { status.quality = batch.profile.quality.rawValue }
        guard let sink = batch.sink else { return status }
        status.sink = sink
        status.unsunk = UInt64(survey.undelivered[batch.id] ?? 0)
        status.sinkTrouble = survey.sinkProblems[batch.id] ?? ""
        return status
    }

    /// The statistics of one batch.
    static func status(of id: BatchID, _ survey: ClusterSurvey) -> Ocr_V1_BatchStatus {
        let counts = survey.counts[id] ?? OutcomeCounts()
        let running = survey.running(id)
        var status = Ocr_V1_BatchStatus()
        status.name = id.name
        status.pending = UInt64(counts.pending - running)
        status.running = UInt64(running)
        status.done = UInt64(counts.done)
        status.failed = UInt64(counts.failed)
        status.cancelled = UInt64(counts.cancelled)
        status.total = UInt64(counts.total)
        status.damaged = UInt64(survey.damaged[id] ?? 0)
        if let lowConfidence = survey.lowConfidencePages[id] { status.poorPages = UInt64(lowConfidence) }
        if let files = survey.files[id, default: ReportedSum()].value { status.files = files }
        if let pages = survey.pages[id, default: ReportedSum()].value { status.pages = pages }
        return status
    }

    /// The shortest and the longest pause between two polls of a node that is alone.
    private static let localPollInterval = WaitInterval.shortest
    private static let longestPollInterval = WaitInterval.longestInSmallCluster

    /// How long a loss must show before `wait` gives up: a node that has the jobs may not have reported them yet, and a repair
    /// needs a moment to start.
    private static let lossTimeout = Duration.seconds(10)

    /// How some work goes, until it has ended.
    ///
    /// - Parameter finishing: runs when the work has ended, and returns what keeps the wait from ending all the same.
    package func wait(
        _ request: Ocr_V1_WaitRequest, to response: GRPCCore.RPCWriter<Ocr_V1_WaitProgress>,
        finishing: () async -> String?
    ) async throws {
        let name = request.hasBatch ? request.batch : nil
        var last: Ocr_V1_WaitProgress?
        var lastWrite: ContinuousClock.Instant?
        var wasFinished = false
        var stalledSince: ContinuousClock.Instant?
        let begin = ContinuousClock.now
        while true {
            let seen = OwnWork(loop.snapshot)
            let survey = try await survey()
            var progress = try await progress(survey, name)
            let isShared = survey.members.count { $0.status != .left } > 1
            // A job that ended between two answers of one survey may be done at its primary and still owed by the node
            // that ran it, which was asked earlier. The second survey sees it.
            let isFinished = progress.finished
            progress.finished = isFinished && (wasFinished || !isShared)
            wasFinished = isFinished
            if progress.finished, let obstacle = await finishing() {
                (progress.finished, progress.obstacle) = (false, obstacle)
                try await Task.sleep(for: Self.longestPollInterval)
            }
            stalledSince = progress.stalled ? stalledSince ?? .now : nil
            let timeout = progress.completeness.missing > 0 ? Self.lossTimeout : Self.localPollInterval
            progress.stalled = stalledSince.map { ContinuousClock.now - $0 >= timeout } ?? false
            let hasEnded = progress.finished || progress.stalled
            let isDue = lastWrite.map { ContinuousClock.now - $0 >= .milliseconds(200) } ?? true
            if hasEnded || (progress != last && isDue) {
                try await response.write(progress)
                last = progress
                lastWrite = .now
            }
            if hasEnded { return }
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

    /// The part of a node's work that shows in the progress of its batches. Reading it costs a hundredth of a survey.
    private struct OwnWork: Equatable {
        let counters: CoordinatorCounters?
        let running: [BatchID: Int]?
        let backlog: Int?

        init(_ snapshot: CoordinatorSnapshot?) {
            (counters, running, backlog) = (snapshot?.counters, snapshot?.running, snapshot?.backlog)
        }
    }

    private func progress(_ survey: ClusterSurvey, _ name: String?) async throws -> Ocr_V1_WaitProgress {
        promptRepairs(survey)
        let named = try await own.batches(named: name)
        // A batch is finished when its second passes are; what becomes of them does not count, for each job has a result.
        let passes =
            name == nil ? named.filter { $0.improves != nil } : try await own.secondPasses(of: named.map(\.id))
        let wanted = named.map(\.id).filter { id in !passes.contains { $0.id == id } }
        var progress = Ocr_V1_WaitProgress()
        for id in passes.map(\.id) {
            let status = Self.status(of: id, survey)
            progress.pending += status.pending
            progress.running += status.running
            progress.outbox += UInt64(survey.owed[id] ?? 0)
        }
        for id in wanted {
            let status = Self.status(of: id, survey)
            progress.pending += status.pending
            progress.running += status.running
            progress.done += status.done
            progress.failed += status.failed
            progress.cancelled += status.cancelled
            progress.outbox += UInt64(survey.owed[id] ?? 0)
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
        if progress.obstacle.isEmpty { progress.obstacle = Self.readerObstacle(of: passes + named, survey) }
        progress.nodeProblems = Self.nodeProblems(survey)
        progress.completeness = survey.completenessStatus(of: name == nil ? nil : wanted + passes.map(\.id))
        let completeness = progress.completeness
        // A former holder does not see what was retried at the new one.
        let isIdle = left == 0 && progress.outbox == 0 && progress.unsunk == 0 && survey.choice.inherited.isEmpty
        progress.finished = isIdle && completeness.value == .complete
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
            var progress = try await progress(survey, batch.id.selector)
            guard !progress.finished else { continue }
            if progress.obstacle.isEmpty {
                let needs = Set(survey.nodes.values.flatMap(\.node.waits).map { "\($0.kind) \($0.what)" })
                progress.obstacle = needs.min().map { "waiting for \($0)" } ?? ""
            }
            stalls.append((batch, progress.summary))
        }
        return stalls
    }

    /// Unhealthy nodes that one progress message names.
    private static let nodeProblemLimit = 5

    /// Only nodes with a symptom: silence between two nodes either ends or becomes one within seconds.
    private static func nodeProblems(_ survey: ClusterSurvey) -> [String] {
        let unhealthy = survey.members.filter { $0.facts.isPassedOver || $0.facts.health.symptom != nil }
        let problems: [StatusProblem] =
            unhealthy.compactMap { StatusProblem(health: survey.status(of: $0)) }
            + StatusReport.machineProblems(on: survey.nodes.values.map(\.node))
            + StatusReport.failingMachines(on: survey.nodes.values.map(\.node))
        return problems.prefix(nodeProblemLimit).map(\.sentence)
    }

    /// The error of the origin that keeps the most jobs waiting for their files; empty if there is none.
    private static func obstacle(_ survey: ClusterSurvey) -> String {
        let waits = survey.nodes.values.flatMap(\.node.waits).filter { $0.kind == "place" && $0.seconds >= shortWait }
        guard let worst = waits.max(by: { ($0.jobs, $1.what) < ($1.jobs, $0.what) }) else { return "" }
        return worst.reason.isEmpty ? "cannot fetch files from \(worst.what)" : worst.reason
    }

    /// The reader that the rest of a second pass waits for, and why it does not read; empty where there is none.
    private static func readerObstacle(of batches: [Batch], _ survey: ClusterSurvey) -> String {
        for batch in batches where batch.improves != nil && (survey.counts[batch.id]?.pending ?? 0) > 0 {
            guard let reader = batch.profile.reader,
                let problem = StatusReport.problem(ofReader: reader, on: survey.nodes.values.map(\.node))
            else { continue }
            return "fallback engine \(reader): \(problem)"
        }
        return ""
    }

    /// An origin that has been failing for fewer seconds than this is not reported.
    private static let shortWait = 10.0

    /// All batches, and how they do.
    package func batches(_ request: Ocr_V1_BatchesRequest) async throws -> Ocr_V1_BatchesResponse {
        let survey = try await survey()
        let watches = own.watchCounts
        var response = Ocr_V1_BatchesResponse()
        response.batches = try await own.batches(named: nil).map { batch in
            var detail = Ocr_V1_BatchDetail()
            detail.counts = Self.status(of: batch, survey)
            detail.language = batch.language
            detail.profile = batch.profile
            if let sink = batch.sink { detail.sink = sink }
            if let improves = batch.improves { detail.improves = improves.name }
            detail.createdSeconds = batch.createdSeconds
            detail.watches = UInt64(watches[batch.id] ?? 0)
            return detail
        }
        return response
    }
}
