// One node in full: `node status NODE`, and what a node alone shows of itself.

import ClusterModel
import Reports
import Results

extension StatusReport {
    /// Everything that is known about each node of the report.
    ///
    /// - Parameter hasEdge: as of `ScreenSize`.
    package func detail(width: Int, hasEdge: Bool = true) -> String {
        let edge = hasEdge ? width : Int.max
        var lines: [String] = []
        for node in nodes {
            if !lines.isEmpty { lines.append("") }
            lines += Self.facts(node).flatMap { Self.wrapped($0, width: edge) }
            if !node.slots.isEmpty { lines += [""] + slotTable(node, width: width) }
        }
        return Self.text(lines, width: edge)
    }

    private static func facts(_ node: NodeStatus) -> [String] {
        let dash = "–"
        let busy = "\(HumanText.count(node.busy)) of \(HumanText.count(node.workers)) workers busy"
        let rate = HumanText.rate(node.jobsPerSecond)
        let pages = node.pagesPerSecond != nil ? ", \(HumanText.rate(node.pagesPerSecond)) pages/s" : ""
        var facts = [
            ("name", HumanText.printable(node.name)), ("id", HumanText.printable(node.id)),
            ("address", HumanText.printable(node.address)),
            ("state", node.state.rawValue + (node.paused == true ? ", paused" : "")),
            ("version", node.version.isEmpty ? dash : HumanText.printable(node.version)),
            ("starts", node.boot?.description ?? dash),
            ("incarnation", node.incarnation?.description ?? dash),
            ("last update", HumanText.duration(node.ageSeconds) + " ago"),
            ("zone", node.zone.map(HumanText.printable) ?? dash),
            ("work", "\(busy), \(rate) jobs/s\(pages)"),
            (
                "jobs",
                "\(HumanText.count(node.pending)) pending, \(HumanText.count(node.running)) running, "
                    + "\(HumanText.count(node.done)) done"
                    + (node.reused ?? 0 > 0 ? " (\(HumanText.count(node.reused)) reused)" : "")
                    + ", \(HumanText.count(node.failed)) failed"
            ),
            (
                "images fetched",
                "\(HumanText.count(node.fetchedImages)), "
                    + HumanText.bytes(node.fetchedBytes)
            ),
            ("queue ETA", HumanText.duration(node.secondsToDrain)),
            (
                "shards",
                "\(HumanText.count(node.shardsPrimary)) as primary, "
                    + "\(HumanText.count(node.shardsHeld)) held"
            ),
            ("stolen", "\(HumanText.count(node.stolenIn)) in, \(HumanText.count(node.stolenOut)) out"),
            (
                "leases",
                "\(HumanText.count(node.leased)) given, \(HumanText.count(node.held)) taken"
            ),
            ("outbox", HumanText.count(node.outbox)),
            ("suspicions refuted", HumanText.count(node.suspicionsRefuted)),
        ]
        if node.waitingSeconds != nil { facts.append(("waiting for images", waitingText(node))) }
        if let drainDeadline = node.drainDeadline { facts.append(("stops within", HumanText.duration(drainDeadline))) }
        if let drainReason = node.drainReason { facts.append(("reason", HumanText.printable(drainReason))) }
        if let cloudNotice = node.cloudNotice { facts.append(("cloud", HumanText.printable(cloudNotice))) }
        if node.stealing == false { facts.append(("stealing", "off: finishing its own queue")) }
        if let ledgerProblem = node.ledgerProblem { facts.append(("ledger", HumanText.printable(ledgerProblem))) }
        if let datagramsBlocked = node.datagramsBlocked {
            facts.append(("datagrams", datagramsBlocked ? "blocked: reachable over TCP but not UDP" : "arrive"))
        }
        if let dropped = droppedText(node) { facts.append(("dropped", dropped)) }
        if let refused = refusedText(node) { facts.append(("refused connections", refused)) }
        if let malformedRequests = node.malformedRequests, malformedRequests > 0 {
            facts.append(("malformed requests", HumanText.count(malformedRequests)))
        }
        if let pid = node.pid { facts.append(("process", String(pid))) }
        if let uptimeSeconds = node.uptimeSeconds { facts.append(("up", HumanText.duration(uptimeSeconds))) }
        if let rssBytes = node.rssBytes { facts.append(("memory", HumanText.bytes(rssBytes))) }
        if let sandbox = node.sandbox { facts.append(("sandbox", HumanText.printable(sandbox))) }
        if let engineMode = node.engineMode { facts.append(("engine", HumanText.printable(engineMode))) }
        if let engine = node.engine {
            let set = node.instructionSet.map { ", \($0)" } ?? ""
            facts.append(("library", HumanText.printable(engine + set)))
        }
        if !node.languages.isEmpty {
            facts.append(("languages", HumanText.printable(node.languages.joined(separator: " "))))
        }
        for reader in node.readers {
            let spent = reader.spent > 0 ? ", \(HumanText.amount(reader.spent)) dollars" : ""
            let problem = reader.problem.map { "; unavailable: \(HumanText.printable($0))" } ?? ""
            facts.append(
                (
                    "fallback engine \(HumanText.printable(reader.name))",
                    "\(HumanText.count(reader.pages, "page")), \(HumanText.count(reader.running)) "
                        + "running\(spent)\(problem)"
                ))
        }
        if let dataDir = node.dataDir { facts.append(("data directory", HumanText.printable(dataDir))) }
        var table = TextTable([.text(""), .text("")])
        for (name, value) in facts { table.add([name, value]) }
        return Array(table.lines.dropFirst())
    }

