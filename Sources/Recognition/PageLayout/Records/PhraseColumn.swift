// What kind of text a column has. The columns of a page have one kind, and the fields of a record differ.

/// Phrases below each other.
struct PhraseColumn {
    /// Shares of the lines, or lengths in characters.
    private enum Rules {
        static let most: Double = 0.8
        /// Running text has long lines, which mostly fill the column and often begin within a sentence.
        static let shortestProse: Double = 18
        static let fill: Double = 0.8
        static let filledShare: Double = 0.45
        static let continuedShare: Double = 0.2
        /// Of the lines of a field, those with one pattern.
        static let uniformShare: Double = 0.6
        /// Among the ends of its lines, the margin of running text; and the share of its sentences' lines that may end early.
        static let edgeQuantile: Double = 0.9
        static let earlyShare: Double = 0.3
        static let narrowestGutter: Double = 4
        static let shortestDate: Int = 4
        static let longestAbbreviation: Int = 5
        static let shortestList: Double = 11
        /// Different fields differ by so much in some trait, or one is so much shorter.
        static let contrast: Double = 0.7
        static let lengthRatio: Double = 0.55
        /// In line pitches: a line that is further from all others has an empty cell beside it.
        static let reach: Double = 0.7
        /// In line pitches: a wider one ends a paragraph.
        static let paragraphGap: Double = 1.2
        /// The padding of cells adds less.
        static let cellGap: Double = 1.08
        /// Fewer paragraphs may stand beside each other by chance.
        static let leastEntries: Int = 6
        /// In line pitches, by which evenly spaced lines may vary.
        static let evenness: Double = 0.08
        /// Of values beside their labels: the greatest offset in line pitches, and its variation in heights of a line.
        static let stagger: (offset: Double, variation: Double) = (0.45, 0.15)
    }

    /// With more, it is several columns, or text with wide spaces.
    static let phrasesPerLine: Double = 1.2

    let phrases: [Phrase]
    /// The phrases of each row, joined.
    let lines: [Phrase]
    /// The lines, without the heading of numbers or dates, and those that only repeat the one above them.
    private let stated: [Phrase]
    /// Where most lines begin and end.
    let left: Double
    let right: Double
    /// Between the baselines within a paragraph.
    let pitch: Double
    /// The characters of a rather long line.
    let length: Double
    /// The shares of its lines that have each of some traits.
    private let traits: [Double]
    /// The most frequent pattern, and the share of the lines that have it.
    private let pattern: String
    let uniformity: Double
    let isNumeric: Bool
    let isRunningText: Bool

    init(_ phrases: [Phrase]) {
        let lines: [Phrase] = Phrase.rows(of: phrases).map(Phrase.init(joining:))
        let texts: [[Character]] = lines.map(\.characters)
        (self.phrases, self.lines) = (phrases, lines)
        (left, right) = (lines.map(\.box.left).quantile(0.2), lines.map(\.box.right).quantile(0.8))
        pitch = lines.neighbours.map { $1.baseline - $0.baseline }.quantile(0.25)
        length = texts.map { Double($0.count) }.quantile(0.7)
        let numeric: Double = texts.share { $0.count(where: \.isNumber) >= $0.count(where: \.isLetter) }
        traits = [
            numeric, texts.share { $0.contains(where: \.isNumber) }, texts.share { $0.first?.isNumber == true },
            texts.share { $0.contains(",") }, texts.share { $0.contains(where: \.isLowercase) },
            lines.share(where: \.beginsInLowerCase),
        ]
        let body: [Phrase] = Self.withoutDittos(lines)
        let hasHeading: Bool = body.count > RecordRows.leastKeys && body.lastIndex { !$0.hasDigit } == 0
        stated = Array(body.dropFirst(hasHeading ? 1 : 0))
        let usual = Dictionary(grouping: stated, by: \.pattern).map { ($1.count, $0) }.max { $0 < $1 } ?? (0, "")
        (uniformity, pattern) = (Double(usual.0) / Double(max(stated.count, 1)), usual.1)
        isNumeric = numeric > 0.5
        let full: Double = left + Rules.fill * (right - left)
        // Without capitals, only the shape tells: a line begins at the margin because its first word did not fit above.
        let wrapped: Double = lines.neighbours.share { [left, right] above, line in
            guard let first = line.words[0].text.first, first.isLetter, !first.isCased else { return false }
            let slack: Double = line.words.characterWidth
            return abs(line.box.left - left) < slack
                && above.box.right + min(line.words[0].box.width, 2 * line.height) + slack > right
        }
        isRunningText =
            length >= Rules.shortestProse && lines.share { $0.box.right >= full } >= Rules.filledShare
            && (lines.share(where: \.beginsInLowerCase) >= Rules.continuedShare || wrapped >= Rules.filledShare)
            && Self.flow(lines)
    }

