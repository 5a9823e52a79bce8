// Tells a new version of a file from another machine's file with the same path. A job is named by its path, so the second
// machine's file would replace the text of the first.
//
// A primary restarts no job for a file from another origin (`Submission.keepsOtherOrigin`). The submitting node then compares
// the files, and submits each again: as a new version, or as a rejected input.

import ClusterModel
import FoundationEssentials
import ImageSources
import Membership
import NodeCluster
import NodeSupport
import enum Submission.FolderFacts
import Synchronization
import SystemSupport
import Transport
import Wire

/// What a local file is to a job that has its path, but another origin and fingerprint.
enum PathClash: Sendable {
    case newVersion
    /// The job's file is on the node with this name.
    case otherFile(node: String)
}

extension Admissions {
    /// The clashes of some entries. One whose job cannot be looked up is left out.
    func clashes(of entries: [Ocr_V1_SubmitEntry], in batch: BatchID) async throws -> [SourceReference: PathClash] {
        let files: [SourceRequest] = entries.compactMap { entry in
            let source = SourceReference(bytes: Array(entry.source))
            guard source.isPath, entry.hasByteCount, !entry.hasTag else { return nil }
            return SourceRequest(
                key: JobKeys.key(batch: batch, source: source, pages: .all), batch: batch, source: source, pages: .all,
                fingerprint: entry.fingerprint,
                isDigestOnly: true)
        }
        guard !files.isEmpty else { return [:] }
        let jobs: [JobKey: Ocr_V1_JobDetail] = try await questions.details(of: files.map(\.key)).found
        let members: [MemberView] = await questions.cluster.value?.loop.inspect { core, _ in core.members } ?? []
        let ownID: String = facts.id.description
        var clashes: [SourceReference: PathClash] = [:]
        for file in files {
            guard let job = jobs[file.key], job.originID != ownID, job.fingerprint != file.fingerprint,
                job.fingerprint != nil || job.line.hasFailure
            else { continue }
            clashes[file.source] = .newVersion
            if let origin = members.first(where: { $0.identity.id.description == job.originID && $0.status != .left }),
                try await !isVersion(file, of: job, at: origin, among: members)
            {
                clashes[file.source] = .otherFile(node: job.origin)
            }
        }
        return clashes
    }

    /// Whether a local file is shared, has the bytes that the job's origin has now or that were recognised, or displaces nothing.
    private func isVersion(
        _ file: SourceRequest, of job: Ocr_V1_JobDetail, at origin: MemberView, among members: [MemberView]
    ) async throws -> Bool {
        if job.line.part.outcome == .cancelled, job.line.part.failure?.isDismissed != true { return true }
        // A member that is down cannot say whether it shares the file.
        if !origin.status.isPresent, await tasks.files.run({ FolderFacts.isOnNetwork(file.source.bytes) }) {
            return true
        }
        let digest: SourceDigest? = try? await tasks.files.run {
            try SourceDigest.compute(FileSource.openFile(file.source, maximumBytes: .max).get(), of: file.source)
        }
        guard let own = digest?.bytes else { return false }
        let theirs: [UInt8]? = origin.status.isPresent ? await self.digest(of: file, at: origin) : nil
        // A rejected input has no fingerprint, and its origin may never have had the file.
        if theirs == own || job.fingerprint == nil && (theirs == [] || job.line.part.failure?.code == .sourceMissing) {
            return true
        }
        guard let done = try await questions.answered([file.key], withResult: true).first, done.hasResult else {
            return false
        }
        let result: JobResult = try ResultCodec.decode(Array(done.result), withOutputs: false)
        // The node that restores the job of an earlier cluster becomes its origin, even without the file.
        let isStandIn: Bool =
            theirs == [] && !members.contains { $0.identity.id == result.node }
        return isStandIn || result.sourceSHA256 == own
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
                return Submission(
                    key: JobKeys.key(batch: job.batch, source: job.source, pages: .all), specification: job,
                    rejection: failure)
            }
        }
    }

    /// Whether clashes must be found before the primaries see the entries: the journal of a sink gets a new version first,
    /// and a primary of an earlier release restarts any job.
    func comparesInAdvance(for batch: Batch) async -> Bool {
        if batch.sink != nil { return true }
        return await questions.otherNodes().contains { $0.member.facts.version != NodeFacts.version }
    }

    /// The SHA-256 of a job's file on another node. Empty if that says the file is missing, nil if it does not say.
    private func digest(of file: SourceRequest, at origin: MemberView) async -> [UInt8]? {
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
