// Decides which words may stand for a near word of a query: first in an index, by their spelling and the level of their
// uncertainty, and then on a page, by their probability.
//
// Invariant: every word that `probability` accepts has a token among `tokens` or `similar`.

/// A near word of a query, at one distance.
package struct NearTarget {
    /// The probability of a name with the same sounds is at most this, and half of it at `soundCostScale`.
    private static let soundWeight: Double = 0.5
    private static let soundCostScale: Double = 10
    /// The distance from which the sounds of a name count.
    private static let soundDistance: Int = 2
    /// The greatest distance of a hit.
    package static let greatestDistance: Int = Misreading.floors.count

    let word: NearQuery.Word
    /// Words within the edit limit. They match where no confidence is known, or the query states the limit.
    private let similar: Set<[UInt8]>
    /// Uncertain words and alternatives, with the log-odds of their spelling.
    private let misread: [[UInt8]: Double]
    private let variants: [[UInt8]]
    private let codes: [[UInt8]]
    private let floor: Double

    /// - Parameter misread: from `plausibleReadings`.
    package init(_ word: NearQuery.Word, distance: Int, similar: [[UInt8]], misread: [[UInt8]: Double]) {
        (self.word, self.similar, self.misread) = (word, Set(similar), misread)
        variants = distance > 0 ? word.variants : []
        codes = word.isName && distance >= Self.soundDistance ? word.forms.flatMap(DaitchMokotoff.codes) : []
        floor = Misreading.floors[max(distance, 1) - 1]
    }

    /// The edits within which uncertain words are examined.
    package static func editLimit(ofUncertain word: NearQuery.Word) -> Int {
        let isLong: Bool = NearWord.letters(of: word.forms[0]).count >= Misreading.twoEditLetterCount
        return isLong && !word.hasStatedLimit ? NearQuery.greatestEditLimit : word.editLimit
    }

    /// Those of some uncertain words that can be hits at all, with the log-odds of their spelling.
    package static func plausibleReadings(of word: NearQuery.Word, among forms: [[UInt8]]) -> [[UInt8]: Double] {
        Dictionary(forms.map { ($0, logOdds(of: word, readAs: $0)) }, uniquingKeysWith: max).filter {
            probability($0.value, uncertainty: 1) >= Misreading.floors[greatestDistance - 1]
        }
    }

    /// Whether a greater distance may accept more words of the pages that the same tokens find.
    package var dependsOnProbability: Bool { !misread.isEmpty }

    /// What to ask an index for, beside the word itself.
    package func tokens(inUnmeasuredTexts isUnmeasured: Bool) -> [[UInt8]] {
        let uncertain: [[UInt8]] = misread.flatMap { form, logOdds in
            ExtraTokens.levels.filter { Self.probability(logOdds, uncertainty: $0) >= floor }.map {
                ExtraTokens.uncertain(form, $0)
            }
        }
        return
            (uncertain + variants + codes.map(ExtraTokens.sound) + (isUnmeasured || word.hasStatedLimit ? similar : []))
            .sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// Whether a word of a page with this form needs to be examined.
    func isCandidate(_ form: [UInt8]) -> Bool { misread[form] != nil || similar.contains(form) }

    /// The probability that a word of a page stands for this one; nil if it is no hit.
    ///
    /// - Parameter forms: of a word that is not the query's own, the folded one first.
    func probability(of forms: [[UInt8]], _ reading: PagedText.Reading, isRepeated: Bool) -> Double? {
        if forms.contains(where: variants.contains) { return reading.confidence ?? 1 }
        let cost: Double =
            (isRepeated ? Misreading.repetitionCost : 0)
            + (reading.isLowercase && word.text.first?.isUppercase == true ? Misreading.caseCost : 0)
        var accepted: [Double] = reading.alternatives.compactMap { form, chance in
            misread[form].map { Self.probability($0, uncertainty: chance) }
        }.filter { $0 >= floor }
        for form in forms where isCandidate(form) {
            let estimate: Double = Self.probability(
                (misread[form] ?? Self.logOdds(of: word, readAs: form)) - cost,
                uncertainty: reading.confidence.map { 1 - $0 } ?? Misreading.usualUncertainty)
            let isProbable: Bool = reading.confidence ?? 1 < Misreading.certainty && estimate >= floor
            if isProbable || similar.contains(form) && (word.hasStatedLimit || reading.confidence == nil) {
                accepted.append(estimate)
            }
        }
        if !codes.isEmpty, reading.mayBeName, DaitchMokotoff.codes(of: forms[0]).contains(where: codes.contains) {
            let difference: Double = Misreading.cost(of: word.forms[0], readAs: forms[0]) / Self.soundCostScale
            accepted.append((reading.confidence ?? 1) * Self.soundWeight / (1 + difference))
        }
        return accepted.max()
    }

    private static func logOdds(of word: NearQuery.Word, readAs form: [UInt8]) -> Double {
        word.forms.reduce(-.infinity) { max($0, Misreading.logOdds(of: $1, readAs: form)) }
    }

    private static func probability(_ spelling: Double, uncertainty: Double) -> Double {
        Misreading.probability(logOdds: spelling + Misreading.logOdds(uncertainty: uncertainty))
    }
}
