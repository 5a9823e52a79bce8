// `node status` as one screen: cluster, work, batches, members.

import Reports
import Results
import Wire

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
        lines += [""] + MemberTable(response).lines(width: size.width, room: room, usesColor: usesColor)
        lines += drops
        // On a single node, the screen shows what its workers are doing. With more, `node status NODE` does.
        if response.nodes.count == 1, let node = response.nodes.first {
            lines += machineLine(node)
            if !node.slots.isEmpty { lines += [""] + slotTable(node, width: size.width) }
        }
        if let height = size.height { lines = Array(lines.prefix(max(0, height - last.count))) }
        lines += last
        return Self.text(lines, width: edge)
    }

    package func screen(width: Int) -> String { screen(ScreenSize(width: width)) }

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
        let cluster = response.cluster
        let alive = HumanText.count(cluster.hasNodesAlive ? cluster.nodesAlive : nil)
        let total = HumanText.count(cluster.hasNodesTotal ? cluster.nodesTotal : nil)
        var line = "\(HumanText.printable(cluster.name)): \(alive) of \(total) nodes alive"
        for state in ["draining", "suspect", "stopped", "dead", "left"] {
            let count = response.nodes.filter { $0.shownState == state }.count
            if count > 0, response.nodes.count > 1 { line += ", \(count) \(state)" }
        }
        let passedOver = response.nodes.count { $0.health.passedOver }
        if passedOver > 0 { line += ", \(passedOver) passed over" }
        if cluster.hasShards, cluster.hasReplicas {
            line += ", \(HumanText.count(cluster.shards)) shards, replication factor \(cluster.replicas)"
        }
        if cluster.hasUnderReplicatedShards, cluster.underReplicatedShards > 0 {
            line += ", \(HumanText.count(cluster.underReplicatedShards)) shards under-replicated"
        }
        return [line]
    }

    private func workLines(width: Int) -> [String] {
        let work = response.work
        func count(_ isKnown: Bool, _ value: UInt64) -> String { HumanText.count(isKnown ? value : nil) }
        let notes = [("reused", work.reused), ("damaged", work.damaged)].filter { $0.1 > 0 }
            .map { "\(HumanText.count($0.1)) \($0.0)" }.joined(separator: ", ")
        var line =
            "\(count(work.hasPending, work.pending)) pending, \(count(work.hasRunning, work.running)) running, "
            + "\(count(work.hasDone, work.done)) done"
            + (notes.isEmpty ? "" : " (\(notes))")
            + ", \(count(work.hasFailed, work.failed)) failed, "
            + "\(count(work.hasCancelled, work.cancelled)) cancelled, \(count(work.hasTotal, work.total)) total"
        if !work.complete {
            let shards = "\(work.unknownShards) shards did not respond"
            line += " (\(work.unknownShards > 0 ? shards : work.completeness.problem ?? shards))"
        }
        var lines = [line] + fileLines
        // A share of an unknown total would read as progress that nobody has proven.
        if work.hasTotal, work.total > 0, work.complete || work.pending + work.running > 0 {
            let finished = work.done + work.failed + work.cancelled
            let isMoving = work.hasPending && work.hasRunning && work.pending + work.running > 0
            let pages = isMoving && work.hasPagesPerSecond ? "\(HumanText.rate(work.pagesPerSecond)) pages/s  " : ""
            let bar = ProgressText.bar(
                finished: finished, total: work.total, width: min(40, max(0, width - 40 - pages.count)))
            let rate = HumanText.rate(work.hasJobsPerSecond ? work.jobsPerSecond : nil)
            let eta = HumanText.duration(work.hasEtaSeconds ? work.etaSeconds : nil)
            lines.append(isMoving ? "\(bar)  \(pages)\(rate) jobs/s  ETA \(eta)" : bar)
        }
        if work.hasCostSoFar {
            var line = "$\(HumanText.amount(work.costSoFar)) so far"
            if work.hasCostPerHour { line += ", $\(HumanText.amount(work.costPerHour)) per hour" }
            if work.hasCostToFinish, work.pending + work.running > 0 {
                line += ", $\(HumanText.amount(work.costToFinish)) to finish"
            }
            if work.hasImagesPerDollar {
                line += ", \(HumanText.count(UInt64(work.imagesPerDollar))) images per dollar"
            }
            lines.append(line)
        }
        lines += readerLines
        if work.hasWatches, work.watches > 0 {
            lines.append("watches running: \(HumanText.count(work.watches)) (node watch ls)")
        }
        let members = response.nodes.filter { $0.state != "left" }
        let paused = members.filter { $0.paused && $0.state != "dead" }
        // A paused cluster is among the problems, with another command.
        if !paused.isEmpty, !work.clusterPaused {
            let who = members.count == 1 ? "" : " \(paused.count) of \(members.count) nodes:"
            lines.append("PAUSED:\(who) no jobs start until `node resume`")
        }
        return lines
    }

    /// "3 files in 7 jobs, 22 pages done"; nothing without jobs, or where no node counts either.
    private var fileLines: [String] {
        let work = response.work
        guard work.total > 0, work.hasFiles || work.hasPages else { return [] }
        func counted(_ value: UInt64?, _ noun: String) -> String {
            "\(HumanText.count(value)) \(noun)\(value == 1 ? "" : "s")"
        }
        let jobs = work.hasFiles && work.files != work.total ? " in \(counted(work.total, "job"))" : ""
        let pages = counted(work.hasPages ? work.pages : nil, "page")
        return ["\(counted(work.hasFiles ? work.files : nil, "file"))\(jobs), \(pages) done"]
    }

    /// "reader qwen: 1,204 pages, $2.41 spent": of each that has been used, summed over the nodes.
    private var readerLines: [String] {
        let readers = Dictionary(grouping: response.nodes.flatMap(\.readers), by: \.name)
        return readers.sorted { $0.key < $1.key }.compactMap { name, metrics in
            let pages = metrics.reduce(UInt64(0)) { $0 &+ $1.pages }
            let spent = metrics.reduce(0.0) { $0 + $1.spent }
            var parts: [String] = []
            if pages > 0 { parts.append("\(HumanText.count(pages)) page\(pages == 1 ? "" : "s")") }
            if spent > 0 { parts.append("$\(HumanText.amount(spent)) spent") }
            return parts.isEmpty
                ? nil : "fallback engine \(HumanText.printable(name)): \(parts.joined(separator: ", "))"
        }
    }

    // MARK: Batches

    /// Batches that are shown beside others on a screen of a fixed height.
    private static func batchRoom(height: Int) -> Int { max(3, height / 4) }

    private func batchLines(height: Int?) -> [String] {
        guard !response.batches.isEmpty else { return [] }
        guard let room = height.map(Self.batchRoom), response.batches.count > room else {
            return Self.table(of: response.batches) + Self.sinkLines(of: response.batches)
        }
        // What still moves first.
        let moving = response.batches.filter { $0.pending + $0.running > 0 }
        let resting = response.batches.filter { $0.pending + $0.running == 0 }
        let shown = Array((moving + resting).prefix(room))
        return Self.table(of: shown) + Self.sinkLines(of: shown.filter { !$0.sinkTrouble.isEmpty }) + [
            "and \(response.batches.count - room) more: node batches"
        ]
    }

    /// The table of batches, as `node batches` shows it too.
    package static func table(of batches: [Ocr_V1_BatchStatus]) -> [String] {
        var table = TextTable([
            .text("BATCH"), .number("PENDING"), .number("RUNNING"), .number("DONE"), .number("FAILED"),
            .number("CANCELLED"), .number("TOTAL"), .number("FILES"), .number("PAGES"),
        ])
        for batch in batches {
            table.add([
                HumanText.printable(batch.label), HumanText.count(batch.hasPending ? batch.pending : nil),
                HumanText.count(batch.hasRunning ? batch.running : nil),
                HumanText.count(batch.hasDone ? batch.done : nil),
                HumanText.count(batch.hasFailed ? batch.failed : nil),
                HumanText.count(batch.hasCancelled ? batch.cancelled : nil),
                HumanText.count(batch.hasTotal ? batch.total : nil),
                HumanText.count(batch.hasFiles ? batch.files : nil),
                HumanText.count(batch.hasPages ? batch.pages : nil),
            ])
        }
        return table.lines
    }

    /// An empty line and the note about low-confidence pages; no lines if there are no such pages.
    private var lowConfidenceLines: [String] {
        let work = response.work
        return LowConfidencePages.note(
            work.poorPages, quality: LowConfidencePages.quality(of: response.batches),
            isComplete: work.poorPagesComplete
        ).map { ["", $0] } ?? []
    }

    /// Where the web page of several nodes is: at the one that answered, else at another. One alone says it with its machine.
    private var webLines: [String] {
        guard response.nodes.count > 1 else { return [] }
        let own = response.nodes.first { $0.id == response.answeredBy && $0.hasWebAddress }
        guard let node = own ?? response.nodes.first(where: \.hasWebAddress) else { return [] }
        let location = own == nil ? " on \(HumanText.printable(node.name))" : ""
        return ["dashboard \(HumanText.printable(node.webAddress))\(location)"]
    }

    // MARK: Datagrams

    /// "dropped: 3 wrong-key, 1 replay", a line for each node that dropped some.
    private var droppedLines: [String] {
        response.nodes.compactMap { node in
            Self.droppedText(node).map { text in
                let who = node.id == response.answeredBy ? "" : "\(HumanText.printable(node.name)) "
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
