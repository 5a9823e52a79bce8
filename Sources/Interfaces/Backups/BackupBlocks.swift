// Groups the jobs of one batch into the blocks of a backup.
//
// A running cluster is not read at one instant, so the first part of a file may be done while its further parts were created,
// or restarted, too late to be seen. Invariant: a first part is backed up as done only after all its further parts, of the same
// version of the file. Otherwise it is backed up as pending, and creates them when it runs again.

import ClusterModel
import FoundationEssentials
internal import Wire

/// Takes jobs in the order of an export and gives blocks. Decides without I/O.
struct BackupBlocks: Sendable {
    /// Bytes of jobs in a block; a larger job has a block of its own.
    static let blockByteCount: Int = 1 << 20
    /// An upper bound for a record without its source and its result.
    private static let recordByteCount: Int = 1 << 10

    /// A first part that is done, and the further parts that have not been seen yet.
    private var split: (first: Ocr_V1_CopyMessage, version: SourceFingerprint?, missing: Set<PageRange>)?
    private var jobs: [Ocr_V1_CopyMessage] = []
    private var byteCount: Int = 0
    private var full: [Ocr_V1_BackupBlock] = []
    private(set) var counts = Ocr_V1_BackupBatchEnd()

    /// Returns the blocks that the job has filled.
    mutating func add(_ job: Ocr_V1_CopyMessage) throws(PacketError) -> [Ocr_V1_BackupBlock] {
        let copy: RecordCopy = try BackupCodec.copy(job)
        let specification: JobSpecification = copy.record.specification
        if split?.first.record.specification.source != job.record.specification.source { endSplit() }
        let parts: [PageRange] = Self.furtherParts(of: copy)
        if parts.isEmpty {
            let isStale = split?.version.flatMap { specification.fingerprint?.isOther(than: $0) } ?? false
            if !isStale { split?.missing.remove(specification.pages) }
            append(job)
        } else {
            split = (job, specification.fingerprint, Set(parts))
        }
        defer { full = [] }
        return full
    }

    /// Returns the remaining blocks, with the end of the batch.
    mutating func finish() -> [Ocr_V1_BackupBlock] {
        endSplit()
        endBlock()
        var end = Ocr_V1_BackupBlock()
        end.end = counts
        return full + [end]
    }

    private static func furtherParts(of copy: RecordCopy) -> [PageRange] {
        guard copy.record.specification.pages == .all, let stored = copy.result,
            let pageCount = try? ResultCodec.decode(stored.body, withOutputs: false).filePageCount
        else { return [] }
        return PageSplit.furtherParts(pageCount: pageCount)
    }

    private mutating func endSplit() {
        guard var first = split?.first else { return }
        defer { split = nil }
        if split?.missing.isEmpty == false {
            first.clearResult()
            first.record.resultDigest = Data()
            first.record.outcome = UInt32(Outcome.pending.rawValue)
        }
        append(first)
    }

    private mutating func append(_ job: Ocr_V1_CopyMessage) {
        let weight: Int =
            Self.recordByteCount + job.record.specification.source.count + job.result.count + job.earlier.count
        if jobs.count == Limits.submissionChunkCount || byteCount + weight > Self.blockByteCount { endBlock() }
        jobs.append(job)
        byteCount += weight
        switch Outcome(rawValue: UInt8(clamping: job.record.outcome)) {
        case .done: counts.done += 1
        case .failed: counts.failed += 1
        case .cancelled: counts.cancelled += 1
        case .pending, nil: counts.pending += 1
        }
    }

    private mutating func endBlock() {
        guard !jobs.isEmpty else { return }
        var block = Ocr_V1_BackupBlock()
        block.jobs.jobs = jobs
        full.append(block)
        (jobs, byteCount) = ([], 0)
    }
}
