// `node status` as one screen: cluster, work, batches, members.

import Reports
import Results

/// What the screen has room for.
package struct ScreenSize: Hashable, Sendable {
    /// Columns; longer rows of tables are cut, advice is wrapped.
    package var width: Int
    /// Lines; nil where the screen is not redrawn and may be as long as it likes.
    package var height: Int?

    /// False for a pipe or a file: tables are laid out for `width`, but no line is cut or wrapped.
    package var hasEdge: Bool

    package init(width: Int, height: Int? = nil, hasEdge: Bool = true) {
        self.hasEdge = hasEdge
        self.width = width
        self.height = height
    }
}

extension StatusReport {
    /// The screen. Colour only repeats what the words say.
    ///
    /// - Parameter spelled: writes the commands in a line as they have to be typed here.
    package func screen(_ size: ScreenSize, usesColor: Bool = false, spelled: (String) -> String = { $0 }) -> String {
        let edge = size.hasEdge ? size.width : Int.max
        var lines = (heading + problemLines + workLines(width: size.width)).flatMap {
            Self.wrapped(spelled($0), width: edge)
        }
        let batches = batchLines(height: size.height).map(spelled)
        if !batches.isEmpty { lines += [""] + batches }
        let drops = droppedLines + webLines + versionLines
        let last = lowConfidenceLines.flatMap { Self.wrapped(spelled($0), width: edge) }.prefix(size.height ?? .max)
        let room = size.height.map { max(0, $0 - lines.count - drops.count - last.count - 1) }
        lines += [""] + MemberTable(status: self).lines(width: size.width, room: room, usesColor: usesColor)
        lines += drops
        // On a single node, the screen shows what its workers are doing. With more, `node status NODE` does.
        if nodes.count == 1, let node = nodes.first {
            lines += machineLine(node)
            if !node.slots.isEmpty { lines += [""] + slotTable(node, width: size.width) }
        }
        if let height = size.height { lines = Array(lines.prefix(max(0, height - last.count))) }
        lines += last
        return Self.text(lines, width: edge)
    }

    /// Lines cut to a width; codes of colour take none.
    static func text(_ lines: [String], width: Int) -> String {
        lines.map { StyledLine.cut($0, width: width) }.joined(separator: "\n") + "\n"
    }

    /// Wraps a long line at spaces, and indents the continuation lines. A fix starts a line of its own.
    static func wrapped(_ line: String, width: Int) -> [String] {
        let indent = "  "
        guard line.count > width, width > 2 * indent.count else { return [line] }
        var lines: [String] = []
        for part in line.replacing(" → ", with: "\n→ ").split(separator: "\n") {
            var rest = part
            while !rest.isEmpty {
                let start = lines.isEmpty ? "" : indent
                let room = width - start.count
                let blank = rest.count > room ? rest.prefix(room + 1).lastIndex(of: " ") : nil
                let end = blank ?? rest.prefix(room).endIndex
                lines.append(start + rest[..<end])
                rest = rest[end...].drop { $0 == " " }
            }
        }
        return lines
    }

    private var heading: [String] {
        let alive = HumanText.count(cluster.nodesAlive)
        let total = HumanText.count(cluster.nodesTotal)
        var line = "\(HumanText.printable(cluster.name)): \(alive) of \(total) nodes alive"
        for state: NodeState in [.draining, .suspect, .stopped, .dead, .left] {
            let count = nodes.filter { $0.shownState == state }.count
            if count > 0, nodes.count > 1 { line += ", \(count) \(state.rawValue)" }
        }
        let passedOver = nodes.count { $0.isPassedOver }
        if passedOver > 0 { line += ", \(passedOver) passed over" }
        if let shards = cluster.shards, let replicas = cluster.replicas {
            line += ", \(HumanText.count(shards, "shard")), replication factor \(replicas)"
        }
        if let underReplicatedShards = cluster.underReplicatedShards, underReplicatedShards > 0 {
            line += ", \(HumanText.count(underReplicatedShards, "shard")) under-replicated"
        }
        return [line]
    }

