// Decides between an /ActualText and the glyphs that it stands for. An editor that overtypes a name may leave it there.
//
// Invariant: an /ActualText may respell what is drawn, but replaces a whole word only in a font with a wrong character map.

import PageLayout
import SystemSupport

struct ActualText {
    private enum Rules {
        /// A single glyph is usually a ligature or a symbol.
        static let leastLength: Int = 2
        /// The most letters that one glyph stands for.
        static let ligatureLength: Int = 3
        /// In sizes of its font. A space is narrower.
        static let ligatureWidths: ClosedRange<Double> = 0.45...1.2
        /// Those without a character of their own may be mapped to any.
        static let ligatures: [String] = "ffi ffl fft tti ff fi fl ft fj fb fh fk tt ti tf tz th st sp ct ch ck".split(
            separator: " "
        ).map(String.init)
        /// A respelling replaces one glyph in so many letters, such as a ligature, and no more than `limit`.
        static let respelling: (letters: Int, limit: Int) = (3, 2)
        /// A font's map is wrong if most of its words are replaced, and at least so many different ones.
        static let wrongFontWords: Int = 4
    }

    private(set) var pieces: [TypesetWord] = []
    /// Of the drawn words that differ from their /ActualText, by what became of that.
    private(set) var ignoredCount: Int = 0
    private(set) var usedCount: Int = 0

    /// - Parameters:
    ///   - stated: the pieces of a page with its /ActualText.
    ///   - drawn: those without it; none if the page has no /ActualText.
    init(_ stated: [TypesetWord], drawn: [TypesetWord]) {
        guard !drawn.isEmpty else {
            pieces = stated
            return
        }
        let boxes: [[Unicode.Scalar]: [PageBox]] = Dictionary(grouping: drawn, by: \.scalars).mapValues {
            $0.map(\.box)
        }
        let shown: [[TypesetWord]] = stated.map {
            boxes[$0.scalars]?.contains($0.box) == true ? [] : $0.drawnParts(among: drawn)
        }
        let differing: [[TypesetWord]] = zip(stated, shown).map { Self.words(of: $1, missingFrom: $0) }
        let wrongFonts: [Int: [TypesetWord]] = Dictionary(grouping: differing.joined(), by: \.glyphs[0].font).filter {
            font, words in
            Set(words.filter { !$0.mayBeMask }.map(\.scalars)).count >= Rules.wrongFontWords
                && 2 * words.count > drawn.count { $0.glyphs[0].font == font && Self.isComparable($0) }
        }
        let mayBeMirrored: Bool = stated.contains { $0.scalars.contains(where: BidiOrder.isRightToLeft) }
        for (index, piece) in stated.enumerated() {
            let contradicts: Bool? =
                shown[index].isEmpty ? false : Self.contradicts(piece, shown[index], mayBeMirrored: mayBeMirrored)
            if differing[index].contains(where: { wrongFonts[$0.glyphs[0].font] == nil && !Self.respells(piece, $0) }) {
                pieces += shown[index]
                ignoredCount += differing[index].count
            } else if shown[index].allSatisfy({ wrongFonts[$0.glyphs[0].font] == nil })
                && contradicts == true
                || differing[index].isEmpty && Self.isShortened(piece, to: shown[index])
            {
                pieces += shown[index]
                ignoredCount += 1
            } else {
                pieces.append(piece)
                usedCount += max(differing[index].count, contradicts == nil ? 1 : 0)
            }
        }
        // A blank /ActualText leaves no piece.
        let kept: [[Unicode.Scalar]: [TypesetWord]] = Dictionary(grouping: pieces, by: \.scalars)
        let erased: [TypesetWord] = drawn.filter { word in
            kept[word.scalars]?.contains { $0.box == word.box } != true
                && word.scalars.count(where: \.isAlphanumeric) >= Rules.leastLength
                && !word.scalars.contains(where: \.isMeaningless)
                && word.box.area > 0
                && !pieces.contains { $0.box.intersection(word.box).area > min($0.box.area, word.box.area) / 2 }
        }
        pieces += erased
        ignoredCount += erased.count
    }

    /// None if all stated letters are drawn, as where a tab stands for a leader.
    private static func words(of shown: [TypesetWord], missingFrom piece: TypesetWord) -> [TypesetWord] {
        guard !shown.isEmpty else { return [] }
        let text: [Unicode.Scalar] = key(piece.scalars)
        guard text.filter(\.isAlphanumeric) != key(shown.flatMap(\.scalars)).filter(\.isAlphanumeric) else { return [] }
        return shown.filter {
            isComparable($0) && !text.contains(key($0.scalars))
                && ($0.glyphs.count > Rules.leastLength || text.allSatisfy(\.isASCII))
        }
    }

