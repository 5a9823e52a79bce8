// Runs in a worker, and selects the pages of a job that a fallback engine should reread. For each it records
// Tesseract's high-confidence words, with which the fallback text has to agree.

import ClusterModel
import OCR
import PageFormats
import PageModel
import Readers

extension PageResult {
    /// Gives the page a `FallbackRequest` if it needs one.
    mutating func requestFallback() {
        guard needsFallback else { return }
        // The engine's picture lacks the text that a PDF draws on top of its scan.
        let words: [Word] = content.words.filter { $0.source != .nativeText }
        notes.fallbackRequest = FallbackRequest(certainWords: TextChoice.certain(words))
    }
}

extension JobResult {
    /// Whether this result has pages that a fallback engine should reread.
    package var needsFallback: Bool { pages.contains(where: \.needsFallback) }
}