    private func workLines(width: Int) -> [String] {
        let notes = [("reused", work.reused), ("damaged", work.damaged)].filter { $0.1 ?? 0 > 0 }
            .map { "\(HumanText.count($0.1)) \($0.0)" }.joined(separator: ", ")
        var line =
            "\(HumanText.count(work.pending)) pending, \(HumanText.count(work.running)) running, "
            + "\(HumanText.count(work.done)) done"
            + (notes.isEmpty ? "" : " (\(notes))")
            + ", \(HumanText.count(work.failed)) failed, "
            + "\(HumanText.count(work.cancelled)) cancelled, \(HumanText.count(work.total)) total"
        if !work.complete {
            let shards = "\(HumanText.count(work.unknownShards, "shard")) did not respond"
            line += " (\(work.unknownShards > 0 ? shards : work.completeness.problem ?? shards))"
        }
        var lines = [line] + fileLines
        // A share of an unknown total would read as progress that nobody has proven.
        if work.total > 0, work.complete || work.remaining > 0 {
            let isMoving = work.remaining > 0
            let pages = isMoving && work.pagesPerSecond != nil ? "\(HumanText.rate(work.pagesPerSecond)) pages/s  " : ""
            let bar = ProgressText.bar(
                finished: work.ended, total: work.total, width: min(40, max(0, width - 40 - pages.count)))
            let rate = HumanText.rate(work.jobsPerSecond)
            let eta = HumanText.duration(work.etaSeconds)
            lines.append(isMoving ? "\(bar)  \(pages)\(rate) jobs/s  ETA \(eta)" : bar)
        }
        if let costSoFar = work.costSoFar {
            var line = "$\(HumanText.amount(costSoFar)) so far"
            if let costPerHour = work.costPerHour { line += ", $\(HumanText.amount(costPerHour)) per hour" }
            if let costToFinish = work.costToFinish, work.remaining > 0 {
                line += ", $\(HumanText.amount(costToFinish)) to finish"
            }
            if let imagesPerDollar = work.imagesPerDollar {
                line += ", \(HumanText.count(UInt64(imagesPerDollar))) images per dollar"
            }
            lines.append(line)
        }
        lines += readerLines
        if let watches = work.watches, watches > 0 {
            lines.append("watches running: \(HumanText.count(watches)) (node watch ls)")
        }
        let members = nodes.filter { $0.state != .left }
        let paused = members.filter { $0.paused == true && $0.state != .dead }
        // A paused cluster is among the problems, with another command.
        if !paused.isEmpty, !work.clusterPaused {
            let who = members.count == 1 ? "" : " \(paused.count) of \(members.count) nodes:"
            lines.append("PAUSED:\(who) no jobs start until `node resume`")
        }
        return lines
    }

    /// "3 files in 7 jobs, 22 pages done"; nothing without jobs, or where no node counts either.
    private var fileLines: [String] {
        guard work.total > 0, work.files != nil || work.pages != nil else { return [] }
        let jobs = work.files != nil && work.files != work.total ? " in \(HumanText.count(work.total, "job"))" : ""
        let pages = HumanText.count(work.pages, "page")
        return ["\(HumanText.count(work.files, "file"))\(jobs), \(pages) done"]
    }

    /// "reader qwen: 1,204 pages, $2.41 spent": of each that has been used, summed over the nodes.
    private var readerLines: [String] {
        let readers = Dictionary(grouping: nodes.flatMap(\.readers), by: \.name)
        return readers.sorted { $0.key < $1.key }.compactMap { name, metrics in
            let pages = metrics.reduce(UInt64(0)) { $0 &+ $1.pages }
            let spent = metrics.reduce(0.0) { $0 + $1.spent }
            var parts: [String] = []
            if pages > 0 { parts.append(HumanText.count(pages, "page")) }
            if spent > 0 { parts.append("$\(HumanText.amount(spent)) spent") }
            return parts.isEmpty
                ? nil : "fallback engine \(HumanText.printable(name)): \(parts.joined(separator: ", "))"
        }
    }

