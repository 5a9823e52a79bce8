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
    package enum Kind: Hashable, Sendable { case text, table, picture, separator }

    package var kind: Kind
    package var box: PageBox
    /// Those of a table are its cells, by row and column, without the empty ones.
    package var paragraphs: [Paragraph]
    /// Of a table.
    package var columnCount: Int = 0
    /// On a page that is set in columns, the number of its column in reading order, from 1.
    package var pageColumn: Int?

    package init(kind: Kind = .text, box: PageBox, paragraphs: [Paragraph] = []) {
        (self.kind, self.box, self.paragraphs) = (kind, box, paragraphs)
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

    package init(lines: [Line], language: String? = nil, cell: Cell? = nil) {
        (self.lines, self.language, self.cell) = (lines, language, cell)
    }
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

    package init(words: [Word], box: PageBox, start: PagePoint, end: PagePoint, height: Double) {
        (self.words, self.box, self.start, self.end, self.height) = (words, box, start, end, height)
    }
}

/// A word, and where it comes from.
package struct Word: Hashable, Sendable {
    /// What produced a word.
    package enum Source: Hashable, Sendable {
        case tesseract
        case lineModel
        /// The visible text of a PDF.
        case nativeText
        /// An OCR layer that a PDF had already.
        case ocrLayer
        /// A fallback engine, by its name.
        case fallback(String)

        /// Whether the PDF has the word already, so that a new text layer must not repeat it.
        package var isInPDF: Bool { self == .nativeText || self == .ocrLayer }
    }

    /// In logical order.
    package var text: String
    package var box: PageBox
    /// 0...100.
    package var confidence: Float
    package var source: Source
    /// Between the word before it and this one.
    package var spacesBefore: Int = 1
    package var isRightToLeft: Bool = false

    package init(text: String, box: PageBox, confidence: Float = 100, source: Source) {
        (self.text, self.box, self.confidence, self.source) = (text, box, confidence, source)
    }
}

/// A point in pixels.
package struct PagePoint: Hashable, Sendable {
    package var x: Double
    package var y: Double

    package init(x: Double, y: Double) { (self.x, self.y) = (x, y) }
}

/// What a reader of a page's text should know.
package enum PageWarning: Hashable, Sendable {
    /// Much that resembles letters gave no words.
    case unreadInk
    /// The reading order is a guess.
    case ambiguousLayout
}
