// Puts a page's typeset words into the lines that layout analysis has found, in the place of what was recognised there.
//
// Invariants:
// - Every typeset word that counts is in exactly one line, unless a recognised word stays that has replaced or contains it.
// - Words with only a space between them are in one line, wherever layout analysis has cut it.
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

        fileprivate var box: PageBox { placed.box }
        fileprivate var counts: Bool { trust != .refuted && trust != .hidden }
    }

    /// What the page shows besides its typeset words; nil where that is much, or not known.
    struct Rest {
        /// Marks that are not drawn as text.
        var marks: [PageBox]?
        /// Glyphs without a character.
        var glyphs: [PageBox]?
        /// The part of the page that images cover.
        var imageShare: Double = 0

        /// Whether enough of a reading's box has marks.
        func mayBeText(_ box: PageBox) -> Bool {
            guard let marks, let glyphs else { return true }
            return WordOverlay.span(of: marks + glyphs, in: box) >= Rules.sharedArea
        }
    }

    /// The confidence given to a flawed or suspect word. It is low enough for a page of such words to be reviewed.
    static let suspectWordConfidence: Float = 50

    /// Shares of a word's height, unless they say otherwise.
    private enum Rules {
        /// Of the smaller box, for two words to coincide; and of a word's own box, for it to be covered mostly.
        static let sharedArea: Double = 0.35
        static let coveredArea: Double = 0.5
        /// Of the box of two letters, for one of them to lie on another word.
        static let letterArea: Double = 0.15
        /// Of a reading that replaces a suspect word.
        static let confident: Float = 80
        static let descender: Double = 0.22
        static let baselineDistance: Double = 0.5
        /// Layout analysis finds steeper lines in a grid of symbols. They cross the lines of the text.
        static let steepestSlope: Double = 0.2
        static let reach: Double = 0.6
        /// A wider gap may be a gutter, unless it is at most so many times the usual gap of its phrase.
        static let space: (width: Double, ratio: Double) = (0.5, 1.3)
        /// A narrower one has so many words aligned on one side of it, within reach above and below.
        static let gutter: (lineCount: Int, alignment: Double, reach: Double) = (3, 0.1, 8)
        /// Between the lines of a block, which may be double-spaced.
        static let leading: Double = 1.7
        /// A word that is so many times as high as a line is no part of it.
        static let headingHeight: Double = 2.5
        /// The part of a page that a scan covers, and the characters of one that covers less. It keeps all its readings.
        static let scanShare: Double = 0.8
        static let scanLength: Int = 400
        /// Characters of a cell that layout analysis drops as a speck.
        static let speckLength: Int = 3
    }

    /// Those that were given, in their order and perhaps empty, and then the added ones.
    private(set) var lines: [PositionedLine]
    /// Readings that may be words, and were left out.
    private(set) var omitted: [PositionedWord] = []
    private var words: [Word]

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
        var (replacing, added) = (lines.map { _ in [PositionedWord]() }, lines.map { _ in [PositionedWord]() })
        var contained: [Int] = []
        for (index, matches) in matches.enumerated() {
            for (read, own) in zip(lines[index].words, matches) {
                func share(_ own: [Int]) -> Double {
                    own.reduce(0) { $0 + boxes[$1].intersection(read.box).area } / read.box.area
                }
                let (counted, found) = (own.filter { words[$0].counts }, Self.letters(read.text))
                let repeated: [Int] = counted.filter {
                    boxes[$0].intersection(read.box).width >= Rules.coveredArea * boxes[$0].width
                        && found.contains(Self.letters(words[$0].placed.text))
                }
                let completes: Bool =
                    !repeated.isEmpty && read.confidence >= Rules.confident
                    && found.count > repeated.reduce(0) { $0 + Self.letters(words[$1].placed.text).count }
                    && repeated.count == counted.count && Self.span(of: rest.glyphs ?? [], in: read.box) > 0
                if completes || share(own.filter { !words[$0].counts }) > share(counted) / 2 {
                    replacing[index].append(read)
                    contained += repeated.filter { !Self.letters(words[$0].placed.text).isEmpty }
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
        let typesetCount: Int = words.reduce(0) { $0 + $1.placed.text.count }
        let addedCount: Int = added.joined().reduce(0) { $0 + $1.text.count }
        let isScan: Bool =
            rest.imageShare >= Rules.scanShare || rest.imageShare >= 0.5 && addedCount >= Rules.scanLength
        let plausible: [[PositionedWord]] =
            isScan && addedCount > typesetCount
                && AddedWords.isLegible(Array(added.joined()), isWholePage: rest.imageShare >= Rules.scanShare)
            ? added : AddedWords.plausible(among: added)
        omitted += AddedWords.omitted(added, plausible)
        for index in lines.indices {
            let staying: [PageBox] = (replacing[index] + plausible[index]).map(\.box)
            lines[index].words.removeAll { !staying.contains($0.box) }
        }
    }

    private mutating func add(_ pictures: [PositionedLine], _ rest: Rest) {
        // A typeset word that lies on a picture of itself counts once.
        let read: [[PositionedWord]] = pictures.map { line in
            line.words.filter { read in
                !words.contains {
                    $0.box.intersection(read.box).area > read.box.area / 2
                        && (!$0.placed.isTypeset || Self.letters($0.placed.text) == Self.letters(read.text))
                }
            }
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

    /// The share of a box's width from the first mark in it to the last.
    private static func span(of marks: [PageBox], in box: PageBox) -> Double {
        let inside: [PageBox] = marks.map { $0.intersection(box) }.filter { $0.area > 0 }
        return inside.first.map { inside.reduce($0) { $0.union($1) }.width / box.width } ?? 0
    }

    /// A word that is in doubt is sound if recognition found it too, and refuted if recognition confidently found another.
    private mutating func verifySuspectWords(_ readings: [(read: PositionedWord, matches: [Int])]) {
        var leads: [Int: Float] = [:]
        var lengths: [Int: Int] = [:]
        for (read, matches) in readings {
            for index in matches where words[index].trust == .suspect || words[index].trust == .refuted {
                if words[index].placed.text == read.text {
                    (words[index].trust, words[index].placed.confidence) = (.sound, 100)
                } else if read.box.height <= Rules.leading * words[index].box.height,
                    !Self.isRowOfBoxes(read, for: words[index])
                {
                    // A larger reading is that of other ink, on which the word lies.
                    leads[index, default: 0] += (read.confidence - Rules.confident) * Float(read.text.count)
                    lengths[index, default: 0] += read.text.count
                }
            }
        }
        for (index, lead) in leads where lead >= 0 && words[index].trust == .suspect {
            // The reading of a small part says nothing of the rest.
            if 2 * lengths[index, default: 0] >= words[index].placed.text.count { words[index].trust = .refuted }
        }
    }

    /// The boxes that a font draws for punctuation that it lacks are read as one letter again and again.
    private static func isRowOfBoxes(_ read: PositionedWord, for word: Word) -> Bool {
        word.placed.text.allSatisfy(\.isPunctuation) && read.text.count > 1 && read.text.allSatisfy(\.isLetter)
            && Set(letters(read.text)).count == 1
    }

    private static func letters(_ text: String) -> [Unicode.Scalar] {
        text.folded.unicodeScalars.filter(\.isAlphanumeric)
    }

    // MARK: Lines

    /// Moves a drop capital onto the first of the lines beside it.
    private mutating func joinInitials() {
        defer { words.removeAll { !$0.counts } }
        for index in words.indices where words[index].quarterTurns == 0 {
            let (box, letter) = (words[index].box, words[index].placed.text)
            guard letter.last?.isUppercase == true, letter.dropLast().allSatisfy(\.isPunctuation) else { continue }
            let beside: [Int] = words.indices.filter {
                let other: PageBox = words[$0].box
                return box.height >= TypesetWord.initialHeight * other.height
                    && abs(other.left - box.right) < other.height && other.top >= box.top - other.height / 2
                    && other.bottom <= box.bottom
            }
            guard beside.count > 1, let first = beside.min(by: { words[$0].box.top < words[$1].box.top }) else {
                continue
            }
            let next: PageBox = words[first].box
            words[index].placed.box = PageBox(left: box.left, top: next.top, right: box.right, bottom: next.bottom)
            words[index].phrase = words[first].phrase
            // The letter of an index stands before a whole entry.
            if case let name = words[first].placed.text,
                name.prefix(1).uppercased() == letter
                    || name.first?.isUppercase == true && name.contains(where: \.isLowercase)
            {
                continue
            }
            // These are words by themselves, unless they touch the next.
            if ["A", "I", "O"].contains(letter.suffix(1)), next.left - box.right > next.height / 5 { continue }
            words[first].placed.text = letter + words[first].placed.text
            (words[first].placed.box, words[index].trust) = (next.union(words[index].box), .hidden)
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
        for run in spacedRuns(on: lineIndices) {
            let line: Int? = commonLine(of: run, lineIndices)
            for index in run { lineIndices[index] = line }
        }
        for own in Dictionary(grouping: words.indices, by: { lineIndices[$0] }).filter({ $0.key != nil }).values
        where areStacked(own) {
            for index in own { lineIndices[index] = nil }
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
                quarterTurns: first.quarterTurns, mayJoin: !isStamp && !first.isSteep, rank: phrase[0])
            line.beginsBlock = !(added.last.map { Self.continues($0, with: line) } ?? false)
            added.append(line)
        }
        lines += added
    }

    /// The phrases, divided where they change lines at a gap that is more than a space.
    private func spacedRuns(on lineIndices: [Int?]) -> [[Int]] {
        func gap(before index: Int) -> Double { -words[index].box.intersection(words[index - 1].box).width }
        return words.indices.runs { words[$0[0]].phrase == words[$1].phrase }.flatMap { phrase in
            let usual: Double = Rules.space.ratio * phrase.dropFirst().map(gap).quantile(0.25)
            return phrase.runs { _, next in
                lineIndices[next] == lineIndices[next - 1]
                    || gap(before: next)
                        <= max(Rules.space.width * words[next].box.height, phrase.count > 3 ? usual : 0)
                        && !isGutter(between: words[next - 1].box, and: words[next].box)
            }
        }
    }

    /// Whether a gap continues between the words of several lines, as no row of spaces does by chance.
    private func isGutter(between one: PageBox, and other: PageBox) -> Bool {
        let (x, y, height) = ((one.right + other.left) / 2, other.middle.y, other.height)
        let near: [PageBox] = words.lazy.map(\.box).filter { abs($0.middle.y - y) < Rules.gutter.reach * height }
        let crossings: [Double] = near.filter { $0.left < x && $0.right > x }.map(\.middle.y)
        let (top, bottom) = (
            crossings.filter { $0 < y }.max() ?? -.infinity, crossings.filter { $0 > y }.min() ?? .infinity
        )
        let along: [PageBox] = near.filter { $0.middle.y > top && $0.middle.y < bottom }
        let edges: [Int] = [\PageBox.left: other, \.right: one].map { edge, own in
            along.count { abs($0[keyPath: edge] - own[keyPath: edge]) < Rules.gutter.alignment * height }
        }
        return edges.contains { $0 >= Rules.gutter.lineCount }
    }

    /// The first in reading order of the lines that continue the one on which most of some words lie.
    /// Choosing the first keeps the lines of a paragraph in one block, if layout analysis has cut it into two.
    private func commonLine(of run: [Int], _ lineIndices: [Int?]) -> Int? {
        let found: [Int] = run.compactMap { lineIndices[$0] }
        let distinct: [Int] = Set(found).sorted()
        guard let main = distinct.max(by: { one, other in found.count { $0 == one } < found.count { $0 == other } })
        else { return nil }
        return distinct.first { own in
            let shared: PageBox = lines[own].box.intersection(lines[main].box)
            return own == main || 2 * shared.height > max(lines[own].box.height, lines[main].box.height)
        }
    }

    /// Whether some words cannot be one line: they stand above each other, as where layout analysis has taken two ruled rows
    /// for a line, or the PDF's own words lie on those of a picture.
    private func areStacked(_ indices: [Int]) -> Bool {
        let own: [PositionedWord] = indices.map { words[$0].placed }.filter { $0.text.count >= Rules.speckLength }
            .sorted { $0.box.left < $1.box.left }
        return zip(own, own.dropFirst()).contains { one, other in
            let shared: PageBox = one.box.intersection(other.box)
            return 2 * shared.width > min(one.box.width, other.box.width)
                && (4 * shared.height < min(one.box.height, other.box.height) || one.isTypeset != other.isTypeset)
        }
    }

    private mutating func add(_ word: Int, to line: Int) {
        lines[line].words.append(words[word].placed)
        lines[line].rank = min(lines[line].rank ?? word, word)
    }

    /// The level line on whose baseline a level word stands, within `reach` of its ends.
    private func line(of word: Word, reach: Double) -> Int? {
        guard word.quarterTurns == 0, !word.isSteep else { return nil }
        let box: PageBox = word.box
        let (middle, baseline) = ((box.left + box.right) / 2, box.bottom - Rules.descender * box.height)
        var best: (index: Int, distance: Double)?
        for (index, line) in lines.enumerated() where line.box.top < box.bottom && line.box.bottom > box.top {
            let beside: Double = max(line.box.left - box.right, box.left - line.box.right, 0)
            let below: Double = abs(
                line.baseline + line.slope * min(max(middle, line.box.left), line.box.right) - baseline)
            guard line.quarterTurns == 0, abs(line.slope) <= Rules.steepestSlope, beside <= reach,
                box.height <= Rules.headingHeight * line.height,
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
            && other.right > own.left && other.top - own.bottom < Rules.leading * min(own.height, other.height)
    }
}
