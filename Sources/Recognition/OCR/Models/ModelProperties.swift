// What a Tesseract model says about itself (docs/guides/models.md).
//
// A model declares properties in lines of its version component, such as "ocr-cluster: adapted=1 base=deu script=Latin".
// The last value of a key counts, and unknown keys are ignored. Whatever is not declared is derived from its alphabet.

import ClusterModel

/// The properties that decide how pages are read with a model.
package struct ModelProperties: Hashable, Sendable {
    /// Whether it was tuned to one collection. `auto` chooses such a model only where it is named.
    package let isAdapted: Bool
    /// The language that it was first trained for, such as "deu"; its own name if it does not say.
    package let base: String
    /// As Tesseract's detector names scripts: "Latin", "Fraktur", "Han", ….
    package let script: String
    /// Whether the line model of `--quality best` can write its letters.
    package let suitsLineModel: Bool
    /// Whether it reads the Fraktur ligatures ch and ck as `<` and `>`.
    package let needsLigatureRepair: Bool
    /// Whether the accents that it reads are more reliable than the line model's.
    package let keepsAccents: Bool
    /// What `adapt` has learnt from transcriptions of handwriting: one word per line, the most frequent first.
    package var handwrittenWords: String

    private static let declarationPrefix: String = "ocr-cluster:"

    /// Nil if the model is missing or its table of contents is damaged.
    package init?(of name: String, in directory: String) {
        guard let version = ModelDirectory.text(of: .version, of: name, in: directory),
            let unicharset = ModelDirectory.text(of: .alphabet, of: name, in: directory)
        else { return nil }
        self.init(name: name, version: version, unicharset: unicharset)
    }

    /// From the text of a model's version and alphabet components.
    package init(name: String, version: String, unicharset: String) {
        let declared: [Substring: String] = Self.declarations(in: version)
        func flag(_ key: Substring) -> Bool? { declared[key].flatMap { ["0": false, "1": true][$0] } }
        let alphabet = ModelAlphabet(unicharset: unicharset)
        // Tesseract's own models begin with "4.00.00alpha:deu:synth20170629".
        let published = version[..<(version.firstRange(of: Self.declarationPrefix)?.lowerBound ?? version.endIndex)]
        let fields = published.prefix { !$0.isWhitespace }.split(separator: ":").map(String.init)
        isAdapted = flag("adapted") ?? false
        base = declared["base"] ?? fields.dropFirst().prefix(1).first(where: Self.isName) ?? name
        script = declared["script"].map(Self.capitalised) ?? (Self.isName(alphabet.script) ? alphabet.script : "Latin")
        suitsLineModel = flag("lines") ?? (script == "Latin" && alphabet.isModernLatin)
        needsLigatureRepair = flag("ligatures") ?? (script == "Fraktur" && alphabet.hasAngleBrackets)
        keepsAccents = flag("accents") ?? !alphabet.hasOnlyBorrowedAccents
        handwrittenWords = declared["words"]?.replacing(",", with: "\n") ?? ""
    }

    /// What to append to the version component of a model that was adapted from this one. It starts with a line feed.
    package var adaptedDeclaration: String {
        "\n\(Self.declarationPrefix) adapted=1 base=\(base) script=\(script) lines=\(suitsLineModel ? 1 : 0)"
            + " ligatures=\(needsLigatureRepair ? 1 : 0) accents=\(keepsAccents ? 1 : 0)"
            + (handwrittenWords.isEmpty ? "" : " words=" + handwrittenWords.replacing("\n", with: ","))
    }

    private static func declarations(in version: String) -> [Substring: String] {
        var values: [Substring: String] = [:]
        // Published models end without a line feed, so what a user appends continues their last line.
        for rest in version.split(separator: declarationPrefix, omittingEmptySubsequences: false).dropFirst() {
            for pair in rest.prefix(while: { !$0.isNewline }).split(whereSeparator: \.isWhitespace) {
                let parts = pair.split(separator: "=", maxSplits: 1)
                guard parts.count == 2, parts[0] == "words" || isName(String(parts[1])) else { continue }
                values[parts[0]] = String(parts[1])
            }
        }
        return values
    }

    /// As Unicode writes the names of scripts: "Canadian_Aboriginal".
    private static func capitalised(_ name: String) -> String {
        name.split(separator: "_").map { $0.prefix(1).uppercased() + $0.dropFirst().lowercased() }.joined(
            separator: "_")
    }

    /// Values are printed and declared again, so they are as restricted as the names of models.
    private static func isName(_ text: String) -> Bool { LanguageSpecification.names(in: text)?.count == 1 }
}

/// The characters that a model can write.
private struct ModelAlphabet {
    /// Fewer letters of a script are symbols, such as α and π.
    private static let scriptLetterCount: Int = 20
    private static let longS: Unicode.Scalar = "ſ"

    private var characters: Set<Unicode.Scalar> = []
    /// By Unicode script. ASCII is left out, because models of all scripts may have it.
    private var letterCounts: [String: Int] = [:]

    /// Parses a count and then a line per character: the character, its flags, optionally its metrics, and its script.
    init(unicharset: String) {
        for line in unicharset.utf8.split(separator: UInt8(ascii: "\n")).dropFirst() {
            let fields = line.split(separator: UInt8(ascii: " "), maxSplits: 4)
            guard fields.count >= 4 else { continue }
            let scalars = String(decoding: fields[0], as: UTF8.self).unicodeScalars
            characters.formUnion(scalars)
            guard let first = scalars.first, !first.isASCII, first.properties.isAlphabetic else { continue }
            let script = fields[fields[2].contains(UInt8(ascii: ",")) ? 3 : 2]
            letterCounts[String(decoding: script, as: UTF8.self), default: 0] += 1
        }
    }

    var script: String {
        // Unicode has no script for Fraktur. Old roman type has the long s too, but German was not set in it.
        if characters.isSuperset(of: [Self.longS, "ß"]) { return "Fraktur" }
        let scripts = letterCounts.filter { $0.value >= Self.scriptLetterCount }
        if scripts["Hiragana"] != nil { return "Japanese" }
        if scripts["Hangul"] != nil { return "Korean" }
        return scripts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key ?? "Latin"
    }

    /// Whether all letters are in Latin-1 or Latin Extended-A, which ends with the long s.
    var isModernLatin: Bool { characters.allSatisfy { $0 < Self.longS || !$0.properties.isAlphabetic } }

    var hasAngleBrackets: Bool { characters.isSuperset(of: ["<", ">"]) }

    /// Whether its accented letters have no capitals, like the é of English. Such a model takes specks for accents.
    var hasOnlyBorrowedAccents: Bool {
        letterCounts["Latin"] != nil && !characters.contains { !$0.isASCII && $0.properties.isUppercase }
    }
}
