// The words that a page of a PDF has already, put together from the pieces that poppler finds.

import PageLayout

/// A word with its box in the pixels of the rendered page.
struct TypesetWord {
    struct Glyph {
        var scalar: Unicode.Scalar
        /// Equal for the fonts of a page that have one name.
        var font: Int = 0
        var box: PageBox
        /// What the rendering shows: whether there is ink in the box, and in the middle half of its height.
        var hasInk: Bool = true
        var hasCore: Bool = true
        /// Grey levels by which it differs from its ground.
        var contrast: Int = 255
        /// Equal for glyphs of one font and character that look alike; negative without ink.
        var shape: Int = -1
    }

    /// Whether the word may stand for what the page shows.
    enum Trust {
        /// It leaves its ink, and recognition agrees with its glyphs or has no model for them.
        case sound
        /// It has flaws, but recognition has no model for its script.
        case flawed
        /// Recognition neither confirms nor contradicts it. It counts where recognition finds nothing better.
        case unconfirmed
        /// The page shows something else there, which is left to recognition.
        case refuted
        /// It leaves no ink.
        case hidden
        /// Part of an earlier OCR layer that the user keeps.
        case kept
    }

    /// In the order in which they stand, also in a right-to-left script. Never empty.
    private(set) var glyphs: [Glyph]
    private(set) var box: PageBox
    /// Of the font, in pixels.
    let size: Double
    /// Clockwise, 0...3. Vertical script counts as 1.
    private(set) var quarterTurns: Int
    private(set) var hasSpaceAfter: Bool
    /// Its characters stand upright, one below the other.
    private(set) var isVertical: Bool = false
    /// Equal for words that follow each other closely on a line.
    private(set) var phrase: Int = 0
    /// It overlaps another word, so that their ink cannot be told apart.
    private(set) var isOverlapped: Bool = false
    /// It was put together from the single letters of a spaced-out line, which may also be meant as such.
    private(set) var isSpacedOut: Bool = false
    /// The page has other marks there, such as the letters of a scan.
    var isOverInk: Bool = false
    var trust: Trust = .sound

    /// A drop capital is at least so many times as high as the word that it begins.
    static let initialHeight: Double = 1.8

    /// Shares of a word's height.
    private enum Gap {
        static let glued: ClosedRange<Double> = -0.25...0.125
        static let phrase: Double = 1
        static let raised: Double = 0.2
        static let spacedOut: Double = 0.15
    }

    /// Single letters in a row that make a spaced-out line.
    private static let spacedOutCount: Int = 4
    /// "Allah" with its alef and without, and lam with each alef.
    private static let arabicLigatures: [[Unicode.Scalar]] = ["الله", "لله", "لا", "لأ", "لإ", "لآ"].map {
        Array($0.unicodeScalars)
    }
    /// A font's size is a guess where it is outside these shares of its boxes' height.
    private static let credibleSizes: ClosedRange<Double> = 0.6...1.2

    /// Nil without glyphs, and where a box is not finite.
    init?(_ glyphs: [Glyph], size: Double = 0, quarterTurns: Int = 0, hasSpaceAfter: Bool = true) {
        guard let first = glyphs.first else { return nil }
        box = glyphs.reduce(first.box) { $0.union($1.box) }
        guard (box.width + box.height).isFinite else { return nil }
        let height: Double = quarterTurns % 2 == 1 ? box.width : box.height
        self.size = Self.credibleSizes.contains(size / height) ? size : 0.9 * height
        (self.glyphs, self.quarterTurns, self.hasSpaceAfter) = (glyphs, quarterTurns, hasSpaceAfter)
    }

    /// As it stands, from left to right.
    var scalars: [Unicode.Scalar] { glyphs.map(\.scalar) }

    /// Its box as if its line were level.
    var levelBox: PageBox { box.levelled(quarterTurns: quarterTurns) }

    /// Notes what the rendering shows of each glyph.
    mutating func noteInk(_ note: (_ index: Int, _ glyph: inout Glyph) -> Void) {
        for index in glyphs.indices { note(index, &glyphs[index]) }
    }

