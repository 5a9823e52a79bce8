// The stored form of a page: about seven bytes for a word (docs/internals/workers.md#the-page-model).
//
// It takes its words from the page's text, which is stored beside it, and codes each box by its distance from the one before.
// Whoever changes what is coded raises `version`, and keeps decoding the earlier ones.

import PageModel

extension StoredPage {
    /// Rounds the page to whole pixels, so that it equals what the bytes decode to, and returns them. Nil for a page beyond
    /// the limits of the coding.
    ///
    /// - Parameter text: any text, which decoding must be given too. Words that it has in their order take one bit.
    package mutating func encode(text: String) -> [UInt8]? {
        var coder = PageCoder(nil, text: text)
        guard (try? coder.code(&self)) != nil else { return nil }
        return coder.bits.bytes
    }

    /// Nil for anything that `encode` has not written with this text.
    package init?(decoding bytes: [UInt8], text: String) {
        var coder = PageCoder(bytes, text: text)
        self.init(Page(number: 0, width: 0, height: 0, resolution: 0))
        guard (try? coder.code(&self)) != nil, coder.bits.isAtEnd else { return nil }
    }
}

private struct PageCoder {
    /// Version 1 lacks the alternatives of words, and the source `handwriting`. Version 2 lacks the terms of use.
    private static let version: UInt64 = 3
    private static let nameByteLimit: Int = 1 << 10
    /// A longer word is spelt out.
    private static let wordByteLimit: Int = 128
    private static let spaceLimit: Int = 255
    private static let noBox = PageBox(around: [])
    private static let noWord = Word(text: "", box: noBox, source: .tesseract)
    private static let noLine = Line(
        words: [], box: noBox, start: PagePoint(x: 0, y: 0), end: PagePoint(x: 0, y: 0), height: 0)

    private(set) var bits: BitCoder
    private var version: UInt64 = Self.version
    /// What is left of the page's text.
    private var text: ArraySlice<UInt8>
    /// What was coded last, which predicts what comes next.
    private var word: Word = noWord
    private var line: Line = noLine
    private var language: String?
    /// The bytes and the pixels of all words so far, and the last gap between two.
    private var widths: (bytes: Double, pixels: Double, gap: Double) = (1, 0, 0)

    init(_ bytes: [UInt8]?, text: String) { (bits, self.text) = (BitCoder(decoding: bytes), Array(text.utf8)[...]) }

    mutating func code(_ stored: inout StoredPage) throws(CodingFailure) {
        version = try bits.bits(Self.version, count: 8)
        guard (1...Self.version).contains(version),
            try bits.number(text.count, order: 10) == text.count
        else { throw CodingFailure() }
        try code(&stored.page)
        let size: (width: Int, height: Int) = (stored.page.width, stored.page.height)
        var usual = PageGeometry(width: size.width, height: size.height)
        try code(&stored.geometry.file, expected: usual.file)
        try code(&stored.geometry.output, expected: usual.output)
        usual = PageGeometry(width: stored.geometry.file.width, height: stored.geometry.file.height)
        try code(&stored.geometry.shown, expected: usual.shown)
        stored.geometry.rotationDegrees = 90 * (try bits.number(stored.geometry.rotationDegrees / 90, limit: 3))
        try code(&stored.layer)
        if version >= 3 { try bits.text(&stored.terms) }
    }

    private mutating func code(_ layer: inout PageLayer) throws(CodingFailure) {
        try bits.exact(&layer.width)
        try bits.exact(&layer.height)
        try bits.exact(&layer.skewDegrees)
        layer.quarterTurns = try bits.number(layer.quarterTurns & 3, limit: 3)
        layer.replacesHiddenText = try bits.flag(layer.replacesHiddenText)
        layer.isRepaired = try bits.flag(layer.isRepaired)
        layer.isArchival = try bits.flag(layer.isArchival)
    }

    private mutating func code(_ placement: inout PagePlacement, expected: PagePlacement) throws(CodingFailure) {
        if try bits.flag(placement == expected) { return placement = expected }
        placement.width = try bits.number(placement.width, order: 11)
        placement.height = try bits.number(placement.height, order: 11)
        try code(&placement.left, expected: .identity)
        try code(&placement.right, expected: placement.left)
        try code(&placement.side, expected: .identity)
        try bits.exact(&placement.leftDegrees)
        try bits.exact(&placement.rightDegrees, expected: placement.leftDegrees)
    }

    private mutating func code(_ map: inout PageMap, expected: PageMap) throws(CodingFailure) {
        for factor in [\PageMap.a, \.b, \.c, \.d, \.x, \.y] {
            try bits.exact(&map[keyPath: factor], expected: expected[keyPath: factor])
        }
    }

