// BMPs that leptonica does not take: packed with run lengths, with bit fields, with old headers, cut off, or with bytes behind
// the pixels. They are rewritten in the one form that it reads.

import ClusterModel

/// A BMP whose header was read.
struct BitmapFile {
    private enum Packing: Equatable {
        case none
        /// Run lengths of 8 or 4 bits a pixel.
        case runs
        case fields
    }

    private let view: ByteView
    private let width: Int
    private let height: Int
    private let depth: Int
    private let packing: Packing
    private let isTopFirst: Bool
    private let pixelOffset: Int
    /// Blue, green, red, 0: 1 to 256 times.
    private let palette: [[UInt8]]
    /// Of red, green and blue in a pixel of 16 or 32 bits.
    private let masks: [UInt32]
    /// Pixels a metre, each way.
    private let resolution: (UInt32, UInt32)

    /// Nil for what is no such file.
    ///
    /// - Parameter header: of the same bytes, within the limits.
    init?(_ bytes: UnsafeRawBufferPointer, _ header: ImageHeader) {
        let view = ByteView(bytes)
        guard let offset = view.uint32(10, bigEndian: false), let headerSize = view.uint32(14, bigEndian: false) else {
            return nil
        }
        let isOld = headerSize == 12
        guard let depth = view.uint16(isOld ? 24 : 28, bigEndian: false), [1, 2, 4, 8, 16, 24, 32].contains(depth)
        else { return nil }
        let compression = isOld ? 0 : view.uint32(30, bigEndian: false) ?? 0
        switch (compression, depth) {
        case (0, _): packing = .none
        case (1, 8), (2, 4): packing = .runs
        case (3, 16), (3, 32), (6, 16), (6, 32): packing = .fields
        default: return nil
        }
        var masks: [UInt32] = depth == 16 ? [0x7C00, 0x3E0, 0x1F] : [0xFF_0000, 0xFF00, 0xFF]
        if packing == .fields {
            masks = (0..<3).compactMap { view.uint32(54 + 4 * $0, bigEndian: false).map(UInt32.init) }
            guard masks.count == 3, masks.allSatisfy({ $0 != 0 }) else { return nil }
        }
        var palette: [[UInt8]] = []
        let entrySize = isOld ? 3 : 4
        let named = isOld ? 0 : view.uint32(46, bigEndian: false) ?? 0
        for index in 0..<(depth <= 8 ? (named > 0 ? min(named, 1 << depth) : 1 << depth) : 0) {
            let entry = view.part(14 + headerSize + index * entrySize, 3)
            guard entry.count == 3 else { return nil }
            palette.append(Array(entry.bytes) + [0])
        }
        // Zero bytes end rows: those that a copy which was not finished has at its end would pass for empty ones.
        let tail = view.zeroTail
        self.view = packing == .runs && tail >= 64 ? view.part(0, view.count - tail) : view
        self.masks = masks
        self.palette = palette
        self.depth = depth
        (width, height, pixelOffset) = (header.width, header.height, offset)
        isTopFirst = !isOld && (view.integer(22, as: Int32.self, bigEndian: false) ?? 0) < 0
        resolution =
            isOld
            ? (0, 0) : (UInt32(view.uint32(38, bigEndian: false) ?? 0), UInt32(view.uint32(42, bigEndian: false) ?? 0))
    }

    /// The same image, 8 bits with a palette or 24 bits; notes the rows that are not there, which are white.
    func plain(_ damage: inout PageDamage) -> [UInt8] {
        let sampleSize = depth <= 8 ? 1 : 3
        let rowSize = (width * sampleSize + 3) / 4 * 4
        let colours =
            depth <= 8 ? palette + [[UInt8]](repeating: [0xFF, 0xFF, 0xFF, 0], count: 256 - palette.count) : []
        var file: [UInt8] = Array("BM".utf8)
        func append(_ value: Int, _ size: Int) {
            for shift in 0..<size { file.append(UInt8(truncatingIfNeeded: value >> (8 * shift))) }
        }
        let start = 54 + 4 * colours.count
        file.reserveCapacity(start + rowSize * height)
        append(start + rowSize * height, 4)
        append(0, 4)
        append(start, 4)
        append(40, 4)
        append(width, 4)
        append(height, 4)
        append(1, 2)
        append(8 * sampleSize, 2)
        append(0, 8)
        append(min(Int(resolution.0), 1 << 20), 4)
        append(min(Int(resolution.1), 1 << 20), 4)
        append(0, 8)
        file += colours.joined()
        file += [UInt8](repeating: 0xFF, count: rowSize * height)
        let stored = file.withUnsafeMutableBytes { target in
            let pixels = UnsafeMutableRawBufferPointer(rebasing: target[start...])
            return packing == .runs ? unpackRuns(into: pixels, rowSize) : copyRows(into: pixels, rowSize)
        }
        // Files begin with the lowest row, unless they say otherwise.
        damage.lose(isTopFirst ? stored..<height : 0..<(height - stored))
        if stored < height { damage.words = "the pixels end before the last row" }
        return file
    }

