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
        /// Those that the scan shows, but that were not read and are left out as implausible.
        package var unread: [String] = []
        /// Those that it does not show. They may have been redacted, so nothing names them.
        package var concealed: Int = 0
        /// Of the uncertainty of the reading, the share that the layer has removed by confirming or correcting its words.
        package var resolvedShare: Float = 0
    }

    private enum Rules {
        /// A layer is reliable if it has this share of the confident readings, of which there are at least so many.
        static let reliableShare: Double = 0.85
        static let reliableCount: Int = 8
        /// Of the words of a short layer, those that a reading of its picture has too, however bad it is.
        static let confirmedShare: Double = 0.125
        /// A layer is better with so many times the dictionary words of the reading.
        static let betterRatio: Double = 1.2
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
    ///   - mayBeCovered: it may be ordinary text under a picture, so it counts only if the reading has some of its words.
    ///   - isShown: whether the scan has strokes that fit a word of a line.
    package init(
        reading: Page, layer: [Line], prefersLayer: Bool, mayBeCovered: Bool = false, model: ModelKnowledge,
        isShown: (Word, Line) -> Bool
    ) {
        let pairs = WordPairs(reading, layer: layer.flatMap(\.words))
        guard prefersLayer || !mayBeCovered || pairs.isConfirmed else {
            (page, isLayerBetter, counts.concealed) = (reading, false, pairs.layer.count)
            return
        }
        let isLayerBetter = prefersLayer || Self.isBetter(pairs.layer, than: pairs.read, model)
        (page, self.isLayerBetter) = (reading, isLayerBetter)
        let choices = Self.choices(layer, pairs, isLayerBetter: isLayerBetter, model, isShown: isShown)
        var changes: [Int: Word?] = [:]
        var overwriting: Set<Int> = []
        var number = -1
        for var line in layer {
            let isTurned = line.quarterTurns != 0
            line.words = line.words.compactMap { given in
                number += 1
                var word = given
                switch choices[number] {
                case .agreed: break
                case .differing:
                    counts.differing += 1
                    overwriting.formUnion(pairs.partners[number])
                case .unread: counts.unread.append(given.text)
                case .concealed: counts.concealed += 1
                case .respelled:
                    (word, counts.corrected) = (pairs.readings(of: number)[0], counts.corrected + 1)
                    (word.text, word.source) = (given.text, .ocrLayer)
                    changes[pairs.partners[number][0]] = word
                case .taken where isLayerBetter && !isTurned: return word
                case .taken:
                    for index in pairs.partners[number] { changes.updateValue(nil, forKey: index) }
                    if !isTurned { (word.confidence, counts.added) = (Evidence.unconfirmed, counts.added + 1) }
                    return word
                }
                return nil
            }
            if !line.words.isEmpty { additions.append(line) }
        }
        var taken = Dictionary(additions.flatMap(\.words).map { ($0.text.foldedLetters, 1) }, uniquingKeysWith: +)
        counts.resolvedShare = pairs.resolvedShare(changed: Set(changes.keys), model)
        number = -1
        page.replaceWords { word in
            number += 1
            guard isLayerBetter, changes[number] == nil else { return changes[number] ?? word }
            taken[word.text.foldedLetters, default: 0] -= 1
            let isRepeated = taken[word.text.foldedLetters, default: 0] >= 0
            let isWord = word.confidence >= Evidence.confident && model.knows(word.text) && !word.text.isNumeral
            return !isRepeated && (pairs.claims[number].isEmpty || isWord || overwriting.contains(number)) ? word : nil
        }
    }

    /// The words of both readings, and which of them lie in one spot.
    private struct WordPairs {
        let read: [Word]
        let layer: [Word]
        /// For each word of the layer, the indices of its readings; and for each reading, those of such words.
        let partners: [[Int]]
        let claims: [[Int]]
        /// The letters of the plausible readings, of those that lie on no word of the layer, and of its words.
        let plausibleKeys: Set<[Unicode.Scalar]>
        let strayKeys: Set<[Unicode.Scalar]>
        let layerKeys: Set<[Unicode.Scalar]>
        /// Whether the layer has nearly all confident readings.
        let isReliable: Bool

        init(_ reading: Page, layer: [Word]) {
            let read = reading.words
            let grid = reading.grid(of: read)
            partners = layer.map { word in
                grid.indices(near: word.box).filter {
                    read[$0].box.intersection(word.box).area > Rules.sharedArea * min(read[$0].box.area, word.box.area)
                }
            }
            var claims = [[Int]](repeating: [], count: read.count)
            for (own, readings) in partners.enumerated() { for index in readings { claims[index].append(own) } }
            (self.read, self.layer, self.claims) = (read, layer, claims)
            func keys(where test: (Int) -> Bool) -> [[Unicode.Scalar]] {
                read.indices.filter(test).map { read[$0].text.foldedLetters }.filter { $0.count > 1 }
            }
            plausibleKeys = Set(keys { read[$0].confidence >= Evidence.plausible })
            strayKeys = Set(keys { claims[$0].isEmpty })
            let own = Set(layer.map(\.text.foldedLetters).filter { $0.count > 1 })
            let confident = keys { read[$0].confidence >= Evidence.confident }
            layerKeys = own
            isReliable =
                confident.count >= Rules.reliableCount
                && Double(confident.count(where: own.contains)) >= Rules.reliableShare * Double(confident.count)
        }

        /// Whether the reading has enough words of the layer, each in its spot, to show that both are of one picture.
        var isConfirmed: Bool {
            let count = layer.indices.count { index in
                let own = layer[index].text.foldedLetters
                return own.count >= Evidence.wordLength && readings(of: index).contains { $0.text.foldedLetters == own }
            }
            return count >= min(Rules.reliableCount, max(Int(Rules.confirmedShare * Double(layer.count)), 1))
        }

        /// The layer may be from the same engine, so that it confirms no implausible reading, and no handwritten word:
        /// those are plausible even if they are wrong.
        func resolvedShare(changed: Set<Int>, _ model: ModelKnowledge) -> Float {
            var (resolved, all): (Float, Float) = (0, 1)
            for (index, word) in read.enumerated() {
                let isCredible = word.confidence >= Evidence.confident || model.knows(word.text)
                let isConfirmed = isCredible && claims[index].contains { layer[$0].text.core == word.text.core }
                all += 100 - word.confidence
                guard word.source != .handwriting, isConfirmed || changed.contains(index) else { continue }
                resolved += 100 - word.confidence
            }
            return resolved / all
        }

        func readings(of index: Int) -> [Word] { partners[index].map { read[$0] } }

        /// The words of the layer for which the only reading of one stands; none if that has no or several readings.
        func sharers(of index: Int) -> [Word] {
            partners[index].count == 1 ? claims[partners[index][0]].map { layer[$0] } : []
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

    private static func choices(
        _ layer: [Line], _ pairs: WordPairs, isLayerBetter: Bool, _ model: ModelKnowledge, isShown: (Word, Line) -> Bool
    ) -> [Choice] {
        let lines = layer.flatMap { line in line.words.map { _ in line } }
        // An engine that met the whole page from the side or upside down has made nonsense of what reads well now.
        // Digits prove nothing, because they read either way up.
        let lettered = pairs.read.indices.filter { !pairs.claims[$0].isEmpty && !pairs.read[$0].text.isNumeral }
        let confidentCount = lettered.count { pairs.read[$0].confidence >= Evidence.confident }
        let isMisoriented = layer.uprightTurns != 0 && confidentCount.isMost(of: lettered.count)
        let single = pairs.layer.indices.map { index in
            // Recognition misreads a line that it meets from the side or upside down, and may be confident about it.
            let isUpright = lines[index].quarterTurns == 0 || isMisoriented
            return isLayerBetter || !isUpright
                ? choiceForBetterLayer(index, pairs, isUpright: isUpright, model) {
                    isShown(pairs.layer[index], lines[index])
                } : choice(index, pairs, model) { isShown(pairs.layer[index], lines[index]) }
        }
        guard !isLayerBetter else { return single }
        // A reading that one word replaces may have stood for its neighbours too.
        let replaced = Set(single.indices.filter { single[$0] == .taken }.flatMap { pairs.partners[$0] })
        return single.indices.map { index in
            let losesReading = !pairs.partners[index].isEmpty && pairs.partners[index].allSatisfy(replaced.contains)
            guard losesReading, single[index] == .agreed || single[index] == .differing else { return single[index] }
            return single[index] == .agreed || isShown(pairs.layer[index], lines[index]) ? .taken : .concealed
        }
    }

    private static func isBetter(_ layer: [Word], than read: [Word], _ model: ModelKnowledge) -> Bool {
        func wordCount(_ words: [Word]) -> Int {
            words.count { $0.text.core.count > Evidence.wordLength && model.knows($0.text) }
        }
        guard !model.cannotRead(layer.lazy.flatMap(\.text.unicodeScalars)) else {
            // A layer with a wrong character map only seems to be in another script.
            return !read.count { $0.confidence >= Evidence.confident && model.knows($0.text) }.isMost(of: read.count)
        }
        let (own, other) = (wordCount(layer), wordCount(read))
        return own >= min(Rules.reliableCount, 2 * other + 1) && Double(own) >= Rules.betterRatio * Double(other)
    }

    private static func choice(_ index: Int, _ pairs: WordPairs, _ model: ModelKnowledge, isShown: () -> Bool) -> Choice
    {
        let (word, near, sharers) = (pairs.layer[index], pairs.readings(of: index), pairs.sharers(of: index))
        let isOneToOne = sharers.count == 1
        let (own, other) = (word.text.foldedLetters, near.flatMap(\.text.foldedLetters))
        // A layer may lie beside the words of its scan.
        let isReadElsewhere = near.isEmpty && pairs.strayKeys.contains(own)
        guard !near.contains(where: { $0.text == word.text }), !isReadElsewhere else { return .agreed }
        // What an engine for print has made of handwriting is nonsense, even where that is a word.
        if !pairs.isReliable, near.contains(where: { $0.source == .handwriting }) {
            return own == other ? .agreed : .differing
        }
        let confidence = near.map(\.confidence).max() ?? 0
        // A reading that the layer has elsewhere is a word of this text, however uncertain.
        let isVouchedFor = near.contains { pairs.layerKeys.contains($0.text.foldedLetters) }
        let isLongWord = own.count > Evidence.wordLength && !word.text.isNumeral
        let isNonsense = !near.contains { model.knows($0.text) }
        let isOpenToCorrection = isNonsense || !word.text.isNumeral && !isVouchedFor
        let isMisspelt = isNonsense && isLongWord && confidence < Evidence.certain
        let isQuestionable = confidence < Evidence.confident ? isOpenToCorrection : isMisspelt
        let makesMoreSense = own != other && model.knows(word.text) && isQuestionable
        if isOneToOne, !own.isEmpty, Alignment.similarity(own, other) >= Rules.similarShare {
            let hasOtherLetters = word.text.unicodeScalars.contains { $0.isLetter && !model.hasCharacter($0) }
            let losesLetters =
                !isNonsense
                && near.contains { $0.text.contains { !$0.isASCII && $0.isLetter && !word.text.contains($0) } }
            let restoresLetters =
                hasOtherLetters && !losesLetters && other.count >= own.count && (pairs.isReliable || own == other)
            let isLikelier = pairs.isReliable && confidence < Evidence.plausible && !isVouchedFor
            if restoresLetters || makesMoreSense || isLikelier, own == other || isShown() { return .respelled }
        }
        let isRunTogether =
            sharers.count > 1 && isNonsense && near[0].text.core.allSatisfy(\.isLetter)
            && sharers.allSatisfy { model.knows($0.text) }
        if isRunTogether, pairs.isReliable, confidence < Evidence.confident, isShown() { return .taken }
        if !near.isEmpty, own == other { return .agreed }
        guard confidence < Evidence.plausible, !isVouchedFor else { return .differing }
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
                $0.text.isNumeral ? word.text.isNumeral && isUpright : $0.text.core.count > Evidence.wordLength
            return isEvidence && $0.confidence >= Evidence.plausible && model.knows($0.text)
                && Alignment.similarity(own, $0.text.foldedLetters) < Rules.similarShare
        }
        return isOverwritten ? .differing : isShown() ? .taken : .concealed
    }
}
