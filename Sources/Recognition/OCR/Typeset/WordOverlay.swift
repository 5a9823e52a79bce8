// Puts a page's typeset words into the lines that layout analysis has found, in the place of what was recognised there.
//
// Invariants:
// - Every typeset word that counts is in exactly one line, unless a recognised word stays that has replaced or contains it.
// - A recognised word replaces only words that their font's check has put in doubt, or that lack a character.

import PageLayout
import SystemSupport

struct WordOverlay {
    /// A word on the page as it was read: a typeset one, or one that was read in its pictures alone.
    struct Word {
        var placed: PositionedWord
        var trust: TypesetWord.Trust
        var quarterTurns: Int = 0
        var phrase: Int = 0
        /// It was removed from the page before recognition, so it covers no recognised word.
        var isErased: Bool = false
        /// It crosses the lines of the page, and is part of none.
        var isSteep: Bool = false
        /// The gap before it is that of a covered word.
        var followsCover: Bool = false
        /// The index of the operator that draws it.
        var drawingRank: Int?
        /// False for a steep or turned word that is not drawn just after the text before it on its baseline.
        var continuesDrawing: Bool = true
        /// Of a painted word on a straight line: its direction, and its box as if it were level.
        var levelled: (direction: CrossingText.Direction, box: PageBox)?

        var box: PageBox { placed.box }
        var counts: Bool { trust != .refuted && trust != .hidden }
    }

    /// What the page shows besides its typeset words; nil where that is much, or not known.
    struct Rest {
        /// Marks that are not drawn as text.
        var marks: [PageBox]?
        /// Glyphs without a character.
        var glyphs: [PageBox]?
        /// Dots, dashes and bullets that are not drawn as text.
        var smallMarks: [PageBox] = []
        /// The part of the page that images cover.
        var imageShare: Double = 0
        /// Whether its pictures complete words, so that they are part of its text.
        var continuesText: Bool = false

        /// Whether enough of a reading's box has marks.
        func mayBeText(_ box: PageBox) -> Bool {
            guard let marks, let glyphs else { return true }
            return WordOverlay.span(of: marks + glyphs, in: box) >= WordOverlay.sharedArea
        }
    }

    /// The confidence given to a flawed or suspect word. It is low enough for a page of such words to be reviewed.
    static let suspectWordConfidence: Float = 50
    /// Of a reading that may contradict or complete a typeset word.
    static let confident: Float = 80
    /// A word that is so many times as high as a line is no part of it.
    static let headingHeight: Double = 2.5
    /// Of the smaller box, for two words to coincide.
    static let sharedArea: Double = 0.35
    /// Between the lines of a block, which may be double-spaced, in heights of a word.
    static let leading: Double = 1.7

    /// Shares of a word's height, unless they say otherwise.
    private enum Rules {
        /// Of a word's own box, for it to be covered mostly.
        static let coveredArea: Double = 0.5
        /// Of the box of two letters, for one of them to lie on another word.
        static let letterArea: Double = 0.15
        /// The part of a page that a scan covers, and the characters of one that covers less. It keeps all its readings.
        static let scanShare: Double = 0.8
        static let scanLength: Int = 400
    }

    /// Those that were given, in their order and perhaps empty, and then the added ones.
    var lines: [PositionedLine]
    /// Readings that may be words, and were left out.
    private(set) var omitted: [PositionedWord] = []
    /// What was left out in another way.
    var remarks: [String] = []
    var words: [Word]

    /// - Parameters:
    ///   - words: in poppler's order.
    ///   - pictures: what was read of the page without its text, if `lines` have no words.
    init(_ words: [Word], on lines: [PositionedLine], rest: Rest = Rest(), pictures: [PositionedLine] = []) {
        (self.words, self.lines) = (words.filter { $0.trust != .hidden }, lines)
        if lines.contains(where: { !$0.words.isEmpty }) { replaceRecognised(rest) }
        self.words.removeAll { !$0.counts }
        let hasLayout: Bool = !lines.isEmpty
        joinInitials()
        add(pictures, rest)
        markUnread(rest)
        assignToLines()
        orderLines(hasLayout: hasLayout)
    }

