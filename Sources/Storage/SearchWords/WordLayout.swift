// What a search needs of a page model, which belongs to a higher layer.

/// Where a match is on its page.
package struct WordLocation: Hashable, Sendable {
    /// From 1, and left, top, right and bottom in pixels; both as in the output `words`.
    package let line: Int
    package let box: [Int]
    /// The top left, top right and bottom left corners in the dashboard's picture, each as shares of its width and height.
    package let corners: [Float]

    package init(line: Int, box: [Int], corners: [Float]) { (self.line, self.box, self.corners) = (line, box, corners) }
}

/// The words of a page as they were recognised.
package struct WordLayout {
    package struct Word {
        /// Its bytes in the text of the page.
        let range: Range<Int>
        /// 0...1; nil if nobody has measured it.
        let confidence: Double?
        let isHandwritten: Bool
        let alternatives: [(text: String, chance: Double)]

        package init(
            range: Range<Int>, confidence: Double?, isHandwritten: Bool, alternatives: [(text: String, chance: Double)]
        ) {
            (self.range, self.confidence) = (range, confidence)
            (self.isHandwritten, self.alternatives) = (isHandwritten, alternatives)
        }
    }

    let words: [Word]
    let locate: (Range<Int>) -> WordLocation?

    /// - Parameters:
    ///   - words: in the order of the text.
    ///   - locate: takes one or more indices of `words`.
    package init(words: [Word], locate: @escaping (Range<Int>) -> WordLocation?) {
        (self.words, self.locate) = (words, locate)
    }

    /// The bytes of each word in a text that has them in this order; nil for one that is not within `gapLimit` of the last.
    package static func ranges(of words: [String], in text: [UInt8], gapLimit: Int) -> [Range<Int>?] {
        var end: Int = 0
        return words.map { word in
            let starts: Range<Int> = end..<min(text.count, end + gapLimit)
            guard let start = starts.first(where: { text[$0...].starts(with: word.utf8) }) else { return nil }
            end = start + word.utf8.count
            return start..<end
        }
    }

    /// The words that have some of these bytes.
    func indices(in bytes: Range<Int>) -> Range<Int> {
        var (start, end): (Int, Int) = (0, words.count)
        while start < end {
            let middle: Int = (start + end) / 2
            if words[middle].range.upperBound <= bytes.lowerBound { start = middle + 1 } else { end = middle }
        }
        while end < words.count, words[end].range.lowerBound < bytes.upperBound { end += 1 }
        return start..<end
    }
}
