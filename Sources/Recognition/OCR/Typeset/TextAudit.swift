// Compares the finished reading of a page with all the words that its PDF has, however the page was classified and read.
//
// Invariant: a word of the PDF is in the reading, or is counted in a remark, unless it is visible text with a plausible reading.

import ClusterModel
import PageLayout

struct TextAudit {
    /// A word of the PDF, on the page as it was read.
    struct Entry {
        let word: WordOverlay.Word
        let source: Source
        /// Whether no model reads its script.
        var isForeign: Bool = false
        /// Whether the searchable PDF loses it unless the new layer has it, although the page shows it.
        var isRemoved: Bool = false
        /// Whether it is unseen, but the scan has strokes that fit it.
        var isShown: Bool = false
        /// As in `UnseenText.Word`.
        var isOnLetters: Bool = false
        var isOnLightLetters: Bool = false
        /// Whether it was too far from level for recognition, which may then misread it with full confidence.
        var isRotated: Bool = false
        /// Its slant in the PDF.
        var degrees: Double = 0
        /// Of an unseen word, its box in the rendering.
        var origin: PageBox?
    }

    enum Source {
        case visible
        /// Not painted, or under a picture that shows something there.
        case layer
        /// Redacted, white or clipped away.
        case concealed
    }

    /// The mean confidence from which readings replace words in another script. Those have a wrong character map then.
    static let foreignConfidence: Float = 80
    /// Of a reading that stands for a different word.
    static let plausibleConfidence: Float = 60
    /// Of a word's letters, how many a reading must have to stand for it.
    static let letterShare: Double = 0.6
    /// Of a reading's length, how much must lie on a word to concern it.
    static let touchingShare: Double = 0.1

    private enum Rules {
        /// A page is reviewed if it lacks this share of its words, and at least so many.
        static let reviewShare: Double = 0.1
        static let reviewCount: Int = 3
    }

    /// The words that nothing in the reading stands for.
    private(set) var missing: [Entry] = []
    let labels: CoveringLabels
    /// Of the words of an OCR layer whose plausible readings have other letters or digits.
    private var rereadCount: Int = 0
    /// The indices of the readings that equal a word of the PDF, or whose difference from one is counted.
    private var explained: Set<Int> = []
    /// The words of an OCR layer whose reading differs only in signs. Many of those are noise, so they are counted but
    /// list no page for review.
    private var signs: [(entry: Entry, isReread: Bool)] = []
    private let entries: [Entry]
    private let readings: [PositionedWord]

    init(_ entries: [Entry], against lines: [PositionedLine]) {
        let readings: [PositionedWord] = lines.flatMap(\.words)
        (self.entries, self.readings, labels) = (entries, readings, CoveringLabels(entries, in: lines))
        let (keys, boxes) = (readings.map { Self.key($0.text) }, readings.map(\.box))
        let byKey: [[Unicode.Scalar]: [Int]] = Dictionary(grouping: readings.indices) { keys[$0] }
        var matched: Set<Int> = []
        var open: [(entry: Entry, key: [Unicode.Scalar], near: [Int])] = []
        for entry in entries {
            let (key, box) = (Self.key(entry.word.placed.text), entry.word.placed.box)
            guard !key.isEmpty || entry.word.trust == .refuted else {
                noteSigns(of: entry)
                continue
            }
            if !key.isEmpty, let equal = byKey[key]?.filter({ boxes[$0].intersection(box).area > 0 }), !equal.isEmpty {
                matched.formUnion(equal)
                explained.formUnion(equal.filter { !explained.contains($0) }.prefix(1))
                noteSigns(of: entry, readAs: equal)
            } else {
                open.append((entry, key, boxes.indices.filter { boxes[$0].intersection(box).area > 0 }))
            }
        }
        let foreign: [Float] = open.filter(\.entry.isForeign).flatMap(\.near).map { readings[$0].confidence }
        let readsForeign: Bool = foreign.reduce(0, +) >= Self.foreignConfidence * Float(foreign.count)
        for (entry, key, near) in open {
            explained.formUnion(near.filter { Self.touches(readings[$0], entry) })
            let letterCount: Double = near.filter {
                readings[$0].isTypeset
                    || readings[$0].confidence >= Self.plausibleConfidence && (readsForeign || !entry.isForeign)
            }.reduce(0) {
                $0 + Double(readings[$1].text.unicodeScalars.count) * Self.share(of: boxes[$1], on: entry.word)
            }
            if letterCount >= Self.letterShare * Double(max(key.count, 1)) {
                guard entry.source == .layer else { continue }
                if isRespaced(entry, as: near, by: Self.key) {
                    noteSigns(of: entry, readAs: near)
                } else {
                    rereadCount += 1
                }
                continue
            }
            // An OCR layer may lie beside the words of its scan.
            if entry.source != .visible, let moved = byKey[key]?.first(where: { !matched.contains($0) }) {
                matched.insert(moved)
                explained.insert(moved)
                noteSigns(of: entry, readAs: [moved])
            } else {
                missing.append(entry)
            }
        }
    }

