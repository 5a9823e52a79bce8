// Gives the reading of a scan the words that its earlier OCR layer has better (docs/guides/pdfs.md#existing-text).
//
// Invariants:
// - Unless the scan shows a word's strokes, the layer changes no digit and adds at most one letter, and none to a name.
// - No word of the layer is added where a reading stays, and no turned word twice.

import PageLayout
import SystemSupport

struct LayerMerge {
    /// Confidences, unless they say otherwise.
    private enum Rules {
        /// A layer is reliable if it has this share of the confident readings, of which there are at least so many.
        static let reliable: (share: Double, count: Int) = (0.85, 8)
        static let confident: Float = 90
        /// From this, a reading keeps the letters that the layer merely lacks.
        static let likely: Float = 80
        /// From this, a reading stays although no dictionary has it.
        static let certain: Float = 95
        /// Of the letters of the longer text, those that a similar text has too.
        static let commonShare: Double = 0.5
        /// Of a word's length, to lie on another, and to touch it.
        static let coveredShare: Double = 0.5
        static let touchedShare: Double = 0.3
        /// A layer is better with so many times the dictionary words of the reading, which have this length.
        /// With less than this count, it needs more than twice as many.
        static let better: (ratio: Double, count: Int, length: Int) = (1.2, 8, 4)
        /// A layer has several skews if, without one word in so many at each extreme, their angles differ by more.
        static let skews: (part: Int, degrees: Double) = (8, 2.5)
        /// In characters. Longer texts are not compared.
        static let lengthLimit: Int = 60
    }

    private(set) var lines: [PositionedLine]
    /// The words of the layer that replaced similar readings.
    private(set) var correctedCount: Int = 0
    /// Those that no reading confirms.
    private(set) var uncheckedCount: Int = 0
    /// Whether recognition failed on much of what the layer has, as on handwriting or a dark or rotated scan.
    private(set) var isLayerBetter: Bool = false
    /// The boxes of the layer's words that have replaced a reading.
    private var used: [PageBox] = []
    private let isReliable: Bool
    private let isInDictionary: (String) -> Bool
    private let isReadable: (Unicode.Scalar) -> Bool

    /// - Parameters:
    ///   - entries: all words of the PDF.
    ///   - isReadable: whether the model has a character.
    init(
        _ entries: [TextAudit.Entry], into lines: [PositionedLine], isReadable: @escaping (Unicode.Scalar) -> Bool,
        isInDictionary: @escaping (String) -> Bool
    ) {
        (self.lines, self.isReadable, self.isInDictionary) = (lines, isReadable, isInDictionary)
        let layer: [TextAudit.Entry] = entries.filter { $0.source == .layer }
        let keys: Set<[Unicode.Scalar]> = Set(layer.map { TextAudit.key($0.word.placed.text) })
        let confident: [[Unicode.Scalar]] = lines.flatMap(\.words)
            .filter { !$0.isTypeset && $0.confidence >= Rules.confident }.map { TextAudit.key($0.text) }
            .filter { $0.count > 1 }
        isReliable =
            confident.count >= Rules.reliable.count
            && Double(confident.count(where: keys.contains)) >= Rules.reliable.share * Double(confident.count)
        isLayerBetter = isBetter(layer.filter(\.isOnLetters))
        let labels = CoveringLabels(entries, in: lines)
        for index in lines.indices { correct(line: index, from: layer, labels) }
        if isReliable { complete(from: TextAudit(entries, against: self.lines)) }
    }

    private func isBetter(_ layer: [TextAudit.Entry]) -> Bool {
        let read: [String] = lines.flatMap(\.words).filter { !$0.isTypeset }.map(\.text)
        let texts: Set<String> = Set(read)
        let rotated: [String] = layer.filter(\.isRotated).map(\.word.placed.text)
        let isMisread: Bool =
            Double(rotated.count(where: texts.contains)) < Rules.reliable.share * Double(rotated.count)
        // Recognition assumes one skew for a page.
        let angles: [Double] = layer.map(\.degrees).sorted()
        let ends: Int = angles.count / Rules.skews.part
        if ends > 0, angles[angles.count - 1 - ends] - angles[ends] > Rules.skews.degrees { return true }
        func isWord(_ text: String) -> Bool { text.count(where: \.isLetter) >= Rules.better.length && isKnown(text) }
        let (own, other) = (layer.map(\.word.placed.text).count(where: isWord), read.count(where: isWord))
        return (isMisread || layer.contains(where: \.word.isSteep)) && 2 * rotated.count > layer.count
            || own >= min(Rules.better.count, 2 * other + 1) && Double(own) >= Rules.better.ratio * Double(other)
    }

