// What each character is to a search, and how it stands in an index.
//
// Case, accents, vowel points, ligatures and widths do not count. What distinguishes words does: the vowel signs of Indic
// scripts, the voicing of kana, Cyrillic й.

import SystemSupport

/// Kinds and folded forms of all characters. Made once, of the Unicode data of the standard library.
struct CharacterTable: Sendable {
    enum Kind: UInt8 {
        /// Ends a word.
        case separator
        /// Of a script that puts spaces between its words, and every digit.
        case letter
        /// A sign that is read with the letter before it.
        case mark
        /// Neither ends a word nor counts in it.
        case ignored
        /// A letter of a script that puts no spaces between words.
        case unspaced
    }

    /// Kind, and the position of the folded form in `pool`: its bytes are UTF-8.
    struct Entry {
        private let bits: UInt32

        init(_ kind: Kind, offset: Int, count: Int) {
            bits = UInt32(kind.rawValue) << 29 | UInt32(count) << 24 | UInt32(offset)
        }

        var kind: Kind { Kind(rawValue: UInt8(bits >> 29)) ?? .separator }
        var bytes: Range<Int> { Int(bits & 0xFF_FFFF)..<Int(bits & 0xFF_FFFF) + Int(bits >> 24 & 31) }
    }

    static let shared = CharacterTable()

    /// By scalar value, of the first plane.
    private let entries: [Entry]
    private let pool: [UInt8]
    private static let longestForm = 31

    private init() {
        var entries: [Entry] = []
        var pool: [UInt8] = []
        entries.reserveCapacity(1 << 16)
        for value in 0..<UInt32(1 << 16) {
            guard let scalar = Unicode.Scalar(value), case let kind = Self.kind(scalar), kind != .separator else {
                entries.append(Entry(.separator, offset: 0, count: 0))
                continue
            }
            let form = kind == .ignored ? [] : Self.folded(scalar).prefix(Self.longestForm)
            entries.append(Entry(kind, offset: pool.count, count: form.count))
            pool += form
        }
        self.entries = entries
        self.pool = pool
    }

    /// The kind of a character; its folded form is appended to `form`.
    func read(_ value: UInt32, into form: inout [UInt8]) -> Kind {
        if value < entries.count {
            let entry = entries[Int(value)]
            let bytes = entry.bytes
            if bytes.count == 1 { form.append(pool[bytes.lowerBound]) } else { form.append(contentsOf: pool[bytes]) }
            return entry.kind
        }
        guard let scalar = Unicode.Scalar(value) else { return .separator }
        let kind = Self.kind(scalar)
        if kind != .separator, kind != .ignored { form += Self.folded(scalar) }
        return kind
    }

    func kind(_ value: UInt32) -> Kind {
        if value < entries.count { return entries[Int(value)].kind }
        return Unicode.Scalar(value).map(Self.kind) ?? .separator
    }

    // MARK: Kinds

    private static func kind(_ scalar: Unicode.Scalar) -> Kind {
        let value = scalar.value
        switch scalar.properties.generalCategory {
        case .modifierLetter where value == 0x0640: return .ignored  // Arabic tatweel only stretches a word.
        case .otherLetter where value == 0x0E33 || value == 0x0EB3: return .mark  // The vowel "am" of Thai and Lao.
        case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter, .letterNumber:
            return isUnspaced(value) ? .unspaced : .letter
        case .decimalNumber, .privateUse: return .letter
        // Raised digits are mostly marks of footnotes.
        case .otherNumber: return isSuperscript(value) ? .separator : .letter
        case .nonspacingMark, .spacingMark, .enclosingMark:
            return ignoredMarks.contains { $0.contains(value) } ? .ignored : .mark
        case .format: return value == 0x200B ? .separator : .ignored
        default: return .separator
        }
    }

    private static func isSuperscript(_ value: UInt32) -> Bool {
        [0xB2, 0xB3, 0xB9].contains(value) || (0x2070...0x2089).contains(value)
    }

    /// Accents, vowel points, marks of recitation and stress, variation selectors.
    private static let ignoredMarks: [ClosedRange<UInt32>] = [
        0x0300...0x036F, 0x0483...0x0489, 0x0591...0x05C7, 0x0610...0x061A, 0x064B...0x065F, 0x0670...0x0670,
        0x06D6...0x06ED, 0x0711...0x0711, 0x0730...0x074A, 0x0816...0x082D, 0x0951...0x0954, 0x1AB0...0x1AFF,
        0x1DC0...0x1DFF, 0x20D0...0x20FF, 0xFE00...0xFE0F, 0xFE20...0xFE2F, 0xE0100...0xE01EF,
    ]

    /// Whether words of this letter's script stand without spaces between them, or, in Korean, with particles that
    /// are written to them.
    static func isUnspaced(_ value: UInt32) -> Bool {
        guard value >= 0x0E00 else { return false }
        return unspacedLetters.contains { $0.contains(value) }
    }

