// A page's estimated word error rate, and the thresholds that select pages by it or by their confidence.

/// The share of a page's words that are probably wrong, missing or out of order.
package struct ErrorEstimate: Hashable, Sendable {
    /// What contributes most to an estimate. The raw values are stored.
    package enum Cause: String, Hashable, CaseIterable, Sendable {
        case words = "uncertain-words"
        case ink = "unread-ink"
        case order = "reading-order"
        /// The text seems to be in a language whose model has not read it.
        case language = "other-language"
        /// The fonts or the OCR layer of a PDF.
        case existingText = "existing-text"
        /// Nothing vouches for the text of a fallback engine.
        case unchecked = "unchecked-text"
        /// Little could be read, as in handwriting, and the model for that has not been used.
        case handwriting = "unread-handwriting"
        /// Part of the image is lost.
        case damage = "damaged-image"
        /// A correction is kept but not shown. Never stored.
        case correction = "unapplied-correction"
    }

    /// The most numbers that `evidence` keeps.
    package static let evidenceLimit: Int = 32

    /// 0...1.
    package var rate: Float
    package var cause: Cause
    /// The inputs from which the model computed `rate`, so that it can be fitted again. Empty unless the page is a scan.
    package var evidence: [Float]

    package init(rate: Float, cause: Cause, evidence: [Float] = []) {
        (self.rate, self.cause, self.evidence) = (rate > 0 ? min(rate, 1) : 0, cause, evidence)
    }

    /// A rough rate for words of which only the confidence is known: 2% at 95, 10% at 85, and 45% at 60.
    package static func rate(atConfidence confidence: Float) -> Float {
        let distance: Float = min(max(100 - confidence, 0) / 68, 1)
        return distance * distance.squareRoot()
    }
}

/// Selects the pages whose confidence, or whose estimated accuracy, is below a limit.
package struct PageThreshold: Hashable, Sendable {
    /// The pages that a person or a fallback engine should check: those with over 10% word errors.
    package static let review: PageThreshold = PageThreshold(90, isAccuracy: true)

    /// 0...100.
    package var limit: Float
    package var isAccuracy: Bool

    package init(_ limit: Float, isAccuracy: Bool = false) { (self.limit, self.isAccuracy) = (limit, isAccuracy) }

    /// Whether it selects a page.
    package func selects(_ page: PageResult) -> Bool {
        (isAccuracy ? page.accuracy : page.reviewConfidence).map { $0 < limit } ?? false
    }
}

extension PageResult {
    /// Assumed where a result without an estimate reports unread ink, or an ambiguous layout.
    private static let unreadInkRate: Float = 0.3
    private static let ambiguousLayoutRate: Float = 0.11
    /// By how much such a result is assumed to be worse if its columns and tables were not analysed.
    fileprivate static let plainLayoutRate: Float = 0.02

    /// Nil for an empty page, an unread one, and a fallback engine's text without a confidence.
    package var estimate: ErrorEstimate? {
        guard let corrected else { return notes.estimate ?? roughEstimate }
        var estimate: ErrorEstimate = uncorrected.estimate ?? ErrorEstimate(rate: 0, cause: .words)
        estimate.rate *= 1 - Float(corrected.share) / 100
        guard !corrected.hiddenIDs.isEmpty else { return estimate }
        return ErrorEstimate(rate: max(estimate.rate, Self.ambiguousLayoutRate), cause: .correction)
    }

    /// The estimated share of its words that are right, 0...100.
    package var accuracy: Float? { estimate.map { 100 - 100 * $0.rate } }

    /// From what every release and every engine reports.
    fileprivate var roughEstimate: ErrorEstimate? {
        guard let confidence else { return notes.hasUnreadInk ? ErrorEstimate(rate: 1, cause: .ink) : nil }
        return [
            ErrorEstimate(rate: ErrorEstimate.rate(atConfidence: confidence), cause: .words),
            ErrorEstimate(rate: notes.hasUnreadInk ? Self.unreadInkRate : 0, cause: .ink),
            ErrorEstimate(rate: notes.hasAmbiguousLayout ? Self.ambiguousLayoutRate : 0, cause: .order),
        ].max { $0.rate < $1.rate }
    }
}

extension JobResult {
    /// The indices of the pages that a threshold selects.
    package func pageIndices(below threshold: PageThreshold) -> [Int] {
        pages.indices.filter { threshold.selects(pages[$0]) }
    }

    /// The estimated number of word errors, when compared with another result of the same pages.
    func errorCount(beside other: JobResult) -> Float {
        func rate(_ page: PageResult, of result: JobResult, isRough: Bool) -> Float {
            guard isRough else { return page.estimate?.rate ?? 1 }
            return (page.roughEstimate?.rate ?? 1)
                + (EngineName(result.engine).isPlain ? PageResult.plainLayoutRate : 0)
        }
        return zip(pages, other.pages).reduce(0) { sum, pair in
            let (own, rival) = pair
            // Estimates of different kinds cannot be compared.
            let isRough: Bool = own.notes.estimate == nil || rival.notes.estimate == nil
            // A running head alone is read with certainty, but lacks the words that the other reading has right.
            let rivalRight: Float = Float(rival.wordCount) * (1 - rate(rival, of: other, isRough: isRough))
            let missing: Float = 1 - Float(own.wordCount) / max(rivalRight, 1)
            return sum + max(rate(own, of: self, isRough: isRough), missing)
                * Float(max(own.wordCount, rival.wordCount, 1))
        }
    }
}
