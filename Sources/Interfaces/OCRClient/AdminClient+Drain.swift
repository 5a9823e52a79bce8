// Draining and stopping nodes.

import ClusterModel
import GRPCCore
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
    package let phase: String
    package let running: UInt64
    package let jobsLeft: UInt64
    package let resultsLeft: UInt64
    package let outboxLeft: UInt64
    package let remainingSeconds: Double?
    package let finished: Bool
    package let safe: Bool
    package let message: String
    package let exitCode: Int
    package let filesLeft: UInt64
    package let files: [SourceReference]
    package let remainingNodes: UInt64
    /// The member of a group that this is about; nil for the drain as a whole.
    package let node: String?
    /// A dry run has found that the drain would be refused.
    package let refused: Bool

    init(_ message: Ocr_V1_DrainProgress) {
        phase = message.phase
        running = message.running
        jobsLeft = message.jobsLeft
        resultsLeft = message.resultsLeft
        outboxLeft = message.outboxLeft
        remainingSeconds = message.hasRemainingSeconds ? message.remainingSeconds : nil
        finished = message.finished
        safe = message.safe
        self.message = message.message
        exitCode = Int(message.exitCode)
        filesLeft = message.filesLeft
        files = message.files.map { SourceReference(bytes: Array($0)) }
        remainingNodes = message.remainingNodes
        node = message.node.isEmpty ? nil : message.node
        refused = message.refused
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
