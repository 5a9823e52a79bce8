// Finds the lines of a page. The detector marks a core along the middle of each, whose curve is then traced.

import PageModel

enum LineFinder {
    private enum Limits {
        /// Pixels of the detector's input: its long side, and the multiple that its sides must be.
        static let side: Double = 736
        static let sideStep: Double = 32
        /// Small print makes the side longer, until a line has so many pixels. A small image is enlarged by this factor at most.
        static let lineHeight: Double = 10
        static let greatestSide: Double = 1_280
        static let enlargement: Double = 2
        /// The probability from which a pixel is of a core, and the least mean of a core.
        static let threshold: Float = 0.3
        static let leastScore: Float = 0.5
        /// Lines touch if this share of a core's columns has more than one. A column of so many thicknesses joins them.
        static let branchedShare: Double = 0.1
        static let bridgeDepth: Double = 1.7
        /// Pixels of the smallest core.
        static let leastArea: Int = 16
        /// A page with more lines is a picture or a map. Its longest ones are read.
        static let lineCount: Int = 1_000
        /// In thicknesses: the reach of the smoothing along a core.
        static let smoothing: Double = 6
        /// The fold of facing pages lies within this part of the width, where the cores fall to a share of their neighbours'.
        static let foldRange: ClosedRange<Double> = 0.4...0.6
        static let foldDepth: Double = 0.6
        /// Shares of the width that count as its neighbours, and of the height that those must fill.
        static let foldReach: Double = 0.05
        static let foldFill: Double = 0.1
    }

    /// The paths of the lines, from left to right or from top to bottom.
    ///
    /// - Parameter lineHeight: of the page's print, in pixels, if it has any.
    static func paths<Detector: Network>(on page: Raster, detector: Detector, lineHeight: Double?)
        throws(Detector.Failure) -> [TextPath]
    {
        let longest = Double(max(page.width, page.height))
        let wanted: Double = lineHeight.map { longest * Limits.lineHeight / $0 } ?? 0
        let scale: Double = min(min(max(wanted, Limits.side), Limits.greatestSide) / longest, Limits.enlargement)
        func side(_ pixels: Int) -> Int {
            Int(max((Double(pixels) * scale / Limits.sideStep).rounded(), 1) * Limits.sideStep)
        }
        let (width, height) = (side(page.width), side(page.height))
        let step = SIMD2(Double(page.width) / Double(width), Double(page.height) / Double(height))
        let small: Raster = page.resampled(width: width, height: height, down: SIMD2(0, step.y)) {
            SIMD2($0 * step.x, 0)
        }
        var map: [Float] = try detector.run(small) { Array($0.values) }
        guard map.count == width * height else { return [] }
        if let fold = fold(in: map, width: width) {
            for row in 0..<height { map[row * width + fold] = 0 }
        }
        let cores: [[SIMD2<Int>]] = cores(in: &map, width: width).flatMap(separated).sorted { $0.count > $1.count }
        return cores.prefix(Limits.lineCount).compactMap { path(of: $0, step: step) }
    }

    /// The column in which the lines of two facing pages touch.
    private static func fold(in map: [Float], width: Int) -> Int? {
        let (height, reach) = (map.count / width, Int(Limits.foldReach * Double(width)))
        guard width > height, reach > 0 else { return nil }
        var counts = [Double](repeating: 0, count: width)
        for index in map.indices where map[index] > Limits.threshold { counts[index % width] += 1 }
        let middle = Int(Limits.foldRange.lowerBound * Double(width))..<Int(Limits.foldRange.upperBound * Double(width))
        guard let fold = middle.min(by: { counts[$0] < counts[$1] }) else { return nil }
        let beside: Double = min(counts[fold - reach..<fold].max() ?? 0, counts[fold..<fold + reach].max() ?? 0)
        return beside > Limits.foldFill * Double(height) && counts[fold] < Limits.foldDepth * beside ? fold : nil
    }

