// A submitted file as one unit, although a long one is several jobs.

import ClusterModel
import FoundationEssentials
import NodeEngine
import NodeSupport
import Wire

/// The jobs of one file in one batch.
package struct FileJobs: Sendable {
    package let batch: Batch
    /// The job that was submitted, then those of the further parts in page order; without results.
    package let jobs: [Ocr_V1_JobDetail]
    /// Nil until the first job is done.
    package let pageCount: Int?
    /// Parts that are on no node.
    package let lostCount: Int

    /// Pending while any part is; otherwise the worst outcome of the parts.
    package var outcome: Outcome {
        let names = Set(jobs.map(\.line.outcome))
        return lostCount > 0 ? .pending : [.pending, .failed, .cancelled].first { names.contains($0.name) } ?? .done
    }
}

extension AdminService {
    /// The file to which a job belongs. Throws if there is no such job, or if a node that has a part of it is silent.
    package func file(ofJob key: JobKey) async throws -> FileJobs {
        let unknown = OperationError.notFound("there is no job \(key)")
        guard let job = try await answered([key], withResult: true).first else { throw unknown }
        for batch in try await own.batches(named: nil) where batch.id.name == job.line.batch {
            let named = JobSpecification(job, batch: batch.id)
            guard JobKeys.key(batch: batch.id, source: named.source, pages: named.pages) == key else { continue }
            if named.pages == .all { return try await file(beginningWith: job, in: batch) }
            if let file = try await file(named.source, in: batch) { return file }
        }
        throw unknown
    }

    /// Nil if the batch has no such file.
    package func file(_ source: SourceReference, in batch: Batch) async throws -> FileJobs? {
        let key: JobKey = JobKeys.key(batch: batch.id, source: source, pages: .all)
        guard let first = try await answered([key], withResult: true).first else { return nil }
        return try await file(beginningWith: first, in: batch)
    }

    private func file(beginningWith job: Ocr_V1_JobDetail, in batch: Batch) async throws -> FileJobs {
        let result: JobResult? = job.hasResult ? try ResultCodec.decode(Array(job.result), withOutputs: false) : nil
        let source = SourceReference(bytes: Array(job.line.source))
        let keys: [JobKey] = PageSplit.furtherParts(pageCount: result?.filePageCount ?? 0).map {
            JobKeys.key(batch: batch.id, source: source, pages: $0)
        }
        let parts: [Ocr_V1_JobDetail] = keys.isEmpty ? [] : try await answered(keys, withResult: false)
        var first: Ocr_V1_JobDetail = job
        first.clearResult()
        return FileJobs(
            batch: batch, jobs: [first] + parts, pageCount: result.map { $0.filePageCount ?? $0.pages.count },
            lostCount: keys.count - parts.count)
    }

    private func answered(_ keys: [JobKey], withResult: Bool) async throws -> [Ocr_V1_JobDetail] {
        let (found, missing) = try await questions.details(of: keys, withResult: withResult)
        guard missing.isEmpty else {
            throw OperationError("a node that has this job is not responding", hint: "try again", kind: .unavailable)
        }
        return keys.compactMap { found[$0] }
    }

    /// Refuses a variable that Tesseract does not have: it would fail every job.
    func requireVariables(of profile: Profile) throws {
        guard let variable = InstalledLanguages.invalidVariable(in: profile) else { return }
        throw OperationError.refused(
            "variables", "Tesseract has no such variable, or it takes another value: \(variable)",
            hint: "tesseract --print-parameters lists them")
    }

    /// The language and profile with which this node's own workers would recognise a page. Throws if they cannot.
    package func localRecognition(language: String?, options: [String: String]) async throws -> (String, Profile) {
        var profile: Profile = try facts.defaultProfile.applying(options)
        profile.reader = nil
        try requireVariables(of: profile)
        if let complaint = own.languages.complaint(about: profile) {
            throw OperationError.refused("model-not-installed", complaint.message, hint: complaint.hint)
        }
        let reading = try await read(language: language ?? facts.defaultLanguage, models: profile.models)
        if let complaint = reading.complaint {
            throw OperationError.refused("language-not-installed", complaint.message, hint: complaint.hint)
        }
        return (reading.specification, profile)
    }
}
