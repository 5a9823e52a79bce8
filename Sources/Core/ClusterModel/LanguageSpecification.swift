// Validates and normalises the language specification of a job, from what users type ("deu, eng") to Tesseract's form
// ("deu+eng").

/// "deu+eng": the models of a job, in the order in which Tesseract gets them. "auto": the one that a page is in, among all
/// that are installed; "auto+deu+eng": among these.
package enum LanguageSpecification {
    /// First name of a specification that leaves the choice to whoever sees the page.
    package static let automatic = "auto"

    /// Whether the language is found out page by page.
    package static func isAutomatic(_ specification: String) -> Bool {
        specification == automatic || specification.hasPrefix(automatic + "+")
    }

    /// The names in a specification, or nil when it is malformed: 1...16 names of letters, digits and `_-/.@()`
    /// (`script/Fraktur`), joined by `+`, no name twice, none that could leave the model directory, `auto` only as the first.
    package static func names(in specification: String) -> [String]? {
        guard specification.utf8.count <= Limits.languageByteCount else { return nil }
        // Every record of every message is checked, and nearly all have a name like "eng".
        let letters: ClosedRange<UInt8> = UInt8(ascii: "a")...UInt8(ascii: "z")
        if !specification.isEmpty, specification.utf8.allSatisfy({ letters.contains($0) }) { return [specification] }
        let names = specification.split(separator: "+", omittingEmptySubsequences: false).map(String.init)
        guard (1...Limits.languageCount).contains(names.count), Set(names).count == names.count,
            !names.dropFirst().contains(automatic)
        else { return nil }
        for name in names {
            let isPlain = name.unicodeScalars.allSatisfy { scalar in
                scalar.properties.isAlphabetic || scalar.properties.generalCategory == .nonspacingMark
                    || ("0"..."9").contains(scalar) || "_-/.@()".unicodeScalars.contains(scalar)
            }
            let folders = name.split(separator: "/", omittingEmptySubsequences: false)
            guard isPlain, name.first != "-", folders.first?.isEmpty == false, folders.last?.isEmpty == false,
                !folders.contains(where: { $0.hasPrefix(".") })
            else { return nil }
        }
        return names
    }

    /// What people write, in the form of a specification: "deu, eng" is "deu+eng". Words for languages ("de", "français") stay:
    /// only who has the models knows whether one is called so. Nil for what can be no language.
    package static func written(_ text: String) -> String? {
        if names(in: text) != nil { return text }
        guard text.utf8.count <= Limits.languageByteCount else { return nil }
        let words = text.split(omittingEmptySubsequences: false) { "+,;|".contains($0) }.map { word in
            let start = word.drop(while: \.isWhitespace)
            return start.lastIndex { !$0.isWhitespace }.map { String(start[...$0]) } ?? ""
        }
        let specification: String = words.joined(separator: "+")
        return names(in: specification) == nil ? nil : specification
    }
}
