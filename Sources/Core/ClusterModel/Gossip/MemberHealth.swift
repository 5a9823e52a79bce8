// What a member reports about its own ability to serve (docs/internals/coordination.md#unhealthy-nodes).

/// Why a node cannot serve. The numbers are those on the wire.
package enum MemberSymptom: UInt8, Hashable, Sendable, CaseIterable {
    /// Writing to its ledger fails: a full disk or an I/O error.
    case unwritableLedger = 1
    /// A transaction of its ledger does not finish.
    case stalledLedger = 2
    /// It gossips, but cannot exchange coordination messages with some of its peers.
    case brokenLinks = 3
    /// Its workers fail regardless of the job.
    case failingWorkers = 4
    /// A symptom that only a later version knows.
    case unknown = 127

    /// The name in JSON and in metric labels.
    package var name: String {
        switch self {
        case .unwritableLedger: "unwritable-ledger"
        case .stalledLedger: "stalled-ledger"
        case .brokenLinks: "broken-links"
        case .failingWorkers: "failing-workers"
        case .unknown: "unknown"
        }
    }
}

/// How much of the cluster a node with silent peers still reaches. A greater value is worse.
package enum LinkReach: UInt8, Hashable, Comparable, Sendable, CaseIterable {
    /// Some peers answer its probes.
    case partial = 0
    /// No peer answers, but their probes arrive.
    case inboundOnly = 1
    /// No peer answers, and no probe arrives.
    case isolated = 2

    package static func < (left: LinkReach, right: LinkReach) -> Bool { left.rawValue < right.rawValue }
}

/// A member's own health report. It is empty for a healthy member, and then takes no bytes in gossip.
package struct MemberHealth: Hashable, Sendable {
    /// Silent peers that one report names. More would crowd other updates out of a datagram.
    package static let namedPeerLimit: Int = 3

    package var symptom: MemberSymptom?
    /// Serving peers that do not answer its link probes: at most `namedPeerLimit` of the `silentCount`.
    package var silentPeers: [NodeID]
    package var silentCount: UInt16
    package var reach: LinkReach

    package init(
        symptom: MemberSymptom? = nil, silentPeers: [NodeID] = [], silentCount: UInt16 = 0, reach: LinkReach = .partial
    ) {
        self.symptom = symptom
        self.silentPeers = silentPeers
        self.silentCount = silentCount
        self.reach = reach
    }

    package var isEmpty: Bool { symptom == nil && silentPeers.isEmpty && silentCount == 0 && reach == .partial }

    /// Whether the report names this peer, or may have left it out for lack of room.
    package func mayInclude(_ peer: NodeID) -> Bool { silentPeers.contains(peer) || silentCount > silentPeers.count }
}

extension MemberFacts {
    /// Whether the other nodes do this member's work because it cannot. While it drains, its service state no longer
    /// shows a failure, but its symptom does.
    package var isPassedOver: Bool { serviceState == .failing || (serviceState == .draining && health.symptom != nil) }
}
