// A page that is to be read again, what a reader found on it, or why it found nothing.

import FoundationEssentials

/// The image of one page.
package struct ReaderPage: Hashable, Sendable {
    /// An absolute path of a PNG or JPEG file.
    package var path: String
    /// Tesseract's names, "deu+eng"; empty: not known.
    package var language: String
    /// Pixels per inch; 0: not known.
    package var dpi: Int
    /// For whom it is read, as part of a file's name: why it was not read is remembered for him alone. Empty: for nobody.
    package var job: String
    /// Which page of which job it is: others with the same picture get the answer for nothing. Empty: nobody's.
    package var owner: String

    package init(path: String, language: String = "", dpi: Int = 0, job: String = "", owner: String = "") {
        self.path = path
        self.language = language
        self.dpi = dpi
        self.job = job
        self.owner = owner
    }
}

/// What a reader found on a page.
package struct PageReading: Hashable, Sendable, Codable {
    /// Lines in reading order; empty for a page without text.
    package var text: String
    /// Mean score of the letters, 0...100; nil where the reader tells none.
    package var confidence: Float?
    /// What it cost, in millionths of a dollar.
    package var costMicros = 0
    /// By the clock.
    package var milliseconds = 0
    /// The `owner` of the page for which it was paid; nil where an earlier version has kept the answer.
    package var payer: String?
    /// Its words with their boxes, as `StoredPage` codes them with `text`; nil where the reader tells no boxes.
    var model: Data?

    package init(text: String, confidence: Float? = nil) {
        // Control characters of a stranger's text would reach terminals, and a form feed parts pages in exports.
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).joined(separator: "\n")
        self.text = String(
            String.UnicodeScalarView(
                lines.unicodeScalars.filter {
                    $0 == "\n" || $0 == "\t" || $0.properties.generalCategory != .control
                }))
        self.confidence = confidence
    }
}

/// Why a page was not read.
package struct ReaderFailure: Error, Hashable, Sendable, Codable {
    package enum Kind: String, Hashable, Sendable, Codable {
        /// The page: the model will not read it, did not come to its end, got stuck, or wrote something else.
        case refused, cut, loop, foreign
        /// The server has removed the special tokens that separate the cells of a table.
        case missingTags = "missing-tags"
        case unreadable, badAnswer = "bad-answer", rejected, crashed, timeout
        /// The reader.
        case busy, fault, unreachable, unusable, spent
        /// Nobody wants the page any more.
        case cancelled
    }

    package let kind: Kind
    /// One line for people. Never has a key.
    package let message: String
    /// Whether the reader can read no page at all now, so that pages wait for it. Otherwise this page stays as it was read first.
    package let isOfReader: Bool
    /// How long the reader wants to be left alone; nil where it does not say.
    package var wait: Duration?
    /// What the answers cost that are no text, in millionths of a dollar.
    package var costMicros = 0
    /// By the clock; nil where the page was not tried, or an earlier version has kept the failure.
    package var milliseconds: Int?

    package init(_ kind: Kind, _ message: String, isOfReader: Bool = false, wait: Duration? = nil) {
        self.kind = kind
        self.isOfReader = isOfReader
        self.wait = wait
        // Control characters of a stranger's text would reach terminals and logs.
        let printable = String(
            String.UnicodeScalarView(message.unicodeScalars.map { $0.value < 0x20 || $0.value == 0x7F ? " " : $0 }))
        var cut = ""
        for character in printable {
            guard cut.utf8.count + character.utf8.count <= ReaderLimits.messageByteCount else {
                cut += "…"
                break
            }
            cut.append(character)
        }
        self.message = cut
    }

    static let givenUp = ReaderFailure(.cancelled, "given up")
    static let answerTooLong = ReaderFailure(
        .badAnswer, "an answer of more than \(ReaderLimits.answerByteCount >> 20) MiB")
    static let textTooLong = ReaderFailure(.badAnswer, "the text has more than \(ReaderLimits.textByteCount >> 20) MiB")

    /// The failure of a reader that can read no page until somebody repairs it.
    static func unusable(_ message: String) -> ReaderFailure { ReaderFailure(.unusable, message, isOfReader: true) }

    /// Whether only a probe can tell if the page or the reader is to blame. Servers break down over single pages, too.
    var needsProbe: Bool { isOfReader || kind == .rejected || kind == .timeout }

    /// "refused: I am sorry, …".
    package var text: String { "\(kind.rawValue): \(message)" }
}
