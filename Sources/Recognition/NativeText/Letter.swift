// From glyphs to letters: a glyph that is drawn twice counts once, accents join their letters, and blanks become gaps.

import CPoppler
import PageModel
import SystemSupport

/// A glyph with its accents, in pixels of the page.
struct Letter {
    let glyph: Int
    let shape: Int
    /// Where it begins on its baseline, and the unit vectors along that and upward.
    let origin: SIMD2<Double>
    let direction: SIMD2<Double>
    let up: SIMD2<Double>
    /// Of its em, upward and along its baseline.
    let size: Double
    let width: Double
    let advance: Double
    /// The PDF's character spacing.
    let spacing: Double
    /// Whether its line runs down the page although it stands upright.
    let isVertical: Bool
    var accents: [Unicode.Scalar] = []
    /// Replaces the text of its shape and its accents.
    var actualText: [Unicode.Scalar]?
    /// Whether the PDF draws a space before it.
    var followsSpace: Bool = false
    /// The shape of the next glyph, if that is clipped away.
    var clippedSuccessor: Int?

    var end: SIMD2<Double> { origin + advance * direction }

    /// Whether a space that is drawn just before it has moved it. Browsers draw invisible marks as spaces, and step back.
    fileprivate func isSetOff(by space: Letter) -> Bool {
        Rules.spaceWidths.contains(((origin - space.origin) * direction).sum() / width)
    }

    /// From its end to the beginning of another: along its baseline, and above that.
    func offset(to next: Letter) -> (gap: Double, rise: Double) {
        let step = next.origin - end
        return ((step * direction).sum(), (step * up).sum())
    }
}

private enum Rules {
    /// A copy lies within these shares of its advance and its size from the original, as a shadow or false bold does.
    static let copyShift: Double = 0.45
    static let copyRise: Double = 0.2
    /// In pixels: the cells in which copies are sought.
    static let cellSide: Double = 64
    /// In ems. An accent lies no further from the baseline of its letter.
    static let accentRise: Double = 0.8
    /// In ems: how far a drawn space moves the next letter.
    static let spaceWidths: ClosedRange<Double> = 0.03...1.5
    /// In ems: the usual room behind the ink of a letter, and the credible medians of a font's letters.
    static let bearing: Double = 0.04
    static let bearings: ClosedRange<Double> = -0.2...0.3
    /// In ems. Lower glyphs are punctuation, which may have any room around it.
    static let letterHeight: Double = 0.35
    /// The characters of scripts that are also set vertically, their steps in ems, and how many of them make a column.
    static let eastAsian: ClosedRange<UInt32> = 0x3000...0xD7FF
    static let stackSteps: ClosedRange<Double> = 0.8...1.3
    static let stackCount: Int = 3
    /// In ems. The glyphs of vertical script hang from the top of their em.
    static let verticalTop: Double = 0.88

    /// The combining form of each accent that is drawn as a glyph of its own.
    static let accents: [Unicode.Scalar: Unicode.Scalar] = Dictionary(
        uniqueKeysWithValues: zip(
            "`´ˆ˜¯˘˙¨˚˝ˇ¸˛ˋˊˉ".unicodeScalars,
            [
                0x300, 0x301, 0x302, 0x303, 0x304, 0x306, 0x307, 0x308, 0x30A, 0x30B, 0x30C, 0x327, 0x328, 0x300, 0x301,
                0x304,
            ]
            .compactMap { Unicode.Scalar($0) }))
}

extension PageDrawing {
    /// The letters of the glyphs that have one visibility, in the order of drawing.
    func letters(_ wanted: Visibility, _ visibility: [Visibility]) -> [Letter] {
        var letters: [Letter] = []
        var originals: [SIMD3<Int>: [Int]] = [:]
        var sources: [Int?] = []
        var space: Letter?
        let (advances, stacked) = (advances(), stackedGlyphs())
        for index in glyphs.indices {
            let shape = shapes[Int(glyphs[index].shape)]
            guard visibility[index] == wanted || shape.isBlank else {
                if let last = letters.last, last.glyph == index - 1, visibility[index] == .clipped,
                    last.shape != glyphs[index].shape
                {
                    letters[letters.count - 1].clippedSuccessor = Int(glyphs[index].shape)
                }
                continue
            }
            guard var letter = letter(index, advances, isVertical: shape.isVertical || stacked.contains(index))
            else { continue }
            // A soft hyphen after a printed one says that the hyphen belongs to the word.
            let followsHyphen = letters.last.map { $0.glyph == index - 1 && shapes[$0.shape].text == ["-"] } == true
            if shape.isBlank, !(followsHyphen && shape.text == ["\u{AD}"]) {
                // Some bitmap fonts advance by a blank glyph that begins where its letter does.
                let isSpace =
                    shape.text.contains(where: \.properties.isWhitespace) && letters.last?.origin != letter.origin
                if isSpace, space == nil { space = letter }
                continue
            }
            letter.followsSpace = space.map { letter.isSetOff(by: $0) } ?? false
            space = nil
            sources.append(original(of: letter, among: letters, &originals))
            letters.append(letter)
        }
        letters = letters.indices.filter { !repeats($0, sources, letters) }.map { letters[$0] }
        applyActualTexts(to: &letters)
        return withAccentsJoined(letters)
    }

