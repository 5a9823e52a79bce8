// Puts a page's typeset words into the lines that layout analysis has found, in the place of what was recognised there.
//
// Invariants:
// - Every typeset word that counts is in exactly one line, unless a recognised word that contains it stays.
// - A recognised word goes only where typeset words cover it, or where the page shows nothing else that may be text.

import PageLayout
import SystemSupport

struct WordOverlay {
    /// A typeset word on the page as it was read.
    struct Word {
        var placed: PositionedWord
        var trust: TypesetWord.Trust
        var quarterTurns: Int = 0
        var phrase: Int = 0
        /// It was removed from the page before recognition, so it covers no recognised word.
        var isErased: Bool = false

        fileprivate var box: PageBox { placed.box }
        fileprivate var counts: Bool { trust != .refuted && trust != .hidden }
    }

    /// The confidence given to a flawed or unconfirmed word. It is low enough for a page of such words to be reviewed.
    static let suspectWordConfidence: Float = 50

    /// Shares of a word's height, unless they say otherwise.
    private enum Rules {
        /// Of the smaller box, for two words to coincide; and of a word's own box, for it to be covered mostly, and
        /// wholly.
        static let sharedArea: Double = 0.35
        static let coveredArea: Double = 0.5
        static let wholeArea: Double = 0.8
        /// Of a reading that replaces an unconfirmed word.
        static let confident: Float = 80
        static let descender: Double = 0.22
        static let baselineDistance: Double = 0.5
        static let reach: Double = 0.6
        /// A word that is so many times as high as a line is no part of it.
        static let headingHeight: Double = 2.5
        /// Characters of a cell that layout analysis drops as a speck.
        static let speckLength: Int = 3
    }

    /// Those that were given, in their order and perhaps empty, and then the added ones.
    private(set) var lines: [PositionedLine]
    /// Whether nothing was recognised in the place of a refuted word, or something else in that of slanted text.
    private(set) var hasLoss: Bool = false
    private var words: [Word]

    /// - Parameters:
    ///   - words: in poppler's order.
    ///   - marks: all else on the page that may be text; nil where that is not known.
    ///   - slanted: the pieces of text that was left to recognition.
    init(_ words: [Word], on lines: [PositionedLine], marks: [PageBox]? = nil, slanted: [PositionedWord] = []) {
        (self.words, self.lines) = (words.filter { $0.trust != .hidden }, lines)
        if lines.contains(where: { !$0.words.isEmpty }) { replaceRecognised(marks: marks) }
        findLoss(slanted: slanted)
        self.words.removeAll { !$0.counts }
        joinInitials()
        assignToLines()
        let isRightToLeft: Bool = self.lines.areRightToLeft
        for index in self.lines.indices where self.lines[index].words.contains(where: \.isTypeset) {
            self.lines[index].order(isPageRightToLeft: isRightToLeft)
            // Layout analysis knows the direction only from its model, and poppler from the text.
            if !isRightToLeft { self.lines[index].rank = nil }
        }
    }

    // MARK: Recognised words

    private mutating func replaceRecognised(marks: [PageBox]?) {
        let boxes: [PageBox] = words.map(\.box)
        let matches: [[[Int]]] = lines.map { line in
            let near: [Int] = boxes.indices.filter { !words[$0].isErased && boxes[$0].intersection(line.box).area > 0 }
            return line.words.map { read in
                near.filter {
                    boxes[$0].intersection(read.box).area >= Rules.sharedArea * min(boxes[$0].area, read.box.area)
                }
            }
        }
        verifySuspectWords(Array(zip(lines.flatMap(\.words), matches.joined())))
        let unread: [PageBox]? = marks.map { $0 + words.filter { !$0.counts }.map(\.box) }
        var contained: [Int] = []
        for (index, matches) in matches.enumerated() {
            let tallest: Double = Rules.headingHeight * lines[index].height
            lines[index].words = zip(lines[index].words, matches).compactMap { read, own in
                func share(_ own: [Int]) -> Double {
                    own.reduce(0) { $0 + boxes[$1].intersection(read.box).area } / read.box.area
                }
                let counted: [Int] = own.filter { words[$0].counts }
                let isSuspect: Bool =
                    counted.count < own.count && share(counted.filter { boxes[$0].height <= tallest }) < Rules.wholeArea
                let hasInk: Bool = unread?.contains { $0.intersection(read.box).area > 0 } ?? true
                guard isSuspect || hasInk && !counted.isEmpty && hasMore(read, than: counted) else {
                    return hasInk && !(share(counted) >= Rules.coveredArea) ? read : nil
                }
                contained += counted.filter {
                    boxes[$0].intersection(read.box).width >= Rules.coveredArea * boxes[$0].width
                }
                return read
            }
        }
        for index in contained { words[index].trust = .hidden }
    }

