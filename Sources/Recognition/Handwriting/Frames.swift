// What a CTC recogniser has seen in a strip: the likely characters at each step along it.

import Glibc

/// A character as the language model knows it: the lower case of one below U+0180, which leaves 8 bits for it.
typealias Symbol = UInt8

extension Symbol {
    static let space: Symbol = 0x20
    /// Begins a word in the model of spelling.
    static let wordStart: Symbol = 1
    private static let extendedStart: UInt32 = 0x100

    /// By scalar value. Latin Extended-A takes the codes of the capitals and of the control characters.
    private static let table: [Symbol?] = {
        var free: [Symbol] = Array(0x80...0xA0) + Array(0xC0...0xD6) + Array(0xD8...0xDE) + Array(2...0x1F)
        var symbols: [UInt32: Symbol] = [:]
        return (0..<0x180).map { (value: UInt32) in
            guard let given = Unicode.Scalar(value), value >= 0x20, !(0x7F...0xA0).contains(value),
                let lower = given.properties.lowercaseMapping.unicodeScalars.first?.value
            else { return nil }
            guard lower >= extendedStart else { return Symbol(lower) }
            if symbols[lower] == nil { symbols[lower] = free.popLast() }
            return symbols[lower]
        }
    }()

    private static let letters: [Bool] = {
        var letters = [Bool](repeating: false, count: 256)
        for (value, symbol) in table.enumerated() {
            if let symbol { letters[Int(symbol)] = Unicode.Scalar(value)?.properties.isAlphabetic == true }
        }
        return letters
    }()

    /// Nil for a character of another script.
    static func of(_ scalar: Unicode.Scalar) -> Symbol? { scalar.value < 0x180 ? table[Int(scalar.value)] : nil }

    var isLetter: Bool { Self.letters[Int(self)] }
    var isDigit: Bool { (0x30...0x39).contains(self) }
}

/// The classes of a recogniser that are Latin characters. Other scripts would only add look-alikes.
package struct Alphabet: Sendable {
    let classes: [(index: Int, scalar: Unicode.Scalar, symbol: Symbol)]

    /// - Parameter characters: by class. The first is the blank.
    package init(_ characters: [String]) {
        classes = characters.enumerated().dropFirst().compactMap { index, text in
            guard text.unicodeScalars.count == 1, let scalar = text.unicodeScalars.first else { return nil }
            return Symbol.of(scalar).map { (index, scalar, $0) }
        }
    }

    /// The likeliest character of each frame of a recogniser's output, without blanks and repetitions.
    package func greedyText(of output: NetworkOutput) -> String { Frame.all(in: output, self).greedyText }
}

/// One step along a strip.
struct Frame {
    /// A character in its likelier case, with the probability of both cases.
    struct Candidate {
        let symbol: Symbol
        let shown: Unicode.Scalar
        var probability: Float
    }

    private enum Limits {
        /// The network was trained on print, and is too sure of itself on handwriting. This power flattens its output.
        static let flattening: Float = 0.7
        /// The least probability of a candidate, and their greatest number.
        static let leastProbability: Float = 0.001
        static let candidateCount: Int = 12
    }

    private(set) var blank: Float
    /// The likeliest first.
    private(set) var candidates: [Candidate]
    /// The probability that the network gave to the first candidate if that beats the blank, and otherwise 0.
    let peak: Float

    /// The frames of a recogniser's output.
    static func all(in output: NetworkOutput, _ alphabet: Alphabet) -> [Frame] {
        (0..<output.rowCount).map { row in
            let start: Int = row * output.columnCount
            return Frame(UnsafeBufferPointer(rebasing: output.values[start..<start + output.columnCount]), alphabet)
        }
    }

    private init(_ values: UnsafeBufferPointer<Float>, _ alphabet: Alphabet) {
        let (power, least) = (Limits.flattening, powf(Limits.leastProbability, 1 / Limits.flattening))
        var found: [Candidate] = []
        for entry in alphabet.classes.filter({ values[$0.index] > least }).sorted(by: {
            values[$0.index] > values[$1.index]
        }) {
            if let index = found.firstIndex(where: { $0.symbol == entry.symbol }) {
                found[index].probability += values[entry.index]
            } else if found.count < Limits.candidateCount {
                found.append(Candidate(symbol: entry.symbol, shown: entry.scalar, probability: values[entry.index]))
            }
        }
        found.sort { $0.probability > $1.probability }
        peak = found.first.map { $0.probability > values[0] ? $0.probability : 0 } ?? 0
        for index in found.indices { found[index].probability = powf(found[index].probability, power) }
        let flat: Float = powf(values[0], power) + Float.ulpOfOne
        let sum: Float = found.reduce(flat) { $0 + $1.probability }
        for index in found.indices { found[index].probability /= sum }
        (blank, candidates) = (flat / sum, found)
    }

    /// Nil for a blank.
    fileprivate var likeliest: Symbol? { peak > 0 ? candidates[0].symbol : nil }

    /// Leaves only the likeliest reading, and the other digits beside a digit.
    fileprivate mutating func fix() {
        guard let likeliest else { return (blank, candidates) = (1, []) }
        (blank, candidates) = (
            0, candidates.filter { $0.symbol == likeliest || $0.symbol.isDigit && likeliest.isDigit }
        )
    }
}

extension [Frame] {
    /// A language model knows nothing about dates and sums, and would make words of them. It may still decide on
    /// digits that touch letters, unless they are as many.
    var withFixedNumbers: [Frame] {
        var fixed: [Frame] = self
        let marks: [(frame: Int, symbol: Symbol)] = indices.compactMap { index in
            self[index].likeliest.flatMap { index > 0 && $0 == self[index - 1].likeliest ? nil : (index, $0) }
        }
        for run in marks.split(whereSeparator: \.symbol.isLetter) {
            guard let first = run.firstIndex(where: \.symbol.isDigit), let last = run.lastIndex(where: \.symbol.isDigit)
            else { continue }
            let touchCount: Int = [first - 1, last + 1].count {
                marks.indices.contains($0) && marks[$0].symbol.isLetter
            }
            guard run.count(where: \.symbol.isDigit) >= touchCount else { continue }
            // Its neighbours stay too, or they could become further digits.
            let around = marks[Swift.max(first - 1, 0)].frame...marks[Swift.min(last + 1, marks.count - 1)].frame
            for index in around { fixed[index].fix() }
        }
        return fixed
    }
}

extension Collection<Frame> {
    /// The likeliest character of each frame, without blanks and repetitions.
    var greedyText: String {
        var (text, last): (String.UnicodeScalarView, Symbol?) = (.init(), nil)
        for frame in self {
            let best: Frame.Candidate? = frame.peak > 0 ? frame.candidates.first : nil
            if let best, best.symbol != last { text.append(best.shown) }
            last = best?.symbol
        }
        return String(text)
    }

    /// The mean probability of those characters; 0 without any.
    var confidence: Float { reduce(0) { $0 + $1.peak } / Float(Swift.max(count { $0.peak > 0 }, 1)) }

    /// Grows with the number of characters that are more likely than not. Upside down, there are few.
    var legibility: Float { reduce(0) { $0 + ($1.peak > 0.5 ? $1.peak * $1.peak : 0) } }
}
