// Gives the tables of consecutive pages the same columns.
//
// A page loses a column that is empty or faint, and may gain one from a margin. Scans also differ in size and position,
// so each table is scaled and shifted onto the columns so far. Invariant: cells are moved, and never merged or dropped.

import ClusterModel
import PageFormats
import PageModel

/// Holds tables until one comes that does not continue them.
struct Register {
    typealias Table = (file: TableFile, source: SourceReference, rows: [[String]])

    /// Where the typical cell of a column lies.
    private struct Column {
        var left: Double
        var right: Double
        let isNumeric: Bool
        /// Whether it has too few cells to tell them from stray marks.
        let isSparse: Bool
    }

    /// Of the text that is held. Beyond it the tables are written, and a new column gives a new header.
    private static let byteLimit: Int = 32 << 20
    /// Wider tables are compared only by their number of columns.
    private static let columnLimit: Int = 64
    /// By this factor, the scale of two pages may differ from the ratio of their type sizes.
    private static let scaleTolerance: Double = 1.25
    /// Costs of pairing two columns, where one without a partner costs 1. Up to `close`, they agree.
    private static let costs: (close: Float, overlap: Float, unknown: Float) = (0.4, 1.3, 1.6)
    /// The distance that costs 1, in heights of a word.
    private static let unitDistance: Double = 3

    /// Nil for a column that was empty so far.
    private var columns: [Column?] = []
    private var wordHeight: Double = 0
    private var held: [(table: Table, positions: [Int])] = []
    private var byteCount: Int = 0

    /// Takes the tables of a job, and returns earlier ones whose columns are final.
    mutating func add(_ record: ExportRecord, source: SourceReference) -> [Table] {
        var finished: [Table] = []
        for (index, page) in (record.result?.pages ?? []).enumerated() {
            let number: Int = (record.page ?? 1) + index
            for (position, region) in page.content.regions.filter({ $0.tableCells != nil }).enumerated() {
                let rows: [[String]] = region.tableCells ?? []
                let (own, height): ([Column?], Double) = Self.columns(of: region)
                var positions: [Int]? = merge(own, wordHeight: height)
                if positions == nil || byteCount > Self.byteLimit { finished += finish() }
                if positions == nil { (columns, wordHeight, positions) = (own, height, Array(own.indices)) }
                let file = TableFile(
                    job: record.job, page: number, documentPage: (record.joined?.offset ?? 0) + number,
                    number: position + 1, rowCount: rows.count, columnCount: own.count)
                held.append(((file, source, rows), positions ?? []))
                byteCount += rows.joined().reduce(0) { $0 + $1.utf8.count + MemoryLayout<String>.size }
            }
        }
        return finished
    }

    /// Returns the tables that are held.
    mutating func finish() -> [Table] {
        defer { (held, byteCount) = ([], 0) }
        return held.map { given, positions in
            var table: Table = given
            table.file.columnCount = columns.count
            table.rows = given.rows.map { cells in
                zip(positions, cells).reduce(into: columns.map { _ in "" }) { $0[$1.0] = $1.1 }
            }
            return table
        }
    }

    private static func columns(of table: Region) -> (columns: [Column?], wordHeight: Double) {
        func median(_ values: [Double]) -> Double { values.isEmpty ? 0 : values.sorted()[values.count / 2] }
        let (rows, lines): ([[Paragraph?]], [Line]) = (table.rows, table.paragraphs.flatMap(\.lines))
        // Existing OCR stays as it lies on its scan.
        let turns = Int(median(lines.map { Double($0.quarterTurns) }))
        let columns: [Column?] = rows[0].indices.map { index in
            let cells: [Paragraph] = rows.compactMap { $0[index] }.filter { $0.box.area > 0 }
            let numberCount: Int = cells.count { !$0.cellText.contains(where: \.isLetter) }
            let boxes: [PageBox] = cells.map { $0.box.levelled(quarterTurns: turns) }
            let (left, right): (Double, Double) = (median(boxes.map(\.left)), median(boxes.map(\.right)))
            let isNumeric: Bool = 2 * numberCount > cells.count
            return cells.isEmpty
                ? nil : Column(left: left, right: right, isNumeric: isNumeric, isSparse: cells.count < 3)
        }
        return (columns, median(lines.flatMap(\.words).map { $0.box.levelled(quarterTurns: turns).height }))
    }

