// Times as object stores and web servers write them.

internal import ClusterModel

/// Times that servers write.
package enum ServerTime {
    /// Nanoseconds since 1970 of "2024-05-01T10:20:30.000Z" (a fraction of up to nine digits may be left out), nil for
    /// anything else.
    package static func iso8601(_ text: some StringProtocol) -> Int64? {
        let bytes = Array(text.utf8)
        guard (20...30).contains(bytes.count), bytes.last == UInt8(ascii: "Z"), bytes[10] == UInt8(ascii: "T"),
            let time = CivilTime(beginning: bytes)
        else { return nil }
        var fraction: Int64 = 0
        if bytes.count > 20 {
            guard bytes[19] == UInt8(ascii: "."), let digits = CivilTime.number(bytes[20..<(bytes.count - 1)]) else {
                return nil
            }
            fraction = Int64(digits)
            for _ in (bytes.count - 21)..<9 { fraction *= 10 }
        }
        return nanoseconds(time, fraction)
    }

    /// Nanoseconds since 1970 of "Wed, 21 Oct 2015 07:28:00 GMT", nil for anything else.
    package static func http(_ text: some StringProtocol) -> Int64? {
        text.hasSuffix("GMT") ? CivilTime(mail: text).flatMap { nanoseconds($0, 0) } : nil
    }

    private static func nanoseconds(_ time: CivilTime, _ fraction: Int64) -> Int64? {
        let (product, overflow) = time.secondsSince1970.multipliedReportingOverflow(by: 1_000_000_000)
        let (sum, alsoOverflow) = product.addingReportingOverflow(fraction)
        return overflow || alsoOverflow ? nil : sum
    }
}
