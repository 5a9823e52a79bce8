// The name of an entry in a seed registry. The name carries everything, so one listing reads the whole registry:
//
//     CLUSTER.NODE-ID.ADDRESS.PORT.TAG
//
// The id, the address (4 or 16 bytes) and the tag are hexadecimal. The tag is derived from the cluster key and all that
// precedes it: write access to the registry is not enough to make nodes connect anywhere.

import ClusterModel
internal import Crypto

package enum SeedEntryName {
    /// What a name in a registry turns out to be.
    package enum Reading: Hashable, Sendable {
        case entry(NodeID, Endpoint)
        /// It has the form of an entry of this cluster, but none of the accepted keys made it.
        case otherKey
        /// An entry of another cluster, or some other file.
        case unrelated
    }

    private static let tagByteCount = 16

    /// What the names of all entries of a cluster begin with.
    package static func prefix(cluster: String) -> String { cluster + "." }

    /// The name under which a node registers.
    package static func make(cluster: String, member: NodeID, endpoint: Endpoint, key: ClusterKey) -> String {
        let claim = prefix(cluster: cluster) + "\(member).\(HexText.text(endpoint.bytes)).\(endpoint.port)"
        let tag = key.derived("seed entry", context: Array(claim.utf8), byteCount: tagByteCount)
        return claim + "." + tag.withUnsafeBytes { HexText.text($0) }
    }

    /// Parses and authenticates a name.
    package static func read(_ name: String, cluster: String, keyring: Keyring) -> Reading {
        let start = prefix(cluster: cluster)
        guard name.hasPrefix(start) else { return .unrelated }
        let fields = name.dropFirst(start.count).split(separator: ".", omittingEmptySubsequences: false)
        guard fields.count == 4, fields[3].utf8.count == 2 * tagByteCount, let id = Bits128(hex: fields[0]),
            let address = HexText.bytes(fields[1]), let port = UInt16(fields[2]), port != 0,
            let endpoint = Endpoint(bytes: address, port: port)
        else { return .unrelated }
        let member = NodeID(id)
        let isAuthentic = keyring.keys.contains {
            make(cluster: cluster, member: member, endpoint: endpoint, key: $0) == name
        }
        return isAuthentic ? .entry(member, endpoint) : .otherKey
    }
}
