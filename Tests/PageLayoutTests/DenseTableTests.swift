import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct DenseTableTests {
    @Test(arguments: PageRegionsTests.seeds)
    func `a rule runs between each two columns of numbers, and not at their decimal points`(seed: UInt64) {
        var page = DrawnPage(seed: seed)
        let (columnCount, rowCount) = (
            Int.random(in: 6...25, using: &page.random), Int.random(in: 10...40, using: &page.random)
        )
        let (gap, slant) = (
            Double.random(in: 8...40, using: &page.random), Double.random(in: -0.01...0.01, using: &page.random)
        )
        let width = 60.0
        for row in 0..<rowCount {
            let y = 100 + Double(row) * DrawnPage.pitch + Double(row / 5) * 12
            for column in 0..<columnCount {
                let x = 100 + Double(column) * (width + gap) + slant * y
                page.ink.pieces += [0, 21, 34.5, 48].map {
                    PageBox(left: x + $0, top: y - 20, right: x + $0 + 12, bottom: y)
                }
                page.ink.marks.append(PageBox(left: x + 14.5, top: y - 4, right: x + 18.5, bottom: y))
            }
        }
        let rules = DenseTable.rules(in: page.ink).all.sorted { $0.atBegin < $1.atBegin }
        #expect(rules.count == columnCount - 1)
        #expect(DenseTable.rules(in: page.ink).dense.count == (gap < DrawnPage.size ? rules.count : 0))
        for (column, rule) in rules.enumerated() {
            let middle = 100 + Double(column + 1) * (width + gap) - gap / 2
            #expect(abs(rule.atBegin - slant * rule.begin - middle) < gap / 2)
            #expect(abs(rule.atEnd - slant * rule.end - middle) < gap / 2)
        }
        page.ink.verticalRules = rules
        #expect(PageRegions(page.ink) == nil)
    }

    @Test(arguments: PageRegionsTests.seeds)
    func `prose and lists imply no rules`(seed: UInt64) {
        #expect(DenseTable.rules(in: DrawnPage.newspaper(seed: seed).ink).all.isEmpty)
    }
}
