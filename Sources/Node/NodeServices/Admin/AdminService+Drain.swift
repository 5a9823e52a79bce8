// `node drain`: refuses a drain that would lose data, starts any other, and reports its progress
// (docs/internals/coordination.md#drain).

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import Ledger
import Membership
import NodeCore
import NodeEngine
import NodeSupport
import Results
import Synchronization
import Wire

extension AdminService {
    package func drain(
        request: Ocr_V1_DrainRequest, response: GRPCCore.RPCWriter<Ocr_V1_DrainProgress>,
        context: GRPCCore.ServerContext
    ) async throws {
        let exceptions: String = await exceptions(for: request)
        let write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void = { progress in
            var shown: Ocr_V1_DrainProgress = progress
            if shown.safe { shown.message.replace(Self.safeText, with: Self.safeText + exceptions) }
            try await response.write(shown)
        }
        guard let other = try await questions.otherNode(request.hasNode ? request.node : nil) else {
            return try await drainHere(request, write)
        }
        var forwarded = request
        forwarded.clearNode()
        try await other.follow(PeerMethod.Drain.self, forwarded) { try await write($0) }
    }

    /// What must be kept although the drained machines may go. Asked beforehand, because this node may be among them.
    func exceptions(for request: Ocr_V1_DrainRequest) async -> String {
        guard !request.restart, !request.cancel, !request.detach else { return "" }
        let timeout: Duration = min(Self.progressTimeout, deadline(of: request) / 4)
        let known: String? = try? await withTimeout(timeout) {
            try await questions.survey().exceptions(for: own.batches(named: nil))
        }
        return known ?? "; keep any folder sinks, and the sources of failed jobs and unfinished submissions"
    }

    /// The same for this node, asked by its own commands or by another node.
    func drainHere(
        _ request: Ocr_V1_DrainRequest, _ write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void
    ) async throws {
        if request.cancel { return try await cancelDrain(write) }
        let isUnderWay = departure.stage != .serving
        if request.monitor, !isUnderWay { throw OperationError.refused("drain-none", "no drain is in progress") }
        if request.dryRun, request.wholeCluster { return try await write(try await shutdownForecast(request)) }
        if !request.monitor {
            if request.idle { try await checkIdleDrainRequest(request) }
            let refusal = isUnderWay ? refusalDuringStop(of: request) : try await refusal(of: request)
            if request.dryRun { return try await write(try await forecast(request, refusal)) }
            if let refusal { throw refusal }
            if !isUnderWay, !request.restart, !request.force { try await requireMembership() }
            await drainControl.begin(
                DrainParameters(
                    mode: request.restart ? .restart : .leave, deadline: deadline(of: request),
                    endsAtDeadline: request.force,
                    isUsualDeadline: !request.hasDeadlineMs, reason: request.reason),
                purpose: DeparturePurpose(
                    stopsCluster: request.wholeCluster, isIdle: request.idle, isStalled: request.stalled))
        }
        var first = try await drainProgress(within: Self.progressTimeout)
        first.phase = request.monitor ? first.phase : "announcing"
        try await write(first)
        if request.detach { return }
        try await departure.following { try await follow(first, write) }
    }

    /// The time that a drain request gives running jobs.
    func deadline(of request: Ocr_V1_DrainRequest) -> Duration {
        guard request.hasDeadlineMs else { return facts.stopDeadline }
        return .milliseconds(max(0, min(request.deadlineMs, Self.drainDeadlineLimitMs)))
    }

    private static let safeText: String = "safe to terminate"
    private static let drainDeadlineLimitMs: Int64 = 86_400_000
    /// The shortest time between two messages of a drain, and the longest: the time that is left changes by itself.
    private static let messagePause = Duration.milliseconds(100)
    private static let messageInterval = Duration.seconds(1)
    /// How long a progress message waits for the ledger, whose disk may hang.
    private static let progressTimeout = Duration.seconds(3)
    /// How long a decision about a drain, or its final message, waits for the ledger.
    private static let readTimeout = Duration.seconds(20)
    /// The message of a progress whose counts are unknown.
    private static let uncounted = "the ledger does not respond, so what exists only on this node is unknown"

    /// A read of the ledger that a decision depends on.
    private func readLedger<Value: Sendable>(_ read: @escaping @Sendable () async throws -> Value) async throws -> Value
    {
        guard let value = try await withTimeout(Self.readTimeout, read) else {
            throw OperationError(
                Self.uncounted, hint: "check the disk of \(facts.dataDirectory)", kind: .incomplete,
                code: "ledger-timeout")
        }
        return value
    }

