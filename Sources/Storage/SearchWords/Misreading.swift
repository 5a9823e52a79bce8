// Estimates the probability that a word on a page is a misreading of the word of a query
// (docs/guides/search.md#near-matches).
//
// It is a logistic model of the two spellings and of how the word was read. The weights were fitted to the rare words of the
// scoreboard's tuning pages.

import Glibc

enum Misreading {
    /// What the model needs to know about a reading, beside its spelling. It is one byte, so that an index can keep it.
    struct Grade {
        /// The raw values are indexed.
        enum Kind: UInt8 { case print, lowercasePrint, handwriting }

        /// Each level lowers the logarithm of the uncertainty by one step.
        private static let (levelCount, step): (UInt8, Double) = (8, 0.4)
        /// Of a word whose confidence nobody has measured.
        static let usual = Grade(.print, uncertainty: 0.2)

        /// A control character, so that the tokens of a word sort before every longer word.
        let byte: UInt8

        fileprivate var kind: Kind { Kind(rawValue: (byte &- 1) / Self.levelCount) ?? .print }
        fileprivate var logUncertainty: Double { -Self.step * Double((byte &- 1) % Self.levelCount) }
    }

    private struct Weights {
        let bias: Double
        /// The longer a word, the fewer others are near it.
        let length: Double
        let spelling: Double
        let uncertainty: Double
        /// A recogniser seldom makes the same mistake twice on a page.
        let repetition: Double
    }

    /// A word that was read with this confidence is no misreading.
    static let certainty: Double = 0.95
    /// The least probability of a hit at each distance from 1. Nothing less probable is a hit.
    static let floors: [Double] = [0.7, 0.4, 0.2]
    /// From this length, an uncertain word may have two edits.
    static let twoEditLetterCount: Int = 6

    private static let printed = Weights(bias: -4.5, length: 4.45, spelling: 1, uncertainty: 1.23, repetition: 2.7)
    private static let written = Weights(bias: -5.1, length: 3.5, spelling: 0.45, uncertainty: 0.9, repetition: 1.6)
    private static let lengths: ClosedRange<Int> = 4...10
    /// In print, a capital is seldom read as a small letter, and confidences below a half all mean the same.
    private static let caseCost: Double = 1.5
    private static let greatestPrintedUncertainty: Double = 0.5

    private static let confusionCost: Double = 0.5
    private static let resemblanceCost: Double = 1.1
    private static let substitutionCost: Double = 3.1
    private static let gapCost: Double = 2.5
    /// Names often differ by their last letter, and so do the forms of a word.
    private static let endingCost: Double = 3.9

    /// What has a similar shape in roman type or in Fraktur, as a capital or not. The last letter is the other reading.
    private static let resemblances: String = """
        eo ec eg eb oc ao au an nu nr nm nh nx no rx rt rv ij it lt lj lf ft fk kt kr hb hy hd bd bo bv gq gp vy mw sz do cg \
        ckd ckf chd tzs rin inm nim llu
        """
    private static let costs: [[UInt32]: Double] = Dictionary(
        [(resemblances, resemblanceCost), ("il sf rnm cld lih vvw iiu", confusionCost)].flatMap { groups, cost in
            groups.split(separator: " ").map { ($0.unicodeScalars.map(\.value), cost) }
        }, uniquingKeysWith: min)

    /// - Parameter reading: folded.
    static func probability(of word: NearQuery.Word, readAs reading: [UInt8], _ grade: Grade, isRepeated: Bool)
        -> Double
    {
        let weights: Weights = grade.kind == .handwriting ? written : printed
        let length: Int = min(max(word.text.count, lengths.lowerBound), lengths.upperBound)
        let spelling: Double = word.forms.reduce(.infinity) { min($0, cost(of: $1, readAs: reading)) }
        var logOdds: Double = weights.bias + weights.length * log(Double(length)) - weights.spelling * spelling
        logOdds +=
            weights.uncertainty
            * min(grade.logUncertainty, grade.kind == .handwriting ? 0 : log(greatestPrintedUncertainty))
        if isRepeated { logOdds -= weights.repetition }
        if grade.kind == .lowercasePrint, word.text.first?.isUppercase == true { logOdds -= caseCost }
        return 1 / (1 + exp(-logOdds))
    }

    /// The least sum of the costs of edits that make one word of the other.
    static func cost(of word: [UInt8], readAs reading: [UInt8]) -> Double {
        let (first, second): ([UInt32], [UInt32]) = (NearWord.letters(of: word), NearWord.letters(of: reading))
        let width: Int = second.count + 1
        var table = [Double](repeating: 0, count: (first.count + 1) * width)
        for cell in table.indices.dropFirst() {
            let (row, column): (Int, Int) = cell.quotientAndRemainder(dividingBy: width)
            var least: Double = .infinity
            if row > 0 { least = table[cell - width] + (column == second.count ? endingCost : gapCost) }
            if column > 0 { least = min(least, table[cell - 1] + (row == first.count ? endingCost : gapCost)) }
            if row > 0, column > 0 {
                let (own, read): (UInt32, UInt32) = (first[row - 1], second[column - 1])
                least = min(least, table[cell - width - 1] + cost(of: own, readAs: read))
                if row > 1, table[cell - 2 * width - 1] < least, let merge = costs[[first[row - 2], own, read]] {
                    least = min(least, table[cell - 2 * width - 1] + merge)
                }
                if column > 1, table[cell - width - 2] < least, let split = costs[[second[column - 2], read, own]] {
                    least = min(least, table[cell - width - 2] + split)
                }
            }
            table[cell] = least
        }
        return table[table.count - 1]
    }

    private static func cost(of letter: UInt32, readAs other: UInt32) -> Double {
        guard letter != other else { return 0 }
        // No word has a digit among its letters.
        if UInt8(clamping: letter).isDigit != UInt8(clamping: other).isDigit { return confusionCost }
        return costs[[letter, other]] ?? costs[[other, letter]] ?? substitutionCost
    }
}

extension Misreading.Grade {
    /// - Parameter uncertainty: 1 less a confidence.
    init(_ kind: Kind, uncertainty: Double) {
        let level: Double = uncertainty > 0 ? (-log(min(uncertainty, 1)) / Self.step).rounded() : .infinity
        byte = 1 + kind.rawValue * Self.levelCount + UInt8(min(level, Double(Self.levelCount - 1)))
    }
}
