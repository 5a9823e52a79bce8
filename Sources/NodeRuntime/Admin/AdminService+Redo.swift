// Second passes: what was recognised poorly is found and submitted again, to a batch of its own that knows which one it
// betters (docs/guides/accuracy.md). What is better then replaces the first result: Coordinator+Improving.

internal import ClusterModel
internal import Coordination
import Foundation
package import GRPCCore
internal import Ledger
package import Wire

/// What somebody wants to have recognised again, and how.
struct RedoWish: Hashable, Sendable {
    let belowConfidence: Float
    /// Nil: each job keeps its own.
    let language: String?
    /// Nil: those of the batch.
    let models: Profile.ModelSet?
    /// Nil: that of the batch.
    let quality: Profile.Quality?
    /// The second reader that is to read the pages; nil: none does.
    let reader: String?
    /// Whether pages are turned upright that were not before.
    let rotatesPages: Bool

    /// Throws bad usage, and for what is not there.
    init(_ request: Ocr_V1_RedoRequest) throws {
        guard !request.jobs.isEmpty || (request.belowConfidence > 0 && request.belowConfidence <= 100) else {
            throw AdminError.badUsage("a confidence must be more than 0 and at most 100")
        }
        belowConfidence = request.belowConfidence
        rotatesPages = request.rotatePages
        language = request.hasLanguage ? request.language : nil
        quality = request.hasQuality ? try Profile.Quality(asked: request.quality) : nil
        reader = request.hasReader ? request.reader : nil
        guard request.hasModels else {
            // The same again would give the same.
            models = language == nil && quality == nil && reader == nil && !rotatesPages ? .best : nil
            return
        }
        do {
            models = try Profile.ModelSet(asked: request.models)
        } catch {
            throw AdminError.badUsage(error.message, hint: error.hint)
        }
    }

    func profile(of first: Batch) -> Profile {
        var profile = first.profile
        if let models { profile.models = models }
        if let quality { profile.quality = quality }
        profile.reader = reader
        if rotatesPages { profile.rotatesPages = true }
        return profile
    }

    /// "letters.redo-best-deu", "letters.redo-better": the same wish again finds the same batch.
    func name(of first: Batch) -> String {
        let parts = [
            first.id.name + ".redo", models?.rawValue, quality?.rawValue, language?.replacing("/", with: "-"), reader,
            rotatesPages ? "turned" : nil,
        ]
        return parts.compactMap(\.self).joined(separator: "-")
    }
}

extension AdminService {
    package func redo(
        request: Ocr_V1_RedoRequest, response: GRPCCore.RPCWriter<Ocr_V1_RedoProgress>,
        context: GRPCCore.ServerContext
    ) async throws {
        var request = request
        if request.hasLanguage {
            let reading = try await read(language: request.language, models: .fast)
            if reading.complaint == nil { request.language = reading.specification }
        }
        let wish = try RedoWish(request)
        guard request.jobs.isEmpty else { return try await redo(request.jobs, wish, request.dryRun, response) }
        let named = try await own.batches(named: request.hasBatch ? request.batch : nil)
        if request.hasBatch, let batch = named.first, let first = batch.improves {
            throw AdminError.refused(
                "second-pass", "the batch \(batch.id.name) is a second pass itself",
                hint: "specify the original batch: --batch \(first.name)")
        }
        let firsts = named.filter { $0.improves == nil }
        for batch in firsts {
            if let reader = wish.reader { try await require(reader: reader, language: wish.language ?? batch.language) }
            try checkModels(for: wish, of: batch)
        }
        for batch in firsts where wish.language != nil || request.hasBatch || firsts.count == 1 || wish.models == .best
        {
            let language = wish.language ?? batch.language
            if let complaint = try await complaint(about: language, models: wish.profile(of: batch).models) {
                throw AdminError.refused("language-not-installed", complaint.message, hint: complaint.hint)
            }
        }
        let survey = try await questions.survey()
        guard survey.coversAllShards else { throw questions.incomplete(survey, "nothing was changed") }
        for first in firsts {
            var pass = try await SecondPass(of: first, wish, isDryRun: request.dryRun, self)
            var part = Ocr_V1_PeerExportRequest()
            part.batch = first.id.name
            part.generation = first.id.generation
            part.outcomes = [Outcome.done.name]
            part.belowConfidence = wish.belowConfidence
            try await questions.merged(part, questions.chosenNodes(survey)) { row in
                if try await pass.take(row) { try await response.write(pass.progress) }
            }
            try await pass.submit()
            pass.progress.finished = true
            try await response.write(pass.progress)
        }
    }

