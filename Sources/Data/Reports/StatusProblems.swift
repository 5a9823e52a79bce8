// Derives the problems that `node status` and the dashboard show first. Each tells the operator what is lost or
// waiting, which nodes are the cause, and how to fix it.

import ClusterModel
import Results

/// A problem of the cluster that needs an operator's attention, with its fix.
package struct StatusProblem: Hashable, Sendable {
    /// A description of the problem and its cause.
    package var text: String
    /// What the operator should do about the problem.
    package var action: String
    /// The names of the nodes that cause the problem; empty if no particular node does.
    package var nodes: [String]
    /// What happens to the jobs of a running cluster. It does not apply to a `run` that has ended.
    private var outlook: String?

    package init(text: String, fix: String, outlook: String? = nil, nodes: [String] = []) {
        (self.text, action, self.outlook, self.nodes) = (text, fix, outlook, nodes)
    }

    /// The fix that `node status` shows: the action, followed by what then happens to the jobs. Its JSON key is "cure".
    package var fix: String { outlook.map { "\(action): \($0)" } ?? action }

    var line: String { "! \(text) → \(fix)" }

    /// The problem in `status --json` and in the dashboard.
    package var json: JSONValue {
        .object([("text", .text(text)), ("cure", .text(fix)), ("nodes", .array(nodes.map { .text($0) }))])
    }
}

extension StatusReport {
    /// Names that a text has room for.
    private static let nameCount = 3
    /// The number of seconds for which jobs must have waited for an origin before that is reported.
    private static let shortWait = 10.0
    /// Room for a hundred thousand pages at least.
    private static let lowDiskBytes: UInt64 = 1 << 30
    private static let resuming: String = "the jobs resume automatically"

    /// All problems of the cluster, the most serious first.
    package var problems: [StatusProblem] {
        let groups: [[StatusProblem?]] = [
            batchProblems, [pause], disks, healthProblems, Self.machineProblems(on: present),
            Self.failingMachines(on: present),
            Self.mixedModels(on: present),
            fillingDisks, [absences, unanswered],
            languages, options, readers, origins, network, [settings, failures],
        ]
        return groups.joined().compactMap(\.self)
    }

    /// Why no node can run jobs of a language and profile, whatever other jobs wait for; nil if none is known to wait.
    ///
    /// - Returns: `isFault` is true for a broken model or worker, and false for something that is not installed.
    package func obstacle(to language: String, _ profile: Profile) -> (problem: StatusProblem, isFault: Bool)? {
        let pairs: [OptionPair] =
            profile.laterPairs + (profile.requiredLineModel.map { [.requiring(lineModel: $0)] } ?? [])
        let options: [String] = pairs.map { "\($0.name)=\($0.value)" }.filter { option in
            // Until every node has said that it lacks an option, a busy one may have it.
            WaitingStatus.lineModel(for: option) != nil || work.running == 0
                || present.allSatisfy { $0.waits.contains { $0.what == option } }
        }
        let detectsOrientation: Bool = profile.requiresDetector || [1, 12].contains(profile.pageSegmentationMode)
        var own: StatusReport = self
        for index in own.nodes.indices {
            own.nodes[index].waits.removeAll { wait in
                if wait.kind == .option { return !options.contains(wait.what) }
                guard wait.kind == .language, wait.what != "osd" || !detectsOrientation else { return false }
                return !([language] + profile.autoLanguages).contains(wait.what)
                    || wait.best != (profile.models == .best)
            }
        }
        if let fault = Self.machineObstacle(on: own.nodes) { return (fault, true) }
        return (own.languages + own.options).first.map { ($0, false) }
    }

    var present: [NodeStatus] { nodes.filter(\.isPresent) }

    static func names(_ nodes: [NodeStatus]) -> [String] {
        nodes.map { HumanText.printable($0.name) }.sorted()
    }

