// Spells a transcription with the characters that a model has. Training cannot add characters.

import CFriBidi
import SystemSupport

/// The characters of a model.
package struct Alphabet: Sendable {
    /// Forms that differ only by the conventions of a transcription or an editor, and their plain spelling.
    private static let conventions: [Unicode.Scalar: String] = Dictionary(
        uniqueKeysWithValues: [
            ("‐‑‒–—―−⸗¬", "-"), ("’‘‚‛`´ʼ′", "'"), ("„“”‟«»″", "\""), ("ꝛ", "r"), ("\u{364}", "\u{308}"),
        ]
        .flatMap { (forms: String, plain: String) in forms.unicodeScalars.map { ($0, plain) } })
    /// Cyrillic letters that character pickers offer for Latin ones, such as ӓ for ä.
    private static let homoglyphs: [Unicode.Scalar: String] = Dictionary(
        uniqueKeysWithValues: zip("аеіоуАЕІО".unicodeScalars, "aeioyAEIO".map(String.init)))

    /// In Indic scripts, an entry has several code points.
    private let entries: Set<[Unicode.Scalar]>
    private let longestEntry: Int

    package init(_ entries: [String]) {
        self.entries = Set((entries + [" "]).map { Array($0.unicodeScalars) })
        longestEntry = self.entries.map(\.count).max() ?? 1
    }

    /// Whether the model can write a text.
    package func canWrite(_ text: String) -> Bool {
        let scalars = Array(text.unicodeScalars)
        var isReached: [Bool] = [true]
        for end in scalars.indices {
            let starts: ClosedRange<Int> = max(0, end + 1 - longestEntry)...end
            isReached.append(starts.contains { isReached[$0] && entries.contains(Array(scalars[$0...end])) })
        }
        return isReached[scalars.count]
    }

    /// A text in NFC with single spaces. A character that the model lacks becomes its plain form, such as s for ſ, if the
    /// model has that.
    package func spelling(of text: String) -> String {
        text.normalised(.nfc).split(whereSeparator: \.isWhitespace).map { word in
            // A soft hyphen is visible only at the end of a line.
            let printed: String = word.last == "\u{AD}" ? word.dropLast() + "-" : String(word)
            return canWrite(printed) ? printed : printed.map(spelling).joined()
        }.joined(separator: " ")
    }

    private func spelling(of character: Character) -> String {
        let plain: String = Self.plain(String(character))
        let latin: String = plain.normalised(.nfd).unicodeScalars.map { Self.homoglyphs[$0] ?? String($0) }.joined()
        return [String(character), plain, latin.normalised(.nfc)].first(where: canWrite) ?? String(character)
    }

    /// A text without ligatures, long s, invisible characters, and the kinds of dashes and quotation marks.
    package static func plain(_ text: String) -> String {
        text.unicodeScalars.filter { $0.properties.generalCategory != .format }.map { conventions[$0] ?? String($0) }
            .joined().normalised(.nfkc)
    }

    /// A text's characters from left to right, as the network sees them.
    package static func visualOrder(of text: String) -> String {
        let scalars = Array(text.unicodeScalars)
        let codes: [UInt32] = scalars.map(\.value)
        let reversedCount: Int = codes.count { bidi_is_right_to_left($0) }
        guard reversedCount > 0 else { return text }
        let isReversed: Bool = 2 * reversedCount >= scalars.count(where: \.properties.isAlphabetic)
        var direction: FriBidiParType = isReversed ? bidi_right_to_left : bidi_left_to_right
        var order: [FriBidiStrIndex] = scalars.indices.map(FriBidiStrIndex.init)
        var levels = [FriBidiLevel](repeating: 0, count: codes.count)
        _ = fribidi_log2vis(codes, FriBidiStrIndex(codes.count), &direction, nil, nil, &order, &levels)
        return order.map(Int.init).map { index in
            var code: UInt32 = codes[index]
            if levels[index] % 2 == 1 { fribidi_get_mirror_char(codes[index], &code) }
            return String(Unicode.Scalar(code) ?? scalars[index])
        }.joined()
    }
}
