// A page's text with the size and position of its lines.
//
// Invariant: words, order, paragraphs and tables come from the text alone. hOCR only adds measurements to the lines that it
// spells alike, so it can neither lose nor add a word.

import ClusterModel
import SystemSupport

/// A line of text, or a whole table.
struct PrintedLine {
    /// Without white space at its ends; empty for a table.
    var text: String = ""
    var beginsParagraph: Bool = true
    var table: PageTable?
    /// Nil without hOCR, and for a line that runs across the others.
    var shape: LineShape?

    var beginsInLowerCase: Bool { text.unicodeScalars.first?.properties.isLowercase == true }
    var letterCount: Int { text.unicodeScalars.count(where: \.properties.isAlphabetic) }
}

/// A box in the pixels of the upright page. Its origin is arbitrary.
struct UprightBox {
    private(set) var left: Double = 0
    private(set) var top: Double = 0
    private(set) var right: Double = 0
    private(set) var bottom: Double = 0

    init(_ title: HOCRPage.Title, quarterTurns: Int) {
        guard case let sides = title["bbox"], sides.count == 4 else { return }
        (left, top, right, bottom) = (sides[0], sides[1], sides[2], sides[3])
        for _ in 0..<quarterTurns { (left, top, right, bottom) = (-bottom, left, -top, right) }
    }

    var width: Double { right - left }
    var height: Double { bottom - top }

    /// The horizontal distance; negative if one is above the other.
    func gap(to other: UprightBox) -> Double { max(left, other.left) - min(right, other.right) }
}

/// The measurements of a line.
struct LineShape {
    let box: UprightBox
    let words: [UprightBox]
    /// From the descenders to the ascenders.
    let size: Double
    /// The mean width of a character.
    let advance: Double
    let characterCount: Int
    let confidence: Double
    /// At the start of the line; nil if hOCR gives an angle instead.
    let baseline: Double?

    /// Whether this is a PDF's own text, whose size is exact.
    var isTypeset: Bool { confidence == 100 }
    var gaps: [Double] { zip(words, words.dropFirst()).map { $0.gap(to: $1) } }

    init(_ line: HOCRPage.Line, quarterTurns: Int) {
        box = UprightBox(line.title, quarterTurns: quarterTurns)
        baseline = line.title["baseline"].last.map { [box] in box.bottom + $0 }
        words = line.words.map { UprightBox($0.title, quarterTurns: quarterTurns) }
        characterCount = line.words.reduce(0) { $0 + $1.text.unicodeScalars.count }
        advance = words.reduce(0) { $0 + $1.width } / Double(characterCount)
        confidence = line.words.reduce(0) { $0 + ($1.title["x_wconf"].first ?? 0) } / Double(words.count)
        // The height of a typeset line includes its superscripts and drop capitals.
        let typesetSize: Double = words.map(\.height).sorted()[(words.count - 1) / 2]
        size = max(0, confidence == 100 ? typesetSize : line.title["x_size"].first ?? box.height)
    }
}

/// The lines of a page in reading order.
struct PrintedPage {
    /// In its document, from 1.
    let number: Int
    private(set) var lines: [PrintedLine] = []
    /// Nil without hOCR.
    private(set) var box: UprightBox?
    /// Of all upright lines, including those in tables.
    private(set) var shapes: [LineShape] = []

    init(number: Int, text: String, hocr: HOCRPage?) {
        self.number = number
        var measured: [[UInt8]: ArraySlice<LineShape?>] = [:]
        if let hocr {
            let turns: [Int] = hocr.lines.map { Int((($0.title["textangle"].first ?? 0) / 90).rounded()) & 3 }
            let usual: Int = (0..<4).max { one, other in turns.count { $0 == one } < turns.count { $0 == other } } ?? 0
            box = UprightBox(hocr.title, quarterTurns: usual)
            for (line, turn) in zip(hocr.lines, turns) {
                let shape: LineShape? = turn == usual ? LineShape(line, quarterTurns: usual) : nil
                measured[line.words.flatMap(\.text.utf8).filter { $0 > 0x20 }, default: []].append(shape)
                if let shape { shapes.append(shape) }
            }
        }
        func takeShape(of text: String) -> LineShape? {
            measured.isEmpty ? nil : measured[text.utf8.filter { $0 > 0x20 }]?.popFirst() ?? nil
        }
        var tables: ArraySlice<PageTable> = PageTable.all(in: text)[...]
        var rest = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false)[...]
        var beginsParagraph: Bool = true
        while !rest.isEmpty {
            if tables.first?.firstLine == rest.startIndex, let table = tables.popFirst() {
                for cell in table.rows.joined() { _ = takeShape(of: cell) }
                lines.append(PrintedLine(table: table))
                (rest, beginsParagraph) = (rest.dropFirst(table.rows.count), true)
                continue
            }
            var line: Substring.UnicodeScalarView = rest.removeFirst().drop(while: \.properties.isWhitespace)
            while line.last?.properties.isWhitespace == true { line = line.dropLast() }
            if case let text = String(line), !text.isEmpty {
                lines.append(PrintedLine(text: text, beginsParagraph: beginsParagraph, shape: takeShape(of: text)))
            }
            beginsParagraph = line.isEmpty
        }
    }

    /// The lines of each paragraph. A table is a paragraph of its own.
    var paragraphs: [Range<Int>] { lines.indices.runs { lines[$0].beginsParagraph } }
}

extension Range<Int> {
    /// Splits the range before each index, other than the first, that begins a run.
    func runs(beginningWhere begins: (Int) -> Bool) -> [Range<Int>] {
        let starts: [Int] = filter { $0 == lowerBound || begins($0) }
        return zip(starts, starts.dropFirst() + [upperBound]).map { $0..<$1 }
    }
}
