// Compares a new backup with the file that it is about to replace, job by job. Counts cannot do that, because new jobs make
// up for lost ones.

import ClusterModel
import FoundationEssentials
import GRPCCore
import NodeCore
import NodeServices
import OCRClient
import Reports
import enum Submission.FolderFacts
import Synchronization
import SystemSupport
internal import Wire

/// The jobs of an existing backup that the new one has yet to match. Takes about 200 bytes for each.
final class ReplacedBackup: Sendable {
    /// Those of first passes, which also have the results of second passes. Nil if the file is a backup that cannot be read.
    private let sections: [BackupReader.Section]?
    /// By the name of their batch and a hash of their source and pages: the text that the backup has.
    private let jobs: Mutex<[String: [Int: SavedText?]]>

    /// The files whose text the old backup has and the new one leaves to a sink: one for each segment, by batch.
    private let delivered: Mutex<[String: [String: SourceReference]]> = Mutex([:])

    /// Reads the file, if there is one. Blocks.
    ///
    /// - Parameter members: the IDs of the cluster's nodes.
    init(path: [UInt8]?, members: Set<String>) throws {
        var jobs: [String: [Int: SavedText?]] = [:]
        if let path, BackupReader.mayBeBackup(path) {
            let reader: BackupReader? = try? BackupReader(path: path)
            sections = reader?.sections.filter { !$0.header.batch.hasImproves }
            for section in sections ?? [] {
                var offset: Int = section.offset
                while let (block, next) = try reader?.block(at: offset), case .jobs(let held) = block.kind {
                    offset = next
                    for job in held.jobs {
                        let saved = try SavedJob(job)
                        guard !saved.isWithdrawn else { continue }
                        let result: JobResult? = try? ResultCodec.decode(Array(job.result), withOutputs: false)
                        let text = SavedText(
                            version: saved.version, result: saved.result, state: saved.state,
                            isOwn: result.map { members.contains($0.node.description) } ?? false)
                        jobs[section.header.batch.name, default: [:]][saved.id] = .some(
                            saved.hasText && result?.isWhole != false ? text : nil)
                    }
                }
            }
        } else {
            sections = []
        }
        self.jobs = Mutex(jobs)
    }

    /// Whether the file has a batch; nil if it cannot be read.
    var hasBatches: Bool? { sections.map { !$0.isEmpty } }

    /// Notes a job of the new backup. It must have the text of the old one or a later text, or be pending with a later file.
    func match(_ job: Ocr_V1_CopyMessage, of batch: BatchStatus, queue: BlockingQueue) async throws {
        guard hasBatches == true else { return }
        let saved = try SavedJob(job)
        if case let old?? = jobs.withLock({ $0[batch.name]?[saved.id] }) {
            let isSameFile: Bool = saved.version.hash == old.version.hash
            guard saved.hasText || !isSameFile && (saved.isPending || saved.isWithdrawn),
                !saved.state.fallsShort(of: old.state)
            else { return }
            if isSameFile {
                guard saved.result == old.result || saved.version.epoch >= old.version.epoch else { return }
            } else if !saved.version.follows(old.version), !(old.isOwn && saved.version.epoch > old.version.epoch) {
                // Only the file itself can show which version is current.
                guard await queue.run({ FolderFacts.hasFile(of: saved.specification) }) else { return }
            }
            // The sink cannot be asked for the earlier text of a job that is running again.
            if let earlier = try BackupCodec.earlier(of: job)?.result,
                try !ResultCodec.decode(earlier.body, withOutputs: false).isWhole
            {
                return
            }
            if !job.result.isEmpty, try !ResultCodec.decode(Array(job.result), withOutputs: false).isWhole {
                let source: SourceReference = saved.specification.source
                let segment: String = ResultCodec.segment(of: Array(job.result)) ?? source.text
                delivered.withLock { $0[batch.label, default: [:]][segment] = source }
            }
        }
        jobs.withLock { $0[batch.name]?[saved.id] = nil }
    }

    func hasUnmatchedJobs(of batch: String) -> Bool { jobs.withLock { $0[batch]?.isEmpty == false } }

    /// Whether the sinks have the texts that the new backup leaves to them. Reads each of their segments.
    func checkSinks(_ admin: AdminClient) async -> Finding {
        for (batch, files) in delivered.withLock({ $0 }) {
            for source in Set(files.values) {
                var request = Ocr_V1_ExportRequest()
                (request.batch, request.partial, request.file) = (batch, true, Data(source.bytes))
                do {
                    try await admin.messages.export(request) { for try await _ in $0.messages {} }
                } catch {
                    return .unknown("\(OperationError(from: error).message), and the existing backup has that text")
                }
            }
        }
        return .proved("the sinks have every text that is left to them")
    }

    /// The batches with unmatched jobs, unless they were removed on request.
    func lostBatches(_ known: BatchList) throws -> [String] {
        try (sections ?? []).filter { section in
            let saved: Batch = try BackupCodec.batch(section.header)
            guard hasUnmatchedJobs(of: saved.id.name) else { return false }
            return known.batches.contains(where: section.isOf)
                || !known.removed.contains { $0.name == saved.id.name && $0.createdSeconds == saved.createdSeconds }
        }.map(\.header.batch.name)
    }
}

/// A text that a backup has.
private struct SavedText {
    let version: FileVersion
    /// A hash of the result.
    let result: Int
    let state: SavedResult.State
    /// Whether a member of this cluster recognised it, so that its epoch can be compared with the cluster's.
    let isOwn: Bool
}

/// What is compared of a job. Its key would not do, because that changes when a removed batch is restored.
private struct SavedJob {
    let id: Int
    let specification: JobSpecification
    let version: FileVersion
    let result: Int
    let state: SavedResult.State
    let hasText: Bool
    let isPending: Bool
    /// A part beyond the end of its file.
    let isWithdrawn: Bool

    init(_ job: Ocr_V1_CopyMessage) throws {
        let record: Record = try BackupCodec.record(job.record)
        id = [record.specification.source.hashValue, record.specification.pages.hashValue].hashValue
        version = FileVersion(record.specification.fingerprint, epoch: record.epoch)
        (result, state) = (record.resultDigest.hashValue, SavedResult.State(record))
        (specification, isPending) = (record.specification, record.outcome == .pending)
        (hasText, isWithdrawn) = (record.outcome == .done || !job.earlier.isEmpty, record.part.isBeyondEnd)
    }
}
