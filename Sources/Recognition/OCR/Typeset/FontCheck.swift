// Whether the character map of each font of a page can be trusted: chooses samples to recognise, and judges each font once,
// by all its readings (docs/internals/workers.md#text-of-pdfs).
//
// Invariant: the burden of proof is on recognition. What it cannot read, or misreads now and then, stays as the PDF has it.

import PageLayout

struct FontCheck {
    /// Glyphs of a word that are read together: those of one font, or all if that font has too few.
    struct Sample {
        let word: Int
        let glyphs: Range<Int>
    }

    struct Reading {
        var text: String
        /// 0...100.
        var confidence: Float
        /// A number, or a word of the model's dictionary.
        var isKnown: Bool
    }

    /// What a font's map says of one glyph. A ligature may claim the character of another glyph, but not its width.
    private struct Entry: Hashable {
        let font: Int
        let scalar: Unicode.Scalar
        /// In tenths of the font's size.
        let width: Int
        let variant: UInt32

        /// Single letters are misread with confidence, so only those that share their character are read.
        var isCheckedAlone: Bool { scalar.isASCIIDigit || variant != 0 }
    }

    private struct Evidence {
        let entry: Entry
        let kind: GlyphKind
        /// The samples that have the glyph.
        var samples: [Int] = []
        var isConfirmed: Bool = false
        var suspicion: Int = 0

        var isWrong: Bool { !isConfirmed && suspicion >= Rules.proof }
    }

    private struct Font {
        /// Samples whose reading mostly agrees, is another word beyond doubt, or is neither.
        var (agreeing, contradicting, unclear): (Int, Int, Int) = (0, 0, 0)
        /// Those of the last kind that have letters or symbols which a model may lack.
        var excused: Int = 0
        /// Its distinct glyphs.
        var kinds: [GlyphKind: Int] = [:]

        func isMostly(_ kind: GlyphKind) -> Bool { 2 * kinds[kind, default: 0] > kinds.values.reduce(0, +) }
        func hasAlphabet(of kind: GlyphKind) -> Bool {
            isMostly(kind) && kinds[kind, default: 0] >= Rules.alphabetCount
        }

        var trust: TypesetWord.Trust {
            // A model reads a word of its own into another script now and then.
            if isMostly(.foreign) { return contradicting >= max(agreeing + unclear, 2) ? .refuted : .sound }
            if contradicting > agreeing && 2 * contradicting >= unclear || hasAlphabet(of: .meaningless) {
                return .refuted
            }
            guard contradicting + unclear > 2 * agreeing else { return .sound }
            return contradicting + unclear - excused > 2 * agreeing + excused ? .suspect : .flawed
        }
    }

    private enum Rules {
        static let roundCount: Int = 3
        /// Samples in each round after the first.
        static let retryCount: Int = 24
        /// Samples of each font in the first round, whatever its glyphs.
        static let fontSampleCount: Int = 3
        /// Samples among which the best for a glyph is chosen.
        static let choiceCount: Int = 16
        /// Of the size of the letter before it, at most.
        static let subscriptSize: Double = 0.9
        static let sampleLength: Int = 24
        /// Readings with less confidence contradict nothing.
        static let confident: Float = 80
        /// From this, one reading of a single glyph is proof.
        static let certain: Float = 90
        /// That of a longer reading that shares hardly a letter with the alphabet of its sample, as in another language.
        static let fair: Float = 55
        /// The suspicion from which a glyph is wrong. A reading that differs adds 1.
        static let proof: Int = 2
        /// Distinct glyphs from which a font is no set of symbols.
        static let alphabetCount: Int = 12
        /// Characters from which a sample says something of its whole font.
        static let wordLength: Int = 3
    }

    private let words: [TypesetWord]
    private var sorter: GlyphSorter
    private var samples: [(place: Sample, glyphs: [Int], font: Int, readingCount: Int)] = []
    private var glyphs: [Evidence] = []
    private var fonts: [Int: Font] = [:]
    private var pending: [Int] = []
    /// Rounds of samples so far.
    private(set) var round: Int = 0

