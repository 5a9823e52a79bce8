// A grey image, and the resampling that scales a page and straightens a line.

/// Grey pixels, row by row. White is 255.
package struct Raster {
    package let width: Int
    package let height: Int
    package let pixels: [UInt8]

    package init(width: Int, height: Int, pixels: [UInt8]) {
        (self.width, self.height, self.pixels) = (width, height, pixels)
    }

    /// From Leptonica's rows of little-endian words, whose highest byte is the first of four pixels.
    package init(width: Int, height: Int, words: UnsafePointer<UInt8>, rowByteCount: Int) {
        let pixels = [UInt8](unsafeUninitializedCapacity: width * height) { pixels, count in
            for row in 0..<height {
                for column in 0..<width { pixels[row * width + column] = words[row * rowByteCount + (column ^ 3)] }
            }
            count = width * height
        }
        self.init(width: width, height: height, pixels: pixels)
    }

    /// An image whose columns run down from points of this one. Beyond the edges, these are repeated.
    ///
    /// - Parameters:
    ///   - down: the step from one row to the next.
    ///   - top: the upper end of a column, whose number may have a fraction.
    func resampled(width columns: Int, height rows: Int, down: SIMD2<Double>, top: (Double) -> SIMD2<Double>) -> Raster
    {
        // Several samples for each pixel keep thin strokes when the image becomes smaller.
        let across: Int = max(Int((top(1) - top(0)).length.rounded()), 1)
        let along: Int = max(Int(down.length.rounded()), 1)
        let starts: [SIMD2<Float>] = (0..<columns * across).map {
            SIMD2(top((Double($0) + 0.5) / Double(across)) - 0.5)
        }
        var result = [UInt8](repeating: 0, count: columns * rows)
        pixels.withUnsafeBufferPointer { pixels in
            var sums = [Float](repeating: 0, count: columns)
            for row in 0..<rows {
                for part in 0..<along {
                    let offset = SIMD2<Float>(down * (Double(row) + (Double(part) + 0.5) / Double(along)))
                    for column in 0..<columns {
                        for index in column * across..<(column + 1) * across {
                            sums[column] += value(at: starts[index] + offset, in: pixels)
                        }
                    }
                }
                for column in 0..<columns {
                    result[row * columns + column] = UInt8(min(sums[column] / Float(across * along) + 0.5, 255))
                    sums[column] = 0
                }
            }
        }
        return Raster(width: columns, height: rows, pixels: result)
    }

    @inline(__always) private func value(at point: SIMD2<Float>, in pixels: UnsafeBufferPointer<UInt8>) -> Float {
        let (x, y) = (min(max(point.x, 0), Float(width - 1)), min(max(point.y, 0), Float(height - 1)))
        let (left, top) = (Int(x), Int(y))
        let (right, upper, lower) = (min(left + 1, width - 1), top * width, min(top + 1, height - 1) * width)
        let (across, down) = (x - Float(left), y - Float(top))
        let above: Float = Float(pixels[upper + left]) * (1 - across) + Float(pixels[upper + right]) * across
        let below: Float = Float(pixels[lower + left]) * (1 - across) + Float(pixels[lower + right]) * across
        return above * (1 - down) + below * down
    }
}

extension SIMD2<Double> {
    var length: Double { (self * self).sum().squareRoot() }
}
