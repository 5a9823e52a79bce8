// The curve along the middle of a line of writing, and the straight strip that a recogniser reads.

import PageModel

/// Where a line runs on its page.
struct TextPath {
    /// In thicknesses: the height of a strip, its margin at each end, and the height of a word's box.
    private static let stripHeight: Double = 2.6
    private static let margin: Double = 0.8
    static let wordHeight: Double = 2
    /// Columns of a strip.
    private static let widths: ClosedRange<Int> = 16...4_000

    /// At least two, evenly spaced, in the direction of writing.
    let points: [SIMD2<Double>]
    /// Of the core that the detector marks, which is about the height of the small letters.
    let thickness: Double

    var start: SIMD2<Double> { points[0] }
    var end: SIMD2<Double> { points[points.count - 1] }
    var length: Double { (end - start).length }
    var forward: SIMD2<Double> { (end - start) / length }
    var down: SIMD2<Double> { SIMD2(-forward.y, forward.x) }
    var reversed: TextPath { TextPath(points: points.reversed(), thickness: thickness) }
    /// By how much its letters are rotated, clockwise.
    var quarterTurns: Int { forward.quarterTurns }

    /// The point at a distance from its start. It continues straight beyond its ends.
    func point(at distance: Double) -> SIMD2<Double> {
        let inside: Double = min(max(distance, 0), length)
        let position: Double = inside / length * Double(points.count - 1)
        let index: Int = min(Int(position), points.count - 2)
        return points[index] + (points[index + 1] - points[index]) * (position - Double(index))
            + forward * (distance - inside)
    }

    /// The distance from its start of a position on its strip, 0...1.
    func distance(atShare share: Double) -> Double {
        share * (length + 2 * Self.margin * thickness) - Self.margin * thickness
    }

    /// The box around the writing between two distances from its start.
    func box(from first: Double, to last: Double) -> PageBox {
        let reach: SIMD2<Double> = down * Self.wordHeight * thickness / 2
        let corners: [SIMD2<Double>] = [first, last].flatMap { [point(at: $0) - reach, point(at: $0) + reach] }
        return PageBox(around: corners.map { PageBox(left: $0.x, top: $0.y, right: $0.x, bottom: $0.y) })
    }

    /// The distances from its start between which a box lies.
    func range(of box: PageBox) -> ClosedRange<Double> {
        let middle: Double = ((SIMD2(box.middle.x, box.middle.y) - start) * forward).sum()
        let half: Double = abs(quarterTurns % 2 == 0 ? box.width : box.height) / 2
        return middle - half...middle + half
    }

    /// The part between two distances from its start.
    func part(from first: Double, to last: Double) -> TextPath {
        let steps: Range<Int> = points.indices
        let distances: [Double] = steps.map { first + (last - first) * Double($0) / Double(steps.count - 1) }
        return TextPath(points: distances.map(point), thickness: thickness)
    }

    /// The line, straightened and scaled to a height.
    func strip(on page: Raster, height: Int) -> Raster {
        let step: Double = Self.stripHeight * thickness / Double(height)
        let natural = Int((distance(atShare: 1) - distance(atShare: 0)) / step)
        let width: Int = min(max(natural, Self.widths.lowerBound), Self.widths.upperBound)
        let rise: SIMD2<Double> = down * Self.stripHeight * thickness / 2
        return page.resampled(width: width, height: height, down: down * step) {
            point(at: distance(atShare: $0 / Double(width))) - rise
        }
    }
}
