// Single results whose text has left the cluster. A stub names its segment, so the rest of the batch is not read. The
// index is the fallback for a stub of an earlier release, and for a segment that is gone.

import ClusterModel
import NodeCore
import ResultDatabases
import Results
import Synchronization
import SystemSupport
import Wire

extension BatchSinks {
    /// Jobs whose whole results are in memory at once.
    static let resultChunkCount: Int = 64

    /// The ways to find the segment of a job, the cheapest first.
    private enum Lookup: CaseIterable { case stub, recentIndex, freshIndex }

    /// The results of done jobs with their texts and outputs, in the order of the jobs.
    ///
    /// - Parameter jobs: with the results that the cluster has.
    func wholeResults(of jobs: [Ocr_V1_JobDetail], in batch: Batch) async throws -> [JobResult] {
        try await wholeResults(
            of: jobs.map { (SourceReference(bytes: Array($0.line.source)), $0.line.pageRange, Array($0.result)) },
            in: batch)
    }

    /// Throws unless the texts of these lines can be read from the sink.
    func requireTexts(of lines: [SinkEntry], in batch: Batch) async throws {
        _ = try await wholeResults(
            of: lines.compactMap { line in
                // The summary has the whole result of a job with a PDF, but exports read the segment.
                line.stub.map { ResultCodec.stub(of: $0) ?? $0 }.map {
                    (line.record.specification.source, line.record.specification.pages, $0.body)
                }
            }, in: batch)
    }

    private func wholeResults(of jobs: [(source: SourceReference, pages: PageRange, body: [UInt8])], in batch: Batch)
        async throws -> [JobResult]
    {
        var results: [JobResult] = try jobs.map { try ResultCodec.decode($0.body) }
        guard let sink = batch.sink, results.contains(where: { !$0.isWhole }) else { return results }
        do {
            let storage = try Sink.storage(sink, stores).child(batch.id.name)
            guard let label = try await storage.label() else {
                throw SinkError("\(storage.text) has no \(SinkLabel.name)", hint: "check that the sink is mounted")
            }
            for lookup in Lookup.allCases where results.contains(where: { !$0.isWhole }) {
                let index: SinkIndex? =
                    lookup == .stub
                    ? nil : try await indexes.contents(of: storage, isFresh: lookup == .freshIndex).index
                var segments: [String: [Int]] = [:]
                for number in results.indices where !results[number].isWhole {
                    let name: String? =
                        if let index, let digest = results[number].wholeDigest {
                            try await indexes.queue.run {
                                try index.segment(of: jobs[number].source, pages: jobs[number].pages, digest: digest)
                            }
                        } else {
                            ResultCodec.segment(of: jobs[number].body)
                        }
                    if let name, !SinkJournal(of: label).isOfRemovedBatch(name) {
                        segments[name, default: []].append(number)
                    }
                }
                for (name, numbers) in segments {
                    let found: [Bits128: JobResult]
                    do {
                        found = try await search(name, in: storage, for: Set(numbers.map { jobs[$0].source }))
                    } catch is ExportError {
                        continue
                    } catch is SinkError where lookup != .freshIndex {
                        // Only a fresh index is sure to name a segment that exists.
                        continue
                    }
                    for number in numbers { results[number].complete(from: found) }
                }
            }
        } catch let error as SinkError {
            throw OperationError("the sink cannot be read: \(error.message)", hint: error.hint, kind: .unavailable)
        }
        if let lost = results.firstIndex(where: { !$0.isWhole }) {
            throw OperationError.incomplete(
                "\(sink) has lost the text of \(jobs[lost].source.text)",
                hint: "restore its segment, or submit again; delete a damaged segment first")
        }
        return results
    }

    private func search(_ segment: String, in storage: any SinkStorage, for sources: Set<SourceReference>) async throws
        -> [Bits128: JobResult]
    {
        let bytes: [UInt8] = try await storage.segment(segment)
        return try await BlockingQueue("sink-search").run { try SegmentSearch.results(of: sources, in: bytes) }
    }

