// Whether the characters of a page's text are those that its glyphs show: chooses samples to recognise, and judges the words
// by the readings (docs/internals/workers.md#text-of-pdfs).
//
// Invariant: a letter of an alphabet or a digit is trusted by its shape in the rendering, never by its font's name alone.

import PageLayout

struct FontCheck {
    /// Glyphs of a word that are read together.
    struct Sample {
        let box: PageBox
        let size: Double
        let quarterTurns: Int
        fileprivate let segment: Int
    }

    struct Reading {
        var text: String
        /// 0...100.
        var confidence: Float
        /// A number, or a word of the model's dictionary.
        var isKnown: Bool
    }

    /// A run of a word's glyphs that have one direction and colour, and are checked in one way.
    private struct Segment {
        enum Way: Hashable { case byShape, asFont, forDisguise }

        let word: Int
        let glyphs: Range<Int>
        var way: Way
        let isRightToLeft: Bool
        var readingCount: Int = 0
    }

    /// What the readings say of a shape; the strongest last.
    private enum Evidence: Comparable { case unread, missed, disputed, contradicted, plausible, confirmed }

    private struct Shape {
        let font: Int
        let kind: GlyphKind
        var evidence: Evidence = .unread
        var segments: [Int] = []
    }

    private struct Font {
        var (strictCount, confirmedCount, disputedCount, contradictedCount): (Int, Int, Int, Int) = (0, 0, 0, 0)
        /// Characters of a large script in confident readings, and those that agree.
        var (bulkCount, agreeingCount): (Int, Int) = (0, 0)
        /// Samples of a script without a model, and those that show words of the model's own language.
        var (foreignCount, disguisedCount): (Int, Int) = (0, 0)
        /// Its letters outside the basic alphabet, and the others.
        var (weakLetterCount, otherLetterCount): (Int, Int) = (0, 0)

        var isBroken: Bool {
            contradictedCount >= Rules.brokenCount && 10 * contradictedCount >= strictCount
                || strictCount >= Rules.wholeAlphabetCount && 4 * (contradictedCount + disputedCount) >= 3 * strictCount
        }
        /// No language is written so: it is another alphabet in the wrong code page.
        var isGarbled: Bool { weakLetterCount >= Rules.wholeAlphabetCount && weakLetterCount > 3 * otherLetterCount }
        var isEstablished: Bool { contradictedCount == 0 && 2 * confirmedCount >= strictCount }
        var isDisguised: Bool { disguisedCount >= 2 && 2 * disguisedCount >= foreignCount }
        var agrees: Bool { bulkCount > 0 && Double(agreeingCount) >= Rules.agreeingShare * Double(bulkCount) }
    }

    private enum Rules {
        static let roundCount: Int = 3
        /// Samples in each round after the first, and of a font's large or foreign script.
        static let retryCount: Int = 40
        static let fontSampleCount: Int = 8
        /// Segments among which the best sample for a shape is chosen.
        static let choiceCount: Int = 16
        static let sampleLength: Int = 24
        /// Readings with less confidence contradict nothing.
        static let confident: Float = 80
        /// Contradicted shapes from which only the confirmed ones of a font are trusted.
        static let brokenCount: Int = 3
        /// Letters of a font from which its shares mean something.
        static let wholeAlphabetCount: Int = 12
        static let agreeingShare: Double = 0.85
        static let leastKnownLength: Int = 4
    }

    private var words: [TypesetWord]
    private var sorter: GlyphSorter
    private var segments: [Segment] = []
    private var shapes: [Int: Shape] = [:]
    private var fonts: [Int: Font] = [:]
    /// Rounds of samples so far.
    private(set) var round: Int = 0

    /// - Parameter words: with what the rendering shows of their glyphs.
    init(_ words: [TypesetWord], sorter: GlyphSorter) {
        (self.words, self.sorter) = (words, sorter)
        for index in words.indices where words[index].trust == .sound {
            judgeInk(of: index)
            if self.words[index].trust != .hidden { addSegments(of: index) }
        }
    }

    // MARK: Ink

