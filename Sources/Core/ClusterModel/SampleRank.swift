// The order of samples. Each node gives the first of its jobs in this order, and who asks merges their answers: the first n
// jobs of all are a uniform sample, and the same one each time.

/// Where a job stands in samples: by the second half of its key. A key is a digest, and its second half says nothing about
/// the shard, so that every job is as likely to stand in front, wherever it is held.
package struct SampleRank: Hashable, Comparable, Sendable {
    package let key: JobKey

    package init(_ key: JobKey) { self.key = key }

    package static func < (left: SampleRank, right: SampleRank) -> Bool {
        (left.key.bits.low, left.key.bits.high) < (right.key.bits.low, right.key.bits.high)
    }
}
