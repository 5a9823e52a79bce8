// A line of a picture whose letters or ground have another colour than black on white.

import CTesseract
import PageLayout

/// Marks that are lighter or darker than their own ground.
struct TintedLine {
    /// In grey levels, unless they say otherwise.
    private enum Rules {
        static let contrast: Int = 40
        /// Darker ink on lighter paper is read with the rest of its picture.
        static let usual: (ink: Int, paper: Int) = (64, 224)
        /// Of a row of a bar, the share that is not paper.
        static let barShare: Double = 0.9
        /// In heights: a shorter dark mark is a symbol, or is read as a short word.
        static let darkLength: Double = 2
        /// The most columns of pixels that are sampled for the ground.
        static let sampleLimit: Int = 40
    }

    /// Without the paper around a bar.
    var box: PageBox
    private let ground: Int
    private let isLight: Bool

    /// Nil for faint marks, and for black ones on white.
    ///
    /// - Parameter columns: the pixels of some marks, which may be the outline of a bar.
    init?(in columns: [[UInt8]]) {
        let sample: [UInt8] = stride(from: 0, to: columns.count, by: columns.count / Rules.sampleLimit + 1)
            .flatMap { columns[$0] }.sorted()
        guard let lightest = sample.last.map(Int.init) else { return nil }
        ground = Int(sample[sample.count / 2])
        let threshold: Int = (ground + lightest) / 2
        var (across, down): (Range<Int>, Range<Int>) = (columns.indices, columns[0].indices)
        let hasLight: Bool = lightest - ground >= Rules.contrast
        if hasLight {
            guard let bar = Self.bar(in: columns, darkerThan: threshold) else { return nil }
            (across, down) = bar
        } else if ground > Rules.usual.paper, sample[0] < Rules.usual.ink {
            return nil
        }
        let levels: [Int] = columns[across].flatMap { $0[down] }.map(Int.init)
        let lightCount: Int = hasLight ? levels.count { $0 > threshold } : 0
        let darkCount: Int = levels.count { [ground] in ground - $0 >= Rules.contrast }
        // The rounded corners of a bar are paper, and its border may be dark.
        isLight = lightCount > darkCount / 2
        guard isLight || darkCount > 0 && Double(across.count) > Rules.darkLength * Double(down.count) else {
            return nil
        }
        box = PageBox(
            left: Double(across.lowerBound), top: Double(down.lowerBound), right: Double(across.upperBound - 1),
            bottom: Double(down.upperBound - 1))
    }

    private static func bar(in columns: [[UInt8]], darkerThan threshold: Int) -> (Range<Int>, Range<Int>)? {
        func isDark(_ levels: [UInt8], share: Double) -> Bool {
            Double(levels.count { $0 < threshold }) > share * Double(levels.count)
        }
        let across: [Int] = columns.indices.filter { isDark(columns[$0], share: 0.5) }
        guard let left = across.first, let right = across.last else { return nil }
        let down: [Int] = columns[left].indices.filter { row in
            isDark(columns[left...right].map { $0[row] }, share: Rules.barShare)
        }
        guard let top = down.first, let bottom = down.last, 2 * (bottom - top) > columns[left].count else { return nil }
        return (left..<(right + 1), top..<(bottom + 1))
    }

    /// Makes its marks dark, and all else white.
    ///
    /// - Parameter area: where `part` lies among the pixels of `box`.
    func isolate(in part: borrowing DecodedPage, at area: PageBox) {
        var rowByteCount: Int = 0
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(part.image, &rowByteCount)
        let own: PageBox = box.mapped(.shift(-area.left, -area.top))
        let (across, down) = (Int(own.left)..<Int(own.right), Int(own.top)..<Int(own.bottom))
        for y in 0..<part.height {
            for x in 0..<part.width {
                let index: Int = y * rowByteCount + (x ^ 3)
                let strength: Int = (Int(rows[index]) - ground) * (isLight ? 1 : -1)
                rows[index] = across.contains(x) && down.contains(y) ? ~UInt8(max(strength, 0)) : .max
            }
        }
    }
}
