// Writes a page as an element `Page` of ALTO, in the form of Tesseract's renderer.
//
// It departs from Tesseract where that is wrong: IDs are unique in a file, confidences below 10 and of 100 are right,
// spaces lie between their words in any direction, and divided words and languages are marked.

import PageModel

struct ALTOWriter {
    private static let hyphens: Set<Unicode.Scalar> = ["-", "\u{AD}", "\u{2010}", "¬", "⸗"]

    private let page: Page
    private let placement: PagePlacement
    /// For each line, its first word, unless it opens a cell of a table, in which no word continues.
    private let continuations: [Word?]
    private(set) var text: Markup = ""
    private var counts: (regions: Int, tables: Int, paragraphs: Int, lines: Int, words: Int) = (0, 0, 0, 0, 0)
    /// The word whose second part comes next.
    private var divided: String?

    init(_ page: Page, in placement: PagePlacement) {
        (self.page, self.placement) = (page, placement)
        continuations = page.regions.flatMap { region in
            let isTable: Bool = region.kind == .table
            return (isTable ? region.rows.joined().compactMap(\.self) : region.paragraphs).flatMap { paragraph in
                paragraph.lines.enumerated().map { index, line in isTable && index == 0 ? nil : line.words.first }
            }
        }
        addPage()
    }

    private mutating func addPage() {
        let size: Markup = "WIDTH=\"\(placement.width)\" HEIGHT=\"\(placement.height)\""
        text += "\t\t<Page \(size) PHYSICAL_IMG_NR=\"\(page.number)\" ID=\"page_\(page.number)\""
        text += "\(rotation(placement.leftDegrees))>\n\t\t\t<PrintSpace HPOS=\"0\" VPOS=\"0\" \(size)>\n"
        for column in page.regions.runs(continuing: { $0.pageColumn == $1.pageColumn }) {
            let number: Int? = column.first?.pageColumn
            if let number {
                let box = PageBox(around: column.map(\.box))
                text += "\t\t\t\t<ComposedBlock \(attributes("region_\(number)", box)) TYPE=\"region\">\n"
            }
            for region in column { add(region) }
            if number != nil { text += "\t\t\t\t</ComposedBlock>\n" }
        }
        text += "\t\t\t</PrintSpace>\n\t\t</Page>\n"
    }

    private mutating func add(_ region: Region) {
        let own: Markup = attributes("cblock_\(counts.regions)", region.box)
        counts.regions += 1
        switch region.kind {
        case .picture: text += "\t\t\t\t<Illustration \(own)></Illustration>\n"
        case .separator: text += "\t\t\t\t<GraphicalElement \(own)></GraphicalElement >\n"
        case .text:
            text += "\t\t\t\t<ComposedBlock \(own)>\n"
            for paragraph in region.paragraphs {
                add(paragraph, named: "block_\(counts.paragraphs)")
                counts.paragraphs += 1
            }
        case .table:
            counts.tables += 1
            text += "\t\t\t\t<ComposedBlock \(own) TYPE=\"table\">\n"
            for (row, cells) in region.rows.enumerated() {
                for case (let column, let cell?) in cells.enumerated() {
                    add(cell, named: "table_\(counts.tables)_row_\(row + 1)_column_\(column + 1)")
                }
            }
        }
        if region.hasWords { text += "\t\t\t\t</ComposedBlock>\n" }
    }

    private mutating func add(_ paragraph: Paragraph, named name: Markup) {
        var degrees: Double = placement.degrees(at: paragraph.box.middle)
        if let line = paragraph.lines.first, !line.isVerticalScript, !page.isVerbatim {
            degrees += Double(line.degrees)
        }
        text += "\t\t\t\t\t<TextBlock \(attributes(name, paragraph.box))\(rotation(degrees))"
        text += "\(language(paragraph.language))>\n"
        for line in paragraph.lines {
            text += "\t\t\t\t\t\t<TextLine \(attributes("line_\(counts.lines)", line.box))>\n"
            counts.lines += 1
            for index in line.words.indices {
                add(line.words[index], before: index + 1 < line.words.count ? line.words[index + 1] : nil)
            }
            text += "\t\t\t\t\t\t</TextLine>\n"
        }
        text += "\t\t\t\t\t</TextBlock>\n"
    }

    /// - Parameter next: nil for the last word of a line.
    private mutating func add(_ word: Word, before next: Word?) {
        text += "\t\t\t\t\t\t\t<String \(attributes("string_\(counts.words)", word.box)) "
        text += "WC=\"\(Double(word.percent) / 100, decimals: 2, padded: true)\"\(language(word.language)) CONTENT=\""
        counts.words += 1
        if let whole = divided.take() {
            text += "\(xml: word.unmarkedText)\" SUBS_TYPE=\"HypPart2\" SUBS_CONTENT=\"\(xml: whole)\"/>"
        } else if next == nil, let (part, hyphen, rest) = division(of: word) {
            divided = part + rest
            text += "\(xml: part)\" SUBS_TYPE=\"HypPart1\" SUBS_CONTENT=\"\(xml: part + rest)\"/>"
            text += "<HYP CONTENT=\"\(hyphen)\"/>"
        } else {
            text += "\(xml: word.unmarkedText)\"/>"
        }
        if let next { addSpace(between: word, and: next) }
        text += "\n"
    }

    /// Of the last word of the current line, if it continues in the next.
    private func division(of word: Word) -> (part: String, hyphen: String, rest: String)? {
        guard let hyphen = word.text.unicodeScalars.last, Self.hyphens.contains(hyphen),
            counts.lines < continuations.count, let rest = continuations[counts.lines]?.unmarkedText
        else { return nil }
        let part = String(word.unmarkedText.unicodeScalars.dropLast())
        return part.last?.isLetter == true && rest.first?.isLowercase == true ? (part, String(hyphen), rest) : nil
    }

    private mutating func addSpace(between word: Word, and next: Word) {
        let (own, other) = (placement.box(word.box), placement.box(next.box))
        let start: Int = min(own.right, other.right)
        let width: Int = max(max(own.left, other.left) - start, 0)
        let top: Int = width == 0 && other.top >= own.bottom ? own.bottom : own.top
        text += "<SP WIDTH=\"\(width)\" VPOS=\"\(top)\" HPOS=\"\(start)\"/>"
    }

    private func attributes(_ name: Markup, _ box: PageBox) -> Markup {
        let (left, top, right, bottom) = placement.box(box)
        let size: Markup = "WIDTH=\"\(right - left)\" HEIGHT=\"\(bottom - top)\""
        return "ID=\"p\(page.number)_\(name)\" HPOS=\"\(left)\" VPOS=\"\(top)\" \(size)"
    }

    private func language(_ model: String?) -> Markup {
        model.flatMap(LanguageNames.tag).map { " LANG=\"\(xml: $0)\"" } ?? ""
    }

    private func rotation(_ degrees: Double) -> Markup {
        degrees.normalisedDegrees == 0 ? "" : " ROTATION=\"\(degrees.normalisedDegrees, decimals: 3)\""
    }
}