    /// Adds the columns of a table that are new. Returns the position of each; nil if it does not continue the register.
    private mutating func merge(_ own: [Column?], wordHeight height: Double) -> [Int]? {
        guard let (moved, partners) = fit(own, wordHeight: height) else {
            return own.count == columns.count ? Array(own.indices) : nil
        }
        var (positions, addedCount): ([Int], Int) = ([], 0)
        for (column, partner) in zip(moved, partners) {
            var position: Int = partner.map { $0 + addedCount } ?? positions.last.map { $0 + 1 } ?? 0
            if partner == nil {
                let end: Int =
                    partners[positions.count...].compactMap(\.self).first.map { $0 + addedCount } ?? columns.count
                while position < end, let own = column, columns[position]?.left ?? .infinity < own.left {
                    position += 1
                }
                columns.insert(nil, at: position)
                addedCount += 1
                for index in held.indices {
                    held[index].positions = held[index].positions.map { $0 < position ? $0 : $0 + 1 }
                }
            }
            if columns[position]?.isSparse != false { columns[position] = column ?? columns[position] }
            positions.append(position)
        }
        return positions
    }

    /// The columns of a table where they agree best with the register's, and their partners; nil if too few agree.
    private func fit(_ own: [Column?], wordHeight height: Double) -> (moved: [Column?], partners: [Int?])? {
        let (filled, known): ([Column], [Column]) = (own.compactMap(\.self), columns.compactMap(\.self))
        let (fewer, more): (Int, Int) = (min(filled.count, known.count), max(own.count, columns.count))
        guard fewer >= 3, more <= Self.columnLimit, 3 * min(own.count, columns.count) >= 2 * more else { return nil }
        var best: (cost: Float, closeCount: Int, moved: [Column?], partners: [Int?])?
        // Either of the outermost columns may be one that the register lacks.
        for (first, last) in filled.prefix(2).flatMap({ first in filled.suffix(2).map { (first, $0) } }) {
            for (start, end) in known.flatMap({ start in known.map { (start, $0) } }) where first.left < last.left {
                let scale: Double = (end.left - start.left) / (last.left - first.left)
                guard (1 / Self.scaleTolerance...Self.scaleTolerance).contains(scale * height / wordHeight) else {
                    continue
                }
                func move(_ x: Double) -> Double { start.left + scale * (x - first.left) }
                let moved: [Column?] = own.map { column in
                    column.map {
                        Column(
                            left: move($0.left), right: move($0.right), isNumeric: $0.isNumeric, isSparse: $0.isSparse)
                    }
                }
                let partners: [Int?] = Alignment.partners(own.count, columns.count) { cost(moved[$0], columns[$1]) }
                let costs: [Float] = zip(moved, partners).compactMap { own, partner in
                    partner.map { cost(own, columns[$0]) }
                }
                let total: Float = costs.reduce(Float(own.count + columns.count - 2 * costs.count), +)
                if total < best?.cost ?? .infinity {
                    best = (total, costs.count { $0 <= Self.costs.close }, moved, partners)
                }
            }
        }
        // Two columns always agree, because they were put onto each other.
        guard let best, best.closeCount >= max(min(fewer, 4), (fewer + 1) / 2) else { return nil }
        return (best.moved, best.partners)
    }

    private func cost(_ one: Column?, _ other: Column?) -> Float {
        guard let one, let other else { return Self.costs.unknown }
        let (left, right): (Double, Double) = (one.left - other.left, one.right - other.right)
        let distance = Float(min(abs(left), abs(right), abs(left + right) / 2) / wordHeight / Self.unitDistance)
        let overlaps: Bool = one.left < other.right && other.left < one.right
        let cost: Float =
            min(distance, overlaps ? Self.costs.overlap : 3) + (one.isNumeric == other.isNumeric ? 0 : 0.5)
        return one.isSparse || other.isSparse ? min(cost, Self.costs.unknown) : cost
    }
}
