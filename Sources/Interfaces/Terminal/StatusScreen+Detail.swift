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
        var table = TextTable([.text(""), .text("")])
        func add(_ name: String, _ value: String?) {
            if let value { table.add([name, value].map(HumanText.printable)) }
        }
        let dash = "–"
        let busy = "\(HumanText.count(node.busy)) of \(HumanText.count(node.workers)) workers busy"
        let rate = HumanText.rate(node.jobsPerSecond)
        let pages = node.pagesPerSecond != nil ? ", \(HumanText.rate(node.pagesPerSecond)) pages/s" : ""
        let reused = node.reused ?? 0 > 0 ? " (\(HumanText.count(node.reused)) reused)" : ""
        add("name", node.name)
        add("id", node.id)
        add("address", node.address)
        add("state", node.state.rawValue + (node.paused == true ? ", paused" : ""))
        add("version", node.version.isEmpty ? dash : node.version)
        add("starts", node.boot?.description ?? dash)
        add("incarnation", node.incarnation?.description ?? dash)
        add("last update", HumanText.duration(node.ageSeconds) + " ago")
        add("zone", node.zone ?? dash)
        add("work", "\(busy), \(rate) jobs/s\(pages)")
        add(
            "jobs",
            "\(HumanText.count(node.pending)) pending, \(HumanText.count(node.running)) running, "
                + "\(HumanText.count(node.done)) done\(reused), \(HumanText.count(node.failed)) failed")
        add("images fetched", "\(HumanText.count(node.fetchedImages)), \(HumanText.bytes(node.fetchedBytes))")
        add("queue ETA", HumanText.duration(node.secondsToDrain))
        add("shards", "\(HumanText.count(node.shardsPrimary)) as primary, \(HumanText.count(node.shardsHeld)) held")
        add("stolen", "\(HumanText.count(node.stolenIn)) in, \(HumanText.count(node.stolenOut)) out")
        add("leases", "\(HumanText.count(node.leased)) given, \(HumanText.count(node.held)) taken")
        add("outbox", HumanText.count(node.outbox))
        add("suspicions refuted", HumanText.count(node.suspicionsRefuted))
        if node.waitingSeconds != nil { add("waiting for images", waitingText(node)) }
        add("stops within", node.drainDeadline.map { HumanText.duration($0) })
        add("reason", node.drainReason)
        add("cloud", node.cloudNotice)
        if node.stealing == false { add("stealing", "off: finishing its own queue") }
        add("ledger", node.ledgerProblem)
        add("datagrams", node.datagramsBlocked.map { $0 ? "blocked: reachable over TCP but not UDP" : "arrive" })
        add("dropped", droppedText(node))
        add("refused connections", refusedText(node))
        if node.malformedRequests ?? 0 > 0 { add("malformed requests", HumanText.count(node.malformedRequests)) }
        add("process", node.pid?.description)
        add("up", node.uptimeSeconds.map { HumanText.duration($0) })
        add("memory", node.rssBytes.map { HumanText.bytes($0) })
        add("sandbox", node.sandbox)
        add("engine", node.engineMode)
        add("library", node.engine.map { engine in node.instructionSet.map { "\(engine), \($0)" } ?? engine })
        if !node.languages.isEmpty { add("languages", node.languages.joined(separator: " ")) }
        for reader in node.readers {
            let spent = reader.spent > 0 ? ", \(HumanText.amount(reader.spent)) dollars" : ""
            let problem = reader.problem.map { "; unavailable: \($0)" } ?? ""
            add(
                "fallback engine \(reader.name)",
                "\(HumanText.count(reader.pages, "page")), \(HumanText.count(reader.running)) running\(spent)\(problem)"
            )
        }
        add("data directory", node.dataDir)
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
