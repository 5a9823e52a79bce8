// An OCR layer or a PDF's visible text, merged with a reading of its pixels.

import NativeText
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct MergeTests {
    private static let sentence = "the harbour trustees met again before the herring season began"

    /// Words at fixed positions. "word:40" has that confidence, and "_" is a gap.
    private func line(_ text: String, _ source: Word.Source = .tesseract, y: Double = 100) -> Line {
        let words = text.split(separator: " ").enumerated().filter { $1 != "_" }.map { index, entry in
            let (parts, left) = (entry.split(separator: ":"), 100 * Double(index))
            return Word(
                text: String(parts[0]), box: PageBox(left: left, top: y - 32, right: left + 80, bottom: y + 8),
                confidence: parts.dropFirst().first.flatMap { Float($0) } ?? 96, source: source)
        }
        let box = PageBox(around: words.map(\.box))
        return Line(
            words: words, box: box, start: PagePoint(x: box.left, y: y), end: PagePoint(x: box.right, y: y), height: 40)
    }

    private func page(_ lines: Line...) -> Page {
        let region = Region(box: Canvas.sheet, paragraphs: [Paragraph(lines: lines)])
        return Page(number: 1, width: 2000, height: 1000, resolution: 300, regions: [region])
    }

    private func merged(_ read: String, _ layer: String, isShown: Bool = true) -> (end: String, LayerMerge.Counts) {
        let merge = LayerMerge(
            reading: page(line("\(Self.sentence) \(read)")), layer: [line("\(Self.sentence) \(layer)", .ocrLayer)],
            prefersLayer: false, model: .model(Self.sentence + " pier tier")
        ) { _, _ in isShown }
        var page = merge.page
        #expect(page.join(merge.additions).isEmpty)
        return (page.words.dropFirst(10).map(\.text).joined(separator: " "), merge.counts)
    }

    @Test func `a layer corrects an uncertain reading, but not a confident one`() {
        #expect(merged("pler:70", "pier").end == "pier")
        #expect(merged("Bjorn", "Bjørn").end == "Bjørn")
        #expect(merged("1250", "1350").end == "1250")
        #expect(merged("1250", "1350").1.differing == 1)
    }

    @Test func `of two known words, the layer's stands unless the reading is confident`() {
        #expect(merged("tier:75", "pier").end == "pier")
        #expect(merged("tier:92", "pier").end == "tier")
    }

    @Test(arguments: [("metthe:70", "met the"), ("1841/ihe:15", "1841 the")])
    func `a reading that stood for several words of the layer is replaced by all of them`(read: String, layer: String) {
        var reading = line("\(Self.sentence) \(read)")
        reading.words[10].box.right += 100
        let merge = LayerMerge(
            reading: page(reading), layer: [line("\(Self.sentence) \(layer)", .ocrLayer)], prefersLayer: false,
            model: .model(Self.sentence + " pier")
        ) { _, _ in true }
        #expect(merge.additions.map(\.text) == [layer])
        #expect(merge.page.words.count == 10)
    }

    @Test func `a layer of nonsense neither corrects nor confirms handwriting`() {
        let merge = LayerMerge(
            reading: page(line("dear:40 trustees:60 harbour:60", .handwriting)),
            layer: [line("dean trustees ,x", .ocrLayer)], prefersLayer: false,
            model: .model(Self.sentence + " dear dean")
        ) { _, _ in true }
        #expect(merge.page.words.map(\.text) == ["dear", "trustees", "harbour"] && merge.counts.resolvedShare == 0)
    }

    @Test func `a word that was not read is added only if the scan shows it`() {
        #expect(merged("_ today", "1841762 today").end == "1841762 today")
        #expect(merged("_ today", "1841762 today", isShown: false).end == "today")
        #expect(merged("_ today", "1841762 today", isShown: false).1.concealed == 1)
    }

    @Test(arguments: [true, false]) func `a word that is left out is named only if the scan shows it`(isShown: Bool) {
        #expect(merged("_ today", "§ today", isShown: isShown).1.unread == (isShown ? ["§"] : []))
    }

    @Test func `a much better layer replaces the reading, except for a label on a redaction`() {
        let merge = LayerMerge(
            reading: page(line("ay:20 rnoq:30 saa:10 withheld")),
            layer: [line("harbour trustees season secret", .ocrLayer)],
            prefersLayer: false, model: .model(Self.sentence + " withheld")
        ) { _, _ in true }
        #expect(merge.additions.map(\.text) == ["harbour trustees season"])
        #expect(merge.page.words.map(\.text) == ["withheld"])
    }

    @Test(arguments: [("ay:20 rnoq:30", 0), ("harbour rnoq:30", 3)])
    func `text under a picture is a layer only if the picture has some of it`(read: String, addedCount: Int) {
        let merge = LayerMerge(
            reading: page(line(read)), layer: [line("harbour trustees season", .ocrLayer)], prefersLayer: false,
            mayBeCovered: true, model: .model(Self.sentence)
        ) { _, _ in true }
        #expect(merge.additions.flatMap(\.words).count == addedCount)
        #expect(merge.counts.concealed == 3 - addedCount)
    }

    @Test func `strokes are told from a bar, a label and blank paper`() {
        let own = line("harbour harbour harbour harbour harbour", .ocrLayer)
        let test = StrokeTest(layer: [own], on: Canvas.sheet) { x, y in
            let isStroke = x % 8 < 3 && (78..<100).contains(y)
            return [isStroke, true, false, !isStroke, isStroke && x % 100 < 20][min(x / 100, 4)] ? 0 : 255
        }
        #expect(own.words.map { test.shows($0, in: own) } == [true, false, false, false, false])
    }

    @Test func `a picture keeps its words and loses its noise`() {
        var read = page(line("ee:40 Harbour:91 Trvst:50 dues:80 ~:20"), line("aa:70 Wie:45", y: 200))
        #expect(read.removeNoise(model: .model("dues")) == ["Wie"])
        #expect(read.lines.map(\.text) == ["Harbour Trvst dues"])
    }

    @Test func `a reading under the same visible word is a repetition, and under a stamp it is none`() {
        var read = page(line("harbour trustees"))
        var visible = line("harbovr CANCELLED", .nativeText).words
        visible[1].box.right += 60
        read.changeRepetitions(of: visible) { _ in nil }
        #expect(read.words.map(\.text) == ["trustees"])
    }

    @Test func `the aligner pairs what two sequences share, also beyond its limit`() {
        let (one, other) = (Array("harbour"), Array("arbxour"))
        #expect(Alignment.partners(7, 7) { one[$0] == other[$1] ? 0 : 3 } == [nil, 0, 1, 2, 4, 5, 6])
        #expect(Alignment.partners(2_100, 2_101) { $0 + 1 == $1 ? 0 : 3 }.last == 2_100)
    }
}
