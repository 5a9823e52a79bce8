// Which of two readings of a scan has fewer word errors (docs/guides/existing-ocr.md#how-the-reading-is-chosen).
//
// The confidences of other engines mean other things, or are missing, so only those of the new reading count. Words that
// both readings have decide nothing. Each other word is evidence for its reading or against it.

import PageModel
import SystemSupport

/// An existing reading against a new one.
package struct ReadingComparison {
    private enum Kind: Int { case longKnown, shortKnown, longUnknown, debris }

    /// A run of letters and digits. One that is hyphenated at the end of a line is joined.
    private struct Token {
        let text: String
        let key: String
        let word: Word
    }

    /// A token that one reading has more often than the other.
    private typealias Surplus = (key: String, kind: Kind, certainty: Double, isRepeated: Bool)

    /// By `Kind`. The weights are fitted to pages with transcriptions, and positive ones speak for the old reading.
    private enum Rules {
        static let old: [Double] = [0.92, -0.42, -0.06, -0.59]
        static let new: [Double] = [-0.59, 1.29, 0.68, 1.41]
        /// Times the square of a new word's confidence.
        static let newCertainty: [Double] = [-0.53, -1.63, -0.92, -1.78]
        /// For the reading that has it: a word that both have elsewhere, a known word of `fullLength`, and a known word
        /// that is the beginning or the end of one that only the other has.
        static let repeated: Double = 1.09
        static let long: Double = 1.18
        static let fullLength: Int = 12
        static let truncated: Double = -0.93
        /// The errors that a word of the old reading, and a certain word that it lacks, stand for.
        static let oldErrors: [Double] = [0, 0, 0.25, 1]
        static let lackErrors: [Double] = [1, 0.5, 0.5, 0.5]
        /// Two pages of one book have less than this share of their words of this length in common.
        static let sharedPart: Double = 0.3
        static let tellingLength: Int = 6
        /// So many of those tell another page, or the fewer if most words of the new reading are confident.
        static let tellingCounts: ClosedRange<Int> = 4...15
        /// Of the width of the page: a word that is only spread over its line may be so far from its ink.
        static let drift: Double = 0.15
    }

    package let isOldBetter: Bool
    /// 0...1.
    package let oldErrorRate: Float
    /// Both are false if too little is legible to tell.
    package let isOfSamePage: Bool
    package let isOfOtherPage: Bool
    /// Whether most words that both have are elsewhere on the page.
    package let isMisplaced: Bool

    /// - Parameter map: from the pixels of the old reading to those of the new one.
    package init(old: Page, new: Page, map: PageMap, model: ModelKnowledge) {
        func knows(_ text: String) -> Bool {
            model.knows(text) || model.knows(text.lowercased())
                || model.knows(text.prefix(1).uppercased() + text.dropFirst().lowercased())
        }
        let (own, other): ([Token], [Token]) = (Self.tokens(of: old), Self.tokens(of: new))
        let (ownByKey, otherByKey) = (Dictionary(grouping: own, by: \.key), Dictionary(grouping: other, by: \.key))
        func surplus(_ tokens: [Token], over rival: [String: [Token]]) -> [Surplus] {
            var left: [String: Int] = rival.mapValues(\.count)
            return tokens.indices.compactMap { index in
                let (text, key): (String, String) = (tokens[index].text, tokens[index].key)
                left[key, default: 0] -= 1
                guard left[key, default: 0] < 0 else { return nil }
                let isFragment: Bool =
                    index + 1 < tokens.count && rival[key + tokens[index + 1].key] != nil
                    || index > 0 && rival[tokens[index - 1].key + key] != nil
                let isMixed: Bool =
                    text.contains(where: \.isNumber) && text.contains(where: \.isLetter)
                    || text.contains(where: \.isLowercase) && text.dropFirst().contains(where: \.isUppercase)
                let isLong: Bool = text.count > Evidence.wordLength
                let kind: Kind =
                    isFragment || isMixed
                    ? .debris : knows(text) ? (isLong ? .longKnown : .shortKnown) : isLong ? .longUnknown : .debris
                let confidence = Double(tokens[index].word.confidence) / 100
                return (key, kind, confidence * confidence, rival[key] != nil)
            }
        }
        let (onlyOld, onlyNew) = (surplus(own, over: otherByKey), surplus(other, over: ownByKey))
        let score: Double =
            Self.support(onlyOld, against: onlyNew) - Self.support(onlyNew, against: onlyOld)
            + onlyOld.reduce(0) { $0 + Rules.old[$1.kind.rawValue] }
            + onlyNew.reduce(0) {
                $0 + Rules.new[$1.kind.rawValue] + Rules.newCertainty[$1.kind.rawValue] * $1.certainty
            }
        isOldBetter = old.regions.isEmpty ? new.words.isEmpty : score >= 0
        let errorCount: Double =
            onlyOld.reduce(0) { $0 + Rules.oldErrors[$1.kind.rawValue] }
            + onlyNew.reduce(0) { $0 + Rules.lackErrors[$1.kind.rawValue] * $1.certainty }
        oldErrorRate = Float(errorCount / Double(max(own.count, other.count, 1)))

        func telling(_ tokens: [Token]) -> Set<String> {
            Set(tokens.filter { $0.text.count >= Rules.tellingLength && knows($0.text) }.map(\.key))
        }
        let confident: [Token] = other.filter { $0.word.confidence >= Evidence.confident }
        let (first, second): (Set<String>, Set<String>) = (telling(own), telling(confident))
        let (shared, fewer): (Set<String>, Int) = (first.intersection(second), min(first.count, second.count))
        isOfSamePage = shared.count >= max(Int(Rules.sharedPart * Double(fewer)), 1)
        let needed: Int =
            confident.count.isMost(of: other.count) ? Rules.tellingCounts.lowerBound : Rules.tellingCounts.upperBound
        isOfOtherPage = !isOfSamePage && fewer >= needed
        let farCount: Int = shared.count { key in
            ownByKey[key, default: []].allSatisfy { token in
                let box: PageBox = token.word.box.mapped(map).grown(Rules.drift * Double(new.width), 0)
                return !otherByKey[key, default: []].contains { box.intersection($0.word.box).area > 0 }
            }
        }
        isMisplaced = shared.count >= Rules.tellingCounts.lowerBound && farCount.isMost(of: shared.count)
    }

    /// The evidence that counts alike for either reading.
    private static func support(_ own: [Surplus], against rival: [Surplus]) -> Double {
        let ends = Set(
            rival.filter { $0.kind == .longKnown }.flatMap { word in
                (1..<min(word.key.count, 2 * Rules.fullLength)).flatMap { [word.key.prefix($0), word.key.suffix($0)] }
            })
        return own.reduce(0) { sum, word in
            let length: Int = word.kind == .longKnown ? min(word.key.count, Rules.fullLength) : 0
            let isTruncated: Bool =
                (word.kind == .longKnown || word.kind == .shortKnown) && ends.contains(word.key[...])
            let marks: Double = (word.isRepeated ? Rules.repeated : 0) + (isTruncated ? Rules.truncated : 0)
            return sum + marks + Rules.long * Double(length) / Double(Rules.fullLength)
        }
    }

    private static func tokens(of page: Page) -> [Token] {
        var (tokens, start): ([Token], String) = ([], "")
        for line in page.lines {
            for (index, word) in line.words.enumerated() {
                // Old prints have a long s, and a small e for the two dots.
                let spelt = String(scalars: word.text.unicodeScalars.map { $0 == "\u{364}" ? "\u{308}" : $0 })
                let text: String = start + spelt.normalised(.nfkc)
                let isDivided: Bool =
                    index + 1 == line.words.count && text.count > 1 && "-¬⸗=\u{AD}—".contains(text.suffix(1))
                start = isDivided ? String(text.dropLast()) : ""
                for run in isDivided ? [] : text.split(whereSeparator: { !$0.isLetter && !$0.isNumber })
                where run.count > 1 {
                    tokens.append(Token(text: String(run), key: run.lowercased(), word: word))
                }
            }
        }
        return tokens
    }
}
