// Admission: a header, then chunks, each answered after its commit.

import ClusterModel
import Coordination
import Ledger
import FoundationEssentials
import GRPCCore
import ImageSources
import NodeEngine
import NodeSupport
import SwiftProtobuf
import Synchronization
import SystemSupport
import Wire

extension AdminService {
    package func submit(
        request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>,
        response: GRPCCore.RPCWriter<Ocr_V1_SubmitProgress>, context: GRPCCore.ServerContext
    ) async throws {
        let call = SubmitCall(loop)
        do {
            defer { call.running.withLock { $0 = nil } }
            let isComplete: Bool = try await exchange(request, response, call)
            guard let intake = call.intake else { return }
            if let problem = try await intake.end(isComplete: isComplete) {
                try await response.write(Ocr_V1_SubmitProgress.with { $0.unfinished = problem })
            }
            // Any node can continue a listing.
            call.running.withLock { $0 = nil }
            if isComplete, let listing = await intake.listing { try await admissions.follow(listing, response) }
        } catch {
            // In a task of its own: this one may be cancelled.
            if let intake = call.intake { await Task { await intake.interrupt() }.value }
            throw error
        }
    }

    /// Takes the client's messages and answers each. Once all are answered, returns whether it has sent everything.
    private func exchange(
        _ request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>,
        _ response: GRPCCore.RPCWriter<Ocr_V1_SubmitProgress>, _ call: SubmitCall
    ) async throws -> Bool {
        // Chunks are read while earlier ones wait for their commit: one commit then holds several of them.
        try await withThrowingTaskGroup(of: Void.self, returning: Bool.self) { group in
            group.addTask {
                defer { call.close() }
                while let answer = try await call.answers.next() {
                    let (progress, rejectedKeys) = try await answer.settled()
                    if let flight = answer.flight { call.end(flight) }
                    await call.intake?.note(
                        accepted: answer.entryCount - Int(clamping: progress.unanswered), rejected: rejectedKeys)
                    try await response.write(progress)
                }
            }
            var isComplete: Bool = false
            do {
                isComplete = try await take(request, call)
                call.answers.finish(.success(()))
            } catch {
                // Who waits for an answer hears of it after those before it.
                call.answers.finish(.failure(error))
            }
            try await group.waitForAll()
            return isComplete
        }
    }

    private func take(
        _ request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>, _ call: SubmitCall
    ) async throws -> Bool {
        var opened: (batch: Batch, header: Ocr_V1_SubmitHeader)?
        // Stands in for the batch and the record while only the client can find out whether its sources exist.
        var deferral: OpenStreams.Hold?
        var chunkNumber: UInt64 = 0
        var isComplete: Bool = false
        var messages = request.makeAsyncIterator()
        while let message = try await messages.next() {
            if case .batch(let header) = message.restore.kind, opened == nil {
                try call.running.withLock { $0 = try departure.beginSubmission() }
                try await restore(
                    header, next: { try await messages.next()?.restore },
                    answer: { try await call.answers.send(SubmissionAnswer(told: $0)) })
                return false
            }
            guard !isComplete else { throw OperationError.badUsage("a submission continues after its end") }
            if deferral != nil, var (batch, header) = opened {
                if header.batch.isEmpty { header.batch = batch.id.name }
                batch = try await record(header, call, canList: false)
                (opened, deferral) = ((batch, header), nil)
            }
            switch message.kind {
            case .header(let header):
                guard opened == nil else { throw OperationError.badUsage("a submission has one header") }
                guard header.hasRecipe else { throw PeerRelease.olderCommand }
                if !header.recipe.hasManifest, !header.recipe.isList {
                    try await requireAccess(to: header.recipe.sources)
                }
                let found: SourceProbe = header.dryRun ? SourceProbe() : try await admissions.probe(header)
                var trial: Ocr_V1_SubmitHeader = header
                trial.dryRun = true
                if let absence = found.absence, try await !admissions.isRepeat(header, in: open(trial)) {
                    throw SourceAccess.refusal(absence)
                }
                let isDeferred: Bool = !header.dryRun && !found.canList && header.recipe.split.rest == nil
                let batch: Batch =
                    header.dryRun || isDeferred
                    ? try await open(trial) : try await record(header, call, canList: found.canList)
                if isDeferred { deferral = own.watches.uploads.hold(batch: batch.id.selector) }
                opened = (batch, header)
                var progress = Ocr_V1_SubmitProgress()
                progress.batch = batch.id.name
                progress.copies = 1
                progress.wantedCopies = 1
                progress.recordsSubmissions = true
                if !header.dryRun { progress.note = try await admissions.defaultsNote(for: header, in: batch) }
                progress.listsPrefixes = await call.intake?.listing != nil
                try await call.answers.send(SubmissionAnswer(told: progress))
            case .chunk(let chunk):
                guard let (batch, header) = opened else {
                    throw OperationError.badUsage("a submission begins with a header")
                }
                chunkNumber += 1
                if chunkNumber == 1, header.recipe.hasManifest || header.recipe.isList, !header.recipe.live,
                    !header.isFromRemoteCaller
                {
                    try await requireAccess(to: chunk.entries.filter { !$0.hasFailure }.map(\.source))
                }
                let flight = try await call.begin()
                if !header.dryRun { try await requireSameProfile(batch) }
                let submission = try await call.intake?.receive(chunk) ?? 0
                var answer = try await admissions.begin(
                    chunk.entries, to: batch, header, submission: submission,
                    holdsDrain: call.running.withLock { $0 != nil } && departure.end == nil)
                answer.flight = flight
                answer.told.chunk = chunkNumber
                answer.told.batch = batch.id.name
                try await call.answers.send(answer)
            case .end:
                isComplete = true
            case nil:
                throw OperationError.badUsage("an empty submission message")
            }
        }
        return isComplete
    }

