// Decides whether a source file will still be read (docs/internals/sources.md#handing-files-over). A drain hands such
// files over, and the spool keeps their copies.
//
// A file is read by its first job, by its further parts, by the second passes over either, and for its PDF. Each of
// these becomes a job, or is owed, before the one that causes it ends. They are looked up in that order, so none is
// missed while the cluster works.

import ClusterModel
import ImageSources
import Wire

/// The rules, over a way to find jobs. Its calls block.
struct OriginalNeeds {
    /// What the cluster knows of one job.
    struct Job {
        let key: JobKey
        let specification: JobSpecification
        var part: FilePart
        /// Whether a sink is known to have its result, and its PDF unless the job says otherwise.
        var isDelivered: Bool = false

        init(key: JobKey, _ specification: JobSpecification, _ part: FilePart, result body: [UInt8]? = nil) {
            (self.key, self.specification, self.part) = (key, specification, part)
            guard let result = body.flatMap({ try? ResultCodec.decode($0, withOutputs: false) }) else { return }
            (self.part.filePageCount, isDelivered) = (result.filePageCount ?? result.pages.count, !result.isWhole)
        }
    }

    /// The answer to a lookup. A key that is in neither has no job.
    struct Found {
        var jobs: [JobKey: Job] = [:]
        var unknown: Set<JobKey> = []
    }

    /// A file that is, or may be, still needed.
    struct Original {
        /// The job that was asked about.
        let job: Job
        /// The jobs that have yet to run.
        var pending: [Job] = []
        /// Whether it is needed for anything else: a PDF, a lost part, a job that could not be found.
        var hasOtherUse: Bool = false
        /// Whether `retry` would read it, or a PDF is made of it although its client has it too.
        fileprivate var isUseful: Bool = false

        /// Of the copy that was asked about, which may be the job's uploaded existing OCR.
        fileprivate var copy: SourceFingerprint?

        var file: JobSpecification {
            var file: JobSpecification = job.specification
            file.fingerprint = copy ?? file.fingerprint
            return file
        }
        /// Whether it is worth handing over, but no loss if it is gone.
        var isSpare: Bool { isUseful && !isNeeded }
        fileprivate var isNeeded: Bool { hasOtherUse || !pending.isEmpty }
    }

    enum Need {
        case needed(Original)
        case ended(JobSpecification)
        case noJob
        /// Not even the job could be found.
        case unknown
    }

    /// Looks jobs up. `Job.isDelivered` is reliable only with their results.
    let find: (_ keys: [JobKey], _ withResults: Bool) throws -> Found
    let batches: () throws -> [Batch]

    /// Whether some copies in the spool are needed, in their order. One of another version of its file has no job.
    func needs(ofCopies copies: [(key: JobKey, fingerprint: SourceFingerprint?)]) throws -> [Need] {
        zip(try needs(of: copies.map(\.key)), copies).map { need, copy in
            switch need {
            case .needed(var original):
                guard original.file.hasCopy(copy.fingerprint) else { return .noJob }
                original.copy = copy.fingerprint
                return .needed(original)
            case .ended(let file): return file.hasCopy(copy.fingerprint) ? need : .noJob
            case .noJob, .unknown: return need
            }
        }
    }

    /// Whether the files of some jobs are needed, in their order. A file's first job stands for all its jobs.
    func needs(of keys: [JobKey]) throws -> [Need] {
        let found: Found = try find(keys, false)
        var files: [JobKey: Original] = found.jobs.mapValues {
            // The spool has the only copy of an upload that `retry` can read.
            Original(
                job: $0, pending: $0.part.outcome == .pending ? [$0] : [],
                hasOtherUse: $0.specification.isUpload && $0.part.outcome != .done)
        }
        let ended: [Job] = files.values.filter { !$0.isNeeded && $0.file.source.isPath }.map(\.job)
        var parts: [JobKey: [Job]] = try parts(of: ended, &files).filter { files[$0.key]?.isNeeded == false }
        let batches: [Batch] = parts.isEmpty ? [] : try batches()
        try addSecondPasses(over: parts, batches, &files)
        parts = parts.filter { files[$0.key]?.isNeeded == false }
        try addDocuments(of: parts, batches, &files)
        return keys.map { key in
            guard let file = files[key] else { return found.unknown.contains(key) ? .unknown : .noJob }
            return (file.isNeeded || file.isSpare) && file.file.source.isPath ? .needed(file) : .ended(file.file)
        }
    }

