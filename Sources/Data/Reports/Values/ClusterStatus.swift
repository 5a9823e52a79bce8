// What a status says about the cluster. docs/reference/json.md#status describes each field; nil means unknown.

import ClusterModel

/// A status that a node gave.
package struct StatusReport: Sendable {
    package var cluster: ClusterStatus = ClusterStatus()
    package var work: WorkStatus = WorkStatus()
    package var batches: [BatchStatus] = []
    package var nodes: [NodeStatus] = []
    package var answeredBy: String = ""
    /// Only for `status --why`.
    package var verdicts: [ClaimReport] = []

    package init() {}

    /// The node that answered.
    package var own: NodeStatus? { nodes.first { $0.id == answeredBy } }
}

/// The size and replication of a cluster.
package struct ClusterStatus: Sendable {
    package var name: String = ""
    package var nodesAlive: UInt64?
    package var nodesTotal: UInt64?
    package var shards: UInt64?
    package var replicas: UInt64?
    package var underReplicatedShards: UInt64?
    package var protocolVersion: UInt64?

    package init() {}
}

/// The work of all batches.
package struct WorkStatus: JobCounting, Sendable {
    package var jobs: JobCounts = JobCounts()
    package var total: UInt64 = 0
    package var jobsPerSecond: Double?
    package var etaSeconds: Double?
    package var duplicates: UInt64?
    package var divergent: UInt64?
    package var imagesPerDollar: Double?
    package var complete: Bool = false
    package var unknownShards: UInt64 = 0
    package var deferred: UInt64?
    package var unreachable: UInt64?
    package var reused: UInt64?
    package var watches: UInt64?
    package var costPerHour: Double?
    package var costSoFar: Double?
    package var costToFinish: Double?
    package var damaged: UInt64?
    package var lowConfidencePages: UInt64?
    /// As in `BatchStatus`.
    package var accuracy: Double?
    /// Pages that seem to be in a language whose model has not read them.
    package var otherLanguagePages: UInt64 = 0
    /// Whether `lowConfidencePages` covers every result.
    package var hasAllConfidences: Bool = false
    package var completeness: CompletenessReport = CompletenessReport()
    package var files: UInt64?
    package var pages: UInt64?
    package var pagesPerSecond: Double?
    package var clusterPaused: Bool = false

    package init() {}
}

/// A claim of success, with its evidence.
package struct ClaimReport: Sendable {
    package var claim: String = ""
    package var batch: String?
    package var proved: Bool = false
    package var evidence: [(subject: String, finding: Finding)] = []

    package init() {}
}
