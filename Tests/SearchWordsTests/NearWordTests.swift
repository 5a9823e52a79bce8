import ClusterModel
import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct NearWordTests {
    /// As docs/guides/search.md lists them.
    private static let confusions: [(String, String)] = [
        ("rn", "m"), ("cl", "d"), ("li", "h"), ("vv", "w"), ("ii", "u"), ("i", "l"), ("i", "1"), ("l", "1"), ("o", "0"),
        ("s", "f"),
    ]
    private static let steps: [([Unicode.Scalar], [Unicode.Scalar])] = confusions.flatMap { [($0, $1), ($1, $0)] }
        .map { (Array($0.unicodeScalars), Array($1.unicodeScalars)) }
    /// With the neighbours of the surrogates, and the last code point.
    private static let pieces: [String] = [
        "r", "n", "m", "rn", "c", "l", "d", "i", "1", "h", "u", "v", "w", "s", "f", "a", "ж", "\u{D7FF}", "\u{E000}",
        "\u{10FFFF}",
    ]

    /// The definition, by trying every alignment.
    private static func isNear(_ one: ArraySlice<Unicode.Scalar>, _ other: ArraySlice<Unicode.Scalar>, edits: Int)
        -> Bool
    {
        guard edits >= 0 else { return false }
        if one.isEmpty || other.isEmpty { return one.count + other.count <= edits }
        return isNear(one.dropFirst(), other.dropFirst(), edits: edits - (one.first == other.first ? 0 : 1))
            || isNear(one.dropFirst(), other, edits: edits - 1) || isNear(one, other.dropFirst(), edits: edits - 1)
            || steps.contains {
                one.starts(with: $0) && other.starts(with: $1)
                    && isNear(one.dropFirst($0.count), other.dropFirst($1.count), edits: edits)
            }
    }

    private static func firstWord(in sorted: [[UInt8]], from bound: [UInt8]) -> [UInt8]? {
        var (low, high) = (0, sorted.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if sorted[middle].lexicographicallyPrecedes(bound) { low = middle + 1 } else { high = middle }
        }
        return sorted.dropFirst(low).first
    }

    @Test(arguments: UInt64(1)...30) func `skipping through a vocabulary finds what comparing each word finds`(
        seed: UInt64
    ) {
        var random = SeededGenerator(seed: seed)
        func piece() -> String { Self.pieces.randomElement(using: &random) ?? "" }
        let parts: [String] = (0..<Int.random(in: 1...6, using: &random)).map { _ in piece() }
        let misread: [String] = (0..<300).map { _ in
            parts.map { part in
                let confused: [String] = Self.confusions.compactMap { $0 == part ? $1 : $1 == part ? $0 : nil }
                return ([part, part, part, part, "", piece(), part + piece()] + confused + confused)
                    .randomElement(using: &random) ?? ""
            }.joined()
        }
        let vocabulary: [[UInt8]] = Set(misread.map { Array($0.utf8) }).filter { !$0.isEmpty }
            .sorted { $0.lexicographicallyPrecedes($1) }
        let word: String = parts.joined()
        for edits in 0...2 {
            let expected: [[UInt8]] = vocabulary.filter {
                Self.isNear(
                    Array(word.unicodeScalars)[...], Array(String(decoding: $0, as: UTF8.self).unicodeScalars)[...],
                    edits: edits)
            }
            var near = NearWord(Array(word.utf8), editLimit: edits)
            #expect(near.matches(limit: .max) { Self.firstWord(in: vocabulary, from: $0) } == expected, "\(word)")
            #expect(near.matches(limit: 2) { Self.firstWord(in: vocabulary, from: $0) } == Array(expected.prefix(2)))
            #expect(vocabulary.filter { near.matches($0) } == expected, "\(word)")
        }
    }

    @Test func `only a small part of a dense vocabulary is read`() {
        let letters: [UInt8] = Array("abcdefghijklmnop".utf8)
        let vocabulary: [[UInt8]] = (0..<1 << 16).map { number in [12, 8, 4, 0].map { letters[number >> $0 & 15] } }
        var (near, lookups) = (NearWord(Array("beak".utf8), editLimit: 1), 0)
        let found: [[UInt8]] = near.matches(limit: .max) { bound in
            lookups += 1
            return Self.firstWord(in: vocabulary, from: bound)
        }
        #expect(found.count == 1 + 4 * 15)
        #expect(lookups < 600)
    }

    @Test func `a damaged word does not keep the search from ending`() {
        let vocabulary: [[UInt8]] = [[0x61, 0xFF], [0x62, 0x61], [0xFF, 0xFF, 0xFF]]
        var near = NearWord(Array("ba".utf8), editLimit: 1)
        #expect(near.matches(limit: .max) { Self.firstWord(in: vocabulary, from: $0) } == [[0x62, 0x61]])
    }
}
