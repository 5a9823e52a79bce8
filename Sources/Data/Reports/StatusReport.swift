// `node status` as JSON (docs/reference/json.md#status). StatusScreen.swift has the screen.

import ClusterModel
import Results

extension StatusReport {

    /// What is not known is null.
    package var json: JSONValue {
        .object(
            [
                ("cluster", clusterJSON), ("work", workJSON), ("batches", .array(batches.map(Self.json))),
                ("nodes", .array(nodes.map(json))), ("answered_by", .text(answeredBy)),
                ("troubles", .array(problems.map(\.json))),
            ] + verdictMembers)
    }

    private var clusterJSON: JSONValue {
        .object([
            ("name", .text(cluster.name)),
            ("nodes_alive", JSONValue(cluster.nodesAlive)),
            ("nodes_total", JSONValue(cluster.nodesTotal)),
            ("shards", JSONValue(cluster.shards)),
            ("replicas", JSONValue(cluster.replicas)),
            (
                "under_replicated_shards",
                JSONValue(cluster.underReplicatedShards)
            ),
            ("protocol_version", JSONValue(cluster.protocolVersion)),
        ])
    }

    private var workJSON: JSONValue {
        .object(
            work.countMembers + [
                ("total", JSONValue(work.total)),
                ("jobs_per_second", JSONValue(work.jobsPerSecond)),
                ("eta_seconds", JSONValue(work.etaSeconds)),
                ("duplicates", JSONValue(work.duplicates)),
                ("divergent", JSONValue(work.divergent)),
                ("images_per_dollar", JSONValue(work.imagesPerDollar)),
                ("complete", .bool(work.complete)), ("unknown_shards", .unsigned(work.unknownShards)),
                ("deferred", JSONValue(work.deferred)),
                ("unreachable", JSONValue(work.unreachable)),
                ("reused", JSONValue(work.reused)),
                ("damaged", JSONValue(work.damaged)),
                ("watches", JSONValue(work.watches)),
                ("cost_per_hour", JSONValue(work.costPerHour)),
                ("cost_so_far", JSONValue(work.costSoFar)),
                ("cost_to_finish", JSONValue(work.costToFinish)),
                ("poor_pages", JSONValue(work.lowConfidencePages)),
                ("poor_pages_complete", .bool(work.hasAllConfidences)), ("completeness", work.completeness.json),
                ("files", JSONValue(work.files)), ("pages", JSONValue(work.pages)),
                ("pages_per_second", JSONValue(work.pagesPerSecond)), ("accuracy", JSONValue(work.accuracy)),
                ("other_language_pages", .unsigned(work.otherLanguagePages)),
            ])
    }

    /// A batch as `node status` and `node batches` write it.
    package static func json(_ batch: BatchStatus) -> JSONValue { .object(members(batch)) }

    /// The members of `json(_:)`.
    package static func members(_ batch: BatchStatus) -> [(String, JSONValue)] {
        [("name", .text(batch.name))] + batch.countMembers + [
            ("total", JSONValue(batch.total)),
            ("sink", JSONValue(batch.sink)), ("unsunk", batch.sink == nil ? .null : .unsigned(batch.undelivered)),
            ("sink_trouble", JSONValue(batch.sinkProblem)),
            ("damaged", JSONValue(batch.damaged)),
            ("poor_pages", JSONValue(batch.lowConfidencePages)),
            ("completeness", batch.completeness.json), ("selector", .text(batch.label)),
            ("files", JSONValue(batch.files)), ("pages", JSONValue(batch.pages)),
            ("accuracy", JSONValue(batch.accuracy)), ("other_language_pages", .unsigned(batch.otherLanguagePages)),
        ]
    }

    /// A line for each batch whose results leave: where to, and what has not left.
    package static func sinkLines(of batches: [BatchStatus]) -> [String] {
        batches.compactMap { batch in
            guard let sink = batch.sink else { return nil }
            var line = "\(HumanText.printable(batch.name)): results go to \(HumanText.printable(sink))"
            if batch.undelivered > 0 { line += "; \(HumanText.count(batch.undelivered)) not yet delivered" }
            if let sinkProblem = batch.sinkProblem { line += ": \(HumanText.printable(sinkProblem))" }
            return line
        }
    }

    private func json(_ node: NodeStatus) -> JSONValue {
        .object(Self.contract(node) + Self.additions(node) + [("dropped_datagrams", dropped(node))])
    }

    /// Datagrams that a node dropped, by reason; known of the node that answers.
    private func dropped(_ node: NodeStatus) -> JSONValue {
        guard node.id == answeredBy || !node.droppedDatagrams.isEmpty else { return .null }
        return .object(
            node.droppedDatagrams.sorted { $0.key < $1.key }.map { ($0.key, JSONValue.unsigned($0.value)) })
    }

