// What the cores need to know of stored results to return a job to an `EarlierResult`.

import ClusterModel

extension ResultCodec {
    /// A result without its outputs; nil if it cannot be decoded.
    @Sendable package static func summary(of stored: StoredResult) -> JobResult? {
        try? decode(stored.body, withOutputs: false)
    }

    /// `JobResult.recordedDamage` of a job's result.
    @Sendable package static func damage(of stored: StoredResult, pages: PageRange) -> String? {
        summary(of: stored)?.recordedDamage(firstPage: pages.firstPage)
    }

    /// An earlier result after `JobResult.keep`; nil if there is no room for the remark.
    @Sendable package static func keeping(_ earlier: EarlierResult, after rerun: Record) -> StoredResult? {
        guard var result = try? decode(earlier.result.body) else { return nil }
        result.keep(from: earlier.language, after: rerun)
        guard let kept = try? encode(result) else { return nil }
        return segment(of: earlier.result.body).map { locating(kept, in: $0) } ?? kept
    }
}