    /// Finds or makes the batch of a submission, and records the submission there.
    private func record(_ header: Ocr_V1_SubmitHeader, _ call: SubmitCall, canList: Bool) async throws -> Batch {
        try call.running.withLock { $0 = try departure.beginSubmission() }
        defer { if header.recipe.live { call.running.withLock { $0 = nil } } }
        let batch: Batch = try await open(header)
        let intake = SubmissionIntake(admissions, batch: batch)
        call.opened.set(intake)
        try await intake.open(header, canList: canList)
        return batch
    }

    private func requireAccess(to sources: [Data]) async throws {
        let sample = sources.prefix(SourceAccess.sampleCount).map { SourceReference(bytes: Array($0)) }
        let directory = facts.dataDirectory
        // A queue of its own: a file server that hangs must hold up only this submission.
        try await BlockingQueue("source-access").run { try SourceAccess.require(sample, dataDirectory: directory) }
    }

    /// Another node may have made a batch of that name at the same time: one of the two stays.
    private func requireSameProfile(_ opened: Batch) async throws {
        let batches = try await own.read { try $0.batches() }
        guard let now = batches.first(where: { $0.id == opened.id }) else { return }
        if now.sink != opened.sink { throw sinks.sinkDiffers(now) }
        guard now.profile != opened.profile else { return }
        throw profileDiffers(opened.id.name)
    }

    private func profileDiffers(_ name: String) -> OperationError {
        OperationError.refused(
            "profile-differs", "the batch \(name) already exists with different options (--psm, --dpi, --outputs, …)",
            hint: "submit with the same options, or to another --batch")
    }

