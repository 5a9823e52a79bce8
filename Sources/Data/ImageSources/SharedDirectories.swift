// Which directories this node shares with another one, learnt from files that are equal on both.
//
//     unproven ──equal, `Limits.sharedFileSystemProofCount` times──▶ shared
//        │                                                            │
//        └───────────────one unequal──▶ not shared ◀──────────────────┘
//
// A mount of one file server looks the same everywhere; a copied tree looks the same until somebody changes a file. So
// files are compared by their digests, and one difference marks their directory as not shared permanently.
// The number of directories is bounded, and one that was evicted is proven again.

package import ClusterModel
import Synchronization

package final class SharedDirectories: Sendable {
    /// A directory as this node sees it, and the node whose files are to be there.
    package struct Directory: Hashable, Sendable {
        let other: NodeID
        let device: UInt64
        let path: [UInt8]

        /// The directory that holds `source`, which this node has opened.
        package init(of source: SourceReference, facts: FileFacts, other: NodeID) {
            self.other = other
            device = facts.device
            path = Array(source.bytes.prefix(upTo: source.bytes.lastIndex(of: UInt8(ascii: "/")) ?? 0))
        }
    }

    /// Whether a directory is known to hold the same files on this node and on another. While that is unproven, `equal`
    /// counts the files that have matched.
    package enum ShareStatus: Hashable, Sendable {
        case unproven(equal: Int)
        case shared
        case notShared
    }

    private let statuses: Mutex<RecentValues<Directory, ShareStatus>>

    package init(limit: Int = Limits.sharedDirectoryCount) { statuses = Mutex(RecentValues(limit: limit)) }

    package var count: Int { statuses.withLock { $0.count } }

    /// Returns whether a directory is shared with the other node. One that is not recorded is unproven.
    package func status(_ directory: Directory) -> ShareStatus {
        statuses.withLock { $0.value(directory) } ?? .unproven(equal: 0)
    }

    /// Takes in that a file of the directory was compared.
    package func note(_ directory: Directory, isEqual: Bool) {
        statuses.withLock { statuses in
            let new: ShareStatus =
                switch statuses.value(directory) ?? .unproven(equal: 0) {
                case .notShared: .notShared
                case .shared: isEqual ? .shared : .notShared
                case .unproven where !isEqual: .notShared
                case .unproven(let equal):
                    equal + 1 >= Limits.sharedFileSystemProofCount ? .shared : .unproven(equal: equal + 1)
                }
            statuses.set(directory, new)
        }
    }
}
