// The words that a page of a PDF has but does not show: an earlier OCR layer, however it is hidden, and concealed text.

import CPoppler
import ClusterModel
import PageLayout

struct UnseenText {
    /// What the page shows, apart from text, where a word lies.
    enum Ground {
        case blank
        /// Dark, painted over, or masked.
        case covered
        /// They do not fit the word: a label, a mosaic, or text beside which the layer lies.
        case marks
        /// They fit the word. On any other ground, it may have been redacted.
        case strokes
    }

    struct Word {
        var typeset: TypesetWord
        let isPainted: Bool
        var ground: Ground
        /// It lies on about as many letters as it has. Only a reading of those can show that they are other ones.
        var isOnLetters: Bool = false
        /// As `WordPicture.hasLightLetters`.
        var isOnLightLetters: Bool = false

        /// Whether it is likely to be part of an OCR layer.
        var isOfLayer: Bool { isPainted ? ground == .marks || ground == .strokes : ground != .covered }
    }

    /// Pixels on the longer side of the rendering that tells the grounds.
    private static let groundSide: Double = 2_400
    /// A word is covered if this share of it is painted over.
    private static let patchShare: Double = 0.25
    /// A layer's boxes are inexact if, of at least so many words on marks, few fit exactly and nearly all loosely.
    private static let inexactLayer: (count: Int, exact: Double, loose: Double) = (20, 0.6, 0.85)
    /// A word with less than this share of its page's usual detail is a mosaic.
    private static let mosaicDetail: Double = 0.55

    /// Without those of a layer over visible text, which would give each word twice.
    private(set) var words: [Word] = []

    /// - Parameter text: the painted words of the page, and those of a layer that is kept.
    /// - Throws: `undecodable`, `outOfMemory`.
    init(ofPage number: Int, in document: PDFDocument, beside text: ExistingText, limits: RecognitionLimits)
        throws(Failure)
    {
        var found: [(word: TypesetWord, isPainted: Bool)] = text.words.filter { $0.trust == .hidden }.map { ($0, true) }
        if !text.hasKeptWords, document.textKinds(ofPage: number).contains(.hidden) {
            let pieces: [TypesetWord] = try document.pieces(.hidden, ofPage: number, text.rendering, limits: limits)
            found += TypesetWord.assembled(pieces).map { ($0, false) }
        }
        guard !found.isEmpty else { return }
        let sheet: PageBox = text.rendering.sheet
        let scale: Double = min(Self.groundSide / max(sheet.width, sheet.height), 1)
        func renderGround() throws(Failure) -> ScanGreys {
            let region = pdf_region(
                dpi: scale * text.rendering.unitResolution, left: 0, top: 0, width: Int32(scale * sheet.width) + 1,
                height: Int32(scale * sheet.height) + 1)
            let pixels = try document.withExcerpt(ofPage: number, without: [.painted, .icon], limits: limits) {
                copy throws(Failure) in
                try copy.colours(region, ofPage: 1)
            }
            return ScanGreys(
                pixels, width: Int(region.width), words: found.map { $0.word.pageBox.mapped(.scale(scale, scale)) })
        }
        let visible: [TypesetWord] = text.words.filter { $0.trust == .sound || $0.trust == .flawed }
        let visibleBoxes: [PageBox] = visible.map(\.pageBox)
        let patches: [PageBox] = document.areas(PDF_AREA_PATCH, ofPage: number, text.rendering)
        var rendered: ScanGreys?
        var fits: [Int: WordPicture.Fit] = [:]
        for (word, isPainted) in found {
            let box: PageBox = word.pageBox
            if patches.contains(where: { $0.intersection(box).area > Self.patchShare * box.area }) {
                words.append(Word(typeset: word, isPainted: isPainted, ground: .covered))
                continue
            }
            let above: [TypesetWord] = visible.indices.filter { visibleBoxes[$0].intersection(box).area > box.area / 2 }
                .map { visible[$0] }.filter { !isPainted || $0.scalars.contains(where: \.isAlphanumeric) }
            // A watermark is much larger than the words that it crosses.
            if above.contains(where: { $0.size < 2 * word.size }) { continue }
            let greys: ScanGreys = if let rendered { rendered } else { try renderGround() }
            rendered = greys
            let picture: WordPicture? = WordPicture(of: word, in: greys, scale: scale)
            let (ground, fit) = picture?.measured() ?? (.blank, nil)
            fits[words.count] = fit
            words.append(
                Word(
                    typeset: word, isPainted: isPainted, ground: ground,
                    isOnLightLetters: fit?.isExact != true && picture?.hasLightLetters == true))
        }
        noteStrokes(fits)
    }