    private mutating func judgeInk(of index: Int) {
        var (seen, unseen) = (0, Set<Double>())
        let word: TypesetWord = words[index]
        var (hasLetter, hasCore) = (false, false)
        for glyph in word.glyphs {
            let kind: GlyphKind = sorter.facts(glyph.scalar).kind
            guard kind != .blank else { continue }
            let isLetter: Bool = kind == .strict || kind == .bulk || kind == .foreign
            (hasLetter, hasCore) = (hasLetter || isLetter, hasCore || glyph.hasCore)
            // Lines above and below reach into a box, but not into its middle.
            if glyph.hasInk, glyph.hasCore || kind != .strict {
                seen += 1
            } else if glyph.box.levelled(quarterTurns: word.quarterTurns).width > word.size / 8, glyph.scalar != "_" {
                unseen.insert(glyph.box.left + glyph.box.top)
            }
        }
        if seen == 0 || hasLetter && !hasCore {
            words[index].trust = .hidden
        } else if !unseen.isEmpty, sorter.areForeign([word]) {
            words[index].keepGlyphs { !unseen.contains($0.box.left + $0.box.top) }
            words[index].trust = .flawed
        } else if !unseen.isEmpty {
            words[index].trust = .refuted
        }
    }

    private mutating func addSegments(of index: Int) {
        let word: TypesetWord = words[index]
        guard word.trust != .refuted else { return }
        var own: [Segment] = []
        for (position, glyph) in word.glyphs.enumerated() {
            let facts: GlyphSorter.Facts = sorter.facts(glyph.scalar)
            let way: Segment.Way = facts.kind == .bulk ? .asFont : facts.kind == .foreign ? .forDisguise : .byShape
            if facts.isLetter, facts.kind == .weak { fonts[glyph.font, default: Font()].weakLetterCount += 1 }
            if facts.isLetter, facts.kind != .weak { fonts[glyph.font, default: Font()].otherLetterCount += 1 }
            let isNeutral: Bool = facts.kind == .blank || facts.kind == .meaningless
            let before: Int = word.glyphs[max(position - 1, 0)].contrast
            let isLikeLast: Bool = 2 * min(before, glyph.contrast) >= max(before, glyph.contrast)
            if let last = own.last, last.glyphs.count < Rules.sampleLength,
                isNeutral || last.way == way && last.isRightToLeft == facts.isRightToLeft && isLikeLast
            {
                own[own.count - 1] = Segment(
                    word: index, glyphs: last.glyphs.lowerBound..<(position + 1), way: last.way,
                    isRightToLeft: last.isRightToLeft)
            } else {
                own.append(
                    Segment(
                        word: index, glyphs: position..<(position + 1), way: way, isRightToLeft: facts.isRightToLeft))
            }
        }
        for var segment in own {
            let kinds: [GlyphKind] = word.glyphs[segment.glyphs].map { sorter.facts($0.scalar).kind }
            if segment.way == .byShape, kinds.count(where: { $0 == .weak }) > kinds.count(where: { $0 == .strict }) {
                segment.way = .forDisguise
            }
            for (glyph, kind) in zip(word.glyphs[segment.glyphs], kinds)
            where segment.way == .byShape && kind != .blank && glyph.shape >= 0 {
                shapes[glyph.shape, default: Shape(font: glyph.font, kind: kind)].segments.append(segments.count)
                // Alone, it is a bullet of a symbol font.
                if kind == .meaningless, word.glyphs.count > 1 { shapes[glyph.shape]?.evidence = .contradicted }
            }
            segments.append(segment)
        }
    }

    // MARK: Samples

    /// The samples of the next round; none when the check is over.
    mutating func nextSamples() -> [Sample] {
        guard round < Rules.roundCount else { return [] }
        countShapes()
        let chosen: [Int] =
            round == 0 ? coveringSegments() + fontSegments() : Array(coveringSegments().prefix(Rules.retryCount))
        round += 1
        // Similar neighbours keep the line that they are set on even.
        return chosen.sorted { (segments[$0].isRightToLeft ? 1 : 0, $0) < (segments[$1].isRightToLeft ? 1 : 0, $1) }.map
        {
            let word: TypesetWord = words[segments[$0].word]
            let boxes: [PageBox] = word.glyphs[segments[$0].glyphs].map(\.box)
            return Sample(
                box: boxes.reduce(boxes[0]) { $0.union($1) }, size: word.size, quarterTurns: word.quarterTurns,
                segment: $0)
        }
    }

    private func glyphs(of segment: Int) -> ArraySlice<TypesetWord.Glyph> {
        words[segments[segment].word].glyphs[segments[segment].glyphs]
    }

