// Pages of our own making.

import ClusterModel
import PageFormats
import PageModel

enum SamplePages {
    /// A page in a monospaced face of 10 by 20 pixels, with a line every 30.
    static func typed(_ text: String, confidence: Float = 96) -> Page {
        var page = Page(text: text, source: .tesseract, confidence: confidence)
        (page.width, page.height, page.resolution) = (800, 1_200, 300)
        var top = 0.0
        page.changeLines { line in
            let box = PageBox(left: 0, top: top, right: 10 * Double(line.text.count), bottom: top + 20)
            line = Line(words: line.words.spread(over: box), level: box)
            top += 30
        }
        page.tidy()
        return page
    }

    /// With every field of the model in use. Changing this changes what the fixture of version 1 is compared with.
    static func random(seed: UInt64) -> StoredPage {
        var random = SeededGenerator(seed: seed)
        func number(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
        func box() -> PageBox {
            let (left, top) = (Double(number(2_000) - 5), Double(number(3_000)))
            return PageBox(left: left, top: top, right: left + Double(number(300)), bottom: top + Double(number(50)))
        }
        func word() -> Word {
            let texts = ["pier", "Grüße", "<&>", "\u{200F}שלום", "港", "tim-", "a b", ""]
            let sources: [Word.Source] = [.tesseract, .lineModel, .nativeText, .ocrLayer, .fallback("paddle")]
            var word = Word(
                text: texts[number(8)], box: box(), confidence: Float(number(10_001)) / 100, source: sources[number(5)])
            (word.spacesBefore, word.isInPDF) = (number(3), number(2) == 0)
            (word.isRightToLeft, word.isLeftToRight) = (number(4) == 0, number(2) == 0)
            if number(4) == 0 { (word.language, word.pointSize) = ("heb", number(40)) }
            word.details = (0..<number(3)).map { _ in
                Word.Detail(kind: .init(rawValue: number(5)) ?? .choice, text: "e", box: box(), confidence: 12.5)
            }
            return word
        }
        func line() -> Line {
            var line = Line(
                words: (0...number(3)).map { _ in word() }, box: box(), start: PagePoint(x: 1, y: Double(number(99))),
                end: PagePoint(x: Double(number(99)), y: 7), height: Double(Float(number(999)) / 7))
            (line.descent, line.ascent, line.indent) = (Double(number(9)), 2.5, number(2))
            (line.quarterTurns, line.isVerticalScript) = (number(4), number(4) == 0)
            return line
        }
        let regions = (0..<4).map { index in
            var region = Region(kind: .init(rawValue: index) ?? .text, box: box())
            let paragraphs = (0..<2).map { row in
                var paragraph = Paragraph(lines: (0...number(2)).map { _ in line() }, language: row == 0 ? "eng" : nil)
                if region.kind == .table { paragraph.cell = .init(row: row, column: number(3)) }
                if number(2) == 0 { (paragraph.statedBox, paragraph.isStatedRightToLeft) = (box(), number(2) == 0) }
                return paragraph
            }
            if region.hasWords { region.paragraphs = paragraphs } else { region.placeholders = [paragraphs[0]] }
            (region.role, region.columnCount) = (.init(rawValue: number(4)) ?? .body, region.kind == .table ? 3 : 0)
            region.pageColumn = number(2) == 0 ? nil : index + 1
            return region
        }
        var page = Page(number: 1 + number(500), width: 2_480, height: 3_508, resolution: 300, regions: regions)
        (page.warnings, page.isVerbatim, page.endsWithBlankLine) = ([.unreadInk], number(2) == 0, number(2) == 0)
        var file = PagePlacement(
            width: 3_508, height: 2_480, PageMap(a: 0, b: -1, c: 1, d: 0, x: 0, y: 2_480), degrees: 90)
        (file.right.x, file.side, file.rightDegrees) = (0.25, .shift(-1_200, 0), 91.5)
        var layer = PageLayer(isArchival: true)
        (layer.width, layer.height, layer.quarterTurns, layer.skewDegrees) = (595.2, 841.92, 1, -0.75)
        (layer.replacesHiddenText, layer.isRepaired) = (number(2) == 0, number(2) == 0)
        let output = number(2) == 0 ? file : PagePlacement(width: 2_480, height: 3_508)
        return StoredPage(
            page, geometry: PageGeometry(output: output, file: file, shown: .scale(0.001, 0.002), rotationDegrees: 90),
            layer: layer)
    }
}
