// What a reading of a scan says about its columns, and about another reading. These decide on further passes.

import PageModel

private enum Limits {
    /// Lines, and their share of a region's. With fewer that cross a gutter, they are only cut.
    static let leastCrossings: Int = 3
    static let crossingShare: Double = 0.1
    /// The confidence, 0...100, from which a word is more often right than wrong.
    static let legibleConfidence: Float = 60
}

extension PageRegions {
    /// The regions that are to be read again alone, because many of their lines run on across a gutter.
    ///
    /// - Parameter level: the direction of the page's lines.
    package func crossed(in page: Page, level: PagePoint) -> [Int] {
        let frame = TextFrame(along: level)
        var (crossings, totals) = ([Int](repeating: 0, count: count), [Int](repeating: 0, count: count))
        let lines: [Line] = page.regions.filter { $0.kind != .table }.flatMap { $0.paragraphs.flatMap(\.lines) }
        for line in lines where line.isLevel {
            let y: Double = line.middleHeight(in: frame)
            let touched: Set<Int> = Set(
                line.words.filter(\.isSubstantial).map { frame.box($0.box) }.flatMap { box in
                    let inset: Double = min(box.height, box.width / 2)
                    return [region(x: box.left + inset, y: y), region(x: box.right - inset, y: y)]
                })
            for region in touched {
                totals[region] += 1
                crossings[region] += touched.count > 1 ? 1 : 0
            }
        }
        return crossings.indices.filter {
            Double(crossings[$0]) >= max(Double(Limits.leastCrossings), Limits.crossingShare * Double(totals[$0]))
        }
    }

    func region(of line: Line, _ frame: TextFrame) -> Int {
        let level: TextFrame = frame.unmirrored
        return region(x: level.box(around: line.words).middle.x, y: line.middleHeight(in: level))
    }
}

extension Page {
    /// Whether it has as many legible characters as another reading of the same page, and a table if that has one.
    package func losesNothing(of other: Page) -> Bool {
        legibleCount >= other.legibleCount && (hasTable || !other.hasTable)
    }

    private var hasTable: Bool { regions.contains { $0.kind == .table } }

    private var legibleCount: Int {
        words.filter { $0.confidence >= Limits.legibleConfidence }.reduce(0) { $0 + $1.text.count }
    }
}

extension Line {
    /// Where most of its words have their middle.
    func middleHeight(in frame: TextFrame) -> Double { words.map { frame.box($0.box).middle.y }.median }
}

extension Word {
    /// Whether it has several letters or digits. The remains of a rule are read as one sign.
    var isSubstantial: Bool { characterCount > 1 }
}
