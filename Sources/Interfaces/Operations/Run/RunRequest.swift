// What a run is asked for, and what it came to.

import ClusterModel
import OCRClient
import Reports
import Results
import Submission

/// Sources to recognise, and where their results go.
package struct RunRequest: Sendable {
    /// Where the documents go.
    package enum Destination: Hashable, Sendable {
        case stream
        /// One document, or several texts.
        case file([UInt8])
        case folder([UInt8])
    }

    package let list: SourceList
    package let recognition: RecognitionRequest
    /// What each source gets.
    let kinds: [TreeKind]
    /// The files that hold all sources. In a folder they are written besides the documents, and otherwise instead of them.
    package var exports: [ExportPlan] = []
    /// Absolute paths; at most one of the two is set.
    let folder: [UInt8]?
    let file: [UInt8]?
    /// The data directory of a temporary node, if the user named one.
    package var privateDirectory: String?
    /// Worker processes. A number asks for a temporary node; nil gives such a node one per core.
    package var workers: Int?
    /// How long the run waits for unavailable sources, models and fallback engines before it gives up.
    package var timeout: Duration = .seconds(300)
    /// Whether stale documents are removed from the folder.
    package var prunes: Bool = false
    /// Whether a document may replace that of another source.
    package var overwrites: Bool = false
    /// Whether local files are compared by content as well as by size and modification time.
    package var comparesChecksums: Bool = false
    package var documents = DocumentOptions()
    /// Whether tables are written for Excel.
    package var isForExcel: Bool = false

    /// Whether everything goes to one file or stream.
    package var isOneOutput: Bool { folder == nil }

    package init(_ list: SourceList, _ recognition: RecognitionRequest, kinds: [TreeKind], to destination: Destination)
        throws
    {
        self.list = list
        self.recognition = recognition
        self.kinds = kinds
        switch destination {
        case .stream: (folder, file) = (nil, nil)
        case .file(let path): (folder, file) = (nil, try SourceFeed.absolute(path))
        case .folder(let path): (folder, file) = (try SourceFeed.absolute(path), nil)
        }
    }
}

/// The node that took a run's jobs.
package enum RunNode: Sendable {
    /// One that was running already.
    case running(name: String)
    /// One that was started for the run, with its data directory if that is kept.
    case temporary(state: String?)
}

/// What a run came to.
package struct RunResult: Sendable {
    package let submission: SubmissionTally
    package let summary: RunSummary
    package let node: RunNode
    /// Documents that are new or changed.
    package let written: UInt64
    /// Nil unless the destination is a folder.
    package let folder: FolderReport?
    /// Whether tables were asked for, and no page has one.
    package let tablesWarning: String?
    /// Why work remains.
    package let obstacle: OperationError?
    /// What became of the texts that were edited in the folder.
    package let edits: CorrectionReport

    /// Nil if every page has its text, and every document was written.
    package var shortfall: OperationError.Kind? {
        // Inputs that were rejected, and documents that were not written, may have no row.
        let lacksFiles: Bool = submission.failed > 0 || folder?.conflicts.count ?? 0 > 0 || !edits.problems.isEmpty
        return obstacle?.kind ?? max(summary.verdict, lacksFiles ? .lacksPages : .whole).shortfall
    }
}