    /// - Parameter equal: the readings that have its letters and digits, if it has any.
    private mutating func noteSigns(of entry: Entry, readAs equal: [Int] = []) {
        let own: PositionedWord = entry.word.placed
        guard entry.source == .layer,
            !equal.contains(where: { Self.spelling(readings[$0].text) == Self.spelling(own.text) })
        else { return }
        let near: [Int] = readings.indices.filter { readings[$0].box.intersection(own.box).area > 0 }
        explained.formUnion(near.filter { Self.touches(readings[$0], entry) })
        guard !isRespaced(entry, as: near, by: Self.spelling) else { return }
        let isCovered: Bool = near.map { readings[$0] }.contains {
            $0.text.contains(own.text)
                || $0.confidence >= Self.plausibleConfidence && 2 * $0.box.intersection(own.box).area > own.box.area
        }
        signs.append((entry, isCovered || !equal.isEmpty))
    }

    private static func touches(_ read: PositionedWord, _ own: Entry) -> Bool {
        read.box.intersection(own.word.placed.box).area > 0 && share(of: read.box, on: own.word) > touchingShare
    }

    /// Whether the readings on a word only divide it, or join it to its neighbours.
    private func isRespaced(_ entry: Entry, as near: [Int], by key: (String) -> [Unicode.Scalar]) -> Bool {
        let read: [PositionedWord] = near.map { readings[$0] }.filter { Self.touches($0, entry) }
        let under: [String] = entries.filter { own in read.contains { Self.touches($0, own) } }.map(\.word.placed.text)
        return !read.isEmpty && key(read.map(\.text).joined()) == key(under.joined())
    }

    /// The lines of a text layer that also has the kept words, because the old layer is removed.
    static func rewriting(_ entries: [Entry], in given: [PositionedLine]) -> [PositionedLine] {
        let boxes: [PageBox] = entries.filter(\.isRemoved).map(\.word.placed.box)
        var lines: [PositionedLine] = given
        for line in lines.indices {
            for (index, word) in lines[line].words.enumerated()
            where boxes.contains(where: { 2 * $0.intersection(word.box).area > word.box.area }) {
                lines[line].words[index].isTypeset = false
            }
        }
        return lines
    }

    /// Counts what the text lacks in remarks, and lists the page for review if that is much.
    ///
    /// - Parameters:
    ///   - omitted: the readings of pictures that were left out.
    ///   - merge: what the reading has from the OCR layer.
    ///   - keptLayer: where recognition has failed, so that it cannot show which words are redacted.
    func mark(
        _ notes: inout PageNotes, ofPage number: Int, omitted: [PositionedWord], merge: LayerMerge?,
        keptLayer: PreferredLayer?
    ) {
        let suspectCount: Int = keptLayer?.suspectCount ?? 0
        let uncheckedCount: Int = merge?.uncheckedCount ?? 0
        func count(_ source: Source) -> Int { missing.count { $0.source == source && !$0.isOnLightLetters } }
        let lightCount: Int = missing.count(where: \.isOnLightLetters)
        func length(_ words: [PositionedWord]) -> Int { words.reduce(0) { $0 + $1.text.unicodeScalars.count } }
        let suspects: [PositionedWord] = readings.filter {
            $0.isTypeset && $0.confidence <= WordOverlay.suspectWordConfidence
        }
        let differingCount: Int = rereadCount + signs.count(where: \.isReread)
        let unreadCount: Int = count(.layer) + signs.count { !$0.isReread }
        let addedCount: Int = readings.enumerated().count {
            !explained.contains($0) && !$1.isTypeset && !$1.text.allSatisfy(\.isWhitespace)
        }
        let counts: [(String, Int)] = [
            ("words that may be missing where the PDF's embedded text is unreliable", count(.visible)),
            ("words of its OCR layer that were not recognised (see --existing-text)", unreadCount),
            ("words of its OCR layer that were read differently (see --existing-text)", differingCount),
            ("readings that its OCR layer lacks", entries.contains { $0.source == .layer } ? addedCount : 0),
            ("words taken unchecked from its OCR layer", uncheckedCount),
            ("words of its kept OCR layer that do not fit the scan, and may be redacted", suspectCount),
            ("readings replaced by a word of its OCR layer", merge?.correctedCount ?? 0),
            ("words left out as light on dark, like the label of a redaction (see --existing-text)", lightCount),
            ("words left out as covered, clipped or too faint", count(.concealed)),
            ("words of pictures left out for their low confidence", omitted.count),
            ("words extracted from a font that may be wrong", suspects.count),
        ]
        for (what, count) in counts where count > 0 { notes.add(remark: "page \(number): \(what): \(count)") }
        let lostCount: Int =
            count(.visible) + count(.layer) + uncheckedCount + omitted.count(where: AddedWords.isLikely)
        if lostCount >= max(Rules.reviewCount, Int(Rules.reviewShare * Double(readings.count)))
            || suspects.count >= Rules.reviewCount && 2 * length(suspects) > length(readings)
            || keptLayer != nil && !missing.isEmpty || lightCount + suspectCount > 0
        {
            notes.hasUnreadInk = true
        }
    }

