// Chooses one node to answer for each shard in a cluster-wide query, so that every job is counted once.

import ClusterModel

/// What a node says of the shards that it holds.
package struct ShardReport: Hashable, Sendable {
    package var primary: ShardSet
    /// Those that it should hold.
    package var replica: ShardSet
    /// Replicas that have compared themselves with the others.
    package var synced: ShardSet
    /// Those that it should not hold, and that it still has records of.
    package var stray: ShardSet
    /// Those in which it lacks jobs that its inventories name; nil for a release without inventories.
    package var short: ShardSet?
    /// The sum of `BatchAccount.weight` over its batches.
    package var weight: Int

    package init(
        primary: ShardSet, replica: ShardSet, synced: ShardSet, stray: ShardSet, short: ShardSet? = nil, weight: Int = 0
    ) {
        self.primary = primary
        self.replica = replica
        self.synced = synced
        self.stray = stray
        self.short = short
        self.weight = weight
    }
}

/// For each shard the node that is asked.
package struct ShardChoice: Hashable, Sendable {
    package private(set) var byNode: [NodeID: ShardSet] = [:]
    /// No node that is there is known to hold all of these.
    package private(set) var unknown: ShardSet
    /// Shards with fewer whole copies than there should be.
    package private(set) var underReplicated: ShardSet
    /// Shards of which a node outside of the replica set still has records.
    package private(set) var moving: ShardSet
    /// Those of them for which a former holder answers, because no new one has everything yet.
    package private(set) var inherited: ShardSet

    private init(layout: ShardLayout) {
        unknown = ShardSet(layout: layout)
        underReplicated = unknown
        moving = unknown
        inherited = unknown
    }

    /// Before anybody was asked: the primary of each shard.
    package init(guessing placement: Placement) {
        self.init(layout: placement.layout)
        for shard in placement.layout.shards {
            if let primary = placement.primary(of: shard) { assign(shard, to: primary) } else { unknown.insert(shard) }
        }
    }

    /// By what the nodes that answered say.
    ///
    /// A shard falls to the first replica that has compared itself with the others and lacks nothing. While the shard
    /// moves and no replica is that far, it falls to a former holder that lacks nothing. A replica that lacks jobs answers
    /// only when nobody else can have them; otherwise the shard is unknown.
    package init(placement: Placement, reports: [NodeID: ShardReport]) {
        self.init(layout: placement.layout)
        let former = Self.formerHolders(placement, reports)
        let hasMarks = reports.values.allSatisfy { $0.short != nil }
        let topWeight = reports.values.map(\.weight).max() ?? 0
        for shard in placement.layout.shards {
            let replicas = placement.replicas(of: shard)
            let whole = replicas.filter { node in
                reports[node].map { $0.replica.contains(shard) && $0.synced.contains(shard) } ?? false
            }
            if whole.count < replicas.count { underReplicated.insert(shard) }
            let isMoving = former[shard] != nil
            if isMoving { moving.insert(shard) }
            // A node that has just joined lacks nothing only because it has not heard of the marks yet.
            func hasEverything(_ node: NodeID) -> Bool {
                guard let report = reports[node], let short = report.short else { return true }
                return !short.contains(shard) && (!isMoving || 2 * report.weight >= topWeight)
            }
            let areCompared = whole.count >= placement.aliveReplicas(of: shard)
            if let replica = whole.first(where: hasEverything), !isMoving || areCompared || hasMarks {
                assign(shard, to: replica)
            } else if hasMarks, let holder = former[shard]?.first(where: hasEverything) {
                assign(shard, to: holder)
                inherited.insert(shard)
            } else if !isMoving, areCompared, let replica = whole.first {
                assign(shard, to: replica)
            } else {
                unknown.insert(shard)
            }
        }
    }

    /// Nodes that hand a shard over, or have not heard yet that they are to, in the order of their ids.
    private static func formerHolders(
        _ placement: Placement, _ reports: [NodeID: ShardReport]
    ) -> [ShardIndex: [NodeID]] {
        var holders: [ShardIndex: [NodeID]] = [:]
        for (node, report) in reports.inOrder {
            let unaware = report.short == nil ? [] : report.replica.shards
            for shard in report.stray.shards + unaware.filter({ !placement.replicas(of: $0).contains(node) }) {
                holders[shard, default: []].append(node)
            }
        }
        return holders
    }

    private mutating func assign(_ shard: ShardIndex, to node: NodeID) {
        byNode[node, default: ShardSet(layout: unknown.layout)].insert(shard)
    }

    /// Notes that a node did not answer for its shards after all.
    package mutating func lose(_ node: NodeID) {
        if let shards = byNode.removeValue(forKey: node) { unknown.formUnion(shards) }
    }
}
