// Tells a new version of a file from another machine's file with the same path. A job is named by its path, so the second
// machine's file would replace the text of the first.
//
// A primary restarts no job for a file from another origin or sender (`Submission.keepsOtherOrigin`). The submitting node
// then compares the files, and submits each again: as a new version, or as a rejected input.

import ClusterModel
import Coordination
import ImageSources
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import enum Submission.FolderFacts
import Synchronization
import SystemSupport
import Wire

/// What a local or uploaded file is to a job that has its path, but comes from elsewhere and has another fingerprint.
enum PathClash: Sendable {
    case newVersion
    /// Says where the job's file is, such as "on node ocr-1".
    case otherFile(String)
}

extension Admissions {
    /// The clashes of some entries. One whose job cannot be looked up is left out.
    func clashes(of entries: [Ocr_V1_SubmitEntry], in batch: Batch, _ header: Ocr_V1_SubmitHeader) async throws
        -> [SourceReference: PathClash]
    {
        let files: [SourceRequest] = entries.compactMap { entry in
            let source = SourceReference(bytes: Array(entry.source))
            guard source.isPath, entry.hasByteCount, !entry.hasTag else { return nil }
            return SourceRequest(
                key: JobKeys.key(batch: batch.id, source: source, pages: .all), batch: batch.id, source: source,
                pages: .all,
                fingerprint: entry.fingerprint,
                isDigestOnly: true)
        }
        guard !files.isEmpty else { return [:] }
        let jobs: [SourceReference: KnownJob] = try await knownJobs(of: files.map(\.source), in: batch).jobs
        let members: [MemberView] = await own.cluster.members()
        let origin: NodeID = header.isFromRemoteCaller ? .remoteCaller : facts.id
        let sender: String? = header.isFromRemoteCaller ? Sender.stated(header.sender) : Sender.current
        var recipes: [Ocr_V1_SubmitRecipe]?
        var clashes: [SourceReference: PathClash] = [:]
        for file in files {
            guard let job = jobs[file.source], case let known = job.specification,
                known.mayBeFromElsewhere(
                    than: file.fingerprint, origin: origin, sender: sender, hasFailure: job.part.failure != nil)
            else { continue }
            clashes[file.source] = .newVersion
            if job.part.outcome == .cancelled, job.part.failure?.isDismissed != true { continue }
            let member: MemberView? = members.first { $0.identity.id == known.origin && $0.status != .left }
            if known.isUpload {
                if known.fingerprint == nil || known.sender != nil && known.sender == sender { continue }
            } else if member == nil, !header.isFromRemoteCaller {
                if recipes == nil { recipes = try await self.recipes(of: batch.id) }
                guard await isElsewhere(job, than: file, recipes ?? []) else { continue }
            }
            if try await !isVersion(file, of: job, at: member, among: members) {
                let node: String = job.originName.map { "on node \($0)" } ?? "from an earlier cluster"
                clashes[file.source] = .otherFile(known.isUpload ? "from another client" : node)
            }
        }
        return clashes
    }

    private func recipes(of batch: BatchID) async throws -> [Ocr_V1_SubmitRecipe] {
        RecordedSource.all(of: batch, try await changes.inventory(of: batch), watches: loop.snapshot?.watches ?? [])
            .compactMap(\.recipe)
    }

    /// Whether a node that has left submitted a job from another folder than this node has at that path.
    private func isElsewhere(_ job: KnownJob, than file: SourceRequest, _ recipes: [Ocr_V1_SubmitRecipe]) async -> Bool
    {
        // Without a result, only the size tells a copy from another file.
        guard job.part.outcome == .done || job.specification.fingerprint?.byteCount != file.fingerprint?.byteCount,
            job.specification.fingerprint != nil
        else { return false }
        let own: [Ocr_V1_SubmitRecipe] = recipes.filter {
            $0.originID == job.specification.origin && $0.named.contains { file.source.bytes.starts(with: $0.bytes) }
        }
        return await tasks.files.run { !own.isEmpty && own.allSatisfy { $0.displacedSource() != nil } }
    }

