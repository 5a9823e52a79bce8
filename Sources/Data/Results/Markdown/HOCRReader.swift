// Reads the hOCR of results that releases up to 0.4 have stored into the page model. There, `<` and `>` occur only around
// tags, so scanning for them suffices. `XMLReader` would take most of the time of a Markdown export.

import ClusterModel
internal import Glibc
import PageModel

/// Reads lines and words, which is all that Markdown takes from hOCR.
struct HOCRReader {
    /// Far beyond any coordinate, and safe to convert to an integer.
    private static let numberLimit: Double = 1e7

    private let hocr: [UInt8]

    /// The pages of a result's hOCR, which has no head or foot. Each has its lines in one paragraph. Nil if it is malformed.
    static func pages(in hocr: [UInt8]) -> [Page]? { HOCRReader(hocr: hocr).pages() }

    private func pages() -> [Page]? {
        var pages: [Page] = []
        var (line, word, depth, position): (Line?, Word?, Int, Int) = (nil, nil, 0, 0)
        while let start = end(of: "<", in: position..<hocr.count) {
            guard let stop = end(of: ">", in: start..<hocr.count) else { return nil }
            if word != nil {
                guard let text = text(in: position..<start - 1) else { return nil }
                word?.text += text
            }
            position = stop
            let tag: Range<Int> = start - 1..<stop
            if end(of: "<span", in: tag) != nil {
                depth += 1
                if depth == 1 { line = self.line(tag) }
                if depth == 2 { word = self.word(tag) }
            } else if end(of: "</span", in: tag) != nil {
                if depth == 2, let word = word.take(), !word.text.allSatisfy(\.isWhitespace) {
                    line?.words.append(word)
                }
                if depth == 1, let line = line.take(), !line.words.isEmpty, !pages.isEmpty {
                    pages[pages.count - 1].regions[0].paragraphs[0].lines.append(line)
                }
                depth -= 1
            } else if end(of: "ocr_page", in: tag) != nil {
                let box: PageBox = box(tag)
                pages.append(
                    Page(
                        number: pages.count + 1, width: Int(box.width), height: Int(box.height), resolution: 0,
                        regions: [Region(box: box, paragraphs: [Paragraph(lines: [])])]))
            }
        }
        return depth == 0 ? pages : nil
    }

    private func line(_ tag: Range<Int>) -> Line {
        var line = Line(words: [], level: box(tag))
        line.height = numbers("x_size", in: tag).first ?? line.height
        line.quarterTurns = -Int(((numbers("textangle", in: tag).first ?? 0) / 90).rounded()) & 3
        // A line without a baseline gets one of no length.
        let baseline: Double? = numbers("baseline", in: tag).last
        line.start.y = line.box.bottom + (baseline ?? 0)
        line.end = PagePoint(x: baseline == nil ? line.box.left : line.box.right, y: line.start.y)
        return line
    }

    private func word(_ tag: Range<Int>) -> Word {
        let confidence = Float(numbers("x_wconf", in: tag).first ?? 0)
        // Those releases have no other mark of a PDF's own text.
        return Word(
            text: "", box: box(tag), confidence: confidence, source: confidence == 100 ? .nativeText : .tesseract)
    }

    private func box(_ tag: Range<Int>) -> PageBox {
        guard case let sides = numbers("bbox", in: tag), sides.count == 4 else { return PageBox(around: []) }
        return PageBox(left: sides[0], top: sides[1], right: sides[2], bottom: sides[3])
    }

    /// The numbers of a property in the `title` of a tag; none if it is missing.
    private func numbers(_ name: StaticString, in tag: Range<Int>) -> [Double] {
        guard let start = end(of: name, in: tag) else { return [] }
        let values: ArraySlice<UInt8> = hocr[start..<tag.upperBound].prefix {
            $0 == 0x20 || $0 > UInt8(ascii: "'") && $0 != UInt8(ascii: ";")
        }
        return values.split(separator: 0x20).compactMap { digits in
            let text = String(decoding: digits, as: UTF8.self)
            return (Int(text).map { Double($0) } ?? Double(text)).flatMap { abs($0) < Self.numberLimit ? $0 : nil }
        }
    }

    private func text(in range: Range<Int>) -> String? {
        guard end(of: "&", in: range) != nil else { return String(decoding: hocr[range], as: UTF8.self) }
        var reader = XMLReader(Array(hocr[range]))
        return (try? reader.text()).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The index after the first occurrence of some text.
    private func end(of text: StaticString, in range: Range<Int>) -> Int? {
        hocr.withUnsafeBytes { bytes in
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
