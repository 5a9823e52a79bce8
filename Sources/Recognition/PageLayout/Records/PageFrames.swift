// The closed rectangles among the rules of a page: cards, boxes and the cells of a grid.

struct PageFrames {
    private enum Rules {
        /// Of frames around an outline.
        static let depthLimit: Int = 2
        /// In heights of a word: the radius of a rounded corner.
        static let corner: Double = 1.5
        /// In those heights, by which the parts of one vertical rule miss each other.
        static let joint: Double = 0.3
        /// In those heights, between the rules around an entry of several lines.
        static let lowestEntry: Double = 2
        /// In those heights, the most by which an underline runs past its line.
        static let overhang: Double = 1.2
    }

    /// How surely a rule divides the line above it from the one below.
    enum Division: Comparable {
        /// It may also be an underline, a blank to fill in or a background.
        case possible
        case certain
    }

    private struct Cell: Hashable {
        var box: PageBox
        /// The indices of its rules.
        var sides: Set<Int>
        let top: Int
        let bottom: Int
    }

    /// By line and word: the smallest rectangle around it. That may be one column of a ledger, or one line of a card.
    private(set) var cells: [[PageBox?]] = []
    /// By line and word: around its cell, and the others of its outline at the same height.
    private(set) var rows: [[PageBox?]] = []
    /// Around the cells with text that share vertical rules, and the frames around those.
    private(set) var outlines: [PageBox] = []

    private let horizontal: [PageInk.Rule]
    private let sides: [PageInk.Rule]
    private let height: Double

    /// - Parameter height: the usual one of a word.
    init(_ rules: PageRules, around lines: [LayoutLine], height: Double) {
        (horizontal, self.height) = (rules.horizontal, height)
        sides = Self.joined(rules.vertical, within: Rules.joint * height)
        let found: [[Cell?]] = lines.map {
            $0.words.map { cell(around: $0.box.grown(-$0.box.width / 2, -$0.box.height / 2)) }
        }
        let filled: Set<Cell> = Set(found.joined().compactMap(\.self))
        var groups: [Cell] = Self.groups(of: Array(filled))
        let rowKeys: [Cell: [Int]] = Dictionary(
            uniqueKeysWithValues: filled.map { cell in
                (cell, [groups.firstIndex { $0.sides.isSuperset(of: cell.sides) } ?? 0, cell.top, cell.bottom])
            })
        let rowBoxes: [[Int]?: PageBox] = Dictionary(filled.map { (rowKeys[$0], $0.box) }) { $0.union($1) }
        cells = found.map { $0.map { $0?.box } }
        rows = found.map { $0.map { $0.flatMap { rowBoxes[rowKeys[$0]] } } }
        let margin: Double = Rules.joint * height
        for _ in 0..<Rules.depthLimit {
            groups = Self.groups(of: groups + groups.compactMap { cell(around: $0.box.grown(margin, margin)) })
        }
        outlines = groups.map(\.box)
    }

    /// The area between the nearest horizontal rules that span a box, and lie above and below it.
    func band(around box: PageBox) -> PageBox? {
        let (x, y): (Double, Double) = box.middle
        let span: (Double, Double) = (box.left + height, box.right - height)
        guard let pair = Self.nearest(horizontal, to: y, at: x, spanning: span, beyond: 0) else { return nil }
        let (top, bottom): (PageInk.Rule, PageInk.Rule) = (horizontal[pair.0], horizontal[pair.1])
        return PageBox(
            left: max(top.begin, bottom.begin), top: top.position(at: x), right: min(top.end, bottom.end),
            bottom: bottom.position(at: x))
    }

    /// Nil unless a horizontal rule runs between two lines, is at least half as long, and is no plain underline.
    func division(between line: PageBox, and next: PageBox) -> Division? {
        let longer: PageBox = line.width > next.width ? line : next
        return horizontal.filter { rule in
            let y: Double = rule.position(at: longer.middle.x)
            return line.middle.y + line.height / 4 < y && y < next.middle.y - next.height / 4
                && rule.begin < longer.right && rule.end > longer.left && rule.end - rule.begin > longer.width / 2
        }
        .compactMap { division(by: $0, below: line) }.max()
    }

