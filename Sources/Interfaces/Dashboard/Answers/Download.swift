// The results of a batch as one file that a browser saves.

/// A file that is made while it is sent.
package struct Download: Sendable {
    /// Those of `node export` (docs/guides/export.md#formats).
    package enum Format: String, CaseIterable, Hashable, Sendable {
        case jsonl, csv, text, hocr, alto, tsv, words, pdf, tables, sqlite, opensearch, dolma, pages, markdown, page,
            iiif

        /// How its file is called behind the name of the batch.
        var ending: String {
            switch self {
            case .jsonl, .csv, .sqlite: ".\(rawValue)"
            case .opensearch, .dolma, .pages: ".\(rawValue).jsonl"
            case .text, .hocr, .alto, .tsv, .words, .pdf, .tables, .markdown, .page, .iiif: ".\(rawValue).tar"
            }
        }

        /// Whether a job without text appears in the file, with its reason.
        package var listsFailures: Bool { self != .opensearch && self != .dolma }

        package var type: String {
            switch self {
            case .jsonl, .opensearch, .dolma, .pages: "application/jsonl"
            case .csv: "text/csv; charset=utf-8"
            case .sqlite: "application/vnd.sqlite3"
            case .text, .hocr, .alto, .tsv, .words, .pdf, .tables, .markdown, .page, .iiif: "application/x-tar"
            }
        }
    }

    /// Its bytes, in pieces; asked for one after the other. An error ends the connection, so that no part is taken for the
    /// whole.
    package let pieces: AsyncThrowingStream<[UInt8], any Error>

    /// What the caller should know about the file.
    let warnings: [String]

    package init(pieces: AsyncThrowingStream<[UInt8], any Error>, warnings: [String] = []) {
        (self.pieces, self.warnings) = (pieces, warnings)
    }
}
