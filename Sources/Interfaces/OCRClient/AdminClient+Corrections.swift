// Turns edits into corrections, and has a node add them to their jobs.

import ClusterModel
import FoundationEssentials
import GRPCCore
import PageFormats
import PageModel
import Reports
import Results
internal import Wire

/// A done job with its whole result.
package struct EditableJob: Sendable {
    package let id: String
    package let epoch: UInt32
    package let result: JobResult
    package let pages: [EditablePage]

    /// Nil for a job without a whole result.
    package init?(_ record: ExportRecord) {
        guard let result = record.result, result.isWhole else { return nil }
        (id, self.result, pages) = (record.job, result, result.editablePages(firstPage: record.page ?? 1))
        epoch = record.epoch
    }
}

/// What a person does to one line.
package enum LineChange: Sendable {
    case replace(String)
    case restore
    /// Adds a line below it.
    case insert(String)
}

extension AdminClient {
    /// The current parts of a file that are done.
    ///
    /// - Parameter page: leaves out the parts that cannot have this page.
    package func editableJobs(of target: JobTarget, in batch: String?, page: Int? = nil) async throws -> [EditableJob] {
        guard let file = try await file(of: target, in: batch) else {
            throw OperationError.notFound("there is no such job", hint: "see `node jobs`")
        }
        let parts: [JobLine] = file.jobs.map(\.line)
        var jobs: [EditableJob] = []
        for part in page.map({ page in parts.filter { $0.firstPage ?? 1 <= page }.suffix(1) }) ?? parts[...] {
            guard part.part.outcome != .pending else {
                throw OperationError.refused(
                    "pending", "\(HumanText.printable(part.source.text)) is being recognised",
                    hint: "wait until it is done, and try again")
            }
            var request = Ocr_V1_ShowRequest()
            (request.job, request.withResult, request.wholeResults) = (part.job, true, true)
            jobs += try await stub.show(request, options: options).jobs.compactMap {
                EditableJob(try JobDetail($0).record.get())
            }
        }
        return jobs
    }

    /// One page of a file, with its job.
    package func page(_ number: Int, of target: JobTarget, in batch: String? = nil) async throws
        -> (job: EditableJob, page: EditablePage)
    {
        guard let job = try await editableJobs(of: target, in: batch, page: number).first,
            let page = job.pages.first(where: { $0.number == number })
        else { throw OperationError.notFound("the file has no recognised page \(number)") }
        return (job, page)
    }

    /// Changes one line, and returns the lines of its page.
    ///
    /// - Parameters:
    ///   - number: from 1. An insertion may name 0, for the top of the page.
    ///   - job: any part of the file.
    ///   - expected: the text that the caller has seen. Nil takes the line as it is.
    package func change(
        line number: Int, ofPage page: Int, job: String, expecting expected: String?, _ change: LineChange
    )
        async throws -> [PageLine]
    {
        let (found, before) = try await self.page(page, of: JobTarget(id: job))
        let edit: EditablePage.Edit
        switch change {
        case .replace(let text): edit = .set(line: try before.index(ofLine: number, expecting: expected), text: text)
        case .restore: edit = .set(line: try before.index(ofLine: number, expecting: expected), text: nil)
        case .insert(let text):
            let above: Int? = number == 0 ? nil : try before.index(ofLine: number, expecting: expected)
            edit = .add(text: text, box: before.gap(after: above))
        }
        try await save([(before, [edit])], of: found)
        let (changed, after) = try await self.page(page, of: JobTarget(id: job))
        return changed.lines(of: after)
    }

    /// Makes edits to pages of a job, all or none. Returns when they are replicated.
    package func save(_ edits: [(page: EditablePage, edits: [EditablePage.Edit])], of job: EditableJob) async throws {
        var random = SystemRandomNumberGenerator()
        let now = Int64(Date().timeIntervalSince1970)
        let corrections = Corrections(try edits.flatMap { try $0.corrections(for: $1, seconds: now, using: &random) })
        guard !corrections.isEmpty else { return }
        var request = Ocr_V1_CorrectRequest()
        (request.job, request.corrections) = (job.id, Data(corrections.bytes))
        _ = try await stub.correct(request, options: options)
    }
}