    /// - Parameter words: those that are seen.
    init(_ words: [TypesetWord], sorter: GlyphSorter) {
        (self.words, self.sorter) = (words, sorter)
        var numbers: [Entry: Int] = [:]
        for (index, word) in words.enumerated() {
            let all: [Int] = word.glyphs.map { glyph in
                let width: Double = glyph.box.levelled(quarterTurns: word.quarterTurns).width / word.size
                let entry = Entry(
                    font: glyph.font, scalar: glyph.scalar, width: width < 9 ? Int(10 * width + 0.37) : 0,
                    variant: glyph.variant)
                if let number = numbers[entry] { return number }
                let kind: GlyphKind = self.sorter.facts(glyph.scalar).kind
                numbers[entry] = glyphs.count
                glyphs.append(Evidence(entry: entry, kind: kind))
                if kind != .blank { fonts[glyph.font, default: Font()].kinds[kind, default: 0] += 1 }
                return glyphs.count - 1
            }
            var start: Int = 0
            while start < word.glyphs.count {
                let font: Int = word.glyphs[start].font
                let own: Range<Int> = word.glyphs[start...].prefix(Rules.sampleLength).prefix { $0.font == font }
                    .indices
                // Within a word, a glyph without a character is no bullet, unless another font's capital follows it.
                let isWord: Bool =
                    all[own].contains { glyphs[$0].kind == .strict }
                    || word.glyphs.contains(where: \.scalar.isAlphanumeric)
                        && (start > 0 || word.glyphs[own.endIndex...].first?.scalar.properties.isUppercase != true)
                for number in all[own] {
                    if glyphs[number].samples.last != samples.count { glyphs[number].samples.append(samples.count) }
                    if isWord, glyphs[number].kind == .meaningless { glyphs[number].suspicion = Rules.proof }
                }
                // A rewritten PDF may have a font for one glyph.
                let isWhole: Bool =
                    own.count < Rules.wordLength && (Rules.wordLength...Rules.sampleLength).contains(all.count)
                    && word.isPlainRun
                let read: Range<Int> = isWhole ? all.indices : own
                samples.append((Sample(word: index, glyphs: read), Array(all[read]), font, 0))
                start = own.endIndex
            }
        }
    }

    // MARK: Samples

    /// The samples of the next round; none when the check is over.
    mutating func nextSamples() -> [Sample] {
        guard round < Rules.roundCount else { return [] }
        pending = round == 0 ? withFontSamples(coveringSamples()) : Array(coveringSamples().prefix(Rules.retryCount))
        round += 1
        // Similar neighbours keep the line that they are set on even.
        let rightToLeft: Set<Int> = Set(pending.filter { isRightToLeft($0) })
        pending.sort { (rightToLeft.contains($0) ? 1 : 0, $0) < (rightToLeft.contains($1) ? 1 : 0, $1) }
        return pending.map { samples[$0].place }
    }

    private func isRightToLeft(_ sample: Int) -> Bool {
        samples[sample].glyphs.contains { BidiOrder.isRightToLeft(glyphs[$0].entry.scalar) }
    }

    /// Words that lie on others, or are vertical, curved or mirrored, are misread with confidence.
    private func isLegible(_ sample: Int) -> Bool {
        let word: TypesetWord = words[samples[sample].place.word]
        let own: [Int] = samples[sample].glyphs
        return (own.count > 1 || glyphs[own[0]].entry.isCheckedAlone && !word.isOverInk) && !word.isOverlapped
            && !word.isVertical
            && !word.isCurved
            && word.slant?.isMirrored != true && !hasSubscript(samples[sample].place)
    }

    /// A lowered letter is read as one with a descender.
    private func hasSubscript(_ sample: Sample) -> Bool {
        let word: TypesetWord = words[sample.word]
        let boxes: [PageBox] = word.glyphs[sample.glyphs].map { $0.box.levelled(quarterTurns: word.quarterTurns) }
        return boxes.contains { $0.height < Rules.subscriptSize * boxes[0].height && $0.bottom > boxes[0].bottom }
    }