    private mutating func code(_ page: inout Page) throws(CodingFailure) {
        page.number = try bits.number(page.number)
        page.width = try bits.number(page.width, order: 11)
        page.height = try bits.number(page.height, order: 11)
        page.resolution = try bits.number(page.resolution, order: 8)
        page.isVerbatim = try bits.flag(page.isVerbatim)
        page.endsWithBlankLine = try bits.flag(page.endsWithBlankLine)
        // By name, so that the warnings of a later release are passed over.
        var names: [String] = page.warnings.map(\.rawValue)
        for index in try bits.indices(of: &names, empty: "") { try bits.text(&names[index]) }
        page.warnings = names.compactMap(PageWarning.init)
        for index in try bits.indices(of: &page.regions, empty: Region(box: Self.noBox)) {
            try code(&page.regions[index])
        }
    }

    private mutating func code(_ region: inout Region) throws(CodingFailure) {
        try bits.choice(&region.kind)
        try bits.choice(&region.role)
        region.pageColumn = try bits.optional(region.pageColumn)
        region.columnCount = try bits.number(region.columnCount)
        try code(&region.paragraphs)
        try code(&region.placeholders)
        let boxes: [PageBox] = (region.paragraphs + region.placeholders).map(\.box)
        try code(&region.box, expected: PageBox(around: boxes))
        guard region.kind == .table else { return }
        // Writers list the empty cells too.
        let cells: [Paragraph.Cell?] = region.paragraphs.map(\.cell)
        let rowCount: Int = 1 + zip(cells, cells.dropFirst()).count { $1 == nil || $0?.row != $1?.row }
        try bits.charge(rowCount * cells.reduce(region.columnCount) { max($0, ($1?.column ?? 0) + 1) })
    }

    private mutating func code(_ paragraphs: inout [Paragraph]) throws(CodingFailure) {
        for index in try bits.indices(of: &paragraphs, empty: Paragraph(lines: [])) { try code(&paragraphs[index]) }
    }

    private mutating func code(_ paragraph: inout Paragraph) throws(CodingFailure) {
        if try !bits.flag(paragraph.language == language) { language = try name(paragraph.language) }
        paragraph.language = language
        if let row = try bits.optional(paragraph.cell?.row) {
            paragraph.cell = Paragraph.Cell(row: row, column: try bits.number(paragraph.cell?.column ?? 0))
        }
        if try bits.flag(paragraph.isStatedRightToLeft != nil) {
            paragraph.isStatedRightToLeft = try bits.flag(paragraph.isStatedRightToLeft == true)
        }
        for index in try bits.indices(of: &paragraph.lines, empty: Self.noLine, order: 1) {
            try code(&paragraph.lines[index])
        }
        guard try bits.flag(paragraph.statedBox != nil) else { return }
        var box: PageBox = paragraph.statedBox ?? Self.noBox
        try code(&box, expected: PageBox(around: paragraph.lines.map(\.box)))
        paragraph.statedBox = box
    }

    private mutating func code(_ own: inout Line) throws(CodingFailure) {
        try bits.pixels(&own.box.left, near: line.box.left, order: 3)
        try bits.pixels(&own.box.top, near: line.box.bottom, order: 5)
        try bits.pixels(&own.box.right, near: line.box.right, order: 5)
        try bits.pixels(&own.box.bottom, near: own.box.top + line.box.height, order: 3)
        try bits.pixels(&own.start.x, near: own.box.left, order: 0)
        try bits.pixels(&own.start.y, near: own.box.bottom, order: 4)
        try bits.pixels(&own.end.x, near: own.box.right, order: 0)
        try bits.pixels(&own.end.y, near: own.start.y, order: 2)
        if try bits.flag([own.height, own.descent, own.ascent].map(\.bitPattern) == lastHeights) {
            (own.height, own.descent, own.ascent) = (line.height, line.descent, line.ascent)
        } else {
            try bits.length(&own.height)
            try bits.length(&own.descent)
            try bits.length(&own.ascent)
        }
        own.quarterTurns = try bits.number(own.quarterTurns & 3, limit: 3)
        own.isVerticalScript = try bits.flag(own.isVerticalScript)
        own.indent = try bits.number(min(own.indent, Self.spaceLimit), limit: Self.spaceLimit)
        line = own
        line.words = []
        for index in try bits.indices(of: &own.words, empty: Self.noWord, order: 3) {
            try code(&own.words[index], isFirst: index == 0)
        }
    }

