// The journal of a sink (docs/internals/completeness.md#the-journal-of-a-sink). It holds every job that its batch has
// accepted, the commands that changed jobs before they had a line in a segment, and the receipts for PDFs that came
// after their lines. Its files have the format of a `SegmentSummary`.
//
// Invariant: files are only added. Entries merge with lines like records do, so their order and repetition do not matter.

import ClusterModel

/// The journal files of one batch.
package struct SinkJournal: Hashable, Sendable {
    package static let nameEnding: String = ".journal"

    private let prefix: String
    private let removed: Set<String>

    /// - Parameter label: nil where the sink has lost it.
    package init(of label: SinkLabel?) {
        prefix = "jobs-\(label?.journal ?? "0")-"
        removed = Set(label?.removed ?? [])
    }

    /// False for other files, and for the journal of a removed batch of the same name.
    package func contains(_ name: String) -> Bool {
        name.hasPrefix(prefix) && name.hasSuffix(Self.nameEnding) && !isOfRemovedBatch(name)
    }

    /// Whether a batch that the label lists as removed wrote the object with this name.
    package func isOfRemovedBatch(_ name: String) -> Bool { SinkName.identity(in: name).map(excludes) ?? false }

    /// Whether the label lists the batch with this `Batch.identity` as removed.
    package func excludes(identity: String) -> Bool { removed.contains(identity) }

    /// The name of a new file.
    ///
    /// - Parameter identity: that of the writer's own batch.
    package func name(_ random: Bits128, identity: String) -> String {
        SinkName.tagged(prefix + random.hex, identity: identity) + Self.nameEnding
    }

    /// The contents of a file with records that are not done.
    package static func bytes(of records: [Record]) throws(ExportError) -> [UInt8] {
        var summary = SegmentSummary()
        for record in records { try summary.add(SinkEntry(kind: .journalled, record: record, stub: nil)) }
        return try summary.finish()
    }
}
