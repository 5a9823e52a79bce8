// Reading and correcting single lines (docs/guides/corrections.md).

import PageFormats
import PageModel

/// A line of a page, as it was when it was read.
public struct PageLine: Hashable, Sendable {
    /// The ID of the job that has its page.
    public let job: String
    /// In its file, from 1.
    public let page: Int
    /// On its page, from 1. Deleted lines count too.
    public let number: Int
    /// Empty if the line is deleted.
    public let text: String
    /// The machine's reading. Empty if it has missed the line.
    public let recognised: String
    /// Whether a person has written or confirmed `text`.
    public let isCorrected: Bool
    /// Corrections that are kept but not applied, because of a concurrent edit or a replaced scan.
    public let unapplied: [String]
    /// The corrections that `text` has replaced, the latest first.
    public let earlier: [String]
    /// Left, top, right and bottom in the pixels of the batch's outputs. Empty if the result has no boxes.
    public let box: [Int]
    /// See `StoredPage.pictureCorners`.
    package let corners: [Float]
}

extension EditableJob {
    /// The lines of one of its pages.
    package func lines(of page: EditablePage) -> [PageLine] {
        page.lines.enumerated().map { index, line in
            let (left, top, right, bottom) = page.stored.geometry.output.box(line.box)
            return PageLine(
                job: id, page: page.number, number: index + 1, text: line.text, recognised: line.recognised,
                isCorrected: line.isCorrected, unapplied: line.unapplied, earlier: line.earlier,
                box: page.hasBoxes ? [left, top, right, bottom] : [],
                corners: page.hasBoxes ? page.stored.pictureCorners(of: line.box) : [])
        }
    }
}

extension OCRCluster {
    /// The lines of a page of a submitted file, in reading order.
    ///
    /// - Parameters:
    ///   - source: its absolute path or URL, as in `RecognisedFile.source`.
    ///   - page: from 1.
    ///   - batch: the name of its batch.
    public func lines(of source: String, page: Int = 1, batch: String) async throws -> [PageLine] {
        try await call { admin in
            let (job, found) = try await admin.page(page, of: JobTarget(source: Array(source.utf8)), in: batch)
            return job.lines(of: found)
        }
    }

    /// Replaces the text of a line; an empty text deletes it. Returns the lines of the page once the correction is replicated.
    ///
    /// Throws with the code `line-changed` if somebody else has changed the line since it was read.
    @discardableResult
    public func correct(_ line: PageLine, to text: String) async throws -> [PageLine] {
        try await change(line, .replace(text))
    }

    /// Returns a line to the machine's reading, as `correct` changes it.
    @discardableResult
    public func restore(_ line: PageLine) async throws -> [PageLine] { try await change(line, .restore) }

    private func change(_ line: PageLine, _ change: LineChange) async throws -> [PageLine] {
        try await call {
            try await $0.change(line: line.number, ofPage: line.page, job: line.job, expecting: line.text, change)
        }
    }
}
