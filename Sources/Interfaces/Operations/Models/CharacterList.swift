// The characters of a PP-OCR export, from its inference.yml. PaddleOCR writes that file with PyYAML, so the list is a block
// sequence of one-line scalars, and no more of YAML is parsed here.

import ClusterModel

enum CharacterList {
    private static let escapes: [Unicode.Scalar: Unicode.Scalar] = [
        "\\": "\\", "\"": "\"", "/": "/", " ": " ", "t": "\t", "N": "\u{85}", "_": "\u{A0}", "L": "\u{2028}",
        "P": "\u{2029}",
    ]
    private static let hexDigitCounts: [Unicode.Scalar: Int] = ["x": 2, "u": 4, "U": 8]

    /// The entries of `character_dict`, one per line. Throws `OperationError`.
    static func lines(fromYAML yaml: [UInt8]) throws -> [UInt8] {
        // By bytes and scalars: a combining mark would form one Character with the space or quote before it.
        let blanks: [UInt8] = Array(" \r".utf8)
        let lines: [[Unicode.Scalar]] = yaml.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map
        { line in
            var line: ArraySlice<UInt8> = line.drop(while: blanks.contains)
            while line.last.map(blanks.contains) == true { line.removeLast() }
            return Array(String(decoding: line, as: UTF8.self).unicodeScalars)
        }
        let start: Int = lines.firstIndex { $0.elementsEqual("character_dict:".unicodeScalars) } ?? lines.count
        var list = String.UnicodeScalarView()
        for (index, line) in lines.enumerated().dropFirst(start + 1) {
            guard line.starts(with: "- ".unicodeScalars) else { break }
            guard let entry = scalar(line.dropFirst(2)), !entry.isEmpty, !entry.contains("\n"), !entry.contains("\0")
            else {
                throw OperationError(
                    "inference.yml, line \(index + 1): the character cannot be read",
                    hint: "use the unmodified file of the export")
            }
            list += entry + ["\n"]
        }
        guard !list.isEmpty else {
            throw OperationError(
                "inference.yml has no character_dict list",
                hint: "use the file of a recognition model, such as PP-OCRv6_tiny_rec_onnx")
        }
        return Array(String(list).utf8)
    }

    /// A plain, single-quoted or double-quoted scalar; nil if it is malformed.
    private static func scalar(_ text: ArraySlice<Unicode.Scalar>) -> [Unicode.Scalar]? {
        guard let quote = text.first, quote == "'" || quote == "\"" else { return Array(text) }
        guard text.count >= 2, text.last == quote else { return nil }
        var rest: ArraySlice<Unicode.Scalar> = text.dropFirst().dropLast()
        var value: [Unicode.Scalar] = []
        while let next = rest.popFirst() {
            if quote == "'", next == "'", rest.popFirst() != "'" { return nil }
            guard let decoded = quote == "\"" && next == "\\" ? escape(&rest) : next else { return nil }
            value.append(decoded)
        }
        return value
    }

    private static func escape(_ rest: inout ArraySlice<Unicode.Scalar>) -> Unicode.Scalar? {
        guard let kind = rest.popFirst() else { return nil }
        guard let count = hexDigitCounts[kind] else { return escapes[kind] }
        guard rest.count >= count else { return nil }
        defer { rest = rest.dropFirst(count) }
        return UInt32(String(String.UnicodeScalarView(rest.prefix(count))), radix: 16).flatMap(Unicode.Scalar.init)
    }
}
