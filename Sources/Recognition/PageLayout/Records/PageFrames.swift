// The closed rectangles among the rules of a page: cards, boxes and the cells of a grid.

struct PageFrames {
    /// In heights of a word.
    private enum Rules {
        /// The radius of a rounded corner.
        static let corner: Double = 1.5
        /// By which the parts of one vertical rule miss each other.
        static let joint: Double = 0.3
    }

    private struct Cell: Hashable {
        let box: PageBox
        /// The indices of its vertical rules.
        let sides: Set<Int>
    }

    /// By line and word: the smallest rectangle around it. That may be one column of a ledger, or one line of a card.
    private(set) var cells: [[PageBox?]] = []
    /// By line and word: around its cell, and the other cells with text that share its vertical rules.
    private(set) var outlines: [[PageBox?]] = []

    private let horizontal: [PageInk.Rule]
    private let sides: [PageInk.Rule]
    private let slack: Double

    /// - Parameter height: the usual one of a word.
    init(_ rules: PageRules, around lines: [LayoutLine], height: Double) {
        (horizontal, slack) = (rules.horizontal, Rules.corner * height)
        sides = Self.joined(rules.vertical, within: Rules.joint * height)
        let found: [[Cell?]] = lines.map { $0.words.map { cell(around: $0.box) } }
        var groups: [Cell] = []
        for cell in Set(found.joined().compactMap(\.self)) {
            let first: Int = groups.partition { !$0.sides.isDisjoint(with: cell.sides) }
            groups[first...] = [
                groups[first...].reduce(cell) { Cell(box: $0.box.union($1.box), sides: $0.sides.union($1.sides)) }
            ]
        }
        cells = found.map { $0.map { $0?.box } }
        outlines = found.map { line in
            line.map { $0.flatMap { cell in groups.first { !$0.sides.isDisjoint(with: cell.sides) }?.box } }
        }
    }

    private static func joined(_ parts: [PageInk.Rule], within distance: Double) -> [PageInk.Rule] {
        parts.sorted { $0.begin < $1.begin }.reduce(into: []) { rules, part in
            let above: Int? = rules.lastIndex { max(part.begin - $0.end, abs(part.atBegin - $0.atEnd)) < distance }
            guard let above else { return rules.append(part) }
            if part.end > rules[above].end { (rules[above].end, rules[above].atEnd) = (part.end, part.atEnd) }
        }
    }

    /// Nil unless the nearest rules around the middle of a word meet. It is equal for all words within them.
    private func cell(around word: PageBox) -> Cell? {
        let (x, y): (Double, Double) = word.middle
        guard let pair = Self.nearest(sides, to: x, at: y, where: { $0.begin < y && $0.end > y }) else { return nil }
        let (left, right): (PageInk.Rule, PageInk.Rule) = (sides[pair.0], sides[pair.1])
        let (begin, end): (Double, Double) = (left.position(at: y) + slack, right.position(at: y) - slack)
        guard let (top, bottom) = Self.nearest(horizontal, to: y, at: x, where: { $0.begin < begin && $0.end > end })
        else { return nil }
        let upper: Double = horizontal[top].position(at: left.atBegin)
        let lower: Double = horizontal[bottom].position(at: left.atBegin)
        guard max(left.begin, right.begin) < upper + slack, min(left.end, right.end) > lower - slack else { return nil }
        return Cell(
            box: PageBox(left: left.position(at: upper), top: upper, right: right.position(at: upper), bottom: lower),
            sides: [pair.0, pair.1])
    }

    /// The index of the nearest rule on each side of a position, among those that pass a test.
    private static func nearest(
        _ rules: [PageInk.Rule], to position: Double, at along: Double, where test: (PageInk.Rule) -> Bool
    ) -> (Int, Int)? {
        func offset(_ index: Int) -> Double { rules[index].position(at: along) - position }
        return rules.indices.filter { test(rules[$0]) }.sorted { offset($0) < offset($1) }.neighbours.first {
            offset($0) < 0 && offset($1) >= 0
        }
    }
}