    /// Returns jobs to the results that their failed or cancelled reruns have displaced.
    func restore(_ lines: [DisplacedLine], of batch: Batch) async throws {
        let results: [JobResult] = try await wholeResults(
            of: lines.map { ($0.latest.specification.source, $0.latest.specification.pages, $0.earlier.result.body) },
            in: batch)
        try await changes.admitAll(
            try zip(lines, results).map { line, result in
                var job: JobSpecification = line.latest.specification
                (job.batch, job.origin) = (batch.id, servingOrigin(job.origin))
                return SinkReconciler.restoration(
                    of: line, as: (JobKeys.key(batch: batch.id, source: job.source, pages: job.pages), job),
                    result: try ResultCodec.encode(result), keep: ResultCodec.keeping, damage: ResultCodec.damage)
            })
    }

    /// Delivers the text of done jobs again, from the lines that their reruns have displaced.
    func redeliver(_ records: [Record], of batch: Batch) async throws {
        let jobs: [Ocr_V1_JobDetail] = try await questions.answered(records.map(\.key), withResult: true)
            .filter(\.hasResult)
        var kept: [JobKey: StoredResult] = [:]
        for (job, result) in zip(jobs, try await wholeResults(of: jobs, in: batch)) {
            if let key = Bits128(hex: job.line.job).map(JobKey.init) { kept[key] = try ResultCodec.encode(result) }
        }
        // A job may have changed meanwhile.
        let same: [Record] = records.filter { kept[$0.key]?.digest == $0.resultDigest }
        try await changes.admitAll(SinkReconciler.repetitions(of: same, kept: kept))
    }

    /// Has the PDFs that could not be made attempted again, without recognising anything. Returns their number.
    func retryPDFs(of selection: ClusterModel.Operation.Selection) async throws -> Int {
        var count: Int = 0
        for batch in try await own.batches(named: nil)
        where batch.sink != nil && batch.profile.outputs.contains(.pdfLayer) {
            if case .batch(let id) = selection, id != batch.id { continue }
            let named: Set<JobKey>? = if case .jobs(let keys) = selection { Set(keys) } else { nil }
            let found = Mutex<[JobKey]>([])
            _ = try await questions.list(NodeAnswers.damagedOutcome, of: batch.id) { line in
                guard line.part.lacksPDF, let key = Bits128(hex: line.job).map(JobKey.init),
                    named?.contains(key) ?? true
                else { return }
                found.withLock { $0.append(key) }
            }
            let keys: [JobKey] = found.withLock { $0 }
            count += try await remakePDFs(keys, of: batch, where: \.lacksPDF)
            if !keys.isEmpty { try await reopenAfterChange(batch.id) }
        }
        return count
    }

    /// Has some jobs delivered again with their PDFs, if they are still wanted. Returns their number.
    @discardableResult
    func remakePDFs(_ keys: [JobKey], of batch: Batch, where isWanted: (FilePart) -> Bool) async throws -> Int {
        var count: Int = 0
        for chunk in keys.chunked(by: Self.resultChunkCount) {
            let jobs = try await questions.details(of: chunk, withResult: true)
                .found.filter { isWanted($0.value.line.part) }.map { $0 }
            let results: [JobResult] = try await wholeResults(of: jobs.map(\.value), in: batch)
            try await changes.admitAll(
                try zip(jobs, results).map { job, result in
                    let record = Record(
                        key: job.key, specification: JobSpecification(job.value, batch: batch.id),
                        epoch: job.value.line.epoch, attempts: job.value.line.attempts)
                    return try Submission(amending: record, result, pdfFailure: nil)
                })
            count += jobs.count
        }
        return count
    }
}

extension JobResult {
    /// Fills in a stub's texts and outputs from its sink line, if `lines` has it.
    fileprivate mutating func complete(from lines: [Bits128: JobResult]) {
        guard let digest = wholeDigest, let line = lines[digest], line.pages.count == pages.count else { return }
        for index in pages.indices {
            (pages[index].text, pages[index].model) = (line.pages[index].text, line.pages[index].model)
            pages[index].corrected = line.pages[index].corrected
        }
        (outputs, wholeDigest) = (line.outputs, nil)
    }
}

extension Submission {
    /// What records why a done job's PDF cannot be made, or with nil has it made again.
    ///
    /// - Parameter result: the whole one.
    init(amending record: Record, _ result: JobResult, pdfFailure: String?) throws {
        var result: JobResult = result
        result.pdfFailure = pdfFailure
        self = PDFDeliveryTracker.amendment(
            of: record, result: try ResultCodec.encode(result),
            damage: result.recordedDamage(firstPage: record.specification.pages.firstPage))
    }
}
