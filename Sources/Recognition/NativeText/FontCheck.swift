// Finds the glyphs whose shapes disagree with the characters that their font claims, and what they are instead
// (docs/internals/workers.md#text-of-pdfs).
//
// Invariant: the burden of proof is on recognition. What it cannot read, or misreads now and then, stays as the PDF has it.

import PageModel

/// The one test for letters, accents, ligatures, digits and signs: a glyph is wrong if its words are read with the same
/// other characters in its position, and make more sense that way.
struct FontCheck {
    private enum Rules {
        /// From this confidence, a reading is evidence against a character. Samples lack the context of a whole line.
        static let confident: Float = 80
        /// Readings that must agree against a font, and how many are taken of a glyph or a foreign font that is in question.
        static let proofCount: Int = 2
        static let retryCount: Int = 3
        /// The most words of a page that are read in each round.
        static let sampleLimit: Int = 250
        /// Words of a glyph among which the best is chosen.
        static let choiceCount: Int = 12
        /// Distinct glyphs from which an unmapped font is an alphabet rather than a set of symbols.
        static let alphabetCount: Int = 12
        /// Of a font's glyphs or sampled words, those that must be unmapped or contradicted for all to be recognised.
        static let wrongShare: Double = 1 / 3

        /// Characters that recognition takes for each other in sound print.
        static let lookalikes: [Set<Unicode.Scalar>] = ["il1j|!/[]", "o0", "s5", "g9", "z2", "fſ", "uv"].map {
            Set($0.unicodeScalars)
        }
    }

    /// What one reading has in the position of a glyph.
    private struct Vote {
        let text: [Unicode.Scalar]
        let agrees: Bool
        /// Whether it makes more sense than the font's claim.
        let objects: Bool
        let confidence: Float

        /// Whether it counts against that claim.
        var isEvidence: Bool { objects && confidence >= Rules.confident }
    }

    /// The words of a font that were read as claimed, as something else entirely, and in all.
    private struct Tally {
        var agreeing: Int = 0
        var contradicting: Int = 0
        var total: Int = 0
    }

    /// Reads a strip. The second argument asks for another way than before, which makes other errors.
    typealias Reader<Problem: Error> = (SampleStrip, _ isRetry: Bool) throws(Problem) -> [Word]

    private let words: [LetterRun]
    private let shapes: [GlyphShape]
    private let model: ModelKnowledge
    /// The words in which each shape can be checked, without repetitions.
    private var occurrences: [[Int]]
    private var votes: [[Vote]]
    /// By font.
    private var tallies: [Int: Tally] = [:]
    /// The fonts most of whose letters the models lack.
    let foreignFonts: Set<Int>
    /// By shape, the characters that replace its own.
    private(set) var corrections: [Int: [Unicode.Scalar]] = [:]
    /// By word, the reading that replaces it because its whole font is wrong; nil if nothing was read there.
    private(set) var replacements: [Int: Word?] = [:]

    init(_ words: [LetterRun], shapes: [GlyphShape], model: ModelKnowledge) {
        (self.words, self.shapes, self.model) = (words, shapes, model)
        occurrences = Array(repeating: [], count: shapes.count)
        votes = Array(repeating: [], count: shapes.count)
        foreignFonts = Set(
            Dictionary(grouping: shapes, by: \.font).filter { model.cannotRead($1.lazy.flatMap(\.text)) }.keys)
        var seen: Set<[Int]> = []
        for (index, word) in words.enumerated() where word.count <= SampleStrip.wordLimit {
            let own = word.map(\.shape)
            // Single letters are misread with confidence.
            let isLegible =
                own.count > 1 || shapes[own[0]].isUnmapped || shapes[own[0]].text.allSatisfy(\.isASCIIDigit)
            guard isLegible, seen.insert(own).inserted else { continue }
            for letter in word where letter.actualText == nil && shapes[letter.shape].mayBeWrong {
                if occurrences[letter.shape].last != index { occurrences[letter.shape].append(index) }
            }
        }
    }

