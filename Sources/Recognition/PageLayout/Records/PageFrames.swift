// The closed rectangles among the rules of a page: cards, boxes and the cells of a grid.

struct PageFrames {
    /// In heights of a word.
    private enum Rules {
        /// The radius of a rounded corner.
        static let corner: Double = 1.5
        /// By which the parts of one vertical rule miss each other.
        static let joint: Double = 0.3
    }

    private let horizontal: [PageInk.Rule]
    private var sides: [PageInk.Rule] = []
    private let slack: Double

    /// - Parameter height: the usual one of a word.
    init(_ rules: PageRules, height: Double) {
        (horizontal, slack) = (rules.horizontal, Rules.corner * height)
        for part in rules.vertical.sorted(by: { $0.begin < $1.begin }) {
            let above: Int? = sides.lastIndex {
                max(part.begin - $0.end, abs(part.atBegin - $0.atEnd)) < Rules.joint * height
            }
            guard let above else {
                sides.append(part)
                continue
            }
            if part.end > sides[above].end { (sides[above].end, sides[above].atEnd) = (part.end, part.atEnd) }
        }
    }

    /// The smallest one around the middle of a box, if its sides meet. It is equal for all boxes within it.
    func frame(around box: PageBox) -> PageBox? {
        let (x, y): (Double, Double) = box.middle
        guard let (left, right) = Self.pair(of: sides.filter { $0.begin < y && $0.end > y }, around: x, at: y) else {
            return nil
        }
        let (begin, end): (Double, Double) = (left.position(at: y), right.position(at: y))
        let across: [PageInk.Rule] = horizontal.filter { $0.begin < begin + slack && $0.end > end - slack }
        guard let (top, bottom) = Self.pair(of: across, around: y, at: x) else { return nil }
        let (upper, lower): (Double, Double) = (top.position(at: left.atBegin), bottom.position(at: left.atBegin))
        guard max(left.begin, right.begin) < upper + slack, min(left.end, right.end) > lower - slack else { return nil }
        return PageBox(left: left.position(at: upper), top: upper, right: right.position(at: upper), bottom: lower)
    }

    /// The nearest rule on each side of a position.
    private static func pair(of rules: [PageInk.Rule], around position: Double, at along: Double)
        -> (PageInk.Rule, PageInk.Rule)?
    {
        rules.sorted { $0.position(at: along) < $1.position(at: along) }.neighbours.first {
            $0.position(at: along) < position && $1.position(at: along) >= position
        }
    }
}
