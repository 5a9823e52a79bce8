// `node drain --cluster`, `node stop --cluster` and `status --why`: the verdict on the whole cluster.

import ClusterModel
import Coordination
import Ledger
import Membership
import NodeCore
import NodeEngine
import NodeSupport
import Results
import Wire

/// The state of a fleet, with what is needed to check its sinks.
struct FleetSurvey: Sendable {
    var state: FleetState
    let survey: ClusterSurvey
    let batches: [Batch]
    /// Empty until the sinks are checked.
    var sinks = SinkFindings()

    var exceptions: String { survey.exceptions(for: batches) }
}

extension ClusterSurvey {
    /// Of `submit --watch -`. No scan can tell what they have yet to send.
    fileprivate var liveInputCount: Int { nodes.values.flatMap { OpenStreams.batches(with: .liveInput, in: $0) }.count }

    /// What must be kept although machines may be terminated. The cluster cannot tell whose disk a shared folder is on.
    func exceptions(for batches: [Batch]) -> String {
        let counts: KeyValuePairs<String, Int> = [
            "that have failed": total.failed, "that were cancelled": total.cancelled,
            "with damage or no PDF": damaged.values.reduce(0, +),
        ]
        let folders: [String] = Set(batches.compactMap(\.sink).filter { SourceReference(text: $0).isPath }).sorted()
        // One that is still running may be interrupted while the drain waits for it.
        let isUnfinished: Bool = !completenessStatus(of: nil).unfinished.isEmpty
        return (folders.isEmpty ? "" : ", EXCEPT the storage of \(folders.joined(separator: ", "))")
            + (isUnfinished ? "; keep the sources of any unfinished submission" : "")
            + counts.filter { $1 > 0 }.map { "; keep the sources of the jobs \($0) (\($1))" }.joined()
    }
}

extension AdminService {
    /// Between two surveys while the last results are on their way to a sink. Peers report that only when asked.
    private static let flushPause = Duration.milliseconds(500)

    /// Stops every node where it is. With `restart` the verdict is only about the stop, otherwise about the disks.
    func stopCluster(
        _ request: Ocr_V1_DrainRequest, _ write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void
    ) async throws -> Ocr_V1_DrainProgress {
        guard !request.detach, !request.monitor, !request.cancel else {
            throw OperationError.badUsage("stopping the whole cluster cannot be detached, monitored or cancelled")
        }
        let end = ContinuousClock.now + deadline(of: request)
        let watches: [Watch] = (loop.snapshot?.watches ?? []).filter(\.isRunning)
        let isScanned: Bool =
            request.restart ? false : try await questions.rescan(watches, within: deadline(of: request)).isEmpty
        var fleet: FleetSurvey = try await surveyFleet(asking: fleetQuestion())
        while fleet.state.isFinishing, !request.dryRun, !request.restart, ContinuousClock.now < end {
            try await Task.sleep(for: Self.flushPause)
            fleet = try await surveyFleet(asking: fleetQuestion())
        }
        if !isScanned { fleet.state.work.accounting.watches.activeCount = watches.count }
        fleet.state.work.accounting.submissions.activeCount += fleet.survey.liveInputCount
        await checkSinks(request.dryRun ? .forecast : .shutdown, of: &fleet)
        if !request.dryRun, Verdict(fleet.state.shutdown).isProved {
            fleet.state.work.sink = await confirm(fleet.state, asking: fleetQuestion()).work.sink
        }
        let targets = DrainTargets(others: await questions.otherNodes(), includesSelf: true)
        var claim: ShutdownClaim = fleet.state.shutdown
        var lead = "\(HumanText.count(targets.count, "node")) would stop"
        if !request.dryRun {
            var drainRequest = request
            (drainRequest.wholeCluster, drainRequest.restart, drainRequest.force) = (true, true, true)
            try await write(Self.announcement(drainRequest, targets))
            let outcomes = await send(drainRequest, to: targets)
            let failed = outcomes.filter { $0.last.exitCode != 0 }
            for outcome in failed { try await write(outcome.last) }
            guard failed.isEmpty else {
                return Self.verdict("\(Self.names(failed)) did not confirm the stop; KEEP THE DISKS", exitCode: 2)
            }
            lead = "\(HumanText.count(outcomes.count, "node")) stopped"
            if Verdict(claim).isProved { await recheck(&claim, fleet, after: outcomes) }
        }
        let verdict = Verdict(claim)
        guard verdict.success != nil else {
            // A node that cannot speak for its cluster has not stopped it either.
            let isStopped: Bool = request.restart && verdict[.membership].state == .proved
            let isUnknown: Bool = [verdict[.membership], verdict[.sink]].contains {
                $0.state == .unknown && $0 != .sinkUnchecked
            }
            return Self.verdict(
                "\(lead); KEEP THE DISKS: \(verdict.reason)"
                    + (verdict[.watches].state == .proved ? "" : "; `node watch ls` shows whether one is failing"),
                exitCode: isStopped ? 0 : request.dryRun && !isUnknown ? 3 : 2)
        }
        let reason: String =
            fleet.batches.isEmpty ? "the cluster has no batches" : "all work is complete and every result is in a sink"
        return Self.verdict(
            "\(lead); \(reason): safe to terminate, disks included" + fleet.exceptions, exitCode: 0, isSafe: true)
    }

