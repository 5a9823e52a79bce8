// The result of looking up a node's address in the member list.

import ClusterModel

/// The endpoint at which a peer can be called, or the reason why it has none.
package enum PeerLocation: Sendable {
    case at(Endpoint)
    /// The peer is dead, has left or is unknown, so a call would fail. The text says which.
    case gone(String)
}
