// The languages of a job, as Tesseract takes them and as people write them.

/// "deu+eng": the models of a job, in the order in which Tesseract gets them. "auto": the one that a page is in, among all
/// that are installed; "auto+deu+eng": among these.
package enum LanguageSpecification {
    /// First name of a specification that leaves the choice to whoever sees the page.
    package static let automatic = "auto"

    /// Whether the language is found out page by page.
    package static func isAutomatic(_ specification: String) -> Bool {
        specification == automatic || specification.hasPrefix(automatic + "+")
    }

    /// The names in a specification, or nil when it is malformed: 1...16 names of letters, digits, `_`, `-` and `/`
    /// (`script/Fraktur`), joined by `+`, no name twice, none that could leave the model directory, `auto` only as the first.
    package static func names(in specification: String) -> [String]? {
        guard specification.utf8.count <= Limits.languageByteCount else { return nil }
        let names = specification.split(separator: "+", omittingEmptySubsequences: false).map(String.init)
        guard (1...Limits.languageCount).contains(names.count), Set(names).count == names.count,
            !names.dropFirst().contains(automatic)
        else { return nil }
        for name in names {
            let isPlain = name.utf8.allSatisfy { byte in
                (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
                    || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
                    || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                    || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "/")
            }
            guard isPlain, !name.isEmpty, name.first != "/", name.last != "/", name.first != "-" else { return nil }
        }
        return names
    }

    /// What people write, in the form of a specification: "deu, eng" is "deu+eng". Words for languages ("de", "français") stay:
    /// only who has the models knows whether one is called so. Nil for what can be no language.
    package static func written(_ text: String) -> String? {
        if names(in: text) != nil { return text }
        guard text.utf8.count <= Limits.languageByteCount else { return nil }
        let words = text.split(omittingEmptySubsequences: false) { "+,;".contains($0) }.map { word in
            let start = word.drop(while: \.isWhitespace)
            return start.lastIndex { !$0.isWhitespace }.map { String(start[...$0]) } ?? ""
        }
        guard words.count <= Limits.languageCount, Set(words).count == words.count,
            !words.dropFirst().contains(automatic)
        else { return nil }
        let isForm = words.allSatisfy { word in
            // Letters of other alphabets are letters, too.
            let plain = word.unicodeScalars.map { scalar -> Unicode.Scalar in
                let isLetter = scalar.properties.isAlphabetic || scalar.properties.generalCategory == .nonspacingMark
                return !scalar.isASCII && isLetter ? "x" : scalar
            }
            return names(in: String(String.UnicodeScalarView(plain))) != nil
        }
        return isForm ? words.joined(separator: "+") : nil
    }
}
