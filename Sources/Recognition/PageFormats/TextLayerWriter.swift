// Writes the invisible text of a page in a PDF. Each word fills its box on the baseline of its line, and spaces stand where
// the plain text has them. The font is that of CPoppler/font.cpp: every glyph is half as wide as high, and codes are UTF-16.

import PageModel

/// Words along one baseline.
struct TextLayerWriter {
    /// Words without a space between them, with their ends along the baseline.
    private struct Run {
        var codes: [UInt16]
        var begin: Double
        var end: Double
        /// How far the middle of its first word lies below the baseline.
        let depth: Double
    }

    /// As shares of the font's size: the middle of a glyph above its baseline, its foot below that, and the gap below
    /// which extractors join words.
    private static let middleRise: Double = 0.3
    private static let descent: Double = 0.2
    private static let leastGap: Double = 0.2

    /// A point on the baseline, and the direction of writing.
    private var origin: PagePoint
    private let along: PagePoint
    private let size: Double
    private var runs: [Run] = []
    /// Whether each word stands level at its own height. Poppler breaks the large words of a sloping hand into letters.
    private var isStepped: Bool = false

    /// PDF operators in one line, in the pixels that `placement` leads to. Words that the PDF has already are left out.
    static func operators(_ page: Page, in placement: PagePlacement) -> Markup {
        var text: Markup = ""
        for paragraph in page.regions.flatMap(\.paragraphs) {
            for line in paragraph.lines {
                var writer = TextLayerWriter(line)
                // In right-to-left text, Tesseract counts the spaces on the wrong side of a word.
                for word in line.words where !word.isInPDF {
                    writer.add(word, isJoined: word.spacesBefore == 0 && !paragraph.isRightToLeft)
                }
                for part in writer.unstacked { part.write(in: placement, to: &text) }
            }
        }
        return text.bytes.isEmpty ? "" : "BT 3 Tr \(text)ET"
    }

    private init(_ line: Line) {
        if line.isVerticalScript {
            size = max(line.box.width, 1)
            origin = PagePoint(x: line.box.left + Self.descent * size, y: line.box.top)
            along = PagePoint(x: 0, y: 1)
            return
        }
        var (x, y): (Double, Double) = (line.end.x - line.start.x, line.end.y - line.start.y)
        isStepped = line.words.isMostlyHandwritten
        if isStepped { (x, y) = abs(x) >= abs(y) ? (x, 0) : (0, y) }
        let length: Double = (x * x + y * y).squareRoot()
        let thickness: Double = min(line.box.width, line.box.height)
        (origin, along) = (line.start, length > 0 ? PagePoint(x: x / length, y: y / length) : PagePoint(x: 1, y: 0))
        size = max(1, line.height > 0 && line.height < 2 * thickness ? line.height : thickness)
    }

    private mutating func add(_ word: Word, isJoined: Bool) {
        // Marks of direction have no meaning in text that stands as it is seen.
        let scalars: [Unicode.Scalar] = word.text.unicodeScalars.filter { !$0.isDirectionMark }
        let codes: [UInt16] = (word.isRightToLeft ? Self.displayed(scalars) : scalars).flatMap(\.utf16)
        guard !codes.isEmpty else { return }
        let (x, y): (Double, Double) = (word.box.middle.x - origin.x, word.box.middle.y - origin.y)
        let middle: Double = x * along.x + y * along.y
        let half: Double = (abs(along.x) >= abs(along.y) ? word.box.width : word.box.height) / 2
        guard isJoined, var run = runs.popLast() else {
            return runs.append(
                Run(codes: codes, begin: middle - half, end: middle + half, depth: y * along.x - x * along.y))
        }
        (run.codes, run.begin, run.end) = (
            run.codes + codes, min(run.begin, middle - half), max(run.end, middle + half)
        )
        runs.append(run)
    }

    /// A PDF has right-to-left words as they are seen. Numbers and Latin letters in them keep their order.
    private static func displayed(_ word: [Unicode.Scalar]) -> [Unicode.Scalar] {
        func keepsOrder(_ scalar: Unicode.Scalar) -> Bool {
            switch scalar {
            case "0"..."9", "a"..."z", "A"..."Z", "\u{660}"..."\u{669}", "\u{6F0}"..."\u{6F9}": true
            default: false
            }
        }
        return Array(word.runs { keepsOrder($0) && keepsOrder($1) }.reversed().joined())
    }

    /// With its words in order. Of two that lie one above the other, the first would be squeezed to nothing, so each of
    /// those gets a baseline of its own.
    private var unstacked: [TextLayerWriter] {
        let sorted: [Run] = runs.sorted { $0.begin < $1.begin }
        func isStackedWithNext(_ index: Int) -> Bool {
            guard !isStepped, index >= 0, index + 1 < sorted.count else { return false }
            let (run, next): (Run, Run) = (sorted[index], sorted[index + 1])
            return next.begin < run.end && 2 * abs(run.depth - next.depth) > size
        }
        var lines: [TextLayerWriter] = [self]
        lines[0].runs = []
        for (index, run) in sorted.enumerated() {
            guard isStackedWithNext(index) || isStackedWithNext(index - 1) else {
                lines[0].runs.append(run)
                continue
            }
            let drop: Double = run.depth + Self.middleRise * size
            var own: TextLayerWriter = self
            (own.origin, own.runs) = (PagePoint(x: origin.x - drop * along.y, y: origin.y + drop * along.x), [run])
            lines.append(own)
        }
        return lines
    }

    private func write(in placement: PagePlacement, to text: inout Markup) {
        guard let first = runs.first, let last = runs.last else { return }
        let middle: Double = (first.begin + last.end) / 2
        // The rows of an image count downward, and glyphs stand upward.
        let toPage = PageMap(a: along.x, b: along.y, c: along.y, d: -along.x, x: origin.x, y: origin.y)
        let size: Double = size.rounded()
        text += "\(toPage.then(placement.map(at: toPage.point(middle, 0))), decimals: 3) Tm "
        text += "/OCRLayer \(size, decimals: 0) Tf "
        var (position, rise): (Double, Double) = (0, 0)
        func show(_ codes: [UInt16], from begin: Double, to end: Double, at height: Double) {
            let (begin, natural): (Double, Double) = (begin.rounded(), size / 2 * Double(codes.count))
            let stretch: Double = (1_000 * max(end - begin, 1) / natural).rounded() / 10
            text += "\(begin - position, decimals: 0) \(height - rise, decimals: 0) Td \(stretch, decimals: 1) Tz<"
            for code in codes { text.appendInterpolation(hex: code) }
            text += ">Tj "
            (position, rise) = (begin, height)
        }
        for (index, run) in runs.enumerated() {
            let next: Double? = index + 1 < runs.count ? runs[index + 1].begin : nil
            let end: Double = max(min(run.end, next.map { $0 - Self.leastGap * size } ?? run.end), run.begin + 1)
            let height: Double = isStepped ? -(run.depth + Self.middleRise * size).rounded() : 0
            show(run.codes, from: run.begin, to: end, at: height)
            if let next { show([0x20], from: end, to: next, at: height) }
        }
    }
}
