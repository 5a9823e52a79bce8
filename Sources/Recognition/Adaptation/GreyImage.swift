// Decoded pixels, and the few operations that turn a page into training samples.

import FoundationEssentials

/// Rows of 8-bit samples, where 0 is black.
package struct GreyImage: Codable, Hashable, Sendable {
    package let width: Int
    package let height: Int
    package let samples: Data

    package init(width: Int, height: Int, samples: [UInt8]) {
        (self.width, self.height, self.samples) = (width, height, Data(samples))
    }

    /// Whether the size fits the samples, which cannot be assumed of a worker's answer.
    var isValid: Bool { width > 0 && samples.count % width == 0 && height > 0 && samples.count / width == height }

    /// The image as a PGM file.
    var file: [UInt8] { Array("P5\n\(width) \(height)\n255\n".utf8) + samples }

    var inverted: GreyImage { GreyImage(width: width, height: height, samples: [UInt8](samples).map { ~$0 }) }

    /// Black print on white as if it had less ink: blurred and then lightened, so that hairlines vanish first.
    ///
    /// - Parameter gain: 1 only blurs.
    func faded(gain: Double) -> GreyImage {
        let shifted: [[UInt8]] = [(0, 0), (0, 1), (1, 0), (1, 1)].map { x, y in
            [UInt8](cropped(columns: x..<width + x, rows: y..<height + y).samples)
        }
        let blurred: [Int] = (0..<samples.count).map { index in shifted.reduce(0) { $0 + Int($1[index]) } / 4 }
        let darkest: Int = blurred.min() ?? 0
        return GreyImage(
            width: width, height: height, samples: blurred.map { UInt8(min(255, Double($0 - darkest) * gain)) })
    }

    var meanSample: Int { samples.withUnsafeBytes { $0.reduce(0) { $0 + Int($1) } } / samples.count }

    /// Whether the text is lighter than its background, which has most of the pixels.
    var isNegative: Bool {
        let mean: Int = meanSample
        return 2 * samples.withUnsafeBytes { $0.count { Int($0) < mean } } > samples.count
    }

    /// A rectangle, which repeats the image's edge where it reaches beyond it.
    ///
    /// - Parameter reduction: each pixel is the mean of a square with this side.
    func cropped(columns: Range<Int>, rows: Range<Int>, reduction: Int = 1) -> GreyImage {
        let size = (width: max(1, columns.count / reduction), height: max(1, rows.count / reduction))
        var sums = [Int](repeating: 0, count: size.width * size.height)
        samples.withUnsafeBytes { source in
            for y in 0..<size.height * reduction {
                let (from, to) = (min(max(rows.lowerBound + y, 0), height - 1) * width, y / reduction * size.width)
                for offset in columns.lowerBound..<columns.lowerBound + reduction {
                    for x in 0..<size.width {
                        sums[to + x] += Int(source[from + min(max(offset + x * reduction, 0), width - 1)])
                    }
                }
            }
        }
        return GreyImage(
            width: size.width, height: size.height, samples: sums.map { UInt8($0 / (reduction * reduction)) })
    }
}
