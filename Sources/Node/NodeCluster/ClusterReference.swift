// The cluster part of a node is made after what it serves and what asks it. That is a circle and no mere order: a node's
// certificate names its id, which is in the ledger; the core that works on the ledger talks to others from its first step;
// and its workers read files of other nodes.

import ClusterModel
import Synchronization

/// Holds the cluster part once it has started.
package final class ClusterReference: Sendable {
    private let held = Mutex<Cluster?>(nil)

    package init() {}

    package var value: Cluster? { held.withLock { $0 } }

    package func set(_ cluster: Cluster) { held.withLock { $0 = cluster } }

    /// The label of another node; the beginning of its id where it is not known.
    package func name(of id: NodeID) -> String { value?.feed.name(of: id) ?? String(id.description.prefix(8)) }
}
