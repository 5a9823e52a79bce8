// A first look at the sources of a submission, before anything is changed. A mistyped bucket or folder is refused here, so
// that it leaves neither a batch nor a record.

import ClusterModel
import NodeSupport
import ObjectStorage
import SystemSupport
import Wire

/// What a node has found of the sources that a command names.
struct SourceProbe: Sendable {
    /// Whether it can list the first prefix of each bucket.
    var canList: Bool = false
    /// Why the command cannot submit anything; nil if it may.
    var absence: String?
}

extension Admissions {
    /// How long the node tries to reach a bucket before it leaves the listing to the client.
    private static let probeTimeout: Duration = .seconds(10)

    /// Looks for the folders and prefixes of a header.
    func probe(_ header: Ocr_V1_SubmitHeader) async throws -> SourceProbe {
        let named: [SourceReference] = header.recipe.sources.map { SourceReference(bytes: Array($0)) }
        let prefixes: [SourceReference] = named.filter(\.isInBucket)
        let locations: [S3Location] = prefixes.compactMap { S3Location($0) }
        var found = SourceProbe()
        var absentCount: Int = 0
        if !prefixes.isEmpty, locations.count == prefixes.count {
            let firsts = Dictionary(locations.map { ($0.bucket, $0) }) { first, _ in first }
            do {
                let emptyCount: Int? = try await withTimeout(Self.probeTimeout) { [s3 = stores.s3] in
                    var count: Int = 0
                    for first in firsts.values where try await s3.page(first, limit: 1).objects.isEmpty { count += 1 }
                    return count
                }
                (found.canList, absentCount) = (emptyCount != nil, emptyCount ?? 0)
            } catch let error as StoreError {
                if error.reply?.code == "NoSuchBucket" { return SourceProbe(absence: error.text) }
            }
        }
        // `run` reports what is missing by itself, and a missing file becomes a failed job, as it does in a list.
        guard !header.recipe.hasManifest, !header.recipe.isList, !header.exactOptions || header.isWholeAPIRequest,
            let first = named.first,
            named.count <= SourceAccess.sampleCount, !named.contains(where: { ImageFormat.hasExtension($0.bytes) })
        else { return found }
        absentCount += await BlockingQueue("source-access").run { named.count(where: SourceAccess.isMissingFolder) }
        guard absentCount == named.count else { return found }
        let hint: String = first.bytes.contains(UInt8(ascii: "*")) ? "; patterns belong in --include" : ""
        found.absence = "\(first.text): " + (first.isPath ? "does not exist" : "no object has this prefix") + hint
        return found
    }

    /// Whether a batch or its sink has been given the same sources before. They may have been removed since.
    func isRepeat(_ header: Ocr_V1_SubmitHeader, in batch: Batch) async throws -> Bool {
        let (prefixes, rest) = header.recipe.split
        let known: [UInt64: SubmissionRecord] = try await changes.submissions(of: batch.id)
        for id in [prefixes, rest].compactMap({ $0?.id() }) {
            if known[id] != nil { return true }
            guard let sink = batch.sink else { continue }
            let proof: SinkProof = try await sinks.using(sink) { try await $0.child(batch.id.name).proof() }
            if proof.opening?.submissions.contains(where: { $0.id == String(id, radix: 16) }) == true { return true }
        }
        return false
    }
}