    private static let unspacedLetters: [ClosedRange<UInt32>] = [
        0x0E00...0x0EFF,  // Thai, Lao
        0x1000...0x109F, 0xA9E0...0xA9FF, 0xAA60...0xAA7F,  // Burmese
        0x1780...0x17FF, 0x1950...0x19DF, 0x1A20...0x1AAF, 0xAA80...0xAADF,  // Khmer, Tai
        0x1B00...0x1B7F, 0xA980...0xA9DF,  // Balinese, Javanese
        0x3005...0x3007, 0x3021...0x3035, 0x303B...0x303C, 0x3400...0x4DBF, 0x4E00...0x9FFF, 0xF900...0xFAFF,  // Han
        0x20000...0x3FFFF,
        0x3040...0x30FF, 0x31F0...0x31FF, 0xFF66...0xFF9F,  // Kana
        0x3100...0x312F, 0x31A0...0x31BF, 0xA000...0xA4CF,  // Bopomofo, Yi
        0x1100...0x11FF, 0x3130...0x318F, 0xA960...0xA97F, 0xAC00...0xD7FF, 0xFFA0...0xFFDC,  // Hangul
    ]

    static func isHangul(_ value: UInt32) -> Bool { (0xAC00...0xD7FF).contains(value) }

    /// Of a script that writes meanings, or endings to them: its words are short.
    static func isHanOrHiragana(_ value: UInt32) -> Bool {
        (0x3040...0x309F).contains(value) || (0x3005...0x3007).contains(value) || (0x3400...0x9FFF).contains(value)
            || (0xF900...0xFAFF).contains(value) || value >= 0x20000
    }

    // MARK: Forms

    private static func folded(_ scalar: Unicode.Scalar) -> [UInt8] {
        if scalar.isASCII { return Array(scalar.properties.lowercaseMapping.utf8) }
        let text: String
        switch scalar.value {
        // Han, Yi and Hangul: most of all characters, and none has another form.
        case 0x3400...0x9FFF, 0xA000...0xA4CF, 0xAC00...0xD7A3: return Array(String(scalar).utf8)
        // Those that differ by more than an accent, and kana, which are voiced by their marks.
        case 0x0439, 0x0419, 0x0457, 0x0407, 0x045E, 0x040E, 0x3040...0x30FF: text = String(scalar)
        case _ where scalar.properties.generalCategory == .otherNumber: text = String(scalar)
        case 0xAC00...0xD7FF, 0xFF66...0xFFDC: text = String(scalar).normalised(.nfkc)
        default: text = String(scalar).normalised(.nfkd)
        }
        var form: [UInt8] = []
        for part in text.unicodeScalars {
            for lower in part.properties.lowercaseMapping.unicodeScalars {
                if let digit = lower.properties.numericValue, lower.properties.numericType == .decimal {
                    form.append(UInt8(ascii: "0") + UInt8(digit))
                    continue
                }
                switch kind(lower) {
                case .separator, .ignored: continue
                case .letter, .mark, .unspaced: form += (equivalents[lower] ?? String(lower)).utf8
                }
            }
        }
        return form
    }

    /// Letters that people write for each other, beside those that differ by an accent.
    private static let equivalents: [Unicode.Scalar: String] = [
        "ß": "ss", "æ": "ae", "œ": "oe", "ø": "o", "ł": "l", "đ": "d", "ð": "d", "þ": "th", "ħ": "h", "ı": "i",
        // Letter forms and ligatures of old print that Unicode does not decompose.
        "ſ": "s", "ẜ": "s", "ẝ": "s", "ꝛ": "r", "ʒ": "z", "ꝺ": "d", "ꝼ": "f", "ᵹ": "g", "ꞃ": "r", "ꞅ": "s", "ꞇ": "t",
        "ƿ": "w", "ꜳ": "aa", "ꝏ": "oo", "ꜩ": "tz",
        "ς": "σ",
        // Arabic and Persian keyboards and typesetters differ in these.
        "ى": "ي", "ی": "ي", "ة": "ه", "ک": "ك",
    ]

    /// How people write a letter where they do not have it on their keys, if that is more than the letter without its
    /// accent: ä as ae.
    static func spelledOut(_ value: UInt32) -> StaticString? {
        switch value {
        case 0xE4, 0xC4: "ae"
        case 0xF6, 0xD6, 0xF8, 0xD8: "oe"
        case 0xFC, 0xDC: "ue"
        case 0xE5, 0xC5: "aa"
        default: nil
        }
    }

    /// Whether a byte of UTF-8 may begin an accent of `composed`.
    static func beginsAccent(_ byte: UInt8) -> Bool { byte == 0xCC || byte == 0xCD }

    /// A letter and an accent as one character, where the two together are more than the letter.
    static func composed(_ value: UInt32, _ accent: UInt32) -> UInt32? {
        // Old German print has a small e in place of the two dots.
        switch (accent == 0x0364 ? 0x0308 : accent, value) {
        case (0x0308, 0x61): 0xE4
        case (0x0308, 0x41): 0xC4
        case (0x0308, 0x6F): 0xF6
        case (0x0308, 0x4F): 0xD6
        case (0x0308, 0x75): 0xFC
        case (0x0308, 0x55): 0xDC
        case (0x030A, 0x61): 0xE5
        case (0x030A, 0x41): 0xC5
        case (0x0306, 0x0438): 0x0439
        case (0x0306, 0x0418): 0x0419
        case (0x0308, 0x0456): 0x0457
        case (0x0308, 0x0406): 0x0407
        case (0x0306, 0x0443): 0x045E
        case (0x0306, 0x0423): 0x040E
        default: nil
        }
    }
}