    /// Few segments that have every shape which is still in question, the rarest first.
    private func coveringSegments() -> [Int] {
        var open: Set<Int> = Set(
            shapes.filter { _, shape in
                guard shape.kind != .meaningless else { return false }
                if fonts[shape.font]?.isBroken == true { return shape.evidence == .missed && shape.kind == .strict }
                return shape.evidence < .plausible && (shape.evidence != .missed || shape.kind == .strict)
            }.keys)
        var chosen: [Int] = []
        for number in open.sorted(by: { (shapes[$0]?.segments.count ?? 0, $0) < (shapes[$1]?.segments.count ?? 0, $1) })
        {
            guard open.contains(number), let shape = shapes[number] else { continue }
            func worth(_ segment: Int) -> Double {
                let own: ArraySlice<TypesetWord.Glyph> = glyphs(of: segment)
                let gain = Double(Set(own.lazy.map(\.shape).filter(open.contains)).count) / Double(own.count + 3)
                let isOverlapped: Bool = words[segments[segment].word].isOverlapped
                return gain - Double(segments[segment].readingCount + (isOverlapped ? 1 : 0))
            }
            let choices: [(segment: Int, worth: Double)] = shape.segments.prefix(Rules.choiceCount)
                .filter { segments[$0].readingCount < 2 }.map { ($0, worth($0)) }
            guard let best = choices.max(by: { $0.worth < $1.worth })?.segment else { continue }
            chosen.append(best)
            open.subtract(glyphs(of: best).map(\.shape))
        }
        return chosen
    }

    /// The longest segments of each font's large and foreign scripts.
    private func fontSegments() -> [Int] {
        var counts: [[Int]: Int] = [:]
        let candidates: [Int] = segments.indices.filter {
            segments[$0].way != .byShape && !words[segments[$0].word].isVertical
                && !words[segments[$0].word].isOverlapped
        }
        return candidates.sorted { (-segments[$0].glyphs.count, $0) < (-segments[$1].glyphs.count, $1) }.filter {
            let isBulk: Bool = segments[$0].way == .asFont
            guard isBulk || segments[$0].glyphs.count >= Rules.leastKnownLength else { return false }
            let key: [Int] = [font(of: $0), isBulk ? 1 : 0]
            counts[key, default: 0] += 1
            return counts[key, default: 0] <= Rules.fontSampleCount
        }
    }

    private func font(of segment: Int) -> Int { glyphs(of: segment).first?.font ?? 0 }

    /// Takes what was read of a sample.
    mutating func take(_ reading: Reading, of sample: Sample) {
        segments[sample.segment].readingCount += 1
        let segment: Segment = segments[sample.segment]
        let own: [TypesetWord.Glyph] =
            segment.isRightToLeft ? glyphs(of: sample.segment).reversed() : Array(glyphs(of: sample.segment))
        let text: [(glyph: TypesetWord.Glyph, letter: Unicode.Scalar)] = own.flatMap { glyph in
            sorter.facts(glyph.scalar).folded.map { (glyph, $0) }
        }
        let read: [Unicode.Scalar] = reading.text.unicodeScalars.filter { $0 != " " }.flatMap {
            sorter.facts($0).folded
        }
        let matches: [GlyphAlignment.Match] = GlyphAlignment.matches(of: text.map(\.letter), in: read)
        let isConfident: Bool = reading.confidence >= Rules.confident
        let isWord: Bool = isConfident && reading.isKnown && read.count { $0 != "." } >= Rules.leastKnownLength
        let agreeing: Int = matches.count { $0 <= .similar }
        switch segment.way {
        case .asFont:
            guard isConfident else { return }
            fonts[own[0].font, default: Font()].bulkCount += max(text.count, read.count)
            fonts[own[0].font, default: Font()].agreeingCount += agreeing
        case .forDisguise:
            fonts[own[0].font, default: Font()].foreignCount += 1
            if isWord, 2 * agreeing < text.count { fonts[own[0].font, default: Font()].disguisedCount += 1 }
        case .byShape:
            var worst: [Int: GlyphAlignment.Match] = [:]
            for (part, match) in zip(text, matches) {
                worst[part.glyph.shape] = max(worst[part.glyph.shape] ?? .equal, match)
            }
            // A model that lacks a letter reads others for it, such as "ii" for "ü", and its neighbours get the blame.
            let hasWeak: Bool = worst.keys.contains { shapes[$0]?.kind == .weak }
            let hidesLigature: Bool = isWord && read.count { $0 == "f" } > text.count { $0.letter == "f" }
            for (number, match) in worst {
                guard let shape = shapes[number], shape.kind != .meaningless else { continue }
                let isBlamed: Bool = !hasWeak || (shape.kind == .weak ? hidesLigature : read.count == text.count)
                // Formulas and single letters are often misread with confidence.
                let isCertain: Bool =
                    isConfident && reading.isKnown && read.count { $0 != "." } > 1 && !words[segment.word].isOverlapped
                let evidence: Evidence =
                    switch match {
                    // In a word that is mostly wrong, a letter agrees by chance.
                    case .equal, .similar:
                        2 * agreeing < text.count ? .missed : match == .equal ? .confirmed : .plausible
                    case .missing: .missed
                    case .different:
                        !isBlamed ? .missed : isCertain ? .contradicted : shape.kind == .strict ? .disputed : .missed
                    }
                shapes[number]?.evidence = max(shape.evidence, evidence)
            }
        }
    }

