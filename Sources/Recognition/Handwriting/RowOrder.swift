// The reading order of written lines: by direction, by column, and then row by row.

import Glibc
import PageModel

/// The words that were read along one path.
struct PathWords {
    let path: TextPath
    var words: [Word]
}

enum RowOrder {
    /// Lengths are in thicknesses of the usual line.
    private enum Limits {
        /// From this width a line is running text. A column has so many, and this share of its length in them.
        static let proseWidth: Double = 15
        static let proseCount: Int = 4
        static let proseShare: Double = 0.6
        /// Lines that cross a gutter, as a share of those in the smaller column.
        static let crossingShare: Double = 0.2
        /// By how much a part of a row may overlap the one before, and lie above or below its end.
        static let overlap: Double = 2
        static let rise: Double = 1.2
    }

    /// A line's ends on the page without its skew.
    private struct Piece {
        let line: PathWords
        let start: SIMD2<Double>
        let end: SIMD2<Double>

        var width: Double { end.x - start.x }
    }

    /// Columns of rows of lines. The direction with the most text comes first.
    static func columns(of lines: [PathWords]) -> [[[PathWords]]] {
        let directions: [[PathWords]] = (0..<4).map { turns in lines.filter { $0.path.quarterTurns == turns } }
        let ordered = directions.filter { !$0.isEmpty }.sorted { wordCount(of: $0) > wordCount(of: $1) }
        return ordered.flatMap { lines in
            let paths: [TextPath] = lines.flatMap { line in line.words.map { _ in line.path } }
            let mean: SIMD2<Double> = SIMD2(paths.map(\.forward.x).quantile(0.5), paths.map(\.forward.y).quantile(0.5))
            let (forward, unit) = (mean / mean.length, paths.map(\.thickness).quantile(0.5))
            func levelled(_ point: SIMD2<Double>) -> SIMD2<Double> {
                SIMD2((point * forward).sum(), point.y * forward.x - point.x * forward.y) / unit
            }
            let pieces: [Piece] = lines.map {
                Piece(line: $0, start: levelled($0.path.start), end: levelled($0.path.end))
            }
            return divided(pieces).map(rows)
        }
    }

    private static func wordCount(of lines: [PathWords]) -> Int { lines.reduce(0) { $0 + $1.words.count } }

    /// Divides at gutters that have running text on both sides, as between two pages. A table stays whole.
    private static func divided(_ pieces: [Piece]) -> [[Piece]] {
        func proseCount(_ side: [Piece]) -> Int {
            let long: [Double] = side.map(\.width).filter { $0 > Limits.proseWidth }
            return long.reduce(0, +) > Limits.proseShare * side.reduce(0) { $0 + $1.width } ? long.count : 0
        }
        var best: (share: Double, x: Double?) = (Limits.crossingShare, nil)
        for x in pieces.filter({ $0.width > Limits.proseWidth }).map(\.end.x) {
            let least: Int = min(
                proseCount(pieces.filter { $0.end.x < x + 1 }), proseCount(pieces.filter { $0.start.x > x - 1 }))
            let crossingCount: Int = pieces.count { $0.start.x <= x - 1 && $0.end.x >= x + 1 }
            let share: Double = (Double(crossingCount) + 0.5) / Double(least)
            if least >= Limits.proseCount, share < best.share { best = (share, x) }
        }
        guard let gutter = best.x else { return [pieces] }
        let isBefore: (Piece) -> Bool = { $0.start.x + $0.end.x < 2 * gutter }
        return divided(pieces.filter(isBefore)) + divided(pieces.filter { !isBefore($0) })
    }

    /// From left to right, each piece continues the row that ends nearest to the height at which it starts.
    private static func rows(_ pieces: [Piece]) -> [[PathWords]] {
        var rows: [[Piece]] = []
        for piece in pieces.sorted(by: { $0.start.x < $1.start.x }) {
            func rise(_ row: Int) -> Double { abs(rows[row][rows[row].count - 1].end.y - piece.start.y) }
            let open: [Int] = rows.indices.filter {
                rows[$0][rows[$0].count - 1].end.x < piece.start.x + Limits.overlap && rise($0) < Limits.rise
            }
            if let row = open.min(by: { rise($0) < rise($1) }) { rows[row].append(piece) } else { rows.append([piece]) }
        }
        func height(of row: [Piece]) -> Double {
            row.reduce(0) { $0 + $1.width * ($1.start.y + $1.end.y) } / row.reduce(0) { $0 + $1.width }
        }
        return rows.map { (height(of: $0), $0.map(\.line)) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
}
