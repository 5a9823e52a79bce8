// `node drain` and `node stop` for several nodes or the whole cluster: one check for all of them, one request to each,
// and one verdict.

import ClusterModel
import GRPCCore
import Membership
import NodeCluster
import NodeCore
import NodeSupport
import Results
import Synchronization
import Transport
import Wire

/// The nodes that a drain request is sent to.
struct DrainTargets: Sendable {
    var others: [RemoteNode]
    var includesSelf: Bool

    var count: Int { others.count + (includesSelf ? 1 : 0) }
}

/// How one node answered a drain request.
struct DrainOutcome: Sendable {
    let id: NodeID
    /// Its last message, with its name. A failure to ask it is a message with an exit code.
    let last: Ocr_V1_DrainProgress
    let hasAnswered: Bool
}

extension AdminService {
    /// Node names that a verdict lists.
    private static let listedNameCount = 5

    package func drainGroup(
        request: Ocr_V1_DrainGroupRequest, response: GRPCCore.RPCWriter<Ocr_V1_DrainProgress>,
        context: GRPCCore.ServerContext
    ) async throws {
        guard request.cluster == request.nodes.isEmpty, request.nodes.count <= Limits.memberCount else {
            throw OperationError.badUsage("name either some nodes or the whole cluster")
        }
        var drainRequest = request.order
        drainRequest.clearNode()
        let write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void = { try await response.write($0) }
        // If this node is among them, it closes its sockets only after the verdict.
        try await departure.following {
            if request.cluster {
                try await write(try await stopCluster(drainRequest, write))
            } else {
                try await write(try await drainNodes(request.nodes, drainRequest, write))
            }
        }
    }

    // MARK: Several nodes

    private func drainNodes(
        _ names: [String], _ drainRequest: Ocr_V1_DrainRequest,
        _ write: @Sendable (Ocr_V1_DrainProgress) async throws -> Void
    ) async throws -> Ocr_V1_DrainProgress {
        var targets = DrainTargets(others: [], includesSelf: false)
        for name in names {
            guard let other = try await questions.otherNode(name) else {
                targets.includesSelf = true
                continue
            }
            if !targets.others.contains(where: { $0.member.identity == other.member.identity }) {
                targets.others.append(other)
            }
        }
        let remaining = await remainingCount(without: targets)
        if !drainRequest.cancel, !drainRequest.monitor,
            let refusal = try await groupRefusal(drainRequest, targets, remaining: remaining)
        {
            guard drainRequest.dryRun else { throw refusal }
            return Self.verdict(Self.refusalText(refusal), exitCode: 3, remaining: remaining)
        }
        if drainRequest.dryRun { return try await forecast(drainRequest, targets, remaining: remaining) }
        let exception: String = await exceptions(for: drainRequest)
        if !drainRequest.cancel, !drainRequest.detach { try await write(Self.announcement(drainRequest, targets)) }
        let outcomes = await send(drainRequest, to: targets)
        if !drainRequest.detach { for outcome in outcomes { try await write(outcome.last) } }
        let failed = outcomes.filter { $0.last.exitCode != 0 }
        if drainRequest.detach { for outcome in failed { try await write(outcome.last) } }
        let isLeaving = !drainRequest.restart && !drainRequest.cancel && !drainRequest.detach
        let count = HumanText.count(outcomes.count, "node")
        let failureCode: UInt32 = outcomes.allSatisfy { $0.last.exitCode == 3 } ? 3 : 2
        if isLeaving {
            let verdict = Verdict(GroupClaim(membership: await own.membership(), nodes: Self.finding(outcomes)))
            return Self.verdict(
                verdict.isProved
                    ? "\(count) drained; safe to terminate" + exception : "NOT safe to terminate: \(verdict.reason)",
                exitCode: verdict.isProved ? 0 : failureCode, isSafe: verdict.isProved, remaining: remaining)
        }
        guard failed.isEmpty else {
            return Self.verdict("failed: \(Self.names(failed))", exitCode: failureCode, remaining: remaining)
        }
        let text =
            if drainRequest.cancel {
                "the drain of \(count) was cancelled"
            } else {
                drainRequest.detach ? "\(count) received the order" : "\(count) stopped; keep the disks"
            }
        return Self.verdict(text, exitCode: 0, remaining: remaining)
    }

    /// Each node's own verdict, which covers its records, originals, models and requests. Names those that are not safe.
    private static func finding(_ outcomes: [DrainOutcome]) -> Finding {
        let left: [DrainOutcome] = outcomes.filter { !$0.hasAnswered || !$0.last.safe }
        guard !left.isEmpty else { return .proved("each node is safe to terminate") }
        return Finding(left.contains { $0.last.exitCode == 3 } ? .refuted : .unknown, names(left))
    }

    /// Nodes that could take over once the targets are gone.
    private func remainingCount(without targets: DrainTargets) async -> Int {
        let leaving = Set(targets.others.map(\.member.identity.id) + (targets.includesSelf ? [facts.id] : []))
        let members = await cluster.members()
        return members.count {
            $0.status.isPresent && $0.facts.serviceState == .serving && !leaving.contains($0.identity.id)
        }
    }

    private func groupRefusal(_ drainRequest: Ocr_V1_DrainRequest, _ targets: DrainTargets, remaining: Int) async throws
        -> OperationError?
    {
        guard !drainRequest.restart, !drainRequest.force else { return nil }
        guard remaining > 0 else {
            return OperationError.refused(
                "last-node", "no node would remain to take over the data", hint: "use `node drain --cluster`")
        }
        if let problem = try await LocalSinks.unshared(without: targets, sinks) { return LocalSinks.refusal(problem) }
        return replicaRefusal(drainRequest, remaining: remaining)
    }

