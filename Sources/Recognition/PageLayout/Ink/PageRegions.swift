// Divides a page into regions at the gutters between its columns (docs/internals/workers.md#columns).
//
// The best gutter divides a zone into what is above, left of, right of and below it, and so on in each part. That also cuts
// tables, so the gutters are then judged by the text beside them, and the page is divided again at those that remain.

import PageModel

/// The regions of a page that is set in columns.
package struct PageRegions: Sendable {
    /// A page with more is divided no further. Each adds up to three regions, whose numbers must fit into a byte.
    static let gutterLimit: Int = 66

    /// Where the cells of `labels` are.
    package let frame: GridFrame
    /// For each region the box around its lines, without the edge of the book; nil for one without text.
    package let bodies: [PageBox?]
    let shapes: [TextShape]
    /// The numbers of the regions in the reading order of right-to-left text. They ascend in that of other text.
    let rightToLeftOrder: [Int]
    private let grid: Grid<UInt8>

    /// Nil for a page with one column, or with only the columns of tables.
    package init?(_ ink: PageInk) {
        guard let masks = InkMasks(ink) else { return nil }
        var trial = Divider(masks, choose: GutterSearch(masks).best)
        var test = GutterTest(trial.gutters, between: trial.zones, in: masks)
        if case let fewer = test.withoutChannels, fewer.count < trial.gutters.count {
            trial = Divider(masks) { zone in Self.longest(of: fewer, in: zone) }
            test = GutterTest(trial.gutters, between: trial.zones, in: masks)
        }
        let gutters: [Gutter] = test.accepted
        guard !gutters.isEmpty else { return nil }
        let divider = Divider(masks) { zone in Self.longest(of: gutters, in: zone) }
        rightToLeftOrder = divider.rightToLeftOrder
        var grid = Grid<UInt8>(width: masks.text.width, height: masks.text.height, repeating: 0)
        for (number, zone) in divider.zones.enumerated() {
            for row in zone.rows { grid.fill(zone[row], row..<row + 1, with: UInt8(number)) }
        }
        shapes = divider.zones.map { TextShape($0, in: masks) }
        bodies = divider.zones.map { TextShape.box(of: $0, in: masks) }
        (self.frame, self.grid) = (masks.frame, grid)
    }

    package var count: Int { shapes.count }
    /// The region of each cell, row by row.
    package var labels: (values: [UInt8], width: Int) { (grid.values, grid.width) }

    /// The region of a point in level coordinates. Those at the edge extend over the margins.
    package func region(x: Double, y: Double) -> Int {
        Int(grid[min(max(frame.column(x), 0), grid.width - 1), min(max(frame.row(y), 0), grid.height - 1)])
    }

    private static func longest(of gutters: [Gutter], in zone: Zone) -> Gutter? {
        gutters.filter { $0.rows.overlaps(zone.rows) }.map { $0.part($0.rows.clamped(to: zone.rows)) }.filter {
            gutter in
            gutter.rows.count > InkMasks.unit
                && gutter.rows.allSatisfy { zone[$0].dropFirst().contains(gutter[$0]) }
        }.max { $0.rows.count < $1.rows.count }
    }
}

/// Divides a page at the gutters that `choose` gives.
private struct Divider {
    private let choose: (Zone) -> Gutter?
    /// By the numbers of their regions.
    private(set) var zones: [Zone] = []
    private(set) var gutters: [Gutter] = []
    private(set) var rightToLeftOrder: [Int] = []

    init(_ masks: InkMasks, choose: @escaping (Zone) -> Gutter?) {
        self.choose = choose
        let page = Zone(top: 0, values: Array(repeating: 0..<masks.text.width, count: masks.text.height))
        rightToLeftOrder = divide(page)
    }

    /// Returns the numbers of the zone's regions, in the reading order of right-to-left text.
    private mutating func divide(_ zone: Zone) -> [Int] {
        guard gutters.count < PageRegions.gutterLimit, let gutter = choose(zone) else {
            zones.append(zone)
            return [zones.count - 1]
        }
        gutters.append(gutter)
        let (top, bottom) = (gutter.rows.lowerBound, gutter.rows.upperBound)
        let upper: [Int] = top > zone.top ? divide(zone.part(zone.top..<top)) : []
        let left: [Int] = divide(Zone(top: top, values: gutter.rows.map { zone[$0].lowerBound..<gutter[$0] }))
        let right: [Int] = divide(Zone(top: top, values: gutter.rows.map { gutter[$0]..<zone[$0].upperBound }))
        let lower: [Int] = bottom < zone.rows.upperBound ? divide(zone.part(bottom..<zone.rows.upperBound)) : []
        return upper + right + left + lower
    }
}
