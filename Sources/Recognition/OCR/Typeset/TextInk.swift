// What the text of a PDF's page leaves in its rendering.

import CPageText
import CTesseract
import ClusterModel
import PageLayout

/// The difference between the renderings of a page with its text and without.
final class TextInk {
    private let handle: OpaquePointer
    /// The rendering without text.
    private let bare: DecodedPage

    /// Shares of a word's height by which its ink may lie outside its box: along its line, and across.
    private static let overhang: (along: Double, across: Double) = (0.06, 0.25)
    /// In those heights: the distances from a word between which a glyph is sought, what other lines may overlap of its box,
    /// and the margins around the middle of its line.
    private static let probe: (steps: [Double], inset: Double, depth: Double) = ([0.09, 0.2, 0.32, 0.44], 0.25, 0.4)
    /// Tight lines have so many words, unlike the terms of a formula, and overlap by less than this share of their height.
    private static let tight: (words: Int, overlap: Double) = (3, 0.3)
    /// Of a mark, the share that lies in the box of the glyph which draws it.
    private static let ownShare: Double = 0.7
    /// Grey levels. The edge of a neighbouring letter has fewer.
    private static let strokeContrast: Int = 96
    /// More marks are a picture, in which anything may be text.
    private static let markLimit: Int = 2_000
    private static var noMemory: Failure { Failure(.outOfMemory, "no memory to compare the renderings of the page") }

    /// - Throws: `outOfMemory`.
    init(_ page: borrowing DecodedPage, withoutText other: consuming DecodedPage) throws(Failure) {
        guard let first = page.image, let second = other.image, let handle = ocr_text_ink_create(first, second) else {
            throw Self.noMemory
        }
        self.handle = handle
        bare = other
    }

    deinit { ocr_text_ink_free(handle) }

    /// The grey levels by which the text in a box differs from its ground. The count may stop at `enough`.
    func contrast(in box: PageBox, upTo enough: Int) -> Int {
        Int(ocr_text_ink_contrast(handle, ocr_box(box), Int32(enough)))
    }

    /// Whether the text in a box has any ink that is wider than a pixel both ways.
    func hasStroke(in box: PageBox) -> Bool { ocr_text_ink_has_stroke(handle, ocr_box(box)) }

    /// Whether the text fills a box with one shade.
    func isSolid(_ box: PageBox) -> Bool { ocr_text_ink_is_solid(handle, ocr_box(box)) }

    /// Whether the page has other marks in a box, such as the letters of a scan.
    func isOverMarks(_ box: PageBox) -> Bool { ocr_text_ink_is_over_marks(handle, ocr_box(box)) }

    /// Recognises samples of the text alone, whatever its colour and its ground.
    ///
    /// - Throws: as `Engine.read`.
    func read(
        _ samples: [FontCheck.Sample], of words: [TypesetWord], with engine: Engine, isRaw: Bool,
        deadline: ProcessorClock.Instant
    ) throws(Failure) -> [FontCheck.Reading] {
        var own: [ocr_sample] = samples.map {
            let word: TypesetWord = words[$0.word]
            let boxes: [PageBox] = word.glyphs[$0.glyphs].map { $0.box.levelled(quarterTurns: word.quarterTurns) }
            let (box, toPage) = (boxes.reduce(boxes[0]) { $0.union($1) }, word.levelToPage)
            var sample = ocr_sample()
            (sample.x, sample.y) = toPage.point(box.left, box.top)
            (sample.along_x, sample.along_y) = (toPage.a, toPage.b)
            (sample.length, sample.height, sample.size) = (max(box.width, 1), max(box.height, 1), max(word.size, 1))
            return sample
        }
        try engine.readSample(deadline: deadline) { ocr_text_ink_read(handle, $0, &own, own.count, isRaw, $1) }
        return own.map { sample in
            let text: String = withUnsafeBytes(of: sample.text) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            return FontCheck.Reading(text: text, confidence: sample.confidence, isKnown: sample.is_known)
        }
    }

