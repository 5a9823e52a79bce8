// The cluster part of a node is made after what it serves and what asks it. That is a circle and no mere order: a node's
// certificate names its id, which is in the ledger; the core that works on the ledger talks to others from its first step;
// and its workers read files of other nodes.

import ClusterModel
import Membership
import Synchronization
import Transport

/// Holds the cluster part once it has started.
package final class ClusterReference: Sendable {
    private let held = Mutex<Cluster?>(nil)

    package init() {}

    package var value: Cluster? { held.withLock { $0 } }

    package func set(_ cluster: Cluster) { held.withLock { $0 = cluster } }

    /// The label of another node; the beginning of its id where it is not known.
    package func name(of id: NodeID) -> String { value?.feed.name(of: id) ?? String(id.description.prefix(8)) }

    /// All members, this node included; none before the cluster part has started.
    package func members() async -> [MemberView] { await value?.loop.inspect { core, _ in core.members } ?? [] }

    /// Where a node can be asked for files. Does not wait.
    @Sendable package func location(of id: NodeID) -> PeerLocation {
        guard let cluster = value else { return .gone("this node is starting") }
        guard let view = cluster.feed.view(of: id) else { return .gone("it is not known here") }
        switch view.status {
        case .alive, .suspect: return .at(view.facts.endpoint, cluster.clients)
        case .dead: return .gone("it is dead")
        case .left: return .gone("it has left")
        }
    }
}

/// The endpoint at which a peer can be called, or the reason why it has none.
package enum PeerLocation: Sendable {
    case at(Endpoint, PeerClients)
    /// The peer is dead, has left or is unknown, so a call would fail. The text says which.
    case gone(String)

}
