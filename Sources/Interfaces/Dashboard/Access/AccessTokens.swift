// The two secrets that open a node's pages: one to read, one to change.

import ClusterModel

/// Tokens of a file with a line for each: "read TOKEN" and "operator TOKEN".
package struct AccessTokens: Hashable, Sendable {
    package let read: String
    package let operating: String

    /// Bytes of a new token; a shorter one of a file that somebody wrote is refused.
    private static let byteCount = 32
    private static let leastLength = 32
    private static let mostLength = 256

    /// Makes new ones.
    package init() {
        read = Self.random()
        operating = Self.random()
    }

    /// Reads those of a file. Throws `OperationError`, whose message goes behind the file's name.
    package init(text: String) throws(OperationError) {
        var found: [Substring: Substring] = [:]
        // Some editors begin a file with a byte order mark.
        for line in text.drop(while: { $0 == "\u{FEFF}" }).split(whereSeparator: \.isNewline) {
            let parts = line.split(whereSeparator: \.isWhitespace)
            guard let first = parts.first, !first.hasPrefix("#") else { continue }
            guard parts.count == 2, ["read", "operator"].contains(parts[0]) else {
                throw OperationError("a line is neither 'read TOKEN' nor 'operator TOKEN'", kind: .badUsage)
            }
            guard found.updateValue(parts[1], forKey: parts[0]) == nil else {
                throw OperationError("there are two tokens '\(parts[0])'", kind: .badUsage)
            }
            guard (Self.leastLength...Self.mostLength).contains(parts[1].utf8.count),
                parts[1].allSatisfy(Self.isLetter)
            else {
                throw OperationError(
                    "the token '\(parts[0])' does not have \(Self.leastLength)...\(Self.mostLength) letters, digits, '-' or '_'",
                    kind: .badUsage)
            }
        }
        guard !found.isEmpty else { throw OperationError("it holds no tokens", kind: .badUsage) }
        guard let read = found["read"], let operating = found["operator"], read != operating else {
            throw OperationError("it needs two different tokens, 'read' and 'operator'", kind: .badUsage)
        }
        self.read = String(read)
        self.operating = String(operating)
    }

    /// What the file holds.
    package var text: String { "read \(read)\noperator \(operating)\n" }

    /// What a token allows; nil for a wrong one. Takes the same time whatever is wrong with it.
    func role(of token: String) -> Role? {
        let isRead = Self.isEqual(token, read)
        let isOperating = Self.isEqual(token, operating)
        return isOperating ? .operating : isRead ? .reading : nil
    }

    static func random() -> String { HexText.text((0..<byteCount).map { _ in .random(in: .min ... .max) }) }

    static func isEqual(_ one: String, _ other: String) -> Bool {
        let (one, other) = (Array(one.utf8), Array(other.utf8))
        guard one.count == other.count else { return false }
        return zip(one, other).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }

    /// What needs no quotes in a cookie, a header or an address.
    private static func isLetter(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber || character == "-" || character == "_")
    }
}

/// What a visitor may do.
package enum Role: Hashable, Sendable {
    case reading
    case operating
}
