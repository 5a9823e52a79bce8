// The result of looking a node up among the members.

import ClusterModel

/// Where a node can be asked.
package enum PeerLocation: Sendable {
    case at(Endpoint)
    /// Dead, left or not known: there is no use in trying. The text says which.
    case gone(String)
}
