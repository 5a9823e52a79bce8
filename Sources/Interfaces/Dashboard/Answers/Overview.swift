// The run at a glance, and its nodes. Keys are those of `node status --json` (docs/reference/json.md#status).

import ClusterModel
import Reports
import Results

/// The whole cluster, as one node sees it now.
package struct Overview: Sendable {
    /// Batches that an overview shows: it is sent at every change.
    private static let batchLimit: Int = 100

    package var status: StatusReport
    let failures: FailureSummary

    package init(_ status: StatusReport, failures: FailureSummary) { (self.status, self.failures) = (status, failures) }

    var json: JSONValue {
        let batches: [BatchStatus] =
            status.batches.filter { $0.remaining > 0 } + status.batches.filter { $0.remaining == 0 }
        let members: [NodeStatus] = status.nodes.filter { $0.state != .left }
        // The nodes that have left, for as long as the others remember them.
        let departed: [String] = Set(status.nodes.map(\.name)).subtracting(members.map(\.name)).sorted()
        return .object([
            ("cluster", .text(status.cluster.name)), ("answered_by", .text(status.own?.name ?? status.answeredBy)),
            ("work", work), ("troubles", .array((status.problems + warnings).map(\.json))), ("failures", failures.json),
            ("batches", .array(batches.prefix(Self.batchLimit).map(\.row))), ("batch_count", JSONValue(batches.count)),
            ("nodes", .array(members.map(\.row))), ("departed", .array(departed.map(JSONValue.text))),
            ("readers", .array(readers)),
        ])
    }

    private var work: JSONValue {
        let work: WorkStatus = status.work
        let gap: String? = work.completeness.problem ?? status.batches.lazy.compactMap(\.sinkShortfall).first
        return .object([
            ("jobs", work.jobs.row(damaged: work.damaged)), ("files", JSONValue(work.files)),
            ("pages", JSONValue(work.pages)),
            ("is_complete", .bool(work.complete)), ("incomplete_reason", .text(gap ?? "")),
            ("unknown_shards", .unsigned(work.unknownShards)), ("is_paused", .bool(work.clusterPaused)),
            ("pages_per_second", JSONValue(work.pagesPerSecond)), ("jobs_per_second", JSONValue(work.jobsPerSecond)),
            ("poor_pages", JSONValue(work.lowConfidencePages)), ("accuracy", JSONValue(work.accuracy)),
            ("eta_seconds", JSONValue(work.etaSeconds)), ("cost_to_finish", JSONValue(work.costToFinish)),
            // It grows while nothing else changes: pages need not hear of less than a cent.
            ("cost_so_far", JSONValue(work.costSoFar.map { ($0 * 100).rounded() / 100 })),
        ])
    }

    /// The dollars that each fallback engine has cost on all nodes, by name. They are no part of what the machines cost.
    private var readers: [JSONValue] {
        Dictionary(status.nodes.flatMap(\.readers).map { ($0.name, $0.spent) }, uniquingKeysWith: +)
            .sorted { $0.key < $1.key }.map { .object([("name", .text($0.key)), ("spent", .double($0.value))]) }
    }

    /// Problem rows for under-replicated shards and divergent jobs, which `node status` shows among its statistics.
    private var warnings: [StatusProblem] {
        var warnings: [StatusProblem] = []
        if let shards = status.cluster.underReplicatedShards, shards > 0 {
            warnings.append(
                StatusProblem(
                    text:
                        "\(HumanText.count(shards)) of \(HumanText.count(status.cluster.shards)) shards under-replicated",
                    fix: "replication is in progress: do not remove any machine until it finishes"))
        }
        if let jobs = status.work.divergent, jobs > 0 {
            warnings.append(
                StatusProblem(
                    text: "two nodes produced different results for \(HumanText.count(jobs, "file"))",
                    fix: "`node verify` shows which nodes disagree, and why"))
        }
        return warnings
    }
}

extension BatchStatus {
    /// Why a batch whose jobs have all ended has not finished.
    fileprivate var sinkShortfall: String? {
        guard jobs.remaining == 0 else { return nil }
        return sinkProblem ?? (undelivered > 0 ? "some results are not in their sink yet" : nil)
    }
}

