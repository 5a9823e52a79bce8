// Compares a page with a file that a person has edited, and finds the edits.
//
// Several people may edit copies of one export. A line that has the machine's reading, or an earlier correction, is therefore
// no edit: it must not undo what somebody else has corrected since.

import ClusterModel
import PageModel

/// The differences between a page and its edited copy.
package struct EditedPage: Sendable {
    package private(set) var edits: [EditablePage.Edit] = []
    /// The lines that the copy has in an earlier version, with their indices.
    package private(set) var outdated: [(line: Int, text: String)] = []
    /// The share of the page's characters that the copy has too.
    package private(set) var similarity: Double = 1

    /// A word, or with an empty text the end of a line or a cell.
    private struct Token {
        var text: String
        var scalars: [Unicode.Scalar]
        var line: Int
        /// In a table.
        var column: Int?

        init(_ text: String, line: Int, column: Int?) {
            (self.text, scalars, self.line, self.column) = (text, text.unicodeScalars.sorted(), line, column)
        }

        /// From 0 for the same word to under 2, which is the cost of not pairing them.
        func cost(_ other: Token) -> Float {
            // Lines stay whole even if every word of them has changed.
            if text.isEmpty || other.text.isEmpty { return text == other.text ? -0.5 : 3 }
            if let column, other.column ?? column != column { return 3 }
            if text == other.text { return 0 }
            var (own, theirs, shared): (Int, Int, Int) = (0, 0, 0)
            while own < scalars.count, theirs < other.scalars.count {
                let (left, right) = (scalars[own], other.scalars[theirs])
                (own, theirs) = (own + (left <= right ? 1 : 0), theirs + (right <= left ? 1 : 0))
                if left == right { shared += 1 }
            }
            return 1.9 - 1.7 * Float(shared) / Float(max(scalars.count, other.scalars.count))
        }
    }

    /// The words of a line, without the marks that only some formats have.
    package static func words(in text: some StringProtocol) -> [String] {
        text.unicodeScalars.filter { !$0.isDirectionMark }.split(whereSeparator: \.properties.isWhitespace)
            .map { String(String.UnicodeScalarView($0)) }
    }

    /// Aligns plain text with the lines of a page. Its line breaks need not be those of the scan.
    package init(_ page: EditablePage, text: String) {
        let cells: [(region: Region, cell: Paragraph.Cell?)] = page.stored.page.regions.flatMap { region in
            region.paragraphs.flatMap { paragraph in paragraph.lines.map { _ in (region, paragraph.cell) } }
        }
        let old: [Token] = zip(page.lines.indices, cells).flatMap { index, position in
            let line: EditableLine = page.lines[index]
            return (Self.words(in: line.text.isEmpty ? line.recognised : line.text) + [""])
                .map { Token($0, line: index, column: position.cell?.column) }
        }
        let widths: Set<Int> = Set(
            page.stored.page.regions.filter { $0.kind == .table }.compactMap(\.rows.first?.count))
        let fields: [[Token]] = text.split(whereSeparator: \.isNewline).enumerated().flatMap { line, row in
            let fields: [Substring] = row.split(separator: "\t", omittingEmptySubsequences: false)
            let isRow: Bool = fields.count > 1 && widths.contains(fields.count)
            return (isRow ? fields : [row]).enumerated().map { column, field in
                (Self.words(in: field) + [""]).map { Token($0, line: line, column: isRow ? column : nil) }
            }
        }.filter { $0.count > 1 }
        let new: [Token] = Array(fields.joined())
        var partners: ArraySlice<Int?> = Alignment.partners(new.count, old.count) { new[$0].cost(old[$1]) }[...]
        var words: [[String]] = Array(repeating: [], count: cells.count)
        var (missed, rows): ([(after: Int?, field: [Token])], [Int: Int]) = ([], [:])
        var home: Int?
        for field in fields {
            let homes: [Int?] = partners.prefix(field.count - 1).map { $0.map { old[$0].line } }
            partners = partners.dropFirst(field.count)
            guard var own = homes.compactMap(\.self).first else {
                missed.append((home, field))
                continue
            }
            for (token, next) in zip(field, homes) {
                own = next ?? own
                words[own].append(token.text)
            }
            (home, rows[field[0].line]) = (own, own)
        }
        let additions: [(String, PageBox)] = missed.map { after, field in
            let (line, beside): (Int, Int?) = (field[0].line, rows[field[0].line])
            let group: [Int] = Set(missed.filter { $0.after == after }.map { $0.field[0].line }).sorted()
                .filter { rows[$0] == nil }
            var box: PageBox = page.gap(after: after, part: group.firstIndex(of: line) ?? 0, of: max(group.count, 1))
            if let column = field[0].column, let (table, cell) = (beside ?? after).map({ cells[$0] }), let cell {
                if let own = table.box(ofCells: { $0.column == column }) {
                    (box.left, box.right) = (own.left, own.right)
                }
                let (own, next) = (table.box { $0.row == cell.row } ?? box, table.box { $0.row == cell.row + 1 })
                if beside != nil {
                    (box.top, box.bottom) = (own.top, own.bottom)
                } else if let next, box.bottom > next.top || box.top < own.bottom {
                    // A box without height lies in neither of two rows that touch.
                    let share = Double((group.firstIndex(of: line) ?? 0) + 1) / Double(group.count + 1)
                    box.top = own.middle.y + share * (next.middle.y - own.middle.y)
                    box.bottom = box.top
                }
            }
            return (field.dropLast().map(\.text).joined(separator: " "), box)
        }
        compare(page, with: words, adding: additions)
    }

    /// Takes the lines of an ALTO, PAGE or hOCR page by their positions.
    package init(_ page: EditablePage, layout: Page) {
        guard page.hasBoxes, layout.width > 0, layout.height > 0, layout.lines.allSatisfy({ $0.box.area > 0 }) else {
            self = EditedPage(page, text: layout.text)
            return
        }
        // PAGE files and those of other programs are in the pixels of the scan, whatever the batch's outputs are in.
        let geometry: PageGeometry = page.stored.geometry
        let own = EditedPage(page, layout: layout, in: geometry.output)
        let other: EditedPage =
            own.edits.isEmpty || geometry.file == geometry.output
            ? own : EditedPage(page, layout: layout, in: geometry.file)
        self = other.edits.count < own.edits.count ? other : own
    }

    private init(_ page: EditablePage, layout: Page, in output: PagePlacement) {
        let scale: PageMap = .scale(
            Double(layout.width) / Double(output.width), Double(layout.height) / Double(output.height))
        let own: [Line] = page.stored.page.lines.map { line in
            var whole: Line = line
            whole.words = [Word(text: "", box: line.box, source: .tesseract)]
            return whole
        }
        var words: [[String]] = Array(repeating: [], count: own.count)
        var additions: [(String, PageBox)] = []
        for line in layout.lines {
            func onPage(_ box: PageBox) -> PageBox { output.onPage { box.mapped($0.then(scale).inverse) } }
            let homes: [Int] = own.spans(under: onPage(line.box)).map(\.line)
            if homes.isEmpty { additions.append((Self.words(in: line.text).joined(separator: " "), onPage(line.box))) }
            for word in line.words {
                let box: PageBox = onPage(word.box)
                let home: Int? = homes.max { own[$0].box.intersection(box).width < own[$1].box.intersection(box).width }
                if let home { words[home] += Self.words(in: word.text) }
            }
        }
        compare(page, with: words, adding: additions, ignoresSpaces: { $0.words.contains { $0.spacesBefore == 0 } })
    }

    /// - Parameter ignoresSpaces: whether a line has words without spaces between them, which the copy cannot show.
    private mutating func compare(
        _ page: EditablePage, with words: [[String]], adding additions: [(String, PageBox)],
        ignoresSpaces: (Line) -> Bool = { _ in false }
    ) {
        var (shared, total): (Double, Double) = (0, 0)
        for ((index, line), (own, new)) in zip(page.lines.enumerated(), zip(page.stored.page.lines, words)) {
            let (text, space): (String, String) = (new.joined(separator: " "), ignoresSpaces(own) ? "" : " ")
            func isSame(_ old: String) -> Bool {
                Self.words(in: old).joined(separator: space) == new.joined(separator: space)
            }
            // A transcription leaves out the dots and rules that a machine reads.
            let (before, after) = (line.text.filter(\.isAlphanumeric), text.filter(\.isAlphanumeric))
            let length = Double(before.count)
            total += length
            if isSame(line.text) {
                shared += length
            } else if ([line.recognised] + line.earlier + line.unapplied).contains(where: isSame) {
                shared += length
                outdated.append((index, text))
            } else {
                shared += length * Alignment.similarity(Array(before.unicodeScalars), Array(after.unicodeScalars))
                edits.append(.set(line: index, text: text))
            }
        }
        edits += additions.map { .add(text: $0, box: $1) }
        if total > 0 { similarity = shared / total }
    }
}

extension Character {
    fileprivate var isAlphanumeric: Bool { isLetter || isNumber }
}
