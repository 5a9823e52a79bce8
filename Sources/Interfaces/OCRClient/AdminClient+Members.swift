// Joining, pausing and the keys of a cluster.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Results
internal import Wire

/// The cluster that a node has joined.
package struct JoinResult: Sendable {
    private let reply: Ocr_V1_JoinResponse

    init(_ reply: Ocr_V1_JoinResponse) { self.reply = reply }

    /// For people, with the seed that answered.
    package var text: String {
        "joined cluster \(HumanText.printable(reply.cluster)) through \(HumanText.printable(reply.through)): "
            + HumanText.count(reply.members, "member")
    }

    /// The same for programs.
    package var json: JSONValue {
        .object([
            ("cluster", .text(reply.cluster)), ("through", .text(reply.through)), ("members", .unsigned(reply.members)),
        ])
    }
}

/// The state after a pause or a resume.
package struct PauseResult: Sendable {
    private let reply: Ocr_V1_PauseResponse

    init(_ reply: Ocr_V1_PauseResponse) { self.reply = reply }

    package var changed: Bool { reply.changed }
    package var paused: Bool { reply.paused }
    package var running: UInt64 { reply.running }
}

/// What every member is to do with a key. A digest may be a unique prefix.
package enum KeyAction: Sendable {
    case list
    case add([UInt8])
    case use(digest: String)
    case remove(digest: String)
}

/// What the members answered about their keys.
package struct KeysResult: Sendable {
    package let keys: [(digest: String, acceptedBy: UInt64, usedBy: UInt64)]
    package let members: UInt64
    package let changed: UInt64
    package let failures: [(node: String, reason: String)]

    init(_ message: Ocr_V1_KeysResponse) {
        keys = message.keys.map { ($0.digest, $0.acceptedBy, $0.usedBy) }
        members = message.members
        changed = message.changed
        failures = message.failures.map { ($0.node, $0.reason) }
    }
}

extension AdminClient {
    /// Tells the node to join through any of the seeds, and to give up after `timeout`.
    package func join(_ seeds: [String], timeout: Duration) async throws -> JoinResult {
        var request = Ocr_V1_JoinRequest()
        request.seeds = seeds
        // 0 would be the node's own default.
        request.timeoutSeconds = max(0.001, timeout.inSeconds)
        return JoinResult(try await stub.join(request, options: options))
    }

    /// Pauses or resumes a node (nil: this one), or the cluster.
    package func setPaused(_ isPaused: Bool, node: String?, isCluster: Bool = false) async throws -> PauseResult {
        var request = Ocr_V1_PauseRequest()
        if let node { request.node = node }
        request.cluster = isCluster
        return PauseResult(
            try await isPaused ? stub.pause(request, options: options) : stub.resume(request, options: options))
    }

    /// Changes nothing if a member is unreachable, unless `force` is set.
    package func keys(_ action: KeyAction, force: Bool) async throws -> KeysResult {
        var request = Ocr_V1_KeysRequest()
        switch action {
        case .list: request.list = true
        case .add(let key): request.add = Data(key)
        case .use(let digest): request.use = digest
        case .remove(let digest): request.remove = digest
        }
        request.force = force
        return KeysResult(try await stub.keys(request, options: options))
    }
}
