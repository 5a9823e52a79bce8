// Lists of names that stand for one another, one group on each line (docs/guides/search.md#names).

package enum NameVariants {
    /// Variants of one word of a query.
    static let limit: Int = 256

    /// The number of the first line that has a name but no variant, from 1.
    package static func firstFaultyLine(of lines: [String]) -> Int? {
        lines.firstIndex { names(in: $0).count == 1 }.map { $0 + 1 }
    }

    /// The lines that have a word of a query.
    package static func lines(_ lines: [String], for query: String) -> [String] {
        let words = Set(QueryWord.all(in: Array(query.utf8)).flatMap(\.forms))
        return lines.filter { !words.isDisjoint(with: names(in: $0).joined()) }
    }

    /// The folded variants of a word with these forms.
    static func variants(of forms: [[UInt8]], in lines: [String]) -> [[UInt8]] {
        var seen = Set(forms)
        return lines.map { names(in: $0).flatMap(\.self) }.filter { $0.contains(where: forms.contains) }.joined()
            .filter { seen.insert($0).inserted }
    }

    /// The forms of each name of a line. Its longest word stands for a name such as "van Dyke".
    private static func names(in line: String) -> [[[UInt8]]] {
        line.utf8.prefix { $0 != UInt8(ascii: "#") }.split(whereSeparator: ",\t".utf8.contains).compactMap { name in
            QueryWord.all(in: Array(name)).reversed().max { $0.letterCount < $1.letterCount }?.forms
        }
    }
}
