// Adds corrections to a job (docs/guides/corrections.md). The client makes them, and the core applies them.
//
// Invariant: a sink's journal has a correction before it is acknowledged, so that it outlives the cluster.

import ClusterModel
import FoundationEssentials
import GRPCCore
import NodeCore
import NodeSupport
import PageFormats
import Results
import SwiftProtobuf
import Wire

extension AdminService {
    package func correct(request: Ocr_V1_CorrectRequest, context: GRPCCore.ServerContext) async throws
        -> Ocr_V1_CountResponse
    {
        guard let key = Bits128(hex: request.job).map(JobKey.init),
            let corrections = Corrections(bytes: request.corrections), !corrections.isEmpty
        else { throw OperationError.badUsage("the request has no valid job or corrections") }
        let running: Departure.RunningRequest = try departure.beginSubmission()
        defer { withExtendedLifetime(running) {} }
        try await requireOneVersion()
        guard let job = try await questions.answered([key], withResult: true).first, job.hasResult else {
            throw OperationError.refused(
                "not-done", "job \(key) has no text to correct", hint: "wait until it is done, and try again")
        }
        let batch: Batch = try await batch(of: job)
        guard batch.improves == nil else {
            throw OperationError.refused("second-pass", "job \(key) is a second pass", hint: "correct its first job")
        }
        var record = Record(key: key, specification: JobSpecification(job, batch: batch.id))
        let whole: JobResult = try await sinks.wholeResults(of: [job], in: batch)[0]
        record.corrections = whole.corrections.union(corrections)
        guard record.corrections.bytes.count <= Corrections.byteLimit else {
            throw OperationError.refused(
                "too-many-corrections", "a job keeps at most \(Corrections.byteLimit >> 10) KiB of corrections",
                hint: "export it as ALTO, put that beside the scan, and submit the scan to a new batch")
        }
        guard whole.hasModels || whole.outputs.isEmpty else {
            throw OperationError.refused(
                "no-page-model", "the outputs of job \(key) cannot be written again, because it has no page model",
                hint: "submit the scan to a new batch")
        }
        if let sink = batch.sink {
            try await sinks.using(sink) { [record] root in
                let storage: any SinkStorage = try root.child(batch.id.name)
                let journal = SinkJournal(of: try await storage.label())
                try await sinks.indexes.append([record], of: batch, to: journal, in: storage, index: nil)
            }
        }
        (record.epoch, record.attempts) = (job.line.epoch, job.line.attempts)
        record.cohorts = CohortRange(packed: job.cohorts) ?? .any
        try await changes.admitAll([try Submission(offering: whole, to: record)])
        try await sinks.reopenAfterChange(batch.id)
        return Ocr_V1_CountResponse.with { $0.count = UInt64(corrections.all.count) }
    }

    /// Replaces the stubs of jobs by their whole results.
    func completeResults(of jobs: inout [Ocr_V1_JobDetail]) async throws {
        for index in jobs.indices where jobs[index].hasResult {
            let whole: JobResult = try await sinks.wholeResults(of: [jobs[index]], in: batch(of: jobs[index]))[0]
            jobs[index].result = Data(try ResultCodec.encode(whole).body)
        }
    }

    private func batch(of job: Ocr_V1_JobDetail) async throws -> Batch {
        let source = SourceReference(bytes: Array(job.line.source))
        let batch: Batch? = try await own.batches(named: nil).first {
            JobKeys.key(batch: $0.id, source: source, pages: job.line.pageRange).description == job.line.job
        }
        guard let batch else { throw OperationError.notFound("the batch of job \(job.line.job) was removed") }
        return batch
    }
}

extension BatchSinks {
    /// Has the corrections applied that the stubs of some jobs do not show. A job whose text is lost runs again.
    func showCorrections(of records: [Record], in batch: Batch) async throws {
        for job in try await questions.answered(records.map(\.key), withResult: true) {
            guard
                let record = records.first(where: {
                    $0.resultDigest?.hex == job.resultDigest && $0.key.description == job.line.job
                })
            else { continue }
            do {
                let whole: JobResult = try await wholeResults(of: [job], in: batch)[0]
                try await changes.admitAll([try Submission(offering: whole, to: record)])
            } catch let error as OperationError where error.code == "incomplete" {
                try await changes.admitAll(SinkReconciler.repetitions(of: [record], kept: [:]))
            }
        }
        try await reopenSink(of: batch.id)
    }
}

extension Submission {
    /// What gives a job the corrections of a record, and the whole result that it needs to apply them.
    fileprivate init(offering whole: JobResult, to job: Record) throws {
        var record: Record = job
        let stored: StoredResult = try ResultCodec.encode(whole)
        record.end(with: stored, damage: whole.recordedDamage(firstPage: job.specification.pages.firstPage))
        self.init(
            key: job.key, specification: job.specification,
            sinkEntry: RecordCopy(sequence: 0, record: record, result: stored), isRestored: true)
        isCorrection = true
    }
}
