// Decides which words may stand for a near word of a query: first in an index, by their tokens, and then on a
// page, which also tells whether a word is repeated.
//
// Invariant: every word that `probability` accepts has a token among `tokens`.

/// A near word of a query, at one distance.
package struct NearTarget {
    package typealias RankedToken = (token: [UInt8], probability: Double)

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
    /// The tokens of uncertain words and alternatives that are probable enough at this distance.
    private let misread: Set<[UInt8]>
    private let variants: [[UInt8]]
    private let codes: [[UInt8]]
    private let floor: Double
    /// Whether more tokens are probable enough than the limit allows.
    package let isCut: Bool

    /// - Parameter misread: from `ranked`.
    package init(_ word: NearQuery.Word, distance: Int, similar: [[UInt8]], misread: [RankedToken], limit: Int) {
        let floor: Double = Misreading.floors[max(distance, 1) - 1]
        (self.word, self.similar, self.floor) = (word, Set(similar), floor)
        let probable: [[UInt8]] = misread.prefix { $0.probability >= floor }.map(\.token)
        (self.misread, isCut) = (Set(probable.prefix(limit)), probable.count > limit)
        variants = distance > 0 ? word.variants : []
        codes = word.isName && distance >= Self.soundDistance ? word.forms.flatMap(DaitchMokotoff.codes) : []
    }

    /// The edits within which uncertain words are examined.
    package static func editLimit(ofUncertain word: NearQuery.Word) -> Int {
        let isLong: Bool = word.text.count >= Misreading.twoEditLetterCount
        return isLong && !word.hasStatedLimit ? NearQuery.greatestEditLimit : word.editLimit
    }

    /// The tokens of uncertain words, the most probable first.
    package static func ranked(_ tokens: [[UInt8]], for word: NearQuery.Word) -> [RankedToken] {
        tokens.map { ($0, probability(of: word, token: $0, isRepeated: false)) }.sorted {
            $0.probability > $1.probability
        }
    }

    /// Whether a greater distance may accept more words of the pages that the same tokens find.
    package var dependsOnProbability: Bool { !misread.isEmpty }

    /// What to ask an index for, beside the word itself.
    package func tokens(inUnmeasuredTexts isUnmeasured: Bool) -> [[UInt8]] {
        let plain: [[UInt8]] = variants + (isUnmeasured || word.hasStatedLimit ? similar : [])
        return (plain + misread + codes.map(ExtraTokens.sound)).sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// The probability that a word of a page stands for this one; nil if it is no hit.
    ///
    /// - Parameters:
    ///   - forms: of a word that is not the query's own, the folded one first.
    ///   - tokens: its `uncertainTokens`.
    func probability(of forms: [[UInt8]], tokens: [[UInt8]], _ reading: PagedText.Reading, isRepeated: () -> Bool)
        -> Double?
    {
        if forms.contains(where: variants.contains) { return reading.confidence ?? 1 }
        var accepted: [Double] = tokens.filter(misread.contains).map {
            Self.probability(of: word, token: $0, isRepeated: isRepeated())
        }.filter { $0 >= floor }
        if word.hasStatedLimit || reading.confidence == nil, let form = forms.first(where: similar.contains) {
            let grade: Misreading.Grade = reading.confidence.map { .init(.print, uncertainty: 1 - $0) } ?? .usual
            accepted.append(Misreading.probability(of: word, readAs: form, grade, isRepeated: isRepeated()))
        }
        if !codes.isEmpty, !reading.isLowercase, DaitchMokotoff.codes(of: forms[0]).contains(where: codes.contains) {
            let difference: Double = Misreading.cost(of: word.forms[0], readAs: forms[0]) / Self.soundCostScale
            accepted.append((reading.confidence ?? 1) * Self.soundWeight / (1 + difference))
        }
        return accepted.max()
    }

    private static func probability(of word: NearQuery.Word, token: [UInt8], isRepeated: Bool) -> Double {
        let grade = Misreading.Grade(byte: token.last ?? 0)
        return Misreading.probability(
            of: word, readAs: Array(token.dropFirst().dropLast()), grade, isRepeated: isRepeated)
    }
}