    /// - Parameter fits: by the index of each word that lies on marks.
    private mutating func noteStrokes(_ fits: [Int: WordPicture.Fit]) {
        let rarelyFits: Bool =
            fits.count >= Self.inexactLayer.count
            && Double(fits.values.count(where: \.isExact)) < Self.inexactLayer.exact * Double(fits.count)
        let isInexact: Bool =
            rarelyFits && Double(fits.values.count(where: \.isLoose)) >= Self.inexactLayer.loose * Double(fits.count)
        let details: [Double] = fits.values.map(\.detail).sorted()
        for (index, fit) in fits {
            let isMosaic: Bool = fit.detail < Self.mosaicDetail * details[details.count / 2]
            words[index].isOnLetters = fit.hasLetters && !isMosaic
            // In tight type, words touch each other. Names and numbers, which may have been redacted, must still fit exactly.
            let isTight: Bool =
                fit.isLoose && words[index].typeset.scalars.allSatisfy(\.properties.isLowercase)
                && [index - 1, index + 1].allSatisfy { fits[$0]?.isLoose == true }
            if isInexact ? fit.isLoose : (fit.isExact || isTight) && !isMosaic { words[index].ground = .strokes }
        }
        // A part of a label may fit one word by chance.
        let judged: [Word] = words
        for (index, word) in judged.enumerated() where word.ground == .strokes {
            let beside: [Ground] = [index - 1, index + 1].filter {
                judged.indices.contains($0) && judged[$0].typeset.phrase == word.typeset.phrase
                    && judged[$0].typeset.scalars.contains(where: \.isAlphanumeric)
            }.map { judged[$0].ground }
            if beside.contains(.marks), !beside.contains(.strokes) { words[index].ground = .marks }
        }
        for index in words.indices where words[index].ground == .strokes { words[index].isOnLetters = true }
    }
}

/// The grey levels of a page as dark ink on light paper, also of a negative or an underexposed scan.
private struct ScanGreys {
    /// A darker ground is a cover, unless the whole page has it.
    static let darkestPaper: Int = 112
    /// Paper below the first level is raised to the second, so that its shadows are no covers.
    private static let dimPaper: Int = 160
    private static let raisedPaper: Int = 200
    /// Samples along each side of the page, and of a word.
    private static let grid: (page: Int, word: Int) = (30, 8)

    private let pixels: [UInt32]
    private let width: Int
    private let sheet: PageBox
    /// By the level in the rendering.
    private var tones: [Int] = Array(0...0xFF)

    init(_ pixels: [UInt32], width: Int, words: [PageBox]) {
        (self.pixels, self.width) = (pixels, width)
        sheet = PageBox(left: 0, top: 0, right: Double(width), bottom: Double(pixels.count / width))
        let page: [Int] = samples(in: sheet, grid: Self.grid.page)
        guard 2 * page.count(where: { $0 < Self.dimPaper }) > page.count, !words.isEmpty else { return }
        let levels: [[Int]] = words.map { samples(in: $0, grid: Self.grid.word).sorted() }
        let paper: Int = levels.map { $0[$0.count / 2] }.sorted()[levels.count / 2]
        guard paper < Self.dimPaper else { return }
        // Word by word, because the paper beside a shadow is light too.
        let lightCount: Int = levels.count { $0[$0.count / 20] + $0[19 * $0.count / 20] > 2 * $0[$0.count / 2] }
        let isNegative: Bool = paper < Self.darkestPaper && 2 * lightCount > levels.count
        tones = isNegative ? tones.reversed() : tones.map { min($0 * Self.raisedPaper / max(paper, 1), 0xFF) }
    }

