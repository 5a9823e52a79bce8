// Glob patterns for paths. Submission and relabelling use them to choose the language of each file.

/// A pattern that a whole path is compared with: `*` stands for any bytes, `/` too, and `?` for one.
package struct PathPattern: Hashable, Sendable {
    /// What `[` and `\` are. One syntax cannot serve both uses: `*scan [1].png` names one file when a batch is
    /// relabelled, and would also take `scan 1.png`.
    package enum Brackets: Hashable, Sendable {
        /// Themselves.
        case literal
        /// `[a-z]`, `[!a-z]` and `[[:digit:]]` stand for one byte of a set, and `\` makes itself of what follows: the
        /// rules of a shell.
        case sets
    }

    private let pattern: [UInt8]
    private let brackets: Brackets

    package init(_ pattern: [UInt8], brackets: Brackets) {
        self.pattern = pattern
        self.brackets = brackets
    }

    /// Whether all of `text` fits. Takes at most as many steps as the lengths of both multiplied.
    package func matches(_ text: [UInt8]) -> Bool {
        var position = 0
        var index = 0
        // Where the latest star stands, and up to where it has eaten the text.
        var star: (pattern: Int, text: Int)?
        while index < text.count {
            if position < pattern.count, pattern[position] == UInt8(ascii: "*") {
                star = (position, index)
                position += 1
            } else if let next = end(of: position, taking: text[index]) {
                position = next
                index += 1
            } else if let last = star {
                star = (last.pattern, last.text + 1)
                position = last.pattern + 1
                index = last.text + 1
            } else {
                return false
            }
        }
        return pattern[position...].allSatisfy { $0 == UInt8(ascii: "*") }
    }

    /// Where the pattern continues after the element at `position`, if that takes `byte`.
    private func end(of position: Int, taking byte: UInt8) -> Int? {
        guard position < pattern.count else { return nil }
        if pattern[position] == UInt8(ascii: "?") { return position + 1 }
        if brackets == .sets {
            if pattern[position] == UInt8(ascii: "["), let set = set(from: position + 1, has: byte) {
                return set.hasByte ? set.end : nil
            }
            if pattern[position] == UInt8(ascii: "\\") {
                return position + 1 < pattern.count && pattern[position + 1] == byte ? position + 2 : nil
            }
        }
        return pattern[position] == byte ? position + 1 : nil
    }

    /// Reads the set whose bracket stands before `start`. Nil when no bracket closes it: then it is none.
    private func set(from start: Int, has byte: UInt8) -> (hasByte: Bool, end: Int)? {
        var position = start
        let isInverted = position < pattern.count && [UInt8(ascii: "!"), UInt8(ascii: "^")].contains(pattern[position])
        if isInverted { position += 1 }
        let first = position
        var hasByte = false
        while position < pattern.count {
            // A bracket at the beginning is a member.
            if pattern[position] == UInt8(ascii: "]"), position > first { return (hasByte != isInverted, position + 1) }
            if let named = namedSet(at: position) {
                hasByte = hasByte || named.contains(byte)
                position = named.end
                continue
            }
            guard let low = member(at: position) else { return nil }
            position = low.end
            var high = low.byte
            if position + 1 < pattern.count, pattern[position] == UInt8(ascii: "-"),
                pattern[position + 1] != UInt8(ascii: "]")
            {
                guard let last = member(at: position + 1) else { return nil }
                (high, position) = last
            }
            hasByte = hasByte || low.byte <= byte && byte <= high
        }
        return nil
    }

    /// A byte in a set: itself, behind a `\`, or as `[.a.]` or `[=a=]`.
    private func member(at position: Int) -> (byte: UInt8, end: Int)? {
        if pattern[position] == UInt8(ascii: "\\") {
            return position + 1 < pattern.count ? (pattern[position + 1], position + 2) : nil
        }
        let named = pattern[position...].prefix(5)
        if named.count == 5, named.first == UInt8(ascii: "["), named.last == UInt8(ascii: "]"),
            [UInt8(ascii: "."), UInt8(ascii: "=")].contains(named[position + 1]),
            named[position + 1] == named[position + 3]
        {
            return (named[position + 2], position + 5)
        }
        return (pattern[position], position + 1)
    }

    /// `[:digit:]` and its like, inside a set.
    private func namedSet(at position: Int) -> (contains: (UInt8) -> Bool, end: Int)? {
        guard pattern[position...].starts(with: "[:".utf8) else { return nil }
        let name = pattern[(position + 2)...].prefix { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }
        guard pattern[name.endIndex...].starts(with: ":]".utf8) else { return nil }
        return (Self.members(of: String(decoding: name, as: UTF8.self)), name.endIndex + 2)
    }

    /// The sets of POSIX, in ASCII; one that is unknown has no members.
    private static func members(of name: String) -> (UInt8) -> Bool {
        let lower = UInt8(ascii: "a")...UInt8(ascii: "z")
        let upper = UInt8(ascii: "A")...UInt8(ascii: "Z")
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        let visible: ClosedRange<UInt8> = 0x21...0x7E
        func isLetterOrDigit(_ byte: UInt8) -> Bool {
            lower.contains(byte) || upper.contains(byte) || digits.contains(byte)
        }
        return switch name {
        case "alnum": isLetterOrDigit
        case "alpha": { lower.contains($0) || upper.contains($0) }
        case "blank": { $0 == 0x20 || $0 == 0x09 }
        case "cntrl": { $0 < 0x20 || $0 == 0x7F }
        case "digit": digits.contains
        case "graph": visible.contains
        case "lower": lower.contains
        case "print": { $0 == 0x20 || visible.contains($0) }
        case "punct": { visible.contains($0) && !isLetterOrDigit($0) }
        case "space": { $0 == 0x20 || (0x09...0x0D).contains($0) }
        case "upper": upper.contains
        case "xdigit": { digits.contains($0) || (0x61...0x66).contains($0 | 0x20) }
        default: { _ in false }
        }
    }
}
