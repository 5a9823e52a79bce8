// Sorts a PDF's own words by the angle at which they are drawn, so that rows can be compared as if they were level.

import CPageText
import PageLayout

/// The blocks of text on a page, each with one angle, and the stamps across them.
struct TiltedText {
    private enum Rules {
        /// A smaller angle is rounding.
        static let leastDegrees: Double = 0.25
        /// Angles that differ by more belong to different blocks.
        static let stepDegrees: Double = 0.45
        /// Text that crosses a block at such an angle is a stamp if it covers a word, or in any case.
        static let stampDegrees: (covering: Double, certain: Double) = (1.5, 10)
        /// A block with fewer words is a heading or a note.
        static let bodyWords: Int = 16
        /// The share of a word's box that is below its baseline.
        static let descent: Double = 0.2
        /// Pixels. The box of a word in a reading is rounded.
        static let bandHeight: Double = 4
    }

    private typealias Word = (box: PageBox, degrees: Double, isPainted: Bool)

    private struct Block {
        let words: [Word]
        let degrees: Double
        /// Turns the block about its middle, so that it keeps its place.
        let toLevel: PageMap
        let levelBoxes: [PageBox]

        /// - Parameter words: sorted by their angle.
        init(_ words: [Word]) {
            let middle = words.reduce(words[0].box) { $0.union($1.box) }.middle
            (self.words, degrees) = (words, words[words.count / 2].degrees)
            let map: PageMap = PageMap.shift(-middle.x, -middle.y).then(.rotation(degrees: -degrees))
                .then(.shift(middle.x, middle.y))
            (toLevel, levelBoxes) = (map, words.map { TiltedText.level($0.box, by: map) })
        }

        /// The angles of an OCR layer are guesses.
        var isPainted: Bool { words.allSatisfy(\.isPainted) }

        /// Blocks that are more likely to be the page's text come first. A tiled watermark may have the most words.
        var rank: (Int, Double) { (-min(words.count, Rules.bodyWords), abs(degrees)) }

        /// The number of another block's words that are level with its lines, and of those that are also within its width.
        func rowCounts(of other: Block) -> (beside: Int, within: Int) {
            let (left, right) = (levelBoxes.map(\.left).min() ?? 0, levelBoxes.map(\.right).max() ?? 0)
            let middles = other.words.map { toLevel.point($0.box.middle.x, $0.box.middle.y) }.filter { middle in
                levelBoxes.contains { abs($0.middle.y - middle.y) < $0.height }
            }
            return (middles.count, middles.count { $0.x > left && $0.x < right })
        }

        /// Whether it is more than a word beside the lines of a larger text, at a slightly different angle.
        func mayContinueRows(of host: Block) -> Bool {
            (Rules.stampDegrees.covering..<Rules.stampDegrees.certain).contains(abs(host.degrees - degrees))
                && host.words.count >= Rules.bodyWords && host.rowCounts(of: self).beside > 1
        }

        func isCovered(by other: Block) -> Bool {
            other.words.map { TiltedText.level($0.box, by: toLevel) }.contains { box in
                levelBoxes.contains { $0.intersection(box).area > min($0.area, box.area) / 4 }
            }
        }
    }

    /// By the band of their middle: the words, with what levels them. That is nil for a stamp.
    private var bands: [Int: [(box: PageBox, toLevel: PageMap?)]] = [:]

    /// Whether much text has another angle than the rest. Layout analysis assumes one skew, so its lines are wrong then.
    private(set) var hasSeveralAngles: Bool = false
    /// Whether text at another angle may belong to the rows beside it, or a stamp may be the page's text.
    private(set) var isAmbiguous: Bool = false

    /// Nil where all text is level.
    init?(_ text: ExistingText, on page: borrowing DecodedPage) {
        guard text.words.contains(where: { $0.slant != nil }) else { return nil }
        let (moved, turned) = (text.mapping(to: page), page.inFile.left_degrees.remainder(dividingBy: 90))
        let sheet = PageBox(left: 0, top: 0, right: Double(page.width), bottom: Double(page.height))
        let words: [Word] = text.words.filter { $0.trust != .hidden }.map {
            (moved($0.pageBox).intersection(sheet), ($0.slant?.degrees ?? 0) + turned, $0.trust != .kept)
        }
        var groups: [[Word]] = []
        for word in words.filter({ $0.box.area > 0 }).sorted(by: { $0.degrees < $1.degrees }) {
            if word.degrees - (groups.last?.last?.degrees ?? -.infinity) > Rules.stepDegrees { groups.append([]) }
            groups[groups.count - 1].append(word)
        }
        var hosts: [Block] = []
        for block in groups.map(Block.init).sorted(by: { $0.rank < $1.rank }) {
            let crossed: Block? = hosts.first {
                3 * $0.rowCounts(of: block).within >= block.words.count || $0.isCovered(by: block)
            }
            if crossed == nil { hosts.append(block) }
            let host: Block = crossed ?? block
            let angle: Double = abs(block.degrees - host.degrees)
            let isStamp: Bool =
                block.isPainted
                && (angle >= Rules.stampDegrees.certain
                    || angle > Rules.stampDegrees.covering && host.isCovered(by: block))
            if block.isPainted,
                isStamp
                    ? block.words.count > max(host.words.count, Rules.bodyWords)
                    : hosts.contains(where: block.mayContinueRows)
            {
                isAmbiguous = true
            }
            guard isStamp || abs(host.degrees) >= Rules.leastDegrees else { continue }
            for word in block.words {
                bands[Self.band(of: word.box), default: []].append((word.box, isStamp ? nil : host.toLevel))
            }
        }
        let bodies: [Block] = hosts.filter {
            abs($0.degrees) < Rules.stampDegrees.certain && $0.words.count >= Rules.bodyWords
        }
        hasSeveralAngles = bodies.count > 1 && !text.annotatesScan && !text.hasKeptWords
    }

    /// Whether the word in a box lies across other text.
    func isStamp(_ word: PageBox) -> Bool { entry(of: word).map { $0.toLevel == nil } == true }

    /// The box and baseline that a word would have without its tilt; nil for a level word and a stamp.
    func levelled(_ word: PageBox) -> (box: PageBox, baseline: Double)? {
        guard let map = entry(of: word)?.toLevel else { return nil }
        let box: PageBox = Self.level(word, by: map)
        return (box, box.bottom - Rules.descent * box.height)
    }

    private func entry(of word: PageBox) -> (box: PageBox, toLevel: PageMap?)? {
        (-1...1).lazy.flatMap { bands[Self.band(of: word) + $0] ?? [] }.first {
            max(abs($0.box.left - word.left), abs($0.box.right - word.right), abs($0.box.top - word.top))
                < Rules.bandHeight
        }
    }

    private static func band(of word: PageBox) -> Int { Int(word.middle.y / Rules.bandHeight) }

    private static func level(_ word: PageBox, by map: PageMap) -> PageBox {
        let turned: PageBox = word.mapped(map)
        // The box around a tilted word is higher than the word.
        let height: Double = max(word.height - word.width * abs(map.b), word.height / 4)
        return turned.grown((word.width - turned.width) / 2, (height - turned.height) / 2)
    }
}
