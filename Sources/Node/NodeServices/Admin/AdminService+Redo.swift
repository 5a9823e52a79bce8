// Second passes: low-confidence results are found and resubmitted to a separate batch, which records the batch that it
// improves (docs/guides/accuracy.md). A better result then replaces the first one: Coordinator+Improving.

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import NodeSupport
import SwiftProtobuf
import Wire

/// The validated parameters of a `redo` request: which results to recognise again, and with which options.
package struct RedoParameters: Hashable, Sendable {
    package let threshold: PageThreshold
    /// Nil: each job keeps its own.
    package let language: String?
    /// What differs from the first pass, by the names of `Profile.options`; all are valid.
    private let options: [String: String]
    /// What `Profile.Quality.auto` may use, as the node that took the command has recorded it.
    private let autoModels: String?

    /// The fallback engine that is to read the pages; nil if there is none.
    package var reader: String? { options["reader"].flatMap { $0.isEmpty ? nil : $0 } }
    var usesBestModels: Bool { options["models"] == Profile.ModelSet.best.rawValue }
    /// Whether it changes more than the models and the reader.
    var changesPages: Bool { options.keys.contains { $0 != "models" && $0 != "reader" } }

    /// Throws bad usage, and for what is not there.
    init(_ request: Ocr_V1_RedoRequest) throws {
        guard !request.jobs.isEmpty || (request.belowConfidence > 0 && request.belowConfidence <= 100) else {
            throw OperationError.badUsage("a confidence must be more than 0 and at most 100")
        }
        threshold = request.threshold
        language = request.hasLanguage ? request.language : nil
        // The same again would give the same.
        var asked = try request.asked
        autoModels = asked.removeValue(forKey: Profile.recordedModels.name)
        options = language == nil && asked.isEmpty ? ["models": Profile.ModelSet.best.rawValue] : asked
        guard options["outputs"] == nil else {
            throw OperationError.badUsage("a second pass has the outputs of the first")
        }
        do {
            _ = try Profile.standard.applying(options)
        } catch {
            throw error.code == "models-unknown" ? OperationError.badUsage(error.message, hint: error.hint) : error
        }
    }

    func profile(of first: Batch) -> Profile {
        var profile = first.profile
        profile.reader = nil
        // The recorded languages are those of the first pass's set of models.
        if options["models"] != nil { profile.autoModels.removeAll { !Profile.lineModels.contains($0) } }
        if let autoModels { _ = Profile.recordedModels.set(&profile, autoModels) }
        return (try? profile.applying(options)) ?? profile
    }

    /// The language of a job's second pass. English may only have been the default of a fixed level, so `auto` detects it.
    func language(after first: String, at quality: Profile.Quality) -> String {
        language ?? (autoModels != nil && quality != .auto && first == "eng" ? LanguageSpecification.automatic : first)
    }

    /// The name of the second-pass batch, such as "letters.redo-best-deu" or "letters.redo-better-psm6". The same
    /// parameters always give the same name.
    package func name(of first: Batch) -> String {
        // Release 0.1 chose these names, and the same parameters must find the batches that it created.
        var others: [String: String] = options
        let isTurned: Bool = others["rotate_pages"] == "true" && others.removeValue(forKey: "rotate_pages") != nil
        let named: [String?] = [
            first.id.name + ".redo", others.removeValue(forKey: "models"), others.removeValue(forKey: "quality"),
            language?.replacing("/", with: "-"), others.removeValue(forKey: "reader"), isTurned ? "turned" : nil,
            autoModels.map { String(InventoryHash.of(Array($0.utf8)) >> 48, radix: 16) },
        ]
        let parts: [String] = Profile.options.compactMap { option in
            others[option.name].map { value in
                switch option.kind {
                case .flag: (value == "true" ? "" : "no-") + option.flag
                case .assignments, .lines: option.flag + String(InventoryHash.of(Array(value.utf8)) >> 32, radix: 16)
                case .integer, .choice, .list, .text: option.flag + value
                }
            }
        }
        return (named.compactMap(\.self).filter { !$0.isEmpty } + parts).joined(separator: "-")
    }
}

