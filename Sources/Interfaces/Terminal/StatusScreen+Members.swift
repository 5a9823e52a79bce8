// The table of members: every state visible at a glance, and as many rows as a person can read.

import Reports
import Results

/// Members of a cluster as rows.
package struct MemberTable {
    let status: StatusReport

    /// Rows above which the rest is summed up.
    static let rowCount = 40
    /// Rows that are shown however small the screen is.
    private static let leastRowCount = 3
    /// Digits of an id that tell apart members of one name.
    private static let idLength = 8

    /// Seconds after which other nodes have taken over a dead node's shards: `CoordinatorTiming.replaceAfter`.
    package static let replacementSeconds: Double = 300
    /// Rows that dead nodes get when there are many.
    private static let deadRowCount: Int = 3

    /// - Parameter room: lines that there are for the table; nil: no limit but `rowCount`.
    func lines(width: Int, room: Int?, usesColor: Bool) -> [String] {
        let replaced = status.nodes.count(where: Self.isReplaced)
        guard replaced > Self.deadRowCount else {
            return lines(of: status.nodes, width: width, room: room, usesColor: usesColor)
        }
        let others = status.nodes.filter { !Self.isReplaced($0) }
        return lines(of: others, width: width, room: room.map { $0 - 1 }, usesColor: usesColor)
            + [
                "and \(HumanText.count(replaced, "dead node that was", "dead nodes that were")) "
                    + "replaced: node status --json"
            ]
    }

    private static func isReplaced(_ node: NodeStatus) -> Bool {
        node.state == .dead && node.ageSeconds ?? 0 >= replacementSeconds
    }

    private func lines(of nodes: [NodeStatus], width: Int, room: Int?, usesColor: Bool) -> [String] {
        let total = nodes.count
        var limit = Self.rowCount
        // Headings, and the line that sums up the rest.
        if let room { limit = min(limit, max(Self.leastRowCount, room - 1 - (total > room - 1 ? 1 : 0))) }
        let isCut = total > limit
        let ordered = isCut ? Self.withDeadRows(byUrgency(nodes), limit: limit) : byName(nodes)
        let shown = Array(ordered.prefix(limit))
        let table = table(of: shown, width: width)
        let rows = zip(shown, table.dropFirst()).map { node, line in
            usesColor ? StyledLine.styled(line, Self.style(node)) : line
        }
        return [table[0]] + rows + (isCut ? [Self.summary(Array(ordered.dropFirst(limit)))] : [])
    }

    // MARK: Order

    /// Present members by name, then those that died, then those that left.
    private func byName(_ nodes: [NodeStatus]) -> [NodeStatus] {
        nodes.sorted { left, right in
            (Self.departure(left), left.name, left.id) < (Self.departure(right), right.name, right.id)
        }
    }

    /// Moves a few dead nodes into the last of `limit` rows, so that live nodes do not crowd them all out.
    private static func withDeadRows(_ ordered: [NodeStatus], limit: Int) -> [NodeStatus] {
        let live = ordered.prefix { departure($0) == 0 }
        let dead = ordered.dropFirst(live.count).prefix(min(deadRowCount, limit / 3)).prefix { $0.state == .dead }
        let liveRows = limit - dead.count
        var rows = Array(live.prefix(liveRows))
        rows += dead
        rows += live.dropFirst(liveRows)
        rows += ordered.dropFirst(live.count + dead.count)
        return rows
    }

    /// Live members with a problem first, then the busiest; then the dead, and those that left.
    private func byUrgency(_ nodes: [NodeStatus]) -> [NodeStatus] {
        // The complements put the larger loads first.
        func rank(_ node: NodeStatus) -> (Int, UInt64, UInt64, String, String) {
            (Self.urgency(node), ~(node.pending ?? 0), ~(node.busy ?? 0), node.name, node.id)
        }
        return nodes.sorted { rank($0) < rank($1) }
    }

    private static func departure(_ node: NodeStatus) -> Int {
        switch node.state {
        case .dead: 1
        case .left: 2
        default: 0
        }
    }

    private static func urgency(_ node: NodeStatus) -> Int {
        switch node.state {
        case .suspect: 0
        case .draining: 3
        case .dead: 6
        case .left: 7
        default:
            if node.ledgerProblem != nil || node.health != nil || node.datagramsBlocked == true {
                2
            } else {
                node.paused == true ? 4 : 5
            }
        }
    }

    private static func style(_ node: NodeStatus) -> StyledLine.Style {
        switch node.shownState {
        case .dead: .bad
        case .suspect, .draining: .warning
        case .left, .stopped: .gone
        default:
            if node.ledgerProblem != nil || node.isPassedOver {
                .bad
            } else {
                node.datagramsBlocked == true ? .warning : .plain
            }
        }
    }

    // MARK: Columns

    private struct Column {
        let column: TextTable.Column
        /// Left out on a narrow screen, the lowest first; nil: never.
        let droppedAt: Int?
        let text: (NodeStatus) -> String
    }

    private var columns: [Column] {
        let answeredBy = status.answeredBy
        let isAlone = status.nodes.count == 1
        let twins = Dictionary(grouping: status.nodes, by: \.name).filter { $1.count > 1 }
        var columns = [
            Column(column: .text("NODE"), droppedAt: nil) { node in
                HumanText.printable(node.name)
                    // Commands take the beginning of an id for a node.
                    + (twins[node.name] == nil ? "" : " (\(node.id.prefix(Self.idLength)))")
                    + (!isAlone && node.id == answeredBy ? " *" : "")
            },
            Column(column: .text("ADDRESS"), droppedAt: 3) { HumanText.printable($0.address) },
            Column(column: .text("STATE"), droppedAt: nil) { Self.state($0) },
            Column(column: .number("BUSY"), droppedAt: nil) { node in
                HumanText.count(node.busy) + "/"
                    + HumanText.count(node.workers)
            },
            Column(column: .number("PENDING"), droppedAt: nil) { HumanText.count($0.pending) },
            Column(column: .number("DONE"), droppedAt: 5) { HumanText.count($0.done) },
            Column(column: .number("FAILED"), droppedAt: 4) { HumanText.count($0.failed) },
            Column(column: .number("JOBS/S"), droppedAt: 6) {
                HumanText.rate($0.jobsPerSecond)
            },
            Column(column: .number("AGE"), droppedAt: 2) {
                HumanText.duration($0.ageSeconds)
            },
        ]
        if status.nodes.contains(where: { $0.zone != nil }) {
            columns.append(
                Column(column: .text("ZONE"), droppedAt: 1) { HumanText.printable($0.zone ?? "–") })
        }
        columns.append(
            Column(column: .number("STARTS"), droppedAt: 0) { $0.boot?.description ?? "–" })
        if status.nodes.contains(where: { !Self.notes($0).isEmpty }) {
            columns.append(Column(column: .text("NOTES"), droppedAt: nil) { Self.notes($0) })
        }
        return columns
    }

    /// Capitals for what needs somebody: seen without colour, and found by `grep`.
    private static func state(_ node: NodeStatus) -> String {
        switch node.shownState {
        case .suspect, .dead: node.state.rawValue.uppercased()
        default: node.shownState.rawValue
        }
    }

    /// The part of the slots' time from which on waiting for images is a problem: they shall be busy for 98 % of it.
    private static let worthwhileWaiting = 0.02

    private static func notes(_ node: NodeStatus) -> String {
        var notes: [String] = []
        if node.ledgerProblem != nil { notes.append("LEDGER CANNOT BE WRITTEN") }
        if node.isPassedOver, node.ledgerProblem == nil { notes.append("PASSED OVER") }
        if node.datagramsBlocked == true { notes.append("udp blocked") }
        // Its pages cost several times as much.
        if node.engineMode?.hasPrefix("library") == true { notes.append("standard Tesseract engine") }
        if let waitingShare = node.waitingShare, waitingShare >= worthwhileWaiting {
            notes.append("\(HumanText.percent(waitingShare)) waiting for images")
        }
        let lacked = node.waits.filter { $0.kind == .language }.map { HumanText.printable($0.what) }
        if !lacked.isEmpty { notes.append("missing \(lacked.prefix(3).joined(separator: ", "))") }
        if node.paused == true { notes.append("paused") }
        if let drainDeadline = node.drainDeadline { notes.append("stops within \(HumanText.duration(drainDeadline))") }
        if let cloudNotice = node.cloudNotice { notes.append(HumanText.printable(cloudNotice)) }
        return notes.joined(separator: ", ")
    }

    /// The headings and a line for each node; columns that a narrow screen has no room for are left out.
    private func table(of nodes: [NodeStatus], width: Int) -> [String] {
        var columns = columns
        while true {
            var table = TextTable(columns.map(\.column))
            for node in nodes { table.add(columns.map { $0.text(node) }) }
            let lines = table.lines
            guard lines.contains(where: { $0.count > width }),
                let least = columns.indices.filter({ columns[$0].droppedAt != nil })
                    .min(by: { (columns[$0].droppedAt ?? 0) < (columns[$1].droppedAt ?? 0) })
            else { return lines }
            columns.remove(at: least)
        }
    }

    /// "and 23 more: 20 alive, 3 left; 46/60 busy, 1,200 pending".
    private static func summary(_ nodes: [NodeStatus]) -> String {
        let states: [NodeState] = nodes.map(\.state)
        let distinct: [NodeState] = states.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
        let counts = distinct.map { state in "\(states.count { $0 == state }) \(state.rawValue)" }.joined(
            separator: ", ")
        // What those that died or left last said is no work that is being done.
        let present = nodes.filter { departure($0) == 0 }
        let sum = { (value: (NodeStatus) -> UInt64?) in
            present.reduce(UInt64(0)) { $0.addingReportingOverflow(value($1) ?? 0).partialValue }
        }
        let isKnown = present.contains { $0.workers != nil }
        let load =
            isKnown
            ? "; \(HumanText.count(sum(\.busy)))/\(HumanText.count(sum(\.workers))) busy, "
                + "\(HumanText.count(sum(\.pending))) pending" : ""
        return "and \(nodes.count) more: \(counts)\(load)"
    }
}
