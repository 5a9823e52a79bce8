// The one description of a page. Every producer fills it, every layout stage maps it, and every format is written from it.
//
// Invariants:
// - Regions, paragraphs, lines and words are in reading order.
// - All coordinates are pixels of the page as it was read, with y counting downward.

/// The words of a page with their layout.
package struct Page: Hashable, Sendable {
    /// In its file, from 1.
    package var number: Int
    package var width: Int
    package var height: Int
    /// Pixels per inch.
    package var resolution: Int
    package var regions: [Region]
    package var warnings: [PageWarning] = []
    /// Whether it is Tesseract's reading as it is, so that the writers give Tesseract's bytes. `tidy` ends that.
    package var isVerbatim: Bool = false
    /// Tesseract ends the last paragraph like any other if a picture or a separator follows it.
    package var endsWithBlankLine: Bool = false

    package init(number: Int, width: Int, height: Int, resolution: Int, regions: [Region] = []) {
        (self.number, self.width, self.height, self.resolution) = (number, width, height, resolution)
        self.regions = regions
    }

    /// All lines, in reading order.
    package var lines: [Line] { regions.flatMap { $0.paragraphs.flatMap(\.lines) } }
    /// All words, in reading order.
    package var words: [Word] { lines.flatMap(\.words) }
}

/// A block of text, a table, a picture or a rule.
package struct Region: Hashable, Sendable {
    /// The raw values are stored.
    package enum Kind: Int, Hashable, Sendable { case text, table, picture, separator }
    /// What Tesseract takes a block of text for. The raw values are stored.
    package enum Role: Int, Hashable, Sendable { case body, heading, pullout, caption }

    package var kind: Kind
    package var box: PageBox
    /// Those of a table are its cells, by row and column, without the empty ones.
    package var paragraphs: [Paragraph]
    /// Of a table.
    package var columnCount: Int = 0
    /// On a page that is set in columns, the number of its column in reading order, from 1.
    package var pageColumn: Int?
    package var role: Role = .body
    /// The blank words that Tesseract puts into a picture or a separator, and lists in its TSV.
    package var placeholders: [Paragraph] = []

    package init(kind: Kind = .text, box: PageBox, paragraphs: [Paragraph] = []) {
        (self.kind, self.box, self.paragraphs) = (kind, box, paragraphs)
    }

    /// False for a picture or a separator.
    package var hasWords: Bool { kind == .text || kind == .table }

    /// The cells of a table, with nil for the empty ones. All rows have the same length.
    package var rows: [[Paragraph?]] {
        let width: Int = paragraphs.reduce(columnCount) { max($0, ($1.cell?.column ?? 0) + 1) }
        var (rows, last): ([[Paragraph?]], Int?) = ([], nil)
        for var paragraph in paragraphs {
            if paragraph.cell == nil || paragraph.cell?.row != last { rows.append(.init(repeating: nil, count: width)) }
            last = paragraph.cell?.row
            let column: Int = paragraph.cell?.column ?? 0
            paragraph.lines.insert(contentsOf: rows[rows.count - 1][column]?.lines ?? [], at: 0)
            rows[rows.count - 1][column] = paragraph
        }
        return rows
    }
}

/// A paragraph, or a cell of a table.
package struct Paragraph: Hashable, Sendable {
    /// A position in a table, from 0.
    package struct Cell: Hashable, Sendable {
        package var row: Int
        package var column: Int

        package init(row: Int, column: Int) { (self.row, self.column) = (row, column) }
    }

    package var lines: [Line]
    /// The name of the model that read it.
    package var language: String?
    package var cell: Cell?
    /// What Tesseract states on a verbatim page. Otherwise `box` and `isRightToLeft` follow from the words.
    package var statedBox: PageBox?
    package var isStatedRightToLeft: Bool?

    package init(lines: [Line], language: String? = nil, cell: Cell? = nil) {
        (self.lines, self.language, self.cell) = (lines, language, cell)
    }

    package var box: PageBox { statedBox ?? PageBox(around: lines.map(\.box)) }
    package var isRightToLeft: Bool { isStatedRightToLeft ?? lines.first?.words.first?.isRightToLeft ?? false }
}