    /// Few samples that have every letter and digit which is still in question, the rarest first.
    private func coveringSamples() -> [Int] {
        let checked: Set<Int> = Set(fonts.filter { !$1.isMostly(.foreign) && $1.trust != .refuted }.keys)
        var open: [Bool] = glyphs.map {
            // An accented letter is read once, in case it is a ligature.
            ($0.kind == .strict || $0.kind == .weak && round == 0) && !$0.isConfirmed
                && checked.contains($0.entry.font) && (round < 2 || $0.suspicion > 0)
        }
        var chosen: [Int] = []
        for number in glyphs.indices.sorted(by: { glyphs[$0].samples.count < glyphs[$1].samples.count })
        where open[number] {
            let legible = glyphs[number].samples.lazy.filter(isLegible)
            let longer: [Int] = Array(
                legible.filter { [samples] in samples[$0].glyphs.count > 1 }.prefix(Rules.choiceCount))
            let choices: [(sample: Int, worth: Double)] =
                (longer.isEmpty ? Array(legible.prefix(Rules.choiceCount)) : longer)
                .filter { samples[$0].readingCount < 2 }.map { sample in
                    let own: [Int] = samples[sample].glyphs
                    let gain = Double(Set(own.filter { open[$0] }).count) / Double(own.count + 3)
                    return (sample, gain - Double(samples[sample].readingCount))
                }
            guard let best = choices.max(by: { $0.worth < $1.worth })?.sample else { continue }
            chosen.append(best)
            for glyph in samples[best].glyphs { open[glyph] = false }
        }
        return chosen
    }

    /// Adds the most varied samples of the fonts that have too few.
    private func withFontSamples(_ chosen: [Int]) -> [Int] {
        var (chosen, counts) = (chosen, [Int: Int]())
        for sample in chosen where isWord(sample) { counts[samples[sample].font, default: 0] += 1 }
        let others: [(sample: Int, variety: Int)] = samples.indices.filter {
            counts[samples[$0].font, default: 0] < Rules.fontSampleCount && isLegible($0) && isWord($0)
                && !chosen.contains($0)
        }.map { ($0, Set(samples[$0].glyphs).count) }
        for (sample, _) in others.sorted(by: { $0.variety > $1.variety })
        where counts[samples[sample].font, default: 0] < Rules.fontSampleCount {
            counts[samples[sample].font, default: 0] += 1
            chosen.append(sample)
        }
        return chosen
    }

    /// Whether it says something of its font as a whole. Leaders and lines to write on do not.
    private func isWord(_ sample: Int) -> Bool {
        let own: [Int] = samples[sample].glyphs
        return Set(own).count >= Rules.wordLength && own.allSatisfy { glyphs[$0].entry.font == samples[sample].font }
    }

    /// Takes what was read of the latest samples, in their order.
    mutating func take(_ readings: [Reading]) {
        for (reading, sample) in zip(readings, pending) { take(reading, of: sample) }
    }

    private mutating func take(_ reading: Reading, of sample: Int) {
        samples[sample].readingCount += 1
        let own: [Int] = isRightToLeft(sample) ? samples[sample].glyphs.reversed() : samples[sample].glyphs
        let text: [(glyph: Int, letter: Unicode.Scalar)] = own.flatMap { number in
            sorter.facts(glyphs[number].entry.scalar).folded.map { (number, $0) }
        }
        let read: [Unicode.Scalar] = reading.text.unicodeScalars.filter { $0 != " " }.flatMap {
            sorter.facts($0).folded
        }
        let matches: [GlyphAlignment.Match] = GlyphAlignment.matches(of: text.map(\.letter), in: read)
        let isCertain: Bool = reading.confidence >= Rules.confident && reading.isKnown
        // Without neighbours, a doubtful reading is a guess either way.
        guard own.count > 1 || isCertain else { return }
        let letterCount: Int = read.count { $0 != "." }
        // In a word that is mostly wrong, a letter agrees by chance.
        let agreeing: Int = matches.count { $0 <= .similar }
        let agrees: Bool = 2 * agreeing >= text.count
        // What a model reads for the letters that it lacks must not count against the others.
        let plain: [Unicode.Scalar] = text.filter { glyphs[$0.glyph].kind == .strict }.map(\.letter)
        let hasPlainLetters: Bool =
            !plain.isEmpty && own.contains { glyphs[$0].kind == .weak }
            && read.reduce(plain[...]) { $0.first == $1 ? $0.dropFirst() : $0 }.isEmpty
        let isFair: Bool =
            reading.confidence >= Rules.fair && letterCount >= 2 * Rules.wordLength && 4 * agreeing < text.count
            && !own.contains { glyphs[$0].kind == .foreign || glyphs[$0].kind == .bulk } && !hasPlainLetters
        let contradicts: Bool = !agrees && isCertain && letterCount >= Rules.wordLength || isFair
        if isWord(sample), samples[sample].readingCount == 1 || contradicts {
            let count: WritableKeyPath<Font, Int> = agrees ? \.agreeing : contradicts ? \.contradicting : \.unclear
            fonts[samples[sample].font, default: Font()][keyPath: count] += 1
            if count == \.unclear, own.contains(where: { glyphs[$0].kind == .weak }) {
                fonts[samples[sample].font, default: Font()].excused += 1
            }
        }
        // A model that lacks a letter reads others for it, such as "ii" for "ü", and its neighbours get the blame.
        let lacksLetter: Bool = own.contains { ![.strict, .sign].contains(glyphs[$0].kind) }
        // One glyph for several letters: a single one may merely resemble an f.
        let showsLigature: Bool =
            isCertain && read.count > text.count && read.count { $0 == "f" } > text.count { $0.letter == "f" }
            && zip(read, read.dropFirst()).contains { $0 == "f" && "filt".unicodeScalars.contains($1) }
        let isLonger: Bool = isCertain && letterCount > max(text.count { $0.letter != "." }, Rules.wordLength - 1)
        for (number, match) in Dictionary(zip(text.map(\.glyph), matches), uniquingKeysWith: max) {
            if match <= .similar, agrees, glyphs[number].kind != .meaningless { glyphs[number].isConfirmed = true }
            guard match == .different else { continue }
            if glyphs[number].kind == .weak, showsLigature { glyphs[number].suspicion += Rules.proof }
            guard glyphs[number].kind == .strict, !lacksLetter else { continue }
            guard own.count > 1 else {
                if read.count == 1, read[0].isASCIIDigit || glyphs[number].entry.variant != 0 {
                    glyphs[number].suspicion += reading.confidence >= Rules.certain ? Rules.proof : 1
                }
                continue
            }
            let isNumber: Bool = !agrees && read.allSatisfy { $0 == "." || $0.isASCIIDigit }
            glyphs[number].suspicion += contradicts || isLonger ? Rules.proof : isCertain || isNumber ? 1 : 0
        }
    }

