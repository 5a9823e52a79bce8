// Coordinates in which text is level and runs to the right, so that no stage needs to know its angle or its script.

import PageModel

/// A rotation of the page around its origin, mirrored for right-to-left text.
struct TextFrame {
    private enum Limits {
        /// The cosine of 3°. The lines of an OCR layer follow a scan, and differ by less.
        static let sameDirection: Double = 0.9986
    }

    /// The direction of the baselines on the page, of length 1.
    let along: PagePoint
    let isMirrored: Bool

    /// - Parameter along: of any length. Without one, the text is level.
    init(along: PagePoint, isMirrored: Bool = false) {
        let length: Double = along.dot(along).squareRoot()
        self.along = length > 0 ? PagePoint(x: along.x / length, y: along.y / length) : PagePoint(x: 1, y: 0)
        self.isMirrored = isMirrored
    }

    /// The lines of each direction in their given order, beginning with the direction that has the most words.
    static func directions(of lines: [Line]) -> [(frame: TextFrame, lines: [Line])] {
        var groups: [(first: PagePoint, sum: PagePoint, wordCount: Int, lines: [Line])] = []
        for line in lines where !line.words.isEmpty {
            let (own, weight): (PagePoint, Double) = (line.direction, Double(line.words.count))
            let index: Int = groups.firstIndex { $0.first.dot(own) >= Limits.sameDirection } ?? groups.count
            if index == groups.count { groups.append((own, PagePoint(x: 0, y: 0), 0, [])) }
            groups[index].sum.x += weight * own.x
            groups[index].sum.y += weight * own.y
            groups[index].wordCount += line.words.count
            groups[index].lines.append(line)
        }
        if let main = groups.indices.max(by: { groups[$0].wordCount < groups[$1].wordCount }) {
            groups.insert(groups.remove(at: main), at: 0)
        }
        return groups.map { (TextFrame(along: $0.sum, isMirrored: $0.lines.areRightToLeft), $0.lines) }
    }

    /// The same without the mirror.
    var unmirrored: TextFrame { TextFrame(along: along) }

    func point(_ point: PagePoint) -> PagePoint {
        PagePoint(x: (isMirrored ? -1 : 1) * along.dot(point), y: along.x * point.y - along.y * point.x)
    }

    /// The smallest box around one of the page.
    func box(_ box: PageBox) -> PageBox {
        let middle: PagePoint = point(PagePoint(x: box.middle.x, y: box.middle.y))
        let (cosine, sine): (Double, Double) = (abs(along.x), abs(along.y))
        return PageBox(left: middle.x, top: middle.y, right: middle.x, bottom: middle.y)
            .grown((cosine * box.width + sine * box.height) / 2, (sine * box.width + cosine * box.height) / 2)
    }

    /// - Parameter words: at least one.
    func box(around words: [Word]) -> PageBox { words.reduce(box(words[0].box)) { $0.union(box($1.box)) } }
}

extension PagePoint {
    func dot(_ other: PagePoint) -> Double { x * other.x + y * other.y }
}

extension Line {
    /// Of its baseline, of length 1: to the right of upright letters, whatever the script, or down a vertical line.
    var direction: PagePoint {
        let axes: [(x: Double, y: Double)] = [(1, 0), (0, 1), (-1, 0), (0, -1)]
        let (x, y): (Double, Double) = axes[(quarterTurns + (isVerticalScript && quarterTurns == 0 ? 1 : 0)) & 3]
        let (axis, own) = (PagePoint(x: x, y: y), PagePoint(x: end.x - start.x, y: end.y - start.y))
        guard case let sign = own.dot(axis), sign != 0, sign.isFinite else { return axis }
        return TextFrame(along: sign > 0 ? own : PagePoint(x: -own.x, y: -own.y)).along
    }
}

extension [Line] {
    /// Whether most of their words are.
    var areRightToLeft: Bool {
        // Numbers and signs run in neither direction.
        reduce(0) { balance, line in
            line.words.reduce(balance) { $0 + ($1.isRightToLeft ? 1 : $1.beginsWithLetter ? -1 : 0) }
        } > 0
    }
}
