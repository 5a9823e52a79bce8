// Members that this node cannot talk to although they are there.

import ClusterModel
import Synchronization

/// Members that are there and with which this node has no key in common.
final class KeylessMembers: Sendable {
    private let ids = Mutex<Set<NodeID>>([])

    var members: [NodeID] { ids.withLock { $0.sorted() } }

    func note(_ id: NodeID, isKeyless: Bool) {
        ids.withLock { ids in
            if isKeyless { ids.insert(id) } else if !ids.isEmpty { ids.remove(id) }
        }
    }
}