    /// Lays the words on a reading of the whole page. A separate reading of its pictures refutes what is part of a
    /// drawing, and supplies its plausible words where no other word stays.
    init(_ words: [Word], on given: [PositionedLine], rest: Rest, checkedBy pictures: [[PositionedWord]]) {
        func touches(_ word: PositionedWord, _ others: [PositionedWord]) -> Bool {
            others.contains { $0.box.intersection(word.box).area > 0 }
        }
        let refuted: [PositionedWord] = pictures.joined().filter { $0.setting == .refuted }
        var lines: [PositionedLine] = given
        for line in lines.indices where !refuted.isEmpty {
            for (index, word) in lines[line].words.enumerated()
            where touches(word, refuted.filter { $0.text == word.text }) {
                lines[line].words[index].setting = .refuted
            }
        }
        self.init(words, on: lines, rest: rest)
        let staying: [PositionedWord] = self.lines.flatMap(\.words)
        let open: [[PositionedWord]] = pictures.map { $0.filter { rest.mayBeText($0.box) && !touches($0, staying) } }
        let plausible: [[PositionedWord]] = AddedWords.plausible(among: open)
        let added: [Word] = plausible.enumerated().flatMap { line, own in
            own.map { Word(placed: $0, trust: .sound, phrase: -1 - line) }
        }
        if !added.isEmpty { self = WordOverlay(words + added, on: lines, rest: rest) }
        omitted += AddedWords.omitted(open, plausible).filter { !touches($0, omitted) }
    }

    /// Adds words to the lines of a reading, all of whose own words stay.
    init(adding words: [Word], to lines: [PositionedLine]) {
        (self.words, self.lines) = (words, lines)
        // An illegible line may have been found across several, and must take the words of only one.
        let usual: Double = words.map(\.box.height).quantile(0.5)
        for (index, line) in lines.enumerated() {
            self.lines[index].height = line.words.isEmpty ? 0 : min(line.height, usual)
        }
        assignToLines()
        for (index, line) in lines.enumerated() { self.lines[index].height = line.height }
        orderLines(hasLayout: true)
        for index in self.lines.indices { self.lines[index].rank = nil }
    }

    private mutating func orderLines(hasLayout: Bool) {
        let isRightToLeft: Bool = self.lines.areRightToLeft
        for index in self.lines.indices where self.lines[index].rank != nil {
            self.lines[index].order(isPageRightToLeft: isRightToLeft)
            // Layout analysis knows the direction only from its model, and poppler from the text.
            if !isRightToLeft, hasLayout { self.lines[index].rank = nil }
        }
    }

    // MARK: Recognised words

