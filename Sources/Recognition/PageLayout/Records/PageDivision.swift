// The columns of a band may be those of the page, each with fields of its own.

/// One way to group the columns of a band into columns of the page.
struct PageDivision {
    /// By this share of their distance, the columns of a page may be out of step.
    private static let unevenness: Double = 0.15

    /// The substantial columns of each group.
    let fields: [[PhraseColumn]]
    /// Each group as one column.
    let columns: [PhraseColumn]

    /// Each column alone, and groups at equal distances.
    static func all(of columns: [PhraseColumn]) -> [PageDivision] {
        let main: [Int] = columns.indices.filter { columns[$0].isSubstantial }
        guard let first = main.first, let last = main.last, first < last else { return [] }
        var starts: [[Int]] = [main]
        for second in main.dropFirst() where columns[second].left > columns[first].left {
            func step(_ x: Double) -> Double {
                (x - columns[first].left) / (columns[second].left - columns[first].left)
            }
            let count = Int(min(step(columns[last].right) + 1 - unevenness, Double(main.count)))
            let found: [Int] = (0..<max(count, 0)).compactMap { number in
                func offset(_ index: Int) -> Double { abs(step(columns[index].left) - Double(number)) }
                return main.filter { offset($0) < unevenness }.min { offset($0) < offset($1) }
            }
            if count > 1, found.count == count, !starts.contains(found) { starts.append(found.sorted()) }
        }
        return starts.map { starts in
            // A number or a mark that begins the first group begins the others too.
            let haveMarks: Bool = starts.neighbours.allSatisfy { !main.contains($1 - 1) } && first == 1
            let edges: [Int] = starts.dropFirst().map { haveMarks ? $0 - 1 : $0 }
            let groups: [[PhraseColumn]] = ([0] + edges + [columns.count]).neighbours.map { Array(columns[$0..<$1]) }
            return PageDivision(
                fields: groups.map { $0.filter(\.isSubstantial) }, columns: groups.map(PhraseColumn.init(merging:)))
        }
    }

    /// Whether one group has several similar columns and another fewer: equal distances also divide three into two and one.
    var isLopsided: Bool {
        Set(fields.map(\.count)).count > 1 && fields.contains { $0.count > 1 && $0.allSatisfy($0[0].resembles) }
    }

    /// Whether it cuts through one register, whose values are then on one side only.
    var cutsRegister: Bool {
        let several: [[PhraseColumn]] = fields.filter { $0.count > 1 }
        return several.count == 1 && several[0].contains(where: \.hasValues) && columns.allSatisfy(columns[0].pairsOff)
    }

    /// Whether each group is a register, with its values and texts in the same order.
    var hasRegisters: Bool {
        fields.allSatisfy { own in
            own.contains(where: \.hasValues) && own.contains { !$0.hasValues && !$0.isRunningText }
                && own.map(\.hasValues) == fields[0].map(\.hasValues) && own[0].lines.count >= RecordRows.leastKeys
        }
    }

    /// Whether most groups have the same fields. Spaces that line up give a column of the page more than the others.
    var hasSameFields: Bool {
        fields.contains { one in fields.share { $0.elementsEqual(one) { $0.resembles($1) } } > 0.5 }
    }
}
