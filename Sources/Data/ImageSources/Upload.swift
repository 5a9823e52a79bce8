// Files that callers have sent over HTTP (docs/internals/sources.md#uploads).
//
// An upload is a job whose source looks like a path but is only a name: no node opens it. Its bytes are in the spools of
// the replicas of the file's first job.

package import ClusterModel

extension NodeID {
    /// The origin of jobs that came through the HTTP API. No node has this id, so none reads their paths from its own disk.
    package static let remoteCaller: NodeID = NodeID(Bits128(high: .max, low: .max))
}

extension SourceFingerprint {
    /// Times before the year 1824, which no file has. File systems report their own minimum as `Int64.min`.
    private static let uploadTimes: Range<Int64> = Int64.min + 1 ..< -(1 << 62)

    /// The fingerprint of an upload. 62 bits of the digest take the place of the time, so equal fingerprints mean equal bytes.
    package init(uploadOf byteCount: Int64, digest: SourceDigest) {
        self.init(uploadOf: byteCount, digestPrefix: digest.bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }

    /// The same from the first 64 bits of the digest.
    package init(uploadOf byteCount: Int64, digestPrefix bits: UInt64) {
        self.init(byteCount: byteCount, modifiedNanoseconds: Int64.min + max(1, Int64(bits >> 2)))
    }

    /// Whether it was made by `init(uploadOf:digest:)`.
    package var isUpload: Bool { tag == nil && Self.uploadTimes.contains(modifiedNanoseconds) }
}

extension JobSpecification {
    /// The origin that the job has when it is read through `node` from now on. What an API caller has named is never a
    /// path of a machine.
    package static func origin(_ origin: NodeID?, movedTo node: NodeID) -> NodeID {
        origin == .remoteCaller ? .remoteCaller : node
    }

    /// Whether a copy with this fingerprint is of its file, or of its existing OCR.
    package func hasCopy(_ copy: SourceFingerprint?) -> Bool {
        copy == fingerprint || copy != nil && copy == Companion(stored: companion)?.fingerprint
    }

    /// The job's local existing OCR, if a drain offers this specification for that file and not for the image.
    package var offeredCompanion: Companion? {
        Companion(stored: companion).flatMap {
            !isUpload && fingerprint != nil && $0.fingerprint == fingerprint ? $0 : nil
        }
    }

    /// Whether the source is a name for bytes in the spool.
    package var isUpload: Bool { origin == .remoteCaller && source.isPath }
}

extension OpenFile {
    /// Reads the whole file and returns its fingerprint as an upload. Blocks.
    package func uploadFingerprint(name: SourceReference) throws(Failure) -> SourceFingerprint {
        SourceFingerprint(uploadOf: facts.byteCount, digest: try SourceDigest.compute(self, of: name))
    }
}

/// How the replication of an upload ended.
package struct UploadPlacement: Sendable {
    /// Nodes that have the file on disk.
    package var replicas: Int = 0
    /// Why the last node that lacks it did not take it.
    package var problem: String = "no node is available"

    package init() {}
}

extension SourceResolver {
    /// Stores an upload on the first `count` of `targets` that take it; this node may be one of them. Blocks.
    package func replicate(
        _ file: OpenFile, as job: SpoolCandidate, to targets: [NodeID], count: Int, peers: any SpoolPeers
    ) -> UploadPlacement {
        let offer = SpoolOffer(key: job.key, specification: job.specification, byteCount: file.facts.byteCount)
        var placement = UploadPlacement()
        for target in targets where placement.replicas < count {
            let served = ServedSource(file, of: job.specification.source)
            if let problem = target == node ? keep(served, offer) : send(served, offer, to: target, peers) {
                placement.problem = "\(neighbourhood.name(target)): \(problem)"
            } else {
                placement.replicas += 1
            }
        }
        return placement
    }

    /// Returns why the local spool does not have the file afterwards.
    private func keep(_ served: ServedSource, _ offer: SpoolOffer) -> String? {
        guard let spool else { return "it has no spool" }
        if spool.contains(offer.key, offer.specification.fingerprint) { return nil }
        do {
            let writer = try spool.begin(offer.key, offer.specification.fingerprint, byteCount: offer.byteCount)
            while let piece = try served.next().get() { try piece.withUnsafeBytes { try writer.write($0) } }
            try writer.commit()
            return nil
        } catch {
            return (error as? SpoolRefusal)?.detail ?? (error as? Failure)?.detail ?? "\(error)"
        }
    }

    /// Returns why the target does not have the file afterwards.
    private func send(_ served: ServedSource, _ offer: SpoolOffer, to target: NodeID, _ peers: any SpoolPeers)
        -> String?
    {
        let cancellation = SourceCancellation()
        switch peers.offerSpool([offer], to: target, cancellation: cancellation).map(\.first) {
        case .success(.present): return nil
        case .success(.wanted): break
        case .success(.refused(let reason)): return reason
        case .success(.readable), .success(nil): return "it does not accept uploads"
        case .failure(let error): return error.detail
        }
        switch peers.writeSpool(offer, to: target, cancellation: cancellation, next: { served.next() }) {
        case .stored(let digest):
            let stored = SourceFingerprint(uploadOf: offer.byteCount, digest: digest)
            return stored == offer.specification.fingerprint ? nil : "it stored different content"
        case .refused(let reason), .unreachable(let reason): return reason
        case .failed(let failure): return failure.text
        case .cancelled: return "the transfer was cancelled"
        }
    }
}
