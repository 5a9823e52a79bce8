// Builds the parts of a page from other parts, and keeps their boxes and baselines true.

import PageModel

extension Page {
    /// Replaces each region of text by what `change` makes of its phrases.
    mutating func replaceText(in frame: TextFrame, _ change: ([Phrase]) -> [Region]) {
        regions = regions.flatMap { region in
            guard region.kind == .text else { return [region] }
            return change(region.phrases(in: frame)).map { part in
                var part: Region = part
                part.pageColumn = region.pageColumn
                return part
            }
        }
    }

    /// Replaces the lines of each paragraph or cell, and drops those that are left without any.
    mutating func replaceLines(where isChosen: (Region) -> Bool = { _ in true }, _ change: ([Line]) -> [Line]) {
        regions = regions.compactMap { region in
            guard !region.paragraphs.isEmpty, isChosen(region) else { return region }
            var region: Region = region
            for index in region.paragraphs.indices {
                region.paragraphs[index].lines = change(region.paragraphs[index].lines)
            }
            region.paragraphs.removeAll(where: \.lines.isEmpty)
            return region.paragraphs.isEmpty ? nil : region
        }
    }
}

extension Region {
    /// - Parameter paragraphs: at least one, each with a line.
    init(kind: Kind = .text, around paragraphs: [Paragraph]) {
        let box: PageBox = paragraphs.lazy.flatMap(\.lines).reduce(paragraphs[0].lines[0].box) { $0.union($1.box) }
        self.init(kind: kind, box: box, paragraphs: paragraphs)
    }

    /// Text of one paragraph, with at least one line.
    init(lines: [Line]) { self.init(around: [Paragraph(lines: lines)]) }

    init(_ phrases: some Sequence<Phrase>) { self.init(lines: phrases.map(\.line)) }

    /// A table. Each row has the phrases of all its cells, and some cell has a phrase.
    init(rows: [[[Phrase]]]) {
        let cells: [Paragraph] = rows.enumerated().flatMap { row, cells in
            cells.enumerated().filter { !$1.isEmpty }.map { column, phrases in
                Paragraph(lines: phrases.map(\.line), cell: Paragraph.Cell(row: row, column: column))
            }
        }
        self.init(kind: .table, around: cells)
        columnCount = rows[0].count
    }

    /// Whether it is a table, and not the labels of a chart or a diagram, which line up too but leave most cells empty.
    package var isCredibleTable: Bool {
        guard kind == .table else { return false }
        let words: [Word] = paragraphs.flatMap { $0.lines.flatMap(\.words) }
        let isRecognised: Bool =
            words.share { [.tesseract, .lineModel, .handwriting].contains($0.source) } > Share.most
        return rows.joined().share { $0 != nil } > (isRecognised ? Share.most : Share.few)
    }

    func phrases(in frame: TextFrame) -> [Phrase] { paragraphs.flatMap { $0.lines.map { Phrase($0, in: frame) } } }
}

extension Line {
    /// Its words, to be put behind others.
    var wordsAfterSpace: [Word] {
        var words: [Word] = words
        words[0].spacesBefore = 1
        return words
    }

    /// A line of other words, at least one, on the same baseline.
    func with(_ words: some Sequence<Word>) -> Line {
        var line: Line = self
        line.words = Array(words)
        line.box = line.words.reduce(line.words[0].box) { $0.union($1.box) }
        let frame = TextFrame(along: direction)
        let extent: PageBox = frame.box(around: line.words)
        func onBaseline(_ x: Double) -> PagePoint {
            let distance: Double = x - frame.point(start).x
            return PagePoint(x: start.x + distance * frame.along.x, y: start.y + distance * frame.along.y)
        }
        (line.start, line.end) = (onBaseline(extent.left), onBaseline(extent.right))
        if frame.point(start).x > frame.point(end).x { (line.start, line.end) = (line.end, line.start) }
        return line
    }
}
