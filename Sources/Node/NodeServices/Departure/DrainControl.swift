// Carries out what a departure is about: says to the others that the node goes, has the core hand over what only this node
// holds, and copies files that only this machine can read. When it ends is for `Departure` to say.
//
// A node with nobody to hand over to does not drain: it stops, and its running jobs have until the deadline.

import ClusterModel
import Coordination
import Logging
import Membership
import NodeCluster
import NodeCore
import NodeEngine
import NodeSupport
import Results
import Synchronization
import Wire

/// Begins drains of one node and calls them off.
package final class DrainControl: ClusterUser {
    /// Files that nobody took are offered again after this, for at least so long. A peer tells whether it has room
    /// only when asked.
    private static let spoolPause = Duration.seconds(1)
    private static let spoolWindow = Duration.seconds(10)

    /// How long a verdict waits for the ledger and for each kind of answer from other nodes.
    private static let evidenceTimeout = Duration.seconds(3)

    /// Beyond their deadline, the time that other nodes get to say good-bye and report it.
    private static let relayMargin = Duration.seconds(10)

    /// How long the nodes of a cluster that is about to stop refuse new work. It outlasts a survey with a silent node.
    static let refusalTime: Duration = RemoteNode.silence * 2

    private let sinks: BatchSinks
    var questions: ClusterQuestions { sinks.questions }
    private var engine: NodeEngine { own.engine }
    var departure: Departure { engine.departure }
    package let idle: IdleExit
    private let departureState = Mutex<(purpose: DeparturePurpose, relayEnd: ContinuousClock.Instant?)>(
        (DeparturePurpose(), nil))
    /// See `LocalSinks.unshared`; as of the latest pass over the files.
    private let sinkProblem: Mutex<String?> = Mutex(nil)
    private let folderCheck: Mutex<Task<Finding, Never>?> = Mutex(nil)

    init(_ sinks: BatchSinks) {
        self.sinks = sinks
        idle = IdleExit(sinks.own.engine)
    }

    /// Of the departure under way.
    package var purpose: DeparturePurpose { departureState.withLock { $0.purpose } }

    /// How much longer a command may be following other nodes through this one.
    package var relayTime: Duration { departureState.withLock { $0.relayEnd }.map { max(.zero, $0 - .now) } ?? .zero }

    /// Notes that a command follows other nodes through this one, which drain within that deadline.
    func relay(for deadline: Duration) {
        departureState.withLock { $0.relayEnd = ContinuousClock.now + deadline + Self.relayMargin }
    }

    /// Nodes that stay and could take over: present, not on their way out themselves.
    func remainingNodes() async -> Int {
        await engine.cluster.value?.loop.inspect { core, _ in core.members.remainingCount } ?? 0
    }

    /// Begins a drain, or changes the deadline of the one that is under way. Without another node it stops the process.
    package func begin(_ requested: DrainParameters, purpose: DeparturePurpose = DeparturePurpose()) async {
        departureState.withLock { current in
            if purpose.stopsCluster { current.purpose.stopsCluster = true }
            if purpose.isIdle { current.purpose.isIdle = true }
            if purpose.isStalled { current.purpose.isStalled = true }
        }
        if purpose.stopsCluster { departure.refuseWork(for: requested.deadline + Self.refusalTime, by: "") }
        let remaining = await remainingNodes()
        let begun = departure.begin(requested, remaining: remaining)
        let deadline = begun.parameters.deadline
        let reason = requested.reason.isEmpty ? "" : ": \(requested.reason)"
        guard remaining > 0 else {
            engine.logger.info("stopping within \(deadline)\(reason)")
            departure.request(within: deadline)
            return
        }
        engine.loop.post(.drain(DrainDirective(mode: begun.parameters.mode, deadline: deadline)))
        if begun.isNew {
            engine.logger.info(
                "draining within \(deadline), \(HumanText.count(remaining, "node remains", "nodes remain"))\(reason)")
            if begun.parameters.mode == .leave {
                engine.serviceState.note(isDraining: true)
                Task { await handOverFiles(in: begun.number) }
            }
        }
        departure.checkAtDeadline()
    }

    /// Calls the drain off. Returns false when none is under way, or the process is ending already.
    package func cancel() -> Bool {
        guard departure.cancel() else { return false }
        departureState.withLock { $0.purpose = DeparturePurpose() }
        departure.refuseWork(for: .zero, by: "")
        engine.loop.post(.cancelDrain)
        engine.serviceState.note(isDraining: false)
        engine.logger.info("the drain was cancelled")
        return true
    }

    // MARK: Files

    /// Repeats its passes until the drain ends: a node that can take a refused file may come, even after the deadline.
    private func handOverFiles(in number: Int) async {
        var shortest: Duration = Self.spoolWindow
        while let pass = departure.beginPass(of: number) {
            let window: Duration = max(shortest, .seconds(departure.remainingSeconds ?? 0))
            let begin: ContinuousClock.Instant = .now
            var last: SpoolingProgress = await engine.sources.handOver(
                within: window, copies: true, finishedBatches: finishedBatches
            ) {
                [departure] in departure.note($0, of: pass)
            }
            last.models = await sinks.models.departure(copies: true)
            if !purpose.stopsCluster {
                let problem: String?
                do { problem = try await LocalSinks.unshared(questions) } catch { problem = "\(error)" }
                sinkProblem.withLock { $0 = problem }
            }
            if last.finding.state == .proved, last.models.state == .proved { await recordLastScans() }
            departure.note(last, of: pass)
            if .now - begin >= window { shortest = window * 2 }
            if last.finding.state == .proved, last.models.state == .proved {
                await departure.quiet(in: number)
            } else if (try? await Task.sleep(for: Self.spoolPause)) == nil {
                return
            }
        }
    }

    /// If this fails, stopping a watch of this node later interrupts it.
    private func recordLastScans() async {
        guard !purpose.stopsCluster, departure.progress?.phase == .safe, departure.requestCount == 0 else { return }
        let timeout: Duration = .seconds(departure.remainingSeconds ?? 0) / 2
        _ = try? await withTimeout(max(timeout, Self.spoolPause)) { [own] in
            try await own.watches.recordLastScans(own)
        }
    }

    /// Counts the files that are still needed and that no other node has or can read. Copies nothing.
    func checkFiles(within timeout: Duration) async -> SpoolingProgress {
        let counted: SpoolingProgress? = try? await withTimeout(timeout + Self.evidenceTimeout) { [self] in
            await engine.sources.handOver(within: timeout, copies: false, finishedBatches: finishedBatches) { _ in }
        }
        return counted ?? SpoolingProgress(uncounted: "the disk does not respond")
    }

    /// Whether other nodes have this node's adapted models. Copies nothing.
    func checkModels(within timeout: Duration) async -> Finding {
        (try? await withTimeout(timeout) { [models = sinks.models] in await models.departure(copies: false) })
            ?? .modelsUnchecked
    }

    /// The batches that are proven to need no source file; none if the cluster does not answer.
    @Sendable private func finishedBatches() async -> Set<BatchID> {
        guard let survey = try? await questions.survey(), survey.choice.inherited.isEmpty,
            let batches = try? await own.batches(named: nil)
        else { return [] }
        // `retry` and the export of a PDF read the files of a batch that has ended.
        let open: [BatchID] = batches.filter {
            $0.improves == nil
                && (survey.counts[$0.id]?.failed != 0 || $0.sink == nil && $0.profile.outputs.contains(.pdfLayer))
        }.map(\.id)
        let files = Dictionary(grouping: batches.map { ($0.improves ?? $0.id, $0.id) }, by: \.0).values
        return Set(
            files.map { $0.map(\.1) }.filter { ids in
                !ids.contains(where: open.contains) && survey.completenessStatus(of: ids).value == .complete
                    && ids.allSatisfy { survey.counts[$0]?.pending == 0 && survey.undelivered[$0, default: 0] == 0 }
            }.joined())
    }

    // MARK: The verdict

    /// Whether the machine may be terminated now that its node has stopped. What the drain has not established is
    /// checked once more.
    func verdict() async -> Verdict {
        var evidence: NodeEvidence = departure.evidence
        evidence.purpose = purpose
        if NodeClaim(evidence).records.state != .proved {
            evidence.membership = await own.membership()
            evidence.holdings = try? await withTimeout(Self.evidenceTimeout) { [own] in try await own.holdings() }
            evidence.unconfirmed = try? await withTimeout(Self.evidenceTimeout) { [own] in try await own.ownRecords() }
        }
        if departure.mode == .leave, !evidence.purpose.endsFleet {
            evidence.sinkProblem = sinkProblem.withLock { $0 }
            evidence.folders = await verifyFolders()
        }
        let claim = NodeClaim(evidence)
        if claim.records.state == .proved, claim.originals.state == .unknown, evidence.files.uncounted != nil {
            evidence.files = await checkFiles(within: Self.evidenceTimeout)
            // Nothing has replicated them.
            if departure.mode == .leave { evidence.files.shortCount = evidence.files.sharedCount }
        }
        evidence.files.models =
            claim.models.state == .unknown ? await checkModels(within: Self.evidenceTimeout) : claim.models
        return Verdict(NodeClaim(evidence))
    }

    /// Whether the watches of this node's folders have submitted every file. Scans them once, within the drain's deadline.
    func verifyFolders() async -> Finding {
        let timeout: Duration = max(Self.evidenceTimeout, .seconds(departure.remainingSeconds ?? 0))
        let check: Task<Finding, Never> = folderCheck.withLock { check in
            let started: Task<Finding, Never> = check ?? Task { await own.watches.verifyFolders(within: timeout) }
            check = started
            return started
        }
        return await check.value
    }
}