    /// Adds what has happened between the survey and the stop.
    private func recheck(_ claim: inout ShutdownClaim, _ fleet: FleetSurvey, after outcomes: [DrainOutcome]) async {
        // Each node counted again after closing its ledger.
        let changed: [DrainOutcome] = outcomes.filter { outcome in
            guard outcome.last.hasHoldings else { return true }
            let holdings = NodeHoldings(outcome.last.holdings)
            return !(fleet.state.nodes.first { $0.id == outcome.id }?.needed(of: holdings) ?? holdings).isEmpty
        }
        if !changed.isEmpty { claim.disks = .refuted("new work reached \(Self.names(changed)) during the stop") }
        if case let behind = outcomes.filter({ $0.last.filesLeft > 0 }), !behind.isEmpty {
            claim.disks = .unknown(
                "a watched folder on \(Self.names(behind)) has new files, or was not scanned by the deadline")
        }
        // A watch may have found a file, and its result may have been delivered, since the sink was closed.
        let watched: [Batch] = fleet.batches.filter { sinks.watches(of: $0.id).contains(where: \.isRunning) }
        guard !watched.isEmpty else { return }
        claim.work.sink = await sinks.check(.unchanged, of: watched, after: fleet.survey).worst
    }

    /// Checks the sinks if nothing else is left to prove.
    func checkSinks(_ check: SinkCheck, of fleet: inout FleetSurvey) async {
        // Results without a sink keep the disks, but not the sinks of other batches open.
        guard Verdict(fleet.state.shutdown).isProved(apartFrom: .membership, .sink, .disks, .requests) else { return }
        fleet.sinks = await sinks.check(check, of: fleet.batches, after: fleet.survey)
        fleet.state.work.sink = fleet.sinks.worst
    }

    /// The verdicts on each batch and on the cluster. Changes nothing.
    func verdicts() async throws -> [Ocr_V1_VerdictMessage] {
        var fleet: FleetSurvey = try await surveyFleet(asking: fleetQuestion())
        var messages: [Ocr_V1_VerdictMessage] = []
        var findings: [Finding] = []
        for batch in fleet.batches {
            var claim: BatchClaim = fleet.survey.claim(
                about: fleet.batches.filter { $0.id == batch.id || $0.improves == batch.id })
            if batch.sink == nil || Verdict(claim).isProved(apartFrom: .sink) {
                claim.sink = await sinks.check(.inspect, of: batch.id, after: fleet.survey)
            }
            findings.append(claim.sink)
            messages.append(Ocr_V1_VerdictMessage(Verdict(claim), claim: "batch", batch: fleet.survey.label(batch.id)))
        }
        fleet.state.work.sink = .worst(of: findings, otherwise: .proved("every sink has every result"))
        var shutdown: ShutdownClaim = fleet.state.shutdown
        if shutdown.disks.state == .proved {
            shutdown.disks =
                fleet.state.watchCount > 0
                ? .unknown("running watches may have new files; `node drain --cluster --dry-run` scans them")
                : .proved(shutdown.disks.detail + fleet.exceptions)
        }
        return messages + [
            Ocr_V1_VerdictMessage(Verdict(shutdown), claim: "shutdown"),
            Ocr_V1_VerdictMessage(
                Verdict(IdleClaim(shutdown: shutdown, runningWatchCount: fleet.state.watchCount)), claim: "idle"),
        ]
    }

    /// The question of a survey.
    ///
    /// - Parameter asIdleCheck: tells the other nodes that they need not check for themselves.
    func fleetQuestion(asIdleCheck: Bool = false) -> Ocr_V1_DrainRequest {
        var question = Ocr_V1_DrainRequest()
        (question.dryRun, question.wholeCluster, question.restart) = (true, true, true)
        if asIdleCheck { question.idleChecker = facts.id.description }
        return question
    }

    /// The last survey before a stop. The nodes refuse new work from now on, so no accepted request escapes it.
    func confirm(_ checked: FleetState, asking question: Ocr_V1_DrainRequest) async -> FleetState {
        var (question, unknown) = (question, checked)
        question.refuseWorkMs = DrainControl.refusalTime.nanoseconds / 1_000_000
        unknown.work.sink = .unknown("the last check of the cluster has failed")
        return (try? await surveyFleet(asking: question))?.state.confirming(checked) ?? unknown
    }

