// Figures for `/metrics` that no command shows.

internal import Dashboard
internal import Results
import Synchronization
internal import Wire

/// Counts what a node does from its start on; cheap enough to count for nobody.
final class MachineGauges: Sendable {
    private struct Times {
        var counts = [UInt64](repeating: 0, count: ends.count)
        var sum = 0.0
        var count: UInt64 = 0
        var pageCount: UInt64 = 0
    }

    /// Seconds: a blank page takes a tenth of one, a newspaper a minute.
    private static let ends = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 60, 180]

    private let times = Mutex(Times())
    /// The data directory.
    let directory: String
    private let commits: @Sendable () -> UInt64

    /// - Parameters:
    ///   - directory: on whose disk the node keeps its data.
    ///   - commits: transactions of the ledger since the start.
    init(directory: String, commits: @escaping @Sendable () -> UInt64) {
        self.directory = directory
        self.commits = commits
    }

    /// A worker has recognised the pages of a job.
    func note(milliseconds: Int, pageCount: Int) {
        let seconds = Double(milliseconds) / 1_000
        times.withLock { times in
            times.sum += seconds
            times.count += 1
            times.pageCount += UInt64(pageCount)
            if let index = Self.ends.firstIndex(where: { seconds <= $0 }) { times.counts[index] += 1 }
        }
    }

    fileprivate var recognition: NodeFigures.Histogram {
        let times = times.withLock { $0 }
        var total: UInt64 = 0
        let buckets = zip(Self.ends, times.counts).map { end, count in
            total += count
            return (end: end, count: total)
        }
        return NodeFigures.Histogram(buckets: buckets, sum: times.sum, count: times.count)
    }

    fileprivate var pageCount: UInt64 { times.withLock { $0.pageCount } }

    fileprivate var commitCount: UInt64 { commits() }
}

extension NodeFigures {
    /// - Parameter status: with all members; the figures are those of the one that answered.
    init(_ status: Ocr_V1_StatusResponse, failures: FailureSummary, _ machine: MachineGauges) {
        let node = status.nodes.first { $0.id == status.answeredBy } ?? Ocr_V1_NodeStatus()
        self.init(version: node.version, engine: node.engine)
        ended = [("done", node.done), ("failed", node.failed)]
        let work = status.work
        jobs = [
            ("pending", work.pending), ("running", work.running), ("done", work.done), ("failed", work.failed),
            ("cancelled", work.cancelled),
        ]
        isComplete = work.complete
        missingJobs = work.completeness.missing
        self.failures = failures.groups.map { ($0.reason, $0.count) }
        slots = node.workers
        busySlots = node.busy
        queued = node.pending
        outbox = node.outbox
        stolenIn = node.stolenIn
        stolenOut = node.stolenOut
        underReplicatedShards = status.cluster.underReplicatedShards
        // All of them, so that a series does not end when nobody is in that state any more.
        members = ["alive", "suspect", "draining", "stopped", "dead"].map { state in
            (state, UInt64(status.nodes.count { $0.shownState == state }))
        }
        unhealthyMembers = status.nodes.filter { $0.health.passedOver || !$0.health.symptom.isEmpty }.map {
            ($0.name, $0.health.symptom.isEmpty ? "unknown" : $0.health.symptom)
        }
        // Such a node still serves its shards, and is not passed over.
        for (kind, symptom) in [("model", "unusable-model"), ("jobs", "failing-jobs")] {
            unhealthyMembers += status.nodes.filter { $0.waits.contains { $0.kind == kind } }.map { ($0.name, symptom) }
        }
        droppedDatagrams = node.droppedDatagrams.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        suspicionsRefuted = node.hasSuspicionsRefuted ? node.suspicionsRefuted : nil
        residentBytes = node.hasRssBytes ? node.rssBytes : nil
        diskFreeBytes = node.hasDiskFreeBytes ? node.diskFreeBytes : nil
        diskBytes = node.hasDiskBytes ? node.diskBytes : nil
        cost = node.hasCostSoFar ? node.costSoFar : nil
        costPerHour = node.hasCostPerHour ? node.costPerHour : nil
        clusterCost = work.hasCostSoFar ? work.costSoFar : nil
        uptimeSeconds = node.uptimeSeconds
        waitingSeconds = node.hasWaitingSeconds ? node.waitingSeconds : nil
        isLedgerWritable = node.ledger.isEmpty
        recognition = machine.recognition
        pages = machine.pageCount
        commits = machine.commitCount
        droppedLogLines = NodeLog.droppedLines.value
    }
}
