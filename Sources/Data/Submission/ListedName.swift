// A name in a list that people or Windows wrote, and the file that it means.
//
// Invariant: a name is tried as it stands first, whatever its bytes; the other forms only where there is no such file.

internal import ClusterModel
internal import PageFormats
internal import SystemSupport

enum ListedName {
    /// Other forms that a name may have on the disk: without blanks, a CR or quotes around it, with `/` for `\`, from another
    /// code page, with letters and accents joined or apart.
    ///
    /// - Parameter wholeLine: the line of the list, where the name may go on behind its first comma.
    static func otherForms(of name: [UInt8], wholeLine: [UInt8]? = nil) -> [[UInt8]] {
        var written = [name]
        if let wholeLine { written += [wholeLine, trimmed(wholeLine)] }
        let bare = trimmed(name)
        written.append(bare)
        if bare.count > 2, bare.first == quote, bare.last == quote {
            written.append(Array(bare.dropFirst().dropLast()))
        }
        if let last = written.last, last.contains(backslash) {
            written.append(last.map { $0 == backslash ? RawPath.slash : $0 })
        }
        var forms: [[UInt8]] = []
        func add(_ form: [UInt8]) {
            // A lone `\` is not the root folder.
            let isName = form.contains { $0 != RawPath.slash && $0 != RawPath.dot }
            if isName, form != name, !forms.contains(form) { forms.append(form) }
        }
        for name in written { add(name) }
        for name in written where name.contains(where: { $0 >= 0x80 }) {
            guard let text = String(validating: name, as: UTF8.self) ?? LegacyText.reading(name) else { continue }
            add(Array(text.normalised(.nfc).utf8))
            add(Array(text.normalised(.nfd).utf8))
        }
        return forms
    }

    /// Why a name leads to no file, where its form tells.
    static func explanation(for name: [UInt8]) -> String? {
        let bare = trimmed(name).drop { $0 == quote }
        let hasDrive = bare.dropFirst().starts(with: [UInt8(ascii: ":"), backslash])
        if hasDrive || bare.starts(with: [backslash, backslash]) {
            return "a Windows path: use the path on this machine, or one relative to the list's folder"
        }
        if String(validating: name, as: UTF8.self) == nil { return "the list is not in UTF-8: save it as 'CSV UTF-8'" }
        return nil
    }

    /// A URL without blanks or a CR around it; nil for other names.
    static func url(_ name: [UInt8]) -> [UInt8]? {
        let bare = trimmed(name)
        return SourceReference(bytes: bare).remoteScheme == nil ? nil : bare
    }

    /// Without the blanks, tabs and CR around it.
    static func trimmed(_ bytes: some BidirectionalCollection<UInt8>) -> [UInt8] {
        func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 || byte == 0x0D }
        let start = bytes.drop(while: isBlank)
        return start.lastIndex { !isBlank($0) }.map { Array(start[...$0]) } ?? []
    }

    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")
}