    /// Throws where this node lacks a model that the wish needs besides those of its languages.
    func checkModels(for wish: RedoWish, of first: Batch) throws {
        guard wish.quality != nil || wish.rotatesPages,
            let complaint = own.languages.complaint(about: wish.profile(of: first))
        else { return }
        throw AdminError.refused("model-not-installed", complaint.message, hint: complaint.hint)
    }
}

/// The submission of one batch's poor results, a chunk at a time.
struct SecondPass {
    private let first: Batch
    private let wish: RedoWish
    private let profile: Profile
    private let isDryRun: Bool
    private let service: AdminService
    /// Made with the first job that is submitted; of a dry run, the one that is there.
    private var second: BatchID?
    private var submissions: [JobSpecification] = []
    private var complaints: [String: String] = [:]
    var progress = Ocr_V1_RedoProgress()

    init(of first: Batch, _ wish: RedoWish, isDryRun: Bool, _ service: AdminService) async throws {
        self.first = first
        self.wish = wish
        self.isDryRun = isDryRun
        self.service = service
        profile = wish.profile(of: first)
        progress.batch = first.id.name
        progress.secondBatch = wish.name(of: first)
        second = try await service.own.secondPasses(of: [first.id]).last { $0.id.name == wish.name(of: first) }?.id
    }

    /// Takes a job; returns whether a chunk was submitted.
    mutating func take(_ row: Ocr_V1_ExportRow) async throws -> Bool {
        let specification: JobSpecification
        do throws(PacketError) {
            specification = try CoordinationCodec.decode(row.specification)
        } catch {
            throw AdminError(code: "internal", message: "a node returned an invalid job: \(error)")
        }
        return try await take(specification, filePageCount: row.hasFilePages ? Int(row.filePages) : nil)
    }

    /// - Parameter filePageCount: of a file whose result is that of its first pages.
    mutating func take(_ job: JobSpecification, filePageCount: Int?) async throws -> Bool {
        var specification = job
        progress.found += 1
        let language = wish.language ?? specification.language
        guard language != specification.language || profile != first.jobProfile else {
            progress.same += 1
            return false
        }
        if complaints[language] == nil {
            complaints[language] =
                try await service.complaint(about: language, models: profile.models)?.message ?? ""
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
    mutating func submit() async throws {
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
            return Submission(
                key: JobKeys.key(batch: batch, source: specification.source, pages: specification.pages),
                specification: specification)
        }
        let admission =
            isDryRun ? try await service.preview(entries) : try await service.admission(of: entries)
        if let refusal = admission.refusal { throw AdminError(code: "batch-removed", message: refusal) }
        progress.newCount += UInt64(admission.new + admission.changed)
        progress.knownCount += UInt64(admission.known)
        progress.unanswered += UInt64(admission.unanswered)
        guard !isDryRun else { return }
        let copies = UInt32(admission.copies)
        progress.copies = progress.wantedCopies == 0 ? copies : min(progress.copies, copies)
        progress.wantedCopies = UInt32(admission.wantedCopies)
    }

    private func open() async throws -> BatchID {
        let draft = BatchDraft(
            name: wish.name(of: first), profile: profile, language: wish.language ?? first.language,
            createdSeconds: Int64(Date().timeIntervalSince1970), improves: first.id)
        switch try await service.reply({ .openBatch($0, draft) }) {
        case .batch(.opened(let batch, _)): return batch.id
        case .batch(.invalidName(let complaint)):
            throw AdminError.refused("batch-name", "the second pass cannot be called \(draft.name): \(complaint)")
        case .batch(.profileDiffers), .batch(.passDiffers):
            throw AdminError.refused(
                "batch-exists",
                "there is another batch \(draft.name), which is not a matching second pass of \(first.id.name)",
                hint: "remove it: node batch rm \(draft.name)")
        default: throw AdminError(code: "internal", message: "the node did not confirm the batch")
        }
    }
}
