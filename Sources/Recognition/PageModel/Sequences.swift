// Runs, binary search and quantiles, which the text of PDFs, layout and Markdown all need.

extension Collection {
    /// Divides the elements wherever one does not continue the one before it.
    @inlinable package func runs(continuing continues: (Element, Element) -> Bool) -> [SubSequence] {
        let breaks: [Index] = zip(indices, indices.dropFirst()).filter { !continues(self[$0], self[$1]) }.map(\.1)
        return isEmpty ? [] : zip([startIndex] + breaks, breaks + [endIndex]).map { self[$0..<$1] }
    }

    /// Divides the elements wherever one does not continue the whole group before it.
    @inlinable package func groups(while continues: ([Element], Element) -> Bool) -> [[Element]] {
        reduce(into: []) { groups, next in
            if groups.last.map({ continues($0, next) }) != true { groups.append([]) }
            groups[groups.count - 1].append(next)
        }
    }
}

extension RandomAccessCollection where Index == Int {
    /// The first index that passes a test, which all later ones pass too; `endIndex` if none does.
    @inlinable package func partitionPoint(where test: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (startIndex, endIndex)
        while low < high {
            let middle: Int = (low + high) / 2
            if test(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension [Double] {
    /// The value that has a share (0...1) of the others below it, or the upper of two that are as near; 0 without values.
    package func quantile(_ share: Double) -> Double {
        isEmpty ? 0 : sorted()[Int((share * Double(count - 1)).rounded())]
    }

    /// The lower of two middle values, and 0 of none. Of two gaps, the upper would be a space between words.
    package var median: Double { isEmpty ? 0 : sorted()[(count - 1) / 2] }
}
