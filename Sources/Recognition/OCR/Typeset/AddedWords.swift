// Which readings of the pictures and drawings on a digital page are text. Recognition reads words into rules, boxes, arrows
// and hatching too, but not several confident letters in a row, and no number or short word with certainty.

import PageLayout

enum AddedWords {
    private enum Rules {
        /// Of the words that make a phrase text, and of those that may then stand at its ends.
        static let confident: Float = 88
        static let likely: Float = 75
        /// Boxes and ticks are read as single characters with less than this.
        static let certain: Float = 92
        /// Icons are read as two letters with less than this.
        static let certainLetters: Float = 95
        /// Of a digit that stands alone: its height in pixels, and its greatest width in heights.
        static let digitHeights: ClosedRange<Double> = 16...150
        static let digitAspect: Double = 0.85
        /// A narrower one is a bar.
        static let barAspect: Double = 0.36
        /// Bars, corners, rings, magnifiers, ticks and crosses are read as these.
        static let icons: String = "ILOQVX"
        /// A reading of one or two characters with less is a speck, which no remark counts.
        static let speck: Float = 50
        /// Rules, bars, boxes and circles are read as these.
        static let shapes: Set<Unicode.Scalar> = Set("0OoIil1".unicodeScalars)
        /// Letters and digits of confident words that make a phrase text.
        static let phraseCount: Int = 3
        /// Those from which a phrase is prose, whose uncertain words are names rather than noise.
        static let proseCount: Int = 20
        /// Those from which the pictures of a page are text, so that the short cells of a table count too.
        static let pictureCount: Int = 100
        /// In heights of a word.
        static let phraseGap: Double = 1.5
        /// To the next letter, in sizes of a mark.
        static let letterGap: Double = 1
        /// Letters that touch are so many times as long as high.
        static let joinedAspect: Double = 1.5
        /// In inches. A larger mark may be a photograph or a scan, whose letters are no marks of their own.
        static let pictureSide: Double = 0.5
        /// In inches, of characters that stand alone.
        static let characterHeights: ClosedRange<Double> = 0.05...0.4
        /// More unread marks of that size are a texture.
        static let characterLimit: Int = 200
        /// The mean confidence below which the readings of a whole scan, or of pictures on most of a page, are noise.
        static let legible: (scan: Float, pictures: Float) = (40, 60)
    }

    /// Around the marks that may be words; nil where all stand alone, as bullets and icons do.
    static func area(ofText marks: [PageBox], resolution: Double) -> PageBox? {
        marks.reduce(nil) { (area: PageBox?, mark: PageBox) in
            if area?.union(mark) == area, area != nil { return area }
            let side: Double = max(mark.width, mark.height)
            let near: PageBox = mark.grown(Rules.letterGap * side, Rules.letterGap * side)
            let mayBeWord: Bool =
                mark.width >= Rules.joinedAspect * mark.height || side >= Rules.pictureSide * resolution
                || marks.contains { $0 != mark && $0.intersection(near).area > 0 }
            return mayBeWord ? (area ?? mark).union(mark) : area
        }
    }

    /// Around each group of up to `phraseCount` unread marks that have the shape of characters, and stand clear of others.
    static func shortWords(among marks: [PageBox], besides read: [PageBox], resolution: Double) -> [PageBox] {
        let unread: [PageBox] = marks.filter { mark in
            hasCharacterHeight(mark, resolution: resolution) && mark.width < Rules.joinedAspect * mark.height
                && !read.contains { $0.intersection(mark).area > 0 }
        }
        guard unread.count <= Rules.characterLimit else { return [] }
        return groups(of: unread).filter { box, count in
            count <= Rules.phraseCount && marks.count { $0.height < 2 * box.height && isNear($0, to: box) } <= count + 1
        }.map(\.box)
    }

    /// Joins the marks that follow each other on a line.
    static func groups(of marks: [PageBox]) -> [(box: PageBox, count: Int)] {
        var groups: [(box: PageBox, count: Int)] = []
        for mark in marks.sorted(by: { $0.left < $1.left }) {
            if let index = groups.firstIndex(where: { isNear(mark, to: $0.box) }) {
                groups[index] = (groups[index].box.union(mark), groups[index].count + 1)
            } else {
                groups.append((mark, 1))
            }
        }
        return groups
    }

    private static func isNear(_ mark: PageBox, to box: PageBox) -> Bool {
        box.grown(Rules.letterGap * box.height, 0).intersection(mark).area > 0
    }

