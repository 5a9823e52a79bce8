// Finds the words of form values among those that a page draws.

import SystemSupport

/// The drawn characters without their spaces, since comb fields and line breaks divide words.
struct FieldWords {
    private let scalars: [Unicode.Scalar]
    /// The offsets between words, and at both ends.
    private let bounds: Set<Int>
    private let offsets: [Unicode.Scalar: [Int]]

    /// - Parameter words: as `tokens` gives them.
    init(_ words: [[Unicode.Scalar]]) {
        let scalars: [Unicode.Scalar] = Array(words.joined())
        bounds = Set(words.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.count) })
        (self.scalars, offsets) = (scalars, Dictionary(grouping: scalars.indices) { scalars[$0] })
    }

    /// Divides a text at its spaces.
    ///
    /// - Parameter keepsSigns: false also divides it at the punctuation of ASCII, which the format of a date or a number
    ///   may change.
    static func tokens(of text: String, keepsSigns: Bool) -> [[Unicode.Scalar]] {
        text.lowercased().normalised(.nfkc).unicodeScalars.split {
            $0.properties.isWhitespace || $0.properties.isDefaultIgnorableCodePoint
                || !keepsSigns && $0.isASCII && !$0.isAlphanumeric
        }.map(Array.init)
    }

    /// How many of some words are not drawn. A drawn character counts for one word only, so `1250` does not vouch for `250`.
    func missingCount(of words: [[Unicode.Scalar]]) -> Int {
        var missing: [[Unicode.Scalar]: Int] = Dictionary(words.map { ($0, 1) }, uniquingKeysWith: +)
        var isTaken = [Bool](repeating: false, count: scalars.count)
        let longestFirst: [[Unicode.Scalar]] = missing.keys.sorted {
            $0.count == $1.count ? $0.lexicographicallyPrecedes($1) : $0.count > $1.count
        }
        for needsBounds in [true, false] {
            for word in longestFirst {
                for form in word.contains(where: BidiOrder.isRightToLeft) ? [word, word.reversed()] : [word] {
                    for start in offsets[form[0], default: []] where missing[word] != 0 {
                        let range: Range<Int> = start..<start + form.count
                        guard scalars[start...].starts(with: form), !isTaken[range].contains(true),
                            !needsBounds || bounds.contains(start) && bounds.contains(range.upperBound)
                        else { continue }
                        isTaken.replaceSubrange(range, with: repeatElement(true, count: form.count))
                        missing[word, default: 0] -= 1
                    }
                }
            }
        }
        return missing.values.reduce(0, +)
    }
}
