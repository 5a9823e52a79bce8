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
                (isWord(word) || word.confidence >= Rules.speck && !letters(of: word).isEmpty)
                    && !kept.contains { $0.box == word.box }
            }
        }
    }

    /// Whether a reading is more likely text than a drawing.
    static func isLikely(_ word: PositionedWord) -> Bool {
        word.confidence >= Rules.likely && !letters(of: word).allSatisfy(Rules.shapes.contains)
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
                guard isAllText || isText(phrase, from: Rules.phraseCount, share: 0.5) || isValue(phrase) else {
                    return []
                }
                let isProse: Bool = isText(phrase, from: Rules.proseCount, share: 0.5)
                let likely: [Bool] = phrase.map {
                    // An empty box is read as this letter with any confidence.
                    $0.confidence >= (letters(of: $0).count > 1 ? Rules.likely : Rules.certain)
                        && (isProse || $0.text != "O") || isProse && isWord($0)
                }
                guard let first = likely.firstIndex(of: true), let last = likely.lastIndex(of: true) else { return [] }
                return (first...last).filter {
                    likely[$0] || isProse || isWord(phrase[$0]) || phrase[$0].confidence >= Rules.likely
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

    private static func isWord(_ word: PositionedWord) -> Bool { letters(of: word).count >= Rules.phraseCount }

    private static func letters(of word: PositionedWord) -> [Unicode.Scalar] {
        word.text.unicodeScalars.filter(\.isAlphanumeric)
    }
}
