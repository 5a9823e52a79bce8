// A batch: a named set of jobs that share one profile. Every node holds a replica of every batch.

/// A batch: last writer wins by (version, writer); a removed one stays as a tombstone (ARCHITECTURE.md#records).
package struct Batch: Hashable, Sendable {
    package let id: BatchID
    package var profile: Profile
    /// Language of entries that name none.
    package var language: String
    package var version: UInt64
    package var writer: NodeID
    /// Seconds since 1970 by the clock of the node that made it; for people only.
    package var createdSeconds: Int64
    package var isRemoved: Bool
    /// Where results go as they are made: an absolute path or an `s3://` URL; nil where they stay in the cluster.
    package var sink: String?
    /// The batch of which this one recognises jobs a second time; what is better replaces their results there.
    package var improves: BatchID?
    /// Empty for a batch that only earlier releases have written; see `allCreations`.
    package var creations: [BatchCreation]

    package init(
        id: BatchID, profile: Profile, language: String, version: UInt64, writer: NodeID, createdSeconds: Int64,
        isRemoved: Bool = false, sink: String? = nil, improves: BatchID? = nil, creations: [BatchCreation] = []
    ) {
        self.creations = creations
        self.id = id
        self.profile = profile
        self.language = language
        self.version = version
        self.writer = writer
        self.createdSeconds = createdSeconds
        self.isRemoved = isRemoved
        self.sink = sink
        self.improves = improves
    }

    /// The profile with which the batch's jobs run. Only a second pass uses the fallback engine: the first pass is
    /// always Tesseract's.
    package var jobProfile: Profile {
        var profile = profile
        if improves == nil { profile.reader = nil }
        return profile
    }

    /// The name of the second-pass batch that sends the low-confidence pages of `batch` to the fallback engine
    /// `reader`. `node redo` uses the same name.
    package static func readerPass(of batch: String, reader: String) -> String { "\(batch).redo-\(reader)" }

    /// The later write of one batch; ties go to the greater node id. The batch is removed once all its creations are.
    package static func merge(_ left: Batch, _ right: Batch) -> Batch {
        precondition(left.id == right.id, "merge of two different batches")
        if left == right { return left }
        let creations = BatchCreation.merge(left.allCreations, right.allCreations)
        let isRemoved = creations.allSatisfy { $0.removal != nil }
        let isLater = (left.version, left.writer) >= (right.version, right.writer)
        let takesLeft = left.isRemoved == right.isRemoved ? isLater : left.isRemoved == isRemoved
        var merged = takesLeft ? left : right
        merged.isRemoved = isRemoved
        merged.creations = creations == [merged.impliedCreation] ? [] : creations
        return merged
    }
}

/// How many records of a batch stand at each outcome.
package struct OutcomeCounts: Hashable, Sendable {
    package var pending = 0
    package var failed = 0
    package var cancelled = 0
    package var done = 0

    package init() {}

    package var total: Int { pending + failed + cancelled + done }

    package subscript(outcome: Outcome) -> Int {
        get {
            switch outcome {
            case .pending: pending
            case .failed: failed
            case .cancelled: cancelled
            case .done: done
            }
        }
        set {
            switch outcome {
            case .pending: pending = newValue
            case .failed: failed = newValue
            case .cancelled: cancelled = newValue
            case .done: done = newValue
            }
        }
    }

    package static func += (left: inout OutcomeCounts, right: OutcomeCounts) {
        for outcome in Outcome.allCases { left[outcome] += right[outcome] }
    }
}
