// A recognised page as training needs it: each line's words and pixels. A worker makes it, so that no command decodes a scan.

import FoundationEssentials
import SystemSupport

/// A recognised word.
package struct LineWord: Codable, Hashable, Sendable {
    package var text: String
    /// 0...100.
    package var confidence: Double
    /// In the image of its line.
    package var columns: Range<Int>

    package init(text: String, confidence: Double, columns: Range<Int>) {
        (self.text, self.confidence, self.columns) = (text, confidence, columns)
    }
}

/// A recognised line.
package struct ScannedLine: Codable, Hashable, Sendable {
    /// Pixels around the line in its image, so that each sample can be cropped differently.
    static let margin: Int = 10

    /// In reading order.
    package var words: [LineWord]
    /// Dark on light. Nil if the line is not horizontal, or the page has reached `PageLines.pixelLimit`.
    package var image: GreyImage?

    package init(words: [LineWord], image: GreyImage?) { (self.words, self.image) = (words, image) }

    package var text: String { words.map(\.text).joined(separator: " ") }
}

/// The lines of one page.
package struct PageLines: Codable, Sendable {
    /// Tesseract's page segmentation mode that reads the whole image as one line.
    package static let singleLineMode: Int = 7
    /// Keeps the encoded page within the size of a result.
    private static let pixelLimit: Int = 9 << 20
    /// The most rows that Tesseract's networks read. Lines are reduced towards it.
    private static let usefulHeight: Int = 48

    package private(set) var lines: [ScannedLine] = []
    /// Of the whole file.
    package var filePageCount: Int = 1
    /// Whether much ink gave no words, as with handwriting.
    package var hasUnreadInk: Bool = false
    /// Whether the image is one line, so that its transcription need not be searched.
    package private(set) var isSingleLine: Bool = false

    package init(lines: [ScannedLine]) { self.lines = lines }

    /// Cuts the lines of a page.
    ///
    /// - Parameters:
    ///   - hocr: the element of one page, with boxes in the pixels of `page`.
    ///   - isSingleLine: takes the whole image as one line.
    package init(hocr: [UInt8], page: GreyImage, isSingleLine: Bool) throws(XMLReader.Malformed) {
        self.isSingleLine = isSingleLine
        var found: [LocatedLine] = try LocatedLine.all(in: hocr)
        if isSingleLine {
            let words: [LineWord] = found.flatMap(\.words)
            // The transcription is of the whole width, also where no word was found.
            found = [LocatedLine(columns: 0..<page.width, rows: found.map(\.rows).hull, words: words)]
        }
        var pixelCount: Int = 0
        for line in found {
            let reduction: Int = max(1, line.rows.count / Self.usefulHeight)
            let margin: Int = ScannedLine.margin * reduction
            let columns: Range<Int> = line.columns.lowerBound - margin..<line.columns.upperBound + margin
            let rows: Range<Int> = line.rows.lowerBound - margin..<line.rows.upperBound + margin
            pixelCount += (columns.count / reduction) * (rows.count / reduction)
            let words: [LineWord] = line.words.map { word in
                let own: Range<Int> = word.columns.clamped(to: line.columns)
                let (left, right) = (own.lowerBound - columns.lowerBound, own.upperBound - columns.lowerBound)
                return LineWord(
                    text: word.text, confidence: word.confidence, columns: left / reduction..<right / reduction)
            }
            let isCut: Bool = !line.rows.isEmpty && !line.columns.isEmpty && pixelCount <= Self.pixelLimit
            let image: GreyImage? = isCut ? page.cropped(columns: columns, rows: rows, reduction: reduction) : nil
            lines.append(ScannedLine(words: words, image: image))
        }
        // Tesseract reads negatives, such as those of microfilm, inverted.
        let images: [GreyImage] = lines.compactMap(\.image)
        if 4 * images.count(where: \.isNegative) > 3 * images.count {
            for index in lines.indices { lines[index].image = lines[index].image?.inverted }
        }
    }

    /// Reads a worker's answer. Nil if it is inconsistent.
    package init?(encoded: [UInt8]) {
        guard let page = try? JSONDecoder().decode(PageLines.self, from: Data(encoded)), page.filePageCount > 0,
            page.words.allSatisfy({ (0...100).contains($0.confidence) })
        else { return nil }
        for line in page.lines {
            guard let image = line.image else { continue }
            guard image.isValid, min(image.width, image.height) >= 2 * ScannedLine.margin,
                line.words.allSatisfy({ $0.columns.lowerBound >= 0 && $0.columns.upperBound <= image.width })
            else { return nil }
        }
        self = page
    }

    /// The worker's answer.
    package func encoded() throws -> [UInt8] {
        let encoder = JSONEncoder()
        // White is all slashes in base64.
        encoder.outputFormatting = .withoutEscapingSlashes
        return Array(try encoder.encode(self))
    }

    package var text: String { lines.map { $0.text + "\n" }.joined() }
    package var words: [LineWord] { lines.flatMap(\.words) }
}

extension [LineWord] {
    /// Without spaces.
    package var characterCount: Int { reduce(0) { $0 + $1.text.count } }

    /// The mean over the characters, 0...100.
    package var confidence: Double {
        reduce(0) { $0 + $1.confidence * Double($1.text.count) } / Double(Swift.max(1, characterCount))
    }
}

/// A line of the product's own hOCR, in the pixels of its page.
private struct LocatedLine {
    var columns: Range<Int>
    /// Empty if the line is not horizontal.
    var rows: Range<Int>
    var words: [LineWord] = []

    static func all(in hocr: [UInt8]) throws(XMLReader.Malformed) -> [LocatedLine] {
        try HOCRPage.all(in: hocr).flatMap(\.lines).compactMap { line in
            let words: [LineWord] = line.words.compactMap { word in
                guard case let box = word.title["bbox"], box.count == 4 else { return nil }
                let confidence: Double = min(max(word.title["x_wconf"].first ?? 0, 0), 100)
                return LineWord(text: word.text, confidence: confidence, columns: range(box[0], box[2]))
            }
            guard case let box = line.title["bbox"], box.count == 4, !words.isEmpty else { return nil }
            return LocatedLine(columns: range(box[0], box[2]), rows: rows(of: box, line.title), words: words)
        }
    }

    /// Extends a box to the row's ascenders and descenders, as Tesseract does before it reads a line.
    private static func rows(of box: [Double], _ title: HOCRPage.Title) -> Range<Int> {
        guard case let baseline = title["baseline"], baseline.count == 2 else { return 0..<0 }
        let lowest: Double =
            box[3] + baseline[1] + baseline[0] * (box[2] - box[0]) / 2 + (title["x_descenders"].first ?? 0)
        return range(min(box[1], lowest - (title["x_size"].first ?? 0)), max(box[3], lowest))
    }

    private static func range(_ from: Double, _ to: Double) -> Range<Int> {
        Int(from.rounded())..<Int(max(from, to).rounded())
    }

}