    /// Looks up some jobs of each file, and notes those that are pending or unknown. Returns those that exist.
    private func add(_ wanted: [JobKey: [JobKey]], withResults: Bool = false, _ files: inout [JobKey: Original]) throws
        -> [JobKey: [Job]]
    {
        let keys = Array(Set(wanted.values.joined()))
        let found: Found = keys.isEmpty ? Found() : try find(keys, withResults)
        for (file, keys) in wanted {
            files[file]?.pending += keys.compactMap { found.jobs[$0] }.filter { $0.part.outcome == .pending }
            if keys.contains(where: found.unknown.contains) { files[file]?.hasOtherUse = true }
        }
        return wanted.mapValues { $0.compactMap { found.jobs[$0] } }
    }

    private static func keys(_ ranges: [PageRange], of job: Job, in batch: BatchID? = nil) -> [JobKey] {
        ranges.map { JobKeys.key(batch: batch ?? job.specification.batch, source: job.specification.source, pages: $0) }
    }

    /// Each job with the further parts of its file.
    private func parts(of jobs: [Job], _ files: inout [JobKey: Original]) throws -> [JobKey: [Job]] {
        let firsts: [Job] = jobs.filter { $0.specification.pages == .all }
        var wanted: [JobKey: [JobKey]] = [:]
        var probes: [JobKey: [JobKey]] = [:]
        for first in firsts {
            if let count = first.part.filePageCount {
                wanted[first.key] = Self.keys(PageSplit.furtherParts(pageCount: count), of: first)
            } else {
                probes[first.key] = Self.keys(Self.secondParts, of: first)
            }
        }
        // A first job without a result may have split its file before it failed or was dismissed.
        for (key, seconds) in try add(probes, &files) {
            wanted[key] = seconds.flatMap {
                Self.keys(PageSplit.possibleParts(of: $0.specification.pages.firstPage - 1), of: $0)
            }
        }
        let further: [JobKey: [Job]] = try add(wanted, &files)
        // A lost part comes back with the repair of its batch.
        for first in firsts where first.part.outcome == .done && further[first.key]?.count != wanted[first.key]?.count {
            files[first.key]?.hasOtherUse = true
        }
        return Dictionary(uniqueKeysWithValues: jobs.map { ($0.key, [$0] + further[$0.key, default: []]) })
    }

    /// The ranges that the second part of a file can have.
    private static let secondParts: [PageRange] = PageSplit.partPageCounts(maximumPages: Limits.filePageCount).map {
        PageSplit.possibleParts(of: $0)[0]
    }

    private func addSecondPasses(over parts: [JobKey: [Job]], _ batches: [Batch], _ files: inout [JobKey: Original])
        throws
    {
        let passes = Dictionary(grouping: batches.filter { !$0.isRemoved }, by: \.improves)
        let wanted: [JobKey: [JobKey]] = parts.mapValues { parts in
            let ranges: [PageRange] = parts.filter { $0.part.outcome == .done }.map { job in
                guard job.specification.pages == .all, let count = job.part.filePageCount else {
                    return job.specification.pages
                }
                return PageSplit.firstPart(pageCount: count)
            }
            return passes[parts[0].specification.batch, default: []].flatMap {
                Self.keys(ranges, of: parts[0], in: $0.id)
            }
        }
        _ = try add(wanted, &files)
    }

    /// Notes the files of which a PDF may yet be made, and those that `retry` would read.
    private func addDocuments(of parts: [JobKey: [Job]], _ batches: [Batch], _ files: inout [JobKey: Original]) throws {
        let layered: [Batch] = batches.filter { $0.improves == nil && $0.profile.outputs.contains(.pdfLayer) }
        var wanted: [JobKey: [JobKey]] = [:]
        for (key, parts) in parts {
            let file: JobSpecification = parts[0].specification
            let done: [JobKey] = parts.filter { $0.part.outcome == .done }.map(\.key)
            let isPartial: Bool = parts.contains { $0.part.outcome != .done && !$0.part.isBeyondEnd }
            let hasFailed: Bool = parts.contains { $0.part.outcome == .failed && !$0.part.isBeyondEnd }
            if file.isUpload, isPartial { files[key]?.hasOtherUse = true }
            if hasFailed, file.fingerprint != nil { files[key]?.isUseful = true }
            guard let batch = layered.first(where: { $0.id == file.batch }), !done.isEmpty else { continue }
            if batch.sink == nil {
                // The PDF is made at each export.
                let isOnClient: Bool = file.isUpload && !file.source.bytes.starts(with: Uploads.folder.utf8)
                if isOnClient { files[key]?.isUseful = true } else { files[key]?.hasOtherUse = true }
            } else if isPartial {
                // The part that ends last owes the PDF, and one without a result does not show whether it still does.
                files[key]?.hasOtherUse = true
            } else {
                wanted[key] = done
            }
        }
        for (key, jobs) in try add(wanted, withResults: true, &files)
        where jobs.count(where: { $0.isDelivered && !$0.part.lacksPDF }) != wanted[key]?.count {
            files[key]?.hasOtherUse = true
        }
    }
}
