import ClusterModel
internal import Glibc

/// Text without a mark that is not UTF-8.
package enum LegacyText {
    /// What bytes say in the code page in which spreadsheets save "CSV" on a western Windows; nil for UTF-8.
    package static func reading(_ bytes: [UInt8]) -> String? {
        guard String(validating: bytes, as: UTF8.self) == nil else { return nil }
        // FoundationEssentials has no such encoding. Outside of 0x80...0x9F it is Latin-1.
        let scalars = bytes.map { (0x80...0x9F).contains($0) ? windowsScalars[Int($0) - 0x80] : Unicode.Scalar($0) }
        return scalars.contains("\u{FFFD}") ? nil : String(String.UnicodeScalarView(scalars))
    }

    private static let windowsScalars: [Unicode.Scalar] = Array(
        "€\u{FFFD}‚ƒ„…†‡ˆ‰Š‹Œ\u{FFFD}Ž\u{FFFD}\u{FFFD}‘’“”•–—˜™š›œ\u{FFFD}žŸ".unicodeScalars)

    /// An XML document in UTF-8. One that is valid UTF-8 stays as it is, because editors leave an outdated declaration.
    /// Nil if it needs a converter that this process lacks. A worker's sandbox loads none.
    package static func xml(_ given: [UInt8]) -> [UInt8]? {
        let bytes: [UInt8] = EncodedText.utf8(given)
        guard String(validating: bytes, as: UTF8.self) == nil else { return bytes }
        let declaration: [Substring] = String(decoding: bytes.prefix { $0 != UInt8(ascii: ">") }, as: UTF8.self)
            .split { $0.isWhitespace || "=\"'".contains($0) }
        let declared: String = declaration.drop { $0 != "encoding" }.dropFirst().first?.lowercased() ?? "utf-8"
        let isWestern: Bool = ["utf-8", "us-ascii", "iso-8859-1", "latin1", "windows-1252"].contains(declared)
        return isWestern ? reading(bytes).map { Array($0.utf8) } ?? bytes : converted(bytes, from: declared)
    }

    /// Nil if this system lacks the encoding, or if the bytes are not valid in it.
    private static func converted(_ bytes: [UInt8], from encoding: String) -> [UInt8]? {
        let converter: iconv_t? = iconv_open("UTF-8", encoding)
        guard Int(bitPattern: converter) != -1 else { return nil }
        defer { iconv_close(converter) }
        var (input, output): ([UInt8], [UInt8]) = (bytes, Array(repeating: 0, count: 3 * bytes.count))
        var (unread, free): (Int, Int) = (input.count, output.count)
        let status: Int = input.withUnsafeMutableBytes { input in
            output.withUnsafeMutableBytes { output in
                var from: UnsafeMutablePointer<CChar>? = input.baseAddress?.assumingMemoryBound(to: CChar.self)
                var to: UnsafeMutablePointer<CChar>? = output.baseAddress?.assumingMemoryBound(to: CChar.self)
                return iconv(converter, &from, &unread, &to, &free)
            }
        }
        return status == -1 ? nil : output.dropLast(free)
    }

    /// A value that is no name: a language, a column.
    package static func text(_ bytes: some Collection<UInt8>) -> String {
        let bytes = Array(bytes)
        return String(validating: bytes, as: UTF8.self) ?? reading(bytes)
            ?? String(decoding: bytes, as: UTF8.self)
    }
}

extension ExistingOCR {
    /// - Parameter read: the bytes of its file, in any encoding.
    package init(name: String, imageName: String, _ read: Result<[UInt8], Failure>) {
        self.init(name: name, imageName: imageName)
        switch read {
        case .success(let saved):
            bytes = Array(LegacyText.xml(saved)?.prefix(Companion.fileByteLimit) ?? [])
            if bytes.isEmpty { problem = saved.isEmpty ? "it is empty" : "its encoding is unknown; save it as UTF-8" }
        case .failure(let failure):
            let limit: String = "it is larger than \(Companion.fileByteLimit >> 20) MiB"
            problem = failure.code == .tooManyBytes ? limit : failure.detail
        }
    }
}
