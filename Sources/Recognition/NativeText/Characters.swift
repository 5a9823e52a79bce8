// What the stages of this target need to know of characters.

import SystemSupport

extension Unicode.Scalar {
    var isAlphanumeric: Bool {
        guard isASCII else { return properties.isAlphabetic || properties.numericType != nil }
        return isASCIILetter || isASCIIDigit
    }

    var isASCIILetter: Bool { (0x61...0x7A).contains(value | 0x20) }
    var isASCIIDigit: Bool { ("0"..."9").contains(self) }
    var isLetter: Bool { isASCII ? isASCIILetter : properties.isAlphabetic }
    var isCombining: Bool { !isASCII && properties.generalCategory == .nonspacingMark }
    /// Whether it has no shape of its own.
    var isBlank: Bool { properties.isWhitespace || !isASCII && properties.generalCategory == .format }

    /// Whether it is the number of a glyph instead of a character.
    var isMeaningless: Bool {
        guard !isASCII else { return value < 0x20 || value == 0x7F }
        return self == "\u{FFFD}" || [.privateUse, .control, .unassigned].contains(properties.generalCategory)
    }
}

extension String {
    init(scalars: some Sequence<Unicode.Scalar>) { self.init(UnicodeScalarView(scalars)) }

    /// Its letters and digits, without case and accents.
    var foldedLetters: [Unicode.Scalar] { folded.unicodeScalars.filter(\.isAlphanumeric) }

    /// Without the punctuation around it.
    var core: String {
        let scalars = unicodeScalars.drop { !$0.isAlphanumeric }
        return scalars.lastIndex(where: \.isAlphanumeric).map { String(scalars[...$0]) } ?? ""
    }

    /// Whether it has digits, and no letters.
    var isNumeral: Bool {
        unicodeScalars.contains(where: \.isASCIIDigit) && !unicodeScalars.contains(where: \.isLetter)
    }
}

/// What the models of a job can read.
package struct ModelKnowledge {
    let hasCharacter: (Unicode.Scalar) -> Bool
    let hasWord: (String) -> Bool

    package init(hasCharacter: @escaping (Unicode.Scalar) -> Bool, hasWord: @escaping (String) -> Bool) {
        (self.hasCharacter, self.hasWord) = (hasCharacter, hasWord)
    }

    /// Whether a text is a number or a word of the dictionary, apart from its punctuation.
    func knows(_ text: String) -> Bool { text.isNumeral || !text.core.isEmpty && hasWord(text.core) }

    /// Whether the models lack most of the letters among some characters.
    package func cannotRead(_ characters: some Sequence<Unicode.Scalar>) -> Bool {
        characters.reduce(0) { $0 + (!$1.isLetter ? 0 : hasCharacter($1) ? -1 : 1) } > 0
    }
}
