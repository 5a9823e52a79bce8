// Changes to a whole page that keep its boxes and its tables consistent.

extension Page {
    /// Removes what has no words, numbers the rows of tables without gaps, and fits all boxes around the words. Whoever
    /// changes the words or their order calls this afterwards.
    package mutating func tidy() {
        (isVerbatim, endsWithBlankLine) = (false, false)
        for index in regions.indices { regions[index].tidy() }
        regions.removeAll { $0.hasWords && $0.paragraphs.isEmpty }
    }

    /// Calls `change` with each line, in reading order.
    package mutating func changeLines(_ change: (inout Line) -> Void) {
        for region in regions.indices {
            for paragraph in regions[region].paragraphs.indices {
                for line in regions[region].paragraphs[paragraph].lines.indices {
                    change(&regions[region].paragraphs[paragraph].lines[line])
                }
            }
        }
    }

    /// Replaces or removes each word, in reading order, and tidies the page.
    package mutating func replaceWords(_ replacement: (Word) -> Word?) {
        changeLines { $0.words = $0.words.compactMap(replacement) }
        tidy()
    }

    /// Maps all coordinates, and tidies the page. A box becomes the one around its mapped corners. The heights of lines
    /// stay as they are.
    package mutating func move(_ moved: (PagePoint) -> PagePoint) {
        for index in regions.indices { regions[index].box = regions[index].box.moved(moved) }
        changeLines { line in
            (line.start, line.end) = (moved(line.start), moved(line.end))
            for word in line.words.indices {
                line.words[word].box = line.words[word].box.moved(moved)
                for detail in line.words[word].details.indices {
                    line.words[word].details[detail].box = line.words[word].details[detail].box.moved(moved)
                }
            }
        }
        tidy()
    }
}

extension Region {
    fileprivate mutating func tidy() {
        placeholders = []
        var (row, rowBefore): (Int, Int?) = (-1, nil)
        paragraphs = paragraphs.compactMap { given in
            var paragraph = Paragraph(lines: given.lines.filter { !$0.words.isEmpty }, language: given.language)
            guard !paragraph.lines.isEmpty else { return nil }
            for index in paragraph.lines.indices {
                paragraph.lines[index].box = PageBox(around: paragraph.lines[index].words.map(\.box))
            }
            if let cell = given.cell {
                if cell.row != rowBefore { (row, rowBefore) = (row + 1, cell.row) }
                paragraph.cell = Paragraph.Cell(row: row, column: cell.column)
            }
            return paragraph
        }
        if !paragraphs.isEmpty { box = PageBox(around: paragraphs.map(\.box)) }
    }
}
