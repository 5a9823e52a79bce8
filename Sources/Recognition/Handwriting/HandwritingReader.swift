// Finds the lines of a page, and recognises those that Tesseract has not read with certainty.

import PageModel

/// A detector and a recogniser.
package struct HandwritingReader<Runner: Network> {
    private let detector: Runner
    private let recogniser: Runner
    private let alphabet: Alphabet
    private let height: Int

    /// - Parameter height: the rows of the recogniser's input.
    package init(detector: Runner, recogniser: Runner, alphabet: Alphabet, height: Int) {
        (self.detector, self.recogniser, self.alphabet, self.height) = (detector, recogniser, alphabet, height)
    }

    /// Runs both networks. Their output is decoded later, when its language is known.
    ///
    /// - Parameters:
    ///   - image: the page, at any scale.
    ///   - printed: what Tesseract has read, in the pixels of `image`.
    package func read(_ image: Raster, beside printed: Page) throws(Runner.Failure) -> WrittenPage {
        let certain = PrintedWords(printed)
        let paths: [TextPath] = try LineFinder.paths(on: image, detector: detector, lineHeight: certain.lineHeight)
        var lines: [WrittenLine] = []
        for turns in 0...1 {
            let along: [TextPath] = paths.filter { $0.quarterTurns % 2 == turns }
            let parts: [TextPath?] = along.map(certain.openPart)
            let open: [TextPath] = parts.compactMap(\.self)
            var read: [WrittenLine] = []
            for path in open { read.append(try line(along: path, on: image)) }
            // Lines that Tesseract has read show the direction.
            if turns == 1 || open.count == along.count, try areInverted(read, on: image) {
                for index in read.indices { read[index] = try line(along: open[index].reversed, on: image) }
            }
            lines += read
            lines += zip(along, parts).filter { $1 == nil }.map { WrittenLine(path: $0.0, frames: []) }
        }
        return WrittenPage(lines: lines, printed: printed)
    }

    private func line(along path: TextPath, on image: Raster) throws(Runner.Failure) -> WrittenLine {
        let frames: [Frame] = try recogniser.run(path.strip(on: image, height: height)) { Frame.all(in: $0, alphabet) }
        return WrittenLine(path: path, frames: frames)
    }

    /// Whether the longest lines read clearly better the other way round.
    private func areInverted(_ lines: [WrittenLine], on image: Raster) throws(Runner.Failure) -> Bool {
        var (forward, backward): (Float, Float) = (0, 0)
        for given in lines.sorted(by: { $0.path.length > $1.path.length }).prefix(Sample.lineCount) {
            forward += given.frames.legibility
            backward += try line(along: given.path.reversed, on: image).frames.legibility
            if abs(forward - backward) >= Sample.clearLead { break }
        }
        return backward > Sample.invertedRatio * forward
    }
}

/// The lines that are read both ways.
private enum Sample {
    static let lineCount: Int = 5
    /// In legible characters: the lead that ends the comparison, and the ratio that turns the lines.
    static let clearLead: Float = 5
    static let invertedRatio: Float = 1.3
}
