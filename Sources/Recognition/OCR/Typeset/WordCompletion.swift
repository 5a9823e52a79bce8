// Completes a word of which the PDF has one part as text and the rest as a picture or as outlines. Flattening
// transparency cuts words in this way.

import PageLayout
import SystemSupport

/// What the reading of a line, as the page shows it, says about one of its typeset words.
enum WordCompletion {
    /// Nothing continues it.
    case whole
    /// The page shows more than the PDF has, but the reading is too uncertain to be used.
    case suspect
    /// The whole word, the indices of the typeset words that are its parts, and whether the picture is certainly text.
    /// A marker, a bar or a frame is read as one confident character too.
    case completed(PositionedWord, parts: [Int], isProven: Bool)

    private enum Rules {
        /// A reading with less is that of a drawing.
        static let plausible: Float = 65
        /// In heights of the word, for each added character. A narrower extension is the reading of no ink.
        static let characterWidth: Double = 0.08
        /// In those heights. No letter has a longer stroke.
        static let stroke: Double = 1.3
        /// So many signs in a row are a leader or a rule.
        static let leaderLength: Int = 3
        /// A picture is text if it has so many different letters and digits in the word, or in another one within
        /// `reach` of it.
        static let textLength: Int = 3
        static let reach: Double = 4
    }

    /// - Parameters:
    ///   - words: the typeset words of the line, from left to right.
    ///   - readings: of that line. All boxes are level.
    ///   - longestStroke: the length of the longest upright stroke that passes through a box.
    init(
        of index: Int, among words: [PositionedWord], readings: [PositionedWord], isInDictionary: (String) -> Bool,
        longestStroke: (PageBox) -> Double
    ) {
        func covers(_ read: PositionedWord, _ word: PositionedWord) -> Bool {
            let shared: PageBox = read.box.intersection(word.box)
            return shared.height > 0 && shared.width > min(word.box.width, word.box.height) / 2
        }
        self = .whole
        guard let read = readings.first(where: { covers($0, words[index]) }), read.confidence >= Rules.plausible
        else { return }
        let parts: [Int] = words.indices.filter { covers(read, words[$0]) }
        let (own, texts) = (parts.reduce(words[index].box) { $0.union(words[$1].box) }, parts.map { words[$0].text })
        var (before, after) = (own, own)
        (before.left, before.right) = (min(own.left, read.box.left), own.left)
        (after.left, after.right) = (own.right, max(own.right, read.box.right))
        let box: PageBox = before.union(after)
        let addedCount: Int = read.text.count - texts.joined().count
        let addedWidth: Double = box.width - parts.reduce(0) { $0 + words[$1].box.width }
        // A tick and its axis are read as a digit of their label.
        guard addedCount > 0, addedWidth >= Double(addedCount) * Rules.characterWidth * box.height,
            !Self.hasRule(read.text, besides: words[index].text),
            max(longestStroke(before), longestStroke(after)) <= Rules.stroke * box.height
        else { return }
        let added: [Unicode.Scalar] = read.text.foldedLetters.difference(from: texts.joined().foldedLetters).compactMap
        {
            if case .insert(_, let letter, _) = $0 { letter } else { nil }
        }
        guard read.confidence >= WordOverlay.confident, let text = Self.spelling(read.text, with: texts) else {
            self = added.isEmpty ? .whole : .suspect
            return
        }
        let beside: [PositionedWord] = readings.filter { other in
            other.confidence >= WordOverlay.confident && other.box.intersection(box).width > -Rules.reach * box.height
                && !words.contains { covers(other, $0) || covers($0, other) }
        }
        let isLong: Bool = ([added] + beside.map(\.text.foldedLetters)).contains { Set($0).count >= Rules.textLength }
        let repairsWord: Bool =
            text.count >= Rules.textLength && text.allSatisfy(\.isLetter) && isInDictionary(text)
            && !texts.allSatisfy(isInDictionary)
        self = .completed(
            PositionedWord(text: text, box: box, confidence: read.confidence), parts: parts,
            isProven: isLong || repairsWord || parts.count > 1 && added.count > 1)
    }

    private static func hasRule(_ read: String, besides own: String) -> Bool {
        func hasRule(_ text: String) -> Bool {
            text.contains("|")
                || text.split { $0.isLetter || $0.isNumber }.contains { $0.count >= Rules.leaderLength }
        }
        return hasRule(read) && !hasRule(own)
    }

    /// The reading with the PDF's own characters, whose case and accents it may have misread. Nil if it lacks any, or
    /// has nothing between two parts.
    private static func spelling(_ read: String, with parts: [String]) -> String? {
        var characters: [Character] = Array(read)
        let folded: [String] = characters.map { String($0).folded }
        var start: Int = 0
        for part in parts {
            guard let range = folded.dropFirst(start).firstRange(of: part.map { String($0).folded }) else { return nil }
            characters.replaceSubrange(range, with: part)
            start = range.upperBound + 1
        }
        return String(characters)
    }
}
