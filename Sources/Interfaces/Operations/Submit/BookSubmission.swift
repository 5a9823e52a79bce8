// What a submission does for a METS file or a IIIF manifest: finds it among the sources, and has its images measured.

import ClusterModel
import OCRClient
import ObjectStorage
import Reports
import Results
import Submission
import SystemSupport

extension OperationContext {
    /// Images that are measured, or looked up in a batch, at the same time.
    fileprivate static let sampleConcurrency: Int = 4
    /// A server that is down must not hold up each of thousands of submissions.
    private static let sampleAttemptLimit: Int = 2

    /// The list with the first METS file or IIIF manifest among its sources as its manifest, unless it has one.
    ///
    /// For command lines only: what a manifest names is not checked against `[api] sources`.
    package func findingManifest(in list: SourceList) async throws -> SourceList {
        guard list.manifest == nil else { return list }
        let index: Int? = try await BlockingQueue("manifest").run {
            let feed = try SourceFeed(
                sources: list.sources, manifest: nil, isNullSeparated: false, rules: list.rules,
                remotes: ConfiguredListing(context: self, attemptLimit: 1))
            return list.sources.firstIndex { source in
                let reference = SourceReference(bytes: source)
                // A URL costs a request, and most of those in a bucket are prefixes.
                let isObject: Bool = [".xml", ".json"].contains(where: reference.text.lowercased().hasSuffix)
                let isWorthReading: Bool =
                    reference.remoteScheme == nil
                    ? source != SourceList.standardInput
                    : list.sources.count == 1 && (isObject || !reference.isInBucket)
                return isWorthReading && feed.isBookManifest(source)
            }
        }
        var list: SourceList = list
        if let index { list.manifest = list.sources.remove(at: index) }
        return list
    }

    /// The feed with the file groups of its METS file ordered by the size of their images. Reports the choice.
    ///
    /// - Parameters:
    ///   - held: as of `BookPages.choose`.
    ///   - isReported: whether the command has reported its choice already.
    func choosingImages(of feed: SourceFeed, held: Set<SourceReference> = [], isReported: Bool = false) async throws
        -> SourceFeed
    {
        guard var book = feed.book else { return feed }
        let samples: [SourceReference] = book.samples
        // The nodes may have credentials that this user cannot read.
        let stores: Result<RemoteStores, any Error>? =
            samples.allSatisfy(\.isPath) ? nil : Result { try self.stores(attemptLimit: Self.sampleAttemptLimit) }
        let measured: [BookPages.Measurement] = try await samples.concurrentMap(limit: Self.sampleConcurrency) {
            await ImageSample($0, stores: stores).measure()
        }
        try Task.checkCancellation()
        let remarks = try book.choose(by: Dictionary(uniqueKeysWithValues: zip(samples, measured)), held: held)
        for remark in remarks where !isReported {
            let text: String = HumanText.printable(remark.text)
            report(remark.isWarning ? .warning(text) : .note(text))
        }
        var feed: SourceFeed = feed
        feed.book = book
        return feed
    }

    /// The witnesses of a METS file's groups that its batch has, in the cluster or only in its sink so far.
    func heldWitnesses(
        of feed: SourceFeed, _ header: SubmitHeader, filter: (any SubmissionFilter)?, _ admin: AdminClient
    ) async throws -> Set<SourceReference> {
        guard let witnesses = feed.book?.witnesses, !witnesses.isEmpty else { return [] }
        let batch: String = try await batchName(header, feed, filter: filter, admin)
        var (held, unknown) = try await admin.held(witnesses, in: batch)
        func isAnyInSink(_ sources: [SourceReference]) async throws -> Bool {
            let tally: SubmissionTally = try await preview(of: sources, header, feed, filter: filter, admin)
            return tally.known + tally.changed > 0
        }
        do {
            guard !unknown.isEmpty, try await isAnyInSink(unknown) else { return held }
            for source in unknown where try await isAnyInSink([source]) { held.insert(source) }
        } catch {
            try Task.checkCancellation()
            // The node may refuse the images of a group that is not needed.
            let reason: String = OperationError(from: error).message
            report(.warning("cannot check which file group an earlier cluster has taken: \(reason)"))
        }
        return held
    }
}

extension AdminClient {
    /// Those of the sources that have a job in a batch which has not failed, and those without any job.
    func held(_ sources: [SourceReference], in batch: String) async throws -> (
        held: Set<SourceReference>, unknown: [SourceReference]
    ) {
        let found: [[JobDetail]] = try await sources.concurrentMap(limit: OperationContext.sampleConcurrency) {
            do {
                return try await jobs(of: JobTarget(source: $0.withoutSecrets.bytes), in: batch, withResults: false)
            } catch  where OperationError(from: error).kind == .notFound {
                return []
            }
        }
        let held: [SourceReference] = zip(sources, found).filter { $1.contains { $0.line.part.outcome != .failed } }
            .map(\.0)
        return (Set(held), zip(sources, found).filter(\.1.isEmpty).map(\.0))
    }
}
