// Decides which jobs to admit for a submitted source of which the sink already has jobs
// (docs/guides/sinks.md#resuming-on-a-new-cluster).
//
// Each job goes to its primary together with the sink's record. The primary restores that record if it has lost it, and
// then treats the submission like any repeated one: the job is known, or its source has changed. A resume, a repair, a
// restore and the closing of a sink all use this rule.
//
// Invariant: a file's later parts are admitted before the submitted job, which is its first part. A first part is
// therefore done only when the others are jobs, and if it runs, the parts that the sink has are already known.

package import ClusterModel
internal import Coordination

/// What a core cannot do itself, because it knows no encoding.
package struct SinkFormats: Sendable {
    let key: @Sendable (BatchID, SourceReference, PageRange) -> JobKey
    /// Decodes a stored result, not necessarily with its outputs.
    let decodeSummary: @Sendable (StoredResult) -> JobResult?
    /// Reduces a result to the stub that the ledger keeps after delivery; returns nil to keep it whole.
    let stub: @Sendable (StoredResult) -> StoredResult?
    /// Whether a result has low-confidence pages that a fallback engine should recognise.
    let needsFallback: @Sendable (JobResult) -> Bool

    /// - Parameters:
    ///   - decodeSummary: decodes a result; its outputs are not needed.
    ///   - stub: as `CoordinatorConfiguration.makeStub`.
    ///   - needsFallback: whether a fallback engine should see some of its pages.
    package init(
        key: @escaping @Sendable (BatchID, SourceReference, PageRange) -> JobKey,
        decodeSummary: @escaping @Sendable (StoredResult) -> JobResult?,
        stub: @escaping @Sendable (StoredResult) -> StoredResult?,
        needsFallback: @escaping @Sendable (JobResult) -> Bool
    ) {
        (self.key, self.decodeSummary, self.stub, self.needsFallback) = (key, decodeSummary, stub, needsFallback)
    }
}

