// From the entries of a submission to jobs. Commands, watches, listings and repairs all come this way.

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import ImageSources
import Membership
import NodeEngine
import NodeSupport
import enum Submission.SkipReason
import SwiftProtobuf
import Wire

/// Admits jobs through this node.
package struct Admissions: ClusterUser {
    package let sinks: BatchSinks
    let foreignLanguages = PeerLanguageCache()
    let silentBuckets = SilentBuckets()

    var questions: ClusterQuestions { sinks.questions }

    /// Stores a record. Returns when the live nodes have it and, if it begins a submission, when the batch's sink is open.
    func announce(_ record: SubmissionRecord, in batch: BatchID) async throws {
        try await changes.announce([record] + watches(finishedBy: record, in: batch), in: batch)
        if record.state == .open, record.kind != .repair { try await sinks.openSink(of: batch) }
    }

    /// Admits a chunk of a submission; answered after its commit.
    /// - Parameter submission: the id with which rejected inputs are labelled.
    func admit(
        _ entries: [Ocr_V1_SubmitEntry], to batch: Batch, _ header: Ocr_V1_SubmitHeader, submission: UInt64
    ) async throws -> Ocr_V1_SubmitProgress {
        try await begin(entries, to: batch, header, submission: submission).settled().progress
    }

    /// Hands a chunk to the step loop, in the order of the calls. An entry that cannot be processed becomes a failed job.
    /// - Parameter compared: the clashes of the entries, if these are known.
    func begin(
        _ sent: [Ocr_V1_SubmitEntry], to batch: Batch, _ header: Ocr_V1_SubmitHeader, submission: UInt64,
        holdsDrain: Bool = false, compared: [SourceReference: PathClash]? = nil
    ) async throws -> SubmissionAnswer {
        guard sent.count <= Limits.submissionChunkCount else {
            throw OperationError.badUsage("a chunk has at most \(Limits.submissionChunkCount) entries")
        }
        let (found, unchecked) = try await versioned(sent, in: batch, header, isRepair: submission == BatchRepair.id)
        let entries: [Ocr_V1_SubmitEntry] = found + unchecked.map { Ocr_V1_SubmitEntry($0.name, $0.failure) }
        var progress = Ocr_V1_SubmitProgress()
        progress.rejected = unchecked.map { Ocr_V1_SubmitRejection($0.name, $0.failure.detail) }
        var submissions: [Submission] = []
        submissions.reserveCapacity(entries.count)
        var rejections: [Submission] = []
        var readings: [String: (specification: String, complaint: String?)] = [:]
        // Not asked of self for each entry, which would copy all of it.
        let origin: NodeID = header.isFromRemoteCaller ? .remoteCaller : facts.id
        let sender: String? = header.isFromRemoteCaller ? Sender.stated(header.sender) : nil
        let outputs: Set<[UInt8]> = try await sinkOutputs(among: entries, for: batch, header)
        // The journal of a sink gets a new version before the primary does, and a primary of 0.4.0 ignores senders.
        let isComparedNow: Bool = batch.sink != nil || header.dryRun || header.isFromRemoteCaller
        let clashes: [SourceReference: PathClash] =
            compared == nil && isComparedNow ? try await self.clashes(of: entries, in: batch, header) : compared ?? [:]
        let takesCompanions: Bool = await takesCompanions(of: entries, in: batch, note: &progress.note)
        for entry in entries {
            let given = SourceReference(bytes: Array(entry.source))
            if outputs.contains(given.bytes) {
                progress.rejected.append(Ocr_V1_SubmitRejection(given, SkipReason.sinkOutput))
                continue
            }
            var source: SourceReference = given.withoutSecrets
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
                let code = Failure.Code(name: entry.failure.code)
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
            if case .otherFile(let other) = clashes[source] {
                // The failure needs a job of its own, or `wait` would not see it.
                let machine: String = header.isFromRemoteCaller ? "client \(sender ?? "unknown")" : facts.name
                source = SourceReference(bytes: source.bytes + " (on \(machine))".utf8)
                let failure = Failure(
                    .sourceChanged,
                    "the batch has another file with this path, \(other); "
                        + "submit this one under another name or to another batch, and cancel this job")
                // Clients may share the ID of a submission, so the run of another must not withdraw this.
                reject(sender.map { RejectedInput.failure(failure, of: InventoryHash.of(Array($0.utf8))) } ?? failure)
                continue
            }
            if readings[written] == nil {
                let wanted: String = LanguageWords.isUndetermined(written) ? batch.language : written
                let (specification, complaint) = try await read(entryLanguage: wanted, in: batch, header)
                readings[written] = (specification, complaint.map { "\($0.message); \($0.hint)" })
            }
            let language = readings[written]?.specification ?? written
            if let complaint = readings[written]?.complaint {
                reject(Failure(.languageUnavailable, complaint))
                continue
            }
            var job = JobSpecification(
                batch: batch.id, source: source, language: language, priority: priority, fingerprint: entry.fingerprint,
                origin: origin, signedURL: source == given ? nil : SignedURL(given))
            if source.isPath { job.sender = sender }
            if takesCompanions, case let sent = Array(entry.companion), sent.count <= Limits.companionByteCount {
                let companion: Companion? = Companion(stored: sent).flatMap {
                    let isAllowed: Bool =
                        !header.isFromRemoteCaller || !$0.source.isPath || $0.fingerprint?.isUpload == true
                    return isAllowed && $0.source == $0.source.withoutSecrets ? $0 : nil
                }
                job.companion = Array(Companion.stored(companion, terms: Companion.terms(in: sent)).prefix(sent.count))
            }
            submissions.append(Submission(job))
        }
        if !header.dryRun { try await renewParts(of: submissions) }
        if !header.dryRun, batch.sink != nil { try await sinks.openSink(of: batch.id) }
        let adopted = try await sinks.adopt(submissions, of: batch, isDryRun: header.dryRun)
        submissions = adopted.entries
        for index in submissions.indices {
            let job: JobSpecification = submissions[index].specification
            submissions[index].keepsOtherOrigin =
                job.source.isPath && job.fingerprint != nil && job.fingerprint?.tag == nil && clashes[job.source] == nil
        }
        // A source that is gone now may have been recognised before.
        rejections = try await sinks.adopt(rejections, of: batch, isDryRun: header.dryRun).entries
        let versions: [Submission] = try await rejectedVersions(among: rejections, of: entries)
        rejections += try await sinks.adopt(versions, of: batch, isDryRun: header.dryRun).entries
        progress.sunkCount = UInt64(adopted.deliveredCount)
        var answer = SubmissionAnswer(told: progress, entryCount: sent.count, rejectedKeys: rejections.map(\.key))
        for index in rejections.indices { rejections[index].holdsDrain = holdsDrain }
        // Apart from the others, whose counts the client is told.
        if !header.dryRun, !rejections.isEmpty { answer.rejectionReply = loop.enqueue { .submit($0, rejections) } }
        if header.dryRun {
            var admission = try await preview(submissions, createdSeconds: batch.createdSeconds)
            admission.copies = 0
            answer.told.note(admission)
        } else if submissions.isEmpty {
            answer.told.note(Admission())
        } else {
            answer.applyLateOrders = try await obeyOrders(
                &submissions, of: submission, in: batch, resumed: adopted.knownKeys)
            for index in submissions.indices { submissions[index].holdsDrain = holdsDrain }
            answer.reply = loop.enqueue { .submit($0, submissions) }
            guard submissions.contains(where: \.keepsOtherOrigin) else { return answer }
            // Every chunk in flight keeps its entries, which take several times the memory when decoded.
            let kept: [UInt8] = try Ocr_V1_SubmitChunk.with { $0.entries = entries }.serializedBytes()
            answer.resubmitClashes = { [self] in
                let entries: [Ocr_V1_SubmitEntry] = try Ocr_V1_SubmitChunk(serializedBytes: kept).entries
                let found = try await self.clashes(of: entries, in: batch, header).filter { clashes[$0.key] == nil }
                let clashing = entries.filter { found[SourceReference(bytes: Array($0.source))] != nil }
                return try await begin(
                    clashing, to: batch, header, submission: submission, holdsDrain: holdsDrain, compared: found)
            }
        }
        return answer
    }

    /// Whether the jobs of a chunk get the existing OCR that its entries name.
    ///
    /// - Parameter note: is told why not.
    private func takesCompanions(of entries: [Ocr_V1_SubmitEntry], in batch: Batch, note: inout String) async -> Bool {
        guard entries.contains(where: { !$0.companion.isEmpty }) else { return false }
        var (reason, isTaken): (String?, Bool) = (nil, false)
        if let other = await questions.otherNodes().first(where: { $0.member.facts.version != NodeFacts.version }) {
            // Its replicas would lack the field, and never agree with the others.
            reason =
                "while node \(other.member.facts.name) runs another version; finish the upgrade, and use a new batch"
        } else {
            // A second pass may read it.
            isTaken = true
            if !batch.profile.readsExistingOCR { reason = "at --quality plain, unless --existing-text is keep" }
        }
        let hasOCR: Bool = entries.contains { Companion(stored: Array($0.companion)) != nil }
        if let reason, hasOCR, batch.profile.existingText != .ignore {
            note = "the existing OCR of these images is not read \(reason)"
        }
        return isTaken
    }

    /// What an admission would count, from the ledgers as they are.
    /// - Parameter createdSeconds: as in `JobSpecification.isOutdated`.
    func preview(_ submissions: [Submission], createdSeconds: Int64 = .max) async throws -> Admission {
        let (found, missing) = try await questions.details(of: submissions.map(\.key))
        var admission = Admission()
        for submission in submissions {
            let detail = found[submission.key]
            guard detail != nil || submission.sinkEntry != nil else {
                if missing.contains(facts.layout.shard(of: submission.key)) {
                    admission.unanswered += 1
                } else {
                    admission.new += 1
                }
                continue
            }
            // An admission would first adopt a later state from the sink.
            let later = submission.sinkEntry.flatMap { $0.record.epoch > detail?.line.epoch ?? 0 ? $0.record : nil }
            let before: JobSpecification? =
                later?.specification ?? detail.map { JobSpecification($0, batch: submission.specification.batch) }
                ?? submission.sinkEntry?.record.specification
            let failure: Failure? = detail?.line.part.outcome == .pending ? nil : detail?.line.part.failure
            let after: SourceFingerprint? = submission.specification.fingerprint
            if before?.isOutdated(by: after, failure: failure, createdSeconds: createdSeconds) == true {
                admission.changed += 1
            } else {
                admission.known += 1
                if let detail, detail.line.language != submission.specification.language {
                    admission.otherLanguage += 1
                }
            }
        }
        return admission
    }
}

