// `node correct`: edited files become corrections, or corrections are withdrawn (docs/guides/corrections.md).

import ClusterModel
import OCRClient
import PageFormats
import Reports
import Submission
import SystemSupport

extension OperationContext {
    private static let editedFileLimit: Int = 1_000_000
    /// Scans that are corrected at the same time.
    private static let correctionConcurrency: Int = 8

    private typealias Listing = (files: EditedFiles, exported: ExportedFiles, report: CorrectionReport)

    /// Saves the edits in some files, and in those below some folders. A file that cannot be used does not stop the others.
    ///
    /// - Parameters:
    ///   - paths: absolute.
    ///   - batch: has their scans.
    ///   - isForced: see `EditedDocument.isForced`.
    package func correct(_ paths: [[UInt8]], in batch: String, isForced: Bool) async throws -> CorrectionReport {
        let queue = BlockingQueue("correct")
        let listed: Listing = try await queue.run { try Self.list(paths) }
        return try await withNode { admin in
            let paired: EditedFiles = try await admin.reduce(JobQuery(batch: batch), into: listed.files) {
                if $1.firstPage == nil { $0.offer($1.source, job: $1.job) }
            }
            // The files of one scan take turns, so that each sees the corrections of those before it.
            let groups = Dictionary(grouping: paired.files) { $0.matches.first?.job ?? "" }.sorted { $0.key < $1.key }
            let reports: [CorrectionReport] = try await groups.map(\.value).concurrentMap(
                limit: Self.correctionConcurrency
            ) { files in
                var report = CorrectionReport()
                for file in files {
                    do {
                        let entries: [ExportedFiles.Entry] = listed.exported.entries[file.path.text] ?? []
                        report.add(try await Self.save(file, entries, in: batch, isForced: isForced, queue, admin))
                    } catch {
                        if Task.isCancelled || OperationError.isLostConnection(error) { throw error }
                        report.refuse(file.path.text, error)
                    }
                }
                return report
            }
            return reports.reduce(into: listed.report) { $0.add($1) }
        }
    }

    /// Blocks.
    private static func list(_ paths: [[UInt8]]) throws -> Listing {
        var (files, exported, report) = (EditedFiles(), ExportedFiles(), CorrectionReport())
        func visit(_ path: [UInt8], depth: Int) throws {
            let name = SourceReference(bytes: path)
            // The problems count too, because a cycle of links ends in one.
            guard depth <= DirectoryWalk.depthLimit, files.files.count + report.problems.count <= editedFileLimit else {
                throw OperationError(
                    "there are more than \(editedFileLimit) files, or a cycle of links, at \(name.text)")
            }
            guard let status = FileStatus(path) else {
                return report.refuse(name.text, OperationError("there is no such file"))
            }
            if status.isFolder {
                var entries: [String] = []
                do { entries = try Files.names(in: name.text) } catch { report.refuse(name.text, error) }
                for entry in entries.sorted() where !entry.hasPrefix(".") {
                    try visit(path + Array("/\(entry)".utf8), depth: depth + 1)
                }
                return
            }
            try exported.readIndexes(above: name.text)
            // A folder may also hold scans and other exports. Those matter only if they were edited.
            if !files.add(name), depth == 0 || exported.entries[name.text]?.match(name) == false {
                let problem = OperationError(
                    "only the edits of text, ALTO, PAGE and hOCR files can be saved",
                    hint: "make them in an export with --format text")
                report.refuse(name.text, problem)
            }
        }
        for path in paths { try visit(path, depth: 0) }
        guard files.files.count + report.problems.count > 0 else {
            throw OperationError(
                "no .txt, .xml or .hocr files were found", hint: "name the folder with the edited export")
        }
        return (files, exported, report)
    }

    private static func save(
        _ file: EditedFiles.File, _ exported: [ExportedFiles.Entry], in batch: String, isForced: Bool,
        _ queue: BlockingQueue, _ admin: AdminClient
    ) async throws -> CorrectionReport {
        guard let match = file.matches.first, file.matches.count == 1 else {
            let names: String = file.matches.map(\.source.text).joined(separator: " and ")
            throw OperationError(
                file.matches.isEmpty ? "batch \(batch) has no scan of that name" : "it fits both \(names)",
                hint: "keep the names and folders that an export without --join gives its files")
        }
        let isUnedited: Bool = await queue.run { exported.match(file.path) }
        // An export of corrected text may be all that is left of its corrections.
        if isUnedited, exported.first?.job == match.job || !isForced,
            !exported.contains(where: { $0.corrected == true })
        {
            return CorrectionReport(fileCount: 1)
        }
        let transcription: Transcription = try await queue.run { try Transcription(path: file.path.bytes) }
        guard !transcription.isGuessed else { throw OperationError("it is not UTF-8", hint: "save it as UTF-8") }
        let jobs: [EditableJob] = try await admin.editableJobs(of: JobTarget(id: match.job), in: batch, page: file.page)
        guard let first = jobs.first, file.page.map({ page in first.pages.contains { $0.number == page } }) ?? true
        else {
            throw OperationError("its scan has no recognised text there", hint: "see `node show \(match.job)`")
        }
        if exported.predate(jobs), !isForced {
            guard !isUnedited else { return CorrectionReport(fileCount: 1) }
            throw OperationError(
                "its scan has been read again since the export, so your edits cannot be told from the earlier reading",
                hint: "repeat them in a new export, or add --force to take the whole text of this file")
        }
        guard isForced || jobs.allSatisfy(exported.fit) else {
            throw OperationError(
                "it may have another reading of its scan than the batch, which cannot be told from your edits",
                hint: "keep it beside the index.jsonl of an export of this batch, or add --force to take its whole text"
            )
        }
        let document = EditedDocument(name: file.path.text, transcription: transcription, isForced: isForced)
        return try await document.save(
            to: jobs.map { ($0, $0.pages[0].number - (file.page ?? 1)) },
            pageCount: file.page == nil ? first.result.filePageCount ?? first.pages.count : 1, admin)
    }

    /// Returns the corrected lines of some files to the machine's reading, and dismisses their unapplied corrections.
    ///
    /// - Parameters:
    ///   - targets: the files.
    ///   - batch: has them.
    ///   - page: only this one, from 1.
    package func restore(_ targets: [JobTarget], in batch: String, page: Int?) async throws -> CorrectionReport {
        try await withNode { admin in
            var report = CorrectionReport(fileCount: targets.count)
            for target in targets {
                let jobs: [EditableJob] =
                    if let page { [try await admin.page(page, of: target, in: batch).job] } else {
                        try await admin.editableJobs(of: target, in: batch)
                    }
                for job in jobs {
                    let edits: [(page: EditablePage, edits: [EditablePage.Edit])] = job.pages
                        .filter { $0.number == page ?? $0.number }.map { page in
                            let lines: [Int] = page.lines.indices.filter {
                                page.lines[$0].isCorrected || !page.lines[$0].unapplied.isEmpty
                            }
                            return (page, lines.map { .set(line: $0, text: nil) })
                        }
                    try await admin.save(edits, of: job)
                    report.pageCount += edits.count { !$0.edits.isEmpty }
                    report.lineCount += edits.reduce(0) { $0 + $1.edits.count }
                }
            }
            return report
        }
    }
}
