// Questions to the cluster (ARCHITECTURE.md#cluster-wide-queries): which nodes there are, who answers for which jobs,
// and what
// they say together. Any node can be asked; nothing here changes anything.

import AdminCodec
import ClusterModel
import Coordination
import Ledger
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Reports
import Wire

/// Asks this node and the others.
package struct ClusterQuestions: Sendable {
    /// What this node itself answers.
    package let own: NodeAnswers

    package var facts: NodeFacts { own.facts }
    package var loop: StepLoop { own.loop }
    package var cluster: ClusterReference { own.cluster }
}

extension ClusterQuestions {
    /// The node that a command names; nil when it is this one, or none is named.
    func otherNode(_ text: String?) async throws -> RemoteNode? {
        guard let text else { return nil }
        let members = await cluster.members()
        let own = NamedNode(name: facts.name, id: facts.id.description)
        let known = members.isEmpty ? [own] : members.map { NamedNode($0) }
        let wanted = try NamedNode.find(text, among: known)
        guard wanted.id != own.id, let clients = cluster.value?.clients,
            let member = members.first(where: { $0.identity.id.description == wanted.id })
        else { return nil }
        guard member.status.isPresent else {
            throw OperationError(
                try await absence(of: member), hint: "see `node status`", code: "node-unreachable")
        }
        return RemoteNode(member: member, clients: clients)
    }

    /// What of a node that cannot be asked is known elsewhere: whether its machine may go.
    private func absence(of member: MemberView) async throws -> String {
        let name = member.facts.name
        let survey = try await survey()
        if let problem = CompletenessReport(survey.completenessStatus(of: nil)).problem {
            let cause = survey.coversAllShards ? problem : survey.unavailableShards
            return
                "node \(name) \(member.status == .left ? "has left the cluster" : "is dead"). Keep its disk: \(cause)"
        }
        let exception: String = survey.exceptions(for: try await own.batches(named: nil))
        if survey.total.pending > 0 || survey.undelivered.values.contains(where: { $0 > 0 }) {
            return """
                node \(name) \(member.status == .left ? "has left the cluster" : "is dead"). Other nodes have its jobs, but unfinished \
                ones may need scans or uploads that only it has. If it has none, its machine can be terminated\(exception)
                """
        }
        guard member.status != .left else {
            return """
                node \(name) has left the cluster, and the other nodes account for every job. Its machine can be \
                terminated\(exception). If the node exited with an error, however, its disk has results or files that they lack
                """
        }
        return """
            node \(name) is dead. All replicated jobs and results are on other nodes, so its machine can be \
            terminated\(exception). Only the work of its last few seconds is repeated
            """
    }

    /// Every other node that is there.
    func otherNodes() async -> [RemoteNode] {
        guard let cluster = cluster.value else { return [] }
        let members = await cluster.loop.inspect { core, _ in core.members } ?? []
        return members.filter { $0.status.isPresent && !$0.isSelf }
            .map { RemoteNode(member: $0, clients: cluster.clients) }
    }

    /// Of a survey: those that answer for shards, this node (nil) first, the others by name.
    func chosenNodes(_ survey: ClusterSurvey) -> [(node: RemoteNode?, shards: ShardSet)] {
        let own: [(RemoteNode?, ShardSet)] = survey.choice.byNode[facts.id].map { [(nil, $0)] } ?? []
        guard let clients = cluster.value?.clients else { return own }
        let others: [MemberView] = survey.members.filter { $0.identity.id != facts.id }
        return own
            + others.sorted { ($0.facts.name, $0.identity.id) < ($1.facts.name, $1.identity.id) }.compactMap { member in
                survey.choice.byNode[member.identity.id].map { (RemoteNode(member: member, clients: clients), $0) }
            }
    }

    /// The records of some jobs as the primaries have them, and the shards whose primary did not answer.
    func details(
        of keys: [JobKey], withResult: Bool = false
    ) async throws -> (found: [JobKey: Ocr_V1_JobDetail], missing: ShardSet) {
        var (details, ownKeys, missing) = await askPeers(for: keys, withResult: withResult)
        for wanted in ownKeys { details += try await own.lookupHere(wanted, withResult: withResult) }
        var found: [JobKey: Ocr_V1_JobDetail] = [:]
        for detail in details { if let key = detail.key { found[key] = detail } }
        return (found, missing)
    }

