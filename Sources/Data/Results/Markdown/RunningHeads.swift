// Finds running heads and page numbers: lines in the top or bottom margin that nearby pages repeat.

import PageModel

/// A line that may be a running head or foot.
struct MarginLine {
    /// Of a page's height, at the top and at the bottom.
    private static let marginShare: Double = 0.15
    private static let lineLimit: Int = 2
    /// A number of four digits is a year, unless it is this close to the page's position.
    private static let numberOffsetLimit: Int = 50
    /// What marks a page number among other words. In other languages, such a line is kept.
    private static let pageWords: Set<String> = [
        "page", "pagina", "página", "seite", "side", "sida", "strona", "strana", "стр",
    ]
    private static let romanNumbers: [String: Int] = {
        let units: [String] = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"]
        return Dictionary(
            uniqueKeysWithValues: (1..<40).map { (String(repeating: "x", count: $0 / 10) + units[$0 % 10], $0) })
    }()

    /// Among the lines of its page.
    let index: Int
    private let page: Int
    private let isAtTop: Bool
    private let shape: LineShape?
    /// Its distance from the top, as a share of the page's height.
    private let position: Double
    private let words: [String]
    /// Its punctuation and symbols.
    private let signs: String
    /// Arabic and Roman numbers and lone signs, as they are printed.
    private let numbers: [Substring]
    /// Whether it is a page number even if no other page confirms that.
    private let isBareNumber: Bool

    /// The lines of the short paragraphs that have no other text between them and the edge.
    static func all(in page: PrintedPage) -> [MarginLine] {
        page.paragraphs.filter { $0.count <= lineLimit && $0.count < page.lines.count }.flatMap {
            range -> [MarginLine] in
            let own: [LineShape] = page.lines[range].compactMap(\.shape)
            guard let box = page.box, let first = own.first, let last = own.last else {
                let isOuter: Bool = range.lowerBound == 0 || range.upperBound == page.lines.count
                guard isOuter, range.count == 1, page.lines[range.lowerBound].table == nil else { return [] }
                return [MarginLine(range.lowerBound, of: page, isAtTop: range.lowerBound == 0)]
            }
            let (top, bottom, margin) = (first.box.top, last.box.bottom, marginShare * box.height)
            let above: Double? = page.shapes.map(\.box.bottom).filter { $0 < top + first.size / 2 }.max()
            let below: Double? = page.shapes.map(\.box.top).filter { $0 > bottom - last.size / 2 }.min()
            let isAtTop: Bool = above == nil && top < box.top + margin && below ?? top > bottom + last.size / 2
            let isAtFoot: Bool = below == nil && bottom > box.bottom - margin && above ?? bottom < top - first.size / 2
            return isAtTop || isAtFoot ? range.map { MarginLine($0, of: page, isAtTop: isAtTop) } : []
        }
    }

    private init(_ index: Int, of page: PrintedPage, isAtTop: Bool) {
        let line: PrintedLine = page.lines[index]
        (self.index, self.page, self.isAtTop, shape) = (index, page.number, isAtTop, line.shape)
        position = page.box.flatMap { box in line.shape.map { ($0.box.top - box.top) / box.height } } ?? 0
        words = line.text.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
        signs = line.text.filter { $0.isPunctuation || $0.isSymbol }
        numbers = line.text.split(separator: " ").filter {
            $0.contains(where: \.isNumber) || $0.lowercased().allSatisfy { !$0.isLetter || "ivxlcdm".contains($0) }
        }
        // Four digits are more often a year, and a number beside other text may be its value.
        let isAlone: Bool =
            line.shape.map { own in
                page.shapes.count { $0.box.top < own.box.bottom + own.size && $0.box.bottom > own.box.top - own.size }
                    == 1
            } ?? false
        let bare: [Substring] = line.text.split(separator: " ").filter { !["-", "–", "—"].contains($0) }
        isBareNumber = isAlone && bare.count == 1 && bare[0].count < 4 && bare[0].allSatisfy(\.isWholeNumber)
    }

    /// - Parameters:
    ///   - others: the margin lines of the nearby pages; nil if the document has no other page.
    ///   - isLarge: whether it has the size of a heading, as the number of a chapter does.
    func isRunningHead(among others: [MarginLine]?, isLarge: Bool) -> Bool {
        guard !isLarge, !words.isEmpty else { return false }
        return others?.contains(where: isRepeated) ?? isBareNumber
    }

    /// What stands in its place. A number may be all that tells it from the other heads, so numbers are never lost.
    var omissionMark: String {
        "running head omitted" + (numbers.isEmpty ? "" : ": " + numbers.joined(separator: " "))
    }

    private func isRepeated(by other: MarginLine) -> Bool {
        func counts(_ own: String, _ theirs: String?) -> Bool {
            guard let own = Self.number(own), let theirs = theirs.flatMap(Self.number) else { return false }
            return own - theirs == page - other.page && (own < 1_000 || abs(own - page) <= Self.numberOffsetLimit)
        }
        // The first page of a chapter has its number at the foot, and the others in their heads.
        if words.count == 1, Self.number(words[0]) != nil, ["", "--", "––", "——", "()", "[]"].contains(signs) {
            return counts(words[0], other.words.first) || counts(words[0], other.words.last)
        }
        guard isAtTop == other.isAtTop, abs(position - other.position) < Self.marginShare / 5,
            words.count == other.words.count, signs == other.signs
        else { return false }
        let differing: [Int] = words.indices.filter { words[$0] != other.words[$0] }
        guard let counter = differing.first else { return true }
        guard differing.count == 1, counts(words[counter], other.words[counter]) else { return false }
        // Dates, footnotes and the numbers of invoices count up too.
        let gap: Double? = counter == 0 ? shape?.gaps.first : counter == words.count - 1 ? shape?.gaps.last : nil
        return gap ?? 0 > 2 * (shape?.size ?? 0) || words[..<counter].last.map(Self.pageWords.contains) == true
            || counter == 0 && words.count == 2 && signs == "/" && Self.number(words[0]) == page
    }

    private static func number(_ word: String) -> Int? {
        let digits: [Int] = word.compactMap(\.wholeNumberValue).filter { $0 < 10 }
        return digits.count == word.count && digits.count < 5 ? digits.reduce(0) { 10 * $0 + $1 } : romanNumbers[word]
    }
}
