// One reading of a page by Tesseract, and the only point where its words cross from C into the page model.

import CPageText
import CTesseract
import ClusterModel
import PageModel

/// What one reading of a page gave. Further passes may change it until its `model` is taken.
final class PageReading {
    var page = ocr_page()
    /// Of the page in its file, from 1.
    private let number: Int

    init(number: Int) { self.number = number }

    deinit { ocr_page_free(&page) }

    /// What went wrong, if something did.
    var message: String {
        withUnsafeBytes(of: &page.error) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
    }

    /// Its words as they are now, in the pixels of the page, whatever copy of it was read.
    ///
    /// - Throws: `outOfMemory`.
    func model() throws(Failure) -> Page {
        var elements = ocr_elements()
        guard ocr_page_elements(&page, &elements) else { throw Failure(.outOfMemory, "no memory for the page's words") }
        var model = Page(
            number: number, width: Int(page.width), height: Int(page.height), resolution: Int(page.resolution),
            regions: (0..<elements.region_count).map { _ in elements.nextRegion() })
        (model.isVerbatim, model.endsWithBlankLine) = (elements.is_verbatim, elements.ends_with_blank_line)
        if page.has_ink { model.warnings.append(.unreadInk) }
        return withExtendedLifetime(self) { model }
    }
}

extension ocr_elements {
    private static func next<Element>(_ cursor: inout UnsafePointer<Element>!) -> Element {
        defer { cursor += 1 }
        return cursor.pointee
    }

    private static func name(_ text: UnsafePointer<CChar>) -> String? {
        text.pointee == 0 ? nil : String(cString: text)
    }

    fileprivate mutating func nextRegion() -> Region {
        let given: ocr_region = Self.next(&regions)
        var region = Region(kind: Region.Kind(rawValue: Int(given.kind)) ?? .text, box: PageBox(given.box))
        (region.role, region.columnCount) = (Region.Role(rawValue: Int(given.role)) ?? .body, Int(given.column_count))
        let paragraphs: [Paragraph] = (0..<given.paragraph_count).map { _ in nextParagraph() }
        if region.hasWords { region.paragraphs = paragraphs } else { region.placeholders = paragraphs }
        return region
    }

    private mutating func nextParagraph() -> Paragraph {
        let given: ocr_paragraph = Self.next(&paragraphs)
        var paragraph = Paragraph(
            lines: (0..<given.line_count).map { _ in nextLine() }, language: Self.name(given.language))
        if given.column > 0 { paragraph.cell = Paragraph.Cell(row: Int(given.row) - 1, column: Int(given.column) - 1) }
        if given.is_verbatim {
            (paragraph.statedBox, paragraph.isStatedRightToLeft) = (PageBox(given.box), given.is_right_to_left)
        }
        return paragraph
    }

    private mutating func nextLine() -> Line {
        let given: ocr_line = Self.next(&lines)
        var line = Line(
            words: (0..<given.word_count).map { _ in nextWord() }, box: PageBox(given.box),
            start: PagePoint(x: given.start_x, y: given.start_y), end: PagePoint(x: given.end_x, y: given.end_y),
            height: given.height)
        (line.descent, line.ascent, line.indent) = (given.descent, given.ascent, Int(given.indent))
        (line.quarterTurns, line.isVerticalScript) = (Int(given.quarter_turns), given.is_vertical_script)
        return line
    }

    private mutating func nextWord() -> Word {
        let given: ocr_word = Self.next(&words)
        var word = Word(
            text: String(cString: given.text), box: PageBox(given.box), confidence: given.confidence,
            source: given.is_from_line_model ? .lineModel : .tesseract)
        (word.spacesBefore, word.language) = (Int(given.spaces_before), Self.name(given.language))
        (word.isLeftToRight, word.isRightToLeft) = (given.is_left_to_right, given.is_right_to_left)
        if given.point_size >= 0 { word.pointSize = Int(given.point_size) }
        word.details = (0..<given.detail_count).map { _ in
            let detail: ocr_detail = Self.next(&details)
            return Word.Detail(
                kind: Word.Detail.Kind(rawValue: Int(detail.kind)) ?? .choice, text: String(cString: detail.text),
                box: PageBox(detail.box), confidence: detail.confidence)
        }
        return word
    }
}

extension PageBox {
    fileprivate init(_ box: ocr_box) {
        self.init(left: Double(box.left), top: Double(box.top), right: Double(box.right), bottom: Double(box.bottom))
    }
}