    /// poppler gives the letters of a ligature in reading order, although all else stands from left to right. It gives them
    /// equal widths, which separate letters may have too, but an alef never joins the letter to its left.
    ///
    /// - Parameter hasInk: whether the rendering has ink in a box.
    mutating func orderLigatures(hasInk: (PageBox) -> Bool) {
        guard glyphs.contains(where: { $0.scalar == "\u{644}" }) else { return }
        var start: Int = 0
        while start < glyphs.count {
            let ligature: [Unicode.Scalar]? = Self.arabicLigatures.first { letters in
                let own: ArraySlice<Glyph> = glyphs[start...].prefix(letters.count)
                let boxes: [PageBox] = own.map { $0.box.levelled(quarterTurns: quarterTurns) }
                return own.map(\.scalar) == letters
                    && boxes.allSatisfy { abs($0.width - boxes[0].width) < size / 1_000 }
                    && (letters.count > 2
                        || hasInk(glyphs[start].box.grown(1, 1).intersection(glyphs[start + 1].box.grown(1, 1))))
            }
            for (offset, letter) in (ligature ?? []).reversed().enumerated() { glyphs[start + offset].scalar = letter }
            start += ligature?.count ?? 1
        }
    }

    /// Leaves out the glyphs that are not seen, unless that would leave none.
    mutating func keepGlyphs(where isKept: (Glyph) -> Bool) {
        guard let rest = TypesetWord(glyphs.filter(isKept)) else { return }
        (glyphs, box) = (rest.glyphs, rest.box)
    }

    private mutating func append(_ other: TypesetWord) {
        glyphs += other.glyphs
        (box, hasSpaceAfter) = (box.union(other.box), other.hasSpaceAfter)
    }
}

extension TypesetWord {
    /// The words of a page.
    ///
    /// - Parameter pieces: in poppler's order. It ends a piece at each gap and each change of size or baseline.
    static func assembled(_ pieces: [TypesetWord]) -> [TypesetWord] {
        let (columns, others) = verticalWords(among: withoutShadows(pieces.flatMap(\.parts)))
        var words: [TypesetWord] = []
        for var piece in others {
            let gap: Double? = words.last.flatMap { $0.gap(to: piece) }
            if let gap, let last = words.last, Gap.glued.contains(gap), !last.hasSpaceAfter, !piece.isMark(on: last) {
                words[words.count - 1].append(piece)
                continue
            }
            let isClose: Bool = gap.map { (Gap.glued.lowerBound...Gap.phrase).contains($0) } ?? false
            piece.phrase = (words.last?.phrase ?? 0) + (isClose ? 0 : 1)
            words.append(piece)
        }
        words = withSpacedOutJoined(words)
        for var column in columns {
            column.phrase = (words.last?.phrase ?? 0) + 1
            words.append(column)
        }
        for (first, second) in overlaps(in: words) {
            (words[first].isOverlapped, words[second].isOverlapped) = (true, true)
        }
        return words
    }

    /// The piece, split at the spaces that poppler does not know, such as the no-break space.
    private var parts: [TypesetWord] {
        func isSpace(_ glyph: Glyph) -> Bool {
            (glyph.scalar.value <= 0x20 || glyph.scalar.value >= 0xA0) && glyph.scalar.properties.isWhitespace
        }
        guard glyphs.contains(where: isSpace) else { return [self] }
        return glyphs.split(whereSeparator: isSpace).compactMap {
            TypesetWord(
                Array($0), size: size, quarterTurns: quarterTurns,
                hasSpaceAfter: hasSpaceAfter || $0.endIndex < glyphs.count)
        }
    }

    /// The distance to a word on the same line, in heights of the lower one; nil for a word on another line, and beside a
    /// drop capital.
    private func gap(to next: TypesetWord) -> Double? {
        let (own, other) = (levelBox, next.levelBox)
        let height: Double = min(own.height, other.height)
        let shared: Double = min(own.bottom, other.bottom) - max(own.top, other.top)
        guard own.height < Self.initialHeight * other.height || glyphs.count > 1 else { return nil }
        return quarterTurns == next.quarterTurns && shared >= height / 2 ? (other.left - own.right) / height : nil
    }

    /// Whether it is the raised number of a footnote, which would become a digit of the word before it.
    private func isMark(on word: TypesetWord) -> Bool {
        glyphs[0].scalar.properties.numericType != nil
            && word.levelBox.bottom - levelBox.bottom > Gap.raised * word.levelBox.height
    }

    /// Text that is drawn twice for a shadow or for bold type counts once.
    private static func withoutShadows(_ pieces: [TypesetWord]) -> [TypesetWord] {
        var pieces: [TypesetWord] = pieces
        var shadows: Set<Int> = []
        for (first, second) in overlaps(in: pieces) where pieces[first].scalars == pieces[second].scalars {
            shadows.insert(max(first, second))
            pieces[min(first, second)].hasSpaceAfter = pieces[first].hasSpaceAfter || pieces[second].hasSpaceAfter
        }
        return pieces.indices.filter { !shadows.contains($0) }.map { pieces[$0] }
    }