    // MARK: Similar words

    private mutating func correct(line index: Int, from layer: [TextAudit.Entry], _ labels: CoveringLabels) {
        let line: PositionedLine = lines[index]
        let near: [TextAudit.Entry] = layer.filter { $0.word.placed.box.intersection(line.box).area > 0 }
        let opposite: Int = (line.quarterTurns + 2) % 4
        var invertedCount: Int = 0
        lines[index].words = line.words.flatMap { read -> [PositionedWord] in
            let under: [TextAudit.Entry] = near.filter { Self.overlap(read, $0.word) > Rules.coveredShare }
            guard !read.isTypeset, !under.isEmpty, !under.contains(where: { $0.word.placed.text == read.text }),
                under.allSatisfy({ own in line.words.count { Self.overlap($0, own.word) > Rules.coveredShare } == 1 })
            else { return [read] }
            var own = PositionedLine(words: under.map(\.word.placed), box: read.box, quarterTurns: line.quarterTurns)
            own.order(isPageRightToLeft: read.isRightToLeft)
            let isRotated: Bool = under.allSatisfy {
                $0.isShown && $0.isRotated && ($0.word.isSteep || $0.word.quarterTurns != line.quarterTurns)
                    && !labels.cover($0)
            }
            // A word that runs across a line of text is no part of it, and is added whole afterwards.
            let crosses: Bool =
                isReliable && under.allSatisfy { ($0.word.quarterTurns + line.quarterTurns) % 2 == 1 }
                && line.words.contains { $0.confidence >= Rules.confident }
            if isRotated, crosses || under.allSatisfy({ used.contains($0.word.placed.box) }) { return [] }
            guard isRotated || prefers(own.words.map(\.text), to: read, areShown: under.allSatisfy(\.isShown)) else {
                return [read]
            }
            correctedCount += under.count
            used += under.map(\.word.placed.box)
            invertedCount += under.count { $0.word.quarterTurns == opposite }
            return own.words.enumerated().map { position, word in
                var taken: PositionedWord = read
                (taken.text, taken.spaces) = (word.text, position == 0 ? read.spaces : 1)
                if under.count > 1 { taken.box = word.box.intersection(read.box) }
                return taken
            }
        }
        // A line that was read upside down has its words from the wrong end.
        guard 2 * invertedCount > lines[index].words.count else { return }
        lines[index].quarterTurns = opposite
        lines[index].order(isPageRightToLeft: false)
    }

    /// The stronger the evidence for the layer's words, the more confidence a reading needs to stay.
    private func prefers(_ words: [String], to read: PositionedWord, areShown: Bool) -> Bool {
        let text: String = words.joined(separator: " ")
        guard Self.mayReplace(read, with: text, isShown: areShown) else { return false }
        if restoresCharacters(text, of: read.text) {
            // Dictionaries have many names without their accents, which are then read with full confidence.
            return read.confidence < Rules.certain || Self.core(of: text).first?.isUppercase == true
        }
        guard words.allSatisfy(Self.isWellFormed), Self.areSimilar(text, read.text) else { return false }
        let (areKnown, isReadKnown): (Bool, Bool) = (words.allSatisfy(isKnown), isKnown(read.text))
        if areKnown, !isReadKnown, words.count > 1 ? maySplit(read, into: words) : text.count(where: \.isLetter) > 2 {
            return read.confidence < Rules.certain
        }
        let (own, other) = (text.foldedLetters, read.text.foldedLetters)
        // A dictionary says nothing of the first part of a hyphenated word.
        let isAsGood: Bool = areKnown || !isReadKnown || text.last == "-" || own == other
        // The layer's engine may have lacked a letter of the reading.
        let isClose: Bool =
            words.count == 1
            && (areKnown || own == other || own.count == other.count && read.text.allSatisfy(\.isASCII))
        return (isReliable || isClose && areKnown && areShown) && isAsGood
            && read.confidence < (isClose ? Rules.confident : TextAudit.plausibleConfidence)
    }

