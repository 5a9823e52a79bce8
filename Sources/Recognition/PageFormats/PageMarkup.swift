// Reads ALTO, PAGE, hOCR and FineReader XML into the page model. A hyphenated word stays in two parts, as it is printed.
//
// Programs save these formats with parts missing, so only the text is required. What has no box gets a part of its parent's.

import ClusterModel
import PageModel

/// An XML format that describes the text of pages.
package enum PageMarkup: String, Sendable {
    case alto = "ALTO"
    case page = "PAGE XML"
    case hocr = "hOCR"
    case fineReader = "FineReader XML"

    /// One page of a file.
    package struct Reading: Hashable, Sendable {
        /// In the file's own units, of which `resolution` make an inch; 0 for pixels. Its size is 0 if the file gives none.
        package var page: Page
        /// With the cells of tables in the order of the file.
        fileprivate let lines: [Line]
        /// The name of its image, if the file gives one.
        package let image: String?

        /// Its lines in the order of the file.
        package var text: String { lines.reduce(into: "") { $0 += $1.text + "\n" } }
    }

    /// The root element begins within so many bytes.
    package static let headByteCount: Int = 4_096
    /// A cell beyond this row or column is read as ordinary text.
    private static let cellLimit: Int = 1_000

    /// The format whose root element a text in UTF-8 begins with.
    package init?(of text: some Collection<UInt8>) {
        let head: [UInt8] = Array(text.drop { $0 <= 0x20 }.prefix(Self.headByteCount))
        guard head.first == UInt8(ascii: "<") else { return nil }
        let formats: [String: Self] = ["alto": .alto, "pcgts": .page, "html": .hocr, "document": .fineReader]
        for start in head.indices where head[start] == UInt8(ascii: "<") {
            let tag: ArraySlice<UInt8> = head[(start + 1)...].prefix { $0 > 0x20 && !"<>/".utf8.contains($0) }
            let name: ArraySlice<UInt8> = tag.split(separator: UInt8(ascii: ":")).last ?? []
            guard let format = formats[String(decoding: name, as: UTF8.self).lowercased()] else { continue }
            if format == .fineReader, head[start...].firstRange(of: "FineReader".utf8) == nil { continue }
            self = format
            return
        }
        return nil
    }

    /// Whether a text is XML or HTML of another kind, such as metadata that is named like an image.
    package static func isUnrelated(_ text: [UInt8]) -> Bool {
        guard let markup = PageMarkup(of: text) else { return text.first { $0 > 0x20 } == UInt8(ascii: "<") }
        return markup == .hocr && text.prefix(headByteCount).firstRange(of: "ocr".utf8) == nil
    }

    /// The pages of a text in UTF-8; one or more.
    package func readings(of text: [UInt8]) throws(XMLReader.Malformed) -> [Reading] {
        let root = try MarkupElement(self == .hocr ? Self.body(ofHTML: text) : text)
        let tag: String = self == .fineReader ? "page" : "Page"
        let pages: [MarkupElement] = root.outermost { self == .hocr ? $0.isOfClass("ocr_page") : $0.name == tag }
        guard !pages.isEmpty else {
            throw XMLReader.Malformed(text: "it has no \(self == .hocr ? "ocr_page" : "<\(tag)>")")
        }
        guard root.outermost(where: { $0.name == "String" && $0["CONTENT"] == nil }).isEmpty else {
            throw XMLReader.Malformed(text: "a <String> has no CONTENT")
        }
        let description: MarkupElement? = root.children.first?.child("Description")
        let unit: String? = description?.child("MeasurementUnit")?.text.trimmed
        return pages.enumerated().map { index, element in
            let size: PageBox = element.box ?? PageBox(around: [])
            var page = Page(
                number: index + 1,
                width: Int(["WIDTH", "imageWidth", "width"].compactMap(element.number).first ?? size.right),
                height: Int(["HEIGHT", "imageHeight", "height"].compactMap(element.number).first ?? size.bottom),
                resolution: unit == "mm10" ? 254 : unit == "inch1200" ? 1_200 : 0)
            let whole = PageBox(left: 0, top: 0, right: Double(page.width), bottom: Double(page.height))
            page.regions =
                switch self {
                case .alto: element.all("TextBlock", orElse: "TextLine").map { Self.region(ofALTO: $0, in: whole) }
                case .page: Self.regions(ofPAGE: element, in: whole)
                case .hocr: Self.regions(ofHOCR: element, in: whole)
                case .fineReader: element.all("par").map { Self.region(ofFineReader: $0, in: whole) }
                }
            page.regions.removeAll { $0.paragraphs.allSatisfy(\.lines.isEmpty) }
            let lines: [Line] = page.lines
            for index in page.regions.indices where page.regions[index].kind == .table {
                page.regions[index].paragraphs.sort {
                    ($0.cell?.row ?? 0, $0.cell?.column ?? 0) < ($1.cell?.row ?? 0, $1.cell?.column ?? 0)
                }
            }
            let image: String? =
                element["imageFilename"] ?? description?.all("fileName").first?.text.trimmed
                ?? element["title"].flatMap { $0.split(separator: "\"").dropFirst().first.map(String.init) }
            return Reading(page: page, lines: lines, image: image)
        }
    }

    private static func region(ofALTO block: MarkupElement, in page: PageBox) -> Region {
        let (box, elements): (PageBox, [MarkupElement]) = (block.box ?? page, block.all("TextLine"))
        let lines: [Line] = zip(elements, box.rows(elements.count)).compactMap { line, row in
            var parts: [MarkupPart] = []
            for child in line.children {
                let content: String = child["CONTENT"] ?? ""
                if child.name == "String" { parts.append(MarkupPart(content, child.box, child.confidence("WC"))) }
                guard child.name == "HYP" else { continue }
                if parts.isEmpty { parts.append(MarkupPart("", child.box, nil)) }
                // Some programs write a soft hyphen, or its number.
                parts[parts.count - 1].text += content.count == 1 && content != "\u{AD}" ? content : "-"
            }
            return Line(parts, box: line.box, orElse: row, baseline: MarkupElement.points(line["BASELINE"]))
        }
        return Region(box: box, paragraphs: [Paragraph(lines: lines)])
    }

    /// Its characters have boxes, unless the file was saved without them.
    private static func region(ofFineReader paragraph: MarkupElement, in page: PageBox) -> Region {
        let lines: [Line] = paragraph.all("line").compactMap { line in
            let characters: [MarkupPart] = line.all("charParams", orElse: "wordRecVariants")
                .filter { $0.name == "charParams" }
                .map { MarkupPart($0.children.filter(\.name.isEmpty).map(\.text).joined().trimmed, $0.box, nil) }
            let words: [MarkupPart] = characters.split(whereSeparator: \.text.isEmpty).map {
                MarkupPart($0.map(\.text).joined(), PageBox(around: $0.compactMap(\.box)), nil)
            }
            let parts: [MarkupPart] = characters.isEmpty ? [MarkupPart(line.text, nil, nil)] : words
            return Line(parts, box: line.box, orElse: page, baseline: [])
        }
        return Region(box: PageBox(around: lines.map(\.box)), paragraphs: [Paragraph(lines: lines)])
    }

    /// Regions that the reading order lacks come last.
    private static func regions(ofPAGE page: MarkupElement, in whole: PageBox) -> [Region] {
        func references(_ group: MarkupElement) -> [String] {
            (group["regionRef"].map { [$0] } ?? []) + group.children.byIndex.flatMap(references)
        }
        let ranks = Dictionary(zip(page.all("ReadingOrder").flatMap(references), 0...)) { first, _ in first }
        func rank(_ child: MarkupElement) -> Int { child["id"].flatMap { ranks[$0] } ?? .max }
        func regions(_ element: MarkupElement, in parent: PageBox) -> [Region] {
            let box: PageBox = element.box ?? parent
            let children: [MarkupElement] = element.children.sorted { rank($0) < rank($1) }
            let elements: [MarkupElement] = children.filter { $0.name == "TextLine" }
            var lines: [Line] = zip(elements, box.rows(elements.count)).flatMap(Self.lines(ofPAGE:in:))
            let inner: [(cell: Paragraph.Cell?, regions: [Region])] = children.filter { $0.name != "TextLine" }
                .map { (cell(of: $0), regions($0, in: box)) }.filter { !$0.1.isEmpty }
            if element.name == "TableRegion", lines.isEmpty, !inner.isEmpty, inner.allSatisfy({ $0.cell != nil }) {
                let cells: [Paragraph] = inner.map {
                    Paragraph(lines: $0.regions.flatMap { $0.paragraphs.flatMap(\.lines) }, cell: $0.cell)
                }
                var table = Region(kind: .table, box: box, paragraphs: cells)
                table.columnCount = children.reduce(0) { max($0, 1 + (cell(of: $1)?.column ?? 0)) }
                return [table]
            }
            if lines.isEmpty, inner.isEmpty, let own = part(ofPAGE: element) { lines = own.lines(in: box) }
            return (lines.isEmpty ? [] : [Region(box: box, paragraphs: [Paragraph(lines: lines)])])
                + inner.flatMap(\.regions)
        }
        return regions(page, in: whole)
    }

    /// Transkribus has its own element for a cell.
    private static func cell(of element: MarkupElement) -> Paragraph.Cell? {
        let role: MarkupElement? = element.child("Roles")?.child("TableCellRole")
        guard let row = (element["row"] ?? role?["rowIndex"]).flatMap({ Int($0) }),
            let column = (element["col"] ?? role?["columnIndex"]).flatMap({ Int($0) }),
            (0..<cellLimit).contains(row), (0..<cellLimit).contains(column)
        else { return nil }
        return Paragraph.Cell(row: row, column: column)
    }

    private static func part(ofPAGE element: MarkupElement) -> MarkupPart? {
        for choice in element.children.filter({ $0.name == "TextEquiv" }).byIndex {
            guard let text = choice.child("Unicode")?.text, !text.allSatisfy(\.isWhitespace) else { continue }
            return MarkupPart(text, element.box, choice.confidence("conf"))
        }
        return nil
    }

    /// The text of a line outweighs that of its words, which editors leave as it was.
    private static func lines(ofPAGE line: MarkupElement, in row: PageBox) -> [Line] {
        var parts: [MarkupPart] = line.all("Word").compactMap(part)
        if let own = part(ofPAGE: line) {
            guard !own.text.trimmed.contains(where: \.isNewline) else { return own.lines(in: line.box ?? row) }
            parts = own.divided(like: parts)
        }
        let baseline: [PagePoint] = MarkupElement.points(line.child("Baseline")?["points"])
        return Line(parts, box: line.box, orElse: row, baseline: baseline).map { [$0] } ?? []
    }

    private static func regions(ofHOCR page: MarkupElement, in whole: PageBox) -> [Region] {
        var (regions, lines, parts): ([Region], [Line], [MarkupPart]) = ([], [], [])
        var isInWord: Bool = false
        func visit(_ element: MarkupElement, in parent: PageBox) {
            let box: PageBox = element.box ?? parent
            if element.name.isEmpty {
                // Markup within a line without words does not end a word.
                if !isInWord { parts.append(MarkupPart("", nil, nil)) }
                (parts[parts.count - 1].text, isInWord) = (parts[parts.count - 1].text + element.text, true)
            } else if element.isOfClass("ocrx_word") {
                let confidence: Float? = element.property("x_wconf").first.map { Float(min(max($0, 0), 100)) }
                parts.append(MarkupPart(word(ofHOCR: element), element.box, confidence))
                isInWord = false
            } else if element.name != "del" {
                for child in element.children { visit(child, in: box) }
                let isBlock: Bool = ["p", "div", "td"].contains(element.name)
                guard
                    isBlock || element.name == "br" || element.isOfClass("ocr_line")
                        || element.children.contains(where: { $0.isOfClass("ocrx_word") })
                else { return }
                if let line = Line(parts, box: isBlock ? nil : element.box, orElse: box, baseline: []) {
                    lines.append(line)
                }
                (parts, isInWord) = ([], false)
                guard isBlock && !element.isOfClass("ocr_line") || element.isOfClass("ocr_par") else { return }
                regions.append(Region(box: box, paragraphs: [Paragraph(lines: lines)]))
                lines = []
            }
        }
        var block: MarkupElement = page
        block.name = "div"
        visit(block, in: whole)
        return regions
    }

    /// White space between the characters of a word is indentation. Of its alternatives, <ins> is the chosen one.
    private static func word(ofHOCR element: MarkupElement) -> String {
        element.name.isEmpty
            ? element.text
            : element.children.filter { $0.name != "del" }.map(word).filter { !$0.allSatisfy(\.isWhitespace) }.joined()
    }

    /// The body as XML. The document type and the head rarely are.
    private static func body(ofHTML text: [UInt8]) throws(XMLReader.Malformed) -> [UInt8] {
        guard let start = text.firstRange(of: "<body".utf8),
            let end = text[start.upperBound...].firstRange(of: "</body>".utf8)
        else {
            throw XMLReader.Malformed(text: "it has no complete <body>")
        }
        let replacements: [String: String] = ["&nbsp;": " ", "&shy;": "\u{AD}", "<br>": "<br/>"]
        return replacements.reduce(Array(text[start.lowerBound..<end.upperBound])) {
            $0.replacing($1.key.utf8, with: $1.value.utf8)
        }
    }
}
