// Finds headings by their type size. Whatever is uncertain stays a paragraph.

import PageModel

/// The size of a page's running text.
struct BodyType {
    /// Above the median, because footnotes, tables and listings may fill most of a page.
    private static let quantile: Double = 0.7

    let size: Double
    let advance: Double

    /// Nil for a page that was not measured.
    init?(of page: PrintedPage, among neighbours: [PrintedPage]) {
        guard let box = page.box, let own = BodyType(page.shapes) else { return nil }
        // Pixels are comparable only between pages of one format.
        let alike: [PrintedPage] = neighbours.filter { abs(($0.box?.height ?? 0) - box.height) < box.height / 20 }
        let common: BodyType = BodyType(page.shapes + alike.flatMap(\.shapes)) ?? own
        self = common.size > own.size ? common : own
    }

    private init?(_ lines: [LineShape]) {
        func typical(_ measure: (LineShape) -> Double) -> Double {
            var rest: Int = Int(Double(lines.reduce(0) { $0 + $1.characterCount }) * Self.quantile)
            for (value, count) in lines.map({ (measure($0), $0.characterCount) }).sorted(by: <) {
                rest -= count
                if rest < 0 { return value }
            }
            return 0
        }
        (size, advance) = (typical(\.size), typical(\.advance))
        guard size > 0, advance > 0 else { return nil }
    }
}

enum Headings {
    private static let lineLimit: Int = 3
    private static let leastConfidence: Double = 75
    /// Bytes of a key in a map or a chart, such as "A1".
    private static let longestCode: Int = 2
    /// Relative to the body.
    private static let leastSize: Double = 1.12
    /// Fonts of one size differ in height, so the characters must also be wider.
    private static let leastAdvance: Double = 1.1
    /// The least size of the first and second level. Fixed, so that a level means the same on every page.
    private static let levelSizes: [Double] = [1.7, 1.3]
    /// Lines whose sizes differ by more are not one heading.
    private static let sizeTolerance: Double = 1.15

    /// The lines of each heading, and its level from 1.
    static func all(in page: PrintedPage, body: BodyType) -> [(lines: Range<Int>, level: Int)] {
        let lines: [PrintedLine] = page.lines
        let large: [LineShape?] = lines.map { line in
            guard let shape = line.shape, shape.advance >= leastAdvance * body.advance else { return nil }
            return shape.size >= body.size * leastSize ? shape : nil
        }
        let runs: [Range<Int>] = lines.indices.runs { last, index in
            guard let above = large[last], let own = large[index] else { return false }
            let isNear: Bool = abs(own.box.top - above.box.bottom) < own.size / 2 && own.box.gap(to: above.box) < 0
            return max(own.size, above.size) <= sizeTolerance * min(own.size, above.size)
                && (isNear || !lines[index].beginsParagraph)
        }
        let isNative: Bool = 2 * page.shapes.count(where: \.isNative) > page.shapes.count
        return runs.compactMap { run in
            guard let shape = large[run.lowerBound], readsAsHeading(lines[run]) else { return nil }
            if isNative, isLabel(run, in: lines) { return nil }
            let isOpened: Bool = lines[run.lowerBound].beginsParagraph || large[run.lowerBound - 1] != nil
            guard isOpened || shape.isNative else { return nil }
            return (run, 1 + levelSizes.count { shape.size < $0 * body.size })
        }
    }

    /// Whether lines among a PDF's own text belong to a picture or a diagram: they were recognised, or have the next line
    /// beside or above them.
    private static func isLabel(_ run: Range<Int>, in lines: [PrintedLine]) -> Bool {
        let shapes: [LineShape] = lines[run].compactMap(\.shape)
        guard shapes.contains(where: \.isNative) else { return true }
        guard let next = lines[run.upperBound...].first?.shape else { return false }
        return next.box.top < shapes[0].box.bottom
    }

    private static func readsAsHeading(_ lines: ArraySlice<PrintedLine>) -> Bool {
        let shapes: [LineShape] = lines.compactMap(\.shape)
        let (count, letters) = (shapes.reduce(0) { $0 + $1.characterCount }, lines.reduce(0) { $0 + $1.letterCount })
        guard lines.reduce(0, { $0 + $1.text.utf8.count }) > longestCode else { return false }
        return lines.count <= lineLimit && letters > 1 && 2 * letters > count && lines.first?.beginsInLowerCase == false
            // Wide gaps separate the labels of a figure or a form.
            && shapes.allSatisfy { $0.confidence >= leastConfidence && $0.gaps.dropFirst().max() ?? 0 < 2 * $0.size }
    }
}