    /// Whether both differ in more than case, accents, spacing, leaders, hyphenation and ligatures. Nil if they differ in letters
    /// beyond ASCII, which a font's map may lack.
    private static func contradicts(_ piece: TypesetWord, _ shown: [TypesetWord], mayBeMirrored: Bool) -> Bool? {
        let glyphs: [Unicode.Scalar] = Array(shown.map(\.scalars).joined(separator: [" "]))
        var (stated, drawn) = (spelling(piece.scalars)[...], spelling(glyphs)[...])
        if mayBeMirrored {
            (stated, drawn) = (stated.map(BidiOrder.unmirrored)[...], drawn.map(BidiOrder.unmirrored)[...])
        }
        guard !drawn.isEmpty, !glyphs.contains(where: \.isMeaningless) else { return false }
        guard !stated.isEmpty else {
            return drawn.contains(where: \.isAlphanumeric)
        }
        // Symbol fonts map a glyph to any letter.
        let isSymbol: Bool = drawn.count == 1 && !stated.allSatisfy(\.isASCII)
        if isSymbol { return stated.contains { $0.isASCIIDigit && $0 != drawn.first } }
        guard stated.filter(isOtherLetter) == drawn.filter(isOtherLetter) else {
            return contradictsInASCII(Array(stated), Array(drawn), shown)
        }
        if regroupsDigits(piece, shown) { return true }
        // A sign's glyph may be mapped to a space. It then leaves a gap between the drawn words, or beside them.
        let margin: Double = piece.box.height / 10
        var gaps: Set<Int> = Set(shown.indices.dropFirst().map { spelling(shown[..<$0].flatMap(\.scalars)).count })
        if shown.allSatisfy({ $0.box.left > piece.box.left + margin }) { gaps.insert(0) }
        if shown.allSatisfy({ $0.box.right < piece.box.right - margin }) { gaps.insert(drawn.endIndex) }
        let wideGaps: Set<Int> = ligatureGaps(in: piece, shown)
        while true {
            if gaps.contains(drawn.startIndex) { stated = stated.drop { !$0.isAlphanumeric && $0 != drawn.first } }
            if wideGaps.contains(drawn.startIndex) {
                let unmapped: String? = Rules.ligatures.first {
                    stated.starts(with: $0.unicodeScalars) && !drawn.starts(with: $0.unicodeScalars)
                        && stated.dropFirst($0.count).first == drawn.first
                }
                stated.removeFirst(unmapped?.count ?? 0)
            }
            guard let next = drawn.popFirst() else { return !stated.isEmpty }
            // A ligature is mapped to its first letter, or to what is out of place in a word.
            let isOdd: Bool =
                !next.properties.isAlphabetic || glyphs.count == 1
                || shown.contains {
                    $0.scalars.dropFirst().contains { String($0) == next.properties.uppercaseMapping }
                        && $0.scalars.contains(where: \.properties.isLowercase)
                }
            let ligature: String? = Rules.ligatures.first {
                (isOdd || next == stated.first) && stated.starts(with: $0.unicodeScalars)
                    && stated.dropFirst($0.count).first == drawn.first
            }
            if next == stated.first, ligature == nil || stated.dropFirst().first == drawn.first {
                stated.removeFirst()
            } else if let ligature {
                stated.removeFirst(ligature.count)
            } else {
                return true
            }
        }
    }

    /// Where in the drawn spelling one stated word has room for a ligature that is mapped to a space or U+0000.
    private static func ligatureGaps(in piece: TypesetWord, _ shown: [TypesetWord]) -> Set<Int> {
        guard !piece.scalars.contains(where: \.properties.isWhitespace) else { return [] }
        let starts: [Double] = [piece.levelBox.left] + shown.map(\.levelBox.right)
        let ends: [Double] = shown.map(\.levelBox.left) + [piece.levelBox.right]
        return Set(
            starts.indices.filter { Rules.ligatureWidths.contains((ends[$0] - starts[$0]) / piece.size) }
                .map { spelling(shown[..<$0].flatMap(\.scalars)).count })
    }

    private static func isOtherLetter(_ scalar: Unicode.Scalar) -> Bool { !scalar.isASCII && scalar.isAlphanumeric }

