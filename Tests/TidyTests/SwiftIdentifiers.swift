// Finds the identifiers in Swift source text.

/// A lexer that reports identifiers and skips comments, string literals and raw identifiers such as test names.
/// The code inside string interpolations is included. A bare regex literal is read as code.
struct SwiftIdentifiers {
    struct Identifier: Equatable {
        let name: String
        let line: Int
        /// Whether it follows a keyword that declares it, such as `let` or `struct`.
        let isDeclaration: Bool
    }

    private static let declarationKeywords: Set<String> = [
        "let", "var", "func", "case", "for", "struct", "class", "enum", "actor", "protocol", "typealias",
    ]

    private let bytes: UnsafeBufferPointer<UInt8>
    private var index = 0
    private var line = 1
    private var found: [Identifier] = []

    static func all(in text: String) -> [Identifier] {
        Array(text.utf8).withUnsafeBufferPointer { bytes in
            var lexer = SwiftIdentifiers(bytes: bytes)
            lexer.readCode(isInterpolation: false)
            return lexer.found
        }
    }

    private init(bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

    private mutating func readCode(isInterpolation: Bool) {
        var (depth, followsKeyword) = (0, false)
        while index < bytes.count {
            let byte = bytes[index]
            if byte == 0x20 {
                index += 1
                continue
            }
            if Self.isIdentifierByte(byte) {
                let start = index
                while index < bytes.count, Self.isIdentifierByte(bytes[index]) { index += 1 }
                let name = String(decoding: UnsafeBufferPointer(rebasing: bytes[start..<index]), as: UTF8.self)
                found.append(Identifier(name: name, line: line, isDeclaration: followsKeyword))
                followsKeyword = Self.declarationKeywords.contains(name)
                continue
            }
            followsKeyword = false
            switch Unicode.Scalar(byte) {
            case "/": if take("//") { skip(past: "\n") } else if take("/*") { skip(past: "*/") } else { advance() }
            case "`":
                advance()
                skip(past: "`")
            case "#", "\"": readLiteral()
            case "(":
                depth += 1
                advance()
            case ")":
                depth -= 1
                advance()
                if isInterpolation, depth < 0 { return }
            default: advance()
            }
        }
    }

    private mutating func readLiteral() {
        var hashes = ""
        while take("#") { hashes += "#" }
        if !hashes.isEmpty, take("/") { return skip(past: "/" + hashes) }
        guard let quotes = take("\"\"\"") ? "\"\"\"" : take("\"") ? "\"" : nil else { return }
        let (end, escape) = (quotes + hashes, "\\" + hashes)
        while index < bytes.count {
            if bytes[index] == 0x22, take(end) { return }
            if bytes[index] == 0x5C, take(escape), take("(") { readCode(isInterpolation: true) } else { advance() }
        }
    }

    private mutating func skip(past end: String) {
        let first = end.utf8.first
        while index < bytes.count, !(bytes[index] == first && take(end)) { advance() }
    }

    /// Consumes `text` if it comes next.
    private mutating func take(_ text: String) -> Bool {
        guard bytes[index...].starts(with: text.utf8) else { return false }
        for _ in text.utf8 { advance() }
        return true
    }

    private mutating func advance() {
        guard index < bytes.count else { return }
        if bytes[index] == 0x0A { line += 1 }
        index += 1
    }

    private static func isIdentifierByte(_ byte: UInt8) -> Bool {
        let lowercase = byte | 0x20
        return lowercase >= 0x61 && lowercase <= 0x7A || byte >= 0x30 && byte <= 0x39 || byte == 0x5F
    }
}
