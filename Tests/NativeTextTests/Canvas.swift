// Pages of glyphs and marks, built without a PDF, and a recogniser that knows what each glyph really shows.

import CPoppler
import NativeText
import PageModel

/// Glyphs are half an em wide. Each shape is a block whose grey level tells `read` what it shows.
struct Canvas {
    static let sheet = PageBox(left: 0, top: 0, right: 2000, bottom: 1000)
    static let everywhere = pdf_box(left: 0, top: 0, right: 2000, bottom: 1000)

    /// What the font claims for a character, where that is wrong.
    var claims: [Character: String] = [:]
    /// What a character stands for, if it is a ligature.
    var ligatures: [Character: String] = [:]
    var advance = 0.5
    private var characters: [Character] = []
    private var glyphs: [pdf_glyph] = []
    private var marks: [pdf_mark] = []
    private var actualTexts: [String] = []

    init(claims: [Character: String] = [:], ligatures: [Character: String] = [:], advance: Double = 0.5) {
        (self.claims, self.ligatures, self.advance) = (claims, ligatures, advance)
    }

    /// Draws text with an em of `size` pixels. `step` is in ems.
    mutating func write(
        _ text: String, x: Double = 100, y: Double = 100, size: Double = 40, step: Double = 0.5,
        actualText: String? = nil, change: (inout pdf_glyph) -> Void = { _ in }
    ) {
        actualTexts += actualText.map { [$0] } ?? []
        for (index, character) in text.enumerated() where character != "_" {
            if !characters.contains(character) { characters.append(character) }
            var glyph = pdf_glyph(
                shape: Int32(characters.firstIndex(of: character) ?? 0), x: x + Double(index) * step * size, y: y,
                along_x: size, along_y: 0, up_x: 0, up_y: -size, spacing: 0, paint: PDF_PAINT_DIRECT, colour: 0,
                clip: Self.everywhere, mark_count: Int32(marks.count),
                actual_text: actualText == nil ? -1 : Int32(actualTexts.count - 1), is_in_field: false)
            change(&glyph)
            glyphs.append(glyph)
        }
    }

    mutating func fill(
        _ left: Double, _ top: Double, _ right: Double, _ bottom: Double, colour: UInt32 = 0,
        kind: pdf_mark_kind = PDF_MARK_RECTANGLE, isSolid: Bool = true
    ) {
        marks.append(
            pdf_mark(
                kind: kind, box: pdf_box(left: left, top: top, right: right, bottom: bottom), colour: colour,
                is_solid: isSolid, line_width: 1e9, density: kind == PDF_MARK_IMAGE ? 1 : 0))
    }

    var drawing: PageDrawing {
        var buffers: [UnsafeMutableRawPointer] = []
        defer { for buffer in buffers { buffer.deallocate() } }
        func kept<Value: BitwiseCopyable>(_ values: [Value]) -> UnsafePointer<Value> {
            let buffer = UnsafeMutablePointer<Value>.allocate(capacity: values.count + 1)
            buffer.initialize(from: values, count: values.count)
            buffers.append(buffer)
            return UnsafePointer(buffer)
        }
        func text(_ string: String) -> pdf_text {
            pdf_text(characters: kept(string.unicodeScalars.map(\.value)), count: string.unicodeScalars.count)
        }
        let shapes = characters.enumerated().map { index, character in
            let width: Int32 = character == " " ? 0 : 16
            return pdf_shape(
                font: 0, text: text(claims[character] ?? String(character)), advance: advance,
                ink: kept([UInt8](repeating: UInt8(255 - index), count: Int(width) * 24)), left: 2, top: -24,
                width: width, height: 24, is_vertical: false, is_embedded: true, has_character_map: true)
        }
        let drawing = pdf_drawing(
            glyphs: kept(glyphs), glyph_count: glyphs.count, shapes: kept(shapes), shape_count: shapes.count,
            marks: kept(marks), mark_count: marks.count, actual_texts: kept(actualTexts.map(text)),
            actual_text_count: actualTexts.count, has_all_glyphs: true, has_all_marks: true)
        return PageDrawing(drawing, sheet: Self.sheet, resolution: 300)
    }

    var text: PageText { PageText(drawing, visibility: drawing.visibility()) }
    var lines: [String] { text.shown.map(\.text) }

    /// Reads a strip without an error, except those that `misread` makes.
    func read(_ strip: SampleStrip, misread: (String) -> String) -> [Word] {
        let rowLength = (strip.width + 3) / 4 * 4
        var pixels = [UInt8](repeating: 0, count: rowLength * SampleStrip.height)
        pixels.withUnsafeMutableBufferPointer { strip.write(to: $0) }
        let row = (0..<strip.width).map { pixels[30 * rowLength + ($0 ^ 3)] }
        var words: [Word] = []
        for x in row.indices.dropFirst() where row[x] != 255 && row[x - 1] == 255 {
            let character = characters[Int(row[x])]
            let box = PageBox(left: Double(x), top: 0, right: Double(x + 16), bottom: 40)
            if box.left - (words.last?.box.right ?? -99) > 12 {
                words.append(Word(text: "", box: box, confidence: 95, source: .tesseract))
            }
            words[words.count - 1].text += ligatures[character] ?? String(character)
            words[words.count - 1].box.right = box.right
        }
        for index in words.indices { words[index].text = misread(words[index].text) }
        return words
    }
}

extension ModelKnowledge {
    /// A model with ASCII, some further characters and a dictionary.
    static func model(_ dictionary: String, letters: String = "") -> ModelKnowledge {
        let words = Set(dictionary.split(separator: " ").map { $0.lowercased() })
        return ModelKnowledge(
            hasCharacter: { $0.isASCII || letters.unicodeScalars.contains($0) },
            hasWord: { words.contains($0.lowercased()) })
    }
}