    /// Whether lines end where the width demands it, whatever the words are. A list of descriptions also begins its lines
    /// in lower case, but ends them early, with a full stop, or always with a name.
    private static func flow(_ lines: [Phrase]) -> Bool {
        let breaks: [(Phrase, Phrase)] = lines.neighbours.filter { $1.beginsInLowerCase }
        guard breaks.count >= RecordRows.leastKeys else { return true }
        let edge: Double = lines.map(\.box.right).quantile(Rules.edgeQuantile)
        let early: Double = breaks.share { $0.hasRoom(for: $1, before: edge) || $0.endsWithFullStop }
        let named: Double = breaks.share { above, _ in above.words.last?.text.first?.isUppercase == true }
        return early < Rules.earlyShare && (named < Rules.most || breaks.count == RecordRows.leastKeys)
    }

    /// In any language, a ditto is the one short text without a digit that recurs below lines with digits.
    private static func withoutDittos(_ lines: [Phrase]) -> [Phrase] {
        let others: [[Character]] = lines.drop { !$0.hasDigit }.filter { !$0.hasDigit }.map(\.characters)
        guard others.count > 1, Set(others).count == 1, others[0].count < Int(Rules.shortestList),
            lines.count(where: \.hasDigit) >= RecordRows.leastKeys
        else { return lines }
        return lines.filter { $0.characters != others[0] }
    }

    /// One column of several, without their specks.
    init(merging columns: [PhraseColumn]) {
        self = columns.count == 1 ? columns[0] : PhraseColumn(columns.filter { !$0.isDirt }.flatMap(\.phrases))
    }

    /// Whether it is more than a few notes or specks.
    var isSubstantial: Bool { lines.count > 1 && !isDirt }
    var isDirt: Bool { !isWide && lines.share { $0.legibleShare < 0.5 } >= 0.5 }
    var isLoose: Bool { Double(phrases.count) > Self.phrasesPerLine * Double(lines.count) }
    /// Whether it could be a column of the page.
    var isWide: Bool { length >= Rules.shortestList && !isNumeric }

    /// Without lone signs, unless it has nothing else. The baseline of a ditto mark or a dash cannot be measured.
    var measuredLines: [Phrase] {
        let spelt: [Phrase] = lines.filter { $0.characters.contains { $0.isLetter || $0.isNumber } }
        return spelt.isEmpty ? lines : spelt
    }

    /// Whether most lines have several names or numbers, unlike verse.
    var hasNames: Bool {
        lines.share { $0.words.count { $0.hasDigit || $0.text.first?.isUppercase == true } > 1 } >= Rules.most
    }

    /// Whether most lines have a year, or a number and a word.
    var isDated: Bool {
        stated.share { $0.hasDigit && $0.characters.count >= Rules.shortestDate } >= Rules.most
    }

    /// Whether sentences end in some of its lines and run on in the others, as in prose but not in a list.
    var hasSentences: Bool {
        let ending: Double = lines.share { $0.words.contains(where: Self.endsSentence) }
        return ending > 0 && ending < Rules.most
    }

    /// Whether it is running text of varied, mostly lower-case words, whose sentences begin with capitals. Descriptions
    /// repeat their first words, have the full stops of abbreviations, or end with another field.
    var isProse: Bool {
        guard isRunningText, hasSentences else { return false }
        let words: [LayoutLine.Word] = lines.flatMap(\.words)
        let next: [LayoutLine.Word] = words.neighbours.filter { Self.endsSentence($0.0) }.map(\.1)
        return next.share { $0.text.first?.isLowercase == true } < 0.5
            && words.share { $0.text.first?.isUppercase == true } < 0.5 && lines.share { $0.positions.count > 1 } < 0.5
            && 2 * Set(lines.map(\.words[0].text)).count > lines.count
    }

    private static func endsSentence(_ word: LayoutLine.Word) -> Bool {
        (word.text.count > Rules.longestAbbreviation || word.text.first?.isUppercase == false) && !word.hasDigit
            && word.text.unicodeScalars.contains(where: \.properties.isSentenceTerminal)
    }

    var isUniform: Bool { uniformity >= Rules.uniformShare }
    var hasLabels: Bool { lines.share(where: \.isLabel) > 0.5 }

    /// Whether it has numbers, dates or bullets, which mean nothing without a text beside them. "2 eggs" does.
    var hasValues: Bool {
        isUniform && (isNumeric || isDated && pattern != "9a" && !isRunningText)
            || lines.share { !$0.characters.contains(where: \.isLetter) } >= 0.5
    }

    /// How much suggests that a line begins an entry: space or a full stop before it, no comma, and a capital.
    func signsOfBeginning(at index: Int) -> Int {
        let (line, above): (Phrase, Phrase?) = (lines[index], lines[..<index].last)
        return [
            line.baseline - (above ?? line).baseline > Rules.paragraphGap * pitch, above?.endsWithFullStop == true,
            above?.characters.last != ",", !line.beginsInLowerCase,
        ].count { $0 }
    }

