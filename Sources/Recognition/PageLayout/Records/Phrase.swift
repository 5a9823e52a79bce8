// Recognised words as the search for records sees them: in phrases, which end at wide gaps.

/// Words on one baseline. On a right-to-left page the box is mirrored, so that text always runs to the right.
struct Phrase {
    /// The positions in the reading of the phrases that it was joined from.
    var positions: [Int]
    var words: [LayoutLine.Word]
    var box: PageBox
    var baseline: Double
    /// Of its words.
    var height: Double

    /// In heights: the most by which the baselines of one row differ, and those of cells that were set together.
    private static let rowTolerance: Double = 0.55
    private static let baselineTolerance: Double = 0.3
    private static let years: ClosedRange<Int> = 1000...2099
    private static let days: ClosedRange<Int> = 1...31
    /// In words.
    private static let longestDate: Int = 5

    /// - Parameter words: at least one.
    init(_ words: [LayoutLine.Word], position: Int, isRightToLeft: Bool) {
        (self.words, positions) = (words, [position])
        box = words.box
        if isRightToLeft { (box.left, box.right) = (-box.right, -box.left) }
        (baseline, height) = (words.map(\.baseline).quantile(0.5), words.map(\.box.height).quantile(0.75))
    }

    /// - Parameter row: at least one phrase, from left to right.
    init(joining row: [Phrase]) {
        self = row.max { $0.box.width < $1.box.width } ?? row[0]
        (positions, words) = (row.flatMap(\.positions), row.flatMap(\.words))
        box = row.box
    }

    /// Without the spaces.
    var characters: [Character] { words.flatMap(\.text) }
    var hasDigit: Bool { words.contains(where: \.hasDigit) }
    var isLabel: Bool { words[words.count - 1].text.last == ":" }
    var beginsInLowerCase: Bool { words[0].text.first?.isLowercase == true }
    var endsWithFullStop: Bool { words[words.count - 1].text.last == "." }
    var endsWithinWord: Bool {
        let ending: [Character] = words[words.count - 1].text.suffix(2)
        return ending.count == 2 && ending[0].isLetter && ending[1].unicodeScalars.allSatisfy(\.properties.isDash)
    }
    /// Of its words, those that were read with some confidence.
    var legibleShare: Double { words.share(where: \.isLegible) }

    /// Whether it has a year, or a day and a word. An amount has decimals or a short unit instead.
    var mayBeDate: Bool {
        let hasMonth: Bool = words.contains { $0.text.count(where: \.isLetter) > 2 && !$0.hasDigit }
        return words.count <= Self.longestDate
            && words.contains { word in
                let numbers: [Int] = word.text.split { !$0.isNumber }.compactMap { Int($0) }
                let isAmount: Bool = numbers.count == 2 && numbers[1] < 100 && !word.text.contains("-")
                return !isAmount && numbers.contains(where: Self.years.contains)
                    || (numbers.count == 3 || numbers.count == 1 && hasMonth) && Self.days.contains(numbers[0])
            }
    }

    /// The kinds of its words, without repetition: "9A9" for "3 May 1801".
    var pattern: String {
        words.compactMap { $0.text.first { $0.isLetter || $0.isNumber } }.reduce(into: "") { pattern, first in
            let kind: Character = first.isNumber ? "9" : first.isLowercase ? "a" : "A"
            if pattern.last != kind { pattern.append(kind) }
        }
    }

    func moved(down distance: Double) -> Phrase {
        var moved: Phrase = self
        (moved.box.top, moved.box.bottom) = (box.top + distance, box.bottom + distance)
        moved.baseline += distance
        return moved
    }

    func isLevel(with other: Phrase) -> Bool {
        abs(baseline - other.baseline) <= Self.baselineTolerance * max(height, other.height)
    }

    /// Whether it follows another at about the same height.
    func continuesLine(after other: Phrase) -> Bool {
        isLevel(with: other)
            || box.left > other.box.right && box.intersection(other.box).height > max(box.height, other.box.height) / 2
    }

    /// Whether the first word of the next line would have fitted after it, so that it did not wrap.
    func hasRoom(for next: Phrase, before edge: Double) -> Bool {
        box.right + next.words[0].box.width + next.height < edge
    }

    private func isUnder(_ other: Phrase) -> Bool {
        baseline - other.baseline > Self.rowTolerance * min(height, other.height)
            && box.intersection(other.box).width > max(height, other.height)
    }

    /// From top to bottom, and each from left to right.
    static func rows(of phrases: [Phrase]) -> [[Phrase]] {
        let tolerance: Double = rowTolerance * phrases.map(\.height).quantile(0.5)
        return phrases.sorted { $0.baseline < $1.baseline }
            .runs { row, next in
                next.baseline - row[row.count / 2].baseline <= tolerance && !row.contains(where: next.isUnder)
            }
            .map { $0.sorted { $0.box.left < $1.box.left } }
    }
}

extension [Phrase] {
    /// Around all of them, of which there is at least one.
    var box: PageBox { reduce(self[0].box) { $0.union($1.box) } }
}

extension [LayoutLine.Word] {
    /// In widths of a character: a wider gap ends a phrase.
    private static let widestSpace: Double = 1.8

    /// Around all of them, of which there is at least one.
    var box: PageBox { reduce(self[0].box) { $0.union($1.box) } }

    /// Divides some words of a line at its wide gaps.
    func phrases(in range: Range<Int>) -> [Range<Int>] {
        let limit: Double = Self.widestSpace * characterWidth
        return range.runs { -self[$1].box.intersection(self[$1 - 1].box).width <= limit }.map {
            $0[0]..<$0[0] + $0.count
        }
    }

    /// The usual one. Unlike the height of a word's box, it is the same in a scan and in a PDF's own text.
    var characterWidth: Double { map { $0.box.width / Double(Swift.max($0.text.count, 1)) }.quantile(0.5) }
}

extension Collection {
    /// Of the elements, those that pass a test; 0 without any.
    func share(where test: (Element) -> Bool) -> Double { Double(count(where: test)) / Double(Swift.max(count, 1)) }

    /// Each element with the next.
    var neighbours: [(Element, Element)] { Array(zip(self, dropFirst())) }

    /// Divides the elements wherever one does not continue the run before it.
    package func runs(while continues: ([Element], Element) -> Bool) -> [[Element]] {
        reduce(into: []) { runs, next in
            if runs.last.map({ continues($0, next) }) != true { runs.append([]) }
            runs[runs.count - 1].append(next)
        }
    }
}

extension [Double] {
    /// The value that has a share (0...1) of the others below it; 0 without values.
    package func quantile(_ share: Double) -> Double {
        isEmpty ? 0 : sorted()[Int((share * Double(count - 1)).rounded())]
    }
}
