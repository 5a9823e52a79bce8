// A PNG without a palette may call one colour transparent (tRNS, ISO/IEC 15948 §11.3.2.1). leptonica ignores that in a
// colour image, and takes a grey one for transparent all over.

/// The transparent colour of a grey or RGB PNG.
struct PNGColourKey {
    /// A grey value or 0xRRGGBB, as leptonica decodes it; nil where the chunk is malformed.
    let colour: UInt32?
    /// Where the chunk stands in the file.
    let chunk: Range<Int>

    /// Nil where a PNG has no such colour.
    init?(_ view: ByteView) {
        guard let depth = view.byte(24), let type = view.byte(25), type == 0 || type == 2 else { return nil }
        var position = 8
        while !view.starts(with: "tRNS", at: position + 4) {
            guard let length = view.uint32(position, bigEndian: true), !view.starts(with: "IDAT", at: position + 4)
            else { return nil }
            position += length + 12
        }
        guard let length = view.uint32(position, bigEndian: true), position + length + 12 <= view.count else {
            return nil
        }
        chunk = position..<(position + length + 12)
        guard length == (type == 0 ? 2 : 6) else {
            colour = nil
            return
        }
        // Each sample has two bytes here; of 16 bits leptonica keeps the upper 8.
        let offsets = stride(from: position + (depth == 16 ? 8 : 9), to: position + 8 + length, by: 2)
        var value: UInt32 = 0
        for offset in offsets { value = value << 8 | UInt32(view.bytes[offset]) }
        colour = value
    }
}
