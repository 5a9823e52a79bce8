// The patterns with which `relabel --match` selects files.

/// A pattern that a whole path is compared with: `*` stands for any bytes, `/` too, and `?` for one.
///
/// Unlike in a shell, `[` and `\` are themselves: `*scan [1].png` names one file, and must not also take `scan 1.png`.
package struct PathPattern: Hashable, Sendable {
    private let pattern: [UInt8]

    package init(_ pattern: [UInt8]) { self.pattern = pattern }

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
            } else if position < pattern.count,
                pattern[position] == UInt8(ascii: "?") || pattern[position] == text[index]
            {
                position += 1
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
}
