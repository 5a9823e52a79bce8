// The results of a batch as one file that a browser saves.

import Results

/// A file that is made while it is sent.
package struct Download: Sendable {
    /// Its bytes, in pieces; asked for one after the other. An error ends the connection, so that no part is taken for the
    /// whole.
    package let pieces: AsyncThrowingStream<[UInt8], any Error>

    /// What the caller should know about the file.
    let warnings: [String]

    package init(pieces: AsyncThrowingStream<[UInt8], any Error>, warnings: [String] = []) {
        (self.pieces, self.warnings) = (pieces, warnings)
    }
}

extension ExportFormat {
    /// How its download is called behind the name of the batch.
    var downloadEnding: String {
        ".\(rawValue)" + (tree != nil ? ".tar" : [.jsonl, .csv, .sqlite].contains(self) ? "" : ".jsonl")
    }

    /// Whether a job without text appears in the file, with its reason.
    package var listsFailures: Bool { self != .opensearch && self != .dolma }

    /// The value of Content-Type.
    package var mediaType: String {
        switch self {
        case .jsonl, .opensearch, .dolma, .pages: "application/jsonl"
        case .csv: "text/csv; charset=utf-8"
        case .sqlite: "application/vnd.sqlite3"
        case .text, .hocr, .alto, .tsv, .words, .pdf, .tables, .markdown, .page, .iiif: "application/x-tar"
        }
    }
}
