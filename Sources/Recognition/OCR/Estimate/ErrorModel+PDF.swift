// Estimates the word error rate of a PDF's page, whose words may have several sources.

import ClusterModel
import PageModel

extension ErrorModel {
    /// Words from glyphs count as right, and the others as their scan or their confidence suggests. A few of the
    /// former do not make up for a bad scan.
    ///
    /// - Parameters:
    ///   - scan: the estimate of what was recognised, if the page is mostly a scan.
    ///   - suspectCount: words of the page that the PDF claims and nothing confirms.
    ///   - lostCount: words that the PDF has and the page lacks.
    static func estimate(_ page: Page, scan: ErrorEstimate?, suspectCount: Int, lostCount: Int) -> ErrorEstimate? {
        let words: [Word] = page.words
        guard !words.isEmpty else {
            return scan ?? (lostCount > 0 ? ErrorEstimate(rate: 1, cause: .existingText) : nil)
        }
        let read: [Word] = words.filter { $0.source != .nativeText }
        let misread: Float = read.reduce(0) { $0 + (scan?.rate ?? ErrorEstimate.rate(atConfidence: $1.confidence)) }
        let others = Float(suspectCount + lostCount)
        return ErrorEstimate(
            rate: max((misread + others) / Float(words.count + lostCount), scan?.rate ?? 0),
            cause: others > misread ? .existingText : scan?.cause ?? .words,
            evidence: scan?.evidence ?? [])
    }
}