    private func follow(
        _ first: Ocr_V1_DrainProgress, _ write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void
    ) async throws {
        // This node closes its sockets when all that follow it have been told.
        var last = first
        while true {
            let version = departure.version
            if let end = try await end() { return try await write(end) }
            let now = try await drainProgress(within: Self.progressTimeout)
            if now != last { try await write(now) }
            last = now
            if departure.stage < .leaving { try await Task.sleep(for: Self.messagePause) }
            await departure.change(since: version, within: Self.messageInterval)
            try Task.checkCancellation()
        }
    }

    /// The last message to whoever follows; nil while there is something to follow.
    private func end() async throws -> Ocr_V1_DrainProgress? {
        if let failure = departure.abandonment { return Self.lastWords(abandoned: failure) }
        if departure.wasCancelled { return try await cancelled(exitCode: 2) }
        let isOver =
            switch departure.end {
            // Whoever hears it may take the machine away: by then the others know that it has left.
            case .safe, .forced: departure.stage >= .left
            // One that will be started again has released its data directory by then.
            case .stopped:
                departure.mode == .restart || drainControl.purpose.stopsCluster ? departure.stage >= .left : hasStopped
            // Ended by somebody else: a second signal, an error.
            case nil: departure.stage >= .left
            }
        if isOver { return try await lastWords() }
        return departure.isOverdue ? try await overdue() : nil
    }

    /// Nothing runs any more, and nothing will.
    private var hasStopped: Bool {
        if departure.stage >= .leaving { return true }
        return departure.requestCount == 0 && loop.snapshot.map { $0.isStopping && $0.busySlots == 0 } ?? true
    }

    private func cancelled(exitCode: UInt32) async throws -> Ocr_V1_DrainProgress {
        var progress = try await drainProgress(within: Self.progressTimeout)
        progress.phase = "cancelled"
        progress.finished = true
        progress.message = "the drain was cancelled; the node has resumed work"
        progress.exitCode = exitCode
        return progress
    }

    private func cancelDrain(_ write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void) async throws {
        guard drainControl.cancel() else {
            guard departure.stage == .serving else {
                throw OperationError.refused(
                    "drain-cancel", "a shutdown in progress cannot be cancelled",
                    hint: "restart the node: nothing is lost")
            }
            throw OperationError.refused("drain-none", "no drain is in progress")
        }
        try await write(try await cancelled(exitCode: 0))
    }

    // MARK: Checks

    /// A stop hands nothing over, so its success must not pass for that of a drain that joins it.
    private func refusalDuringStop(of request: Ocr_V1_DrainRequest) -> OperationError? {
        guard departure.mode != .leave, !request.restart, !request.wholeCluster else { return nil }
        return OperationError.refused(
            "stopping", "the node is already stopping, and keeps its data on its disk",
            hint: "start it again, then drain it")
    }

    /// Why a drain must not be begun; nil when it may.
    private func refusal(of request: Ocr_V1_DrainRequest) async throws -> OperationError? {
        guard !request.restart, !request.force else { return nil }
        if let batch = own.watches.liveInputs.batches.first {
            return OperationError.refused(
                "watch-behind", "standard input is being submitted to batch \(batch) through this node",
                hint: "end that `node submit --watch -`, or use --force")
        }
        let watches: [Watch] = own.watches.ownFolders
        _ = try await questions.rescan(watches, within: Self.fileCheckTimeout)
        let caughtUp: [String] = own.watches.progress.filter(\.isCaughtUp).map(\.id)
        if let folder = watches.first(where: { !caughtUp.contains($0.id.description) })?.source {
            return OperationError.refused(
                "watch-behind",
                "the watch of \(folder.text) has not submitted all its files, which may exist only here",
                hint: "see `node watch ls`; wait for it, stop it, or use --force")
        }
        let remaining = await drainControl.remainingNodes()
        if remaining == 0 {
            let left = try await readLedger { try await own.ownRecords() }
            guard left.jobs + left.results > 0 else { return nil }
            return OperationError.refused(
                "last-node",
                "this is the last node: \(HumanText.count(left.jobs, "job")) and "
                    + "\(HumanText.count(left.results, "result")) exist only on this node",
                hint: "export them and use --force, or use `node stop` to keep them on this disk")
        }
        if let problem = try await LocalSinks.unshared(questions) { return LocalSinks.refusal(problem) }
        return replicaRefusal(request, remaining: remaining)
    }