    private static func contract(_ node: NodeStatus) -> [(String, JSONValue)] {
        [
            ("id", .text(node.id)), ("name", .text(node.name)), ("address", .text(node.address)),
            ("version", .text(node.version)), ("state", .text(node.state.rawValue)), ("boot", JSONValue(node.boot)),
            ("incarnation", JSONValue(node.incarnation)),
            ("age_seconds", JSONValue(node.ageSeconds)), ("zone", JSONValue(node.zone)),
            ("workers", JSONValue(node.workers)), ("busy", JSONValue(node.busy)),
            ("pending", JSONValue(node.pending)), ("running", JSONValue(node.running)),
            ("done", JSONValue(node.done)), ("failed", JSONValue(node.failed)),
            ("stolen_in", JSONValue(node.stolenIn)),
            ("stolen_out", JSONValue(node.stolenOut)), ("outbox", JSONValue(node.outbox)),
            ("shards_primary", JSONValue(node.shardsPrimary)),
            ("shards_held", JSONValue(node.shardsHeld)),
            ("jobs_per_second", JSONValue(node.jobsPerSecond)),
            ("rss_bytes", JSONValue(node.rssBytes)),
            ("suspicions_refuted", JSONValue(node.suspicionsRefuted)),
            ("drain_deadline", JSONValue(node.drainDeadline)),
        ]
    }

    private static func additions(_ node: NodeStatus) -> [(String, JSONValue)] {
        [
            ("pid", JSONValue(node.pid)),
            ("uptime_seconds", JSONValue(node.uptimeSeconds)),
            ("paused", JSONValue(node.paused)), ("sandbox", JSONValue(node.sandbox)),
            ("languages", .array(node.languages.map { .text($0) })), ("engine", JSONValue(node.engine)),
            ("instruction_set", JSONValue(node.instructionSet)),
            ("engine_mode", JSONValue(node.engineMode)),
            ("data_dir", JSONValue(node.dataDir)),
            ("web_address", JSONValue(node.webAddress)),
            ("datagrams_blocked", JSONValue(node.datagramsBlocked)),
            ("seconds_to_drain", JSONValue(node.secondsToDrain)),
            ("leased", JSONValue(node.leased)), ("held", JSONValue(node.held)),
            ("steal_answers", JSONValue(node.stealAnswers)),
            ("steal_ms_median", JSONValue(node.stealMsMedian)),
            ("steal_ms_p99", JSONValue(node.stealMsP99)),
            ("reused", JSONValue(node.reused)),
            ("waiting_seconds", JSONValue(node.waitingSeconds)),
            ("waiting_share", JSONValue(node.waitingShare)),
            ("cost_per_hour", JSONValue(node.costPerHour)),
            ("cost_so_far", JSONValue(node.costSoFar)),
            ("fetched_images", JSONValue(node.fetchedImages)),
            ("fetched_bytes", JSONValue(node.fetchedBytes)),
            ("stopped", .bool(node.stopped)), ("health", node.healthJSON),
            ("drain_reason", JSONValue(node.drainReason)),
            ("cloud_notice", JSONValue(node.cloudNotice)),
            ("stealing", JSONValue(node.stealing)),
            ("ledger", JSONValue(node.ledger)),
            (
                "waits",
                .array(
                    node.waits.map { wait in
                        .object([
                            ("kind", .text(wait.kind.rawValue)), ("what", .text(wait.what)),
                            ("jobs", .unsigned(wait.jobs)),
                            ("more", .bool(wait.more)), ("seconds", .double(wait.seconds)),
                            ("reason", .nonEmpty(wait.reason)),
                        ])
                    })
            ),
            (
                "readers",
                .array(
                    node.readers.map { reader in
                        .object([
                            ("reader", .text(reader.name)), ("pages", .unsigned(reader.pages)),
                            ("failed", .unsigned(reader.failed)), ("running", .unsigned(reader.running)),
                            ("spent", .double(reader.spent)),
                            ("trouble", JSONValue(reader.problem)),
                        ])
                    })
            ),
            ("malformed_requests", JSONValue(node.malformedRequests)),
            (
                "refused_connections",
                .object(
                    node.refusedConnections.sorted { $0.key < $1.key }.map { ($0.key, JSONValue.unsigned($0.value)) })
            ),
            ("slots", .array(node.slots.map(json))),
            ("pages_per_second", JSONValue(node.pagesPerSecond)),
        ]
    }

    private static func json(_ slot: SlotStatus) -> JSONValue {
        .object([
            ("slot", JSONValue(slot.slot)), ("state", .text(slot.state)),
            ("pid", JSONValue(slot.pid)),
            ("job", JSONValue(slot.job)),
            ("source", JSONValue(slot.source?.text)),
            ("running_seconds", JSONValue(slot.runningSeconds)),
            ("jobs_done", JSONValue(slot.jobsDone)),
            ("rss_bytes", JSONValue(slot.rssBytes)),
            ("language", JSONValue(slot.language)),
        ])
    }
}

extension JSONValue {
    /// A text, or null for an empty one.
    package static func nonEmpty(_ text: String) -> JSONValue { text.isEmpty ? .null : .text(text) }
}
