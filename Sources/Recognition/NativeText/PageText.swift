// The text of a PDF's page as lines of the page model: its phrases, after the check of their fonts, in logical order.

import CPoppler
import PageModel

/// The text that a page has already.
package struct PageText {
    /// What is to be said about it.
    package struct Counts {
        /// Words that are covered, clipped away or too faint.
        package var concealed: Int = 0
        /// Words that recognition has corrected, because their font is wrong.
        package var corrected: Int = 0
        /// Words with a glyph that has neither a character nor a reading.
        package var unmapped: Int = 0
        /// Words in a script that the models do not read.
        package var unchecked: Int = 0

        package init() {}
    }

    private var drawing: PageDrawing
    private let phrases: [Phrase]
    private var check: FontCheck?
    /// The phrases of an earlier OCR layer, in the order of drawing.
    package private(set) var layer: [Line] = []
    package private(set) var counts: Counts = Counts()

    /// - Parameter visibility: of each glyph; none is uncertain.
    package init(_ drawing: PageDrawing, visibility: [Visibility]) {
        (self.drawing, phrases) = (drawing, drawing.phrases(.shown, visibility))
        for kind in [Visibility.concealed, .clipped] where visibility.contains(kind) {
            counts.concealed += drawing.phrases(kind, visibility).reduce(0) { $0 + $1.count }
        }
        if visibility.contains(.layer) { layer = lines(of: drawing.phrases(.layer, visibility), source: .ocrLayer) }
    }

    /// The phrases that the page shows, in the order of drawing.
    package var shown: [Line] { lines(of: phrases, source: .nativeText) }

    /// Compares the glyphs with what is read of them, and corrects those that are wrong.
    ///
    /// - Parameter reader: recognises a line. Its second argument asks for another way than before.
    package mutating func checkFonts<Problem>(
        model: ModelKnowledge, reader: (SampleStrip, Bool) throws(Problem) -> [Word]
    ) throws(Problem) {
        let words = Array(phrases.joined())
        var check = FontCheck(words, shapes: drawing.shapes, model: model)
        try check.run(reader)
        for (shape, text) in check.corrections { drawing.shapes[shape].text = text }
        for (index, word) in words.enumerated() {
            let own = word.lazy.filter { $0.actualText == nil }.map(\.shape)
            if check.replacements[index] != nil || own.contains(where: { check.corrections[$0] != nil }) {
                counts.corrected += 1
            } else if lacksCharacter(word) {
                counts.unmapped += 1
            } else if word.count > 1, own.allSatisfy({ check.foreignFonts.contains(drawing.shapes[$0].font) }) {
                counts.unchecked += 1
            }
        }
        self.check = check
    }

    /// A symbol for private use is a bullet or the like, and stays as it is.
    private func lacksCharacter(_ word: LetterRun) -> Bool {
        word.contains { letter in
            let shape = drawing.shapes[letter.shape]
            return letter.actualText == nil && shape.isUnmapped
                && shape.text.first?.properties.generalCategory != .privateUse
        }
    }

    private func lines(of phrases: [Phrase], source: Word.Source) -> [Line] {
        var number = 0
        return phrases.compactMap { phrase in
            let units = phrase.enumerated().map { self.units(of: $1, number: number + $0, source: source) }
            number += phrase.count
            let words = Self.inLogicalOrder(units)
            return words.isEmpty ? nil : line(of: words, phrase)
        }
    }

    /// A word that has no text yet, and the characters of each of its letters from left to right.
    private typealias Units = (word: Word, letters: [[Unicode.Scalar]])

    private func units(of run: LetterRun, number: Int, source: Word.Source) -> Units {
        let box = run.dropFirst().reduce(run[run.startIndex].box) { $0.union($1.box) }.intersection(drawing.sheet)
        var word = Word(text: "", box: box, source: source)
        if source == .nativeText, let reading = check?.replacements[number] {
            word = Word(text: "", box: box, confidence: reading?.confidence ?? 0, source: .tesseract)
            return (word, reading.map { [Array($0.text.unicodeScalars)] } ?? [])
        }
        if source == .nativeText, case let changes = run.compactMap({ check?.corrections[$0.shape] }), !changes.isEmpty
        {
            word = Word(text: "", box: box, source: .tesseract)
            // A search finds the word in the PDF although a sign around it is wrong.
            word.isInPDF = !changes.joined().contains(where: \.isAlphanumeric)
        }
        guard lacksCharacter(run) else { return (word, run.map(drawing.text).filter { !$0.isEmpty }) }
        word.confidence = Evidence.unconfirmed
        let letters = run.map { letter in
            letter.actualText == nil && drawing.shapes[letter.shape].isUnmapped
                ? ["\u{FFFD}"] : drawing.text(of: letter)
        }
        return (word, letters.joined().allSatisfy { $0 == "\u{FFFD}" } ? [] : letters.filter { !$0.isEmpty })
    }

    /// Words are divided again, because a comma or a bracket may stand beside another word than the one that it follows.
    private static func inLogicalOrder(_ words: [Units]) -> [Word] {
        let scalars = words.lazy.flatMap(\.letters).joined()
        guard scalars.contains(where: BidiOrder.isRightToLeft) else {
            return words.filter { !$0.letters.isEmpty }.map { units in
                var word = units.word
                word.text = String(scalars: units.letters.joined())
                return word
            }
        }
        let spaced = words.enumerated().map { index, units in units.letters.map { (scalars: $0, word: Int?(index)) } }
        let visual = Array(spaced.joined(separator: [([" "], nil)]))
        let isRightToLeft = scalars.count(where: BidiOrder.isRightToLeft).isMost(of: scalars.count(where: \.isLetter))
        let order = BidiOrder.logical(visual.map { $0.scalars[0] }, isRightToLeft: isRightToLeft)
        return order.map { visual[$0] }.split { $0.word == nil }.compactMap { letters in
            guard let index = (letters.first { $0.scalars[0].isAlphanumeric } ?? letters.first)?.word else {
                return nil
            }
            var word = words[index].word
            let text = BidiOrder.withBracketsRepaired(letters.flatMap(\.scalars))
            (word.text, word.isRightToLeft) = (String(scalars: text), text.contains(where: BidiOrder.isRightToLeft))
            return word
        }
    }

    private func line(of words: [Word], _ phrase: Phrase) -> Line {
        let letters = Array(phrase.joined())
        let size = letters.map(\.size).median
        let (first, last) = (letters[0], letters[letters.count - 1])
        // Neither a note's mark nor a drop capital gives the baseline.
        let usual = letters.first { $0.size == size } ?? first
        func onBaseline(_ point: SIMD2<Double>) -> PagePoint {
            let own = point - ((point - usual.origin) * usual.up).sum() * usual.up
            return PagePoint(x: own.x, y: own.y)
        }
        var line = Line(
            words: words, box: words.reduce(words[0].box) { $0.union($1.box) }, start: onBaseline(first.origin),
            end: onBaseline(last.end), height: size)
        let direction = last.end - first.origin == .zero ? first.direction : last.end - first.origin
        // Mirrored text runs the other way, but its lines follow each other as its letters stand.
        let upright = first.up.x * first.direction.y - first.up.y * first.direction.x < 0 ? -direction : direction
        line.isVerticalScript = first.isVertical
        line.quarterTurns = line.isVerticalScript ? (upright.quarterTurns + 3) % 4 : upright.quarterTurns
        (line.descent, line.ascent) = ((1 - Letter.ascent) * size, (Letter.ascent - 0.5) * size)
        return line
    }
}
