// Makes the edits of one document corrections of its pages, for `correct` and `run`.

import ClusterModel
import OCRClient
import PageFormats
import Results
import Submission

/// What became of edited documents.
package struct CorrectionReport: Sendable {
    package internal(set) var fileCount: Int = 0
    package internal(set) var pageCount: Int = 0
    package internal(set) var lineCount: Int = 0
    /// Sentences about lines that somebody had corrected before.
    package internal(set) var warnings: [String] = []
    /// The files that were not used, and why.
    package internal(set) var problems: [OperationError] = []

    mutating func add(_ other: CorrectionReport) {
        (fileCount, pageCount) = (fileCount + other.fileCount, pageCount + other.pageCount)
        lineCount += other.lineCount
        (warnings, problems) = (warnings + other.warnings, problems + other.problems)
    }

    /// Notes that an error has kept a file from being used.
    mutating func refuse(_ name: String, _ cause: any Error) {
        let error = OperationError(from: cause)
        let message: String = error.message.hasPrefix(name) ? error.message : "\(name): \(error.message)"
        problems.append(
            OperationError(HumanText.printable(message), hint: error.hint, kind: error.kind, code: error.code))
    }
}

/// A document that a person may have edited.
struct EditedDocument: Sendable {
    /// A page that was read well, and shares less with its copy, is another page.
    private static let leastSimilarity: Double = 0.5
    private static let wellReadAccuracy: Float = 70

    let name: String
    let transcription: Transcription
    /// Whether it may replace or delete most of a page.
    var isForced: Bool = false
    /// Whether it is the only copy that anybody edits, so that an earlier text of a line is an edit too.
    var isOnlyCopy: Bool = false

    /// Saves the differences.
    ///
    /// - Parameters:
    ///   - jobs: each with the index in the document of its first page, which may be negative.
    ///   - pageCount: that the document must have.
    func save(to jobs: [(job: EditableJob, start: Int)], pageCount: Int, _ admin: AdminClient) async throws
        -> CorrectionReport
    {
        let count: Int = transcription.pages.count
        // A text cannot show that its last page is empty.
        guard count == pageCount || count + 1 == pageCount && transcription.layouts.isEmpty else {
            throw OperationError(
                "it has \(HumanText.count(count, "page")), but its scan has \(pageCount)",
                hint: "keep the form feeds between the pages")
        }
        var report = CorrectionReport(fileCount: 1)
        let changes: [[(page: EditablePage, edits: [EditablePage.Edit])]] = try jobs.map { job, start in
            try zip(start..., zip(job.pages, job.result.pages)).filter { (0..<pageCount).contains($0.0) }.map {
                ($1.0, try edits(of: $1.0, accuracy: $1.1.accuracy ?? 0, at: $0, &report))
            }
        }
        for (change, (job, _)) in zip(changes, jobs) { try await admin.save(change, of: job) }
        return report
    }

    private func edits(of page: EditablePage, accuracy: Float, at index: Int, _ report: inout CorrectionReport) throws
        -> [EditablePage.Edit]
    {
        let text: String = index < transcription.pages.count ? transcription.pages[index] : ""
        let edited: EditedPage =
            transcription.layouts.isEmpty
            ? EditedPage(page, text: text) : EditedPage(page, layout: transcription.layouts[index])
        let isEmpty: Bool = text.allSatisfy(\.isWhitespace)
        if edited.similarity < Self.leastSimilarity, accuracy >= Self.wellReadAccuracy || isEmpty, !isForced {
            throw OperationError(
                "page \(page.number) lacks most of the text of its scan",
                hint: "check that it is the right file and complete, or add --force")
        }
        var edits: [EditablePage.Edit] = edited.edits
        func warn(_ line: Int, _ sentence: String) {
            report.warnings.append(HumanText.printable("\(name), page \(page.number), line \(line + 1): \(sentence)"))
        }
        if isOnlyCopy {
            edits += edited.outdated.map { .set(line: $0, text: $1 == page.lines[$0].recognised ? nil : $1) }
        } else {
            for (line, _) in edited.outdated {
                warn(
                    line,
                    "the file has an earlier text, so the correction \"\(page.lines[line].text)\" stays; `node correct --restore` undoes it"
                )
            }
            for case .set(let line, _) in edits where page.lines[line].isCorrected {
                warn(
                    line, "this replaces the correction \"\(page.lines[line].text)\", which stays in the line's history"
                )
            }
        }
        let deleted: Int = edits.count { if case .set(_, "") = $0 { true } else { false } }
        if deleted > 0 {
            report.warnings.append(HumanText.printable("\(name), page \(page.number): deleted lines: \(deleted)"))
        }
        report.lineCount += edits.count
        if !edits.isEmpty { report.pageCount += 1 }
        return edits
    }
}
