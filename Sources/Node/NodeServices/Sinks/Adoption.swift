// What is admitted for one submitted source of which the sink has jobs (docs/guides/sinks.md#resuming-on-a-new-cluster).
//
// Each job goes to its primary together with the record that the sink has. The primary restores that record if it has lost
// it, and then treats the submission as it treats any repeated one: the job is known, or its source has changed.
//
// Invariant: the further parts of a file are admitted before the job that was submitted. So a first part is done only when
// the others are jobs, and a first part that runs finds those known that the sink has.

import ClusterModel
import Coordination
import NodeEngine
import Results
import Wire
import WorkerMain

/// The submissions that take the place of one. Decides without I/O.
package struct Adoption: Sendable {
    /// Further parts of the file: those that the sink has, and those that it lacks of a first part that is done.
    package private(set) var parts: [Submission] = []
    /// The job that was submitted.
    package private(set) var first: Submission
    /// Whether the sink has the end of that job, for the source as it is now.
    package private(set) var isAdopted = false
    /// Adopted jobs with low-confidence pages that no fallback engine has read, with the pages that a second pass names.
    package private(set) var unread: [JobSpecification] = []

    /// - Parameters:
    ///   - jobs: all that the sink has of the source.
    ///   - createdSeconds: when the batch in the sink was first created.
    package init(of entry: Submission, _ jobs: [SunkJob], createdSeconds: Int64) {
        first = entry
        let submitted = entry.specification
        let copies = jobs.map { Self.restored($0, for: submitted, createdSeconds) }
        func isCurrent(_ copy: RecordCopy) -> Bool {
            guard let now = submitted.fingerprint, let then = copy.record.specification.fingerprint else { return true }
            return !now.isOther(than: then)
        }
        let head = copies.first { $0.record.specification.pages == .all }
        var further = copies.filter { $0.record.specification.pages != .all }
        // Only a job that has begun anew looks for parts beyond the new end of its file.
        let epoch = head == nil && !further.allSatisfy(isCurrent) ? NextEpoch.changedFile(after: 0) : 0
        first = Submission(
            key: entry.key, specification: submitted, fileEpoch: epoch, rejection: entry.rejection, sunk: head)

        if let head, isCurrent(head) {
            isAdopted = true
            let result = head.result.flatMap { try? ResultCodec.decode($0.body) }
            let ranges = PageSplit.furtherParts(pageCount: result?.filePageCount ?? 0)
            let byPages = Dictionary(further.map { ($0.record.specification.pages, $0) }) { one, _ in one }
            parts = ranges.map { Self.part($0, of: head.record, submitted, sunk: byPages[$0]) }
            let expected = Set(ranges)
            further.removeAll { expected.contains($0.record.specification.pages) }
        }
        for copy in further {
            var specification = copy.record.specification
            // Nothing is said of the source's version: the first part's run decides what becomes of these.
            specification.fingerprint = nil
            parts.append(Submission(key: copy.record.key, specification: specification, sunk: copy))
        }
        unread = copies.filter(isCurrent).compactMap(Self.unread)
    }

    /// A further part as the run of the first one would submit it.
    private static func part(
        _ pages: PageRange, of head: Record, _ submitted: JobSpecification, sunk: RecordCopy?
    ) -> Submission {
        var specification = submitted
        specification.pages = pages
        if NextEpoch.hasBegunAnew(head.epoch) { specification.language = head.specification.language }
        // The start of the first part's block of epochs: a better result of that part says nothing about the others.
        let epoch = NextEpoch.changedFile(after: head.epoch) - NextEpoch.changedFile(after: 0)
        return Submission(
            key: JobKeys.key(batch: submitted.batch, source: submitted.source, pages: pages),
            specification: specification, fileEpoch: epoch, sunk: sunk)
    }

    /// The record of a sink as one of this cluster: under its key, and with the node through which the source is read now.
    private static func restored(_ job: SunkJob, for submitted: JobSpecification, _ created: Int64) -> RecordCopy {
        let old = job.record
        var specification = submitted
        specification.pages = old.specification.pages
        specification.language = old.specification.language
        specification.fingerprint =
            job.kind == .unversioned
            ? assumedVersion(submitted.fingerprint, created) : old.specification.fingerprint
        var record = Record(
            key: JobKeys.key(batch: submitted.batch, source: submitted.source, pages: specification.pages),
            specification: specification, epoch: old.epoch, outcome: old.outcome, attempts: old.attempts,
            failures: old.failures, lastFailure: old.lastFailure, resultDigest: old.resultDigest)
        if job.kind == .unversioned, let remainder = job.remainder {
            let result = try? ResultCodec.decode(remainder.body)
            record.end(with: remainder, damage: result?.recordedDamage(firstPage: specification.pages.firstPage))
        }
        return RecordCopy(sequence: 0, record: record, result: job.remainder)
    }

    /// The version of a source that an earlier release recognised: the present one if that is older than the batch, else one
    /// that no file has.
    private static func assumedVersion(_ present: SourceFingerprint?, _ created: Int64) -> SourceFingerprint? {
        guard let present, present.modifiedNanoseconds / 1_000_000_000 > created else { return present }
        return SourceFingerprint(byteCount: 0, modifiedNanoseconds: 0)
    }

    /// The job of a second pass for a result with low-confidence pages that no fallback engine has read.
    static func unread(_ copy: RecordCopy) -> JobSpecification? {
        guard let result = copy.result.flatMap({ try? ResultCodec.decode($0.body) }), result.isDoubtful,
            result.pages.allSatisfy({ $0.notes.readings.isEmpty })
        else { return nil }
        var specification = copy.record.specification
        if specification.pages == .all {
            specification.pages = PageSplit.firstPart(pageCount: result.filePageCount ?? 0)
        }
        return specification
    }
}