    /// Reads samples, and sets `corrections` and `replacements`.
    mutating func run<Problem>(_ reader: Reader<Problem>) throws(Problem) {
        acceptDictionaryWords()
        for isRetry in [false, true] {
            let samples = Array((isRetry ? retries() : coveringWords()).prefix(Rules.sampleLimit))
            for (index, reading) in zip(samples, try read(samples, reader, isRetry: isRetry)) {
                take(reading, of: words[index])
            }
        }
        let wrongFonts = wrongFonts()
        for shape in shapes.indices where !wrongFonts.contains(shapes[shape].font) {
            corrections[shape] = verdict(on: shape)
        }
        guard !wrongFonts.isEmpty else { return }
        let wrong = words.indices.filter { words[$0].contains { wrongFonts.contains(shapes[$0.shape].font) } }
        for (index, reading) in zip(wrong, try read(wrong, reader, isRetry: true)) {
            replacements.updateValue(reading, forKey: index)
        }
    }

    private func read<Problem>(_ chosen: [Int], _ reader: Reader<Problem>, isRetry: Bool) throws(Problem) -> [Word?] {
        let runs = chosen.map { words[$0] }
        var readings: [Word?] = []
        while readings.count < runs.count {
            let strip = SampleStrip(runs[readings.count...], shapes: shapes)
            readings += strip.readings(from: try reader(strip, isRetry))
        }
        return readings
    }

    // MARK: Samples

    /// Counts the words that the dictionary has as read right, for the glyphs that are mostly in such words. No reading
    /// of them could make more sense, so none is taken.
    private mutating func acceptDictionaryWords() {
        var verdicts: [Int: Bool?] = [:]
        func isKnown(_ index: Int) -> Bool? {
            if let verdict = verdicts[index] { return verdict }
            let own = words[index].map(\.shape)
            let core = claim(of: own).core
            let isTelling = core.unicodeScalars.count > Evidence.wordLength && !core.isNumeral
            verdicts[index] = isTelling ? !own.contains { shapes[$0].isUnmapped } && model.hasWord(core) : .some(nil)
            return verdicts[index] ?? nil
        }
        for shape in shapes.indices where shapes[shape].text.allSatisfy(\.isASCIILetter) {
            let known = occurrences[shape].prefix(Rules.choiceCount).compactMap(isKnown)
            guard known.count(where: \.self).isMost(of: known.count) else { continue }
            votes[shape].append(Vote(text: shapes[shape].text, agrees: true, objects: false, confidence: 100))
            tallies[shapes[shape].font, default: Tally()].agreeing += 1
        }
    }

    /// Few words that together have every glyph which can be checked, the rarest first.
    private func coveringWords() -> [Int] {
        var isOpen = shapes.indices.map { !occurrences[$0].isEmpty && votes[$0].isEmpty && isWorthReading($0) }
        var (chosen, foreignCounts): ([Int], [Int: Int]) = ([], [:])
        for shape in shapes.indices.sorted(by: { (occurrences[$0].count, $0) < (occurrences[$1].count, $1) })
        where isOpen[shape] {
            if foreignFonts.contains(shapes[shape].font), !shapes[shape].isUnmapped {
                foreignCounts[shapes[shape].font, default: 0] += 1
                guard foreignCounts[shapes[shape].font, default: 0] <= Rules.retryCount else { continue }
            }
            let worths = occurrences[shape].prefix(Rules.choiceCount).map { index in
                Double(Set(words[index].lazy.map(\.shape).filter { isOpen[$0] }).count) / Double(words[index].count + 2)
            }
            guard let best = worths.indices.max(by: { worths[$0] < worths[$1] }) else { continue }
            chosen.append(occurrences[shape][best])
            for letter in words[occurrences[shape][best]] { isOpen[letter.shape] = false }
        }
        return withNeighbours(chosen)
    }

    /// A sign is read only where it may be a ligature, before a small letter.
    private func isWorthReading(_ shape: Int) -> Bool {
        guard !shapes[shape].isUnmapped, !shapes[shape].text.contains(where: \.isAlphanumeric) else { return true }
        return occurrences[shape].contains { index in
            zip(words[index], words[index].dropFirst()).contains {
                $0.shape == shape && shapes[$1.shape].text.first?.properties.isLowercase == true
            }
        }
    }

