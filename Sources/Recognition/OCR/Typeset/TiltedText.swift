// Finds the part of a page on which a PDF's own text is tilted, so that its rows can be compared as if they were level.

import CPageText
import PageLayout

/// An area in which most words are drawn at about the same angle.
struct TiltedText {
    /// Less than this is rounding.
    private static let leastDegrees: Double = 0.25
    /// The share of a word's box that is below its baseline.
    private static let descent: Double = 0.2

    /// Turns the area about its middle, so that it keeps its place among the level text.
    private let toLevel: PageMap
    private let levelArea: PageBox

    /// Nil where text is level, or only crossed by a tilted stamp.
    init?(_ text: ExistingText, on page: borrowing DecodedPage) {
        let (moved, turned) = (text.mapping(to: page), page.inFile.left_degrees.remainder(dividingBy: 90))
        let words: [(box: PageBox, degrees: Double)] = text.words.filter { $0.trust != .hidden }.map {
            (moved($0.pageBox), ($0.slant?.degrees ?? 0) + turned)
        }
        let angles: [Double] = words.map(\.degrees).filter { abs($0) >= Self.leastDegrees }.sorted()
        guard let usual = angles.dropFirst(angles.count / 2).first else { return nil }
        let tilted: [PageBox] = words.filter { abs($0.degrees - usual) <= abs(usual) / 2 }.map(\.box)
        func bounds(_ boxes: [PageBox]) -> PageBox { boxes.reduce(boxes[0]) { $0.union($1) } }
        let middle = bounds(tilted).middle
        let map: PageMap = PageMap.shift(-middle.x, -middle.y).then(.rotation(degrees: -usual))
            .then(.shift(middle.x, middle.y))
        (toLevel, levelArea) = (map, bounds(tilted.map { $0.mapped(map) }))
        guard 2 * tilted.count > words.count(where: { levelled($0.box) != nil }) else { return nil }
    }

    /// The box and baseline that a word would have without the tilt; nil outside the area.
    func levelled(_ word: PageBox) -> (box: PageBox, baseline: Double)? {
        let turned: PageBox = word.mapped(toLevel)
        guard turned.intersection(levelArea).area > turned.area / 2 else { return nil }
        // The box around a tilted word is higher than the word.
        let height: Double = max(word.height - word.width * abs(toLevel.b), word.height / 4)
        let box: PageBox = turned.grown((word.width - turned.width) / 2, (height - turned.height) / 2)
        return (box, box.bottom - Self.descent * height)
    }
}
