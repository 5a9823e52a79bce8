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
        if needsFallback { notes.fallbackRequest = FallbackRequest(certainWords: TextChoice.certain(content.words)) }
    }
}

extension JobResult {
    /// Whether this result has pages that a fallback engine should reread.
    package var needsFallback: Bool { pages.contains(where: \.needsFallback) }
}
