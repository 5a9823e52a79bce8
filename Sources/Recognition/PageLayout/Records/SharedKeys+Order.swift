// Holds a reading order against the lines that each key has on the page.

extension SharedKeys {
    /// Whether a line is read with another key than its own, or the page does not show which date it has.
    ///
    /// - Parameter areOneRow: whether some lines are read as one row of a table or one record.
    func mayBeMisfiled(between rules: [PageInk.Rule], areOneRow: ([Phrase]) -> Bool) -> Bool {
        let edges: [Double] = heights(of: rules, across: fields + [column])
        let inner: [(key: [Phrase], heights: [Double])] = innerRules(rules)
        let ruled: [Cell]? = cells(between: edges)
        if let ruled,
            mayPrecedeKeys(ruled.filter { (edges[0]...edges[edges.count - 1]).contains($0.lines[0].baseline) })
        {
            return true
        }
        var tops: [Double]? = ruled.map { _ in edges }
        if tops == nil, inner.contains(where: { key, heights in heights.contains { $0 < key[0].baseline } }) {
            return true
        }
        if areDates {
            tops =
                tops ?? spacedTops ?? levelTops
                ?? Entries(of: text, keyedBy: column).flatMap { $0.areConfirmed ? $0.tops : nil }
        } else {
            tops = tops ?? (keys.count > 1 ? spacedTops : nil) ?? suspectedTops
        }
        guard let tops else { return areDates }
        let isCertain: Bool = areDates || inner.contains { !$0.heights.isEmpty }
        let rowTops: [Double] = heights(of: rules, across: fields)
        var end: Int = 0
        for (top, bottom) in ([-.infinity] + tops + [.infinity]).neighbours {
            func isInside(_ line: Phrase) -> Bool { line.box.middle.y >= top && line.box.middle.y < bottom }
            let cells: [[Phrase]] = fields.map { $0.lines.filter(isInside) }
            let key: [Phrase] = keys.first { isInside($0[0]) } ?? []
            let positions: [Int] = (cells.joined() + key).flatMap(\.positions)
            guard let first = positions.min(), let last = positions.max() else { continue }
            if first < end, isCertain || keys.count >= RecordRows.leastKeys { return true }
            if isCertain, Self.areTorn(cells, at: rowTops) { return true }
            end = last
            if isLate(key, among: cells.flatMap(\.self), mayBeSum: !isCertain, areOneRow: areOneRow) { return true }
        }
        return false
    }

    /// Whether ruled rows with a blank cell may belong to the key below them, as heavier rules or shading would show.
    private func mayPrecedeKeys(_ cells: [Cell]) -> Bool {
        let hasHeading: Bool = cells.first?.key.isEmpty == false && (!areDates || !cells[0].key[0].hasDigit)
        guard cells.contains(where: \.key.isEmpty) else { return false }
        func areCentred(_ rows: ArraySlice<Cell>) -> Bool {
            let keyed: [Int] = rows.indices.filter { !rows[$0].key.isEmpty }
            let end: Int? = keyed.reduce(rows.startIndex) { start, key in
                start.flatMap { $0 <= key ? 2 * key - $0 + 1 : nil }
            }
            let steps: [Int] = (keyed + [rows.endIndex]).neighbours.map { $1 - $0 }
            return end == rows.endIndex && Set(steps).count > 1
        }
        let rows: ArraySlice<Cell> = cells.dropFirst(hasHeading ? 1 : 0)
        guard areDates else {
            return keys.count >= RecordRows.leastKeys && (areCentred(rows) || areCentred(cells[...]))
        }
        return rows.first?.key.isEmpty == true || rows.last?.key.isEmpty == false || areCentred(rows)
    }

    /// Whether a key is read after a line on its right, or after the first row of its entry.
    private func isLate(_ key: [Phrase], among lines: [Phrase], mayBeSum: Bool, areOneRow: ([Phrase]) -> Bool) -> Bool {
        guard let own = key.first else { return false }
        let earlier: [Phrase] = lines.filter { ($0.positions[0], $0.box.left) < (own.positions[0], own.box.left) }
        guard earlier.allSatisfy({ $0.box.left < column.left }) else { return true }
        return Phrase.rows(of: earlier).count > 1 && !(mayBeSum && earlier.count == lines.count)
            && !(areOneRow(earlier + key) && keys.count { areOneRow($0 + key) } == 1)
    }

    /// Whether two cells are read one after the other, although they may be the fields of several rows.
    private static func areTorn(_ cells: [[Phrase]], at rowTops: [Double]) -> Bool {
        cells.neighbours.contains { left, right in
            guard min(left.count, right.count) > 1, left[1].positions[0] < right[0].positions[0] else { return false }
            let (top, bottom) = (left[0].box.middle.y, left[1].box.middle.y)
            return rowTops.contains { $0 > top && $0 < bottom }
                || zip(left, right).allSatisfy { $0.isLevel(with: $1) }
                    && [left, right].contains { $0.dropFirst().allSatisfy { !$0.beginsInLowerCase } }
        }
    }
}
