// A recognised page as training needs it: each line's words and pixels. A worker makes it, so that no command decodes a scan.

import FoundationEssentials
import PageFormats
import PageModel

/// A recognised line.
package struct ScannedLine: Hashable, Sendable {
    /// Pixels around the line in its image, so that each sample can be cropped differently.
    static let margin: Int = 10

    /// In reading order. Only the sides of their boxes count, which are in the image of the line.
    package var words: [Word]
    /// Dark on light. Nil if the line is not horizontal, or the page has reached `PageLines.pixelLimit`.
    package var image: GreyImage?

    package init(words: [Word], image: GreyImage?) { (self.words, self.image) = (words, image) }

    package var text: String { words.map(\.text).joined(separator: " ") }
}

/// The lines of one page.
package struct PageLines: Sendable {
    /// What a worker sends.
    private struct Answer: Codable {
        /// A `StoredPage` with one line for each image.
        let words: Data
        let images: [GreyImage?]
        let filePageCount: Int
        let hasUnreadInk: Bool
        let isSingleLine: Bool
    }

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
    ///   - image: the page in the pixels of its outputs.
    ///   - isSingleLine: takes the whole image as one line.
    package init(_ stored: StoredPage, image page: GreyImage, isSingleLine: Bool) {
        self.isSingleLine = isSingleLine
        var recognised: Page = stored.page
        let map: PageMap = stored.geometry.output.left
        if map != .identity { recognised.move { map.point($0) } }
        recognised.changeLines { ($0.height, $0.descent) = ($0.height * map.d, $0.descent * map.d) }
        var found: [(columns: Range<Int>, rows: Range<Int>, words: [Word])] = recognised.lines.compactMap {
            $0.words.isEmpty ? nil : (Range(pixels: $0.box.left, $0.box.right), $0.rows, $0.words)
        }
        // The transcription is of the whole width, also where no word was found.
        if isSingleLine { found = [(0..<page.width, found.map(\.rows).hull, found.flatMap(\.words))] }
        var pixelCount: Int = 0
        for line in found {
            let reduction: Int = max(1, line.rows.count / Self.usefulHeight)
            let margin: Int = ScannedLine.margin * reduction
            let columns: Range<Int> = line.columns.lowerBound - margin..<line.columns.upperBound + margin
            let rows: Range<Int> = line.rows.lowerBound - margin..<line.rows.upperBound + margin
            pixelCount += (columns.count / reduction) * (rows.count / reduction)
            let words: [Word] = line.words.map { word in
                let own: Range<Int> = word.columns.clamped(to: line.columns)
                let (left, right) = (own.lowerBound - columns.lowerBound, own.upperBound - columns.lowerBound)
                // The rules of labelling are in whole percent.
                var cut = Word(
                    text: word.text, confidence: word.confidence.rounded(.down),
                    columns: left / reduction..<right / reduction)
                cut.source = word.source
                return cut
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
        guard let answer = try? JSONDecoder().decode(Answer.self, from: Data(encoded)), answer.filePageCount > 0,
            let read = StoredPage(decoding: Array(answer.words), text: "")?.page.lines,
            read.count == answer.images.count
        else { return nil }
        lines = zip(read, answer.images).map { ScannedLine(words: $0.words, image: $1) }
        (filePageCount, hasUnreadInk, isSingleLine) = (answer.filePageCount, answer.hasUnreadInk, answer.isSingleLine)
        for line in lines {
            guard let image = line.image else { continue }
            guard image.isValid, min(image.width, image.height) >= 2 * ScannedLine.margin,
                line.words.allSatisfy({ $0.columns.lowerBound >= 0 && $0.columns.upperBound <= image.width })
            else { return nil }
        }
    }

    /// The worker's answer.
    package func encoded() throws -> [UInt8] {
        let encoder = JSONEncoder()
        // White is all slashes in base64.
        encoder.outputFormatting = .withoutEscapingSlashes
        let box = PageBox(around: [])
        let paragraph = Paragraph(lines: lines.map { Line(words: $0.words, level: box) })
        var page = StoredPage(
            Page(number: 1, width: 0, height: 0, resolution: 0, regions: [Region(box: box, paragraphs: [paragraph])]))
        let answer = Answer(
            words: Data(page.encode(text: "") ?? []), images: lines.map(\.image), filePageCount: filePageCount,
            hasUnreadInk: hasUnreadInk, isSingleLine: isSingleLine)
        return Array(try encoder.encode(answer))
    }

    package var text: String { lines.map { $0.text + "\n" }.joined() }
    package var words: [Word] { lines.flatMap(\.words) }
}

extension [Word] {
    /// Without spaces.
    package var characterCount: Int { reduce(0) { $0 + $1.text.count } }

    /// The mean over the characters, 0...100.
    package var confidence: Double {
        reduce(0) { $0 + Double($1.confidence) * Double($1.text.count) } / Double(Swift.max(1, characterCount))
    }
}

extension Word {
    /// A word in the image of a line.
    package init(text: String, confidence: Float, columns: Range<Int>) {
        let box = PageBox(left: Double(columns.lowerBound), top: 0, right: Double(columns.upperBound), bottom: 0)
        self.init(text: text, box: box, confidence: confidence, source: .tesseract)
    }

    var columns: Range<Int> { Range(pixels: box.left, box.right) }
}

extension Line {
    /// Its box extended to the ascenders and descenders, as Tesseract does before it reads a line. Empty unless it is
    /// horizontal.
    fileprivate var rows: Range<Int> {
        guard quarterTurns == 0, start.x != end.x else { return 0..<0 }
        let lowest: Double = baseline(at: box.middle.x) + descent
        return Range(pixels: min(box.top, lowest - height), max(box.bottom, lowest))
    }
}

extension Range<Int> {
    fileprivate init(pixels from: Double, _ to: Double) {
        self = Int(from.rounded())..<Int(Swift.max(from, to).rounded())
    }
}
