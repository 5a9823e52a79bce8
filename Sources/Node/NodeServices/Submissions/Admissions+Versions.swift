// Finds the versions of the objects and URLs that a list names (docs/internals/sources.md#versions).
//
// Invariant: a source that the batch has is either compared with its job, or reported as unchecked, unless it is a URL of an
// interrupted batch that this cluster resumes. A new source needs no version, so an outage never keeps it from
// becoming a job.

import ClusterModel
import FoundationEssentials
import NodeSupport
import ObjectStorage
import ResultDatabases
import Results
import Synchronization
import SystemSupport
import Wire

/// The first job of a file, as the cluster or else the batch's sink has it.
struct KnownJob: Sendable {
    let key: JobKey
    let specification: JobSpecification
    let part: FilePart
    /// The name of its origin; nil if only the sink has the job.
    var originName: String?
    var stub: StoredResult?

    /// Whether an earlier cluster has finished it, and this one does not have it yet.
    var isDelivered: Bool { originName == nil && part.outcome == .done }
}

/// The buckets that have just failed to answer, so that the chunks of a long list do not each wait for them.
final class SilentBuckets: Sendable {
    private static let pause: Duration = .seconds(60)
    private let ends: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

    func contains(_ host: String) -> Bool { ends.withLock { $0[host] ?? .now > .now } }

    func remove(_ host: String) { ends.withLock { $0[host] = nil } }

    func insert(_ host: String) {
        ends.withLock { $0 = $0.filter { $0.value > .now }.merging([host: .now + Self.pause]) { $1 } }
    }
}

extension Admissions {
    private static let bucketTimeout: Duration = .seconds(20)
    /// URLs that are checked at the same time, within the limits of `[http]`. A server with so many errors is down.
    private static let urlConcurrency: Int = 16
    /// A file of up to this size is compared whatever date its server gives it.
    private static let comparedByteCount: Int64 = 1 << 20
    /// A download that is compared ends here, and counts as changed.
    private static let downloadByteLimit: Int = 1 << 32

    /// The entries with the versions of their remote sources, and a failure for each server that could not be asked.
    ///
    /// - Parameter isRepair: a repair restores jobs as they were, so it does not check URLs.
    func versioned(
        _ entries: [Ocr_V1_SubmitEntry], in batch: Batch, _ header: Ocr_V1_SubmitHeader, isRepair: Bool
    ) async throws -> (entries: [Ocr_V1_SubmitEntry], unchecked: [(name: SourceReference, failure: Failure)]) {
        let sources: [SourceReference] = entries.filter { !$0.hasFailure && !$0.hasByteCount }
            .map { SourceReference(bytes: Array($0.source)) }
        guard !sources.isEmpty else { return (entries, []) }
        var versions: [SourceReference: SourceFingerprint] = [:]
        var unchecked: [(name: SourceReference, failure: Failure)] = []
        let objects: [S3Location] = sources.compactMap { S3Location($0) }.filter { !$0.key.isEmpty }
        func note(_ error: StoreError, of host: String) {
            let detail: String = "cannot check whether its files have changed; submit again: \(error.text)"
            unchecked.append((SourceReference(path: "\(host) (not checked)"), Failure(.sourceUnreadable, detail)))
        }
        for (host, objects) in Dictionary(grouping: objects, by: { $0.source.host ?? "" }) {
            func isAnyKnown() async throws -> Bool {
                try await knownJobs(of: objects.map(\.source), in: batch).jobs.values.contains {
                    $0.part.outcome != .pending
                }
            }
            if silentBuckets.contains(host), try await !isAnyKnown() { continue }
            do {
                let s3: S3Client = stores.s3
                guard let found = try await withTimeout(Self.bucketTimeout, { try await s3.versions(of: objects) })
                else { throw StoreError(.unavailable, "the request timed out") }
                silentBuckets.remove(host)
                for object in objects { versions[object.source] = found[object.key] }
            } catch let error as StoreError {
                silentBuckets.insert(host)
                if !isRepair, try await isAnyKnown() { note(error, of: host) }
            }
        }
        let urls: [SourceReference] = isRepair ? [] : sources.filter(\.mayBeStamped)
        let (jobs, createdSeconds) = try await knownJobs(of: urls.map(\.withoutSecrets), in: batch)
        var known: [(SourceReference, KnownJob)] = urls.compactMap { url in jobs[url.withoutSecrets].map { (url, $0) } }
        // Resuming continues the request for which those files were read, and must not download them all again.
        if known.contains(where: \.1.isDelivered), try await isResuming(batch) {
            known.removeAll(where: \.1.isDelivered)
        }
        let outages = Mutex<[String: [StoreError]]>([:])
        let changes: [SourceFingerprint?] = try await known.concurrentMap(limit: Self.urlConcurrency) { url, job in
            let host: String = job.specification.source.host ?? ""
            guard outages.withLock({ $0[host]?.count ?? 0 < Self.urlConcurrency }) else { return nil }
            do {
                return try await change(of: job, at: url, createdSeconds, isConfined: header.isFromRemoteCaller)
            } catch let error as StoreError {
                // A file that is gone keeps its text.
                if !error.concernsObject { outages.withLock { $0[host, default: []].append(error) } }
                return nil
            }
        }
        for ((url, _), version) in zip(known, changes) { versions[url] = version }
        for (host, errors) in outages.withLock({ $0 }) { note(errors[0], of: host) }
        guard !versions.isEmpty else { return (entries, unchecked) }
        var entries: [Ocr_V1_SubmitEntry] = entries
        for index in entries.indices where !entries[index].hasByteCount {
            entries[index].fingerprint = versions[SourceReference(bytes: Array(entries[index].source))]
        }
        return (entries, unchecked)
    }

