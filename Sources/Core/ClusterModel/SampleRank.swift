// The sort order for sampling jobs. Each node returns its first jobs in this order, and the requester merges the
// answers. The first n jobs overall are a uniform sample, and the same sample each time.

/// A job's rank in the sampling order, by the second half of its key. The key is a hash whose second half is
/// independent of the shard, so every job is equally likely to come first, whichever node holds it.
package struct SampleRank: Hashable, Comparable, Sendable {
    package let key: JobKey

    package init(_ key: JobKey) { self.key = key }

    package static func < (left: SampleRank, right: SampleRank) -> Bool {
        (left.key.bits.low, left.key.bits.high) < (right.key.bits.low, right.key.bits.high)
    }
}