    /// Of each shape, in ems. Where a font states no widths, or wrong ones, they are taken from the ink.
    private func advances() -> [Double] {
        let solid = shapes.filter { !$0.ink.isEmpty && !$0.isVertical && $0.bounds.height > Rules.letterHeight }
        let wrongFonts = Dictionary(grouping: solid, by: \.font).filter { _, own in
            let bearing = own.map { $0.advance - $0.bounds.right }.median
            return bearing < Rules.bearings.lowerBound
                || bearing > Rules.bearings.upperBound && own.count > Rules.stackCount
        }
        return shapes.map {
            wrongFonts[$0.font] == nil || $0.ink.isEmpty ? $0.advance : $0.bounds.right + Rules.bearing
        }
    }

    /// The East Asian glyphs of a horizontal font that are set one below the other.
    private func stackedGlyphs() -> Set<Int> {
        let isWide = shapes.map { $0.text.first.map { Rules.eastAsian.contains($0.value) } == true }
        guard isWide.contains(true) else { return [] }
        let columns = glyphs.indices.filter { isWide[Int(glyphs[$0].shape)] }.runs { upper, lower in
            let (across, down) = glyphs[upper].map.inverse.point(glyphs[lower].x, glyphs[lower].y)
            return abs(across) < Rules.copyRise && Rules.stackSteps.contains(down)
        }
        return Set(columns.filter { $0.count >= Rules.stackCount }.joined())
    }

    /// Nil for a glyph without an extent.
    private func letter(_ index: Int, _ advances: [Double], isVertical: Bool) -> Letter? {
        let glyph = glyphs[index]
        var (origin, along) = (SIMD2(glyph.x, glyph.y), SIMD2(glyph.along_x, glyph.along_y))
        var up = SIMD2(glyph.up_x, glyph.up_y)
        if isVertical {
            origin += Rules.verticalTop * up + (1 - Letter.ascent) * along
            (along, up) = (-up, along)
        }
        let width = (along * along).sum().squareRoot()
        let direction = along / width
        let normal = SIMD2(direction.y, -direction.x)
        let height = (up * normal).sum()
        guard width > 0, abs(height) > 0, (width + height + origin.sum()).isFinite else { return nil }
        return Letter(
            glyph: index, shape: Int(glyph.shape), origin: origin, direction: direction,
            up: height > 0 ? normal : -normal, size: abs(height), width: width,
            advance: advances[Int(glyph.shape)] * width, spacing: (glyph.spacing * width * 100).rounded() / 100,
            isVertical: isVertical)
    }

    /// Whether a letter is a copy to be left out. Two texts that print over each other share a letter here and there too,
    /// but not its neighbours.
    ///
    /// - Parameter sources: for each letter, the index of the one that it may be a copy of.
    private func repeats(_ index: Int, _ sources: [Int?], _ letters: [Letter]) -> Bool {
        guard let source = sources[index] else { return false }
        let hasCopyBeside = sources[index - 1] != nil || index + 1 < sources.count && sources[index + 1] != nil
        let isExact = letters[source].origin == letters[index].origin
        return hasCopyBeside || isExact || source == index - 1
    }

    /// The index of the letter that one may be a copy of. Without such a letter, it is entered in `originals`.
    private func original(of letter: Letter, among letters: [Letter], _ originals: inout [SIMD3<Int>: [Int]]) -> Int? {
        func cell(_ point: SIMD2<Double>) -> SIMD3<Int> {
            let bounded = (point / Rules.cellSide).clamped(lowerBound: .zero, upperBound: SIMD2(repeating: 1e6))
            return SIMD3(Int(bounded.x), Int(bounded.y), Int(shapes[letter.shape].text.first?.value ?? 0))
        }
        let reach = min(Rules.copyRise * letter.size, Rules.cellSide)
        let (low, high) = (cell(letter.origin - reach), cell(letter.origin + reach))
        for x in low.x...high.x {
            for y in low.y...high.y {
                for index in originals[SIMD3(x, y, low.z)] ?? [] where isCopy(letter, of: letters[index]) {
                    return index
                }
            }
        }
        originals[cell(letter.origin), default: []].append(letters.count)
        return nil
    }

