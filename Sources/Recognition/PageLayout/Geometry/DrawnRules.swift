// The lines that a PDF draws, joined from the pieces in which it draws them.

import PageModel

/// The horizontal and vertical rules of a page, in a `TextFrame`.
struct DrawnRules {
    /// Pixels at 300 dpi: two points. Pieces that miss each other by less are one rule, as are the lines of a double one.
    static let tolerance: Double = 8

    /// From top to bottom.
    private(set) var horizontal: [PageBox] = []
    /// From left to right.
    private(set) var vertical: [PageBox] = []

    init() {}

    /// - Parameter boxes: on the page. They mean nothing to slanted text.
    init(_ boxes: [PageBox], in frame: TextFrame) {
        guard min(abs(frame.along.x), abs(frame.along.y)) < 1 / 100 else { return }
        let levelled: [PageBox] = boxes.map(frame.box)
        horizontal = Self.joined(levelled.filter { $0.width > $0.height })
        vertical = Self.joined(levelled.filter { $0.width < $0.height }.map(\.transposed)).map(\.transposed)
    }

    private static func joined(_ pieces: [PageBox]) -> [PageBox] {
        let levels: [[PageBox]] = pieces.sorted { $0.middle.y < $1.middle.y }
            .groups { $1.middle.y - $0[0].middle.y < tolerance }
        return levels.flatMap { level in
            level.overlapping(from: \.left, to: { $0.right + tolerance }).map { pieces in
                let (y, right): (Double, Double) = (level[0].middle.y, pieces.map(\.right).max() ?? 0)
                return PageBox(left: pieces[0].left, top: y, right: right, bottom: y)
            }
        }
    }

    /// Whether a vertical rule crosses the height `y` between two positions.
    func divide(_ left: Double, from right: Double, at y: Double) -> Bool {
        vertical[vertical.partitionPoint { $0.left >= left }...].prefix { $0.left <= right }
            .contains { $0.top < y && y < $0.bottom }
    }
}

extension PageBox {
    /// With its axes exchanged.
    var transposed: PageBox { PageBox(left: top, top: left, right: bottom, bottom: right) }
}
