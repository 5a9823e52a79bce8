// The one aligner of two readings, whether of letters or of words.

/// Pairs the elements of two sequences in order, at the least cost.
package enum Alignment {
    /// The most pairs that are compared. Longer sequences are aligned within a band around their diagonal.
    private static let cellLimit: Int = 4_000_000

    /// Returns, for each element of the first sequence, the index of its partner in the second, or nil.
    ///
    /// - Parameter cost: of pairing two elements, by their indices. An element without a partner costs 1.
    package static func partners(_ firstCount: Int, _ secondCount: Int, cost: (Int, Int) -> Float) -> [Int?] {
        var partners = [Int?](repeating: nil, count: firstCount)
        guard firstCount > 0, secondCount > 0 else { return partners }
        let reach = max(cellLimit / (2 * firstCount), secondCount / firstCount + 1)
        var rows: [Row] = [Row(start: 0, costs: (0...min(secondCount, reach)).map(Float.init))]
        for first in 0..<firstCount {
            let middle = (first + 1) * secondCount / firstCount
            var row = Row(start: max(middle - reach, 0), costs: [])
            for end in row.start...min(middle + reach, secondCount) {
                let paired = end > 0 ? rows[first][end - 1] + cost(first, end - 1) : .infinity
                row.costs.append(min(paired, rows[first][end] + 1, row[end - 1] + 1))
            }
            rows.append(row)
        }
        var (first, second) = (firstCount, secondCount)
        while first > 0, second > 0 {
            if rows[first][second] == rows[first - 1][second - 1] + cost(first - 1, second - 1) {
                (first, second) = (first - 1, second - 1)
                partners[first] = second
            } else if rows[first][second] == rows[first - 1][second] + 1 {
                first -= 1
            } else {
                second -= 1
            }
        }
        return partners
    }

    /// The share of the longer sequence that the other has too, in the same order. It is 1 for two empty ones.
    package static func similarity(_ first: [Unicode.Scalar], _ second: [Unicode.Scalar]) -> Double {
        guard first != second else { return 1 }
        let partners = partners(first.count, second.count) { first[$0] == second[$1] ? 0 : 3 }
        return Double(partners.count { $0 != nil }) / Double(max(first.count, second.count))
    }

    /// The least costs of aligning one prefix of the first sequence with the prefixes of the second, from `start` on.
    private struct Row {
        let start: Int
        var costs: [Float]

        subscript(end: Int) -> Float { costs.indices.contains(end - start) ? costs[end - start] : .infinity }
    }
}
