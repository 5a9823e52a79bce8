// The bytes that a writer produces, with interpolation that is quicker than that of `String` and ignores the locale.

import PageModel

/// UTF-8 under construction.
package struct Markup: ExpressibleByStringInterpolation, StringInterpolationProtocol {
    package private(set) var bytes: [UInt8] = []

    /// The most units of its last decimal that a number may have. More are written as that.
    private static let unitLimit: Double = 1e18
    /// The precision of the stream to which Tesseract writes hOCR.
    private static let significantDigits: Int = 8

    package init(literalCapacity: Int, interpolationCount: Int) {
        bytes.reserveCapacity(literalCapacity + 12 * interpolationCount)
    }

    package init(stringLiteral literal: StaticString) { appendLiteral(literal) }
    package init(stringInterpolation: Markup) { self = stringInterpolation }

    package var string: String { String(decoding: bytes, as: UTF8.self) }

    package static func += (markup: inout Markup, more: Markup) { markup.bytes += more.bytes }

    package mutating func appendLiteral(_ literal: StaticString) { literal.withUTF8Buffer { bytes += $0 } }
    package mutating func appendInterpolation(_ text: String) { bytes += text.utf8 }
    package mutating func appendInterpolation(_ markup: Markup) { bytes += markup.bytes }
    package mutating func appendInterpolation(spaces count: Int) { bytes += repeatElement(0x20, count: max(count, 0)) }

    package mutating func appendInterpolation(_ number: Int) {
        if number < 0 { appendLiteral("-") }
        appendDigits(number.magnitude, count: 1)
    }

    /// Never with an exponent, which PDF does not have.
    ///
    /// - Parameter padded: whether zeros at the end are written.
    package mutating func appendInterpolation(_ value: Double, decimals: Int, padded: Bool = false) {
        let units = value.isFinite ? UInt(min(abs(value) * Self.power(decimals), Self.unitLimit).rounded()) : 0
        if value < 0, units > 0 { appendLiteral("-") }
        appendFraction(units, decimals: decimals, padded: padded)
    }

    /// As C++ prints a number, with "-0" and with ties rounded to even.
    ///
    /// - Parameter decimals: nil for eight significant digits, without zeros at the end.
    mutating func appendInterpolation(printed value: Double, decimals: Int? = nil) {
        var count: Int = decimals ?? Self.significantDigits + 3
        while decimals == nil, count > 0, abs(value) * Self.power(count) >= Self.power(Self.significantDigits) {
            count -= 1
        }
        let units: Double = value.isFinite ? min(abs(value) * Self.power(count), Self.unitLimit) : 0
        if value.sign == .minus { appendLiteral("-") }
        appendFraction(UInt(units.rounded(.toNearestOrEven)), decimals: count, padded: decimals != nil)
    }

    /// As the operands of a PDF operator.
    package mutating func appendInterpolation(_ map: PageMap, decimals: Int) {
        for value in [map.a, map.b, map.c, map.d, map.x] { self += "\(value, decimals: decimals) " }
        appendInterpolation(map.y, decimals: decimals)
    }

    mutating func appendInterpolation(xml text: String) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "&"): appendLiteral("&amp;")
            case UInt8(ascii: "<"): appendLiteral("&lt;")
            case UInt8(ascii: ">"): appendLiteral("&gt;")
            case UInt8(ascii: "\""): appendLiteral("&quot;")
            case UInt8(ascii: "'"): appendLiteral("&#39;")
            default: bytes.append(byte)
            }
        }
    }

    /// The inside of a JSON string.
    mutating func appendInterpolation(json text: String) {
        for byte in text.utf8 {
            if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { appendLiteral("\\") }
            if byte < 0x20 {
                self += "\\u00\(Int(byte >> 4))\(String(byte & 15, radix: 16))"
            } else {
                bytes.append(byte)
            }
        }
    }

    /// Four hexadecimal digits.
    package mutating func appendInterpolation(hex unit: UInt16) {
        for shift in stride(from: 12, through: 0, by: -4) {
            let digit = UInt8(unit >> shift & 15)
            bytes.append(digit < 10 ? 0x30 + digit : 0x37 + digit)
        }
    }

    private static func power(_ exponent: Int) -> Double { (0..<exponent).reduce(1) { power, _ in 10 * power } }

    private mutating func appendFraction(_ units: UInt, decimals: Int, padded: Bool) {
        let one = UInt(Self.power(decimals))
        appendDigits(units / one, count: 1)
        var (fraction, count): (UInt, Int) = (units % one, decimals)
        while !padded, count > 0, fraction % 10 == 0 { (fraction, count) = (fraction / 10, count - 1) }
        guard count > 0 else { return }
        appendLiteral(".")
        appendDigits(fraction, count: count)
    }

    /// With leading zeros up to `count` digits.
    private mutating func appendDigits(_ number: UInt, count: Int) {
        if number >= 10 || count > 1 { appendDigits(number / 10, count: count - 1) }
        bytes.append(0x30 + UInt8(number % 10))
    }
}
