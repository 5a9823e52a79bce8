// Writes running text, which lies between headings and tables, as paragraphs and lists.

import PageModel

struct MarkdownBody {
    /// Between two lists, which a renderer would otherwise number as one.
    static let listEnd: String = "<!-- -->"
    /// A shorter line does not wrap, so it is not continued in another column.
    private static let leastWrappedLength: Int = 30
    private static let depthLimit: Int = 4

    /// To be separated by empty lines.
    private(set) var blocks: [String] = []
    /// The latest item at each depth of the open list, with the marker that was written for it.
    private var open: [(marker: ListItem.Marker, written: String, shape: LineShape?)] = []

    private let reflow: ParagraphText

    init(_ lines: ArraySlice<PrintedLine>, reflow: ParagraphText) {
        self.reflow = reflow
        let items: [Int: ListItem] = ListItem.all(in: lines)
        var start: Int = lines.startIndex
        for index in lines.startIndex + 1...lines.endIndex {
            if index < lines.endIndex, items[index] == nil,
                Self.continues(lines[start..<index], with: lines[index], isItem: items[start] != nil)
            {
                continue
            }
            if let item = items[start] { add(item, lines[start..<index]) } else { addParagraph(lines[start..<index]) }
            start = index
        }
    }

    private static func continues(_ lines: ArraySlice<PrintedLine>, with next: PrintedLine, isItem: Bool) -> Bool {
        guard let last = lines.last, let end = last.text.unicodeScalars.last else { return false }
        let isDivided: Bool = ParagraphText.dividesWord(last.text, next.text)
        guard next.beginsParagraph else {
            guard isItem, !isDivided, !next.beginsInLowerCase, let first = lines.first?.shape, let own = next.shape
            else {
                return true
            }
            return own.box.left > first.box.left + own.size / 2
                || last.text.count >= leastWrappedLength && !endsEarly(last, before: next, width: next.text.count)
        }
        if let above = last.shape, let own = next.shape, own.box.top - above.box.bottom > 2 * own.size { return false }
        // A lone word may be a page number or a catchword.
        guard next.beginsInLowerCase, last.text.count >= leastWrappedLength,
            next.text.contains(" ") || next.text.last?.isPunctuation == true
        else { return false }
        if isDivided, next.text.count < leastWrappedLength { return false }
        // A sentence that goes on in the next column, or after a hanging indent.
        let sizes: [Double] = [last, next].compactMap(\.shape?.size)
        return (isDivided || end.properties.isAlphabetic || end == ",") && sizes.max() ?? 0 <= 1.1 * (sizes.min() ?? 0)
    }

    /// Whether the next line's first word would easily have fitted. `width` is in characters.
    private static func endsEarly(_ line: PrintedLine, before next: PrintedLine, width: Int) -> Bool {
        line.text.count + next.text.prefix { !$0.isWhitespace }.count < width * 7 / 8
    }

    private mutating func addParagraph(_ lines: ArraySlice<PrintedLine>) {
        func isEntry(_ index: Int) -> Bool {
            guard let first = lines[index].text.first else { return false }
            return (first.isLetter && !first.isLowercase || first.isNumber)
                && !ParagraphText.endsWithHyphen(lines[index - 1].text)
        }
        // The entries of a directory, an address or a poem keep their lines in the source. They still render as a paragraph.
        let entries: [Int] = lines.indices.dropFirst().filter(isEntry)
        var keepsLines: Bool = entries.count > 1 && 3 * entries.count >= 2 * (lines.count - 1)
        if keepsLines, let width = lines.map(\.text.count).max(), width > Self.leastWrappedLength / 3 {
            keepsLines =
                4 * entries.count { Self.endsEarly(lines[$0 - 1], before: lines[$0], width: width) } >= entries.count
        }
        let rows: [Range<Int>] = lines.indices.runs { !keepsLines || !isEntry($1) }
        blocks.append(
            rows.map { MarkdownText.line(reflow.joined(lines[$0].map(\.text))) }.joined(separator: "\n"))
        open = []
    }

    private mutating func add(_ item: ListItem, _ lines: ArraySlice<PrintedLine>) {
        let shape: LineShape? = lines.first?.shape
        var depth: Int = open.prefix(Self.depthLimit).prefix { parent in
            guard let shape, let outer = parent.shape, shape.box.top > outer.box.top else { return false }
            return (0.7 * shape.size..<10 * shape.size).contains(shape.box.left - outer.box.left)
                && shape.words.count > 1 && shape.words[0].left < shape.words[1].left
        }.count
        var (written, isFirst, restarts): (String, Bool, Bool) = ("- ", open.isEmpty, false)
        if case .number(let value, let delimiter) = item.marker {
            let previous: Int? = open.prefix(depth + 1).lastIndex {
                $0.marker == .number(value - 1, delimiter: delimiter)
            }
            depth = previous ?? depth
            // Only a list that starts at 1 may follow its parent without an empty line.
            (written, isFirst) = ("\(value)\(delimiter) ", previous == nil && (depth == 0 || value != 1))
            restarts = previous == nil && open[depth...].first?.written.hasSuffix("\(delimiter) ") == true
        }
        open.removeSubrange(depth...)
        let indent = String(repeating: " ", count: open.reduce(0) { $0 + $1.written.count })
        let text: String = MarkdownText.line(reflow.joined([item.text] + lines.dropFirst().map(\.text)))
        let line: String = (restarts ? indent + Self.listEnd + "\n" : "") + indent + written + text
        if isFirst { blocks.append(line) } else { blocks[blocks.count - 1] += "\n" + line }
        open.append((item.marker, written, shape))
    }
}
