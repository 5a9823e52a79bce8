// The lines of text that are typical of a page, for finding its orientation, script and language.

import CImages
import CLayout
import ClusterModel
import PageModel

/// The body of one page as it lies now; a page that was turned or straightened needs another one.
final class PageBody {
    /// A line, and the model that read it.
    struct Key: Hashable {
        var language: String
        var quarterTurns: Int
        var index: Int
    }

    /// What was read so far, so that no line is read twice.
    var readings: [Key: LineReading] = [:]
    private let handle: OpaquePointer

    /// Less text, in line heights, or a smaller lead over the other axis can be a picture's or a table's columns.
    private static let clearLength = 60
    private static let clearLead = 2

    /// - Throws: `outOfMemory`.
    init(_ page: borrowing DecodedPage) throws(Failure) {
        guard let image = page.image, let handle = ocr_body_create(image) else {
            throw Failure(.outOfMemory, "no memory for a small copy of the page")
        }
        self.handle = handle
    }

    deinit { ocr_body_free(handle) }

    /// The two clockwise rotations, in quarter turns, that make most of the text horizontal.
    var levelTurns: [Int] { length(1) > length(0) ? [1, 3] : [0, 2] }

    /// Whether the text along the other axis is at most a running head or a caption.
    var hasClearAxis: Bool {
        max(length(0), length(1)) >= max(Self.clearLength, Self.clearLead * min(length(0), length(1)))
    }

    /// A line that is horizontal when the page is turned clockwise, cut out and turned; nil after the last. The first few are
    /// spread over the page.
    func line(_ index: Int, of page: borrowing DecodedPage, quarterTurns: Int) -> LineImage? {
        guard let image = page.image else { return nil }
        return ocr_body_line(handle, image, Int32(quarterTurns), Int32(index)).map(LineImage.init)
    }

    /// The first of those lines in one image; nil where there is none.
    func excerpt(of page: borrowing DecodedPage, quarterTurns: Int, lineCount: Int) -> LineImage? {
        guard let image = page.image else { return nil }
        return ocr_body_excerpt(handle, image, Int32(quarterTurns), Int32(lineCount)).map(LineImage.init)
    }

    private func length(_ quarterTurns: Int32) -> Int { Int(ocr_body_text_length(handle, quarterTurns)) }
}

/// The image of one line of text, of a few, or of a word.
final class LineImage {
    let image: OpaquePointer

    /// Takes `image` over.
    init(_ image: OpaquePointer) { self.image = image }

    /// Cuts a word out of its page.
    convenience init?(_ word: Word, on page: borrowing DecodedPage) {
        let (box, margin) = (word.box, word.box.height / 4)
        let part: OpaquePointer? = ocr_image_part(
            page.image, Int32(box.left - margin), Int32(box.top - margin), Int32(box.right + margin),
            Int32(box.bottom + margin))
        guard let part else { return nil }
        self.init(part)
    }

    deinit { ocr_image_free(image) }
}

/// What an engine makes of some lines, to be compared with other engines and other ways to hold the page.
struct LineReading {
    /// Words parted by spaces, lines by line feeds.
    var text = ""
    /// Letters of words that were read with some confidence, each counted with that of its word. Upside down or in a foreign
    /// script next to none are left.
    var letters = 0.0
    /// The same of words that the model's dictionary has.
    var knownLetters = 0.0

    /// All that were read, with any confidence.
    var characters: Double { Double(text.unicodeScalars.count { !$0.properties.isWhitespace }) }

    /// Whether `letters` has at least this share of them. True without any.
    func isConfident(_ share: Double) -> Bool { letters >= share * characters }

    mutating func append(_ other: LineReading) {
        text += other.text
        letters += other.letters
        knownLetters += other.knownLetters
    }
}