    /// Keeps a node that knows nothing of its cluster from stopping for a drain that cannot be proved safe.
    private func requireMembership() async throws {
        let membership: Finding = await own.membership()
        guard membership.state != .proved else { return }
        throw OperationError(
            "NOT safe to terminate: \(membership.detail)",
            hint: "run `node doctor` there, or stop it with `node stop`", kind: .incomplete, code: "not-joined")
    }

    /// Refuses to go below the replication factor, unless the request allows that.
    func replicaRefusal(_ request: Ocr_V1_DrainRequest, remaining: Int) -> OperationError? {
        guard remaining < facts.replicas, !request.allowFewerReplicas else { return nil }
        return OperationError.refused(
            "too-few-nodes",
            "\(HumanText.count(remaining, "node")) would remain, fewer than the replication factor of "
                + "\(facts.replicas)",
            hint: "add a node first, or use --allow-fewer-replicas")
    }

    /// Throws unless this node may follow another node's decision that the cluster is idle.
    private func checkIdleDrainRequest(_ request: Ocr_V1_DrainRequest) async throws {
        guard drainControl.idle.policy != nil else {
            throw OperationError.refused("not-idle", "[work] exit_when_idle is not set on this node")
        }
        guard request.wholeCluster else { return }
        let holdings = try await readLedger { try await own.holdings() }
        guard (request.stalled ? holdings.results : holdings).isEmpty else {
            throw OperationError.refused("not-idle", "it holds \(holdings.text)")
        }
    }

    /// What a node that prepares to stop the whole cluster needs to know of this one.
    private func shutdownForecast(_ request: Ocr_V1_DrainRequest) async throws -> Ocr_V1_DrainProgress {
        if let checker = Bits128(hex: request.idleChecker) { drainControl.idle.noteCheck(by: NodeID(checker)) }
        var progress = Ocr_V1_DrainProgress()
        progress.finished = true
        let refusal: Duration = .milliseconds(max(0, min(request.refuseWorkMs, Self.drainDeadlineLimitMs)))
        // Before the ledger is read, which has the effect of every command that has ended.
        progress.requests = UInt64(
            request.hasRefuseWorkMs
                ? departure.refuseWork(for: refusal, by: request.idleChecker) : departure.requestCount)
        progress.holdings = try await readLedger { try await own.holdings() }.message
        progress.deliveredPdfs = own.sinks.deliveredPDFCount.load(ordering: .relaxed)
        // Without `restart`, the question is which files would be lost if the nodes that share them left too.
        if !request.restart {
            let files: SpoolingProgress = await drainControl.checkFiles(within: Self.fileCheckTimeout)
            progress.filesLeft = UInt64(files.filesLeft + files.sharedCount)
            progress.finished = files.uncounted == nil
        }
        if let seconds = departure.remainingSeconds { progress.remainingSeconds = seconds }
        if let policy = drainControl.idle.policy {
            progress.exitWhenIdleMs = policy.idleTime.nanoseconds / 1_000_000
            if let time = policy.firstWorkTime { progress.waitForWorkMs = time.nanoseconds / 1_000_000 }
            if let time = policy.stallTime { progress.exitWhenStalledMs = time.nanoseconds / 1_000_000 }
        }
        return progress
    }

    /// The verdict of a dry run whose drain would be refused.
    static func refusalText(_ refusal: OperationError) -> String {
        "NOT safe to terminate: a drain would be refused: \(refusal)"
    }

    /// How many nodes would remain, and what that means for the replicas.
    func remainderText(_ remaining: Int) -> String {
        let shortage =
            (1..<facts.replicas).contains(remaining) ? ", fewer than the \(facts.replicas) replicas wanted" : ""
        return "\(HumanText.count(remaining, "node")) would remain\(shortage)"
    }

