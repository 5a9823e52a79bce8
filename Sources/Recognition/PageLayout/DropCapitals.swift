// Joins a drop capital to its word, and keeps its line before those that it reaches down to. Tesseract takes that tall
// line for a block of its own, and reads it after the paragraph.

import PageModel

struct DropCapitals: LayoutStage {
    private enum Limits {
        /// Times the height of the usual word in its line. A capital among short letters is one and a half times as high.
        static let leastHeight: Double = 2
        /// Drop capitals on a page. Each costs a search through all lines.
        static let count: Int = 100
    }

    /// Where a line is, as indices of regions, paragraphs and lines.
    private typealias Position = (region: Int, paragraph: Int, line: Int)

    func apply(to page: inout Page, _ context: LayoutContext) {
        for line in page.lines.filter({ beginsWithDropCapital($0, context.frame) }).prefix(Limits.count) {
            guard let own = position(in: page, where: { $0 == line }) else { continue }
            let next: Position? = position(in: page) { standsBeside($0, capitalOf: line, context.frame) }
            let target: Position = next.map { $0 < own ? $0 : own } ?? own
            page.regions[own.region].paragraphs[own.paragraph].lines.remove(at: own.line)
            page.regions[target.region].paragraphs[target.paragraph].lines.insert(joined(line), at: target.line)
        }
        page.replaceLines { $0 }
    }

    private func beginsWithDropCapital(_ line: Line, _ frame: TextFrame) -> Bool {
        guard line.words.count > 1, line.words[0].text.count == 1, line.words[0].text.first?.isUppercase == true else {
            return false
        }
        let (capital, next): (PageBox, PageBox) = (frame.box(line.words[0].box), frame.box(line.words[1].box))
        let usual: Double = line.words.dropFirst().map { frame.box($0.box).height }.median
        return capital.height >= Limits.leastHeight * usual && capital.bottom > next.bottom + usual / 2
    }

    private func standsBeside(_ other: Line, capitalOf line: Line, _ frame: TextFrame) -> Bool {
        let (capital, next): (PageBox, PageBox) = (frame.box(line.words[0].box), frame.box(line.words[1].box))
        let first: PageBox = frame.box(other.words[0].box)
        return first.middle.y > next.bottom && first.middle.y < capital.bottom
            && abs(first.left - next.left) < capital.width
    }

    private func position(in page: Page, where test: (Line) -> Bool) -> Position? {
        for (index, region) in page.regions.enumerated() where region.kind == .text {
            for (number, paragraph) in region.paragraphs.enumerated() {
                if let line = paragraph.lines.firstIndex(where: test) { return (index, number, line) }
            }
        }
        return nil
    }

    private func joined(_ line: Line) -> Line {
        guard line.words[1].text.first?.isLowercase == true else { return line }
        var line: Line = line
        let capital: Word = line.words.removeFirst()
        (line.words[0].text, line.words[0].box) = (
            capital.text + line.words[0].text, capital.box.union(line.words[0].box)
        )
        line.words[0].confidence = min(capital.confidence, line.words[0].confidence)
        return line
    }
}
