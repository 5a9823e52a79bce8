// What recognition can tell about a character of a PDF's text, given the scripts of the job's models.

import SystemSupport

enum GlyphKind {
    /// A digit, or a letter of an alphabet that a model reads well. Each of its glyphs is checked.
    case strict
    /// Punctuation, which is often misread or missed.
    case sign
    /// An accented or regional letter or a symbol, which a model may lack. It is contradicted only as a disguised ligature.
    case weak
    /// Of a large or joined script that a model reads. Single errors are common there, so its font is checked as a whole.
    case bulk
    /// A letter of a script that no model reads.
    case foreign
    /// A combining mark or a control of direction, which may have no ink of its own.
    case blank
    /// The number of a glyph instead of a character.
    case meaningless
}

/// Sorts characters into kinds, and remembers them: Unicode's names are slow to look up.
struct GlyphSorter {
    struct Facts {
        let kind: GlyphKind
        /// What is compared with a reading: small letters without accents, and `.` for any sign.
        let folded: [Unicode.Scalar]
    }

    /// The first words of the Unicode names of the letters that the models read.
    private let scripts: Set<String>
    private var known: [Unicode.Scalar: Facts] = [:]

    /// With the letters that all their models have.
    private static let alphabets: [String: ClosedRange<UInt32>] = [
        "LATIN": 0x41...0x7A, "GREEK": 0x391...0x3C9, "CYRILLIC": 0x410...0x44F, "ARMENIAN": 0x531...0x586,
        "HEBREW": 0x5D0...0x5EA, "GEORGIAN": 0x10D0...0x10F0,
    ]
    private static let scriptNames: [String: [String]] = [
        "Canadian_Aboriginal": ["CANADIAN"], "Fraktur": ["LATIN"], "Han": ["CJK"],
        "Japanese": ["CJK", "HIRAGANA", "KATAKANA", "KATAKANA-HIRAGANA"], "Korean": ["HANGUL"],
    ]

    init(models: [NamedModel]) {
        scripts = Set(models.map(\.properties.script).flatMap { Self.scriptNames[$0] ?? [$0.uppercased()] })
    }

    mutating func facts(_ scalar: Unicode.Scalar) -> Facts {
        if let facts = known[scalar] { return facts }
        let kind: GlyphKind = kind(of: scalar)
        let plain: String.UnicodeScalarView = String(scalar).normalised(.nfkc).folded.unicodeScalars
        let facts = Facts(kind: kind, folded: kind == .blank ? [] : plain.map { $0.isAlphanumeric ? $0 : "." })
        known[scalar] = facts
        return facts
    }

    /// Whether no model reads most of the letters of some words.
    mutating func areForeign(_ words: some Sequence<TypesetWord>) -> Bool {
        areForeign(characters: words.lazy.flatMap(\.glyphs).map(\.scalar))
    }

    /// Whether no model reads most of the letters among some characters.
    mutating func areForeign(characters: some Sequence<Unicode.Scalar>) -> Bool {
        var balance: Int = 0
        for character in characters {
            let kind: GlyphKind = facts(character).kind
            balance += kind == .foreign ? 1 : kind == .strict || kind == .bulk || kind == .weak ? -1 : 0
        }
        return balance > 0
    }

    private func kind(of scalar: Unicode.Scalar) -> GlyphKind {
        if scalar.isMeaningless { return .meaningless }
        if [.nonspacingMark, .enclosingMark, .format].contains(scalar.properties.generalCategory) { return .blank }
        guard scalar.properties.isAlphabetic else {
            return !scalar.isASCII ? .weak : scalar.isAlphanumeric ? .strict : .sign
        }
        let script: String = scalar.isASCII ? "LATIN" : String(scalar.properties.name?.prefix { $0 != " " } ?? "")
        guard scripts.contains(script) else { return .foreign }
        guard let basic = Self.alphabets[script] else { return .bulk }
        return basic.contains(scalar.value) ? .strict : .weak
    }
}

extension Unicode.Scalar {
    var isAlphanumeric: Bool {
        guard isASCII else { return properties.isAlphabetic || properties.numericType != nil }
        return ("a"..."z").contains(self) || ("A"..."Z").contains(self) || isASCIIDigit
    }

    var isASCIIDigit: Bool { ("0"..."9").contains(self) }

    /// Whether it is the number of a glyph instead of a character.
    var isMeaningless: Bool {
        self == "\u{FFFD}" || [.privateUse, .control, .unassigned, .surrogate].contains(properties.generalCategory)
    }
}
