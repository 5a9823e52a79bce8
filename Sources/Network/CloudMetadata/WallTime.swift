// Times as metadata services and credential services write them. Nothing in them traps, whatever stands there.

internal import ClusterModel

/// A moment of the wall clock, in seconds since 1970, UTC.
package struct WallTime: Hashable, Comparable, Sendable {
    package let seconds: Int64

    package init(seconds: Int64) { self.seconds = seconds }

    package static func < (left: WallTime, right: WallTime) -> Bool { left.seconds < right.seconds }

    private static let textByteCount = 64

    /// "2017-09-18T08:22:00Z", with a fraction (cut off) or an offset ("+00:00"), or "Mon, 19 Sep 2016 18:29:47 GMT".
    /// Returns nil for anything else.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.textByteCount else { return nil }
        let internet = Self.internet(Array(text.utf8))
        guard let time = internet?.time ?? CivilTime(mail: text), time.year >= 1_970 else { return nil }
        seconds = time.secondsSince1970 - (internet?.offset ?? 0)
    }

    /// "12:34:56", UTC.
    package var clock: String { CivilTime(secondsSince1970: seconds).clock }

    /// RFC 3339.
    private static func internet(_ bytes: [UInt8]) -> (time: CivilTime, offset: Int64)? {
        guard let time = CivilTime(beginning: bytes) else { return nil }
        var rest = bytes[19...]
        if rest.first == UInt8(ascii: ".") {
            let fraction = rest.dropFirst().prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            guard !fraction.isEmpty else { return nil }
            rest = rest[fraction.endIndex...]
        }
        return offset(rest).map { (time, $0) }
    }

    /// "Z", "+HH:MM" or "+HHMM", in seconds.
    private static func offset(_ bytes: ArraySlice<UInt8>) -> Int64? {
        guard let first = bytes.first else { return nil }
        if bytes.count == 1 { return first | 0x20 == UInt8(ascii: "z") ? 0 : nil }
        guard first == UInt8(ascii: "+") || first == UInt8(ascii: "-") else { return nil }
        let digits = bytes.dropFirst().filter { $0 != UInt8(ascii: ":") }
        guard digits.count == 4, let hours = CivilTime.number(digits[..<2]),
            let minutes = CivilTime.number(digits[2...]), hours < 24, minutes < 60
        else { return nil }
        return Int64((first == UInt8(ascii: "-") ? -1 : 1) * (hours * 3_600 + minutes * 60))
    }
}
