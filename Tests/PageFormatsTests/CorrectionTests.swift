import ClusterModel
import PageFormats
import PageModel
import TestHarness
import Testing

/// A result of one page, and the corrections that people have made of it.
private struct Edited {
    var result: JobResult
    var random = SeededGenerator(seed: 1)
    var seconds: Int64 = 0

    init(_ page: Page, geometry: PageGeometry? = nil, hasModel: Bool = true) {
        var stored = StoredPage(page, geometry: geometry)
        var own = PageResult(
            text: page.text, confidence: 70, wordCount: page.words.count, width: page.width, height: page.height,
            dpi: 300, rotationDegrees: 0, isBlank: page.words.isEmpty)
        if hasModel { own.model = stored.encode(text: page.text) ?? [] }
        result = JobResult(
            pages: [own], sourceSHA256: Array(repeating: 1, count: 32), engine: "", models: "", profileDigest: "",
            node: NodeID(Bits128(high: 0, low: 0)), milliseconds: 0)
    }

    init(_ text: String, hasModel: Bool = true) { self.init(SamplePages.typed(text), hasModel: hasModel) }

    var page: EditablePage { result.editablePages(firstPage: 1)[0] }
    var text: String { result.text }

    mutating func apply(_ edits: [EditablePage.Edit]) throws {
        seconds += 1
        take(Corrections(try page.corrections(for: edits, seconds: seconds, using: &random)))
    }

    mutating func edit(to text: String) throws { try apply(EditedPage(page, text: text).edits) }

    mutating func take(_ corrections: Corrections) { result.show(result.corrections.union(corrections), firstPage: 1) }
}

@Suite(.computes)
struct CorrectionTests {
    private static let letter = "Dear Mr Nowac\nthe ship has left\nthe harbour today\n"

    @Test(arguments: [true, false])
    func `any edited text becomes the text of the page, and can be undone`(hasModel: Bool) throws {
        var random = SeededGenerator(seed: 2)
        let vocabulary = ["a", "the", "ship", "ships", "Nowak", "1871", "harbour", "left", "of"]
        func line() -> [String] { (0...random.next() % 5).map { _ in vocabulary[Int(random.next() % 9)] } }
        for _ in 0..<100 {
            var lines = (0..<random.next() % 6).map { _ in line() }
            var edited = Edited(lines.map { $0.joined(separator: " ") + "\n" }.joined(), hasModel: hasModel)
            let before = edited.result.pages[0]
            for _ in 0...random.next() % 3 {
                let at = Int(random.next() % UInt64(lines.count + 1))
                switch at == lines.count ? 0 : random.next() % 4 {
                case 0: lines.insert(line(), at: at)
                case 1: lines.remove(at: at)
                case 2: lines[at] = line()
                default: lines[at].insert("new", at: 1)
                }
            }
            let wanted = lines.map { $0.joined(separator: " ") + "\n" }.joined()
            try edited.edit(to: wanted)
            #expect(EditedPage.words(in: edited.text) == EditedPage.words(in: wanted), "\(before.text) → \(wanted)")
            try edited.apply(edited.page.lines.indices.map { .set(line: $0, text: nil) })
            #expect(edited.text == before.text && edited.result.pages[0].model == before.model)
        }
    }

    @Test func `words keep their boxes, also if the text was reflowed`() throws {
        var edited = Edited(Self.letter)
        let boxes = edited.result.pages[0].content.words.map(\.box)
        try edited.edit(to: "Dear Mr Nowak the ship has left the harbour today")
        #expect(edited.text == Self.letter.replacing("Nowac", with: "Nowak"))
        #expect(edited.result.pages[0].content.words.map(\.box) == boxes)
        #expect(edited.result.pages[0].content.lines.map { $0.words[0].source == .correction } == [true, false, false])
    }