    /// What `--dry-run` says.
    private func forecast(
        _ request: Ocr_V1_DrainRequest, _ refusal: OperationError?
    ) async throws -> Ocr_V1_DrainProgress {
        var progress = try await drainProgress(within: Self.progressTimeout)
        progress.phase = "announcing"
        progress.finished = true
        progress.message = ""
        let remaining = await drainControl.remainingNodes()
        progress.remainingNodes = UInt64(remaining)
        var silent: [NodeID] = []
        if remaining == 0 {
            let left = try await readLedger { try await own.ownRecords() }
            progress.jobsLeft = UInt64(left.jobs)
            progress.resultsLeft = UInt64(left.results)
        } else {
            let proof = try await lastingProof()
            progress.jobsLeft = UInt64(proof.jobs)
            progress.resultsLeft = UInt64(proof.results)
            silent = proof.silent
        }
        // The last node has no peer to hand files to, and its records decide.
        let isMoot: Bool = remaining == 0 && progress.jobsLeft + progress.resultsLeft > 0
        let files: SpoolingProgress =
            isMoot
            ? SpoolingProgress(uncounted: "no other node remains")
            : await drainControl.checkFiles(within: Self.fileCheckTimeout)
        progress.filesLeft = UInt64(files.filesLeft)
        progress.files = files.examples.map { Data($0.bytes) }
        if let refusal {
            progress.refused = true
            progress.exitCode = 3
            progress.message = Self.refusalText(refusal)
            return progress
        }
        var evidence = NodeEvidence(handover: nil, files: files, requestCount: departure.evidence.requestCount)
        evidence.membership = await own.membership()
        evidence.unconfirmed = (Int(progress.jobsLeft), Int(progress.resultsLeft))
        evidence.files.models = await drainControl.checkModels(within: Self.fileCheckTimeout)
        let verdict = Verdict(NodeClaim(evidence))
        progress.safe = verdict.isProved
        progress.exitCode = request.restart ? 0 : verdict.dryRunExitCode
        progress.message = Self.summary(progress, verdict, files)
        if remaining > 0 { progress.message += "; " + remainderText(remaining) }
        if !silent.isEmpty {
            progress.message +=
                "; no response from \(silent.prefix(5).map { own.nodeName($0) }.joined(separator: ", "))"
        }
        if progress.jobsLeft + progress.resultsLeft + progress.filesLeft > 0, files.missingCount == 0,
            silent.count < remaining
        {
            progress.message += "; `node drain` copies them first"
        }
        return progress
    }

    /// How long the search for files that only this node can read may take.
    private static let fileCheckTimeout = Duration.seconds(10)
    /// How many times the replicas are checked, and the pause between checks, in which records in transit arrive.
    private static let proofCheckCount = 5
    private static let proofPause = Duration.milliseconds(250)

    /// What exists only here, and not just for a moment.
    private func lastingProof() async throws -> CopyProof.Outcome {
        var lasting = try await proof()
        for _ in 1..<Self.proofCheckCount {
            // Beyond the records that are named there are too many to be on their way.
            guard !lasting.stamps.isEmpty, lasting.stamps.count == lasting.jobs + lasting.results,
                !lasting.answered.isEmpty
            else { break }
            try await Task.sleep(for: Self.proofPause)
            let next = try await proof()
            lasting.stamps = lasting.stamps.filter { next.stamps[$0.key] != nil }
            lasting.jobs = lasting.stamps.values.count { $0 }
            lasting.results = lasting.stamps.count - lasting.jobs
            lasting.silent = next.silent
            lasting.answered = next.answered
        }
        return lasting
    }

    private func proof() async throws -> CopyProof.Outcome {
        guard case .proof(let outcome) = try await changes.reply({ .prove($0) }) else {
            throw OperationError("the node did not report where its records are replicated", code: "internal")
        }
        return outcome
    }

    // MARK: Messages

    /// How the drain stands now.
    private func drainProgress(within timeout: Duration) async throws -> Ocr_V1_DrainProgress {
        var progress = Ocr_V1_DrainProgress()
        progress.phase = "finishing"
        progress.running = UInt64(loop.snapshot?.runningCount ?? 0)
        if let seconds = departure.remainingSeconds { progress.remainingSeconds = seconds }
        let spooling = departure.spooling
        progress.filesLeft = UInt64(spooling.filesLeft)
        progress.files = spooling.examples.map { Data($0.bytes) }
        guard let core = departure.progress else {
            if let left = try await withTimeout(timeout, { try await own.ownRecords() }) {
                progress.jobsLeft = UInt64(left.jobs)
                progress.resultsLeft = UInt64(left.results)
            } else {
                progress.message = Self.uncounted
            }
            progress.outboxLeft = UInt64(loop.snapshot?.outboxCount ?? 0)
            return progress
        }
        progress.phase =
            switch core.phase {
            case .finishing: "finishing"
            case .pushing: "pushing"
            case .safe:
                departure.claim.requests.state != .proved
                    ? "finishing" : spooling.filesLeft > 0 ? "pushing" : "verifying"
            case .cancelled: "cancelled"
            }
        if departure.end != nil { progress.phase = "leaving" }
        progress.running = UInt64(core.running)
        progress.jobsLeft = UInt64(core.jobsLeft)
        progress.resultsLeft = UInt64(core.resultsLeft)
        progress.outboxLeft = UInt64(core.outboxLeft)
        progress.remainingNodes = UInt64(core.remainingNodes)
        return progress
    }