    /// The lines, divided at gaps of more than some pitches.
    func blocks(gap: Double = Rules.paragraphGap) -> [[Phrase]] {
        lines.runs { $1.baseline - $0[$0.count - 1].baseline <= gap * pitch }
    }

    func resembles(_ other: PhraseColumn) -> Bool {
        min(length, other.length) >= Rules.lengthRatio * max(length, other.length)
            && zip(traits, other.traits).allSatisfy { abs($0 - $1) < Rules.contrast }
            && (pattern == other.pattern || min(uniformity, other.uniformity) < Rules.most)
    }

    /// Whether most lines of the shorter column stand on baselines of the other, and the rest beside empty cells.
    func isLevel(with other: PhraseColumn) -> Bool {
        guard lines.count <= other.lines.count else { return other.isLevel(with: self) }
        let lines: [Phrase] = measuredLines
        let beside: [Phrase] = lines.filter { line in
            other.lines.contains { abs($0.baseline - line.baseline) < Rules.reach * min(pitch, other.pitch) }
        }
        return 2 * beside.count > lines.count && beside.share { other.lines.contains(where: $0.isLevel) } >= Rules.most
    }

    /// Whether both are evenly spaced lists, and neither's spacing is a multiple of the other's, so that they share no rows.
    func isOutOfStep(with other: PhraseColumn) -> Bool {
        guard let own = evenPitch, let others = other.evenPitch else { return false }
        return abs((max(own, others) / min(own, others)).remainder(dividingBy: 1)) > Rules.evenness
    }

    /// Between all its lines; nil for prose, and for few or unevenly spaced lines.
    private var evenPitch: Double? {
        guard lines.count >= RecordRows.leastKeys, isSubstantial, !isRunningText else { return nil }
        // A baseline may be that of a line through both columns.
        let pitches: [Double] = lines.neighbours.map { $1.box.middle.y - $0.box.middle.y }
        let usual: Double = pitches.quantile(0.5)
        return pitches.share { abs($0 - usual) < Rules.evenness * usual } >= Rules.most ? usual : nil
    }

    /// This column on the baselines of some labels. Nil unless its lines all miss those by one distance, as the values
    /// of a filled form do.
    func aligned(with labels: PhraseColumn) -> PhraseColumn? {
        guard !labels.isRunningText, !isRunningText, !isLevel(with: labels) else { return nil }
        let offsets: [Double] = lines.compactMap { line in
            labels.lines.map { line.baseline - $0.baseline }.min { abs($0) < abs($1) }
        }
        let (offset, height): (Double, Double) = (offsets.quantile(0.5), lines.map(\.height).quantile(0.5))
        guard offsets.count >= RecordRows.leastKeys, abs(offset) < min(Rules.stagger.offset * labels.pitch, height),
            offsets.share(where: { abs($0 - offset) <= Rules.stagger.variation * height }) >= Rules.most
        else { return nil }
        return PhraseColumn(phrases.map { $0.moved(down: -offset) })
    }

    /// Whether both have the same rows, except perhaps for a heading.
    func pairsOff(with other: PhraseColumn) -> Bool {
        abs(lines.count - other.lines.count) <= 1 && isLevel(with: other)
    }

    /// Whether it has entries of several lines, and each of them has one entry or line of another column beside it.
    func hasEntries(pairedWith other: PhraseColumn) -> Bool {
        let own: [PageBox] = blocks(gap: Rules.cellGap).map { Phrase(joining: $0).box }
        guard own.count >= Rules.leastEntries, 3 * own.count < 2 * lines.count, !hasValues, !other.hasValues else {
            return false
        }
        return [other.blocks(gap: Rules.cellGap).map(Phrase.init(joining:)), other.lines].contains { entries in
            abs(entries.count - own.count) <= 1
                && own.share { box in entries.count { $0.box.intersection(box).height > 0 } == 1 } >= Rules.most
        }
    }

    /// Whether more than a wide space lies between it and a column on its right.
    func isFar(from other: PhraseColumn) -> Bool {
        other.left - right >= Rules.narrowestGutter * lines.flatMap(\.words).characterWidth
    }

    /// Whether both begin and end at about the same heights.
    func runsBeside(_ other: PhraseColumn) -> Bool {
        let (own, others): (PageBox, PageBox) = (Phrase(joining: lines).box, Phrase(joining: other.lines).box)
        return own.intersection(others).height > own.union(others).height / 2
    }

    /// Whether a paragraph begins beside most lines of another column.
    func beginsParagraphs(beside keys: PhraseColumn) -> Bool {
        keys.lines.compactMap { lines.firstIndex(where: $0.isLevel) }.share { index in
            guard index > 0 else { return true }
            let (line, above) = (lines[index], lines[index - 1])
            return line.baseline - above.baseline > Rules.paragraphGap * pitch
                || above.hasRoom(for: line, before: right) || above.endsWithFullStop
                || (keys.hasNames || keys.isDated) && line.characters.first?.isUppercase == true
        } >= Rules.most
    }
}