    private func division(by rule: PageInk.Rule, below line: PageBox) -> Division? {
        let (slack, reach): (Double, Double) = (Rules.joint * height, Rules.overhang * height)
        let alike: [Double] = horizontal.filter { max(abs($0.begin - rule.begin), abs($0.end - rule.end)) < slack }
            .map(\.atBegin).sorted()
        let overhangs: [Double] = [line.left - rule.begin, rule.end - line.right]
        let isClose: Bool = rule.position(at: line.middle.x) < line.bottom + slack
        if isClose, overhangs.allSatisfy({ $0 <= slack }) {
            // The rule below an entry may fit its last line too, but the nearest rule like it is several lines away.
            let nearest: Double? = alike.map { abs($0 - rule.atBegin) }.filter { $0 > slack }.min()
            return nearest ?? 0 < Rules.lowestEntry * height ? nil : .possible
        }
        // A link's underline and a blank to fill in begin or end amid their line.
        let spansLine: Bool = overhangs.allSatisfy { $0 > -reach } && (!isClose || overhangs.contains { $0 > reach })
        // No line of text fits between the rules of a background.
        let isBackground: Bool = alike.neighbours.share { slack < $1 - $0 && $1 - $0 < height } >= 0.5
        return spansLine && !isBackground ? .certain : .possible
    }

    private static func groups(of cells: [Cell]) -> [Cell] {
        cells.reduce(into: []) { groups, cell in
            let first: Int = groups.partition { !$0.sides.isDisjoint(with: cell.sides) }
            groups[first...] = [
                groups[first...].reduce(into: cell) {
                    ($0.box, $0.sides) = ($0.box.union($1.box), $0.sides.union($1.sides))
                }
            ]
        }
    }

    private static func joined(_ parts: [PageInk.Rule], within distance: Double) -> [PageInk.Rule] {
        parts.sorted { $0.begin < $1.begin }.reduce(into: []) { rules, part in
            let above: Int? = rules.lastIndex { max(part.begin - $0.end, abs(part.atBegin - $0.atEnd)) < distance }
            guard let above else { return rules.append(part) }
            if part.end > rules[above].end { (rules[above].end, rules[above].atEnd) = (part.end, part.atEnd) }
        }
    }

    /// Nil unless the nearest rules around a box meet. It is equal for all boxes within them.
    private func cell(around box: PageBox) -> Cell? {
        let ((x, y), slack): ((Double, Double), Double) = (box.middle, Rules.corner * height)
        guard let pair = Self.nearest(sides, to: x, at: y, spanning: (box.top, box.bottom), beyond: box.width / 2)
        else { return nil }
        let (left, right): (PageInk.Rule, PageInk.Rule) = (sides[pair.0], sides[pair.1])
        let width: (Double, Double) = (left.position(at: y) + slack, right.position(at: y) - slack)
        guard let (top, bottom) = Self.nearest(horizontal, to: y, at: x, spanning: width, beyond: box.height / 2)
        else { return nil }
        let upper: Double = horizontal[top].position(at: left.atBegin)
        let lower: Double = horizontal[bottom].position(at: left.atBegin)
        guard max(left.begin, right.begin) < upper + slack, min(left.end, right.end) > lower - slack else { return nil }
        return Cell(
            box: PageBox(left: left.position(at: upper), top: upper, right: right.position(at: upper), bottom: lower),
            sides: [pair.0, pair.1], top: top, bottom: bottom)
    }

    /// The index of the nearest rule on each side of a position, among those that are long enough and far enough from it.
    private static func nearest(
        _ rules: [PageInk.Rule], to position: Double, at along: Double, spanning span: (Double, Double),
        beyond distance: Double
    ) -> (Int, Int)? {
        func offset(_ index: Int) -> Double { rules[index].position(at: along) - position }
        return rules.indices.filter {
            rules[$0].begin < span.0 && rules[$0].end > span.1 && abs(offset($0)) >= distance
        }
        .sorted { offset($0) < offset($1) }.neighbours.first { offset($0) < 0 && offset($1) >= 0 }
    }
}
