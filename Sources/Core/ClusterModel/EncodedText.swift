// Converts text files as Windows editors save them (UTF-8 with a byte-order mark, or UTF-16) to plain UTF-8.

/// Small files that people write: configurations, keys.
package enum EncodedText {
    /// Those of UTF-8 and of the two forms of UTF-16.
    package static let marks: [[UInt8]] = [[0xEF, 0xBB, 0xBF], [0xFF, 0xFE], [0xFE, 0xFF]]

    /// The same text in UTF-8 without a mark; bytes that mark nothing stay as they are.
    package static func utf8(_ bytes: [UInt8]) -> [UInt8] {
        if marks.contains(where: { bytes.starts(with: $0) }), let isBigEndian = UTF16Text.isBigEndian(bytes) {
            var decoder = UTF16Text(isBigEndian: isBigEndian)
            return decoder.decode(bytes, isLast: true)
        }
        return bytes.starts(with: marks[0]) ? Array(bytes.dropFirst(3)) : bytes
    }
}

/// Decodes UTF-16 piece by piece.
package struct UTF16Text {
    package let isBigEndian: Bool
    private var isFirst = true
    /// Half a unit, and the first unit of a pair.
    private var rest: [UInt8] = []

    package init(isBigEndian: Bool) { self.isBigEndian = isBigEndian }

    /// Which of the two forms bytes begin with; nil for neither. Lists have line ends or dots, and so NUL bytes in UTF-16; the
    /// name of a file may begin like a mark, and has none.
    package static func isBigEndian(_ bytes: [UInt8]) -> Bool? {
        guard bytes.count >= 2 else { return nil }
        switch (bytes[0], bytes[1]) {
        case (0xFF, 0xFE) where bytes.contains(0): return false
        case (0xFE, 0xFF) where bytes.contains(0): return true
        case (0, 1...): return true
        case (1..., 0): return false
        default: return nil
        }
    }

    /// The text of the next bytes, as UTF-8.
    package mutating func decode(_ piece: [UInt8], isLast: Bool) -> [UInt8] {
        let bytes = rest + piece
        var units: [UInt16] = []
        units.reserveCapacity(bytes.count / 2)
        var position = 0
        while position + 1 < bytes.count {
            let (first, second) = (UInt16(bytes[position]), UInt16(bytes[position + 1]))
            units.append(isBigEndian ? first << 8 | second : second << 8 | first)
            position += 2
        }
        if !isLast, let last = units.last, UTF16.isLeadSurrogate(last) {
            units.removeLast()
            position -= 2
        }
        rest = Array(bytes[position...])
        if isFirst, let first = units.first {
            isFirst = false
            if first == 0xFEFF { units.removeFirst() }
        }
        return Array(String(decoding: units, as: UTF16.self).utf8)
    }
}
