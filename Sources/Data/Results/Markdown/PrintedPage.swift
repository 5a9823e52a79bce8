// A page's lines as Markdown sees them: each with its text, and with its size and position where those are known.

import PageFormats
import PageModel

/// A line of text, or a whole table.
struct PrintedLine {
    /// Without white space at its ends; empty for a table.
    var text: String = ""
    var beginsParagraph: Bool = true
    /// The cells of each row.
    var table: [[String]]?
    /// Nil where it was not measured, and for a line that runs across the others.
    var shape: LineShape?

    var beginsInLowerCase: Bool { text.unicodeScalars.first?.properties.isLowercase == true }
    var letterCount: Int { text.unicodeScalars.count(where: \.properties.isAlphabetic) }
}

/// The measurements of a line, in the pixels of the upright page. Their origin is arbitrary.
struct LineShape {
    let box: PageBox
    let words: [PageBox]
    /// From the descenders to the ascenders.
    let size: Double
    /// The mean width of a character.
    let advance: Double
    let characterCount: Int
    let confidence: Double
    /// At the start of the line; nil for a rotated one.
    let baseline: Double?
    /// Whether this is a PDF's own text, whose size is exact.
    let isNative: Bool

    var gaps: [Double] { zip(words, words.dropFirst()).map { $0.gap(to: $1) } }

    /// - Parameter line: has words.
    init(_ line: Line) {
        box = line.box.levelled(quarterTurns: line.quarterTurns)
        baseline = line.quarterTurns == 0 && line.start.x != line.end.x ? line.baseline(at: line.box.left) : nil
        words = line.words.map { $0.box.levelled(quarterTurns: line.quarterTurns) }
        characterCount = max(line.words.reduce(0) { $0 + $1.text.unicodeScalars.count }, 1)
        advance = words.reduce(0) { $0 + $1.width } / Double(characterCount)
        confidence = line.words.reduce(0) { $0 + Double($1.confidence) } / Double(words.count)
        isNative = line.words.allSatisfy { $0.source == .nativeText }
        // The height of a native line includes its superscripts and drop capitals.
        size = max(0, isNative ? words.map(\.height).median : line.height)
    }
}

/// The lines of a page in reading order.
struct PrintedPage {
    /// In its document, from 1.
    let number: Int
    private(set) var lines: [PrintedLine] = []
    /// Nil where it was not measured.
    private(set) var box: PageBox?
    /// Of all upright lines, including those in tables.
    private(set) var shapes: [LineShape] = []

    /// - Parameters:
    ///   - page: gives the words, their order, the paragraphs and the tables.
    ///   - measured: the same page, or for a result of an earlier release its hOCR. It only adds measurements to the lines
    ///     that it spells alike, so it can neither lose nor add a word.
    init(number: Int, _ page: Page, measured: Page?) {
        self.number = number
        func spelling(_ line: Line) -> [UInt8] { line.words.flatMap(\.text.utf8).filter { $0 > 0x20 } }
        var known: [[UInt8]: ArraySlice<LineShape?>] = [:]
        if let measured {
            let all: [Line] = measured.lines.filter { !$0.words.isEmpty }
            let counts: [Int] = (0..<4).map { turns in all.count { $0.quarterTurns == turns } }
            let usual: Int = counts.firstIndex(of: counts.max() ?? 0) ?? 0
            box = PageBox(left: 0, top: 0, right: Double(measured.width), bottom: Double(measured.height))
                .levelled(quarterTurns: usual)
            for line in all {
                let shape: LineShape? = line.quarterTurns == usual ? LineShape(line) : nil
                known[spelling(line), default: []].append(shape)
                if let shape { shapes.append(shape) }
            }
        }
        for region in page.regions {
            if let table = region.tableCells { lines.append(PrintedLine(table: table)) }
            for paragraph in region.paragraphs {
                var beginsParagraph: Bool = true
                for line in paragraph.lines {
                    let shape: LineShape? = known.isEmpty ? nil : known[spelling(line)]?.popFirst() ?? nil
                    var text: Substring.UnicodeScalarView = line.text.unicodeScalars.drop(
                        while: \.properties.isWhitespace)
                    while text.last?.properties.isWhitespace == true { text = text.dropLast() }
                    guard region.kind == .text, !text.isEmpty else { continue }
                    lines.append(PrintedLine(text: String(text), beginsParagraph: beginsParagraph, shape: shape))
                    beginsParagraph = false
                }
            }
        }
    }

    /// The lines of each paragraph. A table is a paragraph of its own.
    var paragraphs: [Range<Int>] { lines.indices.runs { !lines[$1].beginsParagraph } }

    /// Takes the numbers that a draft or a transcript has in its margin out of their lines. They then stand before the
    /// paragraph that they count, as one of their own.
    mutating func separateLineNumbers() {
        let numbers: [Int?] = lines.map(\.marginNumber)
        let runs: [Range<Int>] = lines.indices.runs { numbers[$1] != nil && numbers[$1] == numbers[$0].map { $0 + 1 } }
        for run in runs.reversed() where run.count >= Self.leastNumberedLineCount {
            var own: [PrintedLine] = lines[run].map(\.withoutFirstWord)
            // The rows of a numbered table do not continue each other's sentences.
            guard 3 * own.count(where: \.beginsInLowerCase) >= own.count else { continue }
            let label = PrintedLine(text: numbers[run].compactMap { $0.map { String($0) } }.joined(separator: " "))
            own[0].beginsParagraph = true
            lines.replaceSubrange(run, with: [label] + own)
        }
    }

    private static let leastNumberedLineCount: Int = 5
}

extension PrintedLine {
    /// Its first word, if that is a number which a gap as wide as the type is high sets apart.
    fileprivate var marginNumber: Int? {
        guard let shape, let gap = shape.gaps.first, gap >= shape.size else { return nil }
        return UInt16(text.prefix { $0 != " " }).map { Int($0) }
    }

    fileprivate var withoutFirstWord: PrintedLine {
        var line: PrintedLine = self
        line.text = String(text.drop { $0 != " " }.drop { $0 == " " })
        return line.text.isEmpty ? self : line
    }
}

extension Region {
    /// The cells of each row of a table; nil for any other region.
    var tableCells: [[String]]? {
        kind == .table && !paragraphs.isEmpty ? rows.map { $0.map { $0?.cellText ?? "" } } : nil
    }
}

extension PageBox {
    /// The horizontal distance; negative if one is above the other.
    func gap(to other: PageBox) -> Double { max(left, other.left) - min(right, other.right) }
}
