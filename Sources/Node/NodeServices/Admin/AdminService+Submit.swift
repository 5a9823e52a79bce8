// Admission: a header, then chunks, each answered after its commit.

import ClusterModel
import Coordination
import Ledger
import FoundationEssentials
import GRPCCore
import ImageSources
import NodeEngine
import NodeSupport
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
            try await exchange(request, response, call)
            guard let intake = call.intake else { return }
            if let problem = try await intake.end(isComplete: call.isComplete) {
                var progress = Ocr_V1_SubmitProgress()
                progress.unfinished = problem
                try await response.write(progress)
            }
            if call.isComplete, let listing = await intake.listing { try await follow(listing, response) }
        } catch {
            // In a task of its own: this one may be cancelled.
            if let intake = call.intake { await Task { await intake.interrupt() }.value }
            throw error
        }
    }

    /// Takes the client's messages and answers each. Returns when all are answered.
    private func exchange(
        _ request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>,
        _ response: GRPCCore.RPCWriter<Ocr_V1_SubmitProgress>, _ call: SubmitCall
    ) async throws {
        // Chunks are read while earlier ones wait for their commit: one commit then holds several of them.
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer {
                    call.answers.close()
                    call.pace.close()
                }
                while let answer = try await call.answers.next() {
                    let progress = try await answer.progress()
                    if let flight = answer.flight { call.pace.end(flight) }
                    await call.intake?.note(
                        accepted: answer.entryCount - Int(clamping: progress.unanswered), rejected: answer.rejectedKeys)
                    try await response.write(progress)
                }
            }
            group.addTask {
                do {
                    try await take(request, call)
                    call.answers.finish(.success(()))
                } catch {
                    // Who waits for an answer hears of it after those before it.
                    call.answers.finish(.failure(error))
                }
            }
            try await group.waitForAll()
        }
    }

    private func take(
        _ request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>, _ call: SubmitCall
    ) async throws {
        var opened: (batch: Batch, header: Ocr_V1_SubmitHeader)?
        var chunkNumber: UInt64 = 0
        var messages = request.makeAsyncIterator()
        while let message = try await messages.next() {
            if case .batch(let header) = message.restore.kind, opened == nil {
                return try await restore(
                    header, next: { try await messages.next()?.restore },
                    answer: { try await call.answers.send(SubmissionAnswer(told: $0)) })
            }
            guard !call.isComplete else { throw OperationError.badUsage("a submission continues after its end") }
            switch message.kind {
            case .header(let header):
                guard opened == nil else { throw OperationError.badUsage("a submission has one header") }
                if !header.recipe.hasManifest, !header.recipe.isList {
                    try await requireAccess(to: header.recipe.sources)
                }
                let batch = try await open(header)
                opened = (batch, header)
                var progress = Ocr_V1_SubmitProgress()
                progress.batch = batch.id.name
                progress.copies = 1
                progress.wantedCopies = 1
                progress.recordsSubmissions = true
                if !header.dryRun {
                    let intake = SubmissionIntake(self, batch: batch)
                    call.intake = intake
                    try await intake.open(header)
                    progress.listsPrefixes = await intake.listing != nil
                }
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
                let flight = try await call.pace.begin()
                if !header.dryRun { try await requireSameProfile(batch) }
                let submission = try await call.intake?.receive(chunk) ?? 0
                var answer = try await begin(chunk.entries, to: batch, header, submission: submission)
                answer.flight = flight
                answer.told.chunk = chunkNumber
                answer.told.batch = batch.id.name
                try await call.answers.send(answer)
            case .end:
                call.isComplete = true
            case nil:
                throw OperationError.badUsage("an empty submission message")
            }
        }
        // A client before 0.2 ends by closing its stream in order; one that is killed breaks the stream.
        if opened?.header.hasRecipe == false, !Task.isCancelled { call.isComplete = true }
    }

    private func requireAccess(to sources: [Data]) async throws {
        let sample = sources.prefix(SourceAccess.sampleCount).map { SourceReference(bytes: Array($0)) }
        let directory = facts.dataDirectory
        // A queue of its own: a file server that hangs must hold up only this submission.
        try await BlockingQueue("source-access").run { try SourceAccess.require(sample, dataDirectory: directory) }
    }

    /// Another node may have made a batch of that name at the same time: one of the two stays.
    private func requireSameProfile(_ opened: Batch) async throws {
        let reader = own.reader
        let batches = try await own.reads.run { try reader.batches() }
        guard let now = batches.first(where: { $0.id == opened.id }) else { return }
        if now.sink != opened.sink { throw sinkDiffers(now) }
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
        let profile = try header.profile.applied(to: existing?.profile ?? facts.defaultProfile)
        try await requireModels(for: profile)
        try requireVariables(of: profile)
        let wanted = header.language.isEmpty ? existing?.language ?? facts.defaultLanguage : header.language
        var language = wanted
        for text in [wanted] + header.ruleLanguages {
            let reading = try await read(language: text, models: profile.models)
            if let complaint = reading.complaint {
                throw OperationError.refused("language-not-installed", complaint.message, hint: complaint.hint)
            }
            if text == wanted { language = reading.specification }
        }
        try await requireReleases(for: profile, language: language, isFromRemoteCaller: header.isFromRemoteCaller)
        let name = naming.name
        // Of a batch that is there its node may be away now.
        if let reader = profile.reader, existing?.profile.reader != reader {
            try await require(reader: reader, language: language)
            try await requireReaderPass(of: name, reader: reader)
        }
        let draft = BatchDraft(
            name: name, profile: profile, language: language, createdSeconds: Int64(Date().timeIntervalSince1970),
            sink: try sink(header, existing))
        if header.dryRun {
            if let complaint = BatchName.complaint(about: name) {
                throw OperationError.refused("batch-name", complaint)
            }
            try await beginSink(draft, existing: existing, isDryRun: true)
            return existing
                ?? Batch(
                    id: BatchID(name: name), profile: profile, language: language, version: 0, writer: facts.id,
                    createdSeconds: draft.createdSeconds, sink: draft.sink)
        }
        try await beginSink(draft, existing: existing)
        switch try await reply({ .openBatch($0, draft) }) {
        case .batch(.opened(var batch, _)):
            // Entries that name no language get that of this submission.
            batch.language = language
            return batch
        case .batch(.profileDiffers): throw profileDiffers(name)
        case .batch(.invalidName(let complaint)): throw OperationError.refused("batch-name", complaint)
        default: throw OperationError("the node did not confirm the batch", code: "internal")
        }
    }

    /// Admits a chunk of a submission; answered after its commit.
    /// - Parameter submission: the id with which rejected inputs are labelled.
    func admit(
        _ entries: [Ocr_V1_SubmitEntry], to batch: Batch, _ header: Ocr_V1_SubmitHeader, submission: UInt64
    ) async throws -> Ocr_V1_SubmitProgress {
        try await begin(entries, to: batch, header, submission: submission).progress()
    }

    /// Hands a chunk to the step loop, in the order of the calls. An entry that cannot be processed becomes a failed job.
    private func begin(
        _ entries: [Ocr_V1_SubmitEntry], to batch: Batch, _ header: Ocr_V1_SubmitHeader, submission: UInt64
    ) async throws -> SubmissionAnswer {
        guard entries.count <= Limits.submissionChunkCount else {
            throw OperationError.badUsage("a chunk has at most \(Limits.submissionChunkCount) entries")
        }
        var progress = Ocr_V1_SubmitProgress()
        var submissions: [Submission] = []
        submissions.reserveCapacity(entries.count)
        var rejections: [Submission] = []
        var readings: [String: (specification: String, complaint: String?)] = [:]
        // Not asked of self for each entry, which would copy all of it.
        let origin: NodeID = header.isFromRemoteCaller ? .remoteCaller : facts.id
        var olderNode: String??
        let ownOutput: [UInt8]? =
            batch.profile.outputs.contains(.pdfLayer)
            ? batch.sink.map { Array("\($0)/\(batch.id.name)/pdf/".utf8) } : nil
        for entry in entries {
            let given = SourceReference(bytes: Array(entry.source))
            // The batch's own PDF of a file that it has already. As a job, it would get a PDF in turn, without end.
            if let ownOutput, given.bytes.starts(with: ownOutput) {
                progress.knownCount += 1
                continue
            }
            var source: SourceReference = given.withoutSecrets
            if source != given || given.remoteScheme == .gs, olderNode == nil {
                olderNode = .some(await firstReleaseMember())
            }
            // Release 0.1 fetches a job from its name.
            if case .some(.some) = olderNode { source = given }
            let written = entry.hasLanguage && !entry.language.isEmpty ? entry.language : batch.language
            let priority = min(
                max(Int(entry.hasPriority ? entry.priority : header.priority), Limits.priorityRange.lowerBound),
                Limits.priorityRange.upperBound)
            func reject(_ failure: Failure) {
                let name = RejectedInput.source(for: source)
                // A repair brings the label of the submission that it repeats.
                let isLabelled = RejectedInput.label(in: failure.detail) != nil
                rejections.append(
                    Submission(
                        key: JobKeys.key(batch: batch.id, source: name, pages: .all),
                        specification: JobSpecification(
                            batch: batch.id, source: name,
                            language: LanguageSpecification.names(in: written) == nil ? batch.language : written,
                            priority: priority, origin: origin),
                        rejection: isLabelled ? failure : RejectedInput.failure(failure, of: submission)))
                if !entry.hasFailure { progress.rejected.append(Ocr_V1_SubmitRejection(source, failure.detail)) }
            }
            guard !entry.hasFailure else {
                let code = Failure.Code.allCases.first { $0.name == entry.failure.code }
                reject(Failure(code ?? .sourceUnreadable, entry.failure.detail))
                continue
            }
            guard source.isPath || source.remoteScheme != nil, given.bytes.count <= Limits.sourceByteCount,
                !given.bytes.contains(0)
            else {
                reject(
                    Failure(
                        .sourceMissing,
                        "not an absolute path or an s3://, gs://, http:// or https:// URL of at most "
                            + "\(Limits.sourceByteCount) bytes"))
                continue
            }
            if source.remoteScheme == .gs, case .some(let name?) = olderNode {
                reject(Failure(.sourceUnreadable, "node \(name) runs release 0.1, which cannot read gs://"))
                continue
            }
            if readings[written] == nil {
                let wanted: String = LanguageWords.isUndetermined(written) ? batch.language : written
                let (specification, complaint) = try await read(language: wanted, models: batch.profile.models)
                readings[written] = (specification, complaint.map { "\($0.message); \($0.hint)" })
            }
            let language = readings[written]?.specification ?? written
            if let complaint = readings[written]?.complaint {
                reject(Failure(.languageUnavailable, complaint))
                continue
            }
            let fingerprint =
                entry.hasByteCount && entry.hasModifiedNanoseconds
                ? SourceFingerprint(
                    byteCount: entry.byteCount, modifiedNanoseconds: entry.modifiedNanoseconds,
                    tag: entry.hasTag ? Array(entry.tag) : nil) : nil
            submissions.append(
                Submission(
                    key: JobKeys.key(batch: batch.id, source: source, pages: .all),
                    specification: JobSpecification(
                        batch: batch.id, source: source, language: language, priority: priority,
                        fingerprint: fingerprint, origin: origin, signedURL: source == given ? nil : SignedURL(given))))
        }
        if !header.dryRun { try await renewParts(of: submissions) }
        if !header.dryRun, batch.sink != nil { try await openSink(of: batch.id) }
        let adopted = try await adopt(submissions, of: batch, isDryRun: header.dryRun)
        submissions = adopted.entries
        // A source that is gone now may have been recognised before.
        rejections = try await adopt(rejections, of: batch, isDryRun: header.dryRun).entries
        progress.sunkCount = UInt64(adopted.sunkCount)
        var answer = SubmissionAnswer(told: progress, entryCount: entries.count, rejectedKeys: rejections.map(\.key))
        if !header.dryRun, batch.sink != nil, header.recipe.live {
            answer.afterCommit = { try await reopenSink(of: batch.id, afterChunkOf: submission) }
        }
        // Apart from the others, whose counts the client is told.
        if !header.dryRun, !rejections.isEmpty { answer.rejectionReply = loop.order { .submit($0, rejections) } }
        if header.dryRun {
            var admission = try await preview(submissions)
            admission.copies = 0
            answer.told.note(admission)
        } else if submissions.isEmpty {
            answer.told.note(Admission())
        } else {
            answer.reply = loop.order { .submit($0, submissions) }
        }
        return answer
    }

    func admission(of submissions: [Submission]) async throws -> Admission {
        guard !submissions.isEmpty else { return Admission() }
        guard case .submitted(let admission) = try await reply({ .submit($0, submissions) }) else {
            throw OperationError("the node did not confirm the submission", code: "internal")
        }
        return admission
    }

    /// What an admission would count, from the ledgers as they are.
    func preview(_ submissions: [Submission]) async throws -> Admission {
        let (found, missing) = try await questions.details(of: submissions.map(\.key))
        var admission = Admission()
        for submission in submissions {
            let detail = found[submission.key]
            guard detail != nil || submission.sunk != nil else {
                if missing.contains(facts.layout.shard(of: submission.key)) {
                    admission.unanswered += 1
                } else {
                    admission.new += 1
                }
                continue
            }
            let before = detail?.fingerprint ?? submission.sunk?.record.specification.fingerprint
            let after = submission.specification.fingerprint
            if let before, let after, after.isOther(than: before) {
                admission.changed += 1
            } else {
                admission.known += 1
            }
        }
        return admission
    }
}

