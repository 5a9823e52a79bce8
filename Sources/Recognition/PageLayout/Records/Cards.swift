// Records that are blocks of lines side by side: index cards, labels and addresses.

struct Cards {
    private enum Rules {
        /// In line pitches: the gaps between any cards, and between those that have a common wording.
        static let wideGap: Double = 2.5
        static let narrowGap: Double = 1.45
        static let lineCounts: ClosedRange<Int> = 2...14
        /// In heights of the text, between the lines of an upside-down card.
        static let reach: Double = 4
        /// Of the lines of a column, those on cards. The others are headings and footers.
        static let coveredShare: Double = 0.6
        /// By so much a line resembles one on the next card more than any on its own.
        static let lead: Double = 0.12
        /// Runs of lines that begin alike: a name, a street with its number, and a town. In a grid of several rows, a
        /// name and its years are enough.
        static let leastKinds: (row: Int, grid: Int) = (3, 2)
        /// More lines of a table's column have one pattern.
        static let uniformShare: Double = 0.75
        /// More rows may be a directory that is sorted by rules of its own, such as "Mc" with "Mac".
        static let gridRows: Int = 3
        static let entryLines: ClosedRange<Int> = 2...4
        /// A block with more lines may be three entries, whatever their wording.
        static let longestEntry: Int = 5
    }

    /// The lines of each, in reading order.
    let blocks: [[Phrase]]
    /// Whether their wording shows them to be cards, and not only the space around them.
    let areCertain: Bool
    /// Whether they may be either lists or the cells of rows. Only a sorted list or a small regular grid settles that.
    let hasUncertainOrder: Bool

    /// Nil unless each of the columns consists of cards.
    init?(_ columns: [PhraseColumn]) {
        guard columns.allSatisfy({ !$0.isNumeric && $0.resembles(columns[0]) }) else { return nil }
        let areWide: Bool = columns.contains(where: \.isWide)
        let areVaried: Bool = columns.allSatisfy { $0.uniformity <= Rules.uniformShare }
        for (gap, needsWording) in [(Rules.wideGap, true), (Rules.narrowGap, true), (Rules.wideGap, false)] {
            let all: [[[Phrase]]] = Self.blocks(of: columns, gap: gap)
            let cards: [[[Phrase]]] = all.map { $0.filter { Rules.lineCounts.contains($0.count) } }
            guard
                zip(cards, columns).allSatisfy({
                    Double($0.joined().count) >= Rules.coveredShare * Double($1.lines.count)
                })
            else { continue }
            guard cards.joined().share(where: Self.hasSeveralEntries) <= 0.5 else { continue }
            let (below, beside) = (cards.flatMap(\.neighbours), cards.neighbours.flatMap(zip))
            // A pair of short blocks is too little evidence.
            guard
                cards.joined().count(where: { $0.count > Rules.lineCounts.lowerBound }) > 1
                    || needsWording && below.count > 1
            else { continue }
            let isGrid: Bool =
                all.joined().count == cards.joined().count
                && beside.allSatisfy { abs($0[0].baseline - $1[0].baseline) < 2 * columns[0].pitch }
            // The headings of a table share words too, but unlike labels they do not begin the same lines.
            let mayBeTable: Bool =
                columns.contains { 2 * $0.phrases.count > 3 * $0.lines.count }
                && beside.flatMap(zip).share { $0.words[0].text == $1.words[0].text } < 0.5
            let areCards: Bool =
                needsWording
                ? Self.shareWording(beside) && (below.isEmpty ? areVaried && !mayBeTable : Self.shareWording(below))
                : isGrid && areVaried && below.count >= columns.count
                    && !columns.contains(where: \.isLoose)
            let kinds: Int = isGrid && below.count >= columns.count ? Rules.leastKinds.grid : Rules.leastKinds.row
            guard areWide && areCards || needsWording && !mayBeTable && Self.shareShape(beside + below, kinds: kinds)
            else {
                continue
            }
            let areSorted: Bool = SortedLists.areOne(cards.map { $0.map { $0[0] } })
            let across: [[Phrase]]? =
                isGrid
                ? all.flatMap { $0.enumerated() }.sorted { $0.offset < $1.offset }.map(\.element) : Self.across(all)
            blocks = (areSorted ? nil : across) ?? Array(all.joined())
            areCertain = needsWording
            hasUncertainOrder = Self.isOrderUncertain(of: cards, isGrid: isGrid, areSorted: areSorted)
            return
        }
        return nil
    }

    /// The columns with the lines that continue their first and last cards. A band ends within a card where a long line
    /// closes the gap between two fields of another line.
    static func completing(_ columns: [PhraseColumn], from phrases: [Phrase]) -> [PhraseColumn] {
        let taken: Set<Int> = Set(columns.flatMap(\.phrases).flatMap(\.positions))
        let edges: [Double] = columns.map { $0.left - $0.pitch } + [.infinity]
        return columns.enumerated().map { index, column in
            let rows: [[Phrase]] = Phrase.rows(
                of: column.phrases
                    + phrases.filter {
                        taken.isDisjoint(with: $0.positions) && $0.box.left >= edges[index]
                            && $0.box.left < min(column.right, edges[index + 1])
                            && $0.box.right < edges[index + 1] + column.pitch
                    })
            let blocks: [[Phrase]] = rows.runs {
                $1[0].baseline - $0[$0.count - 1][0].baseline <= Rules.narrowGap * column.pitch
            }.map { Array($0.joined()) }
            return PhraseColumn(Array(blocks.filter { !taken.isDisjoint(with: $0.flatMap(\.positions)) }.joined()))
        }
    }

