// Finds the parts of a page in which text stands side by side.

/// Consecutive rows with white space that runs down between their phrases.
struct PhraseBand {
    /// What a column covers, and how many phrases it has.
    private typealias Span = (left: Double, right: Double, count: Int)

    /// The gap between two columns with fewer phrases may be a wide space.
    private static let leastPhrases: Int = 2
    /// In widths of a character. Recognition also divides lines at spaces that happen to line up.
    private static let narrowestGap: Double = 1.25
    /// In widths of a character, by which a word may miss the beginning of its column.
    private static let alignment: Double = 0.25

    /// Its indices among the rows of the page.
    private var range: Range<Int>
    private var spans: [Span] = []

    /// The columns of each band, from left to right. No phrase is in two bands.
    static func columns(among phrases: [Phrase]) -> [[PhraseColumn]] {
        let spaced: [[Phrase]] = Phrase.rows(of: phrases).map { row in
            row.runs { run, next in
                let last: Phrase = run[run.count - 1]
                // A typewriter's comma leaves most of its width blank.
                let room: Double = narrowestGap + (last.characters.last == "," ? 1 : 0)
                return next.box.left - last.box.right < room * next.words.characterWidth
            }.map(Phrase.init(joining:))
        }
        let rows: [[Phrase]] = joiningDittos(in: spaced)
        return bands(in: rows[...]).map { $0.columns(of: rows) }
    }

    /// Makes one phrase of the equal marks that stand below the day, month and year of a date.
    private static func joiningDittos(in rows: [[Phrase]]) -> [[Phrase]] {
        var above: [Phrase] = []
        return rows.map { row in
            above = row.runs { run, next in
                !next.hasDigit && next.characters == run[0].characters
                    && above.contains { cell in
                        (cell.hasDigit || cell.words.allSatisfy { Array($0.text) == next.characters })
                            && cell.box.right > next.box.left - 2 * next.height && cell.box.left < run[0].box.right
                            && cell.words.count > run.count
                    }
            }.map(Phrase.init(joining:))
            return above
        }
    }

    private static func bands(in rows: ArraySlice<[Phrase]>) -> [PhraseBand] {
        var (bands, free, first): ([PhraseBand], Int, Int) = ([], rows.startIndex, rows.startIndex)
        while first + 1 < rows.endIndex {
            guard let found = best(near: first, of: rows[free...]) else {
                first += 1
                continue
            }
            let band: PhraseBand = found.band.withoutMargins(seed: found.seed, of: rows)
            bands += Self.bands(in: rows[free..<band.range.lowerBound]) + [band]
            (free, first) = (band.range.upperBound, band.range.upperBound)
        }
        return bands
    }

    /// Of the bands that grow from a row and from those just after it, the one with the most cells. A heading that is
    /// among the first rows of a band merges its columns, or ends it early.
    private static func best(near first: Int, of rows: ArraySlice<[Phrase]>) -> (band: PhraseBand, seed: Int)? {
        guard var band = PhraseBand(from: first, of: rows) else { return nil }
        var (seed, next, count): (Int, Int, Int) = (first, first + 1, band.cellCount(in: rows))
        while next <= seed + Margins.rowLimit, next < band.range.upperBound {
            // A footer may fit the merged columns only.
            if let other = PhraseBand(from: next, of: rows), case let own = other.cellCount(in: rows), own > count,
                other.range.upperBound + Margins.rowLimit >= band.range.upperBound
            {
                (band, seed, count) = (other, next, own)
            }
            next += 1
        }
        return (band, seed)
    }

    private init(range: Range<Int>, spans: [Span]) { (self.range, self.spans) = (range, spans) }

