// Draining and stopping nodes.

import ClusterModel
import GRPCCore
import Results
internal import Wire

/// Which nodes to drain, and how. The fields are the flags of `node drain`.
package struct DrainOptions: Sendable {
    /// What the call does about the drain.
    package enum Mode: Sendable { case follow, detach, monitor, cancel, dryRun }

    let nodes: [String]
    package let isCluster: Bool
    let reason: String
    package var mode: Mode = .follow
    package var deadlineMs: Int64?
    package var restart: Bool = false
    package var force: Bool = false
    package var allowFewerReplicas: Bool = false

    /// - Parameter nodes: names or IDs; none for the node that is asked.
    package init(nodes: [String], isCluster: Bool = false, reason: String) {
        (self.nodes, self.isCluster, self.reason) = (nodes, isCluster, reason)
    }

    /// Whether several nodes are meant.
    package var isGroup: Bool { isCluster || nodes.count > 1 }
}

/// The progress of a drain.
package struct DrainUpdate: Sendable {
    private let reply: Ocr_V1_DrainProgress

    init(_ reply: Ocr_V1_DrainProgress) { self.reply = reply }

    package var phase: String { reply.phase }
    package var finished: Bool { reply.finished }
    package var safe: Bool { reply.safe }
    package var message: String { reply.message }
    package var exitCode: Int { Int(reply.exitCode) }
    /// The member of a group that this is about; nil for the drain as a whole.
    package var node: String? { reply.node.isEmpty ? nil : reply.node }
    /// A dry run has found that the drain would be refused.
    package var refused: Bool { reply.refused }
    private var remainingSeconds: Double? { reply.hasRemainingSeconds ? reply.remainingSeconds : nil }

    /// The phase of one node's drain, and what is left.
    package var text: String {
        let left = remainingSeconds != nil ? ", \(HumanText.duration(remainingSeconds)) left" : ""
        // At first nobody has been asked yet: what is here may well be elsewhere, too.
        let rest =
            phase == "announcing"
            ? "checking replicas on other nodes"
            : "\(HumanText.count(reply.jobsLeft, "job")) and "
                + "\(HumanText.count(reply.resultsLeft, "result")) not yet confirmed by other nodes"
                + (reply.filesLeft > 0 ? ", \(HumanText.count(reply.filesLeft, "file"))" : "")
        // A large ledger spends most of its drain on these.
        let isCopying: Bool = phase == "pushing" && reply.jobsLeft + reply.resultsLeft == 0 && reply.outboxLeft > 0
        let copies: String = isCopying ? ", \(HumanText.count(reply.outboxLeft, "record")) short of a replica" : ""
        return "\(phase): \(reply.running) running, \(rest)\(copies)\(left)"
    }

    /// A line of `drain --json`.
    package var json: JSONValue {
        .object([
            ("phase", .text(phase)), ("running", .unsigned(reply.running)),
            ("jobs_left", .unsigned(reply.jobsLeft)), ("results_left", .unsigned(reply.resultsLeft)),
            ("outbox_left", .unsigned(reply.outboxLeft)), ("files_left", .unsigned(reply.filesLeft)),
            ("files", .array(reply.files.map { .text(SourceReference(bytes: Array($0)).text) })),
            ("remaining_nodes", .unsigned(reply.remainingNodes)), ("remaining_seconds", JSONValue(remainingSeconds)),
            ("finished", .bool(finished)), ("safe", .bool(safe)), ("message", .text(message)),
            ("exit_code", finished ? .unsigned(UInt64(exitCode)) : .null), ("node", JSONValue(node)),
        ])
    }
}

extension AdminClient {
    /// Passes each update to `show`, and returns the last one about the drain as a whole.
    package func drain(_ drain: DrainOptions, show: @escaping @Sendable (DrainUpdate) -> Void = { _ in }) async throws
        -> DrainUpdate?
    {
        var request = Ocr_V1_DrainRequest()
        if let deadline = drain.deadlineMs { request.deadlineMs = deadline }
        (request.restart, request.force, request.reason) = (drain.restart, drain.force, drain.reason)
        request.allowFewerReplicas = drain.allowFewerReplicas
        (request.detach, request.monitor) = (drain.mode == .detach, drain.mode == .monitor)
        (request.cancel, request.dryRun) = (drain.mode == .cancel, drain.mode == .dryRun)
        guard drain.isGroup else {
            if let node = drain.nodes.first { request.node = node }
            return try await stub.drain(request, options: options) { try await Self.follow($0, show) }
        }
        var group = Ocr_V1_DrainGroupRequest()
        (group.nodes, group.cluster, group.order) = (drain.nodes, drain.isCluster, request)
        return try await stub.drainGroup(group, options: options) { try await Self.follow($0, show) }
    }

    private static func follow(_ response: StreamingClientResponse<Ocr_V1_DrainProgress>, _ show: (DrainUpdate) -> Void)
        async throws -> DrainUpdate?
    {
        var last: DrainUpdate?
        do {
            for try await message in response.messages {
                let update = DrainUpdate(message)
                if update.node == nil { last = update }
                show(update)
            }
        } catch  where last?.finished == true {
            // A node whose shutdown hangs exits right after its verdict.
        }
        return last
    }
}
