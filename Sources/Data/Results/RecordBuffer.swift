// The rows of one document, kept until its last has come.

import ClusterModel
import SystemPackage
import SystemSupport
internal import Wire

/// Results beyond the first megabytes wait in a temporary file.
package final class RecordBuffer {
    private static let memoryByteLimit: Int = 16 << 20

    /// The rows that were added, without their texts and outputs. `record(_:)` returns a whole row.
    package private(set) var summaries: [ExportRecord] = []
    private var results: [Int: JobResult] = [:]
    /// The byte ranges of the results in the temporary file, by row index.
    private var ranges: [Int: (offset: Int64, count: Int)] = [:]
    private var memoryByteCount: Int = 0
    private var file: (folder: ScratchFolder, descriptor: FileDescriptor, byteCount: Int64)?

    package init() {}

    deinit { file?.descriptor.release() }

    package func add(_ record: ExportRecord) throws(ExportError) {
        defer { summaries.append(record.withoutBodies) }
        guard let result = record.result else { return }
        memoryByteCount +=
            result.outputs.reduce(0) { $0 + $1.bytes.count }
            + result.pages.reduce(0) { $0 + $1.text.utf8.count + $1.model.count }
        guard memoryByteCount > Self.memoryByteLimit else { return results[summaries.count] = result }
        do {
            let body: [UInt8] = try ResultCodec.encode(result).body
            if file == nil {
                let folder = try ScratchFolder()
                let path: [UInt8] = folder.path + Array("/results".utf8)
                file = (
                    folder, try FileDescriptor.open(bytes: path, .readWrite, options: .create, permissions: 0o600), 0
                )
            }
            try file?.descriptor.write(all: body)
            ranges[summaries.count] = (file?.byteCount ?? 0, body.count)
            file?.byteCount += Int64(body.count)
        } catch {
            throw ExportError(
                "a result cannot be kept in a temporary file: \(error)", hint: "set TMPDIR to a folder with room")
        }
    }

    /// A whole row.
    package func record(_ index: Int) throws(ExportError) -> ExportRecord {
        var record: ExportRecord = summaries[index]
        record.result = results[index]
        guard let range = ranges[index], let file else { return record }
        do {
            var body = [UInt8](repeating: 0, count: range.count)
            _ = try body.withUnsafeMutableBytes { try file.descriptor.read(fromAbsoluteOffset: range.offset, into: $0) }
            record.result = try ResultCodec.decode(body)
        } catch {
            throw ExportError("a result cannot be read from its temporary file: \(error)")
        }
        return record
    }

    /// The rows of each source, in the order in which they came.
    package var sources: [HeldSource] {
        var sources: [HeldSource] = []
        for (index, row) in summaries.enumerated() {
            if index == 0 || summaries[index - 1].source != row.source {
                sources.append(HeldSource(source: row.source, rows: index..<index))
            }
            sources[sources.count - 1].take(row)
        }
        return sources
    }
}

/// The rows of one file among `RecordBuffer`.
package struct HeldSource: Sendable {
    package let source: SourceReference
    package private(set) var rows: Range<Int>
    /// 1 for a file that could not be opened.
    package private(set) var pageCount: Int = 1
    /// The SHA-256 of the file and a job of it; nil if none is done.
    package private(set) var content: (sha256: [UInt8], job: String)?

    fileprivate init(source: SourceReference, rows: Range<Int>) { (self.source, self.rows) = (source, rows) }

    fileprivate mutating func take(_ row: ExportRecord) {
        rows = rows.lowerBound..<(rows.upperBound + 1)
        guard content == nil, let result = row.result else { return }
        (pageCount, content) = (result.filePageCount ?? result.pages.count, (result.sourceSHA256, row.job))
    }
}

/// The position of a source within a document that `--join` makes from several sources.
package struct JoinedPosition: Hashable, Sendable {
    package let document: SourceReference
    /// Pages before the source's first, and pages of the document.
    package let offset: Int
    package let pageCount: Int
    /// The source stands earlier in the document too. Its jobs are counted there.
    package let isRepeat: Bool

    package init(document: SourceReference, offset: Int, pageCount: Int, isRepeat: Bool = false) {
        (self.document, self.offset, self.pageCount, self.isRepeat) = (document, offset, pageCount, isRepeat)
    }
}

/// A searchable PDF on its way to a writer.
package struct AssembledPDF: Hashable, Sendable {
    /// A temporary file, which the writer takes with the first row. Nil where the document is unfinished, or is there already.
    package let path: [UInt8]?
    /// A hash of everything that it was made of.
    package let recipe: UInt64

    package init(path: [UInt8]?, recipe: UInt64) { (self.path, self.recipe) = (path, recipe) }
}
