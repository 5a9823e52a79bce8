// Admission: a header, then chunks, each answered after its commit.

internal import ClusterModel
internal import Coordination
internal import Ledger
import Foundation
package import GRPCCore
import Synchronization
package import Wire

extension AdminService {
    package func submit(
        request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>,
        response: GRPCCore.RPCWriter<Ocr_V1_SubmitProgress>, context: GRPCCore.ServerContext
    ) async throws {
        // Chunks are read while earlier ones wait for their commit: one commit then holds several of them.
        let answers = Conduit<SubmissionAnswer>(limit: Limits.submissionFlightCount)
        let pace = SubmissionPace(loop)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer {
                    answers.close()
                    pace.close()
                }
                while let answer = try await answers.next() {
                    let progress = try await answer.progress()
                    if let flight = answer.flight { pace.end(flight) }
                    try await response.write(progress)
                }
            }
            group.addTask {
                do {
                    try await take(request, answers, pace)
                    answers.finish(.success(()))
                } catch {
                    // Who waits for an answer hears of it after those before it.
                    answers.finish(.failure(error))
                }
            }
            try await group.waitForAll()
        }
    }

    private func take(
        _ request: GRPCCore.RPCAsyncSequence<Ocr_V1_SubmitMessage, any Swift.Error>,
        _ answers: Conduit<SubmissionAnswer>, _ pace: SubmissionPace
    ) async throws {
        var opened: (batch: Batch, header: Ocr_V1_SubmitHeader)?
        var chunkNumber: UInt64 = 0
        for try await message in request {
            switch message.kind {
            case .header(let header):
                guard opened == nil else { throw AdminError.badUsage("a submission has one header") }
                let batch = try await open(header)
                opened = (batch, header)
                var progress = Ocr_V1_SubmitProgress()
                progress.batch = batch.id.name
                progress.copies = 1
                progress.wantedCopies = 1
                try await answers.send(SubmissionAnswer(told: progress))
            case .chunk(let chunk):
                guard let (batch, header) = opened else {
                    throw AdminError.badUsage("a submission begins with a header")
                }
                chunkNumber += 1
                let flight = try await pace.begin()
                if !header.dryRun { try await requireSameProfile(batch) }
                var answer = try await begin(chunk, to: batch, header)
                answer.flight = flight
                answer.told.chunk = chunkNumber
                answer.told.batch = batch.id.name
                try await answers.send(answer)
            case nil:
                throw AdminError.badUsage("an empty submission message")
            }
        }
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

    private func profileDiffers(_ name: String) -> AdminError {
        AdminError.refused(
            "profile-differs", "the batch \(name) already exists with different options (--psm, --dpi, --outputs, …)",
            hint: "submit with the same options, or to another --batch")
    }

    /// Checks what can be checked before anything is changed, and finds or makes the batch.
    func open(_ header: Ocr_V1_SubmitHeader) async throws -> Batch {
        let naming = try await naming(header)
        let existing = naming.existing
        let profile = try header.profile.applied(to: existing?.profile ?? facts.defaultProfile)
        if let complaint = own.languages.complaint(about: profile) {
            throw AdminError.refused("model-not-installed", complaint.message, hint: complaint.hint)
        }
        let wanted = header.language.isEmpty ? existing?.language ?? facts.defaultLanguage : header.language
        var language = wanted
        for text in [wanted] + header.ruleLanguages {
            let reading = try await read(language: text, models: profile.models)
            if let complaint = reading.complaint {
                throw AdminError.refused("language-not-installed", complaint.message, hint: complaint.hint)
            }
            if text == wanted { language = reading.specification }
        }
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
            if let complaint = BatchName.complaint(about: name) { throw AdminError.refused("batch-name", complaint) }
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
        case .batch(.invalidName(let complaint)): throw AdminError.refused("batch-name", complaint)
        default: throw AdminError(code: "internal", message: "the node did not confirm the batch")
        }
    }

    /// Admits a chunk of a submission; answered after its commit.
    func admit(
        _ chunk: Ocr_V1_SubmitChunk, to batch: Batch, _ header: Ocr_V1_SubmitHeader
    ) async throws -> Ocr_V1_SubmitProgress {
        try await begin(chunk, to: batch, header).progress()
    }

    /// Hands a chunk to the step loop, in the order of the calls.
    private func begin(
        _ chunk: Ocr_V1_SubmitChunk, to batch: Batch, _ header: Ocr_V1_SubmitHeader
    ) async throws -> SubmissionAnswer {
        guard chunk.entries.count <= Limits.submissionChunkCount else {
            throw AdminError.badUsage("a chunk has at most \(Limits.submissionChunkCount) entries")
        }
        var progress = Ocr_V1_SubmitProgress()
        var submissions: [Submission] = []
        submissions.reserveCapacity(chunk.entries.count)
        var readings: [String: (specification: String, complaint: String?)] = [:]
        // Not asked of self for each entry, which would copy all of it.
        let origin = facts.id
        for entry in chunk.entries {
            let source = SourceReference(bytes: Array(entry.source))
            func reject(_ reason: String) {
                var rejection = Ocr_V1_SubmitRejection()
                rejection.source = entry.source
                rejection.reason = reason
                progress.rejected.append(rejection)
            }
            guard source.isPath || source.remoteScheme != nil, source.bytes.count <= Limits.sourceByteCount,
                !source.bytes.contains(0)
            else {
                reject(
                    "not an absolute path or an s3://, http:// or https:// URL of at most "
                        + "\(Limits.sourceByteCount) bytes")
                continue
            }
            let written = entry.hasLanguage && !entry.language.isEmpty ? entry.language : batch.language
            if readings[written] == nil {
                let (specification, complaint) = try await read(language: written, models: batch.profile.models)
                readings[written] = (specification, complaint.map { "\($0.message); \($0.hint)" })
            }
            let language = readings[written]?.specification ?? written
            if let complaint = readings[written]?.complaint {
                reject(complaint)
                continue
            }
            let priority = entry.hasPriority ? Int(entry.priority) : Int(header.priority)
            guard Limits.priorityRange.contains(priority) else {
                reject("priority \(priority) is outside the range \(Limits.priorityRange)")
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
                        fingerprint: fingerprint, origin: origin)))
        }
        if !header.dryRun, batch.sink != nil { try await openSink(of: batch.id) }
        let adopted = try await adopt(submissions, of: batch, isDryRun: header.dryRun)
        submissions = adopted.entries
        progress.sunkCount = UInt64(adopted.sunkCount)
        var answer = SubmissionAnswer(told: progress)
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
            throw AdminError(code: "internal", message: "the node did not confirm the submission")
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
            let isAlone = loop.snapshot?.placement.alive.count == 1
            if let flight = window.withLock({ $0.begin(at: loop.now, isAlone: isAlone) }) { return flight }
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
    /// Comes after the commit; nil where nothing is committed.
    var reply: StepLoop.Reply?
    var flight: SubmissionWindow.Flight?

    func progress() async throws -> Ocr_V1_SubmitProgress {
        guard let reply else { return told }
        guard case .submitted(let admission) = try await AdminService.answer(of: reply) else {
            throw AdminError(code: "internal", message: "the node did not confirm the submission")
        }
        if let refusal = admission.refusal { throw AdminError(code: "batch-removed", message: refusal) }
        var progress = told
        progress.note(admission)
        return progress
    }
}

extension Ocr_V1_SubmitProgress {
    fileprivate mutating func note(_ admission: Admission) {
        newCount = UInt64(admission.new)
        knownCount = UInt64(admission.known)
        changedCount = UInt64(admission.changed)
        unanswered = UInt64(admission.unanswered)
        copies = UInt32(admission.copies)
        wantedCopies = UInt32(admission.wantedCopies)
    }
}

extension Ocr_V1_JobDetail {
    /// The file as it was submitted, where that is known.
    var fingerprint: SourceFingerprint? {
        guard hasByteCount, hasModifiedNanoseconds else { return nil }
        return SourceFingerprint(
            byteCount: byteCount, modifiedNanoseconds: modifiedNanoseconds, tag: hasTag ? Array(tag) : nil)
    }
}