    private func forecast(
        _ drainRequest: Ocr_V1_DrainRequest, _ targets: DrainTargets, remaining: Int
    ) async throws -> Ocr_V1_DrainProgress {
        if drainRequest.restart {
            let text = "\(HumanText.count(targets.count, "node")) would stop and keep their data"
            return Self.verdict(text, exitCode: 0, remaining: remaining)
        }
        // Each node proves only that some other node has its records, and that one may be leaving too.
        let status = try await questions.status(Ocr_V1_StatusRequest())
        let keepsReplica =
            status.work.complete && status.cluster.underReplicatedShards == 0 && remaining > 0
            && targets.count < facts.replicas
        var nodes: Finding = .refuted("some records may exist only on these nodes until they are drained")
        if keepsReplica {
            let answers: Finding = Self.finding(await send(drainRequest, to: targets))
            nodes =
                answers.state == .proved
                ? await sharedOriginals(of: targets) : Finding(answers.state, "\(answers.detail) must be drained first")
        }
        let verdict = Verdict(GroupClaim(membership: await own.membership(), nodes: nodes))
        let exception: String = await exceptions(for: drainRequest)
        let text: String =
            verdict.isProved ? "safe to terminate" + exception : "NOT safe to terminate: \(verdict.reason)"
        return Self.verdict(
            "\(text); \(remainderText(remaining))", exitCode: verdict.dryRunExitCode, isSafe: verdict.isProved,
            remaining: remaining)
    }

    /// Each node proves only that some other node has its files, so together they may leave only if none is needed.
    private func sharedOriginals(of targets: DrainTargets) async -> Finding {
        var question = Ocr_V1_DrainRequest()
        (question.dryRun, question.wholeCluster) = (true, true)
        let holders: [DrainOutcome] = await send(question, to: targets).filter {
            !$0.hasAnswered || $0.last.filesLeft > 0
        }
        return holders.isEmpty
            ? .proved("none of their files is needed")
            : .unknown("files of \(Self.names(holders)) may be readable only on these nodes until they are drained")
    }

    // MARK: Requests

    /// Sends a drain request to all targets at once, and returns their last messages, sorted by node name.
    func send(_ drainRequest: Ocr_V1_DrainRequest, to targets: DrainTargets) async -> [DrainOutcome] {
        let follows = !drainRequest.detach && !drainRequest.dryRun && !drainRequest.cancel
        // This node may finish first, and must then keep relaying the others' progress.
        if follows, targets.includesSelf { drainControl.relay(for: deadline(of: drainRequest)) }
        let outcomes = await departure.following {
            await withTaskGroup(of: DrainOutcome.self) { group in
                for other in targets.others { group.addTask { await outcome(of: drainRequest, on: other) } }
                if targets.includesSelf { group.addTask { await outcome(of: drainRequest, on: nil) } }
                var outcomes: [DrainOutcome] = []
                for await outcome in group { outcomes.append(outcome) }
                return outcomes
            }
        }
        return outcomes.sorted { ($0.last.node, $0.id) < ($1.last.node, $1.id) }
    }

    /// Sends a drain request to another node, or to this one (nil).
    private func outcome(of drainRequest: Ocr_V1_DrainRequest, on other: RemoteNode?) async -> DrainOutcome {
        let latest = Mutex<Ocr_V1_DrainProgress?>(nil)
        let take: @Sendable (Ocr_V1_DrainProgress) -> Void = { progress in latest.withLock { $0 = progress } }
        var failure = Self.verdict("the node exited before its drain was verified", exitCode: 2)
        do {
            if let other {
                try await other.follow(PeerMethod.Drain.self, drainRequest, receive: take)
            } else {
                try await drainHere(drainRequest, take)
            }
        } catch {
            failure = Self.verdict("\(error)", exitCode: (error as? OperationError)?.kind == .refused ? 3 : 2)
        }
        let answer = latest.withLock { $0 }.flatMap { $0.finished || drainRequest.detach ? $0 : nil }
        var last = answer ?? failure
        last.node = other?.name ?? facts.name
        return DrainOutcome(id: other?.member.identity.id ?? facts.id, last: last, hasAnswered: answer != nil)
    }

    // MARK: Messages

    static func announcement(_ drainRequest: Ocr_V1_DrainRequest, _ targets: DrainTargets) -> Ocr_V1_DrainProgress {
        var progress = Ocr_V1_DrainProgress()
        progress.phase = "announcing"
        progress.message = "\(drainRequest.restart ? "stopping" : "draining") \(HumanText.count(targets.count, "node"))"
        return progress
    }

    static func verdict(
        _ text: String, exitCode: UInt32, isSafe: Bool = false, remaining: Int = 0
    ) -> Ocr_V1_DrainProgress {
        var progress = Ocr_V1_DrainProgress()
        progress.phase = "done"
        progress.finished = true
        progress.safe = isSafe
        progress.message = text
        progress.exitCode = exitCode
        progress.remainingNodes = UInt64(remaining)
        return progress
    }

    static func names(_ outcomes: [DrainOutcome]) -> String {
        let rest = outcomes.count - listedNameCount
        return outcomes.prefix(listedNameCount).map(\.last.node).joined(separator: ", ")
            + (rest > 0 ? " and \(rest) more" : "")
    }
}