    /// Checks suspect typeset words against the recognised text. A word is sound if recognition found it too, and
    /// refuted if recognition confidently found something else.
    private mutating func verifySuspectWords(_ readings: [(read: PositionedWord, matches: [Int])]) {
        var leads: [Int: Float] = [:]
        for (read, matches) in readings {
            for index in matches where words[index].trust == .unconfirmed || words[index].trust == .refuted {
                if words[index].placed.text == read.text {
                    (words[index].trust, words[index].placed.confidence) = (.sound, 100)
                } else {
                    leads[index, default: 0] += (read.confidence - Rules.confident) * Float(read.text.count)
                }
            }
        }
        for (index, lead) in leads where lead >= 0 && words[index].trust == .unconfirmed {
            words[index].trust = .refuted
        }
    }

    private mutating func findLoss(slanted: [PositionedWord]) {
        let refuted: [PageBox] = words.filter { $0.trust == .refuted }.map(\.box)
        guard !refuted.isEmpty || !slanted.isEmpty else { return }
        let recognised: [PositionedWord] = lines.flatMap(\.words)
        // A covered word has the ink of the one that was written over it.
        let typeset: [PageBox] = words.filter(\.counts).map(\.box)
        let uncovered: [PageBox] = refuted.filter { box in
            !typeset.contains { $0.intersection(box).area >= Rules.sharedArea * box.area }
        }
        func readings(in box: PageBox) -> [String] {
            recognised.filter { $0.box.intersection(box).area > 0 }.map(\.text)
        }
        hasLoss =
            uncovered.contains { $0.area > 0 && readings(in: $0).isEmpty }
            || slanted.contains { piece in
                piece.box.area > 0 && !Self.letters(readings(in: piece.box).joined()).contains(Self.letters(piece.text))
            }
    }

    private static func letters(_ text: String) -> [Unicode.Scalar] {
        text.folded.unicodeScalars.filter(\.isAlphanumeric)
    }

    /// Whether a recognised word has letters beside the typeset ones: outlines, or glyphs without a character.
    private func hasMore(_ read: PositionedWord, than own: [Int]) -> Bool {
        let box: PageBox = own.reduce(words[own[0]].box) { $0.union(words[$1].box) }
        guard read.box.width - read.box.intersection(box).width > 0.2 * box.height else { return false }
        let (found, typeset) = (Self.letters(read.text), Self.letters(own.map { words[$0].placed.text }.joined()))
        return found.count > typeset.count && !typeset.isEmpty && found.contains(typeset)
    }

    // MARK: Lines

    /// Moves a drop capital onto the first of the lines beside it.
    private mutating func joinInitials() {
        for index in words.indices where words[index].placed.text.count == 1 && words[index].quarterTurns == 0 {
            let (box, letter) = (words[index].box, words[index].placed.text)
            guard letter.allSatisfy(\.isUppercase) else { continue }
            let beside: [Word] = words.filter {
                box.height >= TypesetWord.initialHeight * $0.box.height && abs($0.box.left - box.right) < $0.box.height
                    && $0.box.top >= box.top - $0.box.height / 2 && $0.box.bottom <= box.bottom
            }
            guard beside.count > 1, let first = beside.min(by: { $0.box.top < $1.box.top }) else { continue }
            // These are words by themselves, unless they touch the next.
            let isWord: Bool = ["A", "I", "O"].contains(letter) && first.box.left - box.right > first.box.height / 5
            words[index].placed.box = PageBox(
                left: box.left, top: first.box.top, right: isWord ? box.right : first.box.left, bottom: first.box.bottom
            )
            words[index].phrase = first.phrase
        }
    }