    /// Whether another cluster has written to the batch's sink, and has not closed it since.
    private func isResuming(_ batch: Batch) async throws -> Bool {
        guard let sink = batch.sink else { return false }
        return try await sinks.using(sink) { root in
            let storage = try root.child(batch.id.name)
            let listing: SinkJobFiles = try await sinks.indexes.contents(of: storage, isFresh: false).listing
            let closed = Set(try await storage.proof().inventory.map(listing.files) ?? [])
            return listing.files.contains { !closed.contains($0) && SinkName.identity(in: $0.name) != batch.identity }
        }
    }

    /// A new version for a URL whose job must run again; nil if it need not. Its time is that of this check.
    private func change(of job: KnownJob, at url: SourceReference, _ createdSeconds: Int64, isConfined: Bool)
        async throws -> SourceFingerprint?
    {
        let failure: Failure? = job.part.outcome == .failed || job.part.isWithdrawn ? job.part.failure : nil
        guard job.part.outcome == .done || failure.map({ RejectedInput.label(in: $0.detail) == nil }) == true else {
            return nil
        }
        let now = Int64(Date().timeIntervalSince1970 * 1e9)
        let transfer: ObjectTransfer = try stores.transfer(url, expected: nil, isConfined: isConfined)
        let served: ObjectMetadata = try await transfer.open()
        let checkedSeconds: Int64 = job.specification.fingerprint.map { $0.modifiedNanoseconds / 1_000_000_000 } ?? 0
        let isDated: Bool = served.modifiedNanoseconds != 0
        let isOlder: Bool = isDated && served.modifiedNanoseconds / 1_000_000_000 < max(createdSeconds, checkedSeconds)
        if let failure {
            let isNew: Bool = failure.code == .objectMissing || (isDated ? !isOlder : !failure.isDismissed)
            return isNew ? SourceFingerprint(byteCount: served.byteCount ?? 1, modifiedNanoseconds: now) : nil
        }
        if isOlder, served.byteCount ?? .max > Self.comparedByteCount { return nil }
        var (digest, start): (StreamDigest, [UInt8]) = (StreamDigest(), [])
        while digest.byteCount < Self.downloadByteLimit, let piece = try await transfer.next() {
            digest.update(piece)
            start += piece.prefix(ImageFormat.sniffByteCount - start.count)
        }
        guard try await result(of: job).map({ HexText.text($0.sourceSHA256) }) != digest.sha256 else { return nil }
        // A login or error page must not replace the text.
        guard start.withUnsafeBytes(ImageFormat.sniff) != nil else {
            throw StoreError(.unavailable, "\(job.specification.source.text) is no longer an image")
        }
        return SourceFingerprint(byteCount: Int64(digest.byteCount), modifiedNanoseconds: now)
    }

    /// The jobs that the batch has of some sources, and when it was first created, perhaps by an earlier cluster.
    func knownJobs(of sources: [SourceReference], in batch: Batch) async throws -> (
        jobs: [SourceReference: KnownJob], createdSeconds: Int64
    ) {
        guard !sources.isEmpty else { return ([:], batch.createdSeconds) }
        var jobs: [SourceReference: KnownJob] = [:]
        let keys: [JobKey] = sources.map { JobKeys.key(batch: batch.id, source: $0, pages: .all) }
        for (key, detail) in try await questions.details(of: keys).found {
            let job = JobSpecification(detail, batch: batch.id)
            jobs[job.source] = KnownJob(key: key, specification: job, part: detail.line.part, originName: detail.origin)
        }
        let others: [SourceReference] = sources.filter { jobs[$0] == nil }
        guard let sink = batch.sink else { return (jobs, batch.createdSeconds) }
        return try await sinks.using(sink) { root in
            let contents = try await sinks.indexes.contents(of: try root.child(batch.id.name), isFresh: false)
            let found: [SinkEntry] = try await sinks.indexes.queue.run {
                try others.compactMap {
                    try contents.index.jobs(of: $0).first { $0.record.specification.pages == .all }
                }
            }
            for entry in found {
                let record: Record = entry.record
                var part: FilePart = record.part
                part.isWithdrawn = RejectedInput.isWithdrawn(outcome: part.outcome, failure: part.failure)
                jobs[record.specification.source] = KnownJob(
                    key: record.key, specification: record.specification, part: part, stub: entry.stub)
            }
            return (jobs, min(batch.createdSeconds, contents.createdSeconds))
        }
    }

    /// The result of a job, without its outputs; nil unless it is done.
    func result(of job: KnownJob) async throws -> JobResult? {
        if job.originName == nil { return try job.stub.map { try ResultCodec.decode($0.body, withOutputs: false) } }
        guard let done = try await questions.answered([job.key], withResult: true).first, done.hasResult else {
            return nil
        }
        return try ResultCodec.decode(Array(done.result), withOutputs: false)
    }
}
