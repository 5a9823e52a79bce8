// Rows as parts of their files (`FileResult`).

import ClusterModel
internal import Wire

extension ExportRecord {
    /// Whether the row stands for an input that could not be submitted. Its source may not be a file at all.
    package var isRejected: Bool { failure.flatMap { RejectedInput.label(in: $0.detail) } != nil }

    /// The job as a part of its file.
    package var part: FilePart {
        var part = FilePart(pages: pageRange, outcome: outcome)
        (part.failure, part.damage) = (failure, result?.jobDamage(firstPage: page ?? 1))
        (part.version, part.epoch, part.language) = (version, epoch, language)
        part.filePageCount = result.flatMap { $0.filePageCount ?? (page == nil ? $0.pages.count : nil) }
        (part.content, part.mayBeStamped) = (result?.sourceSHA256, source.mayBeStamped)
        part.isWithdrawn = RejectedInput.isWithdrawn(outcome: outcome, failure: failure)
        return part
    }

    /// Turns the row into one that has ended without a result.
    package mutating func end(as outcome: Outcome, _ failure: Failure) {
        (self.outcome, self.failure, result, node) = (outcome, failure, nil, nil)
    }
}

extension [ExportRecord] {
    /// Whether every file of a document has ended. Rows are read while jobs end: the later parts of a file may be missing.
    package var haveEnded: Bool {
        Dictionary(grouping: self, by: \.source).values.allSatisfy { FileResult($0.lazy.map(\.part)).hasEnded }
    }
}

/// Filters the pages of a file's earlier versions out of a stream of rows. The rows must arrive in export order.
package struct StalePageFilter: Sendable {
    private var source: SourceReference?
    /// The file of the latest row, as far as its rows have come.
    package private(set) var file = FileResult()

    package init() {}

    /// The row as it counts. A superseded one is pending if the file is known to have its pages now, and otherwise
    /// becomes what the cluster makes of pages beyond a file's end.
    package mutating func pass(_ record: ExportRecord) -> ExportRecord {
        if record.source != source { (source, file) = (record.source, FileResult()) }
        var record: ExportRecord = record
        let stored: FilePart = record.part
        let part: FilePart = file.checked(stored)
        if part.outcome != stored.outcome, let failure = part.failure {
            record.end(as: part.outcome, failure)
        } else if part.damage != stored.damage {
            record.result?.pages[0].notes.damage = part.damage?.text
        }
        guard !file.add(part), !part.isBeyondEnd else { return record }
        var superseded: ExportRecord = record
        superseded.end(as: .cancelled, Failure(.sourceChanged, "the file has changed since these pages were submitted"))
        if file.missingParts.contains(part.pages) { (superseded.outcome, superseded.failure) = (.pending, nil) }
        return superseded
    }
}