    /// Adds each typeset word to the recognised line that it lies on, and makes new lines of the remaining words.
    private mutating func assignToLines() {
        // A stamp over a scan's words is no part of their line.
        let recognised: [PageBox] = words.contains(where: \.isErased) ? lines.flatMap(\.words).map(\.box) : []
        let stamps: Set<Int> = Set(
            words.filter { word in
                word.isErased
                    && recognised.contains {
                        $0.intersection(word.box).area >= Rules.sharedArea * min($0.area, word.box.area)
                    }
            }.map(\.phrase))
        var lineIndices: [Int?] = words.map {
            stamps.contains($0.phrase) ? nil : line(of: $0, reach: Rules.reach * $0.box.height)
        }
        for (index, neighbour) in Array(zip(words.indices.dropFirst(), words.indices))
            + zip(words.indices, words.indices.dropFirst()).reversed()
        where lineIndices[index] == nil && words[index].phrase == words[neighbour].phrase {
            lineIndices[index] = lineIndices[neighbour]
        }
        var phrases: [[Int]] = []
        for (index, lineIndex) in lineIndices.enumerated() {
            if let lineIndex {
                add(index, to: lineIndex)
            } else if let last = phrases.last?.last, words[last].phrase == words[index].phrase {
                phrases[phrases.count - 1].append(index)
            } else {
                phrases.append([index])
            }
        }
        var added: [PositionedLine] = []
        for phrase in phrases {
            let first: Word = words[phrase[0]]
            let isStamp: Bool = stamps.contains(first.phrase)
            if phrase.count == 1, !isStamp, first.placed.text.count <= Rules.speckLength,
                let row = line(of: first, reach: .infinity)
            {
                add(phrase[0], to: row)
                continue
            }
            var line = PositionedLine(
                words: phrase.map { words[$0].placed }, box: phrase.reduce(first.box) { $0.union(words[$1].box) },
                quarterTurns: first.quarterTurns, mayJoin: !isStamp, rank: phrase[0])
            line.beginsBlock = !(added.last.map { Self.continues($0, with: line) } ?? false)
            added.append(line)
        }
        lines += added
    }

    private mutating func add(_ word: Int, to line: Int) {
        lines[line].words.append(words[word].placed)
        lines[line].rank = min(lines[line].rank ?? word, word)
    }

    /// The level line on whose baseline a level word stands, within `reach` of its ends.
    private func line(of word: Word, reach: Double) -> Int? {
        guard word.quarterTurns == 0 else { return nil }
        let box: PageBox = word.box
        let (middle, baseline) = ((box.left + box.right) / 2, box.bottom - Rules.descender * box.height)
        var best: (index: Int, distance: Double)?
        for (index, line) in lines.enumerated() where line.box.top < box.bottom && line.box.bottom > box.top {
            let beside: Double = max(line.box.left - box.right, box.left - line.box.right, 0)
            let below: Double = abs(
                line.baseline + line.slope * min(max(middle, line.box.left), line.box.right) - baseline)
            guard line.quarterTurns == 0, beside <= reach, box.height <= Rules.headingHeight * line.height,
                below <= Rules.baselineDistance * max(box.height, min(line.height, 2 * box.height))
            else { continue }
            if beside + below < best?.distance ?? .infinity { best = (index, beside + below) }
        }
        return best?.index
    }

    private static func continues(_ line: PositionedLine, with next: PositionedLine) -> Bool {
        let (own, other) = (
            line.box.levelled(quarterTurns: line.quarterTurns), next.box.levelled(quarterTurns: next.quarterTurns)
        )
        return line.quarterTurns == next.quarterTurns && other.top > own.top && other.left < own.right
            && other.right > own.left && other.top - own.bottom < min(own.height, other.height)
    }
}
