// Writes and reads numbers and texts as bits. One function describes a value for both directions: it is given the value,
// which encoding leaves as decoding will find it, and decoding sets it.
//
// Invariant: no input traps, and what is decoded is bounded by the input's size and by `elementLimit`.

/// The bytes are no page of a known version, or a page is beyond the limits of the coding.
struct CodingFailure: Error {}

struct BitCoder {
    /// The largest magnitude of a coordinate, a count or a factor.
    static let magnitudeLimit: Int = 1 << 24
    /// The most regions, paragraphs, lines, words, details and table cells of one page together.
    private static let elementLimit: Int = 1 << 20

    let isDecoding: Bool
    private(set) var bytes: [UInt8]
    /// In bits.
    private var position: Int = 0
    private var elementCount: Int = 0

    /// - Parameter bytes: nil to encode.
    init(decoding bytes: [UInt8]?) { (isDecoding, self.bytes) = (bytes != nil, bytes ?? []) }

    var isAtEnd: Bool { (position + 7) / 8 == bytes.count }

    /// Codes a flag, and returns it.
    mutating func flag(_ value: Bool) throws(CodingFailure) -> Bool {
        defer { position += 1 }
        let mask: UInt8 = 0x80 &>> UInt8(position & 7)
        if isDecoding {
            guard position >> 3 < bytes.count else { throw CodingFailure() }
            return bytes[position >> 3] & mask != 0
        }
        if position & 7 == 0 { bytes.append(0) }
        if value { bytes[position >> 3] |= mask }
        return value
    }

    /// Codes the lowest bits of a value, and returns them.
    mutating func bits(_ value: UInt64, count: Int) throws(CodingFailure) -> UInt64 {
        var result: UInt64 = 0
        for bit in (0..<count).reversed() { result = try result << 1 | (flag(value >> bit & 1 == 1) ? 1 : 0) }
        return result
    }

    /// Codes a number from 0 to `limit` with the exponential Golomb code, and returns it.
    ///
    /// - Parameter order: numbers below 2 to this power take one bit more than that.
    mutating func number(_ value: Int, order: Int = 0, limit: Int = magnitudeLimit) throws(CodingFailure) -> Int {
        guard isDecoding || (0...limit).contains(value) else { throw CodingFailure() }
        let shifted: UInt64 = isDecoding ? 0 : UInt64(value + 1 << order)
        var count: Int = order
        while try flag(shifted >> (count + 1) != 0) {
            count += 1
            guard count <= 32 else { throw CodingFailure() }
        }
        let result = Int(try bits(shifted, count: count) | 1 << count) - 1 << order
        guard result <= limit else { throw CodingFailure() }
        return result
    }

    mutating func optional(_ value: Int?) throws(CodingFailure) -> Int? {
        try flag(value != nil) ? try number(value ?? 0) : nil
    }

    mutating func choice<Value: RawRepresentable<Int>>(_ value: inout Value) throws(CodingFailure) {
        guard let chosen = Value(rawValue: try number(value.rawValue)) else { throw CodingFailure() }
        value = chosen
    }

    /// Rounds a coordinate to whole pixels, and codes its distance from a whole number that both directions know.
    mutating func pixels(_ value: inout Double, near: Double, order: Int) throws(CodingFailure) {
        let limit = Double(Self.magnitudeLimit)
        let step = isDecoding || value.isNaN ? 0 : Int(min(max(value, -limit), limit).rounded() - near)
        let folded: Int = try number(step < 0 ? -2 * step - 1 : 2 * step, order: order, limit: 1 << 30)
        value = near + Double(folded & 1 == 1 ? -(folded + 1) / 2 : folded / 2)
        guard abs(value) <= limit else { throw CodingFailure() }
    }

    /// Codes a number exactly, in one bit if it is the expected one.
    mutating func exact(_ value: inout Double, expected: Double = 0) throws(CodingFailure) {
        value = try flag(value == expected) ? expected : Double(bitPattern: try bits(value.bitPattern, count: 64))
        guard abs(value) <= Double(Self.magnitudeLimit) else { throw CodingFailure() }
    }

    /// Codes a length with single precision, which is Tesseract's. Whole ones take fewer bits.
    mutating func length(_ value: inout Double) throws(CodingFailure) {
        let single: Float = abs(value) <= Double(Self.magnitudeLimit) ? Float(value) : 0
        if try flag(single.sign == .plus && single == single.rounded()) {
            value = Double(try number(Int(single), order: 4))
        } else {
            value = Double(Float(bitPattern: UInt32(try bits(UInt64(single.bitPattern), count: 32))))
        }
        guard abs(value) <= Double(Self.magnitudeLimit) else { throw CodingFailure() }
    }

    /// Codes a confidence exactly, by how many values of its type lie between it and 100.
    mutating func confidence(_ value: inout Float) throws(CodingFailure) {
        let (top, own) = (Int(Float(100).bitPattern), Int((value > 0 ? min(value, 100) : 0).bitPattern))
        value = Float(bitPattern: UInt32(top - (try number(top - own, order: 19, limit: top))))
    }

    mutating func text(_ value: inout String, byteLimit: Int = magnitudeLimit) throws(CodingFailure) {
        let given: [UInt8] = Array(value.utf8)
        var coded: [UInt8] = []
        for index in 0..<(try number(given.count, order: 1, limit: byteLimit)) {
            coded.append(UInt8(try bits(isDecoding ? 0 : UInt64(given[index]), count: 8)))
        }
        value = String(decoding: coded, as: UTF8.self)
    }

    /// Codes the length of a list, and returns its indices. Decoding fills it with copies of `empty`.
    mutating func indices<Element>(of list: inout [Element], empty: Element, order: Int = 0) throws(CodingFailure)
        -> Range<Int>
    {
        let count: Int = try number(list.count, order: order)
        try charge(count)
        guard isDecoding else { return list.indices }
        guard count <= 8 * bytes.count - position else { throw CodingFailure() }
        list = Array(repeating: empty, count: count)
        return list.indices
    }

    /// Counts elements towards the limit.
    mutating func charge(_ count: Int) throws(CodingFailure) {
        elementCount += count
        guard elementCount <= Self.elementLimit else { throw CodingFailure() }
    }
}