    /// Lets the nodes accept work again after `confirm`.
    func endRefusal(after question: Ocr_V1_DrainRequest) async {
        var question: Ocr_V1_DrainRequest = question
        (question.refuseWorkMs, question.restart) = (0, true)
        _ = await send(question, to: DrainTargets(others: await questions.otherNodes(), includesSelf: true))
    }

    /// Asks every live node what its disk holds, and the cluster how its work stands.
    func surveyFleet(asking question: Ocr_V1_DrainRequest) async throws -> FleetSurvey {
        let outcomes = await send(question, to: DrainTargets(others: await questions.otherNodes(), includesSelf: true))
        let survey: ClusterSurvey = try await questions.survey()
        let batches: [Batch] = try await own.batches(named: nil)
        questions.promptRepairs(survey)
        let answers: [DrainOutcome] = outcomes.filter(\.hasAnswered)
        // A node that joined between the two questions has not been asked.
        let presentCount: Int = max(outcomes.count, survey.members.count { $0.status.isPresent })
        let watches: [Watch] = (loop.snapshot?.watches ?? []).filter(\.isRunning)
        var state = FleetState(
            nodes: answers.map { FleetState.Node($0, survey, watches) }, unansweredCount: presentCount - answers.count,
            work: survey.claim(about: batches, isAll: true),
            watchCount: UInt64(own.watchCounts.values.reduce(survey.liveInputCount, +)),
            webhookCount: batches.flatMap { survey.submissions[$0.id] ?? [] }.count(where: \.isDueWebhook),
            replicas: facts.replicas)
        let unfinished: [Ocr_V1_UnfinishedSubmission] = survey.completenessStatus(of: nil).unfinished
        (state.progress.batchCount, state.progress.jobCount) = (batches.count, UInt64(survey.total.total))
        state.progress.receivedCount = unfinished.reduce(0) { $0 &+ $1.count }
        state.progress.deliveredPDFCount = answers.reduce(0) { $0 &+ $1.last.deliveredPdfs }
        let degraded: Set<NodeID> = survey.passedOver
        state.passedOverCount = outcomes.count { !$0.hasAnswered && degraded.contains($0.id) }
        // The slots of a degraded node may never end their jobs.
        if survey.nodes.contains(where: { !degraded.contains($0.key) && $0.value.node.slots.contains(where: \.hasJob) })
        {
            state.workingCount = batches.filter { ClusterQuestions.readerObstacle(of: [$0], survey).isEmpty }
                .reduce(0) { $0 + survey.running($1.id) }
        }
        let runs: [UInt64] = survey.submissions.values.joined().map { InventoryHash.of($0.id, UInt64($0.run)) }
        state.revision = (runs + survey.epochs.values.compactMap(\.value)).reduce(0, &+)
        state.sinklessBatchCount = batches.count { batch in
            batch.sink == nil && batch.improves == nil
                && (watches.contains { $0.batch == batch.id }
                    || !Verdict(survey.claim(about: [batch])).isProved(apartFrom: .sink))
        }
        state.hasDeliveryProblem = !survey.sinkProblems.isEmpty
        state.isHeld =
            loop.snapshot?.isClusterPaused == true || survey.nodes.values.allSatisfy(\.node.paused)
            || unfinished.contains { $0.repair && $0.active }
        return FleetSurvey(state: state, survey: survey, batches: batches)
    }
}

extension FleetState.Node {
    fileprivate init(_ outcome: DrainOutcome, _ survey: ClusterSurvey, _ watches: [Watch]) {
        let (answer, status) = (outcome.last, survey.nodes[outcome.id]?.node)
        let policy = IdlePolicy(
            idleTime: .milliseconds(answer.exitWhenIdleMs),
            firstWorkTime: answer.hasWaitForWorkMs ? .milliseconds(answer.waitForWorkMs) : nil,
            stallTime: answer.hasExitWhenStalledMs ? .milliseconds(answer.exitWhenStalledMs) : nil)
        // The next scans of a watched folder or of standard input may arrive only on this machine.
        let receivesFiles: Bool =
            watches.contains { $0.source.isPath && $0.origin == outcome.id }
            || survey.nodes[outcome.id].map { OpenStreams.batches(with: .liveInput, in: $0).isEmpty } == false
        self.init(
            id: outcome.id, holdings: NodeHoldings(answer.holdings), requestCount: answer.requests,
            policy: answer.hasExitWhenIdleMs && !receivesFiles ? policy : nil)
        fileCount = answer.filesLeft
        isLeaving = answer.hasRemainingSeconds
        isFrozen = status?.ledger.isEmpty == false || survey.passedOver.contains(outcome.id)
    }
}
