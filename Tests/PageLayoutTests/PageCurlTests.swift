import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct PageCurlTests {
    static let seeds = Tier.seeds(4, long: 100)

    private func curl(seed: UInt64, drop: (Double, Double) -> Double) -> PageCurl? {
        var page = DrawnPage(seed: seed)
        page.columns([1_200], gutter: 0, isRuled: false, kind: .prose, lineCount: 25)
        let pieces = page.ink.pieces.map { box in
            let drop = drop(box.middle.x, box.middle.y)
            return PageBox(left: box.left, top: box.top + drop, right: box.right, bottom: box.bottom + drop)
        }
        return PageCurl(pieces, size: DrawnPage.size)
    }

    @Test(arguments: seeds)
    func `lines are followed into a spine on either side`(seed: UInt64) throws {
        func drop(x: Double, y: Double) -> Double {
            let share = max(seed % 2 == 0 ? x - 900 : 500 - x, 0) / 400
            return share * share * (50 - y / 10)
        }
        let found = try #require(curl(seed: seed, drop: drop))
        for x in [120.0, 700, 1_280] {
            for y in [100.0, 850] { #expect(abs(found.heights(atColumn: x).at(y) - y - drop(x: x, y: y)) < 4) }
        }
    }

    @Test(arguments: seeds, [0, 0.05])
    func `straight lines have no curl, even if they are skewed`(seed: UInt64, slope: Double) {
        #expect(curl(seed: seed) { x, _ in slope * x } == nil)
    }
}
