// What a sink records of the segments and PDFs that it was given (docs/reference/formats.md#sink-layout).
//
// Invariant: a receipt only spares a download. An object that matches none is read, and only its bytes can condemn it.

/// A file or object as a listing of a sink shows it.
package struct SinkObject: Hashable, Sendable {
    /// Its path below the location that was listed.
    package let name: String
    package let byteCount: Int64
    /// Changes with every write: the ETag that the store has returned, or the times of a file.
    package let tag: String
    /// Whether it is in cold storage. A restored copy expires, so it counts too.
    package let isArchived: Bool

    package init(name: String, byteCount: Int64, tag: String = "", isArchived: Bool = false) {
        (self.name, self.byteCount, self.tag, self.isArchived) = (name, byteCount, tag, isArchived)
    }

    /// A hash of all that. The sum of these stands for a listing of any length.
    package var version: UInt64 {
        InventoryHash.of(
            name.utf8, seed: InventoryHash.of(tag.utf8, seed: UInt64(byteCount) << 1 | (isArchived ? 1 : 0)))
    }
}

/// Says that an object had the right bytes while it had a size and a tag.
package struct SinkReceipt: Codable, Hashable, Sendable {
    /// The folder with the files of receipts, each of which is a JSON array.
    package static let folder: String = "receipts"
    /// The most receipts in one file. With the longest names, it stays below `fileByteLimit`.
    package static let fileCount: Int = 2_000
    package static let fileByteLimit: Int = 64 << 20

    package let name: String
    package let bytes: Int64
    package let tag: String
    package let sha256: String
    /// Tells a PDF from its earlier versions; empty for a segment.
    package let results: String

    package init(_ object: SinkObject, sha256: String, results: String = "") {
        (name, bytes, tag, self.sha256, self.results) = (object.name, object.byteCount, object.tag, sha256, results)
    }

    /// The value of `results` for a PDF of these done jobs, each with the hexadecimal digest of its result.
    package static func results(_ parts: [(epoch: UInt32, digest: String)]) -> String {
        String(parts.reduce(0) { $0 &+ InventoryHash.of($1.digest.utf8, seed: UInt64($1.epoch)) } as UInt64, radix: 16)
    }

    /// The same for the PDF that a sink must have of a file; nil if it need have none.
    ///
    /// - Parameter lines: the newest line of each job of the file, in the order of pages.
    package static func results(ofFile lines: [Record]) -> String? {
        var file = FileResult()
        let done: [Record] = lines.filter { file.add($0.part) && $0.outcome == .done }
        guard done.first?.specification.pages == .all, !done.contains(where: \.lacksPDF) else { return nil }
        return results(done.map { ($0.epoch, $0.resultDigest?.hex ?? "") })
    }
}
