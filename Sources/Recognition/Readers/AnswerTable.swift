// Tables in a model's answer: HTML, Markdown, tab-separated lines, and the OTSL of PaddleOCR-VL and Docling.

internal import ClusterModel

/// The cells of one table. A merged cell has its text in its first position, and leaves the others empty.
struct AnswerTable {
    /// Lines above the rows, such as a caption.
    private var heading = ""
    private var rows: [[String]] = []

    /// The tags that begin an OTSL cell: filled, empty, merged with its left, upper or both neighbours, and the heading of
    /// a column, row or section.
    private static let otslCells: Set<String?> = ["fcel", "ecel", "lcel", "ucel", "xcel", "ched", "rhed", "srow"]
    /// These, and the ends of a row and of a table.
    static let otslTags: Set<String> = Set(otslCells.compactMap { $0 } + ["nl", "/otsl"])
    private static let htmlParts: Set<String?> = [
        "caption", "colgroup", "col", "thead", "tbody", "tfoot", "tr", "th", "td",
    ]

    private static let tooLarge = ReaderFailure(
        .badAnswer,
        "a table has more than \(ReaderLimits.tableColumnCount) columns or \(ReaderLimits.tableCellCount) cells")

    /// One line per row that has any text, each with the same number of tabs, between two empty lines.
    func lines() throws(ReaderFailure) -> [String] {
        let width: Int = rows.map(\.count).max() ?? 0
        guard width <= ReaderLimits.tableColumnCount, width * rows.count <= ReaderLimits.tableCellCount else {
            throw Self.tooLarge
        }
        func oneLine(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        let filled: [[String]] = rows.map { $0.map(oneLine) }.filter { !$0.allSatisfy(\.isEmpty) }
        let body: [String] = filled.map { ($0 + repeatElement("", count: width - $0.count)).joined(separator: "\t") }
        return [oneLine(heading)].filter { !$0.isEmpty } + (body.isEmpty ? [] : [""] + body + [""])
    }

    // MARK: Tags

    /// Takes the table with which `tokens` begin; nil, and takes nothing, if they begin with something else.
    static func take(from tokens: inout ArraySlice<MarkupToken>) throws(ReaderFailure) -> AnswerTable? {
        if otslCells.contains(tokens.first?.tag) { return otsl(&tokens) }
        guard tokens.first?.tag == "table",
            htmlParts.contains(tokens.dropFirst().first { !$0.source.allSatisfy(\.isWhitespace) }?.tag)
        else { return nil }
        return try html(&tokens)
    }

    /// End tags of rows and cells are optional. A nested table becomes the text of its cell.
    private static func html(_ tokens: inout ArraySlice<MarkupToken>) throws(ReaderFailure) -> AnswerTable {
        var table = AnswerTable()
        // Per column, the first row that no cell above reaches into.
        var freeFrom: [Int: Int] = [:]
        var (depth, cellCount) = (0, 0)
        // Of the cell that takes text, in the last row.
        var column: Int?
        while let token = tokens.popFirst() {
            if token.tag == "table" { depth += 1 }
            if token.tag == "/table" { depth -= 1 }
            guard depth > 0 else { break }
            if depth == 1, token.tag == "tr" {
                table.rows.append([])
                column = nil
            } else if depth == 1, token.tag == "td" || token.tag == "th" {
                if table.rows.isEmpty { table.rows.append([]) }
                let row: Int = table.rows.count - 1
                var first: Int = table.rows[row].count
                while freeFrom[first, default: 0] > row { first += 1 }
                let columnCount: Int = token.span("colspan")
                guard columnCount <= ReaderLimits.tableColumnCount - first else { throw tooLarge }
                let added: Int = first + columnCount - table.rows[row].count
                cellCount += added
                guard cellCount <= ReaderLimits.tableCellCount else { throw tooLarge }
                table.rows[row] += repeatElement("", count: added)
                let end: Int = row + min(token.span("rowspan"), ReaderLimits.tableCellCount)
                for covered in first..<first + columnCount { freeFrom[covered] = end }
                column = first
            } else {
                let isStructure: Bool =
                    token.tag.map { name in
                        let bare = String(name.trimmingPrefix("/"))
                        return bare == "table" || htmlParts.contains(bare)
                    } ?? false
                let text: String = isStructure ? " " : AnswerText.withoutTag(token)
                if let column { table.rows[table.rows.count - 1][column] += text } else { table.heading += text }
            }
        }
        table.heading = MarkupToken.decoded(table.heading)
        table.rows = table.rows.map { $0.map(MarkupToken.decoded) }
        return table
    }

    private static func otsl(_ tokens: inout ArraySlice<MarkupToken>) -> AnswerTable {
        var table = AnswerTable()
        var row: [String] = []
        while let token = tokens.first, token.tag != "/otsl" {
            if otslCells.contains(token.tag) {
                row.append("")
            } else if token.tag == "nl" {
                table.rows.append(row)
                row = []
            } else if !row.isEmpty {
                row[row.count - 1] += token.source
            } else if !token.source.allSatisfy(\.isWhitespace) {
                break
            }
            tokens.removeFirst()
        }
        table.rows.append(row)
        return table
    }

    // MARK: Lines

    /// Takes the table with which `lines` begin; nil, and takes nothing, if they begin with something else.
    static func take(from lines: inout ArraySlice<Substring>) -> AnswerTable? {
        guard let first = lines.first, let second = lines.dropFirst().first else { return nil }
        if first.contains("|"), isDelimiterRow(second) || [first, second].allSatisfy(isBetweenPipes) {
            let taken: ArraySlice<Substring> = lines.prefix { $0.contains("|") }
            lines.removeFirst(taken.count)
            // Further down, such a row is a row of dashes on the page.
            let rows = taken.enumerated().filter { $0.offset != 1 || !isDelimiterRow($0.element) }
            return AnswerTable(rows: rows.map { cells(of: $0.element).map(AnswerText.withoutInlineMarkup) })
        }
        // Tabs that only indent make no table.
        guard first.contains("\t"), second.contains("\t"),
            [first, second].contains(where: { $0.trimmed.contains("\t") })
        else { return nil }
        let taken: ArraySlice<Substring> = lines.prefix { $0.contains("\t") }
        lines.removeFirst(taken.count)
        return AnswerTable(
            rows: taken.map { $0.split(separator: "\t", omittingEmptySubsequences: false).map(String.init) })
    }

    private static func isDelimiterRow(_ line: Substring) -> Bool {
        line.contains("|") && line.contains("-") && line.allSatisfy { "|-:".contains($0) || $0.isWhitespace }
    }

    /// Models sometimes leave out the delimiter row of a table without a header.
    private static func isBetweenPipes(_ line: Substring) -> Bool {
        let text: String = line.trimmed
        return text.hasPrefix("|") && text.hasSuffix("|") && text.count { $0 == "|" } > 2
    }

    private static func cells(of line: Substring) -> [String] {
        var cells: [String] = [""]
        var isEscaped = false
        for character in line.trimmed.trimmingPrefix("|") {
            if character == "|", !isEscaped { cells.append("") } else { cells[cells.count - 1].append(character) }
            isEscaped = character == "\\" && !isEscaped
        }
        if cells.last == "" { cells.removeLast() }
        return cells
    }
}
