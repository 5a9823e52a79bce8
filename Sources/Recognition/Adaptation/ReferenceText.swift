// Finds recognised lines in a transcription, whose line breaks, spaces and order of lines play no part.

import PageModel

/// The text that a page should have.
package struct ReferenceText: Sendable {
    /// The characters that a reading stands for, and the edits between the two.
    struct Passage {
        var range: Range<Int>
        let distance: Int
    }

    /// Shorter lines occur by chance.
    static let shortestLine: Int = 6

    /// Without white space.
    private let characters: [Character]
    /// A number for each of them.
    let symbols: [UInt32]
    private let followsSpace: [Bool]

    package init(_ text: String) {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        characters = words.flatMap { $0 }
        symbols = Self.symbols(of: text)
        followsSpace = words.flatMap { word in word.indices.map { $0 == word.startIndex } }
    }

    /// Numbers for the characters besides white space, which are equal where those differ only by convention.
    static func symbols(of text: String) -> [UInt32] {
        text.compactMap { character in
            if character.isWhitespace { return nil }
            if let ascii = character.asciiValue { return UInt32(ascii) }
            return Alphabet.plain(String(character)).unicodeScalars.reduce(0) { $0 &* 65_599 &+ $1.value }
        }
    }

    /// Some characters, each with the space before it.
    func text(_ range: Range<Int>) -> String {
        range.map { (followsSpace[$0] ? " " : "") + String(characters[$0]) }.joined()
    }

    /// Whether a word may begin or end before a character. Some scripts have no spaces.
    func isBoundary(_ index: Int) -> Bool {
        index == symbols.count || followsSpace[index] || characters[index].isOfUnspacedScript
    }

    /// The passage of each line; nil where none is similar enough to rule out chance.
    func passages(of lines: [ScannedLine]) -> [Passage?] {
        var cursor: Int = 0
        return lines.map { line in
            let read: [UInt32] = line.words.flatMap { Self.symbols(of: $0.text) }
            guard read.count >= Self.shortestLine else { return nil }
            let passage: Passage = closest(to: read, in: symbols.indices, near: cursor)
            guard Double(passage.distance) <= 0.45 * Double(read.count) - 2.5 else { return nil }
            cursor = passage.range.upperBound
            return passage
        }
    }

    /// The text of lines in the order of this text, so that errors of reading order do not hide those of the model.
    package func ordering(_ lines: [ScannedLine]) -> String {
        var position: Int = 0
        let positions: [Int] = passages(of: lines).map { passage in
            position = passage?.range.lowerBound ?? position
            return position
        }
        return lines.indices.sorted { (positions[$0], $0) < (positions[$1], $1) }.map { lines[$0].text + "\n" }.joined()
    }

    /// Divides the text of a document among its first pages, given their recognised texts.
    package func divided(among pages: [String]) -> [String] {
        var cursor: Int = 0
        return pages.map { page in
            let read: [UInt32] = Self.symbols(of: page)
            let passage: Passage = closest(to: read, in: cursor..<symbols.count, near: cursor)
            guard 2 * passage.distance < read.count else { return "" }
            cursor = passage.range.upperBound
            return text(passage.range)
        }
    }

    /// Approximate substring search (Sellers, 1980), widened to whole words. Among equals, the one nearest to `cursor` wins.
    private func closest(to read: [UInt32], in window: Range<Int>, near cursor: Int) -> Passage {
        // A cell has its cost in the high bits and the start of its passage in the low ones.
        let edit: Int = 1 << 32
        var cells: [Int] = (0...read.count).map { $0 * edit + window.lowerBound }
        var best = Passage(range: window.lowerBound..<window.lowerBound, distance: read.count)
        for index in window {
            let symbol: UInt32 = symbols[index]
            var (diagonal, above): (Int, Int) = (index, index + 1)
            cells.withUnsafeMutableBufferPointer { cells in
                for row in read.indices {
                    above = min(diagonal + (read[row] == symbol ? 0 : edit), min(above, cells[row + 1]) + edit)
                    (diagonal, cells[row + 1]) = (cells[row + 1], above)
                }
            }
            let (distance, start) = above.quotientAndRemainder(dividingBy: edit)
            let rank: (Int, Int) = (distance, abs(start - cursor))
            let bestRank: (Int, Int) = (best.distance, abs(best.range.lowerBound - cursor))
            if rank < bestRank || rank == bestRank && isBoundary(index + 1) {
                best = Passage(range: start..<index + 1, distance: distance)
            }
        }
        best.range =
            nearestBoundary(best.range.lowerBound, outwards: -1)..<nearestBoundary(best.range.upperBound, outwards: 1)
        return best
    }

    /// Stays within a word that continues on another line.
    private func nearestBoundary(_ index: Int, outwards step: Int) -> Int {
        [index, index + step].first { (0...symbols.count).contains($0) && isBoundary($0) } ?? index
    }

    /// For each position between the characters of a reading, the positions in a passage that the cheapest edits pair it with.
    func alignment(of read: [UInt32], with passage: Range<Int>) -> [[Int]] {
        let wanted = Array(symbols[passage])
        var costs: [[Int32]] = [(0...wanted.count).map(Int32.init)]
        for (row, symbol) in read.enumerated() {
            var next: [Int32] = [Int32(row + 1)]
            for column in wanted.indices {
                let replaced: Int32 = costs[row][column] + (symbol == wanted[column] ? 0 : 1)
                next.append(min(replaced, min(costs[row][column + 1], next[column]) + 1))
            }
            costs.append(next)
        }
        var pairs = [[Int]](repeating: [], count: read.count + 1)
        var (row, column): (Int, Int) = (read.count, wanted.count)
        while row > 0 {
            pairs[row].append(passage.lowerBound + column)
            let cost: Int32 = costs[row][column]
            if column > 0, cost == costs[row - 1][column - 1] + (read[row - 1] == wanted[column - 1] ? 0 : 1) {
                (row, column) = (row - 1, column - 1)
            } else if cost == costs[row - 1][column] + 1 {
                row -= 1
            } else {
                column -= 1
            }
        }
        return pairs
    }
}

extension Character {
    /// Thai, Lao, Tibetan, Myanmar, Khmer, kana and Han.
    var isOfUnspacedScript: Bool {
        switch unicodeScalars.first?.value ?? 0 {
        case 0xE00...0x109F, 0x1780...0x17FF, 0x3000...0x30FF, 0x3400...0x9FFF, 0xFF00...0xFFEF: true
        default: false
        }
    }
}
