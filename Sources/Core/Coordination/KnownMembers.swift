// The coordinator's view of the cluster's members, including how long each dead one has been absent.

import ClusterModel

/// A member as the core keeps it.
struct KnownMember: Hashable, Sendable {
    var boot: Boot
    var isAlive: Bool
    /// Whether the member is serving, draining or failing.
    var serviceState: ServiceState
    var zone: String
    /// When it was first seen dead; nil while it is alive.
    var absentSince: Instant?
    /// Its absence has lasted for so long that others hold its shards.
    var isReplaced = false
}

/// All members that have not left, this node included.
struct KnownMembers: Sendable {
    private let node: NodeID
    private(set) var byID: [NodeID: KnownMember]
    /// Those that are there, without this node, in order of their ids.
    private(set) var alivePeers: [NodeID] = []

    /// A node that has heard of no other.
    init(only node: NodeID, _ member: KnownMember) {
        self.node = node
        byID = [node: member]
    }

    subscript(id: NodeID) -> KnownMember? { byID[id] }

    var hasPeers: Bool { byID.count > 1 }

    func isAlive(_ id: NodeID) -> Bool { byID[id]?.isAlive == true }

    func isServing(_ id: NodeID) -> Bool { byID[id]?.serviceState == .serving }

    /// Other nodes that are there, stay and hold data, in order.
    var staying: [NodeID] { alivePeers.filter { isServing($0) } }

    mutating func replace(with members: [NodeID: KnownMember]) {
        byID = members
        alivePeers = members.filter { $0.key != node && $0.value.isAlive }.keys.sorted()
    }

    /// Changes this node's own service state, when a drain begins or is cancelled.
    mutating func setOwnServiceState(_ serviceState: ServiceState) { byID[node]?.serviceState = serviceState }

    /// When the next absence has lasted for so long.
    func nextReplacement(after time: Duration) -> Instant? {
        byID.values.compactMap { $0.isReplaced ? nil : $0.absentSince.map { $0 + time } }.min()
    }

    /// Others hold the shards of those from now on whose absence has lasted for so long.
    mutating func replaceAbsent(for time: Duration, at now: Instant) {
        for (id, known) in byID where !known.isReplaced {
            guard let since = known.absentSince, now - since >= time else { continue }
            byID[id]?.isReplaced = true
        }
    }
}
