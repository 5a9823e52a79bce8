// When a hyphen at the end of a line divides a word: the rule that search and reflowed text share.

/// The rule for words that are divided between two lines.
package enum LineEndHyphen {
    /// Hyphens as they are printed and recognised, including soft ones and those of Fraktur.
    package static let values: Set<UInt32> = [0x2D, 0x3D, 0xAC, 0xAD, 0x2010, 0x2011, 0x2E17]

    /// Whether a word continues after a hyphen: at a small letter, or at a capital after another. So "1914-18" and
    /// "Anglo-Saxon" keep theirs.
    ///
    /// - Parameter last: the character before the hyphen, without its combining marks.
    package static func dividesWord(between last: Unicode.Scalar, and next: Unicode.Scalar) -> Bool {
        last.properties.isAlphabetic
            && (next.properties.isLowercase || next.properties.isUppercase && last.properties.isUppercase)
    }
}
