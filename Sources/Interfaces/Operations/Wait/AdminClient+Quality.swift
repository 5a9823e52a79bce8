// The quality level on which the advice for low-confidence pages depends.

import GRPCCore
import Reports
import Wire

extension AdminClient {
    /// The level of a batch; without a name, the lowest of those that have pages to review. Nil if the node does not tell:
    /// advice is no reason to fail a command whose work is done.
    package func qualityOfLowConfidencePages(in batch: String?) async -> String? {
        guard let all = try? await batches(Ocr_V1_BatchesRequest()) else { return nil }
        guard let batch else { return LowConfidencePages.quality(of: all.batches.map(\.counts)) }
        return all.batch(named: batch)?.quality
    }
}
