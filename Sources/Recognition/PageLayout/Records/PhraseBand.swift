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
    /// Of a heading with its page number and date.
    private static let headingRows: Int = 3

    private var phrases: [Phrase] = []
    private var spans: [Span] = []

    /// The columns of each band, from left to right. No phrase is in two bands.
    static func columns(among phrases: [Phrase]) -> [[PhraseColumn]] {
        let rows: [[Phrase]] = Phrase.rows(of: phrases).map { row in
            row.runs { run, next in
                let last: Phrase = run[run.count - 1]
                // A typewriter's comma leaves most of its width blank.
                let room: Double = narrowestGap + (last.characters.last == "," ? 1 : 0)
                return next.box.left - last.box.right < room * next.words.characterWidth
            }.map(Phrase.init(joining:))
        }
        var (bands, free, first): ([[PhraseColumn]], Int, Int) = ([], 0, 0)
        while first + 1 < rows.count {
            guard case (var band, let end)? = Self.band(from: first, of: rows[...]),
                !beginsWithHeading(first..<end, of: rows)
            else {
                first += 1
                continue
            }
            _ = band.extend(over: rows[free..<first].reversed()[...])
            bands.append(band.columns)
            (free, first) = (end, end)
        }
        return bands
    }

    /// The band that begins with a row, and the index of the row after it.
    private static func band(from first: Int, of rows: ArraySlice<[Phrase]>) -> (band: PhraseBand, end: Int)? {
        // Two rows, because columns need not share their baselines.
        guard first + 1 < rows.count, var band = PhraseBand().adding(rows[first] + rows[first + 1]) else { return nil }
        let end: Int = first + 2 + band.extend(over: rows[(first + 2)...])
        guard band.spans.count(where: { $0.count >= leastPhrases }) > 1 else { return nil }
        // A page number below the gap between two columns is no column, and no part of the last row.
        let last: [Phrase] = rows[end - 1]
        let endsWithStray: Bool =
            last.count == 1 && band.spans.contains { $0.count == 1 && $0.left == last[0].box.left }
        return endsWithStray ? Self.band(from: first, of: rows[..<(end - 1)]) : (band, end)
    }

    /// Whether a band begins with a heading: one of its first rows has a phrase that runs across several columns of the rest.
    private static func beginsWithHeading(_ band: Range<Int>, of rows: [[Phrase]]) -> Bool {
        band.dropFirst().prefix(headingRows).contains { body in
            let wide: [PageBox] = rows[band.lowerBound..<body].joined().map(\.box).filter { box in
                rows[body].count { $0.box.intersection(box).width > 0 } > 1
            }
            guard wide.count == 1, case let box = wide[0], let below = Self.band(from: body, of: rows[...]),
                below.end >= band.upperBound
            else { return false }
            return below.band.spans.count { 2 * $0.count > band.count && $0.left < box.right && $0.right > box.left }
                > 1
        }
    }

    private var columns: [PhraseColumn] {
        Dictionary(grouping: phrases) { phrase in spans.firstIndex { $0.right > phrase.box.left } ?? spans.count - 1 }
            .sorted { $0.key < $1.key }.map { PhraseColumn($0.value) }
    }

    /// Adds rows for as long as they fit, and returns their number.
    private mutating func extend(over rows: ArraySlice<[Phrase]>) -> Int {
        for index in rows.indices {
            if let longer = adding(rows[index]) {
                self = longer
            } else if rows[index].count > 1 && index + 1 < rows.endIndex && adding(rows[index + 1]) != nil
                || fillsColumns(rows[index])
            {
                // An entry has overrun its column.
                phrases += rows[index]
            } else {
                return index - rows.startIndex
            }
        }
        return rows.count
    }

    /// Whether a row has only a space between two columns, as the longest entry of a typewritten list has.
    private func fillsColumns(_ row: [Phrase]) -> Bool {
        let words: [LayoutLine.Word] = row.flatMap(\.words)
        let slack: Double = Self.alignment * words.characterWidth
        let isMonospaced: Bool = words.allSatisfy {
            abs($0.box.width - Double($0.text.count) * words.characterWidth) < 2 * slack
        }
        return isMonospaced
            && spans.dropFirst().allSatisfy { span in
                span.count >= Self.leastPhrases && words.contains { abs($0.box.left - span.left) < slack }
            } && words.contains(where: \.hasDigit)
    }

    /// Nil if that joins two established columns, or leaves only one.
    private func adding(_ row: [Phrase]) -> PhraseBand? {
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
        return spans.count > 1 ? PhraseBand(phrases: phrases + row, spans: spans.sorted { $0.left < $1.left }) : nil
    }
}