    /// The marks that are not drawn as text, but may be text (nil where there are very many), and the dots, dashes and bullets.
    /// `all` adds the rules, frames and fills to both, and is nil likewise.
    func otherMarks() -> (marks: [PageBox]?, smallMarks: [PageBox], all: [PageBox]?) {
        var (smallMarks, smallCount): ([ocr_box], Int) = (Array(repeating: ocr_box(), count: Self.markLimit), 0)
        var (shapes, shapeCount): ([ocr_box], Int) = (smallMarks, 0)
        let found: [PageBox]? = marks {
            ocr_text_ink_other_marks(handle, $0, $1, &smallMarks, &smallCount, &shapes, &shapeCount)
        }
        let small: [PageBox] = smallMarks.prefix(smallCount).map(PageBox.init)
        let all: [PageBox]? = found.map { $0 + small + shapes.prefix(shapeCount).map(PageBox.init) }
        return (found, small, shapeCount < Self.markLimit ? all : nil)
    }

    /// The glyphs that belong to none of these words, because they have no character; nil where there are very many.
    func glyphs(outside words: [TypesetWord]) -> [PageBox]? {
        guard let found = glyphs(outside: words.map { Self.claim(of: $0.levelBox, in: $0) }) else { return nil }
        return glyphsBetweenTightLines(of: words).reduce(into: found) { all, glyph in
            if !all.contains(where: { $0.intersection(glyph).area > 0 }) { all.append(glyph) }
        }
    }

    /// Tightly set lines claim each other's glyphs, and touch them. So this seeks ink beside each word, at half its height.
    private func glyphsBetweenTightLines(of words: [TypesetWord]) -> [PageBox] {
        let boxes: [PageBox] = words.map(\.levelBox)
        let straight: [Int] = words.indices.filter { words[$0].slant == nil }
        let lines: [[Int]] = straight.runs {
            words[$1].quarterTurns == words[$0[0]].quarterTurns && abs(boxes[$1].bottom - boxes[$0[0]].bottom) < 1
        }
        let extents: [PageBox] = lines.map { $0.reduce(boxes[$0[0]]) { $0.union(boxes[$1]) } }
        let claims: [PageBox] = words.map { PageBox(Self.claim(of: $0.levelBox, in: $0)) }
        func areTight(_ one: Int, _ other: Int) -> Bool {
            guard lines.indices.contains(other), min(lines[one].count, lines[other].count) >= Self.tight.words else {
                return false
            }
            let shared: PageBox = extents[one].intersection(extents[other])
            let pitch: Double = abs(extents[one].middle.y - extents[other].middle.y)
            // Some fonts have boxes that overlap at any usual pitch.
            return shared.area > 0 && pitch <= words[lines[one][0]].size + 1
                && shared.height < Self.tight.overlap * min(extents[one].height, extents[other].height)
        }
        return lines.indices.flatMap { line -> [PageBox] in
            let near: [Int] = [line - 1, line + 1].filter { areTight(line, $0) }
            guard !near.isEmpty else { return [] }
            let excused: Set<Int> = Set(near.flatMap { lines[$0] })
            let others: [PageBox] = words.indices.filter { !excused.contains($0) }.map { claims[$0] }
            return lines[line].flatMap { glyphs(beside: words[$0], outside: others) }
        }
    }

    private func glyphs(beside word: TypesetWord, outside claims: [PageBox]) -> [PageBox] {
        let (box, height): (PageBox, Double) = (word.levelBox, word.levelBox.height)
        return [(box.left, -height), (box.right, height)].compactMap { end, unit -> PageBox? in
            func strip(_ near: Double, _ far: Double, inset: Double) -> PageBox {
                let (one, other): (Double, Double) = (end + near * unit, end + far * unit)
                return PageBox(left: min(one, other), top: box.top, right: max(one, other), bottom: box.bottom)
                    .grown(0, -inset * height)
            }
            let reach: Double? = zip(Self.probe.steps, Self.probe.steps.dropFirst()).first { near, far in
                var middle: PageBox = strip(near, far, inset: Self.probe.depth)
                // A decimal separator stands on the baseline.
                if unit > 0, word.scalars.last?.properties.numericType == .decimal {
                    middle.bottom = box.typesetBaseline
                }
                middle = middle.mapped(word.levelToPage)
                return contrast(in: middle, upTo: Self.strokeContrast) >= Self.strokeContrast
                    && !claims.contains { $0.intersection(middle).area > 0 }
            }?.1
            return reach.map { strip(0, $0 + Self.probe.inset, inset: Self.probe.inset).mapped(word.levelToPage) }
        }
    }

