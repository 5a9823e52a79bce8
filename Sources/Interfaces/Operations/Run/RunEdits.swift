// Carries the edits of a folder's text files into its other formats (docs/guides/corrections.md#in-a-folder-of-run).

import ClusterModel
import OCRClient
import Results
import Submission
import SystemSupport

/// The edited text files of a folder, and the rows that a pass has for them.
struct RunEdits: Sendable {
    /// By the source that a document is named after.
    private let paths: [SourceReference: [UInt8]]
    private var rows: [SourceReference: [ExportRecord]] = [:]

    init(_ paths: [SourceReference: [UInt8]]) { self.paths = paths }

    /// Takes the next row of a pass.
    mutating func add(_ record: ExportRecord) {
        if paths[record.document] != nil { rows[record.document, default: []].append(record) }
    }

    /// Saves the edits of the files that have rows.
    ///
    /// - Parameters:
    ///   - isOnlyCopy: see `EditedDocument.isOnlyCopy`.
    ///   - admin: has the batch.
    func save(isOnlyCopy: Bool, _ admin: AdminClient) async throws -> CorrectionReport {
        var report = CorrectionReport()
        for (source, path) in paths.sorted(by: { $0.key < $1.key }) {
            guard let rows = rows[source] else { continue }
            let name: String = SourceReference(bytes: path).text
            do {
                var (jobs, count): ([(job: EditableJob, start: Int)], Int) = ([], 0)
                for row in rows {
                    guard let job = EditableJob(row) else {
                        throw OperationError("its scan has pages without a result")
                    }
                    if row.joined?.isRepeat != true { jobs.append((job, count)) }
                    count += job.pages.count
                }
                let text: Transcription = try await BlockingQueue("run-edits").run { try Transcription(path: path) }
                guard !text.isGuessed else { throw OperationError("it is not UTF-8", hint: "save it as UTF-8") }
                let document = EditedDocument(name: name, transcription: text, isForced: true, isOnlyCopy: isOnlyCopy)
                report.add(try await document.save(to: jobs, pageCount: count, admin))
            } catch {
                if Task.isCancelled || OperationError.isLostConnection(error) { throw error }
                guard OperationError(from: error).code == "no-page-model" else {
                    report.refuse(name, error)
                    continue
                }
                report.warnings.append(
                    HumanText.printable(
                        "the edits of \(name) do not reach its other formats, because a release up to 0.4 read the scan; "
                            + "delete the state of the run to read it again"))
            }
        }
        return report
    }
}
