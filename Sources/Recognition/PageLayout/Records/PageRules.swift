// The drawn lines of a page, as evidence for its records (docs/internals/workers.md#records).

/// The rules of a page, in the coordinates of its lines.
package struct PageRules {
    /// In heights of a word: the space that a vertical rule stands for, and the gaps in it that are bridged.
    private static let gutter: Double = 3
    private static let dropout: Double = 2

    let horizontal: [PageInk.Rule]
    /// In short parts, which follow their bends.
    let vertical: [PageInk.Rule]

    package init(horizontal: [PageInk.Rule] = [], vertical: [PageInk.Rule] = []) {
        (self.horizontal, self.vertical) = (horizontal, vertical)
    }

    /// Whether they can divide no rows.
    package var isEmpty: Bool { horizontal.isEmpty }

    /// The horizontal ones, mirrored as the phrases of a right-to-left page are.
    func horizontal(isRightToLeft: Bool) -> [PageInk.Rule] {
        guard isRightToLeft else { return horizontal }
        return horizontal.map { PageInk.Rule(begin: -$0.end, end: -$0.begin, atBegin: $0.atEnd, atEnd: $0.atBegin) }
    }

    /// The page with a gutter at each vertical rule, so that cells which are only a space apart form columns. Nil without
    /// a grid.
    func widening(_ lines: [LayoutLine]) -> (lines: [LayoutLine], rules: PageRules)? {
        guard !vertical.isEmpty, !isEmpty else { return nil }
        let height: Double = lines.flatMap(\.words).map(\.box.height).quantile(0.5)
        func shift(x: Double, y: Double) -> Double {
            let passed: [Double] = vertical.filter { max($0.begin - y, y - $0.end) < Self.dropout * height }
                .map(\.atBegin).filter { $0 < x }.sorted()
            return Self.gutter * height * Double(passed.runs { $1 - $0[0] < height }.count)
        }
        var wide: [LayoutLine] = lines
        for line in lines.indices {
            for (index, word) in lines[line].words.enumerated() {
                let distance: Double = shift(x: word.box.middle.x, y: word.box.middle.y)
                wide[line].words[index].box.left += distance
                wide[line].words[index].box.right += distance
            }
        }
        let rules: [PageInk.Rule] = horizontal.map {
            PageInk.Rule(
                begin: $0.begin + shift(x: $0.begin + height, y: $0.atBegin),
                end: $0.end + shift(x: $0.end - height, y: $0.atEnd), atBegin: $0.atBegin, atEnd: $0.atEnd)
        }
        return (wide, PageRules(horizontal: rules))
    }
}

extension [LayoutLine] {
    /// Whether a drawing at most sets off a running head or foot, so that it frames no record and divides no paragraph.
    package func haveInMargin(_ drawing: PageBox) -> Bool {
        let boxes: [PageBox] = map(\.words.box)
        let sides: [(Int) -> Bool] = [{ boxes[$0].middle.y < drawing.bottom }, { boxes[$0].middle.y > drawing.top }]
        return sides.contains { isBeyond in
            let own: [Int] = indices.filter(isBeyond)
            let paragraphs: Set<Int> = Set(own.map { self[$0].paragraph })
            return own.allSatisfy { self[$0].isLevel && boxes[$0].intersection(boxes[own[0]]).height > 0 }
                && own.count(where: { drawing.contains(middleOf: boxes[$0]) }) <= 1
                && own.count == count { paragraphs.contains($0.paragraph) }
        }
    }
}