    /// Checks what can be checked before anything is changed, and finds or makes the batch.
    package func open(_ header: Ocr_V1_SubmitHeader) async throws -> Batch {
        let naming = try await naming(header)
        let existing = naming.existing
        let sink = try sinks.sink(header, existing)
        var profile: Profile = try header.profile.applied(to: existing?.profile ?? facts.defaultProfile)
        // Set for a batch that begins new work at quality auto.
        var survey: ClusterSurvey?
        if existing == nil, profile.quality == .auto {
            let earlier: Profile? = try await continuedProfile(header, name: naming.name, sink: sink)
            if let earlier { profile = try header.profile.applied(to: facts.defaultProfile(continuing: earlier)) }
            if profile.quality != earlier?.quality, !header.dryRun { survey = try await questions.survey() }
        }
        if !header.profile.namesQuality, survey?.nodesWithoutAuto.isEmpty == false { profile.quality = .plain }
        try await admissions.requireModels(for: profile)
        try requireVariables(of: profile)
        let wanted =
            header.language.isEmpty ? existing?.language ?? facts.defaultLanguage(for: profile) : header.language
        var scope = try await sinks.models.scope(of: naming.name, existing, sink: sink)
        var languages: [String] = []
        for text in [wanted] + header.ruleLanguages {
            let reading = try await admissions.read(language: text, models: profile.models, in: scope)
            if let complaint = reading.complaint { throw OperationError.missingLanguage(complaint) }
            languages.append(reading.specification)
            scope.declared += AdaptedModel.all(in: reading.specification)
        }
        let (language, models) = (languages[0], Set(languages.flatMap(AdaptedModel.all)).sorted())
        let name = naming.name
        if let survey { profile.autoModels = admissions.autoModels(for: profile, survey) }
        if languages.contains(LanguageSpecification.automatic) {
            try await admissions.requireRecordedLanguages(of: profile)
        }
        // Of a batch that is there its node may be away now.
        if let reader = profile.reader, existing?.profile.reader != reader {
            try await require(reader: reader, language: language)
            try await requireReaderPass(of: name, reader: reader)
        }
        let draft = BatchDraft(
            name: name, profile: profile, language: language, createdSeconds: Int64(Date().timeIntervalSince1970),
            sink: sink)
        if header.dryRun {
            if let complaint = BatchName.complaint(about: name) {
                throw OperationError.refused("batch-name", complaint)
            }
            try await sinks.beginSink(draft, existing: existing, isDryRun: true)
            return existing
                ?? Batch(
                    id: BatchID(name: name), profile: profile, language: language, version: 0, writer: facts.id,
                    createdSeconds: draft.createdSeconds, sink: draft.sink)
        }
        try await sinks.beginSink(draft, existing: existing)
        if existing == nil, BatchName.complaint(about: name) == nil {
            try await admissions.secure(models, for: name, sink: sink)
        }
        languages += try await admissions.inheritedModels(in: scope, isNew: existing == nil).map(\.description)
        switch try await changes.reply({ .openBatch($0, draft) }) {
        case .batch(.opened(var batch, _)):
            try await admissions.declareModels(of: languages, in: batch)
            // Entries that name no language get that of this submission.
            batch.language = language
            return batch
        case .batch(.profileDiffers): throw profileDiffers(name)
        case .batch(.invalidName(let complaint)): throw OperationError.refused("batch-name", complaint)
        default: throw OperationError("the node did not confirm the batch", code: "internal")
        }
    }
}

/// What the tasks of one Submit call share.
private final class SubmitCall: Sendable {
    let answers: BoundedChannel<SubmissionAnswer> = BoundedChannel(limit: Limits.submissionFlightCount)
    let running: Mutex<Departure.RunningRequest?> = Mutex(nil)
    let opened = Latch<SubmissionIntake>()

    private let loop: StepLoop
    /// Applies backpressure to the submission: its chunks are not read while this is full.
    private let window = Mutex(SubmissionWindow())
    private let answered = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// Nil before the header, and in a dry run.
    var intake: SubmissionIntake? { opened.value }

    init(_ loop: StepLoop) { self.loop = loop }

    /// Returns when there is room for a chunk. Throws when nobody takes answers any more.
    func begin() async throws(CancellationError) -> SubmissionWindow.Flight {
        var answers = answered.stream.makeAsyncIterator()
        repeat {
            let nodeCount = loop.snapshot?.placement.alive.count ?? 0
            if let flight = window.withLock({ $0.begin(at: loop.now, nodeCount: nodeCount) }) { return flight }
        } while await answers.next() != nil
        throw CancellationError()
    }

    func end(_ flight: SubmissionWindow.Flight) {
        window.withLock { $0.end(flight, at: loop.now) }
        answered.continuation.yield()
    }

    /// Nobody takes answers any more.
    func close() {
        answers.close()
        answered.continuation.finish()
    }
}
