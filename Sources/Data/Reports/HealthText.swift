// How an unhealthy node is described: in `status`, `wait`, `doctor`, the log and the dashboard.

import ClusterModel
import Results

extension StatusProblem {
    /// The node, its symptom and what to check; nil for a healthy node.
    package init?(health node: NodeStatus) {
        guard let health = node.health, node.isPresent else { return nil }
        let name = HumanText.printable(node.name)
        let peers = health.silentPeers.map { HumanText.printable($0) }
        let rest = health.silentCount - peers.count
        let listed = peers.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
        let network =
            "allow TCP to \(HumanText.printable(node.address)) and from it to its peers; "
            + "check firewalls, the advertised address and the MTU"
        let symptom: String
        let check: String
        switch health.symptom {
        case .unwritableLedger:
            (symptom, check) = ("cannot write its ledger", "free up disk space there")
        case .stalledLedger:
            (symptom, check) = (
                "has a ledger commit that does not finish", "check the disk of its data directory (`dmesg`, `iostat`)"
            )
        case .failingWorkers:
            (symptom, check) = ("cannot start any worker", "run `node doctor` there and read its log")
        case .brokenLinks:
            let whom = health.cutOff ? "any node" : listed
            (symptom, check) = ("gossips over UDP but cannot exchange messages with \(whom) over TCP", network)
        case nil where !health.passedOver && !peers.isEmpty:
            self.init(
                text: "\(name) gets no response from \(listed) over TCP",
                fix: "check the load and the disks of these nodes, and firewalls and the MTU between them",
                nodes: [name] + peers)
            return
        case .unknown, nil:
            (symptom, check) = ("reports that it cannot serve", "run `node doctor` there, and check its disk space")
        }
        self.init(
            text: "\(name) \(symptom)" + (health.passedOver ? ": it is passed over, and other nodes do its work" : ""),
            fix: check + (health.passedOver ? "; it returns automatically" : ""), nodes: [name])
    }

    /// The problem and its fix as one sentence, for logs and progress messages.
    package var sentence: String { "\(text) → \(fix)" }
}

extension NodeStatus {
    /// The `health` object of `status --json`; null for a healthy node.
    var healthJSON: JSONValue {
        guard let health else { return .null }
        return .object([
            ("passed_over", .bool(health.passedOver)), ("symptom", JSONValue(health.symptom?.name)),
            ("silent_peers", .array(health.silentPeers.map { .text($0) })),
        ])
    }
}
