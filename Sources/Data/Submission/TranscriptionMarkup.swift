// The text of ALTO, PAGE and hOCR files, with the words as they are printed: a hyphenated one stays in two parts.

internal import SystemSupport

/// An XML format of transcriptions.
enum TranscriptionMarkup: String {
    case alto = "ALTO"
    case page = "PAGE XML"
    case hocr = "hOCR"

    /// The format whose root element a text begins with.
    init?(of text: String) {
        guard text.first(where: { !$0.isWhitespace }) == "<" else { return nil }
        let formats: [String: Self] = ["alto": .alto, "pcgts": .page, "html": .hocr]
        let names: [String] = text.prefix(4_096).split(separator: "<").map { tag in
            tag.prefix { $0.isLetter || $0.isNumber || $0 == ":" }.split(separator: ":").last?.lowercased() ?? ""
        }
        guard let format = names.lazy.compactMap({ formats[$0] }).first else { return nil }
        self = format
    }

    /// The text of each page; one or more.
    func pages(of text: String) throws(XMLReader.Malformed) -> [String] {
        let root = try Element(self == .hocr ? Self.body(ofHTML: text) : text)
        let pages: [Element] = root.outermost { self == .hocr ? $0.isOfClass("ocr_page") : $0.name == "Page" }
        guard !pages.isEmpty else {
            throw XMLReader.Malformed(text: "it has no \(self == .hocr ? "ocr_page" : "<Page>")")
        }
        guard root.all("String").allSatisfy({ $0.attributes["CONTENT"] != nil }) else {
            throw XMLReader.Malformed(text: "a <String> has no CONTENT")
        }
        return pages.map { page in
            let lines: [String] =
                switch self {
                case .alto: page.all("TextLine").map(Self.line(ofALTO:))
                case .page: Self.lines(ofPAGE: page)
                case .hocr:
                    Self.text(ofHOCR: page).split(separator: "\n").map {
                        $0.split(separator: " ").joined(separator: " ")
                    }
                    .filter { !$0.isEmpty }
                }
            return lines.map { $0 + "\n" }.joined()
        }
    }

    private static func line(ofALTO line: Element) -> String {
        line.children.reduce(into: "") { text, child in
            let content: String = child.attributes["CONTENT"] ?? ""
            if child.name == "String" { text += (text.isEmpty ? "" : " ") + content }
            // Some programs write a soft hyphen, or its number.
            if child.name == "HYP" { text += content.count == 1 && content != "\u{AD}" ? content : "-" }
        }
    }

    /// Regions that the reading order lacks come last.
    private static func lines(ofPAGE page: Element) -> [String] {
        func references(_ group: Element) -> [String] {
            (group.attributes["regionRef"].map { [$0] } ?? []) + group.childrenByIndex.flatMap(references)
        }
        let ranks = Dictionary(zip(page.all("ReadingOrder").flatMap(references), 0...)) { first, _ in first }
        func own(_ element: Element) -> String? {
            element.childrenByIndex.filter { $0.name == "TextEquiv" }.compactMap { $0.all("Unicode").first?.text }
                .first { !$0.allSatisfy(\.isWhitespace) }
        }
        func lines(_ element: Element) -> [String] {
            if element.name == "TextLine" {
                return [own(element) ?? element.all("Word").compactMap(own).joined(separator: " ")].filter {
                    !$0.isEmpty
                }
            }
            func rank(_ child: Element) -> Int { child.attributes["id"].flatMap { ranks[$0] } ?? .max }
            let inner: [String] = element.children.sorted { rank($0) < rank($1) }.flatMap(lines)
            return inner.isEmpty ? own(element).map { [$0] } ?? [] : inner
        }
        return lines(page)
    }

    private static func text(ofHOCR element: Element) -> String {
        if element.name.isEmpty { return String(element.text.map { $0.isWhitespace ? " " : $0 }) }
        // Of a word's alternatives, <ins> is the chosen one.
        if element.name == "del" { return "" }
        let parts: [String] = element.children.map(text(ofHOCR:))
        // White space between the characters of a word is indentation.
        if element.isOfClass("ocrx_word") { return parts.filter { !$0.allSatisfy(\.isWhitespace) }.joined() + " " }
        let isLine: Bool = element.isOfClass("ocr_line") || element.children.contains { $0.isOfClass("ocrx_word") }
        return parts.joined() + (isLine || ["p", "div", "br", "td"].contains(element.name) ? "\n" : "")
    }

    /// The body as XML. The document type and the head rarely are.
    private static func body(ofHTML text: String) throws(XMLReader.Malformed) -> String {
        guard let start = text.firstRange(of: "<body"), let end = text[start.upperBound...].firstRange(of: "</body>")
        else {
            throw XMLReader.Malformed(text: "it has no complete <body>")
        }
        return String(text[start.lowerBound..<end.upperBound]).replacing("&nbsp;", with: " ")
            .replacing("&shy;", with: "\u{AD}").replacing("<br>", with: "<br/>")
    }
}

/// An element with the attributes that these formats need, or a piece of text, which has no name. `XMLReader` bounds its depth.
private struct Element {
    var name: String = ""
    var attributes: [String: String] = [:]
    var children: [Element] = []
    var ownText: String = ""

    var text: String { ownText + children.map(\.text).joined() }
    var childrenByIndex: [Element] { children.sorted { $0.index < $1.index } }
    private var index: Int { attributes["index"].flatMap { Int($0) } ?? .max }

    func isOfClass(_ wanted: Substring) -> Bool { attributes["class"]?.split(separator: " ").contains(wanted) ?? false }

    func all(_ name: String) -> [Element] { outermost { $0.name == name } }

    func outermost(where isWanted: (Element) -> Bool) -> [Element] {
        isWanted(self) ? [self] : children.flatMap { $0.outermost(where: isWanted) }
    }
}

extension Element {
    fileprivate init(_ document: String) throws(XMLReader.Malformed) {
        var reader = XMLReader(Array(document.utf8))
        var open: [Element] = [Element()]
        while let event = try reader.next() {
            switch event {
            case .start(let name):
                open.append(Element(name: name))
                for key in ["CONTENT", "class", "id", "index", "regionRef"] {
                    open[open.count - 1].attributes[key] = try reader.attribute(key)
                }
            case .text(let bytes):
                open[open.count - 1].children.append(Element(ownText: String(decoding: bytes, as: UTF8.self)))
            case .end:
                let closed: Element = open.removeLast()
                open[open.count - 1].children.append(closed)
            }
        }
        self = open[0]
    }
}