extension AdminService {
    package func redo(
        request: Ocr_V1_RedoRequest, response: GRPCCore.RPCWriter<Ocr_V1_RedoProgress>,
        context: GRPCCore.ServerContext
    ) async throws {
        let running: Departure.RunningRequest = try departure.beginSubmission()
        defer { withExtendedLifetime(running) {} }
        var request = request
        if request.hasLanguage {
            let reading = try await admissions.read(language: request.language, models: .fast)
            if reading.complaint == nil {
                request.language = reading.specification
            } else {
                // Throws for an ambiguous name, which must not be left to each node's own file.
                request.language = try await sinks.models.pinned(request.language, in: .cluster)
            }
        }
        if try request.asked["quality"] == Profile.Quality.auto.rawValue {
            var profile = Profile(quality: .auto)
            profile.models = try request.asked["models"].flatMap(Profile.ModelSet.init) ?? .fast
            profile.autoModels = admissions.autoModels(for: profile, try await questions.survey())
            request.options += .init([Profile.recordedModels.name: Profile.recordedModels.text(profile)])
        }
        let parameters = try RedoParameters(request)
        guard request.jobs.isEmpty else { return try await redo(jobsOf: request, parameters, response) }
        if !request.hasBatch { try await own.requireMembership("nothing was changed") }
        let named = try await own.batches(named: request.hasBatch ? request.batch : nil)
        if request.hasBatch, let batch = named.first, let first = batch.improves {
            throw OperationError.refused(
                "second-pass", "the batch \(batch.id.name) is a second pass itself",
                hint: "specify the original batch: --batch \(first.name)")
        }
        let firsts = named.filter { $0.improves == nil }
        for batch in firsts {
            if let reader = parameters.reader {
                try await require(reader: reader, language: parameters.language ?? batch.language)
            }
            try await checkModels(for: parameters, of: batch)
        }
        for batch in firsts
        where parameters.language != nil || request.hasBatch || firsts.count == 1 || parameters.usesBestModels {
            let language = parameters.language ?? batch.language
            try await admissions.require(language: language, models: parameters.profile(of: batch).models)
        }
        try await sinks.catchUp(firsts)
        let survey = try await questions.survey()
        guard survey.coversAllShards else { throw questions.incomplete(survey, "nothing was changed") }
        for first in firsts { try await redo(request, in: first, response) }
    }

    /// Records a second pass and submits the results that exist. The cluster does the same for the others when they are there.
    func redo(
        _ request: Ocr_V1_RedoRequest, in first: Batch,
        _ response: GRPCCore.RPCWriter<Ocr_V1_RedoProgress>
    ) async throws {
        var pass = try await SecondPass(of: first, request, admissions)
        guard !request.dryRun else {
            try await pass.select(response.write)
            return try await response.write(pass.progress)
        }
        var (record, order, earlier) = try await admissions.draft(
            .redo(request: request.serializedBytes()), in: first.id)
        record.kind = .client
        try await changes.announce(record, in: first.id)
        var failure: (any Error)?
        do { try await pass.select(response.write) } catch { failure = error }
        let isSinkDown: Bool = (failure as? OperationError)?.kind == .incomplete && pass.hasQueued
        let hasMore: Bool = request.jobs.isEmpty && (pass.hasPassedOverJobs || !order.covers.isEmpty)
        if isSinkDown || failure == nil && (hasMore || pass.progress.unanswered > 0) {
            (record.run, record.kind) = (record.nextRun, .listing)
        } else if pass.hasQueued || failure == nil && earlier?.isUnfinished == true && pass.progress.skipped == 0 {
            record.state = failure == nil ? .finished : .interrupted
        } else {
            record = record.withdrawn(after: earlier)
        }
        // In a task of its own: this one may be cancelled.
        try await Task { [record] in try await changes.announce(record, in: first.id) }.value
        if let failure { throw failure }
        if record.state == .open {
            admissions.tasks.wake()
            try await sinks.reopenAfterChange(first.id)
            _ = try await admissions.outlastsScans(record.id, in: first.id)
        }
        try await response.write(pass.progress)
    }

