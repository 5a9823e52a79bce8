// Reads the lines and words of the hOCR that workers write. There, `<` and `>` occur only around tags, so scanning for them
// suffices. `XMLReader` would take most of the time of a Markdown export.

import Glibc

/// One `ocr_page`.
package struct HOCRPage {
    /// The properties in an element's `title`.
    package struct Title {
        /// The whole hOCR, and where the element's start tag is in it.
        fileprivate let bytes: [UInt8]
        fileprivate let tag: Range<Int>

        /// The numbers of a property; none if it is missing.
        package subscript(name: StaticString) -> [Double] {
            guard var start = bytes.end(of: name, in: tag) else { return [] }
            var numbers: [Double] = []
            numbers.reserveCapacity(4)
            while start < tag.upperBound, bytes[start] == UInt8(ascii: " ") {
                var (end, whole): (Int, Double?) = (start + 1, 0)
                while end < tag.upperBound, bytes[end] > UInt8(ascii: "'"), bytes[end] != UInt8(ascii: ";") {
                    if let value = whole, bytes[end] &- 0x30 < 10 {
                        whole = 10 * value + Double(bytes[end] - 0x30)
                    } else {
                        whole = nil
                    }
                    end += 1
                }
                let number: Double? = whole ?? Double(String(decoding: bytes[(start + 1)..<end], as: UTF8.self))
                if let number, abs(number) < numberLimit { numbers.append(number) }
                start = end
            }
            return numbers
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
        var pages: [HOCRPage] = []
        var (line, word, depth, position): (Line?, Word?, Int, Int) = (nil, nil, 0, 0)
        while let start = hocr.end(of: "<", in: position..<hocr.count) {
            guard let end = hocr.end(of: ">", in: start..<hocr.count) else { throw .init(text: "a tag does not end") }
            if word != nil { word?.text += try text(hocr, in: position..<start - 1) }
            position = end
            let title = Title(bytes: hocr, tag: start - 1..<end)
            if hocr.end(of: "<span", in: title.tag) != nil {
                depth += 1
                if depth == 1 { line = Line(title: title) }
                if depth == 2 { word = Word(title: title) }
            } else if hocr.end(of: "</span", in: title.tag) != nil {
                if depth == 2, let word = word.take(), !word.text.allSatisfy(\.isWhitespace) {
                    line?.words.append(word)
                }
                if depth == 1, let line = line.take(), !line.words.isEmpty, !pages.isEmpty {
                    pages[pages.count - 1].lines.append(line)
                }
                depth -= 1
            } else if hocr.end(of: "ocr_page", in: title.tag) != nil {
                pages.append(HOCRPage(title: title))
            }
        }
        guard depth == 0 else { throw .init(text: "it is truncated") }
        return pages
    }

    private static func text(_ hocr: [UInt8], in range: Range<Int>) throws(XMLReader.Malformed) -> String {
        guard hocr.end(of: "&", in: range) != nil else { return String(decoding: hocr[range], as: UTF8.self) }
        var reader = XMLReader(Array(hocr[range]))
        return String(decoding: try reader.text(), as: UTF8.self)
    }
}

extension [UInt8] {
    /// The index after the first occurrence of some text.
    fileprivate func end(of text: StaticString, in range: Range<Int>) -> Int? {
        withUnsafeBytes { bytes in
            let length: Int = text.utf8CodeUnitCount
            var start: Int = range.lowerBound
            while let base = bytes.baseAddress, start + length <= range.upperBound,
                let found = memchr(base + start, CInt(text.utf8Start[0]), range.upperBound - length + 1 - start)
            {
                start = UnsafeRawPointer(found) - base + 1
                if memcmp(found, text.utf8Start, length) == 0 { return start - 1 + length }
            }
            return nil
        }
    }
}