    static func hasCharacterHeight(_ mark: PageBox, resolution: Double) -> Bool {
        Rules.characterHeights.contains(mark.height / resolution)
    }

    /// Whether the models can read a scan at all, or the pictures that cover most of a page.
    static func isLegible(_ words: [PositionedWord], isWholePage: Bool) -> Bool {
        words.reduce(0) { $0 + $1.confidence } >= Float(words.count)
            * (isWholePage ? Rules.legible.scan : Rules.legible.pictures)
    }

    /// The readings that might be words, and are not among the plausible ones.
    static func omitted(_ lines: [[PositionedWord]], _ plausible: [[PositionedWord]]) -> [PositionedWord] {
        zip(lines, plausible).flatMap { line, kept in
            line.filter { word in
                let mayBeLetterI: Bool = word.box.width < Rules.barAspect * word.box.height
                let hasMarks: Bool =
                    if case .isolated(let count) = word.setting {
                        count > 1 || mayBeLetterI || !letters(of: word).isEmpty
                    } else {
                        false
                    }
                return (hasMarks || isWord(word) || word.confidence >= Rules.speck && !letters(of: word).isEmpty)
                    && !kept.contains { $0.box == word.box }
            }
        }
    }

    /// Whether a reading is more likely text than a drawing.
    static func isLikely(_ word: PositionedWord) -> Bool {
        word.confidence >= Rules.likely && !letters(of: word).allSatisfy(Rules.shapes.contains)
    }

    /// Around the plausible phrases that their background refutes: parts of a drawing, numbers that lack a mark, and
    /// those in which a rule or an axis was read as a digit.
    static func refuted(among lines: [[PositionedWord]], background: (PageBox) -> WordBackground?) -> [PageBox] {
        var boxes: [PageBox] = []
        for phrase in plausible(among: lines).flatMap(phrases) where !isIsolatedValue(phrase[0]) {
            let own: [Unicode.Scalar] = phrase.flatMap(letters)
            let box: PageBox = phrase.reduce(phrase[0].box) { $0.union($1.box) }
            let isNumber: Bool =
                phrase.count == 1 && own.count <= Rules.phraseCount && phrase[0].text.allSatisfy(\.isNumber)
            let mayBeDrawing: Bool =
                own.count == 1 || own.allSatisfy(Rules.shapes.contains)
                || own.count < Rules.phraseCount && own.allSatisfy(\.properties.isAlphabetic)
            guard isNumber || mayBeDrawing, box.height <= Rules.digitHeights.upperBound,
                let around = background(box)
            else { continue }
            let readsRule: Bool = around.hasRule && around.ownMarkCount < own.count
            if mayBeDrawing && around.isCluttered || isNumber && (around.ownMarkCount > own.count || readsRule) {
                boxes.append(box)
            }
        }
        return boxes
    }

    /// The best of the readings of some marks on a plain ground. Without one, a placeholder that counts as omitted.
    static func value(among readings: [PositionedWord], at box: PageBox, markCount: Int) -> PositionedWord {
        func rank(_ word: PositionedWord) -> (Int, Float) { (word.text.count == markCount ? 1 : 0, word.confidence) }
        var word: PositionedWord =
            readings.filter { !letters(of: $0).isEmpty }.max { rank($0) < rank($1) }
            ?? PositionedWord(text: "\u{FFFD}", box: box, confidence: 0)
        (word.box, word.setting) = (box, .isolated(markCount: markCount))
        return word
    }

    /// Whether the readings of a page's pictures are much text, and little else.
    static func isPictureOfText(_ words: [PositionedWord]) -> Bool {
        isText(words, from: Rules.pictureCount, share: 0.75)
    }

