// A page and its text.

import ClusterModel

package struct PageAnswer: Encodable, Sendable {
    package var job: JSONValue
    package var outcome: String
    package var language: String
    /// Numbers as in the whole file, from 1.
    package var page: Int
    package var firstPage: Int
    package var lastPage: Int
    /// Of the whole file; nil while it is not known.
    @Known package var pageCount: Int?
    /// The neighbours in the file, which may belong to other jobs; nil at its ends.
    @Known package var previous: PageLocation?
    @Known package var next: PageLocation?
    package var text: String = ""
    /// The lines of `text` that are rows of tables.
    package var tables: [TableLines] = []
    /// 0...100; nil where there is no word.
    @Known package var confidence: Float?
    /// Pixels of the upright page, to which the boxes of words belong.
    package var width: Int = 0
    package var height: Int = 0
    /// Degrees by which the image must be rotated clockwise to match the orientation of its text.
    package var rotation: Int = 0
    /// Degrees by which it was straightened on top of that.
    package var skew: Float = 0
    /// Nil for a result of a release up to 0.4 without the output `words`.
    @Known package var words: [WordBox]?
    /// The fallback engine that produced `text`; nil if Tesseract did.
    @Known package var reader: String?
    /// Much of the ink on the page gave no words.
    package var hasUnreadInk = false
    /// What of the page is damaged.
    @Known package var damage: String?
    /// The text of the page is in the sink of its batch, not in the cluster.
    package var isElsewhere: Bool = false
}

/// The words of a page that was recognised once more. The members replace those of the same names in `PageAnswer`.
package struct PageWords: Encodable, Hashable, Sendable {
    package var words: [WordBox]
    package var width: Int
    package var height: Int
    package var rotation: Int
    package var skew: Float
    /// False if this reading differs from the stored text, as it can after a second pass.
    package var hasSameText: Bool

    /// - Parameters:
    ///   - reading: the page as it was read just now.
    ///   - storedText: the text of its job's result.
    package init(_ reading: PageAnswer, storedText: String) {
        (words, width, height) = (reading.words ?? [], reading.width, reading.height)
        (rotation, skew, hasSameText) = (reading.rotation, reading.skew, reading.text == storedText)
    }
}

/// Where a table is in the text of a page.
package struct TableLines: Encodable, Hashable, Sendable {
    /// From 0.
    package var firstLine: Int
    package var rowCount: Int
}

/// Identifies a page of a file by its number and the job that holds it.
package struct PageLocation: Encodable, Hashable, Sendable {
    /// 32 hexadecimal digits.
    package var job: String
    /// As in the whole file, from 1.
    package var page: Int

    package init(job: String, page: Int) {
        self.job = job
        self.page = page
    }
}

/// A word as the output `words` has it (docs/reference/formats.md#output-formats).
package struct WordBox: Codable, Hashable, Sendable {
    package var text: String
    package var confidence: Float
    /// x0, y0, x1, y1 in pixels from the upper left corner.
    package var box: [Int]
    package var line: Int
    package var block: Int
    /// Of a word in a table, each from 1.
    package var table: Int?
    package var row: Int?
    package var column: Int?
}

/// An image that browsers show.
package struct Picture: Hashable, Sendable {
    /// What a browser takes, by the first bytes of a file. Their own decoders are made for hostile files.
    package enum Format: String, CaseIterable, Hashable, Sendable {
        case jpeg = "image/jpeg"
        case png = "image/png"
        case gif = "image/gif"
        case webp = "image/webp"
        case bmp = "image/bmp"

        /// Nil for all others, TIFF, PDF and JPEG 2000 among them.
        package init?(firstBytes bytes: some Sequence<UInt8>) {
            let head = Array(bytes.prefix(12))
            func has(_ mark: [UInt8], at offset: Int = 0) -> Bool { head.dropFirst(offset).starts(with: mark) }
            if has([0xFF, 0xD8, 0xFF]) {
                self = .jpeg
            } else if has([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A]) {
                self = .png
            } else if has(Array("GIF8".utf8)) {
                self = .gif
            } else if has(Array("RIFF".utf8)), has(Array("WEBP".utf8), at: 8) {
                self = .webp
            } else if has(Array("BM".utf8)) {
                self = .bmp
            } else {
                return nil
            }
        }
    }

    package let format: Format
    package let bytes: [UInt8]

    package init(format: Format, bytes: [UInt8]) {
        self.format = format
        self.bytes = bytes
    }
}