/// The submissions that replace one submitted source, given what the sink has of it. Performs no I/O.
package struct Adoption: Sendable {
    /// Further parts of the file: those that the sink has, and those that it lacks of a first part that is done.
    package private(set) var parts: [Submission] = []
    /// The job that was submitted.
    package private(set) var first: Submission
    /// Whether the sink has the end of that job, for the source as it is now.
    package private(set) var isAdopted = false
    /// Adopted jobs with low-confidence pages that no fallback engine has read, with the pages that a second pass names.
    package private(set) var unread: [JobSpecification] = []
    /// What the sink's journal must have before `first` is admitted; nil if the sink knows this version of the source.
    package private(set) var acceptance: Record?

    private let formats: SinkFormats

    /// The newest state that the sink has of one job.
    private struct Known {
        let copy: RecordCopy
        /// The result of `copy`, decoded.
        let summary: JobResult?
        let isJournalled: Bool
        /// Whether the sink has the job's text but not yet its PDF.
        let isPDFPending: Bool
        /// The result that the job had before a rerun which has not ended.
        var earlier: RecordCopy?

        var record: Record { copy.record }
    }

    /// - Parameters:
    ///   - jobs: all that the sink has of the source.
    ///   - earlier: the lines that reruns among them have displaced.
    ///   - createdSeconds: when the batch in the sink was first created.
    package init(
        of entry: Submission, _ jobs: [SinkEntry], earlier: [SinkEntry] = [], createdSeconds: Int64,
        formats: SinkFormats
    ) {
        (first, self.formats) = (entry, formats)
        let submitted = entry.specification
        let known: [Known] = jobs.map { job in
            let line: SinkEntry? = earlier.first { line in
                line.record.specification.pages == job.record.specification.pages && job.record.outcome == .pending
                    && line.stub.map { EarlierResult(line.record, $0).isDisplaced(by: job.record) } == true
            }
            let (copy, summary) = Self.restored(job, for: submitted, createdSeconds, formats)
            return Known(
                copy: copy, summary: summary, isJournalled: job.kind == .journalled,
                isPDFPending: job.kind == .pdfPending,
                earlier: line.map { Self.restored($0, for: submitted, createdSeconds, formats).copy })
        }
        func isCurrent(_ job: Known) -> Bool {
            // A rejected input restarts when it is submitted in a form that can run.
            if job.record.isRejected, entry.rejection == nil, !entry.isRestored { return false }
            if entry.isRestored, job.record.specification.fingerprint == nil { return true }
            let failure: Failure? = entry.isRestored || job.record.outcome == .pending ? nil : job.record.reason
            return !job.record.specification.isOutdated(
                by: submitted.fingerprint, failure: failure, createdSeconds: createdSeconds)
        }
        let head = known.first { $0.record.specification.pages == .all }
        var further = known.filter { $0.record.specification.pages != .all }

        if let head, isCurrent(head) {
            first = submission(submitted, epoch: 0, head, like: entry)
            isAdopted = !head.isJournalled
            let ranges = PageSplit.furtherParts(pageCount: head.summary?.filePageCount ?? 0)
            let byPages = Dictionary(further.map { ($0.record.specification.pages, $0) }) { one, _ in one }
            parts = ranges.map { part($0, of: head.record, byPages[$0], like: entry) }
            let expected = Set(ranges)
            further.removeAll { expected.contains($0.record.specification.pages) }
        } else {
            // Only a restarted job searches for parts beyond the new end of its file.
            let isChanged = head != nil || !further.allSatisfy(isCurrent)
            let epoch = isChanged ? NextEpoch.changedFile(after: head?.record.epoch ?? 0) : 0
            let line: Known? = head.flatMap { $0.isJournalled || $0.isPDFPending ? nil : $0 }
            first = submission(submitted, epoch: epoch, line, like: entry)
            first.corrections = head?.record.corrections ?? .none
            acceptance = Record(
                key: entry.key, specification: submitted, epoch: epoch,
                outcome: entry.rejection == nil ? .pending : .failed,
                lastFailure: entry.rejection.map { AttemptFailure(attempt: 0, failure: $0) })
        }
        for job in further {
            var specification = job.record.specification
            // The first part's run decides what becomes of these. One that has yet to run must not read another version.
            let runs: Bool = job.record.outcome == .pending && (isCurrent(job) || job.earlier != nil)
            if !runs { specification.fingerprint = nil }
            parts.append(submission(specification, epoch: 0, job, like: entry))
        }
        unread = known.filter(isCurrent).compactMap { Self.unread($0.record, $0.summary, formats) }
    }

    /// What stands for a source that nobody has submitted to this cluster, as the sink knows it. Nil if it does not.
    ///
    /// - Parameter origin: gets the node through which the source was submitted, and returns the one that reads it now.
    package static func entry(
        restoring jobs: [SinkEntry], to batch: BatchID, formats: SinkFormats, origin: (NodeID?) -> NodeID?
    ) -> Submission? {
        guard var specification = jobs.first?.record.specification else { return nil }
        (specification.batch, specification.pages) = (batch, .all)
        specification.origin = origin(specification.origin)
        return Submission(
            key: formats.key(batch, specification.source, .all), specification: specification,
            isRestored: true)
    }

    /// Builds the submission for one job of `entry`'s source, with the sink's line or the journal's command for it.
    private func submission(
        _ specification: JobSpecification, epoch: UInt32, _ known: Known?, like entry: Submission
    ) -> Submission {
        var (specification, epoch, sinkEntry, isRestored) = (specification, epoch, known?.copy, entry.isRestored)
        // Like a record of a backup, it has yet to be delivered.
        if known?.isPDFPending == true { isRestored = true }
        let rejection = specification.pages == .all ? entry.rejection : nil
        if let known, known.isJournalled {
            epoch = max(epoch, known.record.epoch)
            if known.record.epoch > 0 { specification.language = known.record.specification.language }
            if let earlier = known.earlier, rejection == nil {
                // The restart then displaces it again, so that the replicas keep it.
                (sinkEntry, isRestored) = (earlier, true)
            } else if known.record.outcome == .pending || known.record.outcome == .failed && rejection != nil {
                sinkEntry = nil
            } else {
                isRestored = true
            }
        }
        var submission = Submission(
            key: formats.key(specification.batch, specification.source, specification.pages),
            specification: specification, fileEpoch: epoch, rejection: rejection, sinkEntry: sinkEntry,
            isRestored: isRestored)
        submission.corrections = known?.record.corrections ?? .none
        return submission
    }

    /// A further part as the run of the first one would submit it.
    private func part(_ pages: PageRange, of head: Record, _ known: Known?, like entry: Submission) -> Submission {
        var specification = entry.specification
        specification.pages = pages
        if NextEpoch.hasRestarted(head.epoch) { specification.language = head.specification.language }
        // The start of the first part's block of epochs: a better result of that part says nothing about the others.
        let epoch = NextEpoch.changedFile(after: head.epoch) - NextEpoch.changedFile(after: 0)
        return submission(specification, epoch: epoch, known, like: entry)
    }

    /// The record of a sink as one of this cluster: under its key, and with the node through which the source is read now.
    private static func restored(
        _ job: SinkEntry, for submitted: JobSpecification, _ created: Int64, _ formats: SinkFormats
    ) -> (copy: RecordCopy, summary: JobResult?) {
        let old = job.record
        let summary: JobResult? = job.stub.flatMap(formats.decodeSummary)
        var specification = submitted
        specification.pages = old.specification.pages
        specification.language = old.specification.language
        if let sender = old.specification.sender { specification.sender = sender }
        specification.fingerprint =
            job.kind == .unversioned
            ? assumedVersion(submitted.fingerprint, created) : old.specification.fingerprint
        var record = Record(
            key: formats.key(submitted.batch, submitted.source, specification.pages),
            specification: specification, epoch: old.epoch, outcome: old.outcome, attempts: old.attempts,
            failures: old.failures, lastFailure: old.lastFailure, resultDigest: old.resultDigest)
        record.corrections = old.corrections
        if job.kind == .unversioned, let stub = job.stub {
            record.end(with: stub, damage: summary?.recordedDamage(firstPage: specification.pages.firstPage))
        }
        if job.kind != .pdfPending, summary?.isWhole == true, let stub = job.stub.flatMap(formats.stub) {
            return (RecordCopy(sequence: 0, record: record, result: stub), formats.decodeSummary(stub))
        }
        return (RecordCopy(sequence: 0, record: record, result: job.stub), summary)
    }

    /// The version of a source that an earlier release recognised: the present one if that is older than the batch, else one
    /// that no file has.
    private static func assumedVersion(_ present: SourceFingerprint?, _ created: Int64) -> SourceFingerprint? {
        guard let present, present.modifiedNanoseconds / 1_000_000_000 > created else { return present }
        return SourceFingerprint(byteCount: 0, modifiedNanoseconds: 0)
    }

    /// The job of a second pass for a result with low-confidence pages that no fallback engine has read.
    package static func unread(_ copy: RecordCopy, formats: SinkFormats) -> JobSpecification? {
        unread(copy.record, copy.result.flatMap(formats.decodeSummary), formats)
    }

    private static func unread(_ record: Record, _ result: JobResult?, _ formats: SinkFormats) -> JobSpecification? {
        guard let result, formats.needsFallback(result), result.pages.allSatisfy({ $0.notes.readings.isEmpty })
        else { return nil }
        var specification = record.specification
        if specification.pages == .all {
            specification.pages = PageSplit.firstPart(pageCount: result.filePageCount ?? 0)
        }
        return specification
    }
}
