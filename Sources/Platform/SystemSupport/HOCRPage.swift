// Reads the lines and words of the hOCR that workers write.

/// One `ocr_page`.
package struct HOCRPage {
    /// The properties in an element's `title`.
    package struct Title {
        fileprivate let text: String

        /// The numbers of a property; none if it is missing.
        package subscript(name: String) -> [Double] {
            for property in text.utf8.split(separator: UInt8(ascii: ";")) {
                let fields: [Substring.UTF8View] = property.split(separator: UInt8(ascii: " "))
                guard fields.first?.elementsEqual(name.utf8) == true else { continue }
                return fields.dropFirst().compactMap { Double(Substring($0)) }.filter { abs($0) < numberLimit }
            }
            return []
        }
    }

    /// An `ocrx_word`.
    package struct Word {
        package let title: Title
        package fileprivate(set) var text: String = ""
    }

    /// A line, heading or caption.
    package struct Line {
        package let title: Title
        /// Never blank.
        package fileprivate(set) var words: [Word] = []
    }

    /// Far beyond any coordinate, and safe to convert to an integer.
    private static let numberLimit: Double = 1e7

    package let title: Title
    /// Those with words, in reading order.
    package private(set) var lines: [Line] = []

    /// The pages of a result's hOCR, which has no head or foot.
    package static func all(in hocr: [UInt8]) throws(XMLReader.Malformed) -> [HOCRPage] {
        var reader = XMLReader("<body>".utf8 + hocr + "</body>".utf8)
        var pages: [HOCRPage] = []
        var (line, word, depth): (Line?, Word?, Int) = (nil, nil, 0)
        func title() throws(XMLReader.Malformed) -> Title { Title(text: try reader.attribute("title") ?? "") }
        while let event = try reader.next() {
            switch event {
            case .text(let bytes): if word != nil { word?.text += String(decoding: bytes, as: UTF8.self) }
            case .start("span"):
                depth += 1
                if depth == 1 { line = Line(title: try title()) }
                if depth == 2 { word = Word(title: try title()) }
            case .end("span"):
                if depth == 2, let word = word.take(), !word.text.allSatisfy(\.isWhitespace) {
                    line?.words.append(word)
                }
                if depth == 1, let line = line.take(), !line.words.isEmpty, !pages.isEmpty {
                    pages[pages.count - 1].lines.append(line)
                }
                depth -= 1
            case .start("div"):
                if try reader.attribute("class") == "ocr_page" { pages.append(HOCRPage(title: try title())) }
            default: break
            }
        }
        return pages
    }
}