    private mutating func replaceRecognised(_ rest: Rest) {
        lines = withoutPicturedText(lines, under: words.filter(\.isErased))
        let boxes: [PageBox] = words.map(\.box)
        let matches: [[[Int]]] = lines.map { line in
            let near: [Int] = boxes.indices.filter { !words[$0].isErased && boxes[$0].intersection(line.box).area > 0 }
            return line.words.map { read in
                near.filter {
                    boxes[$0].intersection(read.box).area >= Self.sharedArea * min(boxes[$0].area, read.box.area)
                }
            }
        }
        verifySuspectWords(Array(zip(lines.flatMap(\.words), matches.joined())))
        var (replacing, added) = (lines.map { _ in [PositionedWord]() }, lines.map { _ in [PositionedWord]() })
        var (contained, completedCount): ([Int], Int) = ([], 0)
        for (index, matches) in matches.enumerated() {
            for (position, (read, own)) in zip(lines[index].words, matches).enumerated() {
                func share(_ own: [Int]) -> Double {
                    own.reduce(0) { $0 + boxes[$1].intersection(read.box).area } / read.box.area
                }
                let (counted, found) = (own.filter { words[$0].counts }, read.text.foldedLetters)
                let repeated: [Int] = counted.filter {
                    boxes[$0].intersection(read.box).width >= Rules.coveredArea * boxes[$0].width
                        && found.contains(words[$0].placed.text.foldedLetters)
                }
                let addedCount: Int = repeated.reduce(found.count) { $0 - words[$1].placed.text.foldedLetters.count }
                let glyphs: [PageBox] = rest.glyphs?.filter { $0.intersection(read.box).area > 0 } ?? []
                let texts: [String] = repeated.map { words[$0].placed.text }
                // Recognition adds signs and drops spaces too, so each sign must have a glyph that joins the words.
                let addsSigns: Bool =
                    read.text.count == texts.joined().count + glyphs.count
                    && texts.allSatisfy { read.text.contains($0) }
                    && repeated.allSatisfy { glyphs.contains(where: words[$0].touches) }
                let completes: Bool =
                    !repeated.isEmpty && read.confidence >= Self.confident && repeated.count == counted.count
                    && (!glyphs.isEmpty && (addedCount > 0 || addsSigns)
                        || addedCount > 1 && rest.continuesText && rest.mayBeText(read.box))
                if completes || share(own.filter { !words[$0].counts }) > share(counted) / 2 {
                    replacing[index].append(read)
                    let parts: [PositionedWord] = repeated.filter { words[$0].trust == .sound }.map { words[$0].placed }
                    let text: String = Self.reading(read.text(spelledAs: parts), withDashesOf: texts)
                    if completes, !glyphs.isEmpty { completedCount += 1 }
                    lines[index].words[position].text = text
                    contained += repeated.filter {
                        !words[$0].placed.text.foldedLetters.isEmpty || text.contains(words[$0].placed.text)
                    }
                } else if share(counted) < Rules.coveredArea, repeated.isEmpty {
                    // A checkbox and the first letter of its label are read as a short word.
                    let borrowsLetter: Bool =
                        found.count == 2
                        && words.contains {
                            $0.counts && !$0.isErased
                                && $0.box.intersection(read.box).area > Rules.letterArea * read.box.area
                        }
                    if rest.mayBeText(read.box), !borrowsLetter {
                        added[index].append(read)
                    } else if own.isEmpty || borrowsLetter, AddedWords.isLikely(read) {
                        omitted.append(read)
                    }
                }
            }
        }
        for index in contained { words[index].trust = .hidden }
        if completedCount > 0 { remarks.append("words completed by a reading of unmapped glyphs: \(completedCount)") }
        let typesetCount: Int = words.reduce(0) { $0 + $1.placed.text.count }
        let addedCount: Int = added.joined().reduce(0) { $0 + $1.text.count }
        let isScan: Bool =
            rest.imageShare >= Rules.scanShare || rest.imageShare >= 0.5 && addedCount >= Rules.scanLength
        var plausible: [[PositionedWord]] =
            isScan && addedCount > typesetCount
                && AddedWords.isLegible(Array(added.joined()), isWholePage: rest.imageShare >= Rules.scanShare)
            ? added : AddedWords.plausible(among: added)
        for index in lines.indices where rest.continuesText {
            plausible[index] += added[index].filter {
                $0.confidence >= Self.confident && !$0.text.foldedLetters.isEmpty
            }
        }
        omitted += AddedWords.omitted(added, plausible)
        for index in lines.indices {
            let staying: [PageBox] = (replacing[index] + plausible[index]).map(\.box)
            lines[index].words.removeAll { !staying.contains($0.box) }
        }
    }

    private mutating func add(_ pictures: [PositionedLine], _ rest: Rest) {
        let smallPrint: [PageBox] = words.filter { !$0.placed.isTypeset }.map(\.box)
        let read: [[PositionedWord]] = withoutPicturedText(pictures, under: words.filter(\.placed.isTypeset)).map {
            $0.words.filter { read in !smallPrint.contains { $0.intersection(read.box).area > read.box.area / 2 } }
        }
        let plausible: [[PositionedWord]] = AddedWords.plausible(
            among: read.map { $0.filter { rest.mayBeText($0.box) } })
        omitted += AddedWords.omitted(read, plausible).filter { rest.mayBeText($0.box) || AddedWords.isLikely($0) }
        for (index, own) in plausible.enumerated() {
            words += own.map {
                Word(placed: $0, trust: .sound, quarterTurns: pictures[index].quarterTurns, phrase: -1 - index)
            }
        }
    }

    private mutating func withoutPicturedText(_ given: [PositionedLine], under words: [Word]) -> [PositionedLine] {
        let pictured = PicturedText(under: words, in: given)
        if pictured.differingCount > 0 {
            remarks.append("words of pictures left out for the different text on top: \(pictured.differingCount)")
        }
        return pictured.lines
    }