    /// "a, b, c and 4 more"
    static func listed(_ names: [String]) -> String {
        let rest = names.count - nameCount
        return names.prefix(nameCount).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    private static func count(_ wait: WaitingStatus) -> String {
        "\(HumanText.count(wait.jobs))\(wait.more ? " or more" : "") \(wait.jobs == 1 && !wait.more ? "job waits" : "jobs wait")"
    }

    // MARK: Nodes

    private var disks: [StatusProblem] {
        present.compactMap { node in
            guard let problem = node.ledgerProblem else { return nil }
            return StatusProblem(
                text: "\(HumanText.printable(node.name)) cannot write its ledger: \(HumanText.printable(problem))",
                fix: "free up disk space there: it resumes automatically, and other nodes do its work meanwhile",
                nodes: Self.names([node]))
        }
    }

    /// The problems of unhealthy nodes. If any node has a symptom or is passed over, only such nodes are reported. A
    /// node that says why it cannot write its ledger is reported by `disks` instead.
    package var healthProblems: [StatusProblem] {
        let nodes = present.filter { $0.health != nil && $0.ledgerProblem == nil }.sorted { $0.name < $1.name }
        let degraded = nodes.filter { $0.isDegraded }
        // Silent peers explain nothing once the cause is known.
        return (degraded.isEmpty ? nodes : degraded).compactMap { StatusProblem(health: $0) }
    }

    /// Those that are not full yet.
    private var fillingDisks: [StatusProblem] {
        present.filter { $0.ledgerProblem == nil && ($0.diskFreeBytes ?? .max) < Self.lowDiskBytes }.map {
            node in
            let name = HumanText.printable(node.name)
            return StatusProblem(
                text: "\(name) is low on disk space: \(HumanText.bytes(node.diskFreeBytes)) free",
                fix: "free up disk space there, or run `node drain \(name)`", nodes: [name])
        }
    }

    private var absences: StatusProblem? {
        // A node that was stopped on purpose is a problem only while its data is needed.
        let dead = Self.names(nodes.filter { $0.state == .dead && !($0.stopped && work.complete) })
        guard !dead.isEmpty else { return nil }
        let isSafe = work.complete
        return StatusProblem(
            text: "\(Self.listed(dead)) \(dead.count == 1 ? "is" : "are") DEAD"
                + (isSafe ? ": nothing is lost, other nodes have taken over" : ""),
            fix: isSafe
                ? "restart the node, or terminate the machine"
                : "restart the node: it may hold the only replica of some data", nodes: dead)
    }

    private var unanswered: StatusProblem? {
        guard !work.complete, work.unknownShards > 0, !nodes.contains(where: { $0.state == .dead }) else {
            return nil
        }
        return StatusProblem(
            text: "\(HumanText.count(work.unknownShards, "shard")) did not respond: their jobs are not counted",
            fix: "wait for replicas to synchronise; if this persists, run `node doctor` on the nodes with notes")
    }

    // MARK: What waits

    private var pause: StatusProblem? {
        guard work.clusterPaused else { return nil }
        return StatusProblem(text: "the cluster is paused: no jobs start", fix: "run `node resume --cluster`")
    }

    /// What jobs wait for on all nodes together, the most jobs first. Each has the time and reason of its longest wait.
    private func waits(_ kind: WaitingStatus.Kind) -> [WaitingStatus] {
        let all: [WaitingStatus] = present.flatMap(\.waits).filter { $0.kind == kind }
        let sums = Dictionary(all.map { ([$0.what, String($0.best)], $0) }) { one, other in
            var sum: WaitingStatus = one.seconds >= other.seconds ? one : other
            (sum.jobs, sum.more) = (one.jobs &+ other.jobs, one.more || other.more)
            return sum
        }
        return sums.values.sorted { ($0.jobs, $1.what) > ($1.jobs, $0.what) }
    }

    /// Languages that no node has. A language that some nodes have is no problem, because its jobs go to them.
    private var languages: [StatusProblem] {
        waits(.language).compactMap { found in
            let names = found.what.split(separator: "+").map(String.init).filter { $0 != "auto" }
            let hasReader = present.contains { node in
                !node.waits.contains {
                    $0.kind == .language && $0.what == found.what && $0.best == found.best
                }
                    && (found.best || names.allSatisfy { node.languages.contains($0) })
            }
            let isSupport = names == ["osd"]
            let lackingCount = present.count { node in node.waits.contains { $0.what == found.what } }
            // A broken model is a problem of its own, with another fix.
            guard !hasReader, !isSupport || lackingCount == present.count, Self.machineObstacle(on: present) == nil
            else { return nil }
            let models = found.best ? " (tessdata_best)" : ""
            return StatusProblem(
                text: "\(Self.count(found)): no node has the language "
                    + "\(HumanText.printable(found.what))\(models)",
                fix: AdaptedModel.all(in: found.what).isEmpty
                    ? "install it on any node (`node doctor` shows the command)"
                    : "submit again from a machine that has this version of the model, to a node of release 0.4 or later",
                outlook: Self.resuming)
        }
    }

    /// Returns why the named fallback engine is unavailable on all of `nodes`, or nil if it works on at least one.
    package static func problem(ofReader name: String, on nodes: [NodeStatus]) -> String? {
        let problems = nodes.flatMap(\.readers).filter { $0.name == name }.map(\.problem)
        return problems.contains(nil) ? nil : HumanText.printable(problems.compactMap(\.self).min() ?? "no node has it")
    }

    /// Options of a later release that nodes do not know, and the line model if no node has it.
    private var options: [StatusProblem] {
        waits(.option).compactMap { found in
            if let model = WaitingStatus.lineModel(for: found.what) {
                guard !present.contains(where: { $0.has(lineModel: model) }) else { return nil }
                let purpose: String = model == Profile.lineModel ? "--quality best" : model
                return StatusProblem(
                    text:
                        "\(Self.count(found)): no node has a working line model for \(purpose)",
                    fix: "run `node models install \(model)` on any node", outlook: Self.resuming)
            }
            return StatusProblem(
                text: "\(Self.count(found)) for a node that knows the option "
                    + HumanText.printable(found.what),
                fix: "newer nodes take them; upgrade the others (docs/operating/upgrades.md)")
        }
    }

    /// Fallback engines that jobs wait for, and that no node has or that are unavailable.
    private var readers: [StatusProblem] {
        waits(.reader).compactMap { found in
            let known = present.flatMap(\.readers).filter { $0.name == found.what }
            guard let problem = Self.problem(ofReader: found.what, on: present) else { return nil }
            let name = HumanText.printable(found.what)
            return StatusProblem(
                text: "\(Self.count(found)) for the fallback engine \(name): \(problem)",
                fix: known.isEmpty
                    ? "run `node readers install` or configure [readers.\(name)] on any node; Tesseract's text is available meanwhile"
                    : "they resume when the engine recovers; `node cancel --batch NAME` cancels them")
        }
    }

    /// Origins of files, such as servers and mounted folders, that jobs have waited for at least `shortWait`.
    private var origins: [StatusProblem] {
        waits(.origin).compactMap { found in
            guard found.seconds >= Self.shortWait else { return nil }
            let reason =
                found.reason.isEmpty ? "it is not responding" : HumanText.printable(found.reason)
            return StatusProblem(
                text: "\(Self.count(found)) for files from "
                    + "\(HumanText.printable(found.what)): \(reason)",
                fix: (found.what.hasPrefix("/") ? "mount or restore the folder" : "they resume when it responds")
                    + "; `node cancel --batch NAME` cancels them")
        }
    }

    // MARK: Between nodes

    private var network: [StatusProblem] {
        present.flatMap { node -> [StatusProblem] in
            let name = HumanText.printable(node.name)
            var problems: [StatusProblem] = []
            if let joinProblem = node.joinProblem {
                problems.append(
                    StatusProblem(
                        text: "\(name) has not joined its cluster: "
                            + HumanText.printable(joinProblem),
                        fix: "run `node doctor` there; until it joins, that node processes its submissions alone",
                        nodes: [name]))
            }
            if let addressProblem = node.addressProblem {
                problems.append(
                    StatusProblem(
                        text: "\(name): \(HumanText.printable(addressProblem))",
                        fix: "start it with --advertise HOST:PORT, an address that other nodes can reach",
                        nodes: [name]))
            }
            if !node.keylessMembers.isEmpty {
                let others = node.keylessMembers.map { HumanText.printable($0) }
                problems.append(
                    StatusProblem(
                        text: "\(name) and \(Self.listed(others)) have no key in common",
                        fix: "copy the other nodes' key file to that node and restart it",
                        nodes: [name] + others))
            }
            return problems
        }
    }

    /// Nodes that would keep another number of copies than most.
    private var settings: StatusProblem? {
        let known = present.filter { $0.replicas != nil }
        let counts: [UInt64: Int] = Dictionary(known.compactMap(\.replicas).map { ($0, 1) }, uniquingKeysWith: +)
        guard counts.count > 1, let usual = counts.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key else {
            return nil
        }
        let others = known.filter { $0.replicas != usual }
        return StatusProblem(
            text:
                "\(Self.listed(Self.names(others))) \(others.count == 1 ? "keeps" : "keep") a different number of replicas "
                + "than the other nodes (\(usual))",
            fix: "set [cluster] replicas to the same value on all nodes, and restart these",
            nodes: Self.names(others))
    }

    private var failures: StatusProblem? {
        guard work.failed > 0 else { return nil }
        let count = work.failed
        return StatusProblem(
            text: "\(HumanText.count(count, "job has", "jobs have")) failed permanently",
            fix: "`node jobs --outcome failed` shows why; `node retry --failed` requeues them")
    }

    // MARK: Screen

    /// The most lines that problems may take on the status screen.
    private static let lineCount = 5

    /// The problems as lines of the status screen. If they do not all fit, the last line counts the rest.
    package var problemLines: [String] {
        let all = problems
        let more =
            all.count > Self.lineCount ? ["! and \(all.count - Self.lineCount + 1) more: node status --json"] : []
        return all.prefix(more.isEmpty ? Self.lineCount : Self.lineCount - 1).map(\.line) + more
    }
}