/// What a client will be told of a part of its submission.
struct SubmissionAnswer: Sendable {
    var told: Ocr_V1_SubmitProgress
    var entryCount: Int = 0
    var rejectedKeys: [JobKey] = []
    /// Come after the commit; nil where nothing is committed.
    var reply: StepLoop.Reply?
    var rejectionReply: StepLoop.Reply?
    var flight: SubmissionWindow.Flight?
    /// Applies the job commands that arrived while the chunk was in flight.
    var applyLateOrders: (@Sendable () async throws -> Void)?
    /// Submits the entries again that their primaries have kept for another origin.
    var resubmitClashes: (@Sendable () async throws -> SubmissionAnswer)?

    /// Waits for the commits. Returns what the client is told, and the keys of all rejected inputs.
    func settled() async throws -> (progress: Ocr_V1_SubmitProgress, rejectedKeys: [JobKey]) {
        var (progress, rejectedKeys) = (told, rejectedKeys)
        if let reply {
            let admission: Admission = try await ClusterChanges.admission(reply)
            progress.note(admission)
            try await applyLateOrders?()
            if admission.otherOrigin > 0, let second = try await resubmitClashes?() {
                let (more, keys) = try await second.settled()
                progress.knownCount += more.knownCount
                progress.knownCount -= UInt64(admission.otherOrigin)
                progress.changedCount += more.changedCount
                progress.rejected += more.rejected
                progress.unanswered += more.unanswered + UInt64(max(0, admission.otherOrigin - second.entryCount))
                rejectedKeys += keys
            }
        }
        if let rejectionReply {
            progress.unanswered += UInt64(try await ClusterChanges.admission(rejectionReply).unanswered)
        }
        return (progress, rejectedKeys)
    }

}

extension Ocr_V1_SubmitEntry {
    /// Nil if the client does not know the version of the source.
    var fingerprint: SourceFingerprint? {
        get {
            guard hasByteCount, hasModifiedNanoseconds else { return nil }
            return SourceFingerprint(
                byteCount: byteCount, modifiedNanoseconds: modifiedNanoseconds, tag: hasTag ? Array(tag) : nil)
        }
        set {
            guard let newValue else { return }
            (byteCount, modifiedNanoseconds) = (newValue.byteCount, newValue.modifiedNanoseconds)
            if let bytes = newValue.tag { tag = Data(bytes) }
        }
    }
}

extension Ocr_V1_SubmitProgress {
    fileprivate mutating func note(_ admission: Admission) {
        newCount = UInt64(admission.new)
        knownCount += UInt64(admission.known)
        changedCount = UInt64(admission.changed)
        otherLanguageCount = UInt64(admission.otherLanguage)
        unanswered = UInt64(admission.unanswered)
        copies = UInt32(admission.copies)
        wantedCopies = UInt32(admission.wantedCopies)
    }
}
