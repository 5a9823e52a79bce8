// Checks a page's final reading order for records that it separates (docs/internals/workers.md#records). It does not
// depend on how that order came about: columns with common rows count as related unless something shows that they are not.

/// The lines of a page in the order in which they are read.
package struct OrderCheck {
    private enum Rules {
        /// Fewer lines of two blocks are level by chance, and more lines of a card show its wording.
        static let leastRows: Int = 3
        /// Fewer lines are sorted by chance.
        static let shortestList: Int = 5
        /// In widths of a character, by which the lines of a card miss its margin.
        static let alignment: Double = 0.5
        /// In line pitches: the padding of a cell adds more.
        static let rowGap: Double = 1.2
        /// In heights of a line: the widest gap between double-spaced lines.
        static let leading: Double = 1.7
        /// A row with longer cells is rather several rows that were merged.
        static let longestCell: Int = 5
        /// So many numbers in a row are a column, which belongs to the texts if this share of them stands beside one.
        static let values: (count: Int, share: Double) = (2, 0.8)
        /// Letters that a number may have beside it, as in "2 pm".
        static let unitLength: Int = 3
    }

    private let parts: [LinePart]
    private let lines: [LayoutLine]
    private let rules: PageRules
    private let isRightToLeft: Bool
    /// The phrases that are read in succession at one height.
    private let rows: [[Phrase]]

    /// - Parameter parts: of `lines`, in reading order.
    package init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool, rules: PageRules = PageRules()) {
        (self.parts, self.lines, self.rules, self.isRightToLeft) = (parts, lines, rules, isRightToLeft)
        rows = parts.enumerated().filter { lines[$1.line].isLevel }.flatMap { position, part in
            lines[part.line].words.phrases(in: part.words).map {
                Phrase(Array(lines[part.line].words[$0]), position: position, isRightToLeft: isRightToLeft)
            }
        }.runs { $1.continuesLine(after: $0[$0.count - 1]) }
    }

    /// Whether a person should check the order.
    package var needsReview: Bool {
        maySeparateRows || mayMixCards || mayCrossColumns || hasDetachedValues || hasDisorderedHeadings
            || mayMisfileLines || hasLateLine || mayHaveJoinedHeading
    }

    /// Whether a line of a PDF's own words is read after the one just below it, or straight after the one that follows it
    /// on its row. No layout calls for either.
    private var hasLateLine: Bool {
        let phrases: [Phrase] = rows.joined().filter { $0.words.allSatisfy { $0.confidence == 100 } }
        let own: [PageBox] = phrases.map(\.box)
        guard own.count <= RecordLayout.phraseLimit else { return false }
        let isReadBackwards: Bool = phrases.neighbours.contains { early, late in
            late.positions[0] == early.positions[0] + 1 && late.isLevel(with: early) && late.box.right <= early.box.left
        }
        if isReadBackwards { return true }
        return own.indices.contains { index in
            let late: PageBox = own[index]
            return own[..<index].contains { below in
                let height: Double = min(late.height, below.height)
                return (-height / 4..<Rules.leading * height).contains(below.top - late.bottom)
                    && below.intersection(late).width > min(late.width, below.width) / 2
            }
        }
    }

    /// Whether a few unruled records have a line above their key, which the next does not continue in lower case.
    private var mayHaveJoinedHeading: Bool {
        let horizontal: [PageInk.Rule] = rules.horizontal(isRightToLeft: isRightToLeft)
        let keys: [Phrase] = rows.indices.dropLast(2).compactMap { index in
            let (key, line, next): (Phrase, Phrase, Phrase) = (rows[index][0], rows[index + 1][0], rows[index + 2][0])
            let isRuled: Bool = horizontal.contains {
                $0.begin < key.box.middle.x && $0.end > line.box.middle.x
                    && abs($0.position(at: line.box.left) - line.box.top) < line.height
            }
            let goesOn: Bool = rows.dropFirst(index + 3).first?[0].isAligned(with: next) == true
            return line.box.left > key.box.right && line.baseline < key.box.top && next.isLevel(with: key)
                && next.box.intersection(line.box).width > 0 && !next.beginsInLowerCase && !isRuled && !goesOn
                ? key : nil
        }
        return keys.first.map { key in 2 * keys.count < rows.count { key.isAligned(with: $0[0]) } } ?? false
    }

    /// Whether a line may be read with another key than its own, also where only rules divide the columns.
    private var mayMisfileLines: Bool {
        guard parts.count <= RecordLayout.phraseLimit else { return false }
        let horizontal: [PageInk.Rule] = rules.horizontal(isRightToLeft: isRightToLeft)
        let shared: [SharedKeys] = PhraseBand.columns(among: rows.flatMap(\.self)).flatMap(SharedKeys.all)
        return hasLateKey(between: horizontal)
            || shared.contains { $0.mayBeMisfiled(between: horizontal, areOneRow: areOneRow) }
            || rules.widening(lines).map {
                OrderCheck(parts, of: $0.lines, isRightToLeft: isRightToLeft, rules: $0.rules).mayMisfileLines
            } == true
    }

    /// Whether a key is read just after a line on its right that lies between the same rules, or a date after one that
    /// reaches down to it. Unlike `SharedKeys`, this needs no columns.
    private func hasLateKey(between rules: [PageInk.Rule]) -> Bool {
        rows.neighbours.contains { above, row in
            let (line, key): (Phrase, Phrase) = (above[0], row[0])
            guard key.box.right < line.box.left, line.box.top < key.box.top else { return false }
            if key.mayBeDate, line.box.bottom > key.box.top { return true }
            let heights: [Double] = rules.filter { $0.begin < key.box.middle.x && $0.end > line.box.middle.x }
                .map { $0.position(at: key.box.right) }.sorted()
            guard let (top, bottom) = heights.neighbours.first(where: { ($0..<$1).contains(key.box.middle.y) }),
                top < line.box.middle.y
            else { return false }
            return abs((top + bottom) / 2 - key.box.middle.y) < key.height / 2
                || key.mayBeDate && bottom - key.box.bottom < key.height
        }
    }

    /// Whether two columns that are read one after the other may be the fields of rows.
    private var maySeparateRows: Bool {
        let passes: [[Phrase]] = rows.map(Phrase.init(joining:)).runs { $1.baseline > $0[$0.count - 1].baseline }
            .filter { $0.count > 1 }
        let boxes: [PageBox] = passes.map(\.box)
        return passes.indices.contains { second in
            (0..<second).contains {
                boxes[$0].intersection(boxes[second]).height > 0
                    && (mayBeFields(passes[$0], passes[second]) || areStaggered(passes[$0], passes[second]))
            }
        }
    }

    /// Whether blocks that are read across may be one row of short cards: one of their first rows has only names, or only
    /// dates. So may a table with one row below its headings.
    private var mayMixCards: Bool {
        let blocks: [[[Phrase]]] = rows.runs { block, row in
            row.allSatisfy { phrase in
                block[0].contains { abs($0.box.left - phrase.box.left) < Rules.alignment * phrase.words.characterWidth }
            } && row[0].baseline > block[block.count - 1][0].baseline
        }
        return blocks.contains { block in
            let full: [[Phrase]] = block.filter { $0.count > 1 }
            return (2...Rules.leastRows).contains(full.count)
                && full.prefix(2).contains { row in
                    row.allSatisfy {
                        $0.words.count > 1 && !$0.isLabel && $0.pattern == row[0].pattern && $0.pattern.contains("A")
                            && ($0.hasDigit || !$0.pattern.contains("a"))
                    }
                }
        }
    }

    /// Whether lines that are read across belong together downwards rather than sideways.
    private var mayCrossColumns: Bool {
        rows.filter { $0.count > 1 }.runs { $1[0].baseline > $0[$0.count - 1][0].baseline }.contains { block in
            block.count > Rules.leastRows
                && (Self.areFields(block) || Self.isOneList(block) || Self.hasInnerItems(block))
        }
    }

    /// Whether rows of words alternate with rows of numbers, so that each is one field of several records.
    private static func areFields(_ rows: [[Phrase]]) -> Bool {
        rows.neighbours.count { above, below in
            guard above.count == below.count, below.allSatisfy(\.hasDigit) else { return false }
            return above.allSatisfy { !$0.hasDigit && $0.pattern == above[0].pattern }
        } > 1
    }

    /// Whether numbers count up within the rows, each before a text, so that they may begin the items of another column.
    private static func hasInnerItems(_ rows: [[Phrase]]) -> Bool {
        let numbers: [Set<Int>] = rows.map { row in
            let words: [LayoutLine.Word] = row.dropFirst().flatMap(\.words).filter { $0.isSubstantial || $0.hasDigit }
            let labels: [LayoutLine.Word] = words.neighbours.filter { !$1.hasDigit }.map(\.0)
            return Set(labels.compactMap { Int($0.text.filter(\.isNumber)) })
        }
        let steps: Int = numbers.neighbours.count { above, below in above.contains { below.contains($0 &+ 1) } }
        return steps >= max(Rules.leastRows, numbers.count { !$0.isEmpty } / 2)
    }

    /// Whether one sorted column of texts continues in another.
    private static func isOneList(_ rows: [[Phrase]]) -> Bool {
        let width = Int(rows.map { Double($0.count) }.quantile(0.5))
        let full: [[Phrase]] = rows.filter { $0.count == width }
        guard full.count >= Rules.shortestList else { return false }
        let columns: [[Phrase]] = (0..<width).map { index in full.map { $0[index] } }
        let texts: [[Phrase]] = columns.filter { !PhraseColumn($0).isNumeric }
        return texts.indices.contains { first in
            texts[(first + 1)...].contains { SortedLists.areOne([texts[first], $0]) }
        }
    }

    /// Whether a column of numbers is read apart from the texts on its rows.
    private var hasDetachedValues: Bool {
        let phrases: [Phrase] = parts.filter { lines[$0.line].isLevel && !$0.words.isEmpty }.map {
            Phrase(Array(lines[$0.line].words[$0.words]), position: 0, isRightToLeft: false)
        }
        func isValue(_ phrase: Phrase) -> Bool {
            let (digits, letters) = (
                phrase.characters.count(where: \.isNumber), phrase.characters.count(where: \.isLetter)
            )
            return digits > letters || digits > 0 && letters <= Rules.unitLength
        }
        // A value may be centred beside two lines.
        func isBesideText(_ value: Phrase) -> Bool {
            phrases.contains { abs($0.baseline - value.baseline) < value.height && !isValue($0) }
        }
        let columns: [[Phrase]] = phrases.runs { run, next in
            let last: Phrase = run[run.count - 1]
            return isValue(next) && isValue(last) && last.box.intersection(next.box).width > 0
        }
        return columns.contains { column in
            // Line numbers and the scale of a chart are the multiples of one step: whole numbers, or falling ones.
            let values: [Double] = column.map {
                Double(String($0.characters.filter { $0.isNumber || $0 == "." })) ?? .nan
            }
            .map { (1_000 * $0).rounded() }
            let steps: [Double] = values.neighbours.map { $0.remainder(dividingBy: $1 - $0) == 0 ? abs($1 - $0) : .nan }
            let isScale: Bool =
                steps.count > 1 && steps.contains { step in steps.share { $0 == step } >= Rules.values.share }
                && column.flatMap(\.characters).allSatisfy { !$0.isCurrencySymbol && !$0.isLetter }
                && (values[0] > values[1] || column.allSatisfy { $0.characters.dropLast().allSatisfy(\.isNumber) })
            return column.count >= Rules.values.count && !isScale
                && column.share(where: isBesideText) >= Rules.values.share
        }
    }

    /// Whether turned lines that stand side by side, as the headings of columns do, are read in another order.
    private var hasDisorderedHeadings: Bool {
        let boxes: [PageBox] = parts.filter {
            !lines[$0.line].isLevel && lines[$0.line].words[$0.words].contains(where: \.isSubstantial)
        }
        .map { Phrase(Array(lines[$0.line].words[$0.words]), position: 0, isRightToLeft: false).box }
        return boxes.runs { $0[0].intersection($1).height > 0 }.contains { row in
            Set(row.neighbours.map { $0.middle.x < $1.middle.x }).count > 1
        }
    }

    /// Whether two passes down the page have common rows, and nothing shows that they are separate.
    private func mayBeFields(_ first: [Phrase], _ second: [Phrase]) -> Bool {
        let sides: [[Phrase]] = [Self.lines(of: first, beside: second), Self.lines(of: second, beside: first)]
        guard sides.allSatisfy({ $0.count > 1 }), !sides.allSatisfy(isOneCard) else { return false }
        let pair: [PhraseColumn] = sides.map(PhraseColumn.init)
        guard !areOneRecord(sides) else {
            return pair.allSatisfy(\.isSubstantial) && pair[0].isLevel(with: pair[1]) && !areWholeCells(sides)
        }
        guard sides.contains(where: { $0.count >= Rules.leastRows }) else { return false }
        return pair.allSatisfy(\.isSubstantial) && (pair[0].isLevel(with: pair[1]) || Self.shareGaps(pair))
            && !Self.areSeparate(pair)
    }

    /// Whether several lines of two passes take turns, as do fields that stand at different heights in their rows. As in
    /// `mayBeFields`, two single cards are no such fields, but two columns of cards may be.
    private func areStaggered(_ first: [Phrase], _ second: [Phrase]) -> Bool {
        let merged: [(line: Phrase, isFirst: Bool)] = (first.map { ($0, true) } + second.map { ($0, false) })
            .sorted { $0.line.baseline < $1.line.baseline }
        let turnCount: Int = merged.neighbours.count {
            $0.isFirst != $1.isFirst && $0.line.box.intersection($1.line.box).height < $0.line.height / 2
        }
        let sides: [[Phrase]] = [(first, second.box), (second, first.box)].map { own, other in
            own.filter { $0.box.intersection(other).height > 0 }
        }
        let pair: [PhraseColumn] = [first, second].map(PhraseColumn.init)
        return turnCount >= 2 * max(min(first.count, second.count) - 1, Rules.leastRows - 1)
            && pair.allSatisfy(\.isSubstantial) && !sides.allSatisfy(isOneCard) && !Self.areSeparate(pair)
    }

    /// From the first to the last that has a line of the other pass at its height.
    private static func lines(of pass: [Phrase], beside other: [Phrase]) -> [Phrase] {
        let level: [Int] = pass.indices.filter { index in
            other.contains { $0.box.intersection(pass[index].box).height > 0 }
        }
        guard let first = level.first, let last = level.last else { return [] }
        return Array(pass[first...last])
    }

    private func isOneCard(_ side: [Phrase]) -> Bool {
        let records: Set<LinePart.Record?> = Set(side.map { parts[$0.positions[0]].record })
        return records.count == 1 && records.allSatisfy { $0?.isCard == true }
    }

    /// Whether they are cells of one row.
    private func areOneRecord(_ sides: [[Phrase]]) -> Bool {
        areOneRow(sides.flatMap(\.self)) && sides.contains { $0.count <= Rules.longestCell }
    }

    private func areOneRow(_ phrases: [Phrase]) -> Bool {
        func row(of line: Phrase) -> [Int]? {
            let part: LinePart = parts[line.positions[0]]
            if let record = part.record { return [0, record.block, record.row] }
            return lines[part.line].table.map { [1, $0, lines[part.line].cell?.row ?? 0] }
        }
        let rows: Set<[Int]?> = Set(phrases.map(row))
        return rows.count == 1 && !rows.contains(nil)
    }

    /// Whether something shows that two texts of a row are whole cells, and not further rows beside a merged cell: one is
    /// running text, or the PDF draws them in succession. Unless it draws whole columns, so does a change in the kind of
    /// line within both.
    private func areWholeCells(_ sides: [[Phrase]]) -> Bool {
        guard !sides.contains(where: { PhraseColumn($0).isRunningText }) else { return true }
        let ranks: [[Int]] = sides.map { $0.flatMap(\.words).compactMap(\.drawingRank) }
        guard let end = ranks[0].max(), let start = ranks[1].min(), end < start else {
            return sides.allSatisfy { Set($0.map(\.pattern.first)).count > 1 }
        }
        let row: PageBox = sides.flatMap(\.self).box
        return lines.allSatisfy { line in
            line.words.allSatisfy {
                $0.drawingRank.map((end..<start).contains) != true || $0.box.intersection(row).height > 0
            }
        }
    }

    /// Whether numbers count the lines of some prose, in even steps and at even distances.
    private static func areLineNumbers(_ column: PhraseColumn, of text: PhraseColumn) -> Bool {
        let numbers: [Int] = column.lines.compactMap { Int(String($0.characters)) }
        let distances: [Double] = column.lines.neighbours.map { $1.baseline - $0.baseline }
        return numbers.count == column.lines.count && Set(numbers.neighbours.map { $1 - $0 }).count == 1
            && distances.allSatisfy { $0 < Rules.rowGap * column.pitch } && text.isProse
    }

    /// Whether space across both divides them into rows, each with lines of both.
    private static func shareGaps(_ pair: [PhraseColumn]) -> Bool {
        let pitch: Double = pair.flatMap(\.lines.neighbours).map { $1.baseline - $0.baseline }.min() ?? 0
        let rows: [[(baseline: Double, side: Int)]] = pair.indices
            .flatMap { side in pair[side].lines.map { (baseline: $0.baseline, side: side) } }.sorted { $0 < $1 }
            .runs { $1.baseline - $0[$0.count - 1].baseline < Rules.rowGap * pitch }
        return rows.count > 1 && rows.allSatisfy { Set($0.map(\.side)).count == pair.count }
    }

    /// Whether they are two columns of prose, or lines and their numbers. Verse and lists cannot be told from rows, not even
    /// sorted ones: the fields of a register may ascend too.
    private static func areSeparate(_ pair: [PhraseColumn]) -> Bool {
        pair.allSatisfy(\.isProse) || areLineNumbers(pair[0], of: pair[1]) || areLineNumbers(pair[1], of: pair[0])
    }
}
