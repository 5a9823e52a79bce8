// The text format that Prometheus reads (version 0.0.4).
//
// Names begin with `ocr_`, have their unit in them, and end in `_total` where they only grow. No label has a file name, a
// job or a batch: the number of series does not depend on the work.

import ClusterModel
import Reports

/// Writes metrics one after the other.
struct Exposition {
    enum Kind: String { case counter, gauge, histogram }

    static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    private(set) var text = ""

    /// A metric with one value; nothing where it is not known.
    mutating func add(_ name: String, _ kind: Kind, _ help: String, _ value: Double?) {
        guard let value else { return }
        head(name, kind, help)
        sample(name, [], value)
    }

    mutating func add(_ name: String, _ kind: Kind, _ help: String, _ value: UInt64?) {
        // `Double.init` alone would be the one that takes a bit pattern.
        add(name, kind, help, value.map { Double($0) })
    }

    /// A metric with a value for each value of a label; nothing where there is none.
    mutating func add(
        _ name: String, _ kind: Kind, _ help: String, by label: String, _ values: [(name: String, count: UInt64)]
    ) {
        guard !values.isEmpty else { return }
        head(name, kind, help)
        for value in values { sample(name, [(label, value.name)], Double(value.count)) }
    }

    /// Adds an info metric: its labels carry the information, and its value is always 1.
    mutating func add(_ name: String, _ help: String, facts: [(String, String)]) {
        head(name, .gauge, help)
        sample(name, facts, 1)
    }

    mutating func add(_ name: String, _ help: String, _ histogram: NodeMetrics.Histogram?) {
        guard let histogram else { return }
        head(name, .histogram, help)
        for (end, count) in histogram.buckets { sample("\(name)_bucket", [("le", Self.number(end))], Double(count)) }
        sample("\(name)_bucket", [("le", "+Inf")], Double(histogram.count))
        sample("\(name)_sum", [], histogram.sum)
        sample("\(name)_count", [], Double(histogram.count))
    }

    private mutating func head(_ name: String, _ kind: Kind, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n"
    }

    private mutating func sample(_ name: String, _ labels: [(String, String)], _ value: Double) {
        let list = labels.map { "\($0)=\"\(Self.escaped($1))\"" }.joined(separator: ",")
        text += "\(name)\(list.isEmpty ? "" : "{\(list)}") \(Self.number(value))\n"
    }

    private static func number(_ value: Double) -> String {
        if let whole = Int64(exactly: value) { return String(whole) }
        return value.isFinite ? "\(value)" : value.isNaN ? "NaN" : value > 0 ? "+Inf" : "-Inf"
    }

    private static func escaped(_ value: String) -> String {
        var text = String.UnicodeScalarView()
        for scalar in value.unicodeScalars {
            switch scalar {
            case "\\": text.append(contentsOf: "\\\\".unicodeScalars)
            case "\"": text.append(contentsOf: "\\\"".unicodeScalars)
            case "\n": text.append(contentsOf: "\\n".unicodeScalars)
            default: text.append(scalar)
            }
        }
        return String(text)
    }
}

extension Exposition {
    /// All metrics of a node.
    init(_ metrics: NodeMetrics) {
        let node: NodeStatus = metrics.overview.status.own ?? NodeStatus()
        add(
            "ocr_build_info", "Version of the node and of its engine.",
            facts: [("version", node.version), ("engine", node.engine ?? "")])
        add("ocr_uptime_seconds", .gauge, "Node uptime.", node.uptimeSeconds ?? 0)
        addWork(node, metrics)
        addCluster(node, metrics)
        addMachine(node, metrics)
    }

    /// The metrics of the HTTP API.
    mutating func add(_ api: APIMeter.Counts) {
        let requests: String = "ocr_api_requests_total"
        head(requests, .counter, "API requests by operation and status; 499 if the caller disconnected.")
        for (operation, statuses) in api.requests.sorted(by: { $0.key < $1.key }) {
            for (status, count) in statuses.sorted(by: { $0.key < $1.key }) {
                sample(requests, [("operation", operation), ("status", "\(status)")], Double(count))
            }
        }
        add("ocr_api_pages_total", .counter, "Pages that /v1/ocr has returned.", api.pages)
        add("ocr_api_recognition_seconds", "Time from the upload to the document in /v1/ocr.", api.durations)
        add("ocr_api_slots_busy", .gauge, "Workers that are busy for /v1/ocr.", UInt64(api.busySlots))
        add("ocr_api_queue_jobs", .gauge, "Files, or parts of long files, queued for /v1/ocr.", UInt64(api.queued))
    }