    /// Whether a different text neither loses a part of a reading, nor adds what the scan may have redacted.
    private static func mayReplace(_ read: PositionedWord, with text: String, isShown: Bool) -> Bool {
        let (own, other): ([Unicode.Scalar], [Unicode.Scalar]) = (text.foldedLetters, read.text.foldedLetters)
        return max(text.count, read.text.count) <= Rules.lengthLimit
            && text.withPlainSigns != read.text.withPlainSigns
            && !omitsPart(text.filter { $0 != " " }, of: read)
            && (isShown || own == other && !text.contains(where: \.isMathSymbol)
                || own.count <= max(other.count + (text.first?.isLowercase == true ? 1 : 0), 1)
                    && !text.contains(where: \.isNumber))
    }

    /// Layers also have spaces within names and numbers.
    private func maySplit(_ read: PositionedWord, into words: [String]) -> Bool {
        isReliable && Self.core(of: words.joined()).allSatisfy(\.isLetter)
            && (words.joined().foldedLetters.dropFirst() == read.text.foldedLetters.dropFirst()
                || read.confidence < TextAudit.plausibleConfidence)
    }

    private static func areSimilar(_ one: String, _ other: String) -> Bool {
        let (own, others): ([Unicode.Scalar], [Unicode.Scalar]) = (one.foldedLetters, other.foldedLetters)
        let common: Int = own.count - own.difference(from: others).insertions.count
        return Double(common) >= Rules.commonShare * Double(max(own.count, others.count))
    }

    /// Whether a text differs from a reading only where the model cannot tell: in an accent or a symbol, as "±3" does from
    /// "+3", or in an I, which many fonts draw like l and |.
    private func restoresCharacters(_ text: String, of read: String) -> Bool {
        let words: [String] = text.split(separator: " ").map(String.init)
        if text.first == "I", ["l", "|"].contains(where: { $0 + words.joined().dropFirst() == read }) {
            return words.allSatisfy(isKnown)
        }
        var (own, other): (String, String) = ("", "")
        for change in text.withPlainSigns.difference(from: read.withPlainSigns) {
            switch change {
            case .insert(_, let character, _): own.append(character)
            case .remove(_, let character, _): other.append(character)
            }
        }
        // Among letters, a symbol is more likely an error of the layer.
        let isNumber: Bool = text.contains(where: \.isNumber)
        return isReliable && (2 * own.count <= max(text.count, 2) || Self.areSimilar(text, read))
            && (own.count...2 * own.count).contains(other.count)
            && own.allSatisfy {
                !$0.isASCII && ($0.isCased || $0.isNumber || isNumber && ($0.isMathSymbol || $0.isCurrencySymbol))
            }
            && other.unicodeScalars.allSatisfy(isReadable)
            && (!own.unicodeScalars.contains(where: isReadable)
                || own.allSatisfy(\.isCased) && other.allSatisfy(\.isASCII))
    }

    /// Whether a text is a reading without some of its letters, or a number without its sign, point or unit.
    private static func omitsPart(_ text: String, of read: PositionedWord) -> Bool {
        let (own, other): (String, String) = (text.withPlainSigns, read.text.withPlainSigns)
        guard own.count < other.count, own.difference(from: other).insertions.isEmpty else { return false }
        // A speck behind a number does not change its value.
        if other == own + "." || other == own + "," { return false }
        if own.contains(where: \.isNumber) { return read.confidence >= TextAudit.plausibleConfidence }
        return read.confidence >= Rules.likely && own.foldedLetters != other.foldedLetters
    }

    // MARK: Unread words