    /// Recognition confuses hyphens, dashes and minus signs, so a reading takes those of the words that it contains.
    private static func reading(_ text: String, withDashesOf words: [String]) -> String {
        var own: ArraySlice<Unicode.Scalar> = words.flatMap(\.unicodeScalars).filter(\.properties.isDash)[...]
        guard own.count == text.unicodeScalars.count(where: \.properties.isDash) else { return text }
        return String(
            String.UnicodeScalarView(text.unicodeScalars.map { $0.properties.isDash ? own.removeFirst() : $0 }))
    }

    /// The share of a box's width from the first mark in it to the last.
    private static func span(of marks: [PageBox], in box: PageBox) -> Double {
        let inside: [PageBox] = marks.map { $0.intersection(box) }.filter { $0.area > 0 }
        return inside.first.map { inside.reduce($0) { $0.union($1) }.width / box.width } ?? 0
    }

    /// A word that is in doubt is sound if recognition found it too, and refuted if recognition confidently found another.
    private mutating func verifySuspectWords(_ readings: [(read: PositionedWord, matches: [Int])]) {
        var leads: [Int: Float] = [:]
        var lengths: [Int: Int] = [:]
        var readingsOfWord: [Int: String] = [:]
        var confirmed: Set<Character> = []
        for (read, matches) in readings {
            for index in matches { readingsOfWord[index, default: ""] += read.text }
        }
        for (read, matches) in readings {
            // Recognition often divides the same letters into other words.
            let own: String = text(of: matches)
            for index in matches where words[index].trust == .suspect || words[index].trust == .refuted {
                if [read.text, readingsOfWord[index]].contains(words[index].placed.text) || own == read.text
                    || words[index].trust == .suspect && Self.differsOnlyInAccents(read.text, from: own)
                {
                    if words[index].trust == .suspect { confirmed.formUnion(words[index].placed.text) }
                    (words[index].trust, words[index].placed.confidence) = (.sound, 100)
                } else if read.box.height <= Self.leading * words[index].box.height,
                    !Self.isRowOfBoxes(read, for: words[index]),
                    !WrongCodePages.isGuess(read.text, at: words[index].placed.text)
                {
                    // A larger reading is that of other ink, on which the word lies.
                    leads[index, default: 0] += (read.confidence - Self.confident) * Float(read.text.count)
                    lengths[index, default: 0] += read.text.count
                }
            }
        }
        // A character that another suspect word shows rightly is misread here, not mapped wrongly.
        for (read, matches) in readings where matches.contains(where: { leads[$0] != nil }) {
            let own: String = text(of: matches)
            if own.count == read.text.count, zip(own, read.text).allSatisfy({ $0 == $1 || confirmed.contains($0) }) {
                for index in matches { leads[index] = nil }
            }
        }
        let replaced: [Int] = leads.filter { $1 >= 0 }.keys.filter {
            // The reading of a small part says nothing of the rest.
            words[$0].trust == .suspect && 2 * lengths[$0, default: 0] >= words[$0].placed.text.count
        }
        for index in replaced { words[index].trust = .refuted }
        if !replaced.isEmpty {
            remarks.append("words replaced by a reading, because their font may be wrong: \(replaced.count)")
        }
    }

    /// A model reads the letters that it lacks with other accents, or with none.
    private static func differsOnlyInAccents(_ reading: String, from text: String) -> Bool {
        reading.count == text.count
            && zip(reading, text).allSatisfy { $0 == $1 || !$1.isASCII && "\($0)".folded == "\($1)".folded }
    }

    /// From left to right, without spaces.
    private func text(of indices: [Int]) -> String {
        indices.map { words[$0] }.sorted { $0.box.left < $1.box.left }.map(\.placed.text).joined()
    }

    /// The boxes that a font draws for punctuation that it lacks are read as one letter again and again.
    private static func isRowOfBoxes(_ read: PositionedWord, for word: Word) -> Bool {
        word.placed.text.allSatisfy(\.isPunctuation) && read.text.count > 1 && read.text.allSatisfy(\.isLetter)
            && Set(read.text.foldedLetters).count == 1
    }
}