    @Test func `concurrent edits of different lines both win, and of one line both are kept`() throws {
        var (one, other) = (Edited(Self.letter), Edited(Self.letter))
        (other.random, other.seconds) = (SeededGenerator(seed: 9), 5)
        try one.apply([.set(line: 0, text: "Dear Mr Nowak"), .set(line: 1, text: "the boat has left")])
        try other.apply([.set(line: 0, text: "Dear Mr Novak"), .set(line: 2, text: "the port today")])
        let (first, second) = (one.result.corrections, other.result.corrections)
        one.take(second)
        other.take(first)
        #expect(one.result == other.result && one.text == "Dear Mr Novak\nthe boat has left\nthe port today\n")
        #expect(one.page.lines[0].unapplied == ["Dear Mr Nowak"] && one.result.pages[0].estimate?.cause == .correction)
        try one.apply([.set(line: 0, text: "Dear Mr Nowak")])
        #expect(one.page.lines[0].unapplied.isEmpty && one.page.lines[0].earlier.count == 2)
    }

    @Test func `a correction finds its words in a reading that is rotated and has other lines`() throws {
        var first = Edited("Nowac Jan 1871\nSikora Ana 1873\n")
        try first.edit(to: "Nowak Jan 1871\nSikora Ana 1873\n")
        var page = SamplePages.typed("Nowaz Jan 1871\nSikora Ann 1873\n")
        page.regions[0].paragraphs[0].lines = page.lines.flatMap { line in
            line.words.map { Line(words: [$0], level: $0.box) }
        }
        let change = PageMap.rotation(degrees: 1).then(.scale(2, 2))
        page.move { change.point($0) }
        var geometry = PageGeometry(width: 800, height: 1_200)
        geometry.file.follow(change)
        var second = Edited(page, geometry: geometry)
        second.random = first.random
        second.take(first.result.corrections)
        #expect(second.text == "Nowak\nJan\n1871\nSikora\nAnn\n1873\n")
        try second.apply([.set(line: 2, text: "1870")])
        #expect(second.text == "Nowak\nJan\n1870\nSikora\nAnn\n1873\n")
    }

    @Test func `a typed line replaces the one that a later reading finds there`() throws {
        var page = SamplePages.typed(Self.letter)
        page.regions[0].paragraphs[0].lines.remove(at: 1)
        var (first, second) = (Edited(page), Edited(Self.letter))
        let wanted = Self.letter.replacing("ship", with: "ferry")
        try first.edit(to: wanted)
        second.take(first.result.corrections)
        #expect(first.text == wanted && second.text == wanted)
    }

    @Test func `a typed line follows the line above it in the text, although another stands beside that`() throws {
        var page = SamplePages.typed("Name\nSigned\n")
        let box = PageBox(left: 300, top: 4, right: 400, bottom: 24)
        page.regions[0].paragraphs[0].lines.insert(
            Line(words: [Word(text: "Date", box: box, source: .tesseract)], level: box), at: 1)
        page.tidy()
        var edited = Edited(page)
        try edited.edit(to: "Name\nNowak\nJan\nDate\nSigned\n")
        #expect(edited.text == "Name\nNowak\nJan\nDate\nSigned\n")
    }

    @Test(arguments: [60, 18])
    func `edited rows stay in the cells of their table`(pitch: Int) throws {
        var page = Page(text: "Nowak\tJan\t1871\nSikora\t\t1873\nWilk\t1875\t\n", source: .tesseract)
        (page.width, page.height) = (800, 1_200)
        for (index, own) in page.regions[0].paragraphs.enumerated() {
            let (left, top) = (Double(200 * (own.cell?.column ?? 0)), Double(100 + pitch * (own.cell?.row ?? 0)))
            let box = PageBox(left: left, top: top, right: left + 90, bottom: top + 20)
            page.regions[0].paragraphs[index].lines = own.lines.map {
                Line(words: $0.words.spread(over: box), level: box)
            }
        }
        page.tidy()
        var edited = Edited(page)
        let wanted = "Births\n\nNowak\tJan\t1871\nMazur\tEwa\t1872\nSikora\tAnna\t1873\nWilk\t\t1875\n"
        try edited.edit(to: wanted)
        #expect(edited.text == wanted)
    }

    @Test func `a corrected page leaves the review, but competes with a second pass as it was read`() throws {
        var edited = Edited(Self.letter)
        var second = edited.result
        second.pages[0].confidence = 80
        try edited.apply(edited.page.lines.enumerated().map { .set(line: $0, text: $1.text) })
        #expect(edited.result.pageIndices(below: .review).isEmpty && second.pageIndices(below: .review) == [0])
        #expect(second.isBetter(than: edited.result))
    }
}