    private mutating func addWork(_ node: NodeStatus, _ metrics: NodeMetrics) {
        add(
            "ocr_jobs_ended_total", .counter, "Jobs finished on this node since startup.", by: "outcome",
            [("done", node.done ?? 0), ("failed", node.failed ?? 0)]
        )
        add("ocr_pages_total", .counter, "Pages of batches recognised by this node.", metrics.pages)
        add(
            "ocr_recognition_seconds", "Job processing time on this node.",
            metrics.recognition)
        add("ocr_slots", .gauge, "Worker processes on this node.", node.workers ?? 0)
        add("ocr_slots_busy", .gauge, "Busy workers on this node.", node.busy ?? 0)
        add(
            "ocr_slots_waiting_seconds_total", .counter, "Time workers spent waiting for images.",
            node.waitingSeconds)
        add("ocr_queue_jobs", .gauge, "Jobs queued on this node.", node.pending ?? 0)
        add("ocr_stolen_in_total", .counter, "Jobs that this node stole from other nodes.", node.stolenIn ?? 0)
        add("ocr_stolen_out_total", .counter, "Jobs that other nodes stole from this node.", node.stolenOut ?? 0)
    }

    private mutating func addCluster(_ node: NodeStatus, _ metrics: NodeMetrics) {
        let work: WorkStatus = metrics.overview.status.work
        let jobs: [(name: String, count: UInt64)] = [
            ("pending", work.pending), ("running", work.running), ("done", work.done), ("failed", work.failed),
            ("cancelled", work.cancelled),
        ]
        add("ocr_cluster_jobs", .gauge, "Jobs in the whole cluster.", by: "outcome", jobs)
        add(
            "ocr_cluster_jobs_complete", .gauge, "1 when ocr_cluster_jobs covers everything that was submitted.",
            work.complete ? 1.0 : 0)
        add("ocr_cluster_missing_jobs", .gauge, "Accepted jobs that are on no node.", work.completeness.missing)
        add(
            "ocr_cluster_failures", .gauge, "Failed jobs in the whole cluster.", by: "reason",
            metrics.overview.failures.groups.map { ($0.reason, $0.count) })
        add(
            "ocr_cluster_cost_dollars_total", .counter, "Cost of all machines so far, including those that have left.",
            work.costSoFar)
        addMembers(metrics.overview.status.nodes)
        add(
            "ocr_shards_under_replicated", .gauge, "Under-replicated shards, as this node sees them.",
            metrics.overview.status.cluster.underReplicatedShards ?? 0)
        add("ocr_outbox_records", .gauge, "Replication backlog of this node, in records.", node.outbox ?? 0)
        add(
            "ocr_gossip_dropped_total", .counter, "Datagrams that this node dropped.", by: "reason",
            node.droppedDatagrams.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
        add(
            "ocr_gossip_suspicions_refuted_total", .counter, "Suspicions that this node refuted.",
            node.suspicionsRefuted)
    }

    private mutating func addMembers(_ nodes: [NodeStatus]) {
        // All states, so that a series does not end when nobody is in its state any more.
        let counts = [NodeState.alive, .suspect, .draining, .stopped, .dead].map { state in
            (name: state.rawValue, count: UInt64(nodes.count { $0.shownState == state }))
        }
        add("ocr_members", .gauge, "Members of the cluster, as this node sees them.", by: "state", counts)
        var unhealthy = nodes.filter(\.isDegraded).map { ($0.name, $0.health?.symptom?.name ?? "unknown") }
        // Such a node still serves its shards, and is not passed over.
        for (kind, symptom) in [(WaitingStatus.Kind.model, "unusable-model"), (.jobs, "failing-jobs")] {
            unhealthy += nodes.filter { $0.waits.contains { $0.kind == kind } }.map { ($0.name, symptom) }
        }
        head("ocr_member_unhealthy", .gauge, "1 for each member that reports a symptom, as this node sees them.")
        // Names are labels and may repeat; a series may not.
        var seen: Set<[String]> = []
        for (name, symptom) in unhealthy where seen.insert([name, symptom]).inserted {
            sample("ocr_member_unhealthy", [("node", name), ("symptom", symptom)], 1)
        }
    }

    private mutating func addMachine(_ node: NodeStatus, _ metrics: NodeMetrics) {
        add("ocr_ledger_commits_total", .counter, "Ledger transactions since startup.", metrics.commits)
        add("ocr_ledger_writable", .gauge, "0 while the ledger cannot be written.", node.ledgerProblem == nil ? 1.0 : 0)
        add("ocr_log_dropped_lines_total", .counter, "Log lines dropped since startup.", metrics.droppedLogLines)
        add("ocr_disk_free_bytes", .gauge, "Free space on the data directory's disk.", node.diskFreeBytes)
        add("ocr_disk_size_bytes", .gauge, "Size of the data directory's disk.", node.diskBytes)
        add("ocr_resident_bytes", .gauge, "Resident memory of the node, excluding workers.", node.rssBytes)
        add("ocr_cost_dollars_total", .counter, "Accumulated cost of this machine.", node.costSoFar)
        add("ocr_cost_dollars_per_hour", .gauge, "Hourly cost of this machine.", node.costPerHour)
    }
}