/// Words on one baseline.
package struct Line: Hashable, Sendable {
    package var words: [Word]
    package var box: PageBox
    /// The ends of the baseline, in the direction in which the line runs on the page.
    package var start: PagePoint
    package var end: PagePoint
    /// From the deepest descender to the highest ascender, and the parts of that below and above the small letters.
    package var height: Double
    package var descent: Double = 0
    package var ascent: Double = 0
    /// By how much its letters are rotated, clockwise, 0...3.
    package var quarterTurns: Int = 0
    /// Whether its characters stand one below the other.
    package var isVerticalScript: Bool = false
    /// Spaces before its first word, whose `spacesBefore` does not count.
    package var indent: Int = 0

    package init(words: [Word], box: PageBox, start: PagePoint, end: PagePoint, height: Double) {
        (self.words, self.box, self.start, self.end, self.height) = (words, box, start, end, height)
    }

    /// A level line that fills a box, of which nothing else is known.
    package init(words: [Word], level box: PageBox) {
        let (descent, ascent): (Double, Double) = (Self.usualDescent * box.height, Self.usualDescent * box.height)
        self.init(
            words: words, box: box, start: PagePoint(x: box.left, y: box.bottom - descent),
            end: PagePoint(x: box.right, y: box.bottom - descent), height: box.height)
        (self.descent, self.ascent) = (descent, ascent)
    }

    /// As a share of a line's height.
    private static let usualDescent: Double = 0.2

    /// Whether it runs across the page, with upright letters.
    package var isLevel: Bool { quarterTurns == 0 && !isVerticalScript }
    /// Of the baseline of a level line.
    package var slope: Double { end.x > start.x ? (end.y - start.y) / (end.x - start.x) : 0 }
    /// Its words with the spaces between them.
    package var text: String {
        words.dropFirst().reduce(into: words.first?.text ?? "") {
            $0 += String(repeating: " ", count: $1.spacesBefore) + $1.text
        }
    }

    /// The height of the baseline of a level line at `x`.
    package func baseline(at x: Double) -> Double { start.y + slope * (x - start.x) }
}

/// A word, and where it comes from.
package struct Word: Hashable, Sendable {
    /// What produced a word.
    package enum Source: Hashable, Sendable {
        case tesseract
        case lineModel
        /// The detector and the recogniser of `node models install handwriting`.
        case handwriting
        /// The visible text of a PDF.
        case nativeText
        /// An OCR layer that a PDF had already.
        case ocrLayer
        /// A person.
        case correction
        /// A fallback engine, by its name.
        case fallback(String)
    }

    /// What `hocr_char_boxes` and `lstm_choice_mode` tell about the characters of a word.
    package struct Detail: Hashable, Sendable {
        /// A `symbol` owns the timesteps that follow it. A `timestep` or `choices` owns each `choice` that follows it.
        /// The raw values are stored.
        package enum Kind: Int, Hashable, Sendable { case character, symbol, timestep, choices, choice }

        package var kind: Kind
        package var text: String
        /// Of a character.
        package var box: PageBox
        package var confidence: Float

        package init(kind: Kind, text: String, box: PageBox, confidence: Float) {
            (self.kind, self.text, self.box, self.confidence) = (kind, text, box, confidence)
        }
    }

    /// Another likely reading of a whole word.
    package struct Alternative: Hashable, Sendable {
        /// The most that a word keeps.
        package static let limit: Int = 8

        package var text: String
        /// The chance that it is the true word, 0...100.
        package var confidence: Float

        package init(text: String, confidence: Float) { (self.text, self.confidence) = (text, confidence) }
    }

    /// In logical order.
    package var text: String
    package var box: PageBox
    /// 0...100.
    package var confidence: Float
    package var source: Source
    /// Whether the PDF has the word already, so that a new text layer must not repeat it.
    package var isInPDF: Bool
    /// Between the word before it and this one.
    package var spacesBefore: Int = 1
    package var isRightToLeft: Bool = false
    /// A number or a sign is neither.
    package var isLeftToRight: Bool = false
    /// The name of the model that read it, where that is not the paragraph's.
    package var language: String?
    /// The size of its font, where `hocr_font_info` asks for it.
    package var pointSize: Int?
    package var details: [Detail] = []
    /// The likeliest first. Only an uncertain word has any.
    package var alternatives: [Alternative] = []

    package init(text: String, box: PageBox, confidence: Float = 100, source: Source) {
        (self.text, self.box, self.confidence, self.source) = (text, box, confidence, source)
        isInPDF = source == .nativeText
    }
}

/// A point in pixels.
package struct PagePoint: Hashable, Sendable {
    package var x: Double
    package var y: Double

    package init(x: Double, y: Double) { (self.x, self.y) = (x, y) }
}

/// What a reader of a page's text should know. The raw values are stored.
package enum PageWarning: String, Hashable, Sendable {
    /// Much that resembles letters gave no words.
    case unreadInk = "unread-ink"
}

extension SIMD2<Double> {
    /// The clockwise quarter turns from the right to the axis that is nearest to this direction.
    package var quarterTurns: Int { abs(x) >= abs(y) ? (x > 0 ? 0 : 2) : (y > 0 ? 1 : 3) }
}

extension [Word] {
    /// Whether the handwriting stage has read more than half of them.
    package var isMostlyHandwritten: Bool { 2 * count { $0.source == .handwriting } > count }
}
