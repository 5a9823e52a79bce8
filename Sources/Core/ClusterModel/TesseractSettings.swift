// Validates and normalises the options that correspond to `-c`, `--user-words` and `--user-patterns` of the tesseract
// command.

/// Tesseract's variables, as lines of NAME=VALUE.
package enum TesseractVariables {
    static let expected: String =
        "NAME=VALUE of a variable that touches no file and no debug output; see docs/guides/tesseract.md"
    private static let countLimit: Int = 64
    private static let lineByteLimit: Int = 4_096

    /// Parts of the names of variables that read or write files, open windows, print, train, or replace one of our options.
    private static let forbidden: [String] = [
        "file", "suffix", "_dir", "debug", "dump", "write", "save", "output_", "print", "display", "show", "view",
        "plot",
        "draw", "interactive", "train", "learn", "ambigs", "applybox", "resegment", "make_boxes", "tessedit_create_",
        "load_sublangs", "ocr_engine_mode", "pageseg_mode", "page_number", "page_separator", "init_config_only",
        "parallelize", "dotproduct", "curl", "textonly_pdf", "jpg_quality",
    ]

    /// The variables of a profile.
    package static func pairs(in text: String) -> [(name: String, value: String)] {
        text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" }).map { line in
            let name = String(decoding: line.utf8.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self)
            return (name, String(decoding: line.utf8.dropFirst(name.utf8.count + 1), as: UTF8.self))
        }
    }

    /// Sorted by name, with the last value of each; nil if one is malformed or forbidden.
    @Sendable static func normalised(_ text: String) -> String? {
        var values: [String: String] = [:]
        for line in text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" }) {
            guard line.utf8.contains(UInt8(ascii: "=")), line.utf8.count <= lineByteLimit,
                line.utf8.allSatisfy({ $0 >= 0x20 }), let (name, value) = pairs(in: String(line)).first, !name.isEmpty,
                name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }),
                !forbidden.contains(where: { part in name.indices.contains { name[$0...].hasPrefix(part) } })
            else { return nil }
            values[name] = value
        }
        guard values.count <= countLimit else { return nil }
        return values.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: "\n")
    }
}

/// User words or patterns.
package enum WordList {
    package static let byteLimit: Int = 256 << 10
    static let expected: String = "UTF-8 text of at most \(byteLimit >> 10) KiB without control characters"

    /// Its lines, without a byte order mark, carriage returns, spaces around them and empty ones.
    @Sendable static func normalised(_ text: String) -> String? {
        guard text.utf8.count <= byteLimit else { return nil }
        let bytes: [UInt8] = Array(text.utf8.dropFirst(text.utf8.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0))
        let lines: [ArraySlice<UInt8>] = bytes.split { $0 == 0x0A || $0 == 0x0D }.compactMap { line in
            // Tesseract ignores a word with a space.
            let start: ArraySlice<UInt8> = line.drop { $0 == 0x20 }
            return start.lastIndex { $0 != 0x20 }.map { start[...$0] }
        }
        guard lines.allSatisfy({ $0.allSatisfy { $0 >= 0x20 } }) else { return nil }
        return String(decoding: Array(lines.joined(separator: [0x0A])), as: UTF8.self)
    }
}