    private func lastWords() async throws -> Ocr_V1_DrainProgress {
        var last = try await drainProgress(within: Self.readTimeout)
        let verdict: Verdict = await drainControl.verdict()
        last.safe = verdict.isProved
        last.phase = "done"
        last.finished = true
        if drainControl.purpose.stopsCluster {
            last.holdings = try await readLedger { try await own.holdings() }.message
            last.filesLeft = await drainControl.verifyFolders().state == .proved ? 0 : 1
            last.requests = UInt64(departure.requestCount)
        }
        if departure.mode == .restart {
            last.message = "stopped; everything is in \(facts.dataDirectory) for the next start"
            last.exitCode = 0
            return last
        }
        last.message = Self.summary(last, verdict, departure.spooling)
        last.exitCode = last.safe ? 0 : 2
        return last
    }

    private static func lastWords(abandoned failure: OperationError) -> Ocr_V1_DrainProgress {
        let isSafe: Bool = failure.kind == .harmless
        return verdict(
            "\(failure.message); \(isSafe ? "" : "NOT ")\(safeText)", exitCode: isSafe ? 0 : 2, isSafe: isSafe)
    }

    private func overdue() async throws -> Ocr_V1_DrainProgress {
        var late = try await drainProgress(within: Self.progressTimeout)
        late.finished = true
        var evidence: NodeEvidence = departure.evidence
        evidence.membership = await own.membership()
        // Jobs and results will go; files for which nobody has room may never do.
        let onlyFiles = late.jobsLeft == 0 && late.resultsLeft == 0 && late.outboxLeft == 0 && late.filesLeft > 0
        late.exitCode = onlyFiles ? 3 : 2
        late.message =
            "the deadline has passed: \(Self.summary(late, Verdict(NodeClaim(evidence)), departure.spooling)); the node stays up and continues draining "
            + "(node drain --monitor, --cancel, or --force to stop it)"
        return late
    }

    /// Files that a message names; the JSON has `Limits.spoolReportCount`.
    private static let namedFileCount = 5

    /// The counts, any other reason against terminating, and the verdict.
    private static func summary(_ progress: Ocr_V1_DrainProgress, _ verdict: Verdict, _ files: SpoolingProgress)
        -> String
    {
        guard progress.message != uncounted || verdict.isProved else { return "\(uncounted); NOT safe to terminate" }
        var left =
            "\(HumanText.count(progress.jobsLeft, "job")) and "
            + "\(HumanText.count(progress.resultsLeft, "result")) exist only on this node"
        if progress.filesLeft > 0 {
            left += ", " + HumanText.count(progress.filesLeft, "file is", "files are")
            left += files.missingCount > 0 ? " on no other node" : " readable only on this node"
            let named = progress.files.prefix(namedFileCount).map { SourceReference(bytes: Array($0)).text }
            let rest = Int(clamping: progress.filesLeft) - named.count
            if !named.isEmpty { left += " (\(named.joined(separator: ", "))\(rest > 0 ? " and \(rest) more" : ""))" }
            if files.missingCount > 0 {
                left +=
                    ", and \(files.missingCount) cannot be read here either: restore the files, cancel their jobs or remove their batch"
            }
        }
        // While records are left, the files have not been checked for the last time.
        let counted: [Subject] =
            progress.jobsLeft + progress.resultsLeft > 0
            ? [.replication, .originals] : progress.filesLeft > 0 ? [.originals] : []
        for item in verdict.unproved where !counted.contains(item.subject) && item.finding != .modelsUnchecked {
            left += "; \(item.finding.detail)"
        }
        return progress.safe ? "\(left); \(safeText)" : "\(left); NOT \(safeText)"
    }
}

extension Verdict {
    /// 0 if the claim is proved, 3 if it is refuted, and otherwise 2.
    var dryRunExitCode: UInt32 { isProved ? 0 : unproved.contains { $0.finding.state == .refuted } ? 3 : 2 }
}