    /// White beside the page.
    func level(_ x: Double, _ y: Double) -> Int {
        guard x >= 0, y >= 0, x < sheet.right, y < sheet.bottom else { return 0xFF }
        let pixel: UInt32 = pixels[Int(y) * width + Int(x)]
        let (red, green, blue): (UInt32, UInt32, UInt32) = (pixel >> 24, pixel >> 16 & 0xFF, pixel >> 8 & 0xFF)
        return tones[Int(red + 2 * green + blue) / 4]
    }

    private func samples(in box: PageBox, grid: Int) -> [Int] {
        let shares: [Double] = (0..<grid).map { (Double($0) + 0.5) / Double(grid) }
        return shares.flatMap { down in shares.map { level(box.left + $0 * box.width, box.top + down * box.height) } }
    }
}

/// The grey levels in and around the box of a word, levelled and at one size.
private struct WordPicture {
    struct Fit {
        let isExact: Bool
        let isLoose: Bool
        /// Wherever they begin and end.
        let hasLetters: Bool
        /// The share of the columns with ink that differ from the next.
        let detail: Double
    }

    /// In samples.
    private struct Tolerance {
        /// The rows that the letters cross.
        var body: Range<Int> = (Rules.margin + 8)..<(Rules.margin + 24)
        /// How far beyond the box the line and the word may end.
        let reach: (across: Int, along: Int)
        /// The widest gap in a word, and the greatest usual width of a stroke.
        let gap: Int
        let stroke: Int

        static let exact: Tolerance = Tolerance(reach: (8, 14), gap: 18, stroke: 9)
        static let loose: Tolerance = Tolerance(reach: (Rules.margin, Rules.sideMargin), gap: 32, stroke: 13)
    }

    /// Lengths are in samples.
    private enum Rules {
        static let height: Int = 32
        static let margin: Int = 20
        static let sideMargin: Int = 40
        static let lengthLimit: Double = 4_000
        /// The rows at which the letters of an inexact layer may begin.
        static let bodyTops: ClosedRange<Int> = (margin + 4)...(margin + 20)
        /// Columns differ from this share of the greatest difference.
        static let edgeShare: Double = 0.05
        /// Levels by which marks differ from their ground.
        static let contrast: Int = 12
        /// Those by which light letters do.
        static let negativeContrast: Int = 60
        /// From this level, a dark ground is a shadow if the word is clearly darker still.
        static let darkestShadow: Int = 40
        /// Between the rows in which the level of the paper is sought.
        static let paperStep: Int = 5
        /// Of the box, the most that is ink.
        static let inkShare: Double = 0.55
        /// Of a row between two lines, the most that is ink.
        static let clearShare: Double = 0.12
        /// The narrowest gap beside a word, and the width of a punctuation mark.
        static let space: Int = 6
        static let sign: Int = 14
        /// The width from which solid ink is a bar, beyond that of a stroke.
        static let bar: Int = 6
        /// In the row that crosses the most.
        static let strokesPerLetter: ClosedRange<Double> = 0.8...6
        /// These have only horizontal strokes, so they resemble a mosaic.
        static let flatLetters: Set<Unicode.Scalar> = Set("一二三ーニ".unicodeScalars)
        /// A mask repeats at one of these distances, at least so often, with all but this share of its ink.
        static let mask: (periods: ClosedRange<Int>, count: Int, share: Double) = (12...40, 3, 0.05)
    }

    private let word: TypesetWord
    private var rows: [[Int]]
    /// Those of the word's box.
    private let columns: Range<Int>

    /// Nil for a box that no word can have.
    init?(of word: TypesetWord, in greys: ScanGreys, scale: Double) {
        let (box, toPixels) = (word.levelBox, word.levelToPage.then(.scale(scale, scale)))
        let step: Double = box.height / Double(Rules.height)
        guard step > 0, (1...Rules.lengthLimit).contains(box.width / step) else { return nil }
        let length = Int(box.width / step)
        self.word = word
        columns = Rules.sideMargin..<(Rules.sideMargin + length)
        rows = (-Rules.margin..<(Rules.height + Rules.margin)).map { row in
            (-Rules.sideMargin..<(length + Rules.sideMargin)).map { column in
                let (x, y) = toPixels.point(box.left + step * Double(column), box.top + step * Double(row))
                return greys.level(x, y)
            }
        }
    }