    /// `contradicts` for spellings whose other letters differ: whether that leaves a difference in the rest unexplained.
    private static func contradictsInASCII(
        _ stated: [Unicode.Scalar], _ drawn: [Unicode.Scalar], _ shown: [TypesetWord]
    ) -> Bool? {
        let numbers: [[String]] = [stated, drawn].map { text in
            text.split { !$0.isASCII || $0.properties.isAlphabetic }.filter { $0.contains(where: \.isAlphanumeric) }
                .map { String(String.UnicodeScalarView($0)) }
        }
        let (own, other) = (stated.filter(\.isASCII), drawn.filter(\.isASCII))
        // Scripts without case reorder and compose their letters, and their older fonts map them to ASCII.
        guard (stated + drawn).allSatisfy({ !isOtherLetter($0) || $0.properties.isCased }) else {
            if own.sorted() == other.sorted() { return false }
            return !numbers[0].isEmpty && numbers[0].sorted() != numbers[1].sorted() ? true : nil
        }
        // A ligature may be mapped to a digit, but only within a word.
        let showsNumber: Bool = shown.contains { !$0.scalars.contains(where: \.properties.isAlphabetic) }
        if !numbers[0].isEmpty || showsNumber, numbers[0] != numbers[1] { return true }
        // Each further letter may be a ligature, or be drawn as a letter and an accent.
        let (excess, changes) = (
            drawn.count(where: isOtherLetter) - stated.count(where: isOtherLetter), own.difference(from: other)
        )
        return changes.insertions.count > Rules.ligatureLength * max(excess, 0)
            || changes.removals.count > 2 * max(-excess, 0) ? true : nil
    }

    /// As "11/2" does for "1 1/2", and "102" for "10²". Digits that are all set apart are letter-spaced.
    private static func regroupsDigits(_ piece: TypesetWord, _ shown: [TypesetWord]) -> Bool {
        func numbers(_ word: TypesetWord) -> [String] {
            word.scalars.split { $0.properties.numericType == nil }.map { String(String.UnicodeScalarView($0)) }
        }
        let (stated, drawn) = (numbers(piece), shown.flatMap(numbers))
        return stated != drawn && stated.joined() == drawn.joined().normalised(.nfkc).filter(\.isNumber)
            && shown.contains { $0.glyphs.count > 1 }
    }

    /// What `contradicts` compares.
    private static func spelling(_ scalars: [Unicode.Scalar]) -> [Unicode.Scalar] {
        // A font may map its one hyphen to the soft one.
        let text = String(String.UnicodeScalarView(scalars.map { $0 == "\u{AD}" ? "-" : $0 }))
        let plain: [Unicode.Scalar] = text.normalised(.nfkc).folded.unicodeScalars
            .filter { ![.control, .format].contains($0.properties.generalCategory) && !$0.properties.isWhitespace }
            .map { $0.properties.isDash ? "-" : $0.properties.isQuotationMark ? "'" : $0 == "\u{2044}" ? "/" : $0 }
        return plain.enumerated().filter { index, own in
            let (before, after) = (plain[..<index].last, plain[(index + 1)...].first)
            let isLeader: Bool = ".-_·".unicodeScalars.contains(own) && (before == own || after == own)
            let isHyphen: Bool =
                own == "-" && before?.properties.isAlphabetic == true
                && after?.properties.isAlphabetic ?? (index > Rules.leastLength)
            return !isLeader && !isHyphen
        }.map(\.element)
    }

    /// Whether words were deleted or abbreviated.
    private static func isShortened(_ piece: TypesetWord, to shown: [TypesetWord]) -> Bool {
        guard let whole = TypesetWord(shown.flatMap(\.glyphs)), isComparable(whole) else { return false }
        func letterCount(_ word: TypesetWord) -> Int {
            key(word.scalars).count { $0.isASCII && $0.properties.isAlphabetic }
        }
        return letterCount(piece) > letterCount(whole) + Rules.ligatureLength
    }

    /// Scripts other than Latin need an /ActualText to reorder and compose their letters, as do glyphs without a character.
    private static func isComparable(_ word: TypesetWord) -> Bool {
        let own: [Unicode.Scalar] = key(word.scalars)
        return own.count >= Rules.leastLength && own.allSatisfy { $0.isASCII || !$0.isAlphanumeric }
            && !word.scalars.contains(where: \.isMeaningless)
    }

    /// A ligature may be mapped to a digit, but another number is no respelling.
    private static func respells(_ piece: TypesetWord, _ word: TypesetWord) -> Bool {
        let own: [Unicode.Scalar] = key(word.scalars)
        let limit: Int = min(
            own.count(where: \.properties.isAlphabetic) / Rules.respelling.letters, Rules.respelling.limit)
        return piece.scalars.split(whereSeparator: \.properties.isWhitespace).contains {
            let stated: [Unicode.Scalar] = key(Array($0))
            let digits: [Unicode.Scalar] = stated.filter(\.isASCIIDigit)
            return own.difference(from: stated).insertions.count <= max(limit, 1)
                && (digits.isEmpty || digits == own.filter(\.isASCIIDigit))
        }
    }

    /// Without case, accents and single signs. Repeated signs may be a mask.
    private static func key(_ scalars: [Unicode.Scalar]) -> [Unicode.Scalar] {
        let plain: [Unicode.Scalar] = Array(
            String(String.UnicodeScalarView(scalars)).normalised(.nfkc).folded.unicodeScalars)
        return plain.enumerated().filter { index, own in
            own.isAlphanumeric || plain[..<index].last == own || plain[(index + 1)...].first == own
        }.map(\.element)
    }
}