    // MARK: Verdicts

    private mutating func countShapes() {
        for number in fonts.keys {
            fonts[number]?.strictCount = 0
            fonts[number]?.confirmedCount = 0
            fonts[number]?.disputedCount = 0
            fonts[number]?.contradictedCount = 0
        }
        for shape in shapes.values {
            if shape.evidence == .contradicted { fonts[shape.font, default: Font()].contradictedCount += 1 }
            guard shape.kind == .strict else { continue }
            fonts[shape.font, default: Font()].strictCount += 1
            if shape.evidence == .disputed { fonts[shape.font, default: Font()].disputedCount += 1 }
            if shape.evidence >= .plausible { fonts[shape.font, default: Font()].confirmedCount += 1 }
        }
    }

    /// The words with their trust, and how many of those that count are in a script without a model.
    mutating func verdicts() -> (words: [TypesetWord], uncheckedCount: Int) {
        countShapes()
        var judged: [TypesetWord] = words
        for (index, segment) in segments.enumerated() {
            let trust: TypesetWord.Trust = trust(of: index)
            if trust != .sound, judged[segment.word].trust != .refuted { judged[segment.word].trust = trust }
        }
        var uncheckedCount: Int = 0
        for (index, word) in judged.enumerated() where word.trust != .hidden && word.trust != .kept {
            let isMeaningless: Bool =
                word.glyphs.count > 1 && word.glyphs.contains { sorter.facts($0.scalar).kind == .meaningless }
            let isDisguised: Bool = fonts[word.glyphs[0].font]?.isDisguised ?? false
            if sorter.areForeign([word]), !isDisguised {
                if word.trust != .sound || word.isOverlapped || isMeaningless { judged[index].trust = .flawed }
                if word.glyphs.count > 1 { uncheckedCount += 1 }
            } else if isMeaningless || word.trust == .unconfirmed && (word.isOverlapped || word.isOverInk) {
                judged[index].trust = .refuted
            } else if word.trust == .sound, word.isSpacedOut {
                judged[index].trust = .unconfirmed
            }
        }
        return (judged, uncheckedCount)
    }

    private func trust(of index: Int) -> TypesetWord.Trust {
        let word: TypesetWord = words[segments[index].word]
        let font: Font = fonts[font(of: index)] ?? Font()
        switch segments[index].way {
        case .asFont: return font.agrees && !word.isVertical && !word.isOverlapped ? .sound : .unconfirmed
        case .forDisguise: return font.isDisguised || font.isBroken ? .refuted : font.isGarbled ? .unconfirmed : .sound
        case .byShape:
            let own: [Shape] = glyphs(of: index).compactMap { shapes[$0.shape] }
            // A sound font may have the name of a broken one, so a confirmed shape counts even there.
            let isWrong: Bool = own.contains {
                $0.evidence == .contradicted || $0.evidence != .confirmed && fonts[$0.font]?.isBroken == true
            }
            let hasWrongDigit: Bool = glyphs(of: index).contains {
                ("0"..."9").contains($0.scalar) && shapes[$0.shape]?.evidence == .disputed
                    && segments[index].glyphs.count > 1
            }
            if isWrong || hasWrongDigit { return .refuted }
            let open: [Shape] = own.filter { $0.kind == .strict && $0.evidence < .plausible }
            let isExcused: Bool =
                3 * open.count <= own.count && !word.isOverlapped
                && open.allSatisfy { $0.evidence != .disputed && fonts[$0.font]?.isEstablished == true }
            return open.isEmpty || isExcused ? .sound : .unconfirmed
        }
    }
}