    /// Further words of the glyphs that a reading has contradicted, or that have no character.
    private func retries() -> [Int] {
        let wrongFonts = wrongFonts()
        let questioned = shapes.indices.filter { shape in
            let font = shapes[shape].font
            let isContradicted = votes[shape].contains(where: \.objects) || tallies[font]?.contradicting ?? 0 > 0
            return !wrongFonts.contains(font) && (shapes[shape].isUnmapped || isContradicted)
                && !votes[shape].contains(where: \.agrees)
        }
        let chosen = questioned.flatMap { shape in
            occurrences[shape].prefix(Rules.choiceCount).sorted { words[$0].count > words[$1].count }.prefix(
                Rules.retryCount)
        }
        return withNeighbours(chosen)
    }

    /// In the order of the page. A single character, or any word of a short strip, is read reliably only between others.
    private func withNeighbours(_ chosen: [Int]) -> [Int] {
        let isShort = Set(chosen).count <= Rules.retryCount
        let samples = chosen.flatMap { isShort || words[$0].count == 1 ? [$0 - 1, $0, $0 + 1] : [$0] }
        return Set(samples).filter(words.indices.contains).sorted()
    }

    /// The text that the font claims for some shapes.
    private func claim(of own: [Int]) -> String { String(scalars: own.flatMap { shapes[$0].text }) }

    // MARK: Evidence

    private mutating func take(_ reading: Word?, of word: LetterRun) {
        let isRightToLeft = word.contains { shapes[$0.shape].text.contains(where: BidiOrder.isRightToLeft) }
        let own = isRightToLeft ? word.reversed().map(\.shape) : word.map(\.shape)
        let claimed = claim(of: own)
        let (text, confidence) = (reading?.text ?? "", reading?.confidence ?? 0)
        let parts = parts(of: Array(text.unicodeScalars), for: own)
        let agreements = zip(own, parts).map { !shapes[$0].isUnmapped && Self.resemble(shapes[$0].text, $1) }
        // Two numbers make equal sense, so only their shapes decide.
        let makesMoreSense = claimed != text && model.knows(text) && (text.isNumeral || !model.knows(claimed))
        for (index, shape) in own.enumerated() {
            let objects = !agreements[index] && makesMoreSense && mayBeEvidence(parts[index], against: shape)
            votes[shape].append(
                Vote(text: parts[index], agrees: agreements[index], objects: objects, confidence: confidence))
        }
        let font = shapes[own[0]].font
        guard Set(own).count >= Evidence.wordLength, own.allSatisfy({ shapes[$0].font == font }) else { return }
        let agrees = !agreements.count { !$0 }.isMost(of: own.count)
        // A model reads something into any script, so there only a word of its dictionary counts.
        let isCredible = !foreignFonts.contains(font) || own.count > Evidence.wordLength && model.hasWord(text.core)
        let contradicts =
            !agrees && isCredible && confidence >= Rules.confident && text.core.count >= Evidence.wordLength
        tallies[font, default: Tally()].agreeing += agrees ? 1 : 0
        tallies[font, default: Tally()].contradicting += contradicts ? 1 : 0
        tallies[font, default: Tally()].total += 1
    }