    /// The byte offset of a stored row in the pixels of the plain file, whose first row is the bottom one.
    private func offset(_ row: Int, _ rowSize: Int) -> Int { (isTopFirst ? height - 1 - row : row) * rowSize }

    /// Gives the number of rows that are there.
    private func copyRows(into pixels: UnsafeMutableRawBufferPointer, _ rowSize: Int) -> Int {
        let storedSize = (width * depth + 31) / 32 * 4
        let perByte = max(8 / depth, 1)
        for row in 0..<height {
            let source = view.part(pixelOffset + row * storedSize, storedSize)
            // The last row's padding may be missing.
            guard source.count >= (width * depth + 7) / 8 else { return row }
            var target = offset(row, rowSize)
            for column in 0..<width {
                switch depth {
                case 1, 2, 4, 8:
                    let shift = 8 - depth * (column % perByte + 1)
                    pixels[target] = source.bytes[column / perByte] >> UInt8(shift) & UInt8((1 << depth) - 1)
                    target += 1
                case 24:
                    for index in 0..<3 { pixels[target + index] = source.bytes[3 * column + index] }
                    target += 3
                default:
                    let pixel =
                        depth == 16
                        ? source.uint16(2 * column, bigEndian: false) : source.uint32(4 * column, bigEndian: false)
                    for (index, mask) in masks.reversed().enumerated() {
                        let value = UInt64(UInt32(pixel ?? 0) & mask) >> UInt64(mask.trailingZeroBitCount)
                        let greatest = UInt64(mask >> UInt32(mask.trailingZeroBitCount))
                        pixels[target + index] = UInt8(clamping: value * 255 / greatest)
                    }
                    target += 3
                }
            }
        }
        return height
    }

    /// Gives the number of rows that are there: up to the mark of the end, or to where the bytes end.
    private func unpackRuns(into pixels: UnsafeMutableRawBufferPointer, _ rowSize: Int) -> Int {
        // What is skipped has the first colour.
        for index in pixels.indices { pixels[index] = 0 }
        var (row, column, position) = (0, 0, pixelOffset)
        func put(_ value: UInt8) {
            if row < height, column < width { pixels[offset(row, rowSize) + column] = value }
            column += 1
        }
        func nibble(_ byte: UInt8, _ index: Int) -> UInt8 { index % 2 == 0 ? byte >> 4 : byte & 15 }
        while row < height {
            guard let count = view.byte(position).map(Int.init), let value = view.byte(position + 1) else {
                for index in pixels.indices where index / rowSize != offset(row, rowSize) / rowSize {
                    let stored = isTopFirst ? height - 1 - index / rowSize : index / rowSize
                    if stored > row { pixels[index] = 0xFF }
                }
                return row
            }
            position += 2
            switch (count, value) {
            case (0, 0): (row, column) = (row + 1, 0)
            case (0, 1): return height
            case (0, 2):
                column += Int(view.byte(position) ?? 0)
                row += Int(view.byte(position + 1) ?? 0)
                position += 2
            case (0, _):
                let length = depth == 8 ? Int(value) : (Int(value) + 1) / 2
                for index in 0..<Int(value) {
                    let byte = view.byte(position + (depth == 8 ? index : index / 2)) ?? 0
                    put(depth == 8 ? byte : nibble(byte, index))
                }
                position += (length + 1) / 2 * 2
            default: for index in 0..<count { put(depth == 8 ? value : nibble(value, index)) }
            }
        }
        return height
    }
}

extension ImageHeader {
    /// A raw PBM, PGM or PPM that is cut off, with white rows in place of those that are missing; nil for any other.
    static func pnmWhole(_ view: ByteView, _ header: ImageHeader, _ damage: inout PageDamage) -> [UInt8]? {
        guard let kind = view.byte(1), (0x34...0x36).contains(kind) else { return nil }
        var position = 2
        guard pnmNumber(view, &position) != nil, pnmNumber(view, &position) != nil else { return nil }
        var sampleSize = 1
        if kind != 0x34 {
            guard let greatest = pnmNumber(view, &position) else { return nil }
            sampleSize = greatest > 255 ? 2 : 1
        }
        let rowSize = kind == 0x34 ? (header.width + 7) / 8 : header.width * sampleSize * (kind == 0x36 ? 3 : 1)
        let missing = position + 1 + rowSize * header.height - view.count
        guard missing > 0, position < view.count else { return nil }
        damage.lose((header.height - (missing + rowSize - 1) / rowSize)..<header.height)
        damage.words = "the pixels end before the last row"
        return Array(view.bytes) + [UInt8](repeating: kind == 0x34 ? 0 : 0xFF, count: missing)
    }
}
