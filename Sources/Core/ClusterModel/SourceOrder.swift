// The orders in which an export can list its sources. The nodes that sort their parts of an export and the process that
// merges them must use the same sort keys.

package enum SourceOrder: String, Hashable, CaseIterable, Sendable {
    /// 1.tif, 10.tif, 2.tif
    case bytes
    /// 1.tif, 2.tif, 10.tif
    case natural

    /// Bytes by which sources are sorted. No two sources have the same.
    package func key(of source: [UInt8]) -> [UInt8] {
        guard self == .natural else { return source }
        var key: [UInt8] = []
        key.reserveCapacity(2 * source.count + 8)
        var rest = source[...]
        while let first = rest.first {
            let digits = rest.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            guard !digits.isEmpty else {
                key.append(first)
                rest.removeFirst()
                continue
            }
            // The number of its digits before a number: the longer one is the greater one. No byte of it is zero.
            let number = digits.drop { $0 == UInt8(ascii: "0") }
            key += [
                UInt8(ascii: "0"), UInt8(clamping: 1 + number.count >> 7), UInt8(clamping: 1 + number.count & 0x7F),
            ]
            key += number
            rest = rest.dropFirst(digits.count)
        }
        // "7" and "007" differ in what follows only. A source holds no zero byte.
        return key + [0] + source
    }

    /// Bytes by which the pages of one document are sorted, as a file manager shows them: in natural order, whatever their
    /// case, and "scan.png" before "scan (2).png".
    package static func pageKey(of path: [UInt8]) -> [UInt8] {
        let parts: [ArraySlice<UInt8>] = path.split(separator: UInt8(ascii: "/"))
        return parts.enumerated().flatMap { index, part -> [UInt8] in
            var plain: [UInt8] = part.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
            if index == parts.count - 1, let dot = plain.lastIndex(of: UInt8(ascii: ".")) { plain[dot] = 1 }
            return natural.key(of: plain) + [0] + part + [0]
        }
    }
}
