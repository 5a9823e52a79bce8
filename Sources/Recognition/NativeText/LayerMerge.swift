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
        /// Confidences: of a reading that is taken for right, and of one that stands for a word at all.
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
        page = reading
        let (read, own) = (reading.words, layer.flatMap(\.words))
        let sheet = PageBox(left: 0, top: 0, right: Double(reading.width), bottom: Double(reading.height))
        let grid = BoxGrid(read.enumerated().map { ($0, $1.box) }, on: sheet)
        let partners = own.map { word in grid.indices(near: word.box).filter { Self.meet(read[$0].box, word.box) } }
        let isLayerBetter = prefersLayer || Self.isBetter(own, than: read, model)
        self.isLayerBetter = isLayerBetter
        let keys = Set(own.map(\.text.foldedLetters))
        let confident = read.filter { $0.confidence >= Rules.confident }.map(\.text.foldedLetters).filter {
            $0.count > 1
        }
        let isReliable =
            confident.count >= Rules.reliableCount
            && Double(confident.count(where: keys.contains)) >= Rules.reliableShare * Double(confident.count)
        var claims = [Int](repeating: 0, count: read.count)
        for index in partners.joined() { claims[index] += 1 }
        // A layer may lie beside the words of its scan.
        var strays = Set(read.indices.filter { claims[$0] == 0 }.map { read[$0].text.foldedLetters })
        strays.remove([])
        var changes: [Int: Word?] = [:]
        var number = 0
        for var line in layer {
            // Recognition misreads a line that it meets from the side or upside down, and may be confident about it.
            let (whole, isTurned) = (line, line.quarterTurns != 0)
            line.words = whole.words.compactMap { given in
                defer { number += 1 }
                let near = partners[number].map { read[$0] }
                let isAlone = partners[number].count == 1 && claims[partners[number][0]] == 1
                let choice: Choice =
                    if isLayerBetter || isTurned {
                        Self.choiceForBetterLayer(given, near, isUpright: !isTurned, model) { isShown(given, whole) }
                    } else if near.isEmpty, strays.contains(given.text.foldedLetters) {
                        .agreed
                    } else {
                        Self.choice(given, near, isAlone: isAlone, isReliable, model) { isShown(given, whole) }
                    }
                var word = given
                switch choice {
                case .agreed: break
                case .differing: counts.differing += 1
                case .unread: counts.unread += 1
                case .concealed: counts.concealed += 1
                case .respelled:
                    (word, counts.corrected) = (near[0], counts.corrected + 1)
                    (word.text, word.source) = (given.text, .ocrLayer)
                    changes[partners[number][0]] = word
                case .taken:
                    for index in partners[number] { changes.updateValue(nil, forKey: index) }
                    if !isLayerBetter, !isTurned {
                        (word.confidence, counts.added) = (Rules.unconfirmed, counts.added + 1)
                    }
                    return word
                }
                return nil
            }
            if !line.words.isEmpty { additions.append(line) }
        }
        number = 0
        page.replaceWords { word in
            defer { number += 1 }
            let isNoise = isLayerBetter && claims[number] > 0 && word.confidence < Rules.confident
            return changes[number] ?? (isNoise ? nil : word)
        }
    }

    /// What becomes of a word of the layer.
    private enum Choice {
        case agreed, differing, unread, concealed
        /// Its one reading gets its text.
        case respelled
        /// It replaces whatever was read there.
        case taken
    }

    private static func meet(_ one: PageBox, _ other: PageBox) -> Bool {
        one.intersection(other).area > Rules.sharedArea * min(one.area, other.area)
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

    private static func choice(
        _ word: Word, _ near: [Word], isAlone: Bool, _ isReliable: Bool, _ model: ModelKnowledge, isShown: () -> Bool
    ) -> Choice {
        guard !near.contains(where: { $0.text == word.text }) else { return .agreed }
        let (own, other) = (word.text.foldedLetters, near.flatMap(\.text.foldedLetters))
        let confidence = near.map(\.confidence).max() ?? 0
        if isAlone, Alignment.similarity(own, other) >= Rules.similarShare, !own.isEmpty {
            let hasOtherLetters = word.text.unicodeScalars.contains { $0.isLetter && !model.hasCharacter($0) }
            let restoresLetters = hasOtherLetters && other.count >= own.count && (isReliable || own == other)
            let makesMoreSense = own != other && model.knows(word.text) && !model.knows(near[0].text)
            let isLikelier = isReliable && confidence < Rules.plausible
            let isBetter = restoresLetters || confidence < Rules.confident && makesMoreSense || isLikelier
            if isBetter, own == other || isShown() { return .respelled }
        }
        if confidence >= Rules.plausible || isAlone && own == other {
            let isSame = own == other && !(isAlone && word.text.isNumeral && word.text.core != near[0].text.core)
            return isSame || !isAlone && other.firstRange(of: own) != nil ? .agreed : .differing
        }
        guard isShown() else { return .concealed }
        let isCredible =
            model.knows(word.text) ? isReliable || own.count >= Rules.wordLength : isReliable && own.count > 1
        return isCredible ? .taken : .unread
    }

    /// Only a confident reading of something else, such as the label of a redaction, outweighs a better layer.
    private static func choiceForBetterLayer(
        _ word: Word, _ near: [Word], isUpright: Bool, _ model: ModelKnowledge, isShown: () -> Bool
    )
        -> Choice
    {
        let own = word.text.foldedLetters
        guard !near.contains(where: { $0.text.foldedLetters == own }) else { return .taken }
        // A model reads something into a script that it lacks, so there only a word of its dictionary counts.
        let isForeign = model.cannotRead(word.text.unicodeScalars)
        let isOverwritten = near.contains {
            let isWord =
                $0.text.unicodeScalars.count(where: \.isLetter) >= Rules.wordLength
                && (!isForeign || model.knows($0.text))
            let isOtherNumber = $0.text.isNumeral && word.text.isNumeral && isUpright
            return $0.confidence >= Rules.confident && (isWord || isOtherNumber)
                && Alignment.similarity(own, $0.text.foldedLetters) < Rules.similarShare
        }
        return isOverwritten ? .differing : isShown() ? .taken : .concealed
    }
}