/// What the tasks of one Submit call share.
private final class SubmitCall: Sendable {
    let answers: Conduit<SubmissionAnswer> = Conduit(limit: Limits.submissionFlightCount)
    let pace: SubmissionPace
    private let state: Mutex<(intake: SubmissionIntake?, isComplete: Bool)> = Mutex((nil, false))

    init(_ loop: StepLoop) { pace = SubmissionPace(loop) }

    /// Nil before the header, and in a dry run.
    var intake: SubmissionIntake? {
        get { state.withLock { $0.intake } }
        set { state.withLock { $0.intake = newValue } }
    }

    /// Whether the client has sent everything.
    var isComplete: Bool {
        get { state.withLock { $0.isComplete } }
        set { state.withLock { $0.isComplete = newValue } }
    }
}

/// Holds the reader of one submission back while its window is full.
private final class SubmissionPace: Sendable {
    private let loop: StepLoop
    private let window = Mutex(SubmissionWindow())
    private let answered = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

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

    func close() { answered.continuation.finish() }
}

/// What a client will be told of a part of its submission.
private struct SubmissionAnswer: Sendable {
    var told: Ocr_V1_SubmitProgress
    var entryCount: Int = 0
    var rejectedKeys: [JobKey] = []
    /// Come after the commit; nil where nothing is committed.
    var reply: StepLoop.Reply?
    var rejectionReply: StepLoop.Reply?
    var flight: SubmissionWindow.Flight?
    /// Must succeed before the client is told.
    var afterCommit: (@Sendable () async throws -> Void)?

    func progress() async throws -> Ocr_V1_SubmitProgress {
        var progress = told
        if let reply { progress.note(try await Self.admission(reply)) }
        if let rejectionReply { progress.unanswered += UInt64(try await Self.admission(rejectionReply).unanswered) }
        try await afterCommit?()
        return progress
    }

    private static func admission(_ reply: StepLoop.Reply) async throws -> Admission {
        guard case .submitted(let admission) = try await AdminService.answer(of: reply) else {
            throw OperationError("the node did not confirm the submission", code: "internal")
        }
        if let refusal = admission.refusal { throw OperationError(refusal, code: "batch-removed") }
        return admission
    }
}

extension Ocr_V1_SubmitProgress {
    fileprivate mutating func note(_ admission: Admission) {
        newCount = UInt64(admission.new)
        knownCount += UInt64(admission.known)
        changedCount = UInt64(admission.changed)
        unanswered = UInt64(admission.unanswered)
        copies = UInt32(admission.copies)
        wantedCopies = UInt32(admission.wantedCopies)
    }
}
