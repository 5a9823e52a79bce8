// A job as it was submitted, out of what a node tells about it: whoever asked can read its file, or submit it again.

import ClusterModel
import Wire

extension JobSpecification {
    /// - Parameter batch: the one that `job` names.
    package init(_ job: Ocr_V1_JobDetail, batch: BatchID) {
        let line = job.line
        self.init(
            batch: batch, source: SourceReference(bytes: Array(line.source)),
            pages: line.hasFirstPage ? .pages(first: Int(line.firstPage), last: Int(line.lastPage)) : .all,
            language: line.language, priority: Int(line.priority),
            fingerprint: job.hasByteCount
                ? SourceFingerprint(
                    byteCount: job.byteCount, modifiedNanoseconds: job.modifiedNanoseconds,
                    tag: job.hasTag ? Array(job.tag) : nil) : nil,
            origin: job.hasOriginID ? Bits128(hex: job.originID).map(NodeID.init) : nil,
            signedURL: SignedURL(stored: job.signedURL))
    }
}
