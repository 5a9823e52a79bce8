// Models that a node cannot use, workers that cannot start and jobs that fail only there, as `status`, `wait` and `run` name them.

import ClusterModel
import Results

extension WaitingStatus {
    /// The one of `Profile.lineModels` that jobs lack if they wait for an option; nil for any other option.
    static func lineModel(for option: String) -> String? {
        Profile.lineModels.first { name in
            let pair: OptionPair = .requiring(lineModel: name)
            return option == "\(pair.name)=\(pair.value)"
        }
    }

    fileprivate var isForModel: Bool { kind == .language || kind == .option && Self.lineModel(for: what) != nil }
}

extension StatusReport {
    /// Returns a problem for each unusable model file on each of `nodes`, and for each node whose workers cannot start.
    package static func machineProblems(on nodes: [NodeStatus]) -> [StatusProblem] {
        var problems: [StatusProblem] = []
        for node in nodes.sorted(by: { $0.name < $1.name }) {
            let name = HumanText.printable(node.name)
            for fault in node.waits where fault.kind == .model || fault.kind == .workers {
                let (what, reason) = (HumanText.printable(fault.what), HumanText.printable(fault.reason))
                let isModel = fault.kind == .model
                problems.append(
                    StatusProblem(
                        text: isModel
                            ? "\(name) cannot use the model \(what): \(reason)"
                            : "\(name) cannot start \(what) workers: \(reason)",
                        fix: (isModel ? "replace the file, or run" : "run") + " `node doctor` there",
                        outlook: "jobs wait or go to other nodes until it works", nodes: [name]))
            }
        }
        return problems
    }

    /// One problem for each node that fails jobs which other nodes finish.
    package static func failingMachines(on nodes: [NodeStatus]) -> [StatusProblem] {
        nodes.sorted { $0.name < $1.name }.compactMap { node in
            guard let fault = node.waits.first(where: { $0.kind == .jobs }) else { return nil }
            let name: String = HumanText.printable(node.name)
            return StatusProblem(
                text: "\(name) fails jobs that other nodes finish: "
                    + HumanText.printable("\(fault.what): \(fault.reason)"),
                fix: "check its limits, permissions and hardware, or drain it; its jobs go to other nodes",
                nodes: [name])
        }
    }

    /// One problem for each name under which nodes have recognised pages with different model files. It names the nodes that
    /// differ from the most common file.
    package static func mixedModels(on nodes: [NodeStatus]) -> [StatusProblem] {
        // The digest of the line model covers its files for handwriting.
        Set(nodes.flatMap(\.modelDigests.keys)).subtracting([Profile.handwritingModel]).sorted().compactMap { model in
            let users = nodes.filter { $0.modelDigests[model] != nil }
            let byDigest = Dictionary(grouping: users) { $0.modelDigests[model] ?? "" }
            guard byDigest.count > 1,
                let usual = byDigest.max(by: { ($0.value.count, $0.key) < ($1.value.count, $1.key) })
            else { return nil }
            let others = names(users.filter { $0.modelDigests[model] != usual.key })
            return StatusProblem(
                text: "the model \(HumanText.printable(model)) on \(listed(others)) differs from that on "
                    + "\(listed(names(usual.value))), so results depend on the node",
                fix: "install the same file on all nodes; `node verify` shows whether texts differ", nodes: others)
        }
    }

    /// The fault that keeps jobs waiting which no other node can take; nil if there is none.
    package static func machineObstacle(on nodes: [NodeStatus]) -> StatusProblem? {
        let present = nodes.filter { $0.isPresent }
        guard let first = machineProblems(on: present).first else { return nil }
        guard present.flatMap(\.waits).contains(where: \.isForModel) else { return nil }
        let hasTaker = present.contains { node in
            let isFaulty = node.waits.contains { fault in
                fault.kind == .model || fault.kind == .workers && fault.what.hasPrefix("\(node.workers ?? 0) of")
            }
            return !isFaulty && !node.waits.contains(where: \.isForModel)
        }
        return hasTaker ? nil : first
    }
}

extension StatusReport {
    /// Datagrams that a node dropped, the most frequent reason first; nil when there are none.
    package static func droppedText(_ node: NodeStatus) -> String? { reasonText(node.droppedDatagrams) }

    /// Connections that were refused or failed, the most frequent reason first; nil when there are none.
    package static func refusedText(_ node: NodeStatus) -> String? { reasonText(node.refusedConnections) }

    private static func reasonText(_ counts: [String: UInt64]) -> String? {
        let reasons = counts.filter { $0.value > 0 }.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        if reasons.isEmpty { return nil }
        return reasons.map { "\(HumanText.count($0.value)) \(HumanText.printable($0.key))" }.joined(separator: ", ")
    }
}