    /// The pairs of words that share half of a height, and half of a letter's width.
    private static func overlaps(in words: [TypesetWord]) -> [(Int, Int)] {
        let boxes: [PageBox] = words.map(\.box)
        let order: [Int] = boxes.indices.sorted { (boxes[$0].top, $0) < (boxes[$1].top, $1) }
        var pairs: [(Int, Int)] = []
        for (position, first) in order.enumerated() {
            let own: PageBox = boxes[first]
            for second in order[(position + 1)...] {
                let other: PageBox = boxes[second]
                if other.top >= own.bottom { break }
                guard other.left < own.right, own.left < other.right else { continue }
                let (turns, size) = (words[first].quarterTurns, min(words[first].size, words[second].size))
                let shared: PageBox = own.intersection(other).levelled(quarterTurns: turns)
                let width: Double = min(words[first].levelBox.width, words[second].levelBox.width)
                if shared.height > 0.6 * size, shared.width > min(0.3 * size, width / 2) {
                    pairs.append((first, second))
                }
            }
        }
        return pairs
    }

    /// Joins runs of single letters, except at gaps that are clearly wider than usual.
    private static func withSpacedOutJoined(_ words: [TypesetWord]) -> [TypesetWord] {
        var (joined, rest) = ([TypesetWord](), words[...])
        while let first = rest.first {
            let run: ArraySlice<TypesetWord> = rest.prefix {
                $0.phrase == first.phrase && $0.glyphs.count == 1 && !$0.glyphs[0].scalar.isEastAsian
            }
            rest = rest.dropFirst(max(run.count, 1))
            let letterCount: Int = run.count { $0.glyphs[0].scalar.properties.isCased }
            guard letterCount >= spacedOutCount, 4 * letterCount >= 3 * run.count else {
                joined += run.isEmpty ? [first] : run
                continue
            }
            let gaps: [Double] = zip(run, run.dropFirst()).map { $0.gap(to: $1) ?? 0 }
            let widest: Double = gaps.sorted()[gaps.count / 2] + Gap.spacedOut
            for (letter, gap) in zip(run, [.infinity] + gaps) {
                if gap > widest { joined.append(letter) } else { joined[joined.count - 1].append(letter) }
                joined[joined.count - 1].isSpacedOut = true
            }
        }
        return joined
    }

    /// Joins East Asian characters that were placed one below the other. The columns come from right to left.
    private static func verticalWords(among pieces: [TypesetWord]) -> (columns: [TypesetWord], others: [TypesetWord]) {
        let singles: [Int] = pieces.indices.filter {
            pieces[$0].glyphs.count == 1 && pieces[$0].quarterTurns == 0 && pieces[$0].glyphs[0].scalar.isEastAsian
        }
        var columns: [[Int]] = []
        for index in singles.sorted(by: { (pieces[$0].box.top, $0) < (pieces[$1].box.top, $1) }) {
            let (box, size) = (pieces[index].box, pieces[index].size)
            let above: Int? = columns.lastIndex { column in
                let last: PageBox = pieces[column[column.count - 1]].box
                return abs(last.left - box.left) < size / 3 && box.top - last.top < 1.15 * size
            }
            if let above { columns[above].append(index) } else { columns.append([index]) }
        }
        columns.removeAll { $0.count < 2 }
        let taken: Set<Int> = Set(columns.joined())
        let words: [TypesetWord] = columns.map { column in
            var word: TypesetWord = pieces[column[0]]
            for index in column.dropFirst() { word.append(pieces[index]) }
            (word.quarterTurns, word.isVertical) = (1, true)
            return word
        }
        return (
            words.sorted { $0.box.left > $1.box.left }, pieces.indices.filter { !taken.contains($0) }.map { pieces[$0] }
        )
    }
}

extension Unicode.Scalar {
    /// Of Chinese, Japanese or Korean, their punctuation included.
    var isEastAsian: Bool {
        (0x2E80...0xD7FF).contains(value) || (0xF900...0xFAFF).contains(value) || (0xFE10...0xFE4F).contains(value)
            || (0xFF00...0xFFEF).contains(value) || (0x20000...0x3FFFF).contains(value)
    }
}
