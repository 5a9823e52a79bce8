// Pages of letter boxes whose reading order is known.

import ClusterModel
import PageLayout
import PageModel

struct DrawnPage {
    enum Kind: CaseIterable { case prose, list }

    /// A line, with the band and the column in which it was set.
    struct Line {
        var words: [PageBox]
        var band: Int
        var column: Int
    }

    static let size = 20.0
    static let pitch = 32.0

    var random: SeededGenerator
    var ink = PageInk(size: size, pieces: [])
    /// Band by band, column by column from the left.
    var lines: [Line] = []
    var y = 100.0
    private var band = 0

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// Sets letters from `left` to `right`, with spaces between words.
    mutating func words(from left: Double, to right: Double, y: Double, scale: Double = 1) -> [PageBox] {
        var (words, x) = ([PageBox](), left)
        while right - x > 8 * scale {
            let wanted = x + scale * Double.random(in: 30...110, using: &random)
            let end = right - wanted < 40 * scale ? right : wanted
            let count = max(Int((end - x) / (13 * scale)), 1)
            for index in 0..<count {
                let start = x + (end - x) * Double(index) / Double(count)
                let height = scale * (Bool.random(using: &random) ? Self.size : 14)
                ink.pieces.append(
                    PageBox(left: start, top: y - height, right: start + (end - x) / Double(count) - 2, bottom: y))
            }
            words.append(PageBox(left: x, top: y - scale * Self.size, right: end, bottom: y))
            x = end + scale * Double.random(in: 7...11, using: &random)
        }
        return words
    }

    mutating func heading(width: Double) {
        y += 2 * Self.pitch
        let words = words(from: 100, to: 100 + width, y: y, scale: 1.8)
        lines.append(Line(words: words, band: band, column: 0))
        band += 1
        y += 2 * Self.pitch
    }

    mutating func rule(width: Double) {
        ink.horizontalRules.append(PageInk.Rule(begin: 100, end: 100 + width, atBegin: y, atEnd: y))
        y += 1.5 * Self.pitch
    }

    mutating func columns(_ widths: [Double], gutter: Double, isRuled: Bool, kind: Kind, lineCount: Int) {
        var left = 100.0
        for (column, width) in widths.enumerated() {
            for row in 0..<lineCount {
                let isShort = kind == .list || Int.random(in: 0..<7, using: &random) == 0
                let length = isShort ? width * Double.random(in: 0.6...1, using: &random) : width
                let words = words(from: left, to: left + length, y: y + Double(row) * Self.pitch)
                lines.append(Line(words: words, band: band, column: column))
            }
            if isRuled, column > 0 { verticalRule(at: left - gutter / 2, lineCount: lineCount) }
            left += width + gutter
        }
        band += 1
        y += Double(lineCount) * Self.pitch
    }

    /// Rows of cells that fill half or more of their columns.
    mutating func table(_ widths: [Double], gap: Double, isRuled: Bool, rowCount: Int) {
        var left = 100.0
        for (column, width) in widths.enumerated() {
            for row in 0..<rowCount {
                let length = width * Double.random(in: 0.5...1, using: &random)
                _ = words(from: left, to: left + length, y: y + Double(row) * Self.pitch)
            }
            if isRuled, column > 0 { verticalRule(at: left - gap / 2, lineCount: rowCount) }
            left += width + gap
        }
        y += Double(rowCount) * Self.pitch
    }

    private mutating func verticalRule(at x: Double, lineCount: Int) {
        let end = y + Double(lineCount - 1) * Self.pitch
        ink.verticalRules.append(PageInk.Rule(begin: y - Self.size, end: end, atBegin: x, atEnd: x))
    }

    /// One to three bands of two to five columns, with headings or rules between them. Prose has unequal columns.
    static func newspaper(seed: UInt64) -> DrawnPage {
        var page = DrawnPage(seed: seed)
        let width = 2_200.0
        for band in 0..<Int.random(in: 1...3, using: &page.random) {
            if band > 0, Bool.random(using: &page.random) {
                page.rule(width: width)
            } else {
                page.heading(width: width)
            }
            let kind = Kind.allCases.randomElement(using: &page.random) ?? .prose
            let isRuled = Bool.random(using: &page.random)
            let gutter = Double.random(in: isRuled ? 12...40 : 30...80, using: &page.random)
            let shares = (0..<Int.random(in: 2...5, using: &page.random)).map { _ in
                kind == .prose ? Double.random(in: 1...1.6, using: &page.random) : 1
            }
            let unit = (width - gutter * Double(shares.count - 1)) / shares.reduce(0, +)
            page.columns(
                shares.map { $0 * unit }, gutter: gutter, isRuled: isRuled, kind: kind,
                lineCount: Int.random(in: 14...40, using: &page.random))
        }
        return page
    }

    /// As a reader that sees no gutter gives them: each row of a band is one line.
    var rowsAcross: [[PageBox]] {
        Dictionary(grouping: lines) { $0.words[0].bottom }.sorted { $0.key < $1.key }.map { $0.value.flatMap(\.words) }
    }
}

extension PagePoint {
    static let level = PagePoint(x: 1, y: 0)
}

extension Line {
    init(_ boxes: [PageBox], text: String = "word", isRightToLeft: Bool = false) {
        let box = boxes.reduce(boxes[0]) { $0.union($1) }
        let words = boxes.map {
            var word = Word(text: text, box: $0, source: .tesseract)
            word.isRightToLeft = isRightToLeft
            return word
        }
        self.init(
            words: words, box: box, start: PagePoint(x: box.left, y: box.bottom),
            end: PagePoint(x: box.right, y: box.bottom), height: box.height)
    }
}

extension [[PageBox]] {
    var page: Page { Page(map { Line($0) }) }

    func ordered(by regions: PageRegions, isRightToLeft: Bool = false) -> [[PageBox]] {
        let page = Page(map { Line($0, isRightToLeft: isRightToLeft) })
        return PageLayout.arrange(scan: page, columns: regions, level: .level).lines.map { $0.words.map(\.box) }
    }
}