    /// Throws if this node lacks a model that the parameters need besides those of their languages, or if the batch
    /// has another version of an adapted one.
    func checkModels(for parameters: RedoParameters, of first: Batch) async throws {
        if let language = parameters.language { try await sinks.models.requireUnique(language, in: first) }
        if parameters.changesPages { try await admissions.requireModels(for: parameters.profile(of: first)) }
    }
}

/// The submission of one batch's low-confidence results, a chunk at a time.
struct SecondPass {
    private let first: Batch
    private let parameters: RedoParameters
    private let profile: Profile
    private let isDryRun: Bool
    /// The IDs of the selected jobs; empty if they are selected by confidence.
    private let jobs: [String]
    private let admissions: Admissions
    /// Made with the first job that is submitted; of a dry run, the one that is there.
    private var second: BatchID?
    private var submissions: [JobSpecification] = []
    private var complaints: [String: String] = [:]
    var progress = Ocr_V1_RedoProgress()
    /// The numbers of its own order and of the later ones, if it selects after its command has returned.
    var laterOrders: ClosedRange<Int>?
    /// Whether some jobs had no first result yet when it selected.
    private(set) var hasPassedOverJobs: Bool = false

    /// Whether it has added jobs, or may have.
    var hasQueued: Bool { progress.newCount + progress.unanswered > 0 }

    init(of first: Batch, _ request: Ocr_V1_RedoRequest, _ admissions: Admissions) async throws {
        let parameters = try RedoParameters(request)
        (self.first, self.parameters, self.admissions) = (first, parameters, admissions)
        (isDryRun, jobs, profile) = (request.dryRun, request.jobs, parameters.profile(of: first))
        progress.batch = first.id.name
        progress.secondBatch = parameters.name(of: first)
        second = try await admissions.own.secondPasses(of: [first.id])
            .last { $0.id.name == parameters.name(of: first) }?.id
    }

    /// Submits the selected jobs, and reopens a sink that an earlier command could not.
    ///
    /// - Parameter report: gets the progress after each chunk.
    mutating func select(_ report: (Ocr_V1_RedoProgress) async throws -> Void) async throws {
        if jobs.isEmpty { try await takeLowConfidence(report) }
        for job in jobs {
            let detail: Ocr_V1_JobDetail = try await admissions.questions.doneJob(job)
            let result = try? ResultCodec.decode(Array(detail.result), withOutputs: false)
            _ = try await take(JobSpecification(detail, batch: first.id), filePageCount: result?.filePageCount)
        }
        try await submit()
        if !isDryRun, try await admissions.sinks.needsReopening(first, mayHaveRestarted: false) {
            try await admissions.sinks.reopenAfterChange(first.id)
        }
        progress.finished = true
    }

    private mutating func takeLowConfidence(_ report: (Ocr_V1_RedoProgress) async throws -> Void) async throws {
        let questions: ClusterQuestions = admissions.questions
        let survey: ClusterSurvey = try await questions.survey()
        guard survey.coversAllShards else { throw questions.incomplete(survey, "the second pass has not begun") }
        hasPassedOverJobs = survey.counts[first.id]?.pending ?? 0 > 0
        var part = Ocr_V1_PeerExportRequest(first.id)
        part.outcomes = [Outcome.done.name]
        part.threshold = parameters.threshold
        var rows: [Ocr_V1_ExportRow] = []
        func takeRows() async throws {
            let wanted: [Ocr_V1_ExportRow] = try await covered(questions.current(exchange(&rows, with: [])))
            for row in wanted where try await take(row) { try await report(progress) }
        }
        try await questions.merged(part, questions.chosenNodes(survey)) { row in
            rows.append(row)
            if rows.count == Limits.lookupCount { try await takeRows() }
        }
        try await takeRows()
    }

