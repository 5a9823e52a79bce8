// The claims of success, each with the evidence that it needs. No initialiser has a default: whoever makes a claim must
// state every piece of evidence, and nil stands for a count that could not be made.

/// The claim that some batches are complete: every job has ended, and its result is where it belongs.
package struct BatchClaim: Claim, Hashable {
    package var accounting: Completeness.Evidence
    /// Jobs that are pending or running, including those of second passes.
    package var pendingCount: UInt64
    /// Records that some node still owes to a replica.
    package var unreplicatedCount: UInt64
    /// Shards that a former holder answered for. It does not see what was retried at the new one.
    package var inheritedShardCount: Int
    /// Ended jobs whose text or PDF is not in their sink.
    package var undeliveredCount: UInt64
    package var sink: Finding

    package init(
        accounting: Completeness.Evidence, pendingCount: UInt64, unreplicatedCount: UInt64, inheritedShardCount: Int,
        undeliveredCount: UInt64, sink: Finding
    ) {
        (self.accounting, self.pendingCount, self.unreplicatedCount) = (accounting, pendingCount, unreplicatedCount)
        (self.inheritedShardCount, self.undeliveredCount, self.sink) = (inheritedShardCount, undeliveredCount, sink)
    }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .membership, .shards, .submissions, .watches, .uploads: accounting.requirement(of: subject)
        case .jobs: .required(.none(pendingCount, "unfinished jobs"))
        case .replication:
            .required(
                inheritedShardCount > 0
                    ? .unknown("some shards are still being handed over")
                    : .none(unreplicatedCount, "unreplicated records"))
        case .outputs: .required(.none(undeliveredCount, "results that have not been written to their sink yet"))
        case .sink: .required(sink)
        // A job that lacks its model is pending, and the models in a sink are part of its proof.
        case .disks, .originals, .models, .requests, .earlierBackup: .irrelevant
        }
    }
}

/// The claim that all machines of a cluster may be terminated, disks included.
package struct ShutdownClaim: Claim, Hashable {
    /// About all batches.
    package var work: BatchClaim
    package var disks: Finding
    package var requestCount: UInt64?

    package init(work: BatchClaim, disks: Finding, requestCount: UInt64?) {
        (self.work, self.disks, self.requestCount) = (work, disks, requestCount)
    }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .membership, .shards, .submissions, .watches, .uploads, .jobs, .outputs, .sink:
            work.requirement(of: subject)
        case .disks: .required(disks)
        case .requests: .required(.none(requestCount, "running requests"))
        // Once the sinks have everything, no replica, source file or model on a disk is needed.
        case .replication, .originals, .models, .earlierBackup: .irrelevant
        }
    }
}

/// The claim that a fleet has nothing left to do, and expects nothing.
package struct IdleClaim: Claim, Hashable {
    package var shutdown: ShutdownClaim
    package var runningWatchCount: UInt64

    package init(shutdown: ShutdownClaim, runningWatchCount: UInt64) {
        (self.shutdown, self.runningWatchCount) = (shutdown, runningWatchCount)
    }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .watches where runningWatchCount > 0: .required(.none(runningWatchCount, "running watches"))
        case .membership, .shards, .submissions, .watches, .uploads, .jobs, .replication, .outputs, .sink, .disks,
            .originals, .models, .requests, .earlierBackup:
            shutdown.requirement(of: subject)
        }
    }
}

/// The claim that a backup may be written, and replace the file of its name.
package struct BackupClaim: Claim, Hashable {
    /// Of all batches together; nil if the node did not report it.
    package var completeness: Completeness?
    package var batchCount: Int
    /// Whether the file exists and has a batch; nil if it cannot be read.
    package var replacesBatches: Bool?
    /// The batches in the file of which the new backup lacks jobs or texts, although nobody has removed them.
    package var lostBatches: [String]
    /// Whether it has the adapted models that its batches and jobs name.
    package var models: Finding
    /// Whether they have the texts that the file has and the new backup leaves to them.
    package var sinks: Finding

    package init(
        completeness: Completeness?, batchCount: Int, replacesBatches: Bool?, lostBatches: [String], models: Finding,
        sinks: Finding
    ) {
        (self.lostBatches, self.models, self.sinks) = (lostBatches, models, sinks)
        (self.completeness, self.batchCount, self.replacesBatches) = (completeness, batchCount, replacesBatches)
    }

    package func requirement(of subject: Subject) -> Requirement {
        switch subject {
        case .membership: .required(catalogue)
        case .earlierBackup: .required(earlierBackup)
        case .models: .required(models)
        case .sink: .required(sinks)
        // Each batch is copied with its own `Completeness`, and may be backed up while it runs.
        case .shards, .submissions, .watches, .uploads, .jobs, .replication, .outputs, .disks, .originals, .requests:
            .irrelevant
        }
    }

    private var catalogue: Finding {
        let isKnown: Bool =
            switch completeness {
            case .complete: true
            case nil, .unknown(.notJoined), .unknown(.inventoryStale): false
            case .short, .unknown: batchCount > 0
            }
        return isKnown ? .proved("this node knows every batch") : .unknown("this node may not know every batch")
    }

    private var earlierBackup: Finding {
        guard let replacesBatches else { return .unknown("the existing backup cannot be read") }
        if let name = lostBatches.first {
            return .refuted(
                "the existing backup has texts or jobs of batch \(name) that the new one lacks", isFinal: true)
        }
        return batchCount > 0 || !replacesBatches
            ? .proved("no job of an existing backup is lost")
            : .refuted("the cluster has no batch, but the existing backup has", isFinal: true)
    }
}
