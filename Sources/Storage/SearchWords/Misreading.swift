// Estimates the probability that a word on a page is a misreading of the word of a query
// (docs/guides/search.md#near-matches).
//
// It is a logistic model, whose log-odds are the sum of a part for the two spellings and a part for the reading. The weights
// were fitted to the capitalised words of the scoreboard's tuning pages.

import Glibc

enum Misreading {
    /// A word that was read with this confidence is no misreading.
    static let certainty: Double = 0.95
    /// The least probability of a hit at each distance from 1. Nothing less probable is a hit.
    static let floors: [Double] = [0.7, 0.4, 0.2]
    /// From this length, an uncertain word may have two edits.
    static let twoEditLetterCount: Int = 6
    /// A recogniser seldom makes the same mistake twice on a page, or a small letter of a capital.
    static let repetitionCost: Double = 2.7
    static let caseCost: Double = 1.5
    /// Of a word whose confidence nobody has measured.
    static let usualUncertainty: Double = 0.2

    private static let bias: Double = -4.5
    /// The longer a word, the fewer others are near it.
    private static let lengthWeight: Double = 4.45
    private static let lengths: ClosedRange<Int> = 4...10
    private static let uncertaintyWeight: Double = 1.23
    private static let uncertainties: ClosedRange<Double> = 0.02...0.5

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

    static func probability(logOdds: Double) -> Double { 1 / (1 + exp(-logOdds)) }

    /// The part of the log-odds that is due to the reading.
    ///
    /// - Parameter uncertainty: 1 less the confidence of a word, or the chance of an alternative.
    static func logOdds(uncertainty: Double) -> Double {
        uncertaintyWeight * log(min(max(uncertainty, uncertainties.lowerBound), uncertainties.upperBound))
    }

    /// The part of the log-odds that is due to the spellings, both folded.
    static func logOdds(of word: [UInt8], readAs reading: [UInt8]) -> Double {
        let length: Int = min(max(NearWord.letters(of: word).count, lengths.lowerBound), lengths.upperBound)
        return bias + lengthWeight * log(Double(length)) - cost(of: word, readAs: reading)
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
