// Percent-encoding as AWS Signature Version 4 requires it, and percent-decoding of URLs. Both work on bytes, because an
// object key may contain any byte.

package enum PercentEncoding {
    private static let digits = Array("0123456789ABCDEF".utf8)

    /// Every byte but letters, digits, `-`, `.`, `_`, `~` (and `/` where it is kept) as `%XX`.
    package static func encode(_ bytes: some Sequence<UInt8>, keepsSlash: Bool) -> String {
        encode(bytes) { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": true
            default: keepsSlash && byte == UInt8(ascii: "/")
            }
        }
    }

    /// Every byte that is not plain as `%XX`.
    static func encode(_ bytes: some Sequence<UInt8>, isPlain: (UInt8) -> Bool) -> String {
        var encoded: [UInt8] = []
        encoded.reserveCapacity(bytes.underestimatedCount)
        for byte in bytes {
            if isPlain(byte) {
                encoded.append(byte)
            } else {
                encoded += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    /// The same as `decode`, but `+` is a space, as in a query and in the keys that S3 writes.
    package static func decode(form bytes: some Collection<UInt8>) -> [UInt8] {
        decode(bytes.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 })
    }

    /// Undoes the encoding of a path or of an account. An escape that is none stays as it is.
    package static func decode(_ bytes: some Collection<UInt8>) -> [UInt8] {
        func value(_ digit: UInt8) -> Int? { Character(Unicode.Scalar(digit)).hexDigitValue }
        let bytes = Array(bytes)
        var decoded: [UInt8] = []
        decoded.reserveCapacity(bytes.count)
        var position = 0
        while position < bytes.count {
            let byte = bytes[position]
            if byte == UInt8(ascii: "%"), position + 2 < bytes.count, let high = value(bytes[position + 1]),
                let low = value(bytes[position + 2])
            {
                decoded.append(UInt8(high << 4 | low))
                position += 3
                continue
            }
            decoded.append(byte)
            position += 1
        }
        return decoded
    }
}
