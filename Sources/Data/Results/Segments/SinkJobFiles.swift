// Decides from names and sizes alone which objects of a sink belong to its batch, and which of them are damaged
// (docs/reference/formats.md#sink-layout).
//
// A name is a stem, tags and an ending: `STEM.bIDENTITY.sBYTES.jsonl.zst`. Releases up to 0.3 write no tags, and read
// only the ending.
//
// Invariant: the identity in a name is that of the writer's own `Batch`, never one from the label. A write that outlives
// its batch therefore cannot pass for one of the next batch.

import ClusterModel

/// A file or object as a listing of a sink shows it.
package struct SinkObject: Hashable, Sendable {
    package let name: String
    package let byteCount: Int64

    package init(name: String, byteCount: Int64) { (self.name, self.byteCount) = (name, byteCount) }
}

/// The tags in the names of segments, summaries and journal files.
package enum SinkName {
    /// The name of a new segment.
    package static func segment(_ stem: String, identity: String, byteCount: Int) -> String {
        "\(tagged(stem, identity: identity)).s\(byteCount)\(SegmentWriter.nameEnding)"
    }

    static func tagged(_ stem: String, identity: String) -> String { "\(stem).b\(identity)" }

    /// The `Batch.identity` of the writer; nil for an object of an earlier release.
    static func identity(in name: String) -> String? { tag("b", in: name).map(String.init) }

    /// The size with which a segment was written; nil for one of an earlier release.
    static func byteCount(in name: String) -> Int64? { tag("s", in: name).flatMap { Int64($0) } }

    private static func tag(_ letter: Character, in name: String) -> Substring? {
        name.split(separator: ".").dropFirst().dropLast().first { $0.first == letter }?.dropFirst()
    }
}

/// The segments and journal files of one batch at the time of a listing.
package struct SinkJobFiles: Hashable, Sendable {
    /// A segment or journal file whose size shows no damage.
    package struct File: Hashable, Sendable {
        package let name: String
        package let byteCount: Int64
        /// Nil if the listing has no summary of it.
        package let summaryByteCount: Int64?

        package var isSegment: Bool { name.hasSuffix(SegmentWriter.nameEnding) }

        /// Whether its name proves its size. A segment of an earlier release must be read to know that it is whole.
        package var hasProvenSize: Bool { isSegment && SinkName.byteCount(in: name) != nil }

        /// False for a segment that may be of release 0.1, which wrote no summaries.
        package var expectsSummary: Bool { hasProvenSize || summaryByteCount != nil }
    }

    /// The largest segment that is read: a full one and its last line.
    package static let segmentByteLimit: Int = Limits.segmentByteCount + Limits.segmentLineByteCount

    /// In the order of the listing.
    package private(set) var files: [File] = []
    /// The names of the segments and journal files that are empty or do not have the size in their names.
    package private(set) var damaged: [String] = []
    /// The totals, damaged files included. They change when a segment is deleted, emptied or truncated.
    package private(set) var listing: SinkListing = SinkListing()

    /// - Parameter label: nil where the sink has lost it.
    package init(_ objects: [SinkObject], of label: SinkLabel?) {
        let journal = SinkJournal(of: label)
        let sizes = Dictionary(objects.map { ($0.name, $0.byteCount) }) { first, _ in first }
        for object in objects {
            let (name, size): (String, Int64) = (object.name, object.byteCount)
            let isSegment: Bool = name.hasSuffix(SegmentWriter.nameEnding)
            guard isSegment ? !journal.isOfRemovedBatch(name) : journal.contains(name) else { continue }
            if isSegment {
                listing.segments += 1
                listing.bytes &+= UInt64(clamping: size)
            } else {
                listing.journals += 1
            }
            guard (1...Int64(Self.segmentByteLimit)).contains(size), size == SinkName.byteCount(in: name) ?? size else {
                damaged.append(name)
                continue
            }
            let summary: Int64? = isSegment ? sizes[SegmentSummary.name(ofSegment: name)] : nil
            files.append(File(name: name, byteCount: size, summaryByteCount: summary))
        }
        listing.list(files.map(\.name))
        listing.untagged = files.count { $0.isSegment && !$0.hasProvenSize }
    }

    /// The files of which an inventory was made.
    package func files(of inventory: SinkInventory) -> [File] {
        guard let hashes = inventory.listing?.hashes else {
            return files.filter { SinkName.identity(in: $0.name) == nil }
        }
        return files.filter { hashes.contains(SinkListing.hash($0.name)) }
    }

    /// The segments that an inventory does not list, and that another cluster than its own has written.
    package func foreignSegments(since inventory: SinkInventory) -> Set<File> {
        guard let hashes = inventory.listing?.hashes, !hashes.isEmpty else { return [] }
        return Set(
            segments.filter {
                !hashes.contains(SinkListing.hash($0.name)) && SinkName.identity(in: $0.name) != inventory.identity
            })
    }

    package var segments: [File] { files.filter(\.isSegment) }

    /// The `Batch.identity` of each writer of segments; nil for those of earlier releases.
    package var writers: Set<String?> { Set(segments.map { SinkName.identity(in: $0.name) }) }

    /// Whether every file of an earlier listing is unchanged, so that what was read of it still holds.
    package func preserves(_ earlier: SinkJobFiles) -> Bool { Set(files).isSuperset(of: earlier.files) }
}
