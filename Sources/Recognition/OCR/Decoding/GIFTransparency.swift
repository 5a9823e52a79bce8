// A GIF may call one colour of its palette transparent. Viewers show the paper there, decoders the colour: mostly black.

/// Finds and whitens the transparent colour.
enum GIFTransparency {
    /// A copy of a GIF in which the transparent colour of its first image is white; nil where none is transparent, or it is white.
    static func onWhite(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
        let view = ByteView(bytes)
        guard let screenFlags = view.byte(10) else { return nil }
        var position = 13 + ImageHeader.colourTableByteCount(screenFlags)
        var transparent: Int?
        while let introducer = view.byte(position) {
            if introducer == 0x21 {
                // Graphic control extension (GIF89a §23).
                if view.byte(position + 1) == 0xF9, let flags = view.byte(position + 3), flags & 1 != 0 {
                    transparent = view.byte(position + 6).map(Int.init)
                }
                position = ImageHeader.skippingSubBlocks(view, from: position + 2)
                continue
            }
            guard introducer == 0x2C, let index = transparent, let flags = view.byte(position + 9) else { return nil }
            let isLocal = flags & 0x80 != 0
            let tableSize = ImageHeader.colourTableByteCount(isLocal ? flags : screenFlags)
            let colour = (isLocal ? position + 10 : 13) + 3 * index
            guard 3 * index < tableSize, view.part(colour, 3).count == 3,
                view.part(colour, 3).bytes.contains(where: { $0 != 0xFF })
            else { return nil }
            var copy = Array(bytes)
            for offset in 0..<3 { copy[colour + offset] = 0xFF }
            return copy
        }
        return nil
    }
}
