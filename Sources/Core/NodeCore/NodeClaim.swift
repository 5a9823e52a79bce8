// The claim that one machine may be terminated (docs/internals/completeness.md#the-verdict). A drain, its dry run, the
// exit status of a node and the simulator all gather `NodeEvidence`, and only `NodeClaim.init` draws conclusions from it.

package import ClusterModel
package import Coordination

/// What a departure is part of.
package struct DeparturePurpose: Hashable, Sendable {
    /// All nodes stop together, so only sinks count as safe.
    package var stopsCluster: Bool
    /// `[work] exit_when_idle` requested the drain.
    package var isIdle: Bool
    /// The cluster stops with unfinished work, which its sinks can resume.
    package var isStalled: Bool

    package init(stopsCluster: Bool = false, isIdle: Bool = false, isStalled: Bool = false) {
        (self.stopsCluster, self.isIdle, self.isStalled) = (stopsCluster, isIdle, isStalled)
    }

    /// Whether `IdleWatch` has proved that no machine of the cluster is needed, apart from records that came later.
    package var endsFleet: Bool { stopsCluster && isIdle }
}

/// The files that are still needed and that only this machine can read.
package struct SpoolingProgress: Hashable, Sendable {
    package static let unfinished: String = "they have not all been checked"

    package var filesLeft: Int
    /// Those of them that this node cannot read either.
    package var missingCount: Int = 0
    /// The first files that are left.
    package var examples: [SourceReference]
    /// Files that are still needed, and that another node has too.
    package var sharedCount: Int
    /// Those of them that fewer nodes have than the replication factor asks for.
    package var shortCount: Int = 0
    /// Why there may be more; nil if the count is complete.
    package var uncounted: String?
    /// The evidence about its adapted models, which a pass hands over last.
    package var models: Finding = .modelsUnchecked

    package init(filesLeft: Int = 0, examples: [SourceReference] = [], sharedCount: Int = 0, uncounted: String?) {
        (self.filesLeft, self.examples) = (filesLeft, examples)
        (self.sharedCount, self.uncounted) = (sharedCount, uncounted)
    }

    /// The evidence about this node's originals.
    package var finding: Finding {
        if filesLeft == 0, shortCount > 0 { return .refuted("\(shortCount) files are awaiting replication") }
        guard filesLeft == 0, let uncounted else { return .none(filesLeft, "files that no other node has") }
        return .unknown("other nodes may need its files: \(uncounted)")
    }
}

/// What is known about the disk of a departing node. Nil stands for something that was not checked.
package struct NodeEvidence: Sendable {
    package var purpose: DeparturePurpose = DeparturePurpose()
    package var membership: Finding?
    /// How far the coordinator is with its drain.
    package var handover: DrainProgress?
    /// The records of which no other node is known to have a copy, as counted without a handover.
    package var unconfirmed: (jobs: Int, results: Int)?
    /// The records that no sink has.
    package var holdings: NodeHoldings?
    package var files: SpoolingProgress
    /// Names a folder sink that would be lost with the machine.
    package var sinkProblem: String?
    /// Whether its watched folders have no file left to submit.
    package var folders: Finding?
    package var requestCount: Int

    package init(handover: DrainProgress?, files: SpoolingProgress, requestCount: Int) {
        (self.handover, self.files, self.requestCount) = (handover, files, requestCount)
    }
}

/// The claim that every output can still be made without one machine, and that the nodes which stay have as many replicas
/// of its data as they can.
package struct NodeClaim: Claim, Hashable {
    package let membership: Finding
    package let records: Finding
    package let originals: Finding
    package let models: Finding
    package let requests: Finding

    package init(_ evidence: NodeEvidence) {
        let handover: Finding? = evidence.handover.flatMap(Self.finding(of:))
        var counted: Finding? = evidence.unconfirmed.map { Self.finding(jobs: $0.jobs, results: $0.results) }
        if let holdings = evidence.holdings, evidence.purpose.isIdle {
            let kept: NodeHoldings = evidence.purpose.isStalled ? holdings.results : holdings
            counted = kept.isEmpty ? .proved("the sinks have all its results") : .refuted("it holds \(holdings.text)")
        }
        let found: [Finding] = [handover, counted].compactMap(\.self)
        let best: Finding? = found.first { $0.state == .proved } ?? found.first
        records = evidence.sinkProblem.map { .refuted($0) } ?? best ?? Self.unconfirmed
        requests = .none(evidence.requestCount, "running requests")
        if evidence.purpose.endsFleet {
            let needless: Finding = .proved("the sinks have all that the cluster needs")
            (membership, originals, models) = (needless, needless, needless)
            return
        }
        membership =
            handover?.state == .proved
            ? .proved("the remaining nodes know this node")
            : evidence.membership ?? .unknown("membership was not checked")
        originals = evidence.folders.flatMap { $0.state == .proved ? nil : $0 } ?? evidence.files.finding
        models = evidence.files.models
    }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .membership: .required(membership)
        case .replication: .required(records)
        case .originals: .required(originals)
        case .models: .required(models)
        case .requests: .required(requests)
        // The nodes that have its records continue with these.
        case .shards, .submissions, .watches, .uploads, .jobs, .outputs, .sink, .disks, .earlierBackup: .irrelevant
        }
    }

    private static let unconfirmed: Finding = .unknown("no other node has confirmed its records")

    /// Nil for a node that will restart, which hands nothing over.
    private static func finding(of handover: DrainProgress) -> Finding? {
        guard handover.mode == .leave else { return nil }
        if handover.phase == .safe || handover.jobsLeft + handover.resultsLeft > 0 {
            return finding(jobs: handover.jobsLeft, results: handover.resultsLeft)
        }
        return handover.outboxLeft > 0
            ? .unknown("\(handover.outboxLeft) records are awaiting replication") : unconfirmed
    }

    private static func finding(jobs: Int, results: Int) -> Finding {
        jobs + results == 0
            ? .proved("no record exists only on this node")
            : .refuted("no other node has confirmed \(jobs) jobs and \(results) results")
    }
}

/// The claim that several machines may be terminated together.
package struct GroupClaim: Claim {
    private let membership: Finding
    private let nodes: Finding

    /// - Parameter nodes: sums up the verdict of each on its own `NodeClaim`.
    package init(membership: Finding, nodes: Finding) { (self.membership, self.nodes) = (membership, nodes) }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .membership: .required(membership)
        case .disks: .required(nodes)
        case .shards, .submissions, .watches, .uploads, .jobs, .replication, .outputs, .sink, .originals, .models,
            .requests, .earlierBackup:
            .irrelevant
        }
    }
}

extension Placement {
    /// The replicas of a job's shard, and then every other live node.
    package func holders(of key: JobKey) -> [NodeID] {
        let replicas = Array(replicas(of: key))
        return replicas + alive.filter { !replicas.contains($0) }.sorted()
    }

    /// The nodes that may take a job's file from one that leaves, best first. They are alive, and stay.
    package func successors(of node: NodeID, for key: JobKey) -> [NodeID] {
        let staying: Set<NodeID> = alive.intersection(table.members.map(\.id))
        return holders(of: key).filter { $0 != node && staying.contains($0) }
    }
}
