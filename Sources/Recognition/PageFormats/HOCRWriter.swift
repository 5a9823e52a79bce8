// Writes a page as an element `ocr_page` of hOCR, in the form of Tesseract's renderer.

import PageModel

struct HOCRWriter {
    private let number: Int
    private let placement: PagePlacement
    /// The pixels of the output for one of the page, along and across its lines.
    private let scale: (across: Double, down: Double)
    /// Whether the numbers are written as Tesseract found them.
    private let isUnmoved: Bool
    private(set) var text: Markup = ""
    private var counts: (blocks: Int, paragraphs: Int, lines: Int, words: Int, symbols: Int) = (0, 0, 0, 0, 0)

    init(_ page: Page, in placement: PagePlacement, image: String) {
        (number, self.placement) = (page.number, placement)
        let map: PageMap = placement.map(at: (0, 0))
        scale = ((map.a * map.a + map.b * map.b).squareRoot(), (map.c * map.c + map.d * map.d).squareRoot())
        let isUpright: Bool = !placement.isRotated && placement.leftDegrees == 0 && placement.rightDegrees == 0
        isUnmoved = isUpright && scale == (1, 1)
        let (x, y): (Double, Double) = abs(map.b) > abs(map.a) ? (scale.down, scale.across) : (scale.across, scale.down)
        let resolution = Double(page.resolution)
        text += "  <div class='ocr_page' id='page_\(number)' title='image \"\(image)\"; "
        text += "bbox 0 0 \(placement.width) \(placement.height); ppageno \(number - 1); "
        text += "scan_res \(resolution * x, decimals: 0) \(resolution * y, decimals: 0)"
        text += "\(angle(placement.leftDegrees))'>\n"
        for region in page.regions { add(region) }
        text += "  </div>\n"
    }

    private mutating func add(_ region: Region) {
        counts.blocks += 1
        let box: PageBox = region.placeholders.first?.lines.first?.box ?? region.box
        var attributes: Markup = "id='block_\(number)_\(counts.blocks)' title=\"bbox \(sides(box))"
        if let column = region.pageColumn { attributes += "; x_region \(column)" }
        switch region.kind {
        case .picture: text += "   <div class='ocr_photo' \(attributes)\"></div>\n"
        case .separator: text += "   <div class='ocr_separator' \(attributes)\"></div>\n"
        case .text:
            text += "   <div class='ocr_carea' \(attributes)\">\n"
            for (index, paragraph) in region.paragraphs.enumerated() {
                if index > 0 { text += "\n" }
                add(paragraph, role: region.role)
            }
            text += "   </div>\n"
        case .table:
            text += "   <table class='ocr_table' \(attributes)\">\n"
            for row in region.rows {
                text += "    <tr>\n"
                for cell in row {
                    text += cell == nil ? "    <td>" : "    <td>\n"
                    if let cell { add(cell, role: .body) }
                    text += cell == nil ? "</td>\n" : "    </td>\n"
                }
                text += "    </tr>\n"
            }
            text += "   </table>\n"
        }
    }

    private mutating func add(_ paragraph: Paragraph, role: Region.Role) {
        counts.paragraphs += 1
        text += paragraph.isRightToLeft ? "    <p class='ocr_par' dir='rtl'" : "    <p class='ocr_par'"
        text += " id='par_\(number)_\(counts.paragraphs)'"
        if let language = paragraph.language { text += " lang='\(xml: language)'" }
        text += " title=\"bbox \(sides(paragraph.box))\">\n"
        let name: String =
            switch role {
            case .body: "ocr_line"
            case .heading: "ocr_header"
            case .pullout: "ocr_textfloat"
            case .caption: "ocr_caption"
            }
        for line in paragraph.lines {
            counts.lines += 1
            text += "     <span class='\(name)' id='line_\(number)_\(counts.lines)' title=\"\(title(of: line))\">\n"
            for word in line.words { add(word, isInRightToLeft: paragraph.isRightToLeft) }
            text += "     </span>\n"
        }
        text += "    </p>\n"
    }

