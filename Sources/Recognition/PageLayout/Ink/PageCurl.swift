// Measures how lines bend towards the spine of a book (docs/internals/workers.md#curved-lines).
//
// The page is cut into upright strips. In each, the slope between neighbouring letters of equal height is fitted as a linear
// function of the height on the page, because perspective bends the upper and lower lines in opposite directions.

import PageModel

/// Where the lines of a page would be if they were straight.
package struct PageCurl: Sendable {
    /// A linear function of the height on the page.
    package struct Linear: Sendable {
        package var offset: Double
        package var factor: Double

        /// Its value at a height.
        package func at(_ y: Double) -> Double { offset + factor * y }
    }

    private typealias Sample = (y: Double, slope: Double)

    /// In capital heights, unless they are slopes or counts.
    private enum Limits {
        /// The width of a strip: a few letters, over which a line is straight.
        static let strip: Double = 3
        /// From small letters to those with an ascender and a descender.
        static let letterHeights: ClosedRange<Double> = 0.5...1.5
        /// Between two letters that are compared. Closer ones give no exact slope, and further ones span a strip.
        static let distances: ClosedRange<Double> = 0.6...2.6
        /// Letters whose heights differ by more have their middles at different levels.
        static let heightTolerance: Double = 0.13
        /// Each round of a fit ignores the slopes that are further from the round before, and the first from level.
        static let tolerances: [Double] = [0.45, 0.25, 0.15, 0.1]
        /// Slopes in a strip. Fewer are no line of text.
        static let leastSamples: Int = 12
        /// Of them, so many must fit. Those of a picture are scattered.
        static let fittingShare: Double = 0.55
        /// Tesseract follows a line that bends by less over so many strips.
        static let leastBend: Double = 0.5
        static let bendStrips: Int = 4
        /// No page is compressed or stretched more.
        static let factors: ClosedRange<Double> = 0.5...2
    }

    private let stripWidth: Double
    /// At the left edge of each strip, and at the right edge of the last.
    private let edges: [Linear]

    /// Nil for a page whose lines are straight, even if they are skewed.
    ///
    /// - Parameters:
    ///   - pieces: the boxes of its letters, in the pixels of the page.
    ///   - size: the height of capital letters.
    package init?(_ pieces: [PageBox], size: Double) {
        guard size > 0 else { return nil }
        stripWidth = Limits.strip * size
        let strips: [[Sample]] = Self.samples(of: pieces, size: size)
        let fits: [Linear?] = strips.indices.map { index in
            guard !strips[index].isEmpty else { return nil }
            // Only the longest lines reach the last strips of a ragged column.
            let wider: ArraySlice<[Sample]> = strips[(index - 1..<index + 2).clamped(to: strips.indices)]
            return Self.fit(strips[index], size: size) ?? Self.fit(Array(wider.joined()), size: size)
        }
        let known: [(index: Int, fit: Linear)] = fits.enumerated().compactMap { index, fit in fit.map { (index, $0) } }
        guard let first = known.first, let last = known.last else { return nil }
        // The slopes near the top and the bottom of each strip's text.
        let ends: [[Double]] = [0.1, 0.9].map { share in known.map { $1.at(strips[$0].map(\.y).quantile(share)) } }
        let skew: Double = Array(ends.joined()).quantile(Share.most)
        let isBent: Bool = ends.contains { slopes in
            slopes.indices.contains {
                abs(slopes[$0...].prefix(Limits.bendStrips).reduce(0) { $0 + $1 - skew }) * Limits.strip
                    >= Limits.leastBend
            }
        }
        guard isBent else { return nil }
        var edges: [Linear] = [Linear(offset: 0, factor: 1)]
        for index in strips.indices {
            let nearest = known.min { abs($0.index - index) < abs($1.index - index) } ?? first
            let isMargin: Bool = index < first.index - 1 || index > last.index + 1
            let (slope, edge) = (isMargin ? Linear(offset: skew, factor: 0) : nearest.fit, edges[index])
            edges.append(
                Linear(
                    offset: edge.offset + stripWidth * (slope.at(edge.offset) - skew),
                    factor: edge.factor * (1 + stripWidth * slope.factor)))
        }
        let inner: ArraySlice<Linear> = edges[first.index...last.index + 1]
        guard edges.allSatisfy({ Limits.factors.contains($0.factor) }) else { return nil }
        // The flat part of the page stays in its place.
        let flat = Linear(
            offset: inner.map(\.offset).quantile(Share.most), factor: inner.map(\.factor).quantile(Share.most))
        self.edges = edges.map { Linear(offset: $0.at(-flat.offset / flat.factor), factor: $0.factor / flat.factor) }
    }

    /// For a column of pixels, the height on the page as a function of the height on the straightened page.
    package func heights(atColumn x: Double) -> Linear {
        let position: Double = min(max(x / stripWidth, 0), Double(edges.count - 1))
        let index: Int = min(Int(position), edges.count - 2)
        let (left, right, share) = (edges[index], edges[index + 1], position - Double(index))
        return Linear(
            offset: left.offset + share * (right.offset - left.offset),
            factor: left.factor + share * (right.factor - left.factor))
    }

    /// Those of each strip.
    private static func samples(of pieces: [PageBox], size: Double) -> [[Sample]] {
        func strip(_ x: Double) -> Int { Int(max(x, 0) / (Limits.strip * size)) }
        let letters: [PageBox] = pieces.filter { Limits.letterHeights.contains($0.height / size) }
            .sorted { $0.middle.y < $1.middle.y }
        var strips = [[Sample]](repeating: [], count: strip(letters.map(\.right).max() ?? 0) + 1)
        for (index, letter) in letters.enumerated() {
            // Any lower letter may be on the next line.
            for other in letters[(index + 1)...].prefix(while: { $0.middle.y - letter.middle.y < letter.height }) {
                let distance: Double = other.middle.x - letter.middle.x
                guard Limits.distances.contains(abs(distance) / size),
                    abs(other.height - letter.height) <= Limits.heightTolerance * size,
                    case let slope = (other.middle.y - letter.middle.y) / distance, abs(slope) <= Limits.tolerances[0]
                else { continue }
                strips[strip(letter.middle.x + distance / 2)].append((letter.middle.y, slope))
            }
        }
        return strips
    }

    /// Least squares without the outliers; nil for a strip without lines of text.
    private static func fit(_ samples: [Sample], size: Double) -> Linear? {
        var fit = Linear(offset: 0, factor: 0)
        for tolerance in Limits.tolerances {
            let near: [Sample] = samples.filter { abs($0.slope - fit.at($0.y)) <= tolerance }
            guard near.count >= Limits.leastSamples, near.count.share(of: samples.count) >= Limits.fittingShare
            else { return nil }
            func mean(_ value: (Sample) -> Double) -> Double { near.reduce(0) { $0 + value($1) } / Double(near.count) }
            let (y, slope) = (mean(\.y), mean(\.slope))
            // The added variance keeps one or two lines from tilting the fit.
            let variance: Double = mean { ($0.y - y) * ($0.y - y) } + 4 * size * size
            let factor: Double = mean { ($0.y - y) * ($0.slope - slope) } / variance
            fit = Linear(offset: slope - factor * y, factor: factor)
        }
        return fit
    }
}
