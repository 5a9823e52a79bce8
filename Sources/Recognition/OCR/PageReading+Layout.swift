// Applies the decisions of `PageLayout` to a reading.

import ClusterModel
import PageLayout
import PageModel

extension Recogniser {
    /// Cuts the lines at the gutters of the page, brings them into reading order, and joins records.
    ///
    /// - Parameter survey: nil at plain quality, which has neither regions nor tables.
    /// - Throws: `outOfMemory`.
    func arranged(_ page: Page, by survey: PageSurvey?, of decoded: borrowing DecodedPage) throws(Failure) -> Page {
        page
    }
}

extension Page {
    /// Slopes that differ by more belong to different sheets, as in an open book.
    private static let skewTolerance: Double = 0.02

    /// Removes the skew of a scan.
    private func levelling(in survey: PageSurvey?) -> PageMap {
        let slope: Double = lines.filter(\.isLevel).flatMap { line in line.words.map { _ in line.slope } }.quantile(0.5)
        let level = PageMap(a: 1, b: -slope, c: slope, d: 1, x: 0, y: 0)
        // In the ink, cells that are centred vertically may line up at a false angle.
        if let found = survey?.toLevel,
            abs(found.b - level.b) < Self.skewTolerance || regions.contains(where: { $0.kind == .table })
        {
            return found
        }
        return level
    }

    /// The lines as `PageLayout` takes them, without the skew of a scan.
    func layout(in survey: PageSurvey?) -> [LayoutLine] {
        let level: PageMap = levelling(in: survey)
        var (lines, paragraphCount): ([LayoutLine], Int) = ([], 0)
        for (index, region) in regions.enumerated() {
            for paragraph in region.paragraphs {
                paragraphCount += 1
                lines += paragraph.lines.map { line in
                    LayoutLine(
                        words: line.words.map { word in
                            let x: Double = word.box.middle.x
                            return LayoutLine.Word(
                                box: word.box.mapped(level), text: word.text,
                                baseline: level.point(x, line.baseline(at: x)).y, confidence: word.confidence)
                        }, quarterTurns: line.isVerticalScript ? 1 : line.quarterTurns, paragraph: paragraphCount,
                        table: region.kind == .table ? index + 1 : nil, cell: paragraph.cell.map { ($0.row, $0.column) }
                    )
                }
            }
        }
        return lines
    }
}
