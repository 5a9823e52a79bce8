// Gives `PageLayout` what the survey of a scan has found.

import PageLayout
import PageModel

extension Page {
    /// Slopes that differ by more, about one degree, are not two measurements of one skew.
    private static let skewTolerance: Double = 0.02

    /// The page with its lines cut at the gutters between its columns, and in reading order.
    func arranged(by survey: PageSurvey) -> Page {
        PageLayout.arrange(scan: self, columns: survey.regions, level: level(in: survey))
    }

    /// The direction of the lines of a scan.
    func level(in survey: PageSurvey) -> PagePoint {
        let slope: Double = lines.filter(\.isLevel).flatMap { line in line.words.map { _ in line.slope } }.quantile(0.5)
        let inInk = PagePoint(x: survey.toLevel.a, y: -survey.toLevel.b)
        // In the ink, cells that are centred vertically may line up at a false angle. A table was read at that angle.
        let isConfirmed: Bool = abs(inInk.y - slope) < Self.skewTolerance || regions.contains { $0.kind == .table }
        return isConfirmed ? inInk : PagePoint(x: 1, y: slope)
    }
}
