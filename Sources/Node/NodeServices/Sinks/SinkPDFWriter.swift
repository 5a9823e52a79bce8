// Writes the searchable PDFs of a batch with `pdf-layer` to its sink (docs/guides/sinks.md#pdfs).
//
// The parts of a split file belong to different nodes. Each node stores its part's result in `layers/` and then checks
// for the other parts. The last node therefore finds them all, and is responsible for the PDF until it is written.
// A node that misses a layer of a done part waits until it appears, because it may have been stored and deleted.

import ClusterModel
import ImageSources
import Ledger
import Logging
import NodeCore
import Results
import Synchronization
import SystemSupport
import Wire
import WorkerPool

/// A split file's PDF is to be tried again, although nothing is wrong: another node has yet to store a layer.
struct AwaitedLayer: Error {}

/// Assembles searchable PDFs from original files and their text layers, and writes them to the sinks of their batches.
package struct SinkPDFWriter: Sendable {
    private typealias Layer = (pages: PageRange, result: JobResult)

    /// Times that a split file's PDF is written in a row because its parts changed meanwhile.
    private static let roundCount: Int = 3

    /// How long a node waits for the layer of a done part before it takes that part's result from the cluster. Waiting
    /// keeps several nodes from assembling the same PDF.
    private static let layerTimeout: Duration = .seconds(600)
    /// Files for which it waits at the same time.
    private static let waitingLimit: Int = 100_000

    /// Since when this node has waited for the layers of some versions of files.
    private final class Waiting: Sendable {
        let since = Mutex<[Int: ContinuousClock.Instant]>([:])

        /// Forgets the files that have not been tried again, such as those of a removed batch.
        var hasRoom: Bool {
            since.withLock { since in
                if since.count >= waitingLimit { since = since.filter { .now - $0.value < layerTimeout * 2 } }
                return since.count < waitingLimit
            }
        }
    }

    /// What a node has found of a file's layers.
    private enum Layers {
        case all([Layer])
        /// The node of a done part has yet to store its layer.
        case awaited
        /// The file has no done part, or one that runs again and owes the PDF then.
        case notDue
    }

    /// Files that are written at the same time.
    let concurrency: Int
    let workers: AssemblyPool
    let sinks: BatchSinks
    private let waiting = Waiting()

    package init(sinks: BatchSinks, workers: WorkerPoolConfiguration) {
        self.sinks = sinks
        (self.workers, concurrency) = (AssemblyPool(workers), max(4, workers.slots))
    }

    /// Does what the ends of some parts of one file mean for its PDF.
    ///
    /// - Parameter note: gets the receipt for each PDF that is written.
    /// - Throws: `Failure` where the fault is with the file, and other errors where it is with the sink or the cluster.
    func write(_ parts: [ReadRecord], of batch: Batch, to storage: any SinkStorage, note: (SinkReceipt) -> Void)
        async throws
    {
        var own: [PageRange: JobResult] = [:]
        var concerned: [ReadRecord] = []
        for part in parts {
            let result: JobResult? = try part.result.map { try ResultCodec.decode($0.body) }
            guard PDFDeliveryTracker.concernsPDF(part.record, hasLayer: result?.isWhole ?? false) else { continue }
            own[part.record.specification.pages] = result
            concerned.append(part)
        }
        guard var job = concerned.first?.record.specification else { return }
        job.pages = .all
        if let whole = own[.all], whole.filePageCount == nil {
            let first: [Record] = concerned.map(\.record).filter { $0.specification.pages == .all }
            let results: String = SinkReceipt.results(first.map { ($0.epoch, $0.resultDigest?.hex ?? "") })
            return note(try await write([(.all, whole)], results: results, of: job, to: storage))
        }
        let key: Int = concerned.map(\.record.stamp).hashValue
        let since: ContinuousClock.Instant? = waiting.since.withLock { $0[key] }
        for part in concerned where since == nil && (part.result != nil || part.record.specification.pages != .all) {
            // A part without a result empties the layer of its earlier run.
            let name: String = Self.layerName(job, part.record.specification.pages)
            try await storage.write(name, in: "layers", part.result?.body ?? [])
        }
        var pdfDigests: [String]?
        var isWaiting: Bool = false
        defer { waiting.since.withLock { $0[key] = isWaiting ? since ?? .now : nil } }
        let mayWait: Bool = since.map { .now - $0 < Self.layerTimeout } ?? waiting.hasRoom
        for _ in 0...Self.roundCount {
            let file: FileJobs? = try await sinks.questions.file(job.source, in: batch)
            switch PDFDeliveryTracker.turn(for: file?.result ?? FileResult()) {
            case .now: break
            case .nobody: return
            case .laterPart:
                return try await storage.requireLaterPart(of: file, after: own.values.first) { Self.layerName(job, $0) }
            case .retry: throw Failure(.sourceUnreachable, "some of its parts are not in the cluster")
            }
            guard let file, file.jobs.map(\.resultDigest) != pdfDigests else { return }
            var isAllStored: Bool = true
            let layers: [Layer]
            switch try await self.layers(of: file, own, in: storage, mayWait: mayWait, isAllStored: &isAllStored) {
            case .all(let found): layers = found
            case .notDue: return
            case .awaited:
                isWaiting = true
                throw AwaitedLayer()
            }
            // The layer that this node has waited for was stored after its own, so that layer's node has found them all.
            if since != nil, isAllStored, pdfDigests == nil { return }
            let done: [Ocr_V1_JobDetail] = file.jobs.filter { $0.line.part.outcome == .done }
            let results: String = SinkReceipt.results(done.map { ($0.line.epoch, $0.resultDigest) })
            note(
                try await write(
                    layers, results: results, of: JobSpecification(file.jobs[0], batch: batch.id), to: storage))
            // Another node may have written a newer PDF before this one arrived.
            pdfDigests = file.jobs.map(\.resultDigest)
        }
        throw Failure(.sourceUnreachable, "its parts keep changing")
    }

    /// Records on the done ones among a file's parts why it has no PDF. Returns those that it has changed.
    func record(_ failure: Failure, of parts: [ReadRecord]) async throws -> [ReadRecord] {
        guard let source = parts.first?.record.specification.source else { return [] }
        sinks.logger.warning("the PDF of \(source.text) cannot be made: \(failure.text)")
        for part in parts {
            guard let result = try part.result.map({ try ResultCodec.decode($0.body) }), result.isWhole else {
                continue
            }
            try await sinks.changes.admitAll([try Submission(amending: part.record, result, pdfFailure: failure.text)])
            return [part]
        }
        // The file has failed anyway.
        return []
    }

    private static func layerName(_ file: JobSpecification, _ pages: PageRange) -> String {
        "\(file.fileKey)-\(pages.firstPage)"
    }

    /// The results of a file's done parts.
    ///
    /// - Parameter isAllStored: set to false if one of another node had to be taken from the cluster.
    private func layers(
        of file: FileJobs, _ own: [PageRange: JobResult], in storage: any SinkStorage, mayWait: Bool,
        isAllStored: inout Bool
    ) async throws -> Layers {
        var layers: [Layer] = []
        // From the end, where a part is most likely to be missing.
        for part in file.jobs.reversed() where part.line.part.outcome == .done {
            let job = JobSpecification(part, batch: file.batch.id)
            var result: JobResult? = own[job.pages]
            var isStored: Bool = false
            if result == nil,
                let body = try await storage.contents(
                    "layers/" + Self.layerName(job, job.pages), limit: Limits.resultByteCount)
            {
                (result, isStored) = (try? ResultCodec.decode(body), true)
            }
            if result.map({ ResultCodec.digest(of: $0).hex }) != part.resultDigest {
                guard let now = try await sinks.questions.answered([job.key], withResult: true).first, now.hasResult
                else {
                    return .notDue
                }
                let isDelivered: Bool = try !ResultCodec.decode(Array(now.result), withOutputs: false).isWhole
                // The node of a layer that was damaged or overwritten may not come back to this file.
                guard isStored || isDelivered || now.line.part.lacksPDF || !mayWait else { return .awaited }
                isAllStored = false
                do { result = try await sinks.wholeResults(of: [now], in: file.batch).first } catch let error
                    as OperationError where error.kind == .incomplete
                {
                    // Closing the sink has that part recognised again, and it owes the PDF then.
                    return .notDue
                }
            }
            guard var result else { return .notDue }
            result.outputs.removeAll { $0.kind != .pdfLayer }
            layers.append((job.pages, result))
        }
        return layers.isEmpty ? .notDue : .all(layers.reversed())
    }

    private func write(_ layers: [Layer], results: String, of job: JobSpecification, to storage: any SinkStorage)
        async throws -> SinkReceipt
    {
        let key: JobKey = job.fileKey
        let rows: [ExportRecord] = layers.map { pages, result in
            ExportRecord(
                job: key.description, source: job.source, batch: job.batch.name, page: pages.firstPage, outcome: .done,
                language: job.language, attempts: 0, result: result)
        }
        let cancellation = SourceCancellation()
        let (document, warnings, digest): (OpenFile, [String], SourceDigest) = try await withTaskCancellationHandler {
            try await BlockingQueue("sink-pdf").run {
                let (document, warnings) = try assemble(rows, key, job, cancellation)
                return (document, warnings, try SourceDigest.compute(document, of: job.source))
            }
        } onCancel: {
            cancellation.cancel()
        }
        try Task.checkCancellation()
        // First, so that no PDF is without them. The node's log ends with its machine.
        if !warnings.isEmpty {
            let text: [UInt8] = Array(warnings.map { "\(job.source.text): \($0)\n" }.joined().utf8)
            try await storage.write("\(key).txt", in: "pdf-warnings", text)
        }
        let object: SinkObject = try await storage.write(SinkName.pdf(of: job.source, job: key), from: document)
        return SinkReceipt(object, sha256: HexText.text(digest.bytes), results: results)
    }

    /// The document in a file that has no name any more, and the warnings about it. Blocks.
    private func assemble(
        _ rows: [ExportRecord], _ key: JobKey, _ job: JobSpecification, _ cancellation: SourceCancellation
    )
        throws -> (OpenFile, [String])
    {
        let held = RecordBuffer()
        for row in rows { try held.add(row) }
        let original: ResolvedSource = try sinks.resolver.original(
            of: key, job, recogniser: rows.first?.result?.node, cancellation: cancellation
        ).get()
        let scratch = try ScratchFolder()
        defer { withExtendedLifetime((original, scratch)) {} }
        let path: [UInt8] = scratch.path + Array("/document".utf8)
        let report = try PDFAssembly(held, sources: held.sources).write(to: path, with: workers) {
            source throws(Failure) in
            try original.file.verified(as: source)
        }
        for warning in report.warnings { sinks.logger.warning("\(job.source.text): \(warning)") }
        return (try FileSource.openFile(SourceReference(bytes: path), maximumBytes: .max).get(), report.warnings)
    }
}
