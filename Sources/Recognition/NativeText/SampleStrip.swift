// Words set side by side from the shapes of their glyphs, as one line for recognition. No page is rendered for this.

import PageModel

/// An image of one line, black on white.
package struct SampleStrip {
    /// In pixels, like those of a shape.
    package static let height: Int = 56
    private static let baseline: Int = 41
    private static let gap: Int = 20
    /// Tesseract's coordinates have 16 bits.
    private static let widthLimit: Int = 12_000
    /// In letters. The rest of a word is not drawn.
    static let wordLimit: Int = 60

    package let width: Int
    /// Rows of grey levels.
    private(set) var pixels: [UInt8]
    /// Where the room of each word ends.
    private let ends: [Int]

    var wordCount: Int { ends.count }

    /// Sets as many of the words as fit, and at least one.
    init(_ words: ArraySlice<LetterRun>, shapes: [GlyphShape]) {
        var (stamps, ends): ([(shape: Int, x: Int)], [Int]) = ([], [])
        var x = Double(Self.gap)
        for word in words where Int(x) < Self.widthLimit {
            for letter in word.prefix(Self.wordLimit) {
                let shape = shapes[letter.shape]
                stamps.append((letter.shape, Int((x + shape.bounds.left * GlyphShape.emPixels).rounded())))
                let advance = letter.advance > 0 ? letter.advance / letter.width : shape.bounds.right
                x += min(max(advance, 0), 2) * GlyphShape.emPixels
            }
            x += Double(Self.gap)
            ends.append(Int(x) - Self.gap / 2)
        }
        (width, self.ends) = (Int(x), ends)
        pixels = [UInt8](repeating: 255, count: width * Self.height)
        for (number, left) in stamps where !shapes[number].ink.isEmpty { stamp(shapes[number], at: left) }
    }

    private mutating func stamp(_ shape: GlyphShape, at left: Int) {
        let top = Self.baseline + Int((shape.bounds.top * GlyphShape.emPixels).rounded())
        for row in 0..<shape.ink.count / shape.inkWidth where (0..<Self.height).contains(top + row) {
            for column in 0..<shape.inkWidth where (0..<width).contains(left + column) {
                let index = (top + row) * width + left + column
                pixels[index] = min(pixels[index], ~shape.ink[row * shape.inkWidth + column])
            }
        }
    }

    /// Copies the pixels into rows of whole words, in each of which the first pixel is the highest byte.
    package func write(to rows: UnsafeMutableBufferPointer<UInt8>) {
        let (rowLength, flip) = (rows.count / Self.height, 1.littleEndian == 1 ? 3 : 0)
        rows.update(repeating: 255)
        for row in 0..<Self.height {
            for column in 0..<width { rows[row * rowLength + (column ^ flip)] = pixels[row * width + column] }
        }
    }

    /// What was read of each of its words, given all that was read of the line.
    func readings(from read: [Word]) -> [Word?] {
        var readings = [Word?](repeating: nil, count: ends.count)
        for word in read {
            // Tesseract may extend the box of a word over those that follow it.
            let right = read.lazy.map(\.box.left).filter { $0 > word.box.left }.reduce(word.box.right, min)
            let index = ends.firstIndex { (word.box.left + right) / 2 < Double($0) } ?? ends.count - 1
            var whole = word
            if let first = readings[index] {
                (whole.text, whole.confidence) = (first.text + word.text, min(first.confidence, word.confidence))
            }
            readings[index] = whole
        }
        return readings
    }
}
