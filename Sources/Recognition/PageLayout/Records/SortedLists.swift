// Tells the columns of one sorted list, such as a directory, from the fields of rows that happen to ascend.

enum SortedLists {
    /// A leading number, or 0, and the text in lower case.
    private typealias Key = (number: Int, text: String)

    /// Of the steps from line to line. The others are misread or continue an entry.
    private static let ascendingShare: Double = 0.8
    /// A longer list may begin with a heading, and end with a note.
    private static let shortList: Int = 6

    /// Whether each column is sorted by its first or last words, and continues the one before it.
    static func areOne(_ columns: [[Phrase]]) -> Bool {
        let texts: [[String]] = columns.map { $0.map { $0.words.map(\.text).joined(separator: " ") } }
        // A column that repeats its lines groups the rows beside it.
        guard texts.allSatisfy({ 2 * Set($0).count > $0.count }) else { return false }
        let byFirst: [[String]] = zip(columns, texts).map { lines, whole in
            let words: [String] = lines.map(\.words[0].text)
            // A word that begins nearly all lines, such as a title, says nothing about their order.
            return Set(words.dropFirst()).count > 1 ? words : whole
        }
        let byLast: [[String]] = columns.map { $0.map { $0.words[$0.words.count - 1].text } }
        // Last words that repeat, or are numbers, are places or years rather than surnames.
        let areSurnames: Bool = byLast.allSatisfy { 2 * Set($0.filter { $0.first?.isLetter == true }).count > $0.count }
        return areOne(sortedBy: byFirst) || areSurnames && areOne(sortedBy: byLast)
    }

    /// Whether lines ascend without exception, by all their words, the first or the last. A few may do so by chance.
    static func mayBeOne(_ lines: [Phrase]) -> Bool {
        let words: [[String]] = lines.map { $0.words.map(\.text) }
        let wholes: [Key] = words.map { key(of: $0.joined(separator: " ")) }
        let firsts: [Key] = words.map { key(of: $0[0]) }
        let lasts: [Key] = words.map { key(of: $0[$0.count - 1]) }
        return [wholes, firsts, lasts].contains { $0.neighbours.allSatisfy(<=) && $0.neighbours.contains(where: <) }
    }

    private static func key(of text: String) -> Key { (Int(text.prefix(while: \.isNumber)) ?? 0, text.lowercased()) }

    private static func areOne(sortedBy words: [[String]]) -> Bool {
        let keys: [[Key]] = words.map { $0.map(key) }
        return keys.allSatisfy(ascends) && keys.neighbours.allSatisfy(continues)
    }

    private static func ascends(_ keys: [Key]) -> Bool {
        let steps: [(Key, Key)] = keys.dropFirst(keys.count > shortList ? 1 : 0).neighbours
        return steps.filter { $0 != $1 }.share { $0 < $1 } >= ascendingShare
    }

    /// Whether the step from one column to the next is like those within them. Years of birth and of death ascend too, as
    /// do "born …" and "died …", but with a leap.
    private static func continues(_ left: [Key], _ right: [Key]) -> Bool {
        guard left[left.count * 3 / 4] < right[right.count / 4] else { return false }
        let numbers: [[Int]] = [left, right].map { $0.map(\.number).filter { $0 > 0 } }
        if 2 * numbers.joined().count > left.count + right.count, let last = numbers[0].last,
            let next = numbers[1].first
        {
            return numbers.flatMap(\.neighbours).contains { next - last <= $1 - $0 }
        }
        // So many single words do not ascend by chance, wherever a new initial begins.
        let areNames: Bool = [left, right].allSatisfy { keys in
            Set(keys.map(\.text)).count >= shortList - 1
                && keys.allSatisfy { $0.text.allSatisfy { !$0.isNumber && !$0.isWhitespace } }
        }
        if areNames { return true }
        func shared(_ one: Key, _ other: Key) -> Int { Array(zip(one.text, other.text).prefix { $0 == $1 }).count }
        let across: Int = left.suffix(2).flatMap { last in right.prefix(2).map { shared(last, $0) } }.max() ?? 0
        return [left, right].allSatisfy { keys in
            let margin: Int = keys.count > shortList ? 1 : 0
            return keys.dropFirst(margin).dropLast(margin).neighbours.contains { shared($0, $1) <= across }
        }
    }
}
