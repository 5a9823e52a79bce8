// A submitted file as one unit, although a long one is several jobs.

import ClusterModel
import Reports
import Wire

/// The jobs of one file in one batch.
struct FileJobs: Sendable {
    let batch: Batch
    /// The job that was submitted, then the current further parts in page order; without results.
    let jobs: [Ocr_V1_JobDetail]
    /// Has a part for each of `jobs`.
    let result: FileResult
}

/// An item of a listing, which names its job.
protocol JobReference: Sendable {
    var job: String { get }
    var sourceBytes: [UInt8] { get }
    var batch: String { get }
    var pageRange: PageRange { get }
}

extension JobLine: JobReference {
    var sourceBytes: [UInt8] { source.bytes }
    var pageRange: PageRange { part.pages }
}

extension SampledJob: JobReference {
    var job: String { key.description }
    var sourceBytes: [UInt8] { specification.source.bytes }
    var batch: String { specification.batch.name }
    var pageRange: PageRange { specification.pages }
}

extension Ocr_V1_JobLine: JobReference {
    var sourceBytes: [UInt8] { Array(source) }
}

extension Ocr_V1_ExportRow: JobReference {
    var sourceBytes: [UInt8] { Array(source) }
    var pageRange: PageRange { hasFirstPage ? .pages(first: Int(firstPage), last: Int(lastPage)) : .all }
}

extension ClusterQuestions {
    /// Answers a request with `currentFile`.
    func currentFile(_ request: Ocr_V1_ShowRequest) async throws -> Ocr_V1_ShowResponse {
        let found: FileJobs? =
            if let bits = Bits128(hex: request.job) {
                try await file(ofJob: JobKey(bits))
            } else {
                try await file(SourceReference(bytes: Array(request.source)), in: own.batch(named: request.batch))
            }
        var response = Ocr_V1_ShowResponse()
        if let found { (response.batch, response.jobs) = (found.batch.id.selector, found.jobs) }
        return response
    }

    /// The file to which a job belongs. Throws if there is no such job, or if a node that has a part of it is silent.
    func file(ofJob key: JobKey) async throws -> FileJobs {
        let unknown = OperationError.notFound("there is no job \(key)")
        guard let job = try await answered([key], withResult: true).first else { throw unknown }
        for batch in try await own.batches(named: nil) where batch.id.name == job.line.batch {
            let named = JobSpecification(job, batch: batch.id)
            guard JobKeys.key(batch: batch.id, source: named.source, pages: named.pages) == key else { continue }
            if named.pages == .all { return try await file(beginningWith: job, in: batch, whilePending: false) }
            if let file = try await file(named.source, in: batch) { return file }
        }
        throw unknown
    }

    /// Nil if the batch has no such file.
    ///
    /// - Parameter whilePending: whether further parts are looked for while the first one is pending, which cannot change
    ///   the verdict.
    func file(_ source: SourceReference, in batch: Batch, whilePending: Bool = false) async throws -> FileJobs? {
        let key: JobKey = JobKeys.key(batch: batch.id, source: source, pages: .all)
        guard let first = try await answered([key], withResult: true).first else { return nil }
        return try await file(beginningWith: first, in: batch, whilePending: whilePending)
    }

    private func file(beginningWith job: Ocr_V1_JobDetail, in batch: Batch, whilePending: Bool) async throws -> FileJobs
    {
        var first: Ocr_V1_JobDetail = job
        first.clearResult()
        let source = SourceReference(bytes: Array(job.line.source))
        var keys: [JobKey] = []
        if job.hasResult {
            let result: JobResult = try ResultCodec.decode(Array(job.result), withOutputs: false)
            first.line.describeFile(from: result)
            keys = PageSplit.furtherParts(pageCount: result.filePageCount ?? 0).map {
                JobKeys.key(batch: batch.id, source: source, pages: $0)
            }
        } else if whilePending || job.line.part.outcome != .pending {
            keys = try await self.keys(named: source, in: [batch.id]).filter { $0.description != job.line.job }
        }
        var result = FileResult()
        let further: [Ocr_V1_JobDetail] = keys.isEmpty ? [] : try await answered(keys, withResult: false)
        let jobs: [Ocr_V1_JobDetail] = ([first] + further).filter { result.add($0.line.part) }
        return FileJobs(batch: batch, jobs: jobs, result: result)
    }

    /// The jobs that exist, in the order of their keys. Throws if a node that has one of them is silent.
    func answered(_ keys: [JobKey], withResult: Bool) async throws -> [Ocr_V1_JobDetail] {
        let (found, missing) = try await details(of: keys, withResult: withResult)
        guard missing.isEmpty else {
            throw OperationError("a node that has this job is not responding", hint: "try again", kind: .unavailable)
        }
        return keys.compactMap { found[$0] }
    }

    /// The items without those on pages of a file's earlier version. Apply it before any limit.
    func current<Item: JobReference>(_ items: [Item]) async throws -> [Item] {
        // Only further parts can be superseded.
        let further: [Item] = items.filter { $0.pageRange != .all }
        guard !further.isEmpty else { return items }
        let batches = Dictionary(
            grouping: try await own.batches(named: nil).filter { $0.improves == nil }, by: \.id.name)
        var firsts: [JobKey: [JobKey]] = [:]
        for item in further {
            guard let key = Bits128(hex: item.job).map(JobKey.init) else { continue }
            let source = SourceReference(bytes: item.sourceBytes)
            for batch in batches[item.batch] ?? []
            where JobKeys.key(batch: batch.id, source: source, pages: item.pageRange) == key {
                firsts[key] = [JobKeys.key(batch: batch.id, source: source, pages: .all), key]
            }
        }
        let parts: [JobKey: FilePart] = try await details(of: Array(Set(firsts.values.joined()))).found.mapValues(
            \.line.part)
        let superseded = Set(
            firsts.filter { _, pair in
                let known: [FilePart] = pair.compactMap { parts[$0] }
                return FileResult(known).parts.count < known.count
            }.keys.map(\.description))
        return items.filter { !superseded.contains($0.job) }
    }
}