    /// Which of the keys are jobs, and the shards whose primary did not answer.
    func known(_ keys: [JobKey]) async throws -> (found: Set<JobKey>, missing: ShardSet) {
        let (details, ownKeys, missing) = await askPeers(for: keys, withResult: false)
        var found: Set<JobKey> = Set(details.compactMap(\.key))
        for wanted in ownKeys { found.formUnion(try await own.read { try $0.known(wanted) }) }
        return (found, missing)
    }

    /// Looks up the jobs for which other nodes answer.
    ///
    /// - Returns: also the keys for which this node answers, in groups of at most `Limits.lookupCount`.
    private func askPeers(for keys: [JobKey], withResult: Bool) async -> (
        details: [Ocr_V1_JobDetail], ownKeys: [[JobKey]], missing: ShardSet
    ) {
        var missing = ShardSet(layout: facts.layout)
        guard let placement = loop.snapshot?.placement else { return ([], [], missing) }
        let others = await otherNodes()
        let silent = loop.snapshot?.links.silent ?? []
        var byNode: [NodeID: [JobKey]] = [:]
        for key in keys {
            let shard = facts.layout.shard(of: key)
            guard let primary = placement.primary(of: shard) else {
                missing.insert(shard)
                continue
            }
            let reachable = placement.replicas(of: shard).first { placement.alive.contains($0) && !silent.contains($0) }
            byNode[reachable ?? primary, default: []].append(key)
        }
        var (details, ownKeys): ([Ocr_V1_JobDetail], [[JobKey]]) = ([], [])
        let requests: [(NodeID, [JobKey])] = byNode.sorted { $0.key < $1.key }.flatMap { id, own in
            own.chunked(by: Limits.lookupCount).map { (id, $0) }
        }
        for (id, wanted) in requests {
            if id == facts.id {
                ownKeys.append(wanted)
            } else if let other = others.first(where: { $0.member.identity.id == id }),
                let answer = try? await other.lookup(wanted, withResult: withResult)
            {
                details += answer
            } else {
                for key in wanted { missing.insert(facts.layout.shard(of: key)) }
            }
        }
        return (details, ownKeys, missing)
    }

    /// The error that a partial answer ends with.
    package func incomplete(_ survey: ClusterSurvey, _ what: String) -> OperationError {
        OperationError.incomplete(
            "\(survey.unavailableShards): \(what)", hint: "try again when `node status` shows the work as complete")
    }

    /// The keys that a source has, or would have, in some batches: of each that of the job that was submitted, then those of
    /// its further parts in page order. Batches come first that have it.
    ///
    /// A URL is looked up without its secrets, and with them: jobs that release 0.1 stored have them in their names.
    func keys(of source: SourceReference, in batches: [BatchID]) async throws -> [JobKey] {
        let name: SourceReference = source.withoutSecrets
        let named: [JobKey] = try await keys(named: name, in: batches)
        return name == source ? named : named + (try await keys(named: source, in: batches))
    }

    func keys(named source: SourceReference, in batches: [BatchID]) async throws -> [JobKey] {
        func key(_ batch: BatchID, _ pages: PageRange) -> JobKey {
            JobKeys.key(batch: batch, source: source, pages: pages)
        }
        let wholes = batches.map { (batch: $0, key: key($0, .all)) }
        let (found, missing) = try await known(wholes.map(\.key))
        let having = wholes.filter { found.contains($0.key) || missing.contains(facts.layout.shard(of: $0.key)) }
        // How many pages the parts have is seen from the first of them that is there.
        let sizes = PageSplit.partPageCounts(maximumPages: Limits.filePageCount)
        let firsts = having.flatMap { batch, _ in
            sizes.map { (batch: batch, size: $0, key: key(batch, .pages(first: 1 + $0, last: 2 * $0))) }
        }
        let begun = try await known(firsts.map(\.key)).found
        let parts = firsts.filter { begun.contains($0.key) }.flatMap { batch, size, _ in
            PageSplit.possibleParts(of: size).map { (batch: batch, key: key(batch, $0)) }
        }
        let there = try await known(parts.map(\.key)).found
        let partsByBatch = Dictionary(grouping: parts.filter { there.contains($0.key) }, by: \.batch)
        let havingKeys = Set(having.map(\.key))
        return having.flatMap { batch, whole in [whole] + (partsByBatch[batch] ?? []).map(\.key) }
            + wholes.map(\.key).filter { !havingKeys.contains($0) }
    }
}

extension Ocr_V1_JobDetail {
    fileprivate var key: JobKey? { Bits128(hex: line.job).map(JobKey.init) }
}