    /// The readings of each line that are plausibly text.
    static func plausible(among lines: [[PositionedWord]]) -> [[PositionedWord]] {
        let isAllText: Bool = isPictureOfText(Array(lines.joined()))
        return lines.map { line in
            phrases(of: line).flatMap { phrase -> [PositionedWord] in
                if phrase.count == 1, isIsolatedValue(phrase[0]) { return phrase }
                let isRefuted: Bool = phrase.contains { $0.setting == .refuted }
                guard
                    isAllText || !isRefuted && (isText(phrase, from: Rules.phraseCount, share: 0.5) || isValue(phrase))
                else {
                    return []
                }
                let isProse: Bool = isText(phrase, from: Rules.proseCount, share: 0.5)
                let likely: [Bool] = phrase.map {
                    // An empty box is read as this letter with any confidence.
                    $0.confidence >= (letters(of: $0).count > 1 ? Rules.likely : Rules.certain)
                        && (isProse || $0.text != "O") || isProse && isWord($0)
                }
                guard let first = likely.firstIndex(of: true), let last = likely.lastIndex(of: true) else { return [] }
                func stays(_ index: Int) -> Bool {
                    likely[index] || isProse || isWord(phrase[index]) || phrase[index].confidence >= Rules.likely
                }
                // An uncertain sign joins two words. Beside a reading of a drawing, it is another part of that.
                return (first...last).filter {
                    stays($0) && (likely[$0] || !letters(of: phrase[$0]).isEmpty || stays($0 - 1) && stays($0 + 1))
                }.map { phrase[$0] }.filter { isAllText || isProse || !$0.isFragment }
            }
        }
    }

    /// Without what is read for rules.
    private static func phrases(of line: [PositionedWord]) -> [[PositionedWord]] {
        var phrases: [[PositionedWord]] = []
        for word in line where !word.text.allSatisfy("|_[]".contains) {
            let last: PageBox? = phrases.last?.last?.box
            let reach: Double = Rules.phraseGap * max(word.box.height, last?.height ?? 0)
            if let last, last.grown(reach, reach).intersection(word.box).area > 0 {
                phrases[phrases.count - 1].append(word)
            } else {
                phrases.append([word])
            }
        }
        return phrases.filter { $0.contains { !letters(of: $0).isEmpty } }
    }

    private static func isText(_ words: [PositionedWord], from least: Int, share: Double) -> Bool {
        // A row of boxes or circles is read as one letter again and again.
        let confident: [PositionedWord] = words.filter {
            $0.confidence >= Rules.confident && Set(letters(of: $0)).count > 1
        }
        let count: Int = confident.flatMap(letters).count
        return count >= least && Double(count) >= share * Double(words.flatMap(letters).count)
    }

    /// Whether a phrase is certainly numbers or short words, as in the cell of a table.
    private static func isValue(_ phrase: [PositionedWord]) -> Bool {
        phrase.allSatisfy { $0.confidence >= Rules.certain || letters(of: $0).isEmpty }
            && phrase.contains { word in
                let own: [Unicode.Scalar] = letters(of: word)
                guard own.allSatisfy({ $0.properties.numericType != nil }) else {
                    return isLikely(word) && Set(own).count > 1 && word.confidence >= Rules.certainLetters
                }
                guard own.count == 1 else { return own.contains { $0 != "0" } }
                return isLikely(word) && Rules.digitHeights.contains(word.box.height)
                    && (word.text.count > 1 || word.box.width < Rules.digitAspect * word.box.height)
            }
    }

    /// Whether a reading has a character for each mark on a plain ground, and is no box, bar or icon.
    static func isIsolatedValue(_ word: PositionedWord) -> Bool {
        guard case .isolated(word.text.count) = word.setting, Rules.digitHeights.contains(word.box.height) else {
            return false
        }
        let aspect: Double = word.box.width / word.box.height / Double(max(letters(of: word).count, 1))
        if word.text.last?.isNumber == true, word.text.allSatisfy({ $0.isNumber || "-+.,".contains($0) }) {
            return word.confidence >= Rules.likely && (Rules.barAspect..<Rules.digitAspect).contains(aspect)
        }
        return word.confidence >= Rules.confident && word.text.allSatisfy(\.isUppercase)
            && !(Set(word.text).count == 1 && word.text.allSatisfy(Rules.icons.contains))
    }

    private static func isWord(_ word: PositionedWord) -> Bool { letters(of: word).count >= Rules.phraseCount }

    private static func letters(of word: PositionedWord) -> [Unicode.Scalar] {
        word.text.unicodeScalars.filter(\.isAlphanumeric)
    }
}

/// What lies around a word of a picture. A value stands on a plain ground, and a part of a drawing among its other parts.
struct WordBackground {
    /// Lengths are in heights of the word.
    private enum Rules {
        static let reach: Double = 0.8
        /// Of the word's own edges.
        static let blur: Double = 0.12
        /// Of the tick of an axis.
        static let tick: Double = 0.3
        /// Of the word's contrast, by which any ink differs from the ground, and that of a character.
        static let contrast: Double = 0.15
        static let stroke: Double = 0.5
        /// The shares of ink up to which the ground is plain, and from which it is cluttered.
        static let plain: Double = 0.025
        static let cluttered: Double = 0.07
    }