    /// Grows downward from a row, and then upward. Nil without two columns.
    private init?(from seed: Int, of rows: ArraySlice<[Phrase]>) {
        // Two rows, because columns need not share their baselines.
        range = seed..<seed + 2
        guard range.upperBound <= rows.endIndex, let first = spans(adding: rows[seed] + rows[seed + 1]) else {
            return nil
        }
        spans = first
        let end: Int = range.upperBound + extend(over: rows[range.upperBound...])
        guard spans.count(where: { $0.count >= Self.leastPhrases }) > 1 else { return nil }
        range = seed - extend(over: rows[..<seed].reversed()[...])..<end
    }

    /// Unchanged where the other rows form no band.
    private func withoutMargins(seed: Int, of rows: ArraySlice<[Phrase]>) -> PhraseBand {
        let body: Range<Int> = Margins.body(of: rows[range])
        guard body != range, let own = PhraseBand(from: max(seed, body.lowerBound), of: rows[body]) else { return self }
        // A row may fit only the columns that the margins have merged.
        return own.range == body ? own : PhraseBand(range: body, spans: spans)
    }

    private func column(of phrase: Phrase) -> Int { spans.firstIndex { $0.right > phrase.box.left } ?? spans.count - 1 }

    private func cellCount(in rows: ArraySlice<[Phrase]>) -> Int {
        rows[range].reduce(0) { $0 + Set($1.map(column)).count - 1 }
    }

    private func columns(of rows: [[Phrase]]) -> [PhraseColumn] {
        Dictionary(grouping: rows[range].joined(), by: column).sorted { $0.key < $1.key }.map { PhraseColumn($0.value) }
    }

    /// Adds rows for as long as they fit, and returns their number.
    private mutating func extend(over rows: ArraySlice<[Phrase]>) -> Int {
        for index in rows.indices {
            if let wider = spans(adding: rows[index]) {
                spans = wider
                continue
            }
            let hasOverrun: Bool =
                rows[index].count > 1 && index + 1 < rows.endIndex && spans(adding: rows[index + 1]) != nil
            guard hasOverrun || beginsColumns(rows[index]) || fillsColumns(rows[index]) else {
                return index - rows.startIndex
            }
        }
        return rows.count
    }

    /// Whether most phrases of a row, and not only its first, begin where established columns do.
    private func beginsColumns(_ row: [Phrase]) -> Bool {
        let count: Int = row.dropFirst().count { phrase in
            let slack: Double = Self.alignment * phrase.words.characterWidth
            return spans.contains { $0.count >= Self.leastPhrases && abs($0.left - phrase.box.left) < slack }
        }
        return count > 1 && 2 * count > row.count
    }

    /// Whether a row has only a space between two columns, as the longest entry of a list has.
    private func fillsColumns(_ row: [Phrase]) -> Bool {
        let words: [LayoutLine.Word] = row.flatMap(\.words)
        let slack: Double = Self.alignment * words.characterWidth
        let isMonospaced: Bool = words.allSatisfy {
            abs($0.box.width - Double($0.text.count) * words.characterWidth) < 2 * slack
        }
        // The words of prose begin at a column by chance: often if they are monospaced, and otherwise at one at most.
        return (isMonospaced ? words.contains(where: \.hasDigit) : spans.count > 2)
            && spans.dropFirst().allSatisfy { span in
                span.count >= Self.leastPhrases && words.contains { abs($0.box.left - span.left) < slack }
            }
    }

    /// Nil if that joins two established columns, or leaves only one.
    private func spans(adding row: [Phrase]) -> [Span]? {
        var spans: [Span] = spans
        for phrase in row {
            let reach: PageBox = phrase.box.grown(phrase.words.characterWidth, 0)
            let first: Int = spans.partition { $0.left < reach.right && $0.right > reach.left }
            guard spans[first...].count(where: { $0.count >= Self.leastPhrases }) <= 1 else { return nil }
            spans[first...] = [
                spans[first...].reduce((phrase.box.left, phrase.box.right, 1)) { (joint: Span, span: Span) in
                    (min(joint.left, span.left), max(joint.right, span.right), max(joint.count, span.count + 1))
                }
            ]
        }
        return spans.count > 1 ? spans.sorted { $0.left < $1.left } : nil
    }
}
