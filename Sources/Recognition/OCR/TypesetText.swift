// Text that a page of a PDF has already, in lines and blocks.

import CPoppler

/// Words in reading order, with boxes in the pixels of the rendered page.
struct TypesetText {
    struct Word {
        var text: String
        var box: PageBox
    }

    struct Line {
        var words: [Word]
        /// Clockwise, 0...3.
        let quarterTurns: Int

        var box: PageBox { words.reduce(words[0].box) { $0.union($1.box) } }
        var text: String { words.map(\.text).joined(separator: " ") }
    }

    /// None is empty, and no line is.
    private(set) var blocks: [[Line]] = []

    /// More characters without a meaning than one in so many show that a font has no mapping to Unicode.
    private static let meaninglessShare: Int = 10
    private static let ligatures: [String] = ["ff", "fi", "fl", "ffi", "ffl", "st", "st"]

    /// No text.
    init() {}

    /// - Parameter scale: pixels for a unit of the page.
    init(_ found: UnsafeBufferPointer<pdf_word>, scale: Double) {
        var previous: (box: PageBox, turns: Int, hasSpaceAfter: Bool)?
        for piece in found {
            let text = String(cString: piece.text)
            let box = PageBox(left: piece.left, top: piece.top, right: piece.right, bottom: piece.bottom)
                .mapped(.scale(scale, scale))
            guard !text.allSatisfy(\.isWhitespace), (box.width + box.height).isFinite else { continue }
            let turns = Int(piece.quarter_turns) & 3
            // As if its line were level.
            let level: PageBox = box.mapped(
                .turn(Orientation(quarterTurns: (4 - turns) % 4, isMirrored: false), width: 0, height: 0))
            let word = Word(text: text, box: box)
            defer { previous = (level, turns, piece.has_space_after) }
            guard let (before, _, hasSpace) = previous, previous?.turns == turns else {
                blocks.append([Line(words: [word], quarterTurns: turns)])
                continue
            }
            let size: Double = min(level.height, before.height)
            let shared: Double = min(level.bottom, before.bottom) - max(level.top, before.top)
            if shared >= size / 2, level.left >= before.left {
                append(word, isGlued: !hasSpace && level.left - before.right < size / 8)
            } else if level.top > before.top, level.top - before.bottom < size * 0.8, level.left < before.right {
                blocks[blocks.count - 1].append(Line(words: [word], quarterTurns: turns))
            } else {
                blocks.append([Line(words: [word], quarterTurns: turns)])
            }
        }
        blocks = blocks.map { $0.map(Self.inLogicalOrder) }
    }

    /// Adds a word to the last line, or to the last word where only the font has changed.
    private mutating func append(_ word: Word, isGlued: Bool) {
        let (block, line) = (blocks.count - 1, blocks[blocks.count - 1].count - 1)
        guard isGlued, let last = blocks[block][line].words.popLast() else {
            return blocks[block][line].words.append(word)
        }
        blocks[block][line].words.append(Word(text: last.text + word.text, box: last.box.union(word.box)))
    }

    private static func isRightToLeft(_ character: Character) -> Bool {
        guard character.isLetter, let code = character.unicodeScalars.first?.value else { return false }
        return (0x590...0x8FF).contains(code) || (0xFB1D...0xFDFF).contains(code) || (0xFE70...0xFEFF).contains(code)
    }

    /// poppler gives everything from left to right.
    private static func inLogicalOrder(_ line: Line) -> Line {
        func reversed<Element>(_ elements: [Element], keeping isKept: (Element) -> Bool) -> [Element] {
            var runs: [[Element]] = []
            for (index, element) in elements.enumerated() {
                if index > 0, isKept(element), isKept(elements[index - 1]) {
                    runs[runs.count - 1].append(element)
                } else {
                    runs.append([element])
                }
            }
            return runs.reversed().flatMap(\.self)
        }
        var line: Line = line
        for index in line.words.indices {
            var text: String = line.words[index].text
            if text.utf8.allSatisfy({ $0 < 0x80 }) { continue }
            if text.contains(where: isRightToLeft) {
                text = String(reversed(Array(text)) { ($0.isLetter || $0.isNumber) && !isRightToLeft($0) })
            }
            line.words[index].text = text.unicodeScalars.map { scalar in
                (0xFB00...0xFB06).contains(scalar.value) ? ligatures[Int(scalar.value) - 0xFB00] : String(scalar)
            }.joined()
        }
        let text: String = line.text
        if 2 * text.count(where: isRightToLeft) > text.count(where: \.isLetter) {
            line.words = reversed(line.words) {
                $0.text.contains(where: \.isLetter) && !$0.text.contains(where: isRightToLeft)
            }
        }
        return line
    }

    var lines: [Line] { blocks.flatMap(\.self) }
    var words: [Word] { lines.flatMap(\.words) }

    /// As Tesseract writes a page: an empty line between blocks.
    var text: String { blocks.map { $0.map { $0.text + "\n" }.joined() }.joined(separator: "\n") }

    /// Whether its characters are those of a script, and not the numbers of glyphs.
    var hasMeaning: Bool {
        // A word of one symbol is a bullet.
        let scalars: [Unicode.Scalar] = words.filter { $0.text.count > 1 }.flatMap(\.text.unicodeScalars)
        let meaningless: Int = scalars.count { scalar in
            scalar == "\u{FFFD}" || [.privateUse, .control, .unassigned].contains(scalar.properties.generalCategory)
        }
        return !blocks.isEmpty && meaningless * Self.meaninglessShare <= scalars.count
    }

    /// The same words in another picture of the page.
    func mapped(_ map: PageMap) -> TypesetText {
        var moved: TypesetText = self
        moved.blocks = blocks.map { block in
            block.map { line in
                Line(
                    words: line.words.map { Word(text: $0.text, box: $0.box.mapped(map)) },
                    quarterTurns: line.quarterTurns)
            }
        }
        return moved
    }
}
