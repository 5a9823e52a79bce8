// Runs in a worker, and selects the pages of a job that a fallback engine should reread. For each it records
// Tesseract's high-confidence words, with which the fallback text has to agree.

import ClusterModel
import PageFormats
import PageModel
import Readers

extension PageResult {
    /// Gives the page a `FallbackRequest` if it has low confidence or unread ink.
    mutating func requestFallback() {
        guard !isEmpty, !notes.isUnread, notes.textOrigin == nil else { return }
        let words: [Word] = content.words
        guard notes.hasUnreadInk || TextChoice.isLowConfidence(words) else { return }
        notes.fallbackRequest = FallbackRequest(certainWords: TextChoice.certain(words))
    }
}

extension JobResult {
    /// Whether this result has pages that a fallback engine should reread. This is an estimate: a result has the mean
    /// confidence of words, whereas the worker that rereads a page decides by that of characters.
    package var needsFallback: Bool {
        pages.contains { page in
            page.notes.hasUnreadInk || page.confidence.map { $0 < TextChoice.lowConfidenceThreshold } ?? false
        }
    }
}
