// Finds the words of a PDF in whose place its scan clearly shows another word, such as "REDACTED".

import PageLayout

struct CoveringLabels {
    private enum Rules {
        /// A reading is a label from this confidence and length.
        static let confidence: Float = 88
        static let length: Int = 4
        /// A label with any confidence, because recognition loses count of equal letters.
        static let mask: String = "xxx"
    }

    private let readings: [PositionedWord]
    /// The words of the PDF. A reading that is among them is neither a label nor noise.
    let vocabulary: Set<String>

    init(_ entries: [TextAudit.Entry], in lines: [PositionedLine]) {
        (readings, vocabulary) = (lines.flatMap(\.words), Set(entries.map(\.word.placed.text)))
    }

    /// Whether a word of the PDF has a label.
    func cover(_ entry: TextAudit.Entry) -> Bool { readings.contains { isLabel($0, on: entry) } }

    /// The readings that the page shows instead of some words.
    func all(on entries: [TextAudit.Entry]) -> [PositionedWord] {
        readings.filter { read in !read.isTypeset && entries.contains { isLabel(read, on: $0) } }
    }

    private func isLabel(_ read: PositionedWord, on entry: TextAudit.Entry) -> Bool {
        let (share, text): (Double, String) = (TextAudit.share(of: read.box, on: entry.word), entry.word.placed.text)
        guard share > TextAudit.touchingShare, !vocabulary.contains(read.text) else { return false }
        // Recognition may divide a word, or miss a part of it.
        let whole: String = readings.filter { TextAudit.share(of: $0.box, on: entry.word) > TextAudit.letterShare }
            .map(\.text).joined()
        guard whole != text, !text.contains(read.text) else { return false }
        return read.text.lowercased().contains(Rules.mask)
            || read.confidence >= Rules.confidence && read.text.count >= Rules.length
                && !Self.mayMisread(entry, as: read.text, share: share)
    }

    /// Another script and an inverted word are confidently read as the characters that they resemble, one for each.
    private static func mayMisread(_ entry: TextAudit.Entry, as read: String, share: Double) -> Bool {
        let text: String = entry.word.placed.text
        if entry.isForeign, read.count == text.count, share > TextAudit.letterShare { return true }
        let gainsCapitals: Bool = read.count(where: \.isUppercase) - text.count(where: \.isUppercase) >= Rules.length
        return entry.isRotated && !gainsCapitals
            && (abs(read.count - text.count) <= 1 || !read.contains(where: \.isLetter))
    }
}
