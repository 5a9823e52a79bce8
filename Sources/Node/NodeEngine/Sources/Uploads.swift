// Where a node stores uploads, and for how long (docs/internals/sources.md#uploads).

import ClusterModel
import Coordination
import ImageSources
import NodeCore
import Wire

/// The uploads of one node. Every call blocks.
package struct Uploads: Sendable {
    let resolver: SourceResolver
    let spool: Spool
    let peers: SourcePeerCalls
    let loop: StepLoop

    /// Begins the names of the files that come by `POST /v1/jobs`.
    package static let folder: String = "/uploads/"
    /// Begins the sources that name the batch of such files, which are not paths of any machine.
    package static let scheme: String = "upload:"

    /// Replicas without which an upload is not acknowledged, if the cluster has as many nodes.
    private static let requiredReplicas: Int = 2

    /// Stores a file for a job that is about to be submitted, and returns the number of its replicas.
    package func store(_ file: OpenFile, as source: SourceReference, _ fingerprint: SourceFingerprint, in batch: Batch)
        throws(OperationError) -> Int
    {
        let specification = JobSpecification(
            batch: batch.id, source: source, language: batch.language, fingerprint: fingerprint, origin: .remoteCaller)
        let key = JobKeys.key(batch: batch.id, source: source, pages: .all)
        let (placed, wanted) = replicate(file, SpoolCandidate(key: key, specification: specification))
        guard placed.replicas >= max(1, min(wanted, Self.requiredReplicas)) else {
            throw OperationError(
                "the upload could be stored on only \(placed.replicas) of \(wanted) nodes; \(placed.problem)",
                hint: "try again later, or raise [storage] spool_bytes", kind: .unavailable, code: "not-replicated")
        }
        return placed.replicas
    }

    private func replicate(_ file: OpenFile, _ job: SpoolCandidate) -> (placed: UploadPlacement, wanted: Int) {
        guard let placement = loop.snapshot?.placement else { return (UploadPlacement(), 1) }
        let targets: [NodeID] = placement.holders(of: job.key).filter(placement.alive.contains)
        let wanted: Int = min(placement.replicaCount, targets.count)
        return (resolver.replicate(file, as: job, to: targets, count: wanted, peers: peers), wanted)
    }

    /// Brings every upload of this spool that is still needed to its current replicas. Returns false if it should be
    /// repeated.
    func repair(_ needs: OriginalNeeds) throws -> Bool {
        var isComplete: Bool = true
        let copies: [SpooledCopy] = spool.copies.filter { $0.fingerprint?.isUpload == true }
        for start in stride(from: 0, to: copies.count, by: Limits.spoolOfferCount) {
            let page = copies[start...].prefix(Limits.spoolOfferCount)
            for need in try needs.needs(ofCopies: page.map { ($0.key, $0.fingerprint) }) {
                if case .unknown = need { isComplete = false }
                guard case .needed(let original) = need,
                    let file = spool.open(original.job.key, original.file.fingerprint)
                else { continue }
                let (placed, wanted) = replicate(
                    file, SpoolCandidate(key: original.job.key, specification: original.file))
                if placed.replicas < wanted { isComplete = false }
            }
        }
        return isComplete
    }
}
