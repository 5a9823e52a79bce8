// The table of files: what was submitted, however many jobs each file was split into.

import Reports

/// One page of the table.
package struct FilesQuestion: Hashable, Sendable {
    /// All when nil.
    package let batch: String?
    /// What the source must contain, ignoring case.
    package let text: String
    /// Selects the files that have a job in this state; `done` those that have no other.
    package let state: JobQuery.State?
    /// `FilesAnswer.next` of the page before, decoded; empty for the first page.
    package let after: [UInt8]
    package let limit: Int
}

package struct FilesAnswer: Encodable, Hashable, Sendable {
    /// By source in natural order, then by batch.
    package var files: [FileRow] = []
    /// Where the next page starts, in Base64; nil at the end. A page before the end may have fewer files than its limit.
    @Known package var next: String?
    /// Why files may be missing from the list; empty if none is.
    package var incompleteReason = ""

    package init() {}
}

package struct FileRow: Encodable, Hashable, Sendable {
    /// The file's first failed or damaged job, else its first one.
    package var job: JobRow
    package var jobs: CountsRow
    /// Nil until the file's first job is done.
    @Known package var pages: Int?
    /// What is damaged in `job`.
    @Known package var damage: String?
}
