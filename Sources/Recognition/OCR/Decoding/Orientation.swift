// How a page lies in its file: the eight orientations that TIFF and EXIF share.

import PageModel

/// What to do to the stored pixels to see the page upright: turn, then mirror.
struct Orientation: Hashable, Sendable {
    /// Clockwise quarter turns, 0...3.
    var quarterTurns: Int
    /// Whether the turned image is mirrored left to right as well.
    var isMirrored: Bool

    static let upright = Orientation(quarterTurns: 0, isMirrored: false)
}

extension Orientation {
    /// By the values of tag 274.
    private static let tagged: [Int: (quarterTurns: Int, isMirrored: Bool)] = [
        2: (0, true), 3: (2, false), 4: (2, true), 5: (1, true), 6: (1, false), 7: (3, true), 8: (3, false),
    ]

    /// From the value of tag 274; anything but 2...8 is upright.
    init(tagValue: Int) { (quarterTurns, isMirrored) = Self.tagged[tagValue] ?? (0, false) }

    /// From an EXIF block: a small TIFF, with or without "Exif\0\0" before it. Upright if it says nothing.
    init(exif block: ByteView) {
        let exif = block.starts(with: [0x45, 0x78, 0x69, 0x66, 0, 0]) ? block.part(6) : block
        let isBigEndian = exif.starts(with: "MM")
        func number(at offset: Int) -> Int? { exif.uint16(offset, bigEndian: isBigEndian) }
        guard isBigEndian || exif.starts(with: "II"), let directory = exif.uint32(4, bigEndian: isBigEndian),
            let entryCount = number(at: directory)
        else {
            self = .upright
            return
        }
        let entries = stride(from: directory + 2, to: directory + 2 + 12 * entryCount, by: 12)
        let entry: Int? = entries.prefix { $0 < exif.count }.first { number(at: $0) == 274 && number(at: $0 + 2) == 3 }
        self.init(tagValue: entry.flatMap { number(at: $0 + 8) } ?? 1)
    }
}

extension PageMap {
    /// What an orientation does to the points of a picture of this size.
    static func turn(_ orientation: Orientation, width: Double, height: Double) -> PageMap {
        var (map, width, height) = (identity, width, height)
        for _ in 0..<orientation.quarterTurns {
            map = map.then(PageMap(a: 0, b: 1, c: -1, d: 0, x: height, y: 0))
            swap(&width, &height)
        }
        return orientation.isMirrored ? map.then(PageMap(a: -1, b: 0, c: 0, d: 1, x: width, y: 0)) : map
    }
}
