// The searchable PDF of some results, put together by a sandboxed worker (docs/internals/workers.md#text-layers).

import ClusterModel
import ImageSources
import PageFormats
import Results
import SystemPackage
import SystemSupport
import WorkerPool

/// Makes one document. Used by exports, `run`, the HTTP API and sinks.
package struct PDFAssembly {
    /// What is known after a document was written.
    package struct Report: Sendable {
        package var warnings: [String] = []
        /// Sources whose originals were not to be had. Their pages are empty.
        package var lost: [SourceReference: Failure] = [:]
    }

    private let records: RecordBuffer
    private let sources: [HeldSource]

    /// - Parameter sources: those of `records`, in the order of their pages.
    package init(_ records: RecordBuffer, sources: [HeldSource]) { (self.records, self.sources) = (records, sources) }

    /// Writes the document. Blocks.
    ///
    /// - Parameters:
    ///   - original: opens the file that was recognised, whose SHA-256 it must check.
    ///   - take: gets the bytes in order.
    /// - Throws: why there is no document. What `take` got is then of no use.
    package func write(
        with workers: AssemblyPool, original: (HeldSource) throws(Failure) -> OpenFile,
        take: ([UInt8]) throws(Failure) -> Void
    ) throws(Failure) -> Report {
        var report = Report()
        // Before a worker is taken, which a failure would cost.
        var only: OpenFile?
        if sources.count == 1, try layers(of: sources[0]) != nil { only = try original(sources[0]) }
        try workers.withWorker { worker throws(Failure) in
            var byteCount: Int64 = 0
            report = try write(with: worker) { source throws(Failure) in
                if let only { only } else { try original(source) }
            } take: { bytes throws(Failure) in
                byteCount += Int64(bytes.count)
                try take(bytes)
            }
            return byteCount
        }
        return report
    }

    private func write(
        with worker: AssemblyProcess, original: (HeldSource) throws(Failure) -> OpenFile,
        take: ([UInt8]) throws(Failure) -> Void
    ) throws(Failure) -> Report {
        var report = Report()
        func perform(_ step: AssemblyStep, on file: OpenFile) throws(Failure) {
            report.warnings = try worker.perform(step, on: file.descriptor, take: take)
            guard file.isUnchanged else {
                throw Failure(.sourceChanged, "the original changed while its PDF was written")
            }
        }
        for (position, source) in sources.enumerated() {
            let isLastSource: Bool = position == sources.count - 1
            func addEmptyPages(_ count: Int, isLast: Bool) throws(Failure) {
                guard count > 0 else { return }
                try perform(
                    isLast ? .lastEmptyPages : .emptyPages, on: try Self.file(Array(repeating: 0x0A, count: count)))
            }
            if let layers = try layers(of: source) {
                let file: OpenFile
                do throws(Failure) { file = try original(source) } catch {
                    report.lost[source.source] = error
                    try addEmptyPages(source.pageCount, isLast: isLastSource)
                    continue
                }
                try perform(.layers, on: try Self.file(layers))
                try perform(isLastSource ? .lastOriginal : .original, on: file)
                continue
            }
            var next: Int = 1
            for row in source.rows {
                guard let (first, count, bytes) = try output(.pdf, ofRow: row, source), first >= next else { continue }
                try addEmptyPages(first - next, isLast: false)
                next = first + count
                try perform(
                    isLastSource && next > source.pageCount ? .lastOriginal : .original, on: try Self.file(bytes))
            }
            try addEmptyPages(source.pageCount + 1 - next, isLast: isLastSource)
        }
        return report
    }

    /// The same into a file. Throws `Failure` for a fault of the document, and `OperationError` for one of the disk.
    package func write(
        to path: [UInt8], with workers: AssemblyPool, original: (HeldSource) throws(Failure) -> OpenFile
    )
        throws -> Report
    {
        var problem: Errno?
        do {
            let file = try FileDescriptor.open(
                bytes: path, .writeOnly, options: [.create, .truncate], permissions: 0o600)
            defer { file.release() }
            return try write(with: workers, original: original) { bytes throws(Failure) in
                do throws(Errno) { try file.write(all: bytes) } catch {
                    problem = error
                    throw Failure(.interrupted, error.reason)
                }
            }
        } catch {
            guard let cause = problem ?? error as? Errno else { throw error }
            throw OperationError(
                "\(SourceReference(bytes: path).text) cannot be written: \(cause.reason)",
                hint: "set TMPDIR to a folder with room")
        }
    }

    /// A line for each page of a file, empty where its job is not done; nil if no job has a layer.
    private func layers(of source: HeldSource) throws(Failure) -> [UInt8]? {
        var (lines, next) = ([UInt8](), 1)
        for row in source.rows {
            guard let (first, count, bytes) = try output(.pdfLayer, ofRow: row, source), first >= next else { continue }
            lines += Array(repeating: 0x0A, count: first - next) + bytes
            next = first + count
        }
        return next == 1 ? nil : lines + Array(repeating: 0x0A, count: max(source.pageCount + 1 - next, 0))
    }

    private func output(_ kind: Profile.Output, ofRow index: Int, _ source: HeldSource) throws(Failure)
        -> (firstPage: Int, pageCount: Int, bytes: [UInt8])?
    {
        let row: ExportRecord
        do { row = try records.record(index) } catch { throw Failure(.engineError, error.message) }
        guard let result = row.result else { return nil }
        guard let bytes = kind == .pdfLayer ? result.textLayers : result.output(kind) else {
            // Its pages would look recognised, and have no text.
            guard result.isWhole, result.output(.pdf) == nil, kind == .pdfLayer else { return nil }
            throw Failure(.engineError, "job \(row.job) has no stored layout; submit it again to a new batch")
        }
        guard result.sourceSHA256 == source.content?.sha256 else {
            throw Failure(.sourceChanged, "the file changed while its pages were recognised; submit it again")
        }
        return (row.page ?? 1, result.pages.count, bytes)
    }

    private static func file(_ bytes: [UInt8]) throws(Failure) -> OpenFile {
        try bytes.withUnsafeBytes { bytes in Result { () throws(Failure) in try OpenFile.holding(bytes) } }.get()
    }
}

extension OpenFile {
    /// Returns this file if it has the bytes that were recognised. Blocks.
    package func verified(as source: HeldSource) throws(Failure) -> OpenFile {
        guard try SourceDigest.compute(self, of: source.source).bytes == source.content?.sha256 else {
            throw Failure(.sourceChanged, "the original has changed since it was recognised; submit it again")
        }
        return self
    }
}