    // MARK: Batches

    /// Batches that are shown beside others on a screen of a fixed height.
    private static func batchRoom(height: Int) -> Int { max(3, height / 4) }

    private func batchLines(height: Int?) -> [String] {
        guard !batches.isEmpty else { return [] }
        guard let room = height.map(Self.batchRoom), batches.count > room else {
            return Self.table(of: batches) + Self.sinkLines(of: batches)
        }
        // What still moves first.
        let moving = batches.filter { $0.remaining > 0 }
        let resting = batches.filter { $0.remaining == 0 }
        let shown = Array((moving + resting).prefix(room))
        return Self.table(of: shown) + Self.sinkLines(of: shown.filter { $0.sinkProblem != nil }) + [
            "and \(batches.count - room) more: node batches"
        ]
    }

    /// The table of batches, as `node batches` shows it too.
    package static func table(of batches: [BatchStatus]) -> [String] {
        var table = TextTable([
            .text("BATCH"), .number("PENDING"), .number("RUNNING"), .number("DONE"), .number("FAILED"),
            .number("CANCELLED"), .number("TOTAL"), .number("FILES"), .number("PAGES"),
        ])
        for batch in batches {
            let counts: [UInt64?] = [
                batch.pending, batch.running, batch.done, batch.failed, batch.cancelled, batch.total, batch.files,
                batch.pages,
            ]
            table.add([HumanText.printable(batch.label)] + counts.map { HumanText.count($0) })
        }
        return table.lines
    }

    /// An empty line, the estimated accuracy and the note about pages to review; no lines without results.
    private var lowConfidenceLines: [String] {
        let lines: [String] = [
            work.accuracy.map(LowConfidencePages.note(accuracy:)),
            LowConfidencePages.note(work.lowConfidencePages ?? 0, isComplete: work.hasAllConfidences),
            LowConfidencePages.note(otherLanguage: work.otherLanguagePages),
        ].compactMap(\.self)
        return lines.isEmpty ? [] : [""] + lines
    }

    /// Where the web page of several nodes is: at the one that answered, else at another. One alone says it with its machine.
    private var webLines: [String] {
        guard nodes.count > 1 else { return [] }
        let serving: NodeStatus? = own?.webAddress == nil ? nodes.first { $0.webAddress != nil } : own
        guard let node = serving, let address = node.webAddress else { return [] }
        let location = node.id != answeredBy ? " on \(HumanText.printable(node.name))" : ""
        return ["dashboard \(HumanText.printable(address))\(location)"]
    }

    // MARK: Datagrams

    /// "dropped: 3 wrong-key, 1 replay", a line for each node that dropped some.
    private var droppedLines: [String] {
        nodes.compactMap { node in
            Self.droppedText(node).map { text in
                let who = node.id == answeredBy ? "" : "\(HumanText.printable(node.name)) "
                return "\(who)dropped: \(text)"
            }
        }
    }
}

/// Lines with codes of colour.
enum StyledLine {
    enum Style: String {
        case plain = ""
        case bad = "\u{1B}[31m"
        case warning = "\u{1B}[33m"
        case gone = "\u{1B}[2m"
    }

    private static let reset = "\u{1B}[0m"

    static func styled(_ line: String, _ style: Style) -> String {
        style == .plain ? line : style.rawValue + line + reset
    }

    /// The first `width` columns, marked by "…" where something is missing.
    static func cut(_ line: String, width: Int) -> String {
        guard let style = [Style.bad, .warning, .gone].first(where: { line.hasPrefix($0.rawValue) }) else {
            return line.count <= width ? line : String(line.prefix(max(0, width - 1))) + "…"
        }
        return styled(cut(String(line.dropFirst(style.rawValue.count).dropLast(reset.count)), width: width), style)
    }
}
