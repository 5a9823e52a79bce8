// Derives the values of `/metrics` from the cluster's status, its failures and this machine's gauges.

import Dashboard
import NodeEngine
import NodeSupport
import Reports
import Wire

extension NodeMetrics {
    /// - Parameter status: the status of all members. The per-node metrics are those of the member that answered.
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
        let times = machine.recognition
        recognition = Histogram(buckets: times.buckets, sum: times.sum, count: times.count)
        pages = machine.pageCount
        commits = machine.commitCount
        droppedLogLines = NodeLog.droppedLines.value
    }
}
