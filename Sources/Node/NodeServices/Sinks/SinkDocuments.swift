// The finished PDFs of a batch with `pdf-layer`, which each node writes to the sink for its own results.
//
// The parts of a long file belong to different nodes, and leave the cluster one by one. Each is therefore stored in
// `layers/`, and a node that has stored one looks for the others: the last of them finds all.
//
// Invariant: a result counts as delivered only when its PDF is in the sink, or its part is and another is still missing.

import ClusterModel
import ImageSources
import Logging
import Results
import SystemPackage
import SystemSupport
import Wire
import WorkerPool

/// Writes them for one node.
package struct SinkDocuments: Sendable {
    /// A job that has ended, with only its layer among its outputs.
    struct Job: Sendable {
        let record: Record
        let result: JobResult?

        init(_ record: Record, _ result: JobResult?) {
            var result: JobResult? = result
            result?.outputs.removeAll { $0.kind != .pdfLayer }
            (self.record, self.result) = (record, result)
        }
    }

    /// Files that are written at the same time.
    private static let concurrency: Int = 4

    private let workers: WorkerPoolConfiguration
    private let resolver: SourceResolver
    private let logger: Logger

    package init(workers: WorkerPoolConfiguration, resolver: SourceResolver, logger: Logger) {
        (self.workers, self.resolver, self.logger) = (workers, resolver, logger)
    }

    /// Writes the documents that these jobs complete. Returns why jobs must stay in the cluster.
    func write(_ jobs: [Job], to place: any SinkStorage) async throws -> [JobKey: String] {
        let files: [[Job]] = Array(Dictionary(grouping: jobs, by: \.record.specification.source).values)
        let problems: [[(JobKey, String)]] = try await files.concurrentMap(limit: Self.concurrency) { parts in
            do {
                try await write(file: parts, to: place)
                return []
            } catch let failure as Failure {
                let name: String = parts[0].record.specification.source.text
                return parts.map { ($0.record.key, "the PDF of \(name) cannot be made: \(failure.text)") }
            }
        }
        return Dictionary(problems.joined()) { first, _ in first }
    }

    private func write(file parts: [Job], to place: any SinkStorage) async throws {
        let job: JobSpecification = parts[0].record.specification
        let key: JobKey = JobKeys.key(batch: job.batch, source: job.source, pages: .all)
        func name(_ pages: PageRange) -> String { "\(key)-\(pages.firstPage)" }
        var results: [(pages: PageRange, result: JobResult?)] = []
        if job.pages == .all, parts[0].result?.filePageCount == nil {
            guard let result = parts[0].result else { return }
            results = [(.all, result)]
        } else {
            for part in parts {
                // A part without a result is an empty object.
                let body: [UInt8] = try part.result.map { try ResultCodec.encode($0).body } ?? []
                let file: OpenFile = try body.withUnsafeBytes { try OpenFile.holding($0) }
                try await place.write(
                    ["layers", name(part.record.specification.pages)].map { Array($0.utf8) }, from: file)
            }
            func stored(_ pages: PageRange) async throws -> JobResult?? {
                guard let body = try await place.contents("layers/" + name(pages), limit: Limits.resultByteCount) else {
                    return nil
                }
                return .some(body.isEmpty ? nil : try ResultCodec.decode(body))
            }
            guard let first = try await stored(.all) ?? nil else { return }
            // From the end, where a part is most likely to be missing.
            for pages in PageSplit.furtherParts(pageCount: first.filePageCount ?? 0).reversed() {
                guard let part = try await stored(pages), part.map({ $0.sourceSHA256 == first.sourceSHA256 }) ?? true
                else { return }
                results.append((pages, part))
            }
            results = [(.all, first)] + results.reversed()
        }
        let rows: [ExportRecord] = results.map { pages, result in
            ExportRecord(
                job: key.description, source: job.source, batch: job.batch.name, page: pages.firstPage, outcome: "",
                language: job.language, attempts: 0, result: result)
        }
        var whole: JobSpecification = job
        whole.pages = .all
        let document: OpenFile = try await BlockingQueue("sink-pdf").run { [whole] in try assemble(rows, key, whole) }
        try await place.write([Array("pdf".utf8)] + job.source.pdfPath(job: key.description), from: document)
    }

    /// The document in a file that has no name any more. Blocks.
    private func assemble(_ rows: [ExportRecord], _ key: JobKey, _ job: JobSpecification) throws -> OpenFile {
        let held = HeldRecords()
        for row in rows { try held.add(row) }
        let original: ResolvedSource = try resolver.original(of: key, job, cancellation: SourceCancellation()).get()
        let scratch = try ScratchFolder()
        defer { withExtendedLifetime((original, scratch)) {} }
        let path: [UInt8] = scratch.path + Array("/document".utf8)
        let report = try PDFAssembly(held, sources: held.sources).write(to: path, with: workers) {
            source throws(Failure) in
            try original.file.verified(as: source)
        }
        for warning in report.warnings { logger.warning("\(job.source.text): \(warning)") }
        return try FileSource.openFile(SourceReference(bytes: path), maximumBytes: .max).get()
    }
}
