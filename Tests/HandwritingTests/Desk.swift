// Pages for networks that need no model: a line is a dark bar, and each character is a grey level in its upper half.

import Handwriting
import PageModel

/// Finds dark pixels, or reads grey levels.
struct GreyNetwork: Network {
    static let characters = [""] + (32...126).map { String(UnicodeScalar($0)) }

    var isDetector = false
    /// What some characters resemble. All others are read with certainty.
    var confusions: [Character: [Character: Float]] = [:]
    /// Told the size of each input.
    var seen: (Int, Int) -> Void = { _, _ in }

    func run<Value>(_ image: Raster, _ body: (NetworkOutput) -> Value) -> Value {
        seen(image.width, image.height)
        let values: [Float] = isDetector ? image.pixels.map { $0 < 200 ? 1 : 0 } : frames(of: image)
        let columnCount = isDetector ? image.width : Self.characters.count
        return values.withUnsafeBufferPointer { body(NetworkOutput(values: $0, columnCount: columnCount)) }
    }

    private func frames(of strip: Raster) -> [Float] {
        let row = strip.height * 2 / 5 * strip.width
        return stride(from: row, to: row + strip.width - 4, by: 4).flatMap { start in
            var frame = [Float](repeating: 0, count: Self.characters.count)
            let levels = Set(strip.pixels[start..<start + 4])
            guard levels.count == 1, let level = levels.first, (32...126).contains(level) else {
                return [1] + frame.dropFirst()
            }
            let character = Character(UnicodeScalar(level))
            for (other, chance) in confusions[character] ?? [character: 1] {
                frame[Int(other.asciiValue!) - 31] = chance
            }
            return frame
        }
    }
}

/// A page to write on.
struct Desk {
    static let (width, height, pitch, thickness) = (736, 544, 16, 16)

    private var pixels = [UInt8](repeating: 255, count: width * height)
    var confusions: [Character: [Character: Float]] = [:]
    var words = "the\nand\nsmith\nborn\ndied\nwas\nin\nsold\n"
    var pairs = ""
    var names = ""
    var rules: [(PagePoint, PagePoint)] = []
    /// Tesseract's reading.
    var printed = Page(number: 1, width: width, height: height, resolution: 300)

    /// The line falls by `slope` pixels for each one along it.
    mutating func write(_ text: String, x: Int = 32, y: Int, slope: Double = 0) {
        for (index, code) in text.utf8.enumerated() {
            for column in index * Self.pitch..<(index + 1) * Self.pitch {
                for row in 0..<Self.thickness {
                    let isMarked = row < Self.thickness / 2 && (4..<12).contains(column % Self.pitch)
                    pixels[(y + Int(slope * Double(column)) + row) * Self.width + x + column] = isMarked ? code : 0
                }
            }
        }
    }

    /// Adds a line to Tesseract's reading, with a confidence for each word.
    mutating func recognise(_ text: String, x: Int = 32, y: Int, _ confidences: [Float]) {
        let words = zip(text.split(separator: " "), confidences).map { word, confidence in
            let left = x + Self.pitch * text.distance(from: text.startIndex, to: word.startIndex)
            let box = PageBox(
                left: Double(left), top: Double(y), right: Double(left + Self.pitch * word.count),
                bottom: Double(y + Self.thickness))
            return Word(text: String(word), box: box, confidence: confidence, source: .tesseract)
        }
        let line = Line(words: words, level: PageBox(around: words.map(\.box)))
        printed.regions.append(Region(box: line.box, paragraphs: [Paragraph(lines: [line])]))
    }

    mutating func turnUpsideDown() { pixels.reverse() }

    func read(height: Int = 48, seen: @escaping (Int, Int) -> Void = { _, _ in }) -> MergedPage {
        let reader = HandwritingReader(
            detector: GreyNetwork(isDetector: true), recogniser: GreyNetwork(confusions: confusions, seen: seen),
            alphabet: Alphabet(GreyNetwork.characters), height: height)
        let model = LanguageModel(Lexicon(words: Array(words.utf8), pairs: Array(pairs.utf8)), names: names)
        let page = Raster(width: Self.width, height: Self.height, pixels: pixels)
        return reader.read(page, beside: printed).merged(model, rules: rules)
    }

    var lines: [String] { read().page.lines.map(\.text) }
}