    /// The characters of a reading that stand for each glyph of its word.
    private func parts(of read: [Unicode.Scalar], for own: [Int]) -> [[Unicode.Scalar]] {
        let claims = own.indices.flatMap { index in
            (shapes[own[index]].isUnmapped ? ["\u{FFFD}"] : shapes[own[index]].text).map { (glyph: index, scalar: $0) }
        }
        let partners: [Int?] =
            claims.count == read.count
            ? Array(read.indices)
            : Alignment.partners(claims.count, read.count) { Self.resemble([claims[$0].scalar], [read[$1]]) ? 0 : 1.2 }
        var owners = [Int?](repeating: nil, count: read.count)
        var isMatched = [Bool](repeating: true, count: own.count)
        for (claim, partner) in zip(claims, partners) {
            if let partner { owners[partner] = claim.glyph }
            if partner.map({ Self.resemble([claim.scalar], [read[$0]]) }) != true { isMatched[claim.glyph] = false }
        }
        var parts = [[Unicode.Scalar]](repeating: [], count: own.count)
        for index in read.indices {
            // A surplus character belongs to the neighbour that was misread, or else to the wider one: a ligature.
            let neighbours = [owners[...index].last { $0 != nil }, owners[index...].first { $0 != nil }].compactMap {
                $0 ?? nil
            }
            let owner =
                neighbours.first { !isMatched[$0] }
                ?? neighbours.max { shapes[own[$0]].advance < shapes[own[$1]].advance }
            if let owner { parts[owner].append(read[index]) }
        }
        return parts
    }

    /// Whether two texts differ at most in case, or in characters that are easily confused.
    private static func resemble(_ one: [Unicode.Scalar], _ other: [Unicode.Scalar]) -> Bool {
        guard one != other else { return true }
        let (first, second) = (String(scalars: one).lowercased(), String(scalars: other).lowercased())
        return first.unicodeScalars.elementsEqual(second.unicodeScalars) { own, read in
            own == read || Rules.lookalikes.contains { $0.contains(own) && $0.contains(read) }
        }
    }

    /// For a character that it lacks, a model reads plain ones: `l` for `ł`, `ii` for `ü`, `+` for `±`.
    private func mayBeEvidence(_ read: [Unicode.Scalar], against shape: Int) -> Bool {
        let own = shapes[shape].text
        // No ligature has more letters. The rest would be those of a neighbour.
        guard !shapes[shape].isUnmapped else { return (1...Evidence.wordLength).contains(read.count) }
        guard !read.isEmpty, read.allSatisfy(\.isAlphanumeric) else { return false }
        guard read.count == 1 else { return read.allSatisfy(\.isLetter) && "ftT".unicodeScalars.contains(read[0]) }
        return own.allSatisfy(\.isASCII) ? own.count == 1 && read[0].isASCII : !read[0].isASCII
    }

    // MARK: Verdicts

    private func wrongFonts() -> Set<Int> {
        let unmapped = Dictionary(grouping: shapes.filter { !$0.ink.isEmpty }, by: \.font).filter { _, own in
            let count = own.count(where: \.isUnmapped)
            return count >= Rules.alphabetCount && Double(count) > Rules.wrongShare * Double(own.count)
        }
        let contradicted = tallies.filter { _, tally in
            tally.contradicting > tally.agreeing && tally.contradicting >= Rules.proofCount
                && Double(tally.contradicting) >= Rules.wrongShare * Double(tally.total)
        }
        return Set(unmapped.keys.filter { tallies[$0] != nil }).union(contradicted.keys)
    }

    /// The characters that a glyph stands for, if they are not its own.
    private func verdict(on shape: Int) -> [Unicode.Scalar]? {
        let (all, isUnmapped) = (votes[shape], shapes[shape].isUnmapped)
        guard !all.contains(where: \.agrees) else { return nil }
        // A bullet is read as some letter or sign.
        let standsAlone = occurrences[shape].allSatisfy { words[$0].count == 1 }
        let counted = all.filter { vote in
            guard isUnmapped else { return vote.isEvidence }
            guard !standsAlone else { return vote.isEvidence && vote.text.allSatisfy(\.isASCIIDigit) }
            return vote.confidence >= Evidence.plausible && mayBeEvidence(vote.text, against: shape)
        }
        let counts = counted.map { vote in counted.count { $0.text == vote.text } }
        guard let best = counts.indices.max(by: { counts[$0] < counts[$1] }) else { return nil }
        let isProven =
            counts[best] >= Rules.proofCount && all.count { $0.text == counted[best].text }.isMost(of: all.count)
        return isProven || isUnmapped && !standsAlone ? counted[best].text : nil
    }
}
