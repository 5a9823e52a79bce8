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
    private let reply: Ocr_V1_DrainProgress

    init(_ reply: Ocr_V1_DrainProgress) { self.reply = reply }

    package var phase: String { reply.phase }
    package var running: UInt64 { reply.running }
    package var jobsLeft: UInt64 { reply.jobsLeft }
    package var resultsLeft: UInt64 { reply.resultsLeft }
    package var outboxLeft: UInt64 { reply.outboxLeft }
    package var remainingSeconds: Double? { reply.hasRemainingSeconds ? reply.remainingSeconds : nil }
    package var finished: Bool { reply.finished }
    package var safe: Bool { reply.safe }
    package var message: String { reply.message }
    package var exitCode: Int { Int(reply.exitCode) }
    package var filesLeft: UInt64 { reply.filesLeft }
    package var files: [SourceReference] { reply.files.map { SourceReference(bytes: Array($0)) } }
    package var remainingNodes: UInt64 { reply.remainingNodes }
    /// The member of a group that this is about; nil for the drain as a whole.
    package var node: String? { reply.node.isEmpty ? nil : reply.node }
    /// A dry run has found that the drain would be refused.
    package var refused: Bool { reply.refused }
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