    private func title(of line: Line) -> Markup {
        func length(_ pixels: Double) -> Markup {
            isUnmoved ? "\(printed: pixels)" : "\(pixels * scale.down, decimals: 2)"
        }
        func thousandths(_ value: Double) -> Double { (value * 1_000).rounded() / 1_000 }
        var title: Markup = "bbox \(sides(line.box))"
        // A baseline counts from the lower left corner of an upright line's box. Other lines have an angle instead.
        if line.quarterTurns == 0, !placement.isRotated, line.start.x != line.end.x {
            let slope: Double = (line.end.y - line.start.y) / (line.end.x - line.start.x)
            let offset: Double = (line.start.y - line.box.bottom) - slope * (line.start.x - line.box.left)
            let scaled: Double = thousandths(slope) * scale.down / scale.across
            title += isUnmoved ? "; baseline \(printed: scaled)" : "; baseline \(scaled, decimals: 3)"
            title += " \(length(thousandths(offset)))"
        }
        let angle: Markup = angle(Double(line.degrees) + placement.degrees(at: line.box.middle))
        if isUnmoved { title += angle }
        title += "; x_size \(length(line.height)); x_descenders \(length(line.descent))"
        title += "; x_ascenders \(length(line.ascent))"
        if !isUnmoved { title += angle }
        return title
    }

    private mutating func add(_ word: Word, isInRightToLeft: Bool) {
        counts.words += 1
        text += "      <span class='ocrx_word' id='word_\(number)_\(counts.words)' "
        text += "title='bbox \(sides(word.box)); x_wconf \(word.percent)"
        if let size = word.pointSize { text += "; x_fsize \(size)" }
        text += "'"
        if let language = word.language { text += " lang='\(xml: language)'" }
        if isInRightToLeft, word.isLeftToRight { text += " dir='ltr'" }
        if !isInRightToLeft, word.isRightToLeft { text += " dir='rtl'" }
        text += ">"
        let characters: String = word.details.filter { $0.kind == .character }.map(\.text).joined()
        if characters.isEmpty {
            text += "\(xml: word.unmarkedText)"
            addDetails(word.details, hasCharacters: false)
        } else if characters == word.unmarkedText {
            addDetails(word.details, hasCharacters: true)
        } else {
            // The word was corrected after its characters were read.
            text += "\(xml: word.unmarkedText)"
        }
        text += "</span>\n"
    }

    private mutating func addDetails(_ details: [Word.Detail], hasCharacters: Bool) {
        guard !details.isEmpty else { return }
        let (word, indent): (Markup, Int) = ("\(number)_\(counts.words)", hasCharacters ? 8 : 7)
        var (lists, choices): (Int, Int) = (0, 0)
        // The end tags of the open elements.
        var open: [Markup] = []
        func close(to depth: Int) { while open.count > depth { text += open.removeLast() } }
        let groupEnd: Markup = hasCharacters ? "\n        </span>" : "</span>"
        for detail in details {
            let content: Markup = "\(printed: Double(detail.confidence))'>\(xml: detail.text)</span>"
            switch detail.kind {
            case .character:
                close(to: 0)
                text += "\n       <span class='ocrx_cinfo' title='x_bboxes \(sides(detail.box)); x_conf \(content)"
            case .symbol:
                close(to: 0)
                counts.symbols += 1
                text += "\n\(spaces: indent)<span class='ocr_symbol' id='symbol_\(word)_\(counts.symbols)'>"
                open.append(groupEnd)
            case .timestep:
                close(to: 1)
                lists += 1
                text += "\n\(spaces: indent + 1)<span class='ocrx_cinfo' id='timestep\(word)_\(lists)'>"
                open.append("</span>")
            case .choices:
                close(to: 0)
                lists += 1
                text += "\n\(spaces: indent)<span class='ocrx_cinfo' id='lstm_choices_\(word)_\(lists)'>"
                open.append(groupEnd)
            case .choice:
                choices += 1
                text += "\n\(spaces: indent + open.count)<span class='ocrx_cinfo' id='choice_\(word)_\(choices)' "
                text += "title='x_confs \(content)"
            }
        }
        close(to: 0)
        text += "\n      "
    }

    private func sides(_ box: PageBox) -> Markup {
        let (left, top, right, bottom) = placement.box(box)
        return "\(left) \(top) \(right) \(bottom)"
    }

    private func angle(_ degrees: Double) -> Markup {
        degrees.normalisedDegrees == 0 ? "" : "; textangle \(degrees.normalisedDegrees, decimals: 2)"
    }
}
