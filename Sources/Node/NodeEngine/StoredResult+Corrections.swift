// Applies corrections to a result in its stored form, for the coordinator.

import ClusterModel
import PageFormats
import Wire

extension StoredResult {
    /// See `CoordinatorConfiguration.correct`.
    func showingCorrections(of record: Record) -> StoredResult? {
        guard let summary = ResultCodec.summary(of: self), summary.isWhole, summary.corrections != record.corrections,
            var result = try? ResultCodec.decode(body)
        else { return nil }
        result.show(record.corrections, firstPage: record.specification.pages.firstPage)
        return try? ResultCodec.encode(result)
    }
}