    /// Raises the columns under a shadow to the paper of the others. Unlike a bar, it also darkens the margins.
    private static func withoutShadow(_ rows: [[Int]]) -> [[Int]] {
        let papers: [Int] = stride(from: 0, to: rows.count, by: Rules.paperStep).reduce(rows[0]) {
            zip($0, rows[$1]).map(max)
        }
        guard let darkest = papers.min(), let lightest = papers.max(), 4 * darkest < 3 * lightest else { return rows }
        return rows.map { zip($0, papers).map { $1 < Rules.darkestShadow ? $0 : min($0 * lightest / $1, lightest) } }
    }

    /// Those in the word's box, the darkest first.
    private var levels: [Int] {
        var counts = [Int](repeating: 0, count: 0x100)
        for row in rows[Rules.margin..<(Rules.margin + Rules.height)] {
            for level in row[columns] { counts[level] += 1 }
        }
        return counts.indices.flatMap { repeatElement($0, count: counts[$0]) }
    }

    /// Only marks have a fit.
    func measured() -> (ground: UnseenText.Ground, fit: Fit?) {
        var even: WordPicture = self
        even.rows = Self.withoutShadow(rows)
        return even.measuredAsDarkInk()
    }

    /// Whether the box has light letters on a dark ground. They may be the word, or the label of a redaction.
    var hasLightLetters: Bool {
        let levels: [Int] = levels
        let (ground, lightest): (Int, Int) = (levels[levels.count / 3], levels[levels.count - 1 - levels.count / 100])
        guard lightest - levels[levels.count / 2] >= Rules.negativeContrast else { return false }
        var negative: WordPicture = self
        negative.rows = rows.map { $0.map { 0xFF - min(max($0 - ground, 0) * 0xFF / (lightest - ground), 0xFF) } }
        return negative.measuredAsDarkInk().fit?.hasLetters == true
    }

    private func measuredAsDarkInk() -> (ground: UnseenText.Ground, fit: Fit?) {
        let levels: [Int] = levels
        let (darkest, paper) = (levels[levels.count / 100], levels[2 * levels.count / 3])
        let isDark: Bool = paper < ScanGreys.darkestPaper
        if isDark, paper < Rules.darkestShadow || 2 * darkest > paper { return (.covered, nil) }
        guard paper - darkest >= Rules.contrast else { return (.blank, nil) }
        let threshold: Int = (darkest + paper) / 2
        guard levels[Int(Rules.inkShare * Double(levels.count))] > threshold else { return (.covered, nil) }
        let ink: [[Bool]] = rows.map { row in row.map { $0 <= threshold } }
        guard !isMask(ink) else { return (.covered, nil) }
        let strokes: [[Int]] = ink.map { Self.runs(in: $0[columns]) }
        func fits(_ tolerance: Tolerance) -> Bool {
            isLine(ink, tolerance) && fillsBox(ink, tolerance) && areLetters(strokes[tolerance.body], tolerance)
        }
        var loose: Tolerance = .loose
        let bodies: [Range<Int>] = Rules.bodyTops.map { $0..<($0 + loose.body.count) }
        loose.body = bodies.map { ($0, strokes[$0].joined().count) }.max { $0.1 < $1.1 }?.0 ?? loose.body
        let isExact: Bool = fits(.exact)
        if isDark, !isExact { return (.covered, nil) }
        return (
            .marks,
            Fit(
                isExact: isExact, isLoose: isExact || fits(loose), hasLetters: areLetters(strokes[loose.body], loose),
                detail: detail(ink, in: loose.body))
        )
    }

    private func detail(_ ink: [[Bool]], in body: Range<Int>) -> Double {
        let letters: [Unicode.Scalar] = word.scalars.filter(\.isAlphanumeric)
        guard letters.isEmpty || !letters.allSatisfy(Rules.flatLetters.contains) else { return 1 }
        let steps: [Int] = columns.filter { column in body.contains { ink[$0][column] } }.map { column in
            rows[body].reduce(0) { $0 + abs($1[column] - $1[column + 1]) }
        }
        let least: Int = Int(Rules.edgeShare * Double(steps.max() ?? 0))
        return Double(steps.count { $0 > least }) / Double(max(steps.count, 1))
    }

