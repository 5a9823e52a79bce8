// Derives the values of `/metrics` from the cluster's status, its failures and this machine's gauges.

import ClusterModel
import Dashboard
import NodeEngine
import NodeSupport
import Reports

extension NodeMetrics {
    /// - Parameter status: the status of all members. The per-node metrics are those of the member that answered.
    init(_ status: StatusReport, failures: FailureSummary, _ machine: MachineGauges) {
        let node = status.own ?? NodeStatus()
        self.init(version: node.version, engine: node.engine ?? "")
        ended = [("done", node.done ?? 0), ("failed", node.failed ?? 0)]
        let work = status.work
        jobs = [
            ("pending", work.pending), ("running", work.running), ("done", work.done), ("failed", work.failed),
            ("cancelled", work.cancelled),
        ]
        isComplete = work.complete
        missingJobs = work.completeness.missing
        self.failures = failures.groups.map { ($0.reason, $0.count) }
        slots = node.workers ?? 0
        busySlots = node.busy ?? 0
        queued = node.pending ?? 0
        outbox = node.outbox ?? 0
        stolenIn = node.stolenIn ?? 0
        stolenOut = node.stolenOut ?? 0
        underReplicatedShards = status.cluster.underReplicatedShards ?? 0
        // All of them, so that a series does not end when nobody is in that state any more.
        members = [NodeState.alive, .suspect, .draining, .stopped, .dead].map { state in
            (state.rawValue, UInt64(status.nodes.count { $0.shownState == state }))
        }
        unhealthyMembers = status.nodes.filter { $0.isDegraded }.map {
            ($0.name, $0.health?.symptom?.name ?? "unknown")
        }
        // Such a node still serves its shards, and is not passed over.
        for (kind, symptom) in [(WaitingStatus.Kind.model, "unusable-model"), (.jobs, "failing-jobs")] {
            unhealthyMembers += status.nodes.filter { $0.waits.contains { $0.kind == kind } }.map { ($0.name, symptom) }
        }
        droppedDatagrams = node.droppedDatagrams.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        suspicionsRefuted = node.suspicionsRefuted
        residentBytes = node.rssBytes
        diskFreeBytes = node.diskFreeBytes
        diskBytes = node.diskBytes
        cost = node.costSoFar
        costPerHour = node.costPerHour
        clusterCost = work.costSoFar
        uptimeSeconds = node.uptimeSeconds ?? 0
        waitingSeconds = node.waitingSeconds
        isLedgerWritable = node.ledgerProblem == nil
        let times = machine.recognition
        recognition = Histogram(buckets: times.buckets, sum: times.sum, count: times.count)
        pages = machine.pageCount
        commits = machine.commitCount
        droppedLogLines = NodeLog.droppedLines.value
    }
}