    /// Whether a file is shared, has the bytes that the job's origin has now or that were recognised, or displaces nothing.
    private func isVersion(
        _ file: SourceRequest, of job: KnownJob, at origin: MemberView?, among members: [MemberView]
    ) async throws -> Bool {
        let (known, isUpload): (JobSpecification, Bool) = (job.specification, file.fingerprint?.isUpload == true)
        let isPresent: Bool = origin?.status.isPresent == true
        // A node that is down or gone cannot say whether it shares the file.
        if !isUpload, !known.isUpload, !isPresent, await tasks.files.run({ FolderFacts.isOnNetwork(file.source.bytes) })
        {
            return true
        }
        let content: SourceFingerprint? =
            isUpload
            ? file.fingerprint
            : try? await tasks.files.run {
                try FileSource.openFile(file.source, maximumBytes: .max).get().uploadFingerprint(name: file.source)
            }
        guard let content else { return false }
        if known.isUpload { return known.fingerprint == content }
        func matches(_ digest: [UInt8]?) -> Bool {
            digest.flatMap(SourceDigest.init).map { SourceFingerprint(uploadOf: content.byteCount, digest: $0) }
                == content
        }
        var theirs: [UInt8]?
        let request: SourceRequest = isUpload ? SourceRequest(key: job.key, known, isDigestOnly: true) : file
        if isPresent, let origin { theirs = await digest(of: request, at: origin) }
        // A rejected input has no fingerprint, and its origin may never have had the file.
        if matches(theirs) || known.fingerprint == nil && (theirs == [] || job.part.failure?.code == .sourceMissing) {
            return true
        }
        guard let result = try await result(of: job) else { return false }
        // The node that restores the job of an earlier cluster becomes its origin, even without the file.
        let isStandIn: Bool = !isUpload && theirs == [] && !members.contains { $0.identity.id == result.node }
        return isStandIn || matches(result.sourceSHA256)
    }

    /// A failed job for each rejected input that is another version of a known file. The file's own job keeps its text, so
    /// it cannot record the failure.
    func rejectedVersions(among rejections: [Submission], of entries: [Ocr_V1_SubmitEntry]) async throws -> [Submission]
    {
        let candidates: [Submission] = rejections.filter { $0.rejection?.code != .sourceMissing }
        guard !candidates.isEmpty else { return [] }
        let jobs: [JobKey: Ocr_V1_JobDetail] = try await questions.details(of: candidates.map(\.key)).found
        let offered = Dictionary(entries.map { (Array($0.source), $0.fingerprint) }) { $1 }
        return await tasks.files.run {
            candidates.compactMap { rejected in
                var job: JobSpecification = rejected.specification
                guard let failure = rejected.rejection,
                    let known = jobs[rejected.key]?.fingerprint ?? rejected.sinkEntry?.record.specification.fingerprint
                else { return nil }
                job.fingerprint = known
                guard offered[job.source.bytes]??.isOther(than: known) ?? !FolderFacts.hasFile(of: job) else {
                    return nil
                }
                job.source = RejectedInput.source(for: SourceReference(bytes: job.source.bytes + " (resubmitted)".utf8))
                job.fingerprint = nil
                return Submission(key: job.fileKey, specification: job, rejection: failure)
            }
        }
    }

    /// The SHA-256 of a job's file on its origin. Empty if that says the file is missing, nil if it does not say.
    private func digest(of file: SourceRequest, at origin: MemberView) async -> [UInt8]? {
        if origin.identity.id == facts.id {
            return try? await tasks.files.run {
                try SourceDigest.compute(FileSource.openFile(file.source, maximumBytes: .max).get(), of: file.source)
                    .bytes
            }
        }
        guard let clients = questions.cluster.value?.clients else { return nil }
        let digest = Mutex<[UInt8]?>(nil)
        do {
            try await RemoteNode(member: origin, clients: clients).follow(
                PeerMethod.ReadSource.self, SourceCodec.encode(file)
            ) { chunk in
                digest.withLock { $0 = Array(chunk.header.sha256) }
            }
        } catch {
            // A folder without any of its files counts as unreachable.
            return [.sourceMissing, .sourceUnreachable].contains((error as? OperationError)?.failure?.code) ? [] : nil
        }
        return digest.withLock { $0 }
    }
}
