// Finds the paragraphs that the horizontal rules of a page show.

extension FramedOrder {
    /// In parts.
    private static let longestRow: Int = 12

    /// The parts of each ruled row that is read in steps. By space alone, its last cell may join the next row.
    var staggeredRows: [[Int]] {
        let boxes: [PageBox] = self.boxes
        var rows: [[Int]] = []
        for (last, next) in parts.indices.neighbours
        where Self.areStaggered(boxes[last], boxes[next]) && rows.last?.contains(next) != true {
            guard let band = frames.band(around: boxes[last].union(boxes[next])) else { continue }
            let row: [Int] = boxes.indices.filter { band.contains(middleOf: boxes[$0]) }
            guard row.count <= Self.longestRow, row.contains(last), row.contains(next),
                row.neighbours.allSatisfy({ $1 == $0 + 1 && boxes[$1].bottom > boxes[$0].top }),
                stretches(where: { band.contains(middleOf: lines[$0].words[$1].box) }) == [row],
                row.allSatisfy({ parts[$0].record == nil })
            else { continue }
            rows.append(row)
        }
        return rows.count >= Self.leastRows ? rows : []
    }

    /// The parts of each entry that a rule divides from the paragraph which it was read with, and whether any rule is
    /// uncertain or against the wording. Lined paper, and a table with one line in each row, keep their paragraphs.
    func ruledEntries(isRightToLeft: Bool) -> (paragraphs: [[Int]], areUncertain: Bool) {
        let boxes: [PageBox] = self.boxes
        var above: [PageFrames.Division?] = Array(repeating: nil, count: parts.count)
        for (line, next) in parts.indices.runs(while: { parts[$1].continuesLine }).neighbours {
            let (upper, lower): (PageBox, PageBox) = (
                line.flatMap { words(of: parts[$0]) }.box, next.flatMap { words(of: parts[$0]) }.box
            )
            above[next[0]] = frames.division(between: upper, and: lower)
        }
        guard above.contains(where: { $0 != nil }) else { return ([], false) }
        let numbers: [[Int]?] = parts.map { part in
            guard part.record?.column == nil, part.record != nil || lines[part.line].table == nil else { return nil }
            return part.record.map { [$0.block, $0.row] } ?? [lines[part.line].paragraph]
        }
        func isJoined(_ index: Int) -> Bool { numbers[index] != nil && numbers[index] == numbers[index - 1] }
        func isTall(_ entry: some Collection<Int>) -> Bool { entry.count { !parts[$0].continuesLine } > 1 }
        func wraps(_ entry: [Int]) -> Bool { self.wraps(into: entry[0], isRightToLeft: isRightToLeft) }
        let entries: [[Int]] = parts.indices.runs { _, next in
            parts[next].continuesLine || boxes[next].bottom > boxes[next - 1].top && above[next] == nil
        }
        var (paragraphs, areUncertain): ([[Int]], Bool) = ([], false)
        for list in entries.runs(while: { above[$1[0]] != nil }) where list.count > 1 {
            let (head, foot, divided): ([Int], [Int], [[Int]]) = (
                list[0], list[list.count - 1], Array(list.dropFirst())
            )
            // No rule encloses the first and the last, which may include the text around the list.
            let own: [[Int]] =
                [head.filter { numbers[$0] == numbers[divided[0][0]] }] + divided.dropLast()
                + [foot.filter { numbers[$0] == numbers[foot[0] - 1] }]
            let hasTallEntry: Bool = own.contains(where: isTall) || list.count == 2 && list.contains(where: isTall)
            let isLinedPaper: Bool =
                list.count > 2 && !divided.dropLast().contains(where: isTall) && divided.share(where: wraps) >= 0.5
            if hasTallEntry, isLinedPaper { areUncertain = true }
            guard hasTallEntry, !isLinedPaper else { continue }
            for entry in divided where isJoined(entry[0]) {
                let (isCertain, continues): (Bool, Bool) = (above[entry[0]] == .certain, wraps(entry))
                if continues || !isCertain { areUncertain = true }
                if continues, !isCertain { continue }
                paragraphs.append(Array(entry.prefix { numbers[$0] == numbers[entry[0]] || parts[$0].continuesLine }))
            }
        }
        return (paragraphs, areUncertain)
    }

    /// Whether the wording suggests that a part continues the sentence of the one before it.
    private func wraps(into index: Int, isRightToLeft: Bool) -> Bool {
        let own: [Phrase] = parts[...index].suffix(3).map {
            Phrase(words(of: $0), position: 0, isRightToLeft: isRightToLeft)
        }
        let (last, next): (Phrase, Phrase) = (own[own.count - 2], own[own.count - 1])
        return (last.endsWithinWord || next.beginsInLowerCase && !last.endsWithFullStop)
            && !last.hasRoom(for: next, before: own.box.right)
    }
}