    /// The positions of the upside-down lines that lie together, from the bottom of the page up. A block that is too long
    /// for a card counts only if it was read backwards.
    static func inverted(among phrases: [Phrase]) -> [(positions: [Int], isCard: Bool)] {
        var cards: [[Phrase]] = []
        for var phrase in phrases {
            phrase.box = phrase.box.levelled(quarterTurns: 2)
            phrase.baseline = phrase.box.middle.y
            let reach: PageBox = phrase.box.grown(Rules.reach * phrase.height, Rules.reach * phrase.height)
            let first: Int = cards.partition { $0.contains { $0.box.intersection(reach).area > 0 } }
            cards[first...] = [cards[first...].joined() + [phrase]]
        }
        return cards.map(Phrase.rows).compactMap { rows in
            let isCard: Bool = Rules.lineCounts.contains(rows.count)
            let isReversed: Bool = rows.neighbours.share { $1[0].positions[0] < $0[0].positions[0] } > 0.5
            return isCard || isReversed ? (rows.joined().flatMap(\.positions), isCard) : nil
        }
    }

    /// - Parameter cards: those of each column.
    private static func isOrderUncertain(of cards: [[[Phrase]]], isGrid: Bool, areSorted: Bool) -> Bool {
        // Two lines of one kind may be two entries.
        let mayBeEntries = cards.joined().contains {
            $0.count > Rules.longestEntry || Set($0.map(\.pattern)).count < $0.count
        }
        guard cards.contains(where: { $0.count > 1 }) else { return mayBeEntries }
        let isSmallGrid =
            isGrid && cards.allSatisfy { $0.count <= Rules.gridRows && $0.count >= cards[0].count - 1 }
            && !SortedLists.mayBeOne(cards.joined().map { $0[0] })
        return !areSorted && (mayBeEntries || !isSmallGrid)
    }

    /// The blocks of each column. A row of headings may be closer to the first cards than those are to the next.
    private static func blocks(of columns: [PhraseColumn], gap: Double) -> [[[Phrase]]] {
        let (all, narrow) = (columns.map { $0.blocks(gap: gap) }, columns.map { $0.blocks(gap: Rules.narrowGap) })
        let haveHeadings: Bool = zip(all, narrow).allSatisfy {
            $0.count > 1 && $1.count == $0.count + 1 && $0[0].count > 1 && $1[0].count == 1
        }
        return haveHeadings ? narrow : all
    }

    /// The blocks of the columns row by row, if they stand in rows of which each has a card. The first may have headings
    /// instead. Any other single line may belong to the card above it or below it, and stays with both only in a column.
    private static func across(_ columns: [[[Phrase]]]) -> [[Phrase]]? {
        typealias Cell = (column: Int, lines: [Phrase])
        let cells: [Cell] = columns.enumerated().flatMap { column, own in own.map { (column, $0) } }
        let rows: [[Cell]] = cells.sorted { $0.lines[0].baseline < $1.lines[0].baseline }.runs { row, next in
            row.contains { next.lines[0].box.top < $0.lines.box.bottom + next.lines[0].height }
        }
        let hasHeadings: Bool = rows.count > 2 && rows[0].allSatisfy { $0.lines.count == 1 }
        let areRows: Bool =
            rows.allSatisfy { Set($0.map(\.column)).count == $0.count } && rows.share { $0.count > 1 } > 0.5
            && rows.dropFirst(hasHeadings ? 1 : 0).allSatisfy {
                $0.contains { Rules.lineCounts.contains($0.lines.count) }
            }
        return areRows ? rows.flatMap { $0.sorted { $0.column < $1.column }.map(\.lines) } : nil
    }

    /// Whether a block repeats a sequence of different lines, perhaps below a heading, as a column of entries does.
    private static func hasSeveralEntries(_ block: [Phrase]) -> Bool {
        let kinds: [String] = block.dropFirst().map { "\($0.pattern.prefix(1))\($0.hasDigit)" }
        return Set(kinds).count > 1
            && Rules.entryLines.contains { period in
                kinds.count > 2 * period
                    && Array(zip(kinds, kinds.dropFirst(period))).share { $0 == $1 } > Rules.uniformShare
            }
    }

    /// Whether pairs of blocks were filled in on one form.
    private static func shareWording(_ pairs: [([Phrase], [Phrase])]) -> Bool {
        let leads: [Double] = pairs.flatMap { one, other in
            let (own, others) = (one.map(terms), other.map(terms))
            return own.indices.map { index in
                func similarity(_ lines: some Sequence<Set<String>>) -> Double {
                    lines.map { line in
                        let shared: Int = line.count(where: own[index].contains)
                        return Double(shared) / Double(line.count + own[index].count - shared)
                    }.max() ?? 0
                }
                return similarity(others) - similarity(own[..<index] + own[(index + 1)...])
            }
        }
        return leads.reduce(0, +) >= Rules.lead * Double(leads.count)
    }

    /// Whether pairs of blocks have the same kinds of lines in the same order, as addresses do. A table's column has one kind.
    private static func shareShape(_ pairs: [([Phrase], [Phrase])], kinds: Int) -> Bool {
        func shape(_ lines: [Phrase]) -> [Character?] {
            lines.map(\.pattern.first).runs { $0[0] == $1 }.map { $0[0] }
        }
        return pairs.share { one, other in
            [one, other].allSatisfy { $0.count < 2 * shape($0).count && !$0.contains(where: \.beginsInLowerCase) }
                && shape(one).count >= kinds && shape(one) == shape(other)
        } >= Rules.uniformShare
    }

    /// The words of a line, with all numbers as one, and the pattern in which it has them.
    private static func terms(of line: Phrase) -> Set<String> {
        Set(
            line.words.map { $0.hasDigit ? "0" : $0.text.lowercased() }
                + (line.hasDigit ? [line.pattern] : []))
    }
}
