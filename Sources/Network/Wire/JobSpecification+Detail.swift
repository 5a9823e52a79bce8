// A job as it was submitted, out of what a node tells about it: whoever asked can read its file, or submit it again.

import ClusterModel
internal import FoundationEssentials

extension JobSpecification {
    /// - Parameter batch: the one that `job` names.
    package init(_ job: Ocr_V1_JobDetail, batch: BatchID) {
        let line = job.line
        self.init(
            batch: batch, source: SourceReference(bytes: Array(line.source)),
            pages: line.pageRange, language: line.language, priority: Int(line.priority), fingerprint: job.fingerprint,
            origin: job.hasOriginID ? Bits128(hex: job.originID).map(NodeID.init) : nil,
            signedURL: SignedURL(stored: job.signedURL))
        companion = Array(job.companion)
    }
}
