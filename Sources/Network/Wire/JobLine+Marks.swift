// Stored records have no fields for unread pages and rejected inputs. Both
// are marks inside a record's reason (`JobDamage`, `RejectedInput`), and commands get them decoded here.

import ClusterModel
internal import FoundationEssentials

extension Ocr_V1_JobLine {
    /// Why pages of a done job were not read; empty if all were.
    package var unreadCodes: [Failure.Code] { Failure.Code.ofUnreadPages(in: damage) }

    /// Whether the job stands for an input that could not be submitted.
    package var isRejected: Bool { RejectedInput.label(in: failure.detail) != nil }

    /// The pages of the job.
    package var pageRange: PageRange { hasFirstPage ? .pages(first: Int(firstPage), last: Int(lastPage)) : .all }

    /// The job as a part of its file. An outcome of a later version counts as pending.
    package var part: FilePart {
        var part = FilePart(pages: pageRange, outcome: Outcome(name: outcome) ?? .pending)
        (part.failure, part.damage) = (hasFailure ? Failure(failure) : nil, hasDamage ? JobDamage(stored: damage) : nil)
        (part.version, part.epoch, part.language) = (hasVersion ? version : nil, epoch, language)
        part.filePageCount = hasFilePages ? Int(filePages) : nil
        part.isWithdrawn = RejectedInput.isWithdrawn(outcome: part.outcome, failure: part.failure)
        if hasContent {
            (part.content, part.mayBeStamped) = (Array(content), SourceReference(bytes: Array(source)).mayBeStamped)
        }
        return part
    }

    /// Adds what the job's result says about its whole file.
    package mutating func describeFile(from result: JobResult) {
        if let count = result.filePageCount {
            (filePages, content) = (UInt32(clamping: count), .init(result.sourceSHA256))
        } else if !hasFirstPage {
            filePages = UInt32(clamping: result.pages.count)
        }
    }

    /// Shows what `FileResult.checked` has found. The job stays done, as the ledger has it, so a failure becomes unread pages.
    package mutating func note(_ checked: FilePart) {
        guard outcome == Outcome.done.name,
            let text = checked.failure.map({ PageNotes.unreadMark + $0.text }) ?? checked.damage?.text
        else { return }
        damage = text
    }
}

extension Failure {
    /// Reads the reason of a job. A code of a later version stays in the detail.
    package init(_ message: Ocr_V1_FailureMessage) { self.init(text: "\(message.code): \(message.detail)") }
}

extension Ocr_V1_ExportRow {
    /// The row of a job that was looked up.
    package init(_ detail: Ocr_V1_JobDetail) {
        self.init(detail.line)
        if detail.hasResult { result = detail.result }
        if detail.hasNode { node = detail.node }
    }

    /// A row without a result.
    package init(_ line: Ocr_V1_JobLine) {
        self.init()
        (job, source, batch, outcome) = (line.job, line.source, line.batch, line.outcome)
        (language, attempts, epoch) = (line.language, line.attempts, line.epoch)
        if line.hasFirstPage { (firstPage, lastPage) = (line.firstPage, line.lastPage) }
        if line.hasVersion { version = line.version }
        if line.hasFailure { failure = line.failure }
    }
}