    /// Whether one sign is repeated, as in "XXXXX" or "#####", where the word has different ones.
    private func isMask(_ ink: [[Bool]]) -> Bool {
        guard Set(word.scalars.filter(\.isAlphanumeric)).count >= Rules.mask.count else { return false }
        let all: [UInt64] = columns.map { column in
            ink[Rules.margin..<(Rules.margin + Rules.height)].reduce(0) { $0 << 1 | ($1[column] ? 1 : 0) }
        }
        // Without the rules that run along the word, and the paper at its ends.
        let rules: UInt64 = all.reduce(.max, &)
        let bits: [UInt64] = Array(all.map { $0 & ~rules }.drop { $0 == 0 }.reversed().drop { $0 == 0 })
        let limit = Int(Rules.mask.share * Double(bits.reduce(0) { $0 + $1.nonzeroBitCount }))
        return Rules.mask.periods.contains { period in
            var misses: Int = 0
            // The period lies between two whole numbers of samples.
            return Rules.mask.count * period <= bits.count
                && (0..<(bits.count - period - 1)).allSatisfy {
                    let (own, one, other): (UInt64, UInt64, UInt64) = (
                        bits[$0], bits[$0 + period], bits[$0 + period + 1]
                    )
                    misses += ((own ^ one) & (own ^ other)).nonzeroBitCount
                    return misses <= limit
                }
        }
    }

    /// Grain and hatching continue above and below.
    private func isLine(_ ink: [[Bool]], _ tolerance: Tolerance) -> Bool {
        let far: Int = Rules.margin - tolerance.reach.across
        return [ink[far..<tolerance.body.lowerBound], ink[tolerance.body.upperBound...].dropLast(far)].allSatisfy {
            side in
            side.contains { Double($0[columns].count(where: \.self)) <= Rules.clearShare * Double(columns.count) }
        }
    }

    /// A label begins and ends elsewhere than the word under it.
    private func fillsBox(_ ink: [[Bool]], _ tolerance: Tolerance) -> Bool {
        let counts: [Int] = ink[0].indices.map { column in tolerance.body.count { ink[$0][column] } }
        let isClear: [Bool] = counts.map { $0 == 0 }
        let gap: Int = word.scalars.allSatisfy(\.isAlphanumeric) ? tolerance.gap : tolerance.gap + Rules.sign
        guard Self.runs(in: isClear[columns]).allSatisfy({ $0 <= gap }),
            Self.runs(in: counts[columns].map { $0 == tolerance.body.count }[...]).allSatisfy({
                $0 < tolerance.stroke + Rules.bar
            })
        else { return false }
        return word.scalars.contains(where: \.isEastAsian)
            || [
                (columns.lowerBound - tolerance.reach.along)..<(columns.lowerBound + Rules.sign),
                (columns.upperBound - Rules.sign)..<(columns.upperBound + tolerance.reach.along),
            ].allSatisfy { end in
                Self.runs(in: isClear[end]).contains { $0 >= Rules.space }
            }
    }

    /// A mosaic or a blur has fewer and wider marks than letters have.
    private func areLetters(_ strokes: ArraySlice<[Int]>, _ tolerance: Tolerance) -> Bool {
        let letterCount: Int = word.scalars.count {
            $0.isAlphanumeric && $0.properties.generalCategory != .nonspacingMark && !Rules.flatLetters.contains($0)
        }
        guard letterCount > 0 else { return true }
        let widths: [Int] = strokes.joined().sorted()
        let most = Double(strokes.map(\.count).max() ?? 0)
        // Signs may add strokes, but need not.
        return most >= Rules.strokesPerLetter.lowerBound * Double(letterCount)
            && most <= Rules.strokesPerLetter.upperBound * Double(word.glyphs.count)
            && widths[widths.count / 2] <= tolerance.stroke && 2 * strokes.count(where: \.isEmpty) <= strokes.count
    }

    private static func runs(in values: ArraySlice<Bool>) -> [Int] { values.split(separator: false).map(\.count) }
}
