// Words and lines with their positions on a page, and the conversion of a line from visual order to reading order.

import PageLayout
import SystemSupport

/// A recognised or typeset word, with its box in the pixels of the page as it was recognised.
struct PositionedWord {
    /// In reading order. That of a typeset word is in the order of its glyphs until `WordOverlay` has placed it.
    var text: String
    var box: PageBox
    /// 0...100.
    var confidence: Float = 100
    /// Before it.
    var spaces: Int = 1
    var isRightToLeft: Bool = false
    var isTypeset: Bool = false
    /// Whether it is a reading that unread letters continue.
    var isFragment: Bool = false
    /// Of a short reading of a picture.
    var setting: Setting?

    enum Setting: Equatable {
        /// Among other marks, or with more marks than characters.
        case refuted
        /// Alone on a plain ground, as so many marks.
        case isolated(markCount: Int)
    }
}

/// A line of text on a page: its words, box, rotation and baseline.
struct PositionedLine {
    var words: [PositionedWord]
    var box: PageBox
    /// Clockwise, 0...3.
    var quarterTurns: Int = 0
    /// The baseline of a level line at x is `baseline + slope * x`.
    var baseline: Double = 0
    var slope: Double = 0
    var height: Double = 0
    /// Of a line that is added: whether it may join a block in which it lies, and else whether it begins one.
    var mayJoin: Bool = false
    var beginsBlock: Bool = false
    /// Where blocks are to follow the order of their lines' ranks.
    var rank: Int?
    /// The same for all lines of a paragraph that was read.
    var paragraph: Int = 0
    /// The same for all lines of a table.
    var table: Int?
    /// In that table, from 0.
    var cell: (row: Int, column: Int)?
}

extension PositionedLine {
    static func rightToLeftShare(_ scalars: some Sequence<Unicode.Scalar>) -> Double {
        let letters: [Unicode.Scalar] = scalars.filter(\.properties.isAlphabetic)
        return Double(letters.count(where: BidiOrder.isRightToLeft)) / Double(max(letters.count, 1))
    }

    /// Brings the words of a line, and the characters of its typeset ones, into reading order.
    mutating func order(isPageRightToLeft: Bool) {
        var words: [PositionedWord] = words.sorted {
            $0.box.levelled(quarterTurns: quarterTurns).left < $1.box.levelled(quarterTurns: quarterTurns).left
        }
        for index in words.indices { words[index].spaces = 1 }
        let scalars = words.lazy.flatMap(\.text.unicodeScalars)
        if !scalars.contains(where: { BidiOrder.isRightToLeft($0) && !$0.properties.isBidiControl }) {
            for index in words.indices where words[index].isTypeset {
                words[index].text = Self.withoutDirectionMarks(words[index].text)
            }
        } else {
            let share: Double = Self.rightToLeftShare(scalars)
            words = PositionedWord.inReadingOrder(
                words, quarterTurns: quarterTurns, isRightToLeft: share > (isPageRightToLeft ? 0.25 : 0.75))
        }
        for index in words.indices where words[index].isTypeset { words[index].text = Self.plain(words[index].text) }
        self.words = words
    }

    /// They change nothing in a left-to-right line. A word that has nothing else stays as it is.
    private static func withoutDirectionMarks(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 > 0x7F }) else { return text }
        let kept: String.UnicodeScalarView = text.unicodeScalars.filter { !$0.properties.isBidiControl }
        return kept.isEmpty ? text : String(kept)
    }

    /// Ligatures and Arabic presentation forms become their letters, and what XML cannot hold becomes U+FFFD.
    private static func plain(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 < 0x20 || $0 == 0xEF }) else { return text }
        return text.unicodeScalars.map { scalar in
            if scalar.value < 0x20 || scalar.value | 1 == 0xFFFF { return "\u{FFFD}" }
            let isForm: Bool = (0xFB00...0xFDFF).contains(scalar.value) || (0xFE70...0xFEFC).contains(scalar.value)
            return isForm ? String(scalar).normalised(.nfkc).filter { $0 != " " } : String(scalar)
        }.joined()
    }
}

extension String {
    /// Its letters and digits, without case and accents.
    var foldedLetters: [Unicode.Scalar] { folded.unicodeScalars.filter(\.isAlphanumeric) }
}