    // MARK: Verdicts

    /// The words with their trust, and how many of them are in a script without a model.
    mutating func verdicts() -> (words: [TypesetWord], uncheckedCount: Int) {
        let trusts: [Int: TypesetWord.Trust] = fonts.mapValues(\.trust)
        var judged: [TypesetWord] = words
        for sample in samples where judged[sample.place.word].trust != .refuted {
            let trust: TypesetWord.Trust = trusts[sample.font] ?? .sound
            if trust == .refuted || trust == .suspect || sample.glyphs.contains(where: { glyphs[$0].isWrong }) {
                judged[sample.place.word].trust = trust == .refuted ? .refuted : .suspect
            } else if judged[sample.place.word].trust == .sound {
                judged[sample.place.word].trust = trust
            }
        }
        var uncheckedCount: Int = 0
        let codePages = WrongCodePages(
            words, confirmed: Set(glyphs.filter(\.isConfirmed).map(\.entry.scalar)),
            readsLatin: sorter.facts("a").kind == .strict)
        for (index, word) in judged.enumerated() where word.trust != .refuted {
            if codePages.garble(word) {
                judged[index].trust = .suspect
                continue
            }
            guard sorter.areForeign([word]) else { continue }
            let isFlawed: Bool = word.glyphs.contains { sorter.facts($0.scalar).kind == .meaningless }
            judged[index].trust = isFlawed || word.trust != .sound ? .flawed : .sound
            if word.glyphs.count > 1 { uncheckedCount += 1 }
        }
        // A glyph without a character may be a bullet, which needs no recognition, but also a digit or a sign.
        for (index, word) in judged.enumerated() where word.trust == .sound {
            if word.scalars.contains(where: { sorter.facts($0).kind == .meaningless }) { judged[index].trust = .flawed }
        }
        return (judged, uncheckedCount)
    }
}

extension TypesetWord {
    /// Of a font's size, by which the baselines of a word's fonts may differ.
    private static let baselineSlack: Double = 0.12

    /// Whether it is mostly letters or digits on one baseline, unlike a formula.
    fileprivate var isPlainRun: Bool {
        let bottoms: [Double] = glyphs.map { $0.box.levelled(quarterTurns: quarterTurns).bottom }
        return scalars.dropLast().allSatisfy(\.isAlphanumeric)
            && bottoms.allSatisfy { abs($0 - bottoms[0]) < Self.baselineSlack * size }
    }
}
