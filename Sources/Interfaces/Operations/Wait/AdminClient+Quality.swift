// The quality level on which the advice for low-confidence pages depends.

import GRPCCore
import OCRClient
import Reports
import Wire

extension AdminClient {
    /// Returns the quality level of a batch or, without a name, the lowest level among the batches that have
    /// low-confidence pages. Returns nil if the node does not say: the level is only used for advice, which is no
    /// reason to fail a command whose work is done.
    package func qualityOfLowConfidencePages(in batch: String?) async -> String? {
        guard let all = try? await batches(Ocr_V1_BatchesRequest()) else { return nil }
        guard let batch else { return LowConfidencePages.quality(of: all.batches.map(\.counts)) }
        return all.batch(named: batch)?.quality
    }
}