    /// Adds the words without a plausible reading, instead of what was read there.
    private mutating func complete(from audit: TextAudit) {
        var words: [WordOverlay.Word] = audit.missing.filter {
            $0.isShown && Self.isWellFormed($0.word.placed.text) && !audit.labels.cover($0)
        }.map(\.word)
        func yields(_ read: PositionedWord) -> Bool {
            guard !read.isTypeset, read.confidence < TextAudit.plausibleConfidence else { return false }
            let under: [WordOverlay.Word] = words.filter { TextAudit.share(of: read.box, on: $0) > 0 }
            return under.reduce(0) { $0 + TextAudit.share(of: read.box, on: $1) } > Rules.coveredShare
                && under.map(\.placed.text).contains {
                    isKnown($0) && ($0.foldedLetters.count > 1 || $0.allSatisfy(\.isNumber))
                }
        }
        // Each word that is withdrawn may let another reading stay.
        var count: Int = 0
        while count != words.count {
            count = words.count
            let staying: [PositionedWord] = lines.flatMap(\.words).filter {
                !yields($0) && !$0.text.allSatisfy(\.isWhitespace)
            }
            words.removeAll { word in staying.contains { Self.overlap($0, word) > Rules.touchedShare } }
        }
        guard !words.isEmpty else { return }
        var rest: [PositionedLine] = lines
        for index in rest.indices { rest[index].words.removeAll(where: yields) }
        for index in words.indices {
            var own = PositionedLine(words: [words[index].placed], box: words[index].placed.box)
            own.order(isPageRightToLeft: false)
            words[index].placed = own.words[0]
            (words[index].placed.isTypeset, words[index].placed.confidence) = (false, WordOverlay.suspectWordConfidence)
        }
        (lines, uncheckedCount) = (WordOverlay(adding: words, to: rest).lines, words.count)
    }

    // MARK: Words

    /// The share of the shorter of the two that lies on the other.
    private static func overlap(_ read: PositionedWord, _ word: WordOverlay.Word) -> Double {
        guard read.box.intersection(word.placed.box).area > 0 else { return 0 }
        let lengths: [Double] = [read.box, word.placed.box].map { $0.levelled(quarterTurns: word.quarterTurns).width }
        return TextAudit.share(of: read.box, on: word) * max(lengths[0] / lengths[1], 1)
    }

    /// Whether it is a number, or made of words that the dictionary has.
    private func isKnown(_ text: String) -> Bool {
        let core: String = Self.core(of: text)
        return !core.isEmpty
            && core.split(separator: "-").allSatisfy {
                !$0.contains(where: \.isLetter) || isInDictionary(String($0)) || isInDictionary($0.lowercased())
            }
    }

    /// Whether it is spelled as words and numbers are, unlike "c0n~ent" and "fiIl".
    private static func isWellFormed(_ text: String) -> Bool {
        let (plain, core): (String, String) = (text.withPlainSigns, core(of: text))
        return !core.isEmpty && plain.drop(while: "\"'([«„¿¡$£€".contains).starts(with: core)
            && plain.reversed().drop(while: "\"')]».,;:!?%-".contains).starts(with: core.reversed())
            && (core.allSatisfy { $0.isNumber || ".,:/-".contains($0) }
                || core.split(omittingEmptySubsequences: false, whereSeparator: "-'.".contains).allSatisfy { part in
                    !part.isEmpty && part.allSatisfy(\.isLetter)
                        && (part.allSatisfy(\.isUppercase) || !part.dropFirst().contains(where: \.isUppercase))
                })
    }

    /// Without the signs around it.
    private static func core(of text: String) -> String {
        func isSign(_ character: Character) -> Bool { !character.isLetter && !character.isNumber }
        return String(text.withPlainSigns.drop(while: isSign).reversed().drop(while: isSign).reversed())
    }
}

extension String {
    /// Most layers have no typographic quotation marks and dashes.
    var withPlainSigns: String {
        String(map { "“”".contains($0) ? "\"" : "‘’".contains($0) ? "'" : "–—".contains($0) ? "-" : $0 })
    }
}
