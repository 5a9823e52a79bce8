// Decides from a listing alone which objects of a sink belong to its batch, and which of them are damaged
// (docs/reference/formats.md#sink-layout).
//
// A name is a stem, tags and an ending: `STEM.bIDENTITY.sBYTES.jsonl.zst`. Releases up to 0.3 wrote no tags. Any other
// name is a user's file, whatever its ending.
//
// Invariant: the identity in a name is that of the writer's own `Batch`, never one from the label. A write that outlives
// its batch therefore cannot pass for one of the next batch.

import ClusterModel

/// The tags in the names of segments, summaries and journal files.
package enum SinkName {
    /// The name of a new segment.
    package static func segment(_ stem: String, identity: String, byteCount: Int) -> String {
        "\(tagged(stem, identity: identity)).s\(byteCount)\(SegmentWriter.nameEnding)"
    }

    /// The name of the file which says that a segment was found damaged. It holds the right SHA-256, if that is known.
    package static func mark(of segment: String) -> String { segment + ".damaged" }

    /// The components of the name of a source's PDF.
    package static func pdf(of source: SourceReference, job: JobKey) -> [[UInt8]] {
        [Array("pdf".utf8)] + TreeName.path(of: source, .pdf, job: job.description)
    }

    /// Whether some release gives a segment such a name.
    static func isSegment(_ name: String) -> Bool {
        guard name.hasSuffix(SegmentWriter.nameEnding) else { return false }
        if identity(in: name)?.count == 16, byteCount(in: name) != nil { return true }
        // A node, its process, and a sequence number.
        let stem: [Substring] = name.dropLast(SegmentWriter.nameEnding.count).split(separator: "-")
        return stem.count == 3 && stem[0].count == 8 && stem[1].count == 16 && stem.joined().allSatisfy(\.isHexDigit)
    }

    static func tagged(_ stem: String, identity: String) -> String { "\(stem).b\(identity)" }

    /// The `Batch.identity` of the writer; nil for an object of an earlier release.
    package static func identity(in name: String) -> String? { tag("b", in: name).map(String.init) }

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
        package let object: SinkObject
        /// Nil if the listing has no summary of it.
        package let summary: SinkObject?
        /// Whether a check has found it damaged. It may have been restored since.
        package let isSuspect: Bool
        /// The name of the batch whose jobs it must have; nil without a label.
        package let batch: String?

        package var name: String { object.name }
        package var byteCount: Int64 { object.byteCount }
        package var isSegment: Bool { name.hasSuffix(SegmentWriter.nameEnding) }

        /// Whether its name proves its size. A segment of an earlier release must be read to know that it is whole.
        package var hasProvenSize: Bool { isSegment && SinkName.byteCount(in: name) != nil }

        /// False for a segment that may be of release 0.1, which wrote no summaries.
        package var expectsSummary: Bool { hasProvenSize || summary != nil }
    }

    /// The largest segment that is read: a full one and its last line.
    package static let segmentByteLimit: Int = Limits.segmentByteCount + Limits.segmentLineByteCount

    /// In the order of the listing.
    package private(set) var files: [File] = []
    /// The names of the segments and journal files that are empty or do not have the size in their names.
    package private(set) var damaged: [String] = []
    /// The totals, damaged files included. They change when a segment is deleted, written again, archived or marked.
    package private(set) var listing: SinkListing = SinkListing()

    /// - Parameter label: nil where the sink has lost it.
    package init(_ objects: [SinkObject], of label: SinkLabel?) {
        let journal = SinkJournal(of: label)
        let byName = Dictionary(objects.map { ($0.name, $0) }) { first, _ in first }
        var versions: UInt64 = 0
        for object in objects {
            let (name, size): (String, Int64) = (object.name, object.byteCount)
            let isSegment: Bool = SinkName.isSegment(name)
            guard isSegment ? !journal.isOfRemovedBatch(name) : journal.contains(name) else { continue }
            let summary: SinkObject? = isSegment ? byName[SegmentSummary.name(ofSegment: name)] : nil
            let mark: SinkObject? = byName[SinkName.mark(of: name)]
            for part in [object, summary, mark].compactMap(\.self) {
                versions &+= part.version
                if part.isArchived { listing.archived = part.name }
            }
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
            files.append(File(object: object, summary: summary, isSuspect: mark != nil, batch: label?.batch))
        }
        if versions != 0 { listing.versions = String(versions, radix: 16) }
        listing.list(files.filter { [listing] in !$0.isSuspect && (listing.namesJournals || $0.isSegment) }.map(\.name))
        listing.untagged = files.count { $0.isSegment && !$0.hasProvenSize }
    }

    /// The files of which an inventory was made.
    package func files(of inventory: SinkInventory) -> [File] {
        guard let hashes = inventory.listing?.hashes else {
            return files.filter { SinkName.identity(in: $0.name) == nil }
        }
        let unnamed: String? = inventory.listing?.namesJournals == false ? inventory.identity : nil
        return files.filter {
            hashes.contains(SinkListing.hash($0.name))
                || unnamed != nil && !$0.isSegment && SinkName.identity(in: $0.name) == unnamed
        }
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

    /// The names of the segments whose writers have no journal file here, by `Batch.identity`.
    package var unjournalled: [String: [String]] {
        let journalled: Set<String?> = Set(files.filter { !$0.isSegment }.map { SinkName.identity(in: $0.name) })
        return segments.reduce(into: [:]) { found, file in
            guard let writer = SinkName.identity(in: file.name), !journalled.contains(writer), !file.isSuspect else {
                return
            }
            found[writer, default: []].append(file.name)
        }
    }

    /// Whether every file of an earlier listing is unchanged, so that what was read of it still holds.
    package func preserves(_ earlier: SinkJobFiles) -> Bool { Set(files).isSuperset(of: earlier.files) }
}