    /// It ends at straight rules, such as the borders of a table's cell.
    let area: PageBox
    /// Of the marks that stand side by side in `area`, signs included, or above each other if those are more.
    let markCount: Int
    /// Of those that stand side by side in the word's own box, other than rules.
    let ownMarkCount: Int
    /// Whether a line runs down through that box, with at most a tick attached.
    let hasRule: Bool
    /// Around the marks.
    let extent: PageBox
    private let inkShare: Double

    var isPlain: Bool { inkShare <= Rules.plain }
    var isCluttered: Bool { inkShare >= Rules.cluttered }

    /// Nil for a box beside the page.
    ///
    /// - Parameter greys: the pixels in a box, column by column, as far as it lies on the page.
    init?(of box: PageBox, greys: (PageBox) -> [[UInt8]]) {
        let (reach, blur) = ((Rules.reach * box.height).rounded(), Rules.blur * box.height)
        let (columns, own): ([[UInt8]], [UInt8]) = (greys(box.grown(reach, reach)), Array(greys(box).joined()))
        guard let darkest = own.min(), let lightest = own.max(), let rows = columns.first?.indices else { return nil }
        var counts: [Int] = Array(repeating: 0, count: 0x100)
        for level in columns.joined() { counts[Int(level)] += 1 }
        let ground: Int = counts.indices.max { counts[$0] < counts[$1] } ?? 0
        let full: Int = max(ground - Int(darkest), Int(lightest) - ground)
        let contrast = Int(Rules.contrast * Double(full))
        func isInk(_ level: UInt8) -> Bool { abs(Int(level) - ground) > contrast }
        func between(_ all: Range<Int>, around own: Range<Int>, levels: (Int) -> [UInt8]) -> Range<Int> {
            func isRule(_ index: Int) -> Bool {
                let line: [UInt8] = levels(index)
                return line.allSatisfy { isInk($0) && abs(Int($0) - Int(line[0])) <= contrast }
            }
            let before: Int = all[..<own.lowerBound].last(where: isRule) ?? -1
            return (before + 1)..<(all[own.upperBound...].first(where: isRule) ?? all.count)
        }
        let toPage: PageMap = .shift(max(box.left - reach, 0), max(box.top - reach, 0))
        let word: PageBox = box.grown(blur, blur).mapped(toPage.inverse)
        let wide: Range<Int> = (Int(word.left)..<Int(word.right)).clamped(to: columns.indices)
        let high: Range<Int> = (Int(word.top)..<Int(word.bottom)).clamped(to: rows)
        let across: Range<Int> = between(columns.indices, around: wide) { Array(columns[$0][high]) }
        let down: Range<Int> = between(rows, around: high) { y in columns[across].map { $0[y] } }
        func inkCount(_ across: Range<Int>, _ down: Range<Int>) -> Int {
            columns[across].reduce(0) { $0 + $1[down].count(where: isInk) }
        }
        let outside: Int = max(across.count * down.count - wide.count * high.count, 1)
        inkShare = Double(inkCount(across, down) - inkCount(wide, high)) / Double(outside)
        func isStroke(_ level: UInt8) -> Bool { Double(abs(Int(level) - ground)) > Rules.stroke * Double(full) }
        let marks: [Range<Int>] = across.split { !columns[$0][high].contains(where: isStroke) }
        let (left, right): (Int, Int) = ((marks.first ?? wide).lowerBound, (marks.last ?? wide).upperBound)
        markCount = max(marks.count, high.split { y in !columns[wide].contains { isStroke($0[y]) } }.count)
        let ownMarks: [Range<Int>] = marks.filter { $0.clamped(to: wide) == $0 }
        ownMarkCount = ownMarks.count { mark in
            let attached: [[UInt8]] = columns[mark].filter { !$0.allSatisfy(isInk) }
            return attached.count == mark.count
                || Double(high.count { y in attached.contains { isStroke($0[y]) } }) > Rules.tick * box.height
        }
        hasRule = ownMarkCount < ownMarks.count
        extent = PageBox(left: Double(left), top: word.top + blur, right: Double(right), bottom: word.bottom - blur)
            .mapped(toPage)
        area = PageBox(
            left: Double(across.lowerBound), top: Double(down.lowerBound), right: Double(across.upperBound),
            bottom: Double(down.upperBound)
        ).mapped(toPage)
    }
}