    /// "1.2 % of the slots' time in the last minute, 14 s since the start"; a dash for what is not known.
    private static func waitingText(_ node: NodeStatus) -> String {
        let share = HumanText.percent(node.waitingShare)
        return "\(share) of worker time in the last minute, "
            + "\(HumanText.duration(node.waitingSeconds)) since startup"
    }

    /// "memory 91 MiB, up 1 h 1 min, sandbox seccomp+landlock, engine fast (AVX2)"; empty when nothing of it is known.
    func machineLine(_ node: NodeStatus) -> [String] {
        var parts: [String] = []
        if let rssBytes = node.rssBytes { parts.append("memory \(HumanText.bytes(rssBytes))") }
        if let uptimeSeconds = node.uptimeSeconds { parts.append("up \(HumanText.duration(uptimeSeconds))") }
        if let sandbox = node.sandbox { parts.append("sandbox \(HumanText.printable(sandbox))") }
        if let engineMode = node.engineMode { parts.append("engine \(HumanText.printable(engineMode))") }
        if let waitingShare = node.waitingShare {
            parts.append("waiting for images \(HumanText.percent(waitingShare))")
        }
        let web = node.webAddress.map { ["dashboard \(HumanText.printable($0))"] } ?? []
        return (parts.isEmpty ? [] : [parts.joined(separator: ", ")]) + web
    }

    // MARK: Slots

    /// Slots that one screen has room for.
    private static let slotCount = 16

    func slotTable(_ node: NodeStatus, width: Int) -> [String] {
        var table = TextTable([
            .number("SLOT"), .text("STATE"), .number("DONE"), .number("FOR"), .text("LANGUAGE"), .text("SOURCE"),
        ])
        for slot in node.slots.prefix(Self.slotCount) {
            let source = HumanText.printable(slot.source?.text ?? "")
            table.add([
                String(slot.slot), slot.state, HumanText.count(slot.jobsDone),
                slot.runningSeconds != nil ? HumanText.duration(slot.runningSeconds) : "",
                HumanText.printable(slot.language ?? ""),
                HumanText.tail(source, width: max(20, width - 50)),
            ])
        }
        let rest = node.slots.count - Self.slotCount
        return table.lines + (rest > 0 ? ["and \(rest) more"] : [])
    }
}
