// Merges the reading of a scan with the OCR layer that its PDF has already (docs/guides/pdfs.md#existing-text).
//
// Invariant: a word of the layer is used only where the scan shows strokes that fit it, or where it only respells a
// reading. A layer may be older than a redaction.

import PageModel

/// Two readings of one scan, word by word.
package struct LayerMerge {
    /// What is to be said about the merge.
    package struct Counts {
        /// Words of the layer that replaced a reading, that were added to it, and that a different reading outweighed.
        package var corrected: Int = 0
        package var added: Int = 0
        package var differing: Int = 0
        /// Those that were not read, and left out as implausible or because the scan does not show them.
        package var unread: Int = 0
        package var concealed: Int = 0
    }

    private enum Rules {
        /// Confidences: of a reading that stays although no dictionary has it, of one that is taken for right, and of one
        /// that stands for a word at all.
        static let certain: Float = 95
        static let confident: Float = 90
        static let plausible: Float = 60
        /// The confidence of a word of the layer that no reading confirms.
        static let unconfirmed: Float = 50
        /// A layer is reliable if it has this share of the confident readings, of which there are at least so many.
        static let reliableShare: Double = 0.85
        static let reliableCount: Int = 8
        /// A layer is better with so many times the dictionary words of the reading, which have at least this length.
        static let betterRatio: Double = 1.2
        static let wordLength: Int = 4
        /// Of the letters of the longer text, those that a similar one has too.
        static let similarShare: Double = 0.5
        /// Of the smaller box, for two words to be in one spot.
        static let sharedArea: Double = 0.3
    }

    /// The reading, with the words that the layer has better.
    package private(set) var page: Page
    /// Lines of the layer that the reading lacks, and that are still to be put into it.
    package private(set) var additions: [Line] = []
    package private(set) var counts: Counts = Counts()
    /// Whether recognition has failed on much of what the layer has, as on handwriting, another script or a rotated
    /// scan. Then `additions` is the whole layer, and `page` has only what was read beside it or outweighs it.
    package let isLayerBetter: Bool

    /// - Parameters:
    ///   - layer: in the pixels of the reading.
    ///   - prefersLayer: takes the layer for the better reading without comparing the two.
    ///   - isShown: whether the scan has strokes that fit a word of a line.
    package init(reading: Page, layer: [Line], prefersLayer: Bool, model: ModelKnowledge, isShown: (Word, Line) -> Bool)
    {
        let pairs = WordPairs(reading, layer: layer.flatMap(\.words))
        let isLayerBetter = prefersLayer || Self.isBetter(pairs.layer, than: pairs.read, model)
        (page, self.isLayerBetter) = (reading, isLayerBetter)
        var changes: [Int: Word?] = [:]
        var overwriting: Set<Int> = []
        var number = -1
        for var line in layer {
            // Recognition misreads a line that it meets from the side or upside down, and may be confident about it.
            let (whole, isTurned) = (line, line.quarterTurns != 0)
            line.words = whole.words.compactMap { given in
                number += 1
                let choice =
                    isLayerBetter || isTurned
                    ? Self.choiceForBetterLayer(number, pairs, isUpright: !isTurned, model) { isShown(given, whole) }
                    : Self.choice(number, pairs, model) { isShown(given, whole) }
                var word = given
                switch choice {
                case .agreed: break
                case .differing:
                    counts.differing += 1
                    overwriting.formUnion(pairs.partners[number])
                case .unread: counts.unread += 1
                case .concealed: counts.concealed += 1
                case .respelled:
                    (word, counts.corrected) = (pairs.readings(of: number)[0], counts.corrected + 1)
                    (word.text, word.source) = (given.text, .ocrLayer)
                    changes[pairs.partners[number][0]] = word
                case .taken where isLayerBetter && !isTurned: return word
                case .taken:
                    for index in pairs.partners[number] { changes.updateValue(nil, forKey: index) }
                    if !isTurned { (word.confidence, counts.added) = (Rules.unconfirmed, counts.added + 1) }
                    return word
                }
                return nil
            }
            if !line.words.isEmpty { additions.append(line) }
        }
        var taken = Dictionary(additions.flatMap(\.words).map { ($0.text.foldedLetters, 1) }, uniquingKeysWith: +)
        number = -1
        page.replaceWords { word in
            number += 1
            guard isLayerBetter, changes[number] == nil else { return changes[number] ?? word }
            taken[word.text.foldedLetters, default: 0] -= 1
            let isRepeated = taken[word.text.foldedLetters, default: 0] >= 0
            let isWord = word.confidence >= Rules.confident && model.knows(word.text) && !word.text.isNumeral
            return !isRepeated && (pairs.claims[number] == 0 || isWord || overwriting.contains(number)) ? word : nil
        }
    }

    /// The words of both readings, and which of them lie in one spot.
    private struct WordPairs {
        let read: [Word]
        let layer: [Word]
        /// For each word of the layer, the indices of its readings; and for each reading, the number of such words.
        let partners: [[Int]]
        let claims: [Int]
        /// The letters of the plausible readings, of those that lie on no word of the layer, and of its words.
        let plausibleKeys: Set<[Unicode.Scalar]>
        let strayKeys: Set<[Unicode.Scalar]>
        let layerKeys: Set<[Unicode.Scalar]>
        /// Whether the layer has nearly all confident readings.
        let isReliable: Bool

        init(_ reading: Page, layer: [Word]) {
            let read = reading.words
            let sheet = PageBox(left: 0, top: 0, right: Double(reading.width), bottom: Double(reading.height))
            let grid = BoxGrid(read.enumerated().map { ($0, $1.box) }, on: sheet)
            partners = layer.map { word in
                grid.indices(near: word.box).filter {
                    read[$0].box.intersection(word.box).area > Rules.sharedArea * min(read[$0].box.area, word.box.area)
                }
            }
            var claims = [Int](repeating: 0, count: read.count)
            for index in partners.joined() { claims[index] += 1 }
            (self.read, self.layer, self.claims) = (read, layer, claims)
            func keys(where test: (Int) -> Bool) -> [[Unicode.Scalar]] {
                read.indices.filter(test).map { read[$0].text.foldedLetters }.filter { $0.count > 1 }
            }
            plausibleKeys = Set(keys { read[$0].confidence >= Rules.plausible })
            strayKeys = Set(keys { claims[$0] == 0 })
            let own = Set(layer.map(\.text.foldedLetters).filter { $0.count > 1 })
            let confident = keys { read[$0].confidence >= Rules.confident }
            layerKeys = own
            isReliable =
                confident.count >= Rules.reliableCount
                && Double(confident.count(where: own.contains)) >= Rules.reliableShare * Double(confident.count)
        }

        func readings(of index: Int) -> [Word] { partners[index].map { read[$0] } }

        /// Whether a word of the layer has one reading, which stands for no other word.
        func isOneToOne(_ index: Int) -> Bool { partners[index].count == 1 && claims[partners[index][0]] == 1 }
    }

    /// What becomes of a word of the layer.
    private enum Choice {
        case agreed, differing, unread, concealed
        /// Its one reading gets its text.
        case respelled
        /// It replaces whatever was read there.
        case taken
    }

    private static func isBetter(_ layer: [Word], than read: [Word], _ model: ModelKnowledge) -> Bool {
        func wordCount(_ words: [Word]) -> Int {
            words.count { $0.text.core.count >= Rules.wordLength && model.knows($0.text) }
        }
        guard !model.cannotRead(layer.lazy.flatMap(\.text.unicodeScalars)) else {
            // A layer with a wrong character map only seems to be in another script.
            return 2 * read.count { $0.confidence >= Rules.confident && model.knows($0.text) } <= read.count
        }
        let (own, other) = (wordCount(layer), wordCount(read))
        return own >= min(Rules.reliableCount, 2 * other + 1) && Double(own) >= Rules.betterRatio * Double(other)
    }

    private static func choice(_ index: Int, _ pairs: WordPairs, _ model: ModelKnowledge, isShown: () -> Bool) -> Choice
    {
        let (word, near, isOneToOne) = (pairs.layer[index], pairs.readings(of: index), pairs.isOneToOne(index))
        let (own, other) = (word.text.foldedLetters, near.flatMap(\.text.foldedLetters))
        // A layer may lie beside the words of its scan.
        let isReadElsewhere = near.isEmpty && pairs.strayKeys.contains(own)
        guard !near.contains(where: { $0.text == word.text }), !isReadElsewhere else { return .agreed }
        let confidence = near.map(\.confidence).max() ?? 0
        // A reading that the layer has elsewhere is a word of this text, however uncertain.
        let isVouchedFor = near.contains { pairs.layerKeys.contains($0.text.foldedLetters) }
        let makesMoreSense =
            own != other && model.knows(word.text) && !near.contains { model.knows($0.text) }
            && confidence < Rules.certain
        if isOneToOne, !own.isEmpty, Alignment.similarity(own, other) >= Rules.similarShare {
            let hasOtherLetters = word.text.unicodeScalars.contains { $0.isLetter && !model.hasCharacter($0) }
            let restoresLetters = hasOtherLetters && other.count >= own.count && (pairs.isReliable || own == other)
            let isLikelier = pairs.isReliable && confidence < Rules.plausible && !isVouchedFor
            if restoresLetters || makesMoreSense || isLikelier, own == other || isShown() { return .respelled }
        }
        let isOtherNumber = isOneToOne && word.text.isNumeral && word.text.core != near[0].text.core
        let isDividedOtherwise = !isOneToOne && other.firstRange(of: own) != nil
        if !near.isEmpty, own == other && !isOtherNumber || isDividedOtherwise { return .agreed }
        let isLongWord = own.count >= Rules.wordLength && !word.text.isNumeral
        guard confidence < Rules.plausible, !isVouchedFor else { return .differing }
        guard isShown() else { return .concealed }
        let isCredible = pairs.isReliable && own.count > 1 || model.knows(word.text) && (pairs.isReliable || isLongWord)
        return isCredible ? .taken : .unread
    }

    /// Only the reading of another known word, such as the label of a redaction, outweighs a better layer.
    private static func choiceForBetterLayer(
        _ index: Int, _ pairs: WordPairs, isUpright: Bool, _ model: ModelKnowledge, isShown: () -> Bool
    ) -> Choice {
        let (word, near) = (pairs.layer[index], pairs.readings(of: index))
        let own = word.text.foldedLetters
        // A word that the page shows anywhere is no secret.
        guard !pairs.plausibleKeys.contains(own), !near.contains(where: { $0.text.foldedLetters == own }) else {
            return .taken
        }
        let isOverwritten = near.contains {
            let isEvidence =
                $0.text.isNumeral ? word.text.isNumeral && isUpright : $0.text.core.count >= Rules.wordLength
            return isEvidence && $0.confidence >= Rules.plausible && model.knows($0.text)
                && Alignment.similarity(own, $0.text.foldedLetters) < Rules.similarShare
        }
        return isOverwritten ? .differing : isShown() ? .taken : .concealed
    }
}