extension NodeStatus {
    /// One member in a list.
    fileprivate var row: JSONValue {
        // Seconds since somebody has heard of one that is silent; whole minutes after the first.
        let silence: Double? = [.suspect, .dead].contains(state) ? ageSeconds : nil
        let age: Double? = silence.map { $0 < 60 ? $0.rounded() : ($0 / 60).rounded() * 60 }
        // Whole seconds, so that an overview in which nothing else has changed is the same.
        let slots: [JSONValue] = slots.map { slot in
            .object(slot.members(seconds: JSONValue(slot.runningSeconds.flatMap { Int(exactly: $0.rounded()) })))
        }
        return .object([
            ("name", .text(name)), ("id", .text(id)), ("state", .text(state.rawValue)), ("zone", JSONValue(zone)),
            ("is_stopped", .bool(stopped)), ("is_paused", .bool(paused == true)), ("age_seconds", JSONValue(age)),
            ("workers", JSONValue(workers)), ("busy", JSONValue(busy)), ("pending", JSONValue(pending)),
            ("jobs_per_second", JSONValue(jobsPerSecond)), ("pages_per_second", JSONValue(pagesPerSecond)),
            ("stolen_in", JSONValue(stolenIn)), ("stolen_out", JSONValue(stolenOut)),
            ("drain_deadline", JSONValue(drainDeadline?.rounded())), ("drain_reason", JSONValue(drainReason)),
            ("cloud_notice", JSONValue(cloudNotice)), ("slots", .array(slots)),
        ])
    }

    /// Everything that a node tells about itself, and what each of its workers reads now.
    var answer: JSONValue {
        let workers: [JSONValue] = slots.map { slot in
            let job: [(String, JSONValue)] = [("job", JSONValue(slot.job)), ("source", JSONValue(slot.source?.text))]
            return .object(slot.members(seconds: JSONValue(slot.runningSeconds)) + job)
        }
        let known: [JSONValue] = facts.compactMap { name, text in
            text?.isEmpty == false ? .object([("name", .text(name)), ("value", JSONValue(text))]) : nil
        }
        return .object([("node", row), ("facts", .array(known)), ("workers", .array(workers))])
    }

    /// In the order in which they are shown.
    private var facts: [(String, String?)] {
        let known: [(String, String?)] = [
            ("Address", address), ("Version", version),
            ("Uptime", uptimeSeconds.map(HumanText.duration)),
            ("Engine", engine), ("Engine mode", engineMode),
            ("Languages", languages.joined(separator: ", ")),
            ("Sandbox", sandbox), ("Memory", rssBytes.map(HumanText.bytes)),
            ("Data directory", dataDir),
            ("Free disk", diskFreeBytes.map { "\(HumanText.bytes($0)) of \(HumanText.bytes(diskBytes))" }),
            ("Ledger", ledgerProblem),
            ("Done since startup", done.map(HumanText.count)),
            ("Failed since startup", failed.map(HumanText.count)),
            ("Images fetched", fetchedImages.map(HumanText.count)),
            ("Replication backlog", outbox.map(HumanText.count)),
            ("Primary shards", shardsPrimary.map(HumanText.count)),
            ("Total shards", shardsHeld.map(HumanText.count)),
            ("Waiting for images", waitingShare.map(HumanText.percent)),
            ("Cost so far", costSoFar.map { "$" + HumanText.amount($0) }),
        ]
        let engines: [(String, String?)] = readers.map { reader in
            let cost = reader.spent > 0 ? "; $\(HumanText.amount(reader.spent)) total" : ""
            return ("Fallback engine \(reader.name)", "\(HumanText.count(reader.pages)) read since startup\(cost)")
        }
        let reasons: [(String, String?)] = [
            ("Dropped datagrams", StatusReport.droppedText(self)),
            ("Refused connections", StatusReport.refusedText(self)),
        ]
        return known + engines + reasons
    }
}

extension SlotStatus {
    fileprivate func members(seconds: JSONValue) -> [(String, JSONValue)] {
        [("state", .text(state)), ("language", JSONValue(language)), ("running_seconds", seconds)]
    }
}
