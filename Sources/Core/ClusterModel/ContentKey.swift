// The cache key for deduplication. It covers every input of a recognition, so two jobs with equal content keys have
// equal results (ARCHITECTURE.md#invariants).

/// 128 bits of SHA-256 over a source's bytes and everything else that its recognition depends on (target Wire:
/// `ContentKeys`).
package struct ContentKey: Hashable, Comparable, Sendable {
    package let bits: Bits128

    package init(_ bits: Bits128) { self.bits = bits }

    package static func < (left: ContentKey, right: ContentKey) -> Bool { left.bits < right.bits }

    /// The node that remembers which job has the result: the one with the highest weight (rendezvous hashing, as for
    /// shards), so that nodes with the same view of the members agree, and a change of members moves few keys.
    ///
    /// - Parameter nodes: in any order. Nil when there is none.
    package func home(among nodes: some Sequence<NodeID>) -> NodeID? {
        nodes.lazy.map { (weight: $0.weight(for: bits), node: $0) }.max { $0 < $1 }?.node
    }
}