    /// Corrects the glyphs that have ink although their characters are invisible.
    func revealDrawnBlanks(in words: inout [TypesetWord]) {
        let blanks: [[Int]] = words.map(\.blanks)
        guard !blanks.joined().isEmpty else { return }
        let claims: [ocr_box] = zip(words, blanks).flatMap { word, blanks in
            word.glyphs.indices.split(whereSeparator: blanks.contains).map { part in
                let box: PageBox = word.glyphs[part].reduce(word.glyphs[part.lowerBound].box) { $0.union($1.box) }
                return Self.claim(of: box.levelled(quarterTurns: word.quarterTurns), in: word)
            }
        }
        let marks: [PageBox] = glyphs(outside: claims) ?? []
        for (index, word) in words.enumerated() {
            for blank in blanks[index] {
                let box: PageBox = word.glyphs[blank].box.levelled(quarterTurns: word.quarterTurns)
                let own: [PageBox] = marks.map { $0.mapped(word.levelToPage.inverse) }.filter {
                    $0.intersection(box).area > Self.ownShare * $0.area
                }
                let middle: PageBox = box.grown(-box.width / 3, -box.height / 4).mapped(word.levelToPage)
                // Ink that touches a neighbour is no mark of its own.
                guard !own.isEmpty || contrast(in: middle, upTo: Self.strokeContrast) >= Self.strokeContrast else {
                    continue
                }
                words[index].reveal(blank: blank, marks: own)
            }
        }
    }

    /// Where the glyphs in a level box of a word may have ink.
    private static func claim(of box: PageBox, in word: TypesetWord) -> ocr_box {
        ocr_box(box.grown(overhang.along * box.height, overhang.across * box.height).mapped(word.levelToPage))
    }

    private func glyphs(outside claims: [ocr_box]) -> [PageBox]? {
        marks { ocr_text_ink_unclaimed(handle, claims, claims.count, $0, $1) }
    }

    private func marks(_ find: (UnsafeMutablePointer<ocr_box>, Int) -> Int) -> [PageBox]? {
        var marks = [ocr_box](repeating: ocr_box(), count: Self.markLimit)
        let count: Int = find(&marks, Self.markLimit)
        return count < marks.count ? marks.prefix(count).map(PageBox.init) : nil
    }

    /// A part of the rendering without text.
    ///
    /// - Parameter area: within the page. It is rounded to the pixels that are copied.
    /// - Throws: `outOfMemory`.
    func withoutText(in area: inout PageBox) throws(Failure) -> DecodedPage {
        try bare.part(in: &area)
    }

    /// The pixels of the rendering without text, column by column.
    func greysWithoutText(in area: PageBox) -> [[UInt8]] { bare.greys(in: area) }

    /// Takes a word off the rendering with text, and leaves what is under it.
    func erase(_ word: TypesetWord, from page: borrowing DecodedPage) {
        guard let image = page.image else { return }
        let margin: Double = Self.overhang.along * word.size
        ocr_text_ink_erase(handle, image, ocr_box(word.pageBox.grown(margin, margin)))
    }
}

extension ocr_box {
    /// Rounded, and bounded: a PDF may place its text anywhere.
    init(_ box: PageBox) {
        func pixel(_ value: Double) -> Int32 { Int32(min(max(value.rounded(), -1e6), 1e6)) }
        self.init(left: pixel(box.left), top: pixel(box.top), right: pixel(box.right), bottom: pixel(box.bottom))
    }
}

extension PageBox {
    init(_ box: ocr_box) {
        self.init(left: Double(box.left), top: Double(box.top), right: Double(box.right), bottom: Double(box.bottom))
    }
}