    private var lastHeights: [UInt64] { [line.height, line.descent, line.ascent].map(\.bitPattern) }

    private mutating func code(_ own: inout Word, isFirst: Bool) throws(CodingFailure) {
        try codeText(&own.text)
        let byteCount = Double(own.text.utf8.count)
        let width: Double = min(abs(byteCount * widths.pixels / widths.bytes), abs(line.box.width)).rounded()
        try bits.pixels(&own.box.left, near: isFirst ? line.box.left : word.box.right + widths.gap, order: 3)
        try bits.pixels(&own.box.right, near: own.box.left + width, order: 5)
        try bits.pixels(&own.box.top, near: isFirst ? line.box.top : word.box.top, order: 2)
        try bits.pixels(&own.box.bottom, near: isFirst ? line.box.bottom : word.box.bottom, order: 2)
        let gap: Double = isFirst ? widths.gap : own.box.left - word.box.right
        widths = (widths.bytes + byteCount, widths.pixels + own.box.width, gap)
        word.box = own.box
        if try !bits.flag(own.confidence == word.confidence) {
            try bits.confidence(&own.confidence)
            word.confidence = own.confidence
        }
        // All else seldom changes from one word to the next.
        let ownText: String = own.text
        own.text = ""
        if try !bits.flag(own == word) {
            try codeAttributes(&own)
            word = own
        }
        (own, word.details, word.alternatives) = (word, [], [])
        own.text = ownText
    }

    private mutating func codeText(_ own: inout String) throws(CodingFailure) {
        text = text.drop { $0 <= 0x20 }
        let next: ArraySlice<UInt8> = text.prefix(Self.wordByteLimit).prefix { $0 > 0x20 }
        if try bits.flag(own.utf8.elementsEqual(next)) {
            own = String(decoding: next, as: UTF8.self)
        } else {
            try bits.text(&own)
        }
        if text.starts(with: own.utf8) { text = text.dropFirst(own.utf8.count) }
    }

    private mutating func codeAttributes(_ own: inout Word) throws(CodingFailure) {
        (own.confidence, own.isInPDF) = (word.confidence, try bits.flag(own.isInPDF))
        own.isLeftToRight = try bits.flag(own.isLeftToRight)
        own.isRightToLeft = try bits.flag(own.isRightToLeft)
        own.spacesBefore = try bits.number(min(own.spacesBefore, Self.spaceLimit), order: 1, limit: Self.spaceLimit)
        own.language = try name(own.language)
        own.pointSize = try bits.optional(own.pointSize)
        own.source = try bits.flag(own.source == word.source) ? word.source : source(own.source)
        let empty = Word.Detail(kind: .choice, text: "", box: Self.noBox, confidence: 0)
        for index in try bits.indices(of: &own.details, empty: empty) {
            try bits.choice(&own.details[index].kind)
            try bits.text(&own.details[index].text)
            try bits.confidence(&own.details[index].confidence)
            try code(&own.details[index].box, expected: own.details[index].kind == .character ? own.box : Self.noBox)
        }
        guard version > 1 else { return }
        for index in try bits.indices(of: &own.alternatives, empty: Word.Alternative(text: "", confidence: 0)) {
            try bits.text(&own.alternatives[index].text)
            try bits.confidence(&own.alternatives[index].confidence)
        }
    }

    private mutating func source(_ own: Word.Source) throws(CodingFailure) -> Word.Source {
        let known: [Word.Source] =
            [.tesseract, .lineModel, .nativeText, .ocrLayer] + (version > 1 ? [.handwriting] : [])
        let index: Int = try bits.number(known.firstIndex(of: own) ?? known.count, limit: known.count)
        guard index == known.count else { return known[index] }
        let engine: String? = if case .fallback(let engine) = own { engine } else { nil }
        return try name(engine).map(Word.Source.fallback) ?? .correction
    }

    private mutating func code(_ box: inout PageBox, expected: PageBox) throws(CodingFailure) {
        if try bits.flag(box == expected) { return box = expected }
        try bits.pixels(&box.left, near: expected.left, order: 3)
        try bits.pixels(&box.top, near: expected.top, order: 3)
        try bits.pixels(&box.right, near: expected.right, order: 3)
        try bits.pixels(&box.bottom, near: expected.bottom, order: 3)
    }

    private mutating func name(_ given: String?) throws(CodingFailure) -> String? {
        guard try bits.flag(given != nil) else { return nil }
        var name: String = given ?? ""
        try bits.text(&name, byteLimit: Self.nameByteLimit)
        return name
    }
}