    /// Leaves out the files that were submitted after the command. The first job of a file tells that.
    private func covered(_ rows: [Ocr_V1_ExportRow]) async throws -> [Ocr_V1_ExportRow] {
        guard let laterOrders else { return rows }
        let files: [JobKey] = rows.map {
            JobKeys.key(batch: first.id, source: SourceReference(bytes: Array($0.source)), pages: .all)
        }
        let heads: [Ocr_V1_JobDetail] = try await admissions.questions.answered(Array(Set(files)), withResult: false)
        let later = Set(heads.filter { NextEpoch.isArrival($0.line.epoch, afterOrders: laterOrders) }.map(\.line.job))
        return zip(rows, files).filter { !later.contains($1.description) }.map(\.0)
    }

    /// Takes a job; returns whether a chunk was submitted.
    private mutating func take(_ row: Ocr_V1_ExportRow) async throws -> Bool {
        let specification: JobSpecification
        do throws(PacketError) {
            specification = try CoordinationCodec.decode(row.specification)
        } catch {
            throw OperationError("a node returned an invalid job: \(error)", code: "internal")
        }
        return try await take(specification, filePageCount: row.hasFilePages ? Int(row.filePages) : nil)
    }

    /// - Parameter filePageCount: of a file whose result is that of its first pages.
    private mutating func take(_ job: JobSpecification, filePageCount: Int?) async throws -> Bool {
        var specification = job
        progress.found += 1
        let language: String = parameters.language(after: specification.language, at: first.profile.quality)
        guard language != specification.language || profile != first.jobProfile else {
            progress.same += 1
            return false
        }
        if complaints[language] == nil {
            complaints[language] =
                try await admissions.complaint(about: language, models: profile.models)?.message ?? ""
        }
        if let complaint = complaints[language], !complaint.isEmpty {
            progress.skipped += 1
            progress.skippedReason = complaint
            return false
        }
        specification.language = language
        // The first part of a file alone: its further parts may be good enough.
        if specification.pages == .all, let filePageCount {
            specification.pages = PageSplit.firstPart(pageCount: filePageCount)
        }
        submissions.append(specification)
        guard submissions.count == Limits.submissionChunkCount else { return false }
        try await submit()
        return true
    }

    /// Submits what was found; answered when it is committed.
    private mutating func submit() async throws {
        guard !submissions.isEmpty else { return }
        defer { submissions = [] }
        if second == nil, isDryRun {
            progress.newCount += UInt64(submissions.count)
            return
        }
        let batch = if let second { second } else { try await open() }
        second = batch
        let entries = submissions.map { specification in
            var specification = specification
            specification.batch = batch
            return Submission(specification)
        }
        let admission =
            isDryRun ? try await admissions.preview(entries) : try await admissions.changes.admission(of: entries)
        progress.newCount += UInt64(admission.new + admission.changed)
        progress.knownCount += UInt64(admission.known)
        progress.unanswered += UInt64(admission.unanswered)
        guard !isDryRun else { return }
        if admission.new + admission.changed > 0 { try await admissions.sinks.reopenAfterChange(first.id) }
        let copies = UInt32(admission.copies)
        progress.copies = progress.wantedCopies == 0 ? copies : min(progress.copies, copies)
        progress.wantedCopies = UInt32(admission.wantedCopies)
    }

    private func open() async throws -> BatchID {
        let draft = BatchDraft(
            name: parameters.name(of: first), profile: profile, language: parameters.language ?? first.language,
            createdSeconds: Int64(Date().timeIntervalSince1970), improves: first.id)
        try await admissions.declareModels(of: [draft.language], in: first)
        switch try await admissions.changes.reply({ .openBatch($0, draft) }) {
        case .batch(.opened(let batch, _)): return batch.id
        case .batch(.invalidName(let complaint)):
            throw OperationError.refused("batch-name", "the second pass cannot be called \(draft.name): \(complaint)")
        case .batch(.profileDiffers), .batch(.passDiffers):
            throw OperationError.refused(
                "batch-exists",
                "there is another batch \(draft.name), which is not a matching second pass of \(first.id.name)",
                hint: "remove it: node batch rm \(draft.name)")
        default: throw OperationError("the node did not confirm the batch", code: "internal")
        }
    }
}