    private func isCopy(_ letter: Letter, of other: Letter) -> Bool {
        let step = letter.origin - other.origin
        let (shift, rise) = (abs((step * other.direction).sum()), abs((step * other.up).sum()))
        // A doubled letter follows on the same baseline, and a shadow falls to the side and down.
        let reach = max(Rules.copyShift * other.advance, min(2 * rise, Rules.copyRise * other.size))
        let isInSameSpot = shift <= reach && rise <= Rules.copyRise * other.size
        return isInSameSpot && abs(letter.size - other.size) <= Rules.copyRise * other.size
            && shapes[letter.shape].text == shapes[other.shape].text
    }

    /// An /ActualText may be outdated or redacted, so it stands only for a word, or part of one, whose glyphs are all shown
    /// and cannot speak for themselves.
    private func applyActualTexts(to letters: inout [Letter]) {
        guard !actualTexts.isEmpty else { return }
        var drawnCounts = [Int](repeating: 0, count: actualTexts.count)
        for glyph in glyphs where glyph.actual_text >= 0 && !shapes[Int(glyph.shape)].isBlank {
            drawnCounts[Int(glyph.actual_text)] += 1
        }
        for span in letters.runs(continuing: { glyphs[$0.glyph].actual_text == glyphs[$1.glyph].actual_text }) {
            let number = Int(glyphs[span[span.startIndex].glyph].actual_text)
            guard number >= 0, drawnCounts[number] == span.count else { continue }
            let words = actualTexts[number].split { $0.properties.isWhitespace || $0.isMeaningless }
            let stated = words.joined().filter { !$0.isBlank || $0.properties.isJoinControl }
            let drawn = span.flatMap { shapes[$0.shape].text }
            let isPlain = drawn.allSatisfy { $0.isASCII && $0 != "?" } && !span.contains { shapes[$0.shape].isUnmapped }
            let isLigature = span.count == 1 && stated.count > 1 && stated.starts(with: drawn)
            // Right-to-left text draws the mirror image of a sign.
            let isSign =
                span.count == 1 && stated.count == 1 && (drawn + stated).allSatisfy(\.properties.isBidiMirrored)
            guard words.count == 1, !stated.allSatisfy(\.isBlank), !isPlain || isLigature || isSign,
                !span.dropFirst().contains(where: \.followsSpace)
            else { continue }
            let first = span.firstIndex { !isAccent($0) } ?? span.startIndex
            for index in span.indices { letters[index].actualText = index == first ? stated : [] }
        }
    }

    private func isAccent(_ letter: Letter) -> Bool {
        let text = shapes[letter.shape].text
        return text.first.map { $0.isCombining || text.count == 1 && $0.value >= 0x60 && Rules.accents[$0] != nil }
            == true
    }

    /// An accent is drawn before or after the letter on which it stands.
    private func withAccentsJoined(_ given: [Letter]) -> [Letter] {
        let areAccents = given.map(isAccent)
        guard areAccents.contains(true) else { return given }
        var (letters, isJoined) = (given, [Bool](repeating: false, count: given.count))
        var (previous, next): (Int?, Int?) = (nil, nil)
        for index in given.indices {
            guard areAccents[index] else {
                previous = index
                continue
            }
            if index == 0 || !areAccents[index - 1] { next = areAccents[index...].firstIndex(of: false) }
            let (accent, text) = (given[index], shapes[given[index].shape].text)
            let middle = box(of: glyphs[accent.glyph]).middle
            let carrier = [next, previous].compactMap(\.self).first { candidate in
                let base = given[candidate]
                let along = ((SIMD2(middle.x, middle.y) - base.origin) * base.direction).sum()
                return (0...max(base.advance, 0)).contains(along)
                    && abs(base.offset(to: accent).rise) < Rules.accentRise * base.size
            }
            guard let base = carrier ?? (text[0].isCombining && !accent.followsSpace ? previous : nil) else { continue }
            letters[base].accents += accent.actualText ?? text.map { Rules.accents[$0] ?? $0 }
            if let next, accent.followsSpace { letters[next].followsSpace = true }
            isJoined[index] = true
        }
        return letters.indices.filter { !isJoined[$0] }.map { letters[$0] }
    }

    /// The characters of a letter in logical order.
    func text(of letter: Letter) -> [Unicode.Scalar] {
        if let actualText = letter.actualText { return actualText }
        let own = shapes[letter.shape].text
        guard !letter.accents.isEmpty else { return own }
        // An accent is set on an i without its dot.
        let base = own.map { $0 == "ı" ? "i" : $0 }
        return Array(String(scalars: base + letter.accents).normalised(.nfc).unicodeScalars)
    }
}

extension Letter {
    /// In ems: the part of a word's box above its baseline. The box is one em high.
    static let ascent: Double = 0.8
}
