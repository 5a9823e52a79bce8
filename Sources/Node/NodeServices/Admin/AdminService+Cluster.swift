// What `node join` and `node keys` ask of a running node.

import ClusterModel
import GRPCCore
import Membership
import NodeCluster
import NodeSupport
import Results
import SwiftProtobuf
import SystemSupport
import Transport
import Wire

extension AdminService {
    private func requireCluster() throws -> Cluster {
        guard let cluster = cluster.value else { throw OperationError.starting }
        return cluster
    }

    // MARK: Join

    /// How long a join may take, in seconds, unless the request sets a timeout.
    private static let joinTimeout = 60.0
    private static let joinTimeoutLimit = 86_400.0

    package func join(
        request: Ocr_V1_JoinRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_JoinResponse {
        let cluster = try requireCluster()
        guard (1...Limits.seedCount).contains(request.seeds.count) else {
            throw OperationError.badUsage(
                "expected 1 to \(Limits.seedCount) seeds, not \(request.seeds.count)")
        }
        let asked = request.timeoutSeconds
        let seconds = asked > 0 ? min(asked, Self.joinTimeoutLimit) : Self.joinTimeout
        var response = Ocr_V1_JoinResponse()
        let joined = try await cluster.join(request.seeds, within: .seconds(seconds))
        response.cluster = facts.clusterName
        response.members = UInt64(joined.members)
        response.through = joined.through.description
        return response
    }

    // MARK: Keys

    /// How long a member may take to change its keyring.
    private static let keyringTimeout = Duration.seconds(10)

    package func keys(
        request: Ocr_V1_KeysRequest, context: GRPCCore.ServerContext
    ) async throws -> Ocr_V1_KeysResponse {
        let cluster = try requireCluster()
        var change = Ocr_V1_KeyringRequest()
        switch request.kind {
        case .list, nil: change.list = true
        case .add(let bytes): change.add = bytes
        case .use(let digest): change.use = digest
        case .remove(let digest): change.remove = digest
        }
        let members = await cluster.loop.inspect { core, _ in core.members } ?? []
        let isChange = change.kind != .list(true)
        if isChange, !request.force {
            // A change that only a part of the cluster knows of cuts the rest off: ask everybody first.
            try await requireEverybody(members, cluster)
        }
        var response = Ocr_V1_KeysResponse()
        let present = members.filter { $0.status.isPresent }
        response.members = UInt64(present.count)
        var states: [String: Ocr_V1_KeyState] = [:]
        for (name, answer) in try await ask(change, present, cluster) {
            switch answer {
            case .failure(let failure): response.failures.append(Self.failure(name, failure.message))
            case .success(let ring):
                if ring.refusal.isEmpty {
                    response.changed += 1
                } else {
                    response.failures.append(Self.failure(name, ring.refusal))
                }
                for (position, digest) in ring.keys.enumerated() {
                    states[digest, default: .with { $0.digest = digest }].acceptedBy += 1
                    if position == 0 { states[digest]?.usedBy += 1 }
                }
            }
        }
        response.keys = states.values.sorted { ($0.usedBy, $1.digest) > ($1.usedBy, $0.digest) }
        return response
    }

    private func requireEverybody(_ members: [MemberView], _ cluster: Cluster) async throws {
        let absent = members.filter { $0.status == .dead }.map(\.facts.name)
        var list = Ocr_V1_KeyringRequest()
        list.list = true
        let silent = try await ask(list, members.filter { $0.status.isPresent }, cluster).compactMap { name, answer in
            if case .failure = answer { name } else { nil }
        }
        let missing = absent + silent
        guard missing.isEmpty else {
            throw OperationError.refused(
                "keys-unreachable",
                "\(HumanText.count(missing.count, "member")) cannot be reached: "
                    + "\(missing.prefix(5).joined(separator: ", ")); nothing was changed",
                hint:
                    "restart or drain them (`node drain`), or use --force and copy the new key file to them")
        }
    }

    /// Asks each member, this node included, in turn of their names.
    private func ask(
        _ request: Ocr_V1_KeyringRequest, _ members: [MemberView], _ cluster: Cluster
    ) async throws -> [(String, Result<Ocr_V1_KeyringResponse, PeerFailure>)] {
        // This node last: while it still has its old connections, every other one hears of the change.
        let answers = try await members.filter { !$0.isSelf }.concurrentMap(limit: .max) { member in
            let answer = await cluster.clients.ask(
                PeerMethod.Keyring.self, request, at: member.facts.endpoint, member: member.identity.id,
                timeout: Self.keyringTimeout)
            return (member.facts.name, answer)
        }
        let own = await cluster.keys.answer(request)
        return (answers + [(facts.name, .success(own))]).sorted { $0.0 < $1.0 }
    }

    private static func failure(_ node: String, _ reason: String) -> Ocr_V1_KeyFailure {
        var failure = Ocr_V1_KeyFailure()
        failure.node = node
        failure.reason = reason
        return failure
    }
}
