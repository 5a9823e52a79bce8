// What a reading of a scan says about its columns. That decides which of them are read again.

import PageModel

extension PageRegions {
    /// The regions that are to be read again alone, because several of their lines run on across a gutter.
    ///
    /// - Parameter level: the direction of the page's lines.
    package func crossed(in page: Page, level: PagePoint) -> [Int] {
        let frame = TextFrame(along: level)
        var crossings = [Int](repeating: 0, count: count)
        let lines: [Line] = page.regions.filter { $0.kind != .table }.flatMap { $0.paragraphs.flatMap(\.lines) }
        for line in lines where line.isLevel {
            let y: Double = line.middleHeight(in: frame)
            // The remains of a rule are read as one sign.
            let touched: Set<Int> = Set(
                line.words.filter { $0.characterCount > 1 }.map { frame.box($0.box) }.flatMap { box in
                    let inset: Double = min(box.height, box.width / 2)
                    return [region(x: box.left + inset, y: y), region(x: box.right - inset, y: y)]
                })
            for region in touched where touched.count > 1 { crossings[region] += 1 }
        }
        return crossings.indices.filter { crossings[$0] >= Phrase.leastRows }
    }

    func region(of line: Line, _ frame: TextFrame) -> Int {
        let level: TextFrame = frame.unmirrored
        return region(x: level.box(around: line.words).middle.x, y: line.middleHeight(in: level))
    }
}

extension Line {
    /// Where most of its words have their middle.
    func middleHeight(in frame: TextFrame) -> Double { words.map { frame.box($0.box).middle.y }.median }
}