    /// The pixels of each connected core. The map is cleared.
    private static func cores(in map: inout [Float], width: Int) -> [[SIMD2<Int>]] {
        var cores: [[SIMD2<Int>]] = []
        let threshold: Float = Limits.threshold
        for seed in map.indices where map[seed] > threshold {
            var (members, sum, next): ([Int], Float, Int) = ([], 0, 0)
            func add(_ index: Int) {
                guard map.indices.contains(index), map[index] > threshold else { return }
                members.append(index)
                (sum, map[index]) = (sum + map[index], 0)
            }
            add(seed)
            while next < members.count {
                let index: Int = members[next]
                add(index - width)
                add(index + width)
                if index % width > 0 { add(index - 1) }
                if index % width < width - 1 { add(index + 1) }
                next += 1
            }
            guard members.count >= Limits.leastArea, sum >= Limits.leastScore * Float(members.count) else { continue }
            cores.append(members.map { SIMD2($0 % width, $0 / width) })
        }
        return cores
    }

    /// Divides a core in which lines touch, by removing the columns that join them.
    private static func separated(_ core: [SIMD2<Int>]) -> [[SIMD2<Int>]] {
        let (low, high) = (core.reduce(core[0], pointwiseMin), core.reduce(core[0], pointwiseMax))
        let (width, height) = (high.x - low.x + 1, high.y - low.y + 1)
        guard width > height else { return [core] }
        var map = [Float](repeating: 0, count: width * height)
        for pixel in core { map[(pixel.y - low.y) * width + pixel.x - low.x] = 1 }
        let runs: [[Range<Int>]] = (0..<width).map { column in (0..<height).split { map[$0 * width + column] == 0 } }
        guard Double(runs.count { $0.count > 1 }) > Limits.branchedShare * Double(width) else { return [core] }
        let thickness: Double = runs.joined().map { Double($0.count) }.median
        for column in runs.indices {
            for run in runs[column] where Double(run.count) > Limits.bridgeDepth * thickness {
                for row in run { map[row * width + column] = 0 }
            }
        }
        return cores(in: &map, width: width).map { part in part.map { $0 &+ low } }
    }

    /// - Parameter step: pixels of the page for one of the core.
    private static func path(of core: [SIMD2<Int>], step: SIMD2<Double>) -> TextPath? {
        let (low, high) = (core.reduce(core[0], pointwiseMin), core.reduce(core[0], pointwiseMax))
        let size: SIMD2<Int> = high &- low &+ 1
        let (along, across): (Int, Int) = size.y > 2 * size.x ? (1, 0) : (0, 1)
        guard size[along] > 2 else { return nil }
        var columns = [(depth: Double, sum: Double)](repeating: (0, 0), count: size[along])
        for pixel in core {
            columns[pixel[along] - low[along]].depth += 1
            columns[pixel[along] - low[along]].sum += Double(pixel[across])
        }
        let thickness: Double = columns.map(\.depth).quantile(0.5)
        let middles: [(value: Double, weight: Double)] = columns.map { ($0.sum / $0.depth, min($0.depth, thickness)) }
        let count: Int = max(Int(Double(size[along]) / thickness), 1)
        let points: [SIMD2<Double>] = (0...count).map { number in
            let position: Double = Double(number * (size[along] - 1)) / Double(count)
            var point = SIMD2<Double>()
            point[along] = Double(low[along]) + position
            point[across] = smoothed(middles, at: position, reach: Limits.smoothing * thickness, isLevel: count < 2)
            return (point + 0.5) * step
        }
        return TextPath(points: points, thickness: thickness * step[across])
    }

    /// The value at a position of the straight line that fits the samples around it best (local regression).
    private static func smoothed(
        _ samples: [(value: Double, weight: Double)], at position: Double, reach: Double, isLevel: Bool
    ) -> Double {
        var (total, x, y, xx, xy): (Double, Double, Double, Double, Double) = (0, 0, 0, 0, 0)
        for index in max(Int(position - reach), 0)..<min(Int(position + reach) + 1, samples.count) {
            let offset: Double = Double(index) - position
            let weight: Double = samples[index].weight * max(1 - offset * offset / (reach * reach), 0)
            (total, x, y) = (total + weight, x + weight * offset, y + weight * samples[index].value)
            (xx, xy) = (xx + weight * offset * offset, xy + weight * offset * samples[index].value)
        }
        let variance: Double = total * xx - x * x
        let slope: Double = isLevel || variance <= 0 ? 0 : (total * xy - x * y) / variance
        return (y - slope * x) / total
    }
}