    /// The lines of a text layer with the missing words of the old one, instead of the implausible readings there.
    /// Nil where no such word is missing.
    func restoringLayer(in given: [PositionedLine]) -> [PositionedLine]? {
        let lost: [Entry] = (missing + signs.filter { !$0.isReread }.map(\.entry)).filter {
            $0.isRemoved && !labels.cover($0)
        }
        guard !lost.isEmpty else { return nil }
        let (words, foreign) = (lost.map(\.word), lost.filter(\.isForeign).map(\.word))
        var lines: [PositionedLine] = given
        for index in lines.indices {
            lines[index].words.removeAll { read in
                let better: [WordOverlay.Word] = read.confidence < Self.plausibleConfidence ? words : foreign
                return !read.isTypeset && better.reduce(0) { $0 + Self.share(of: read.box, on: $1) } > Self.letterShare
                    && !labels.vocabulary.contains(read.text)
            }
        }
        for var line in WordOverlay(words, on: []).lines {
            let own: [PositionedWord] = line.words
            (line.words, line.rank) = ([], nil)
            for var word in own {
                (word.isTypeset, word.spaces) = (false, 1)
                let host: Int? = lines.firstIndex {
                    $0.quarterTurns == line.quarterTurns && Self.hasGap($0, for: word.box)
                }
                if let host { lines[host].words.append(word) } else { line.words.append(word) }
            }
            if !line.words.isEmpty { lines.append(line) }
        }
        return lines
    }

    /// Whether a word lies on a line, and on none of its words.
    private static func hasGap(_ line: PositionedLine, for box: PageBox) -> Bool {
        func level(_ box: PageBox) -> PageBox { box.levelled(quarterTurns: line.quarterTurns) }
        return 2 * line.box.intersection(box).area > box.area && level(line.box).height < 2 * level(box).height
            && line.words.allSatisfy { level($0.box).intersection(level(box)).width <= 0 }
    }

    /// The share of a reading's length that lies on a word; 0 for a reading on another line.
    static func share(of box: PageBox, on word: WordOverlay.Word) -> Double {
        let read: PageBox = box.levelled(quarterTurns: word.quarterTurns)
        let own: PageBox = word.placed.box.levelled(quarterTurns: word.quarterTurns)
        let shared: PageBox = read.intersection(own)
        return shared.area > 0 && 2 * shared.height >= min(read.height, own.height) ? shared.width / read.width : 0
    }

    /// All characters, in no order if some are of a right-to-left script.
    private static func spelling(_ text: String) -> [Unicode.Scalar] {
        let own: [Unicode.Scalar] = text.withPlainSigns.unicodeScalars.filter { !$0.properties.isBidiControl }
        return own.contains(where: BidiOrder.isRightToLeft) ? own.map(BidiOrder.unmirrored).sorted() : own
    }

    /// Letters, digits and the separators within a number. Beyond ASCII they are in no order, because the PDF has
    /// right-to-left words reversed.
    static func key(_ text: String) -> [Unicode.Scalar] {
        let all: [Unicode.Scalar] = Array(text.unicodeScalars)
        func isDigit(_ index: Int) -> Bool { all.indices.contains(index) && all[index].isASCIIDigit }
        let own: [Unicode.Scalar] = all.indices.filter {
            all[$0].isAlphanumeric || ".,:".unicodeScalars.contains(all[$0]) && isDigit($0 - 1) && isDigit($0 + 1)
        }.map { all[$0] }
        return own.allSatisfy(\.isASCII) ? own : own.sorted()
    }
}
