// `POST /v1/ocr`: one file, recognised by this node's own workers without a batch or a ledger.

import ClusterModel
import Dashboard
import Hummingbird
import ImageSources
import NodeServices
import NodeSupport
import Operations
import Results
import SystemSupport
import Wire
import WorkerPool

extension API {
    /// Longer files would hold a connection for minutes, and their documents would take the node's memory.
    private static let pageLimit: Int = 100
    /// The response is held in memory.
    private static let pdfByteLimit: Int = 256 << 20
    /// Parts of one file that are recognised at the same time.
    private static let partConcurrency: Int = 8
    /// In place of a batch, in job keys.
    private static let noBatch = BatchID(name: "ocr")

    /// - Parameter usual: the format unless the caller names one.
    func recognise(_ call: Call, as usual: DocumentFormat = .text) async throws -> Response {
        var call: Call = call
        let files: [IncomingFile] = try await incoming.receive(&call)
        guard files.count == 1, let file = files.first else {
            throw OperationError.badUsage("this route takes one file", hint: "upload several with POST /v1/jobs")
        }
        let start: ContinuousClock.Instant = .now
        let format: DocumentFormat = call.text("format").flatMap(DocumentFormat.init) ?? usual
        let style: DocumentStyle = call.documentStyle
        var options: [String: String] = call.options
        options["outputs"] = (format.kind ?? .words).preferredOutput.rawValue
        let (language, profile) = try await host.recognition(language: call.language, options: options)
        let records: [ExportRecord] = try await records(of: file, language: language, profile: profile)
        let acceptsPartial: Bool = call.flag("partial")
        let (bytes, warnings): ([UInt8], [String]) = try await BlockingQueue("document").runCancellably {
            [assemblers = host.options.workers] isCancelled in
            let output = BufferedOutput()
            // For a PDF this only checks that no page is missing.
            let document = try SingleDocument(
                format == .pdf ? .json : format, acceptsPartial: acceptsPartial, style: style, to: output)
            for record in records { try document.add(record) }
            do { try document.finish() } catch let error as OperationError where error.code == "pages-missing" {
                throw OperationError.refused("unprocessable", error.message, hint: error.hint)
            }
            guard format == .pdf else { return (output.bytes, document.warnings) }
            let made = try Self.pdf(of: file, records, with: assemblers, until: isCancelled)
            return (made.0, document.warnings + made.1)
        }
        let pageCount: Int = records.compactMap(\.result).map { $0.pages.count - $0.unreadPageCount }.reduce(0, +)
        meter.noteDocument(pageCount: pageCount, taking: .now - start)
        let unused: [String] = RecognitionRequest(options: options).warnings(forOutputs: [
            (format.kind ?? .words).output
        ])
        return Response(bytes, type: format.mediaType).warning(
            warnings + call.styleWarnings + call.overrideWarnings + unused)
    }

    /// The upload with its text layer, and what the caller should know about it. Blocks.
    private static func pdf(
        of file: IncomingFile, _ records: [ExportRecord], with workers: WorkerPoolConfiguration,
        until isCancelled: () -> Bool
    ) throws -> ([UInt8], [String]) {
        let held = RecordBuffer()
        for record in records { try held.add(record) }
        var bytes: [UInt8] = []
        do throws(Failure) {
            let report = try PDFAssembly(held, sources: held.sources).write(
                with: AssemblyPool(workers),
                original: { _ throws(Failure) in try FileSource.openFile(file.path, maximumBytes: .max).get() },
                take: { piece throws(Failure) in
                    guard !isCancelled() else { throw Failure(.interrupted, "the caller has disconnected") }
                    bytes += piece
                    guard bytes.count <= pdfByteLimit else {
                        throw Failure(
                            .tooManyBytes, "the PDF has more than \(pdfByteLimit >> 20) MiB; use POST /v1/jobs")
                    }
                })
            return (bytes, report.warnings)
        } catch {
            throw Self.error(error, of: file)
        }
    }

    /// The results of all pages, in order.
    private func records(of file: IncomingFile, language: String, profile: Profile) async throws -> [ExportRecord] {
        let first: ExportRecord = try await record(of: file, .all, language, profile)
        guard let pageCount = first.result?.filePageCount, PageSplit.isSplit(pageCount: pageCount) else {
            return [first]
        }
        guard pageCount <= Self.pageLimit else {
            throw OperationError.refused(
                "too-large", "the file has \(pageCount) pages, and this route takes \(Self.pageLimit)",
                hint: "upload it with POST /v1/jobs")
        }
        return try await [first]
            + PageSplit.furtherParts(pageCount: pageCount).concurrentMap(limit: Self.partConcurrency) {
                try await record(of: file, $0, language, profile)
            }
    }

    private func record(of file: IncomingFile, _ pages: PageRange, _ language: String, _ profile: Profile) async throws
        -> ExportRecord
    {
        let key: JobKey = JobKeys.key(batch: Self.noBatch, source: file.path, pages: pages)
        let job = JobSpecification(batch: Self.noBatch, source: file.path, pages: pages, language: language)
        var record = ExportRecord(
            job: key.description, source: SourceReference(path: file.name), batch: "", outcome: .done,
            language: language, attempts: 1)
        if case .pages(let first, let last) = pages { (record.page, record.lastPage) = (first, last) }
        switch try await meter.countingPart({ try await workers.work(on: job, as: key, profile: profile) }) {
        case .recognised(let stored), .recognisedFirstPart(let stored, _):
            record.result = try ResultCodec.decode(stored.body)
            return record
        case .failed(let failure):
            let error: OperationError = Self.error(failure, of: file)
            // The other parts may be worth having.
            guard pages != .all, error.code == "unprocessable" else { throw error }
            record.end(as: .failed, Failure(failure.code, failure.detail.replacing(file.path.text, with: file.name)))
            return record
        case .returned: throw OperationError("the node is stopping", hint: "use another node", kind: .unavailable)
        }
    }

    private static func error(_ failure: Failure, of file: IncomingFile) -> OperationError {
        let message: String = failure.text.replacing(file.path.text, with: file.name)
        return switch failure.code {
        case .unsupportedFormat: .refused("unsupported-format", message)
        case .tooManyBytes, .tooManyPixels, .tooManyPages: .refused("too-large", message)
        case .languageUnavailable: .refused("language-not-installed", message, hint: "install it on this node")
        case .undecodable, .emptyFile, .timeout, .cpuLimit: .refused("unprocessable", message)
        default: OperationError(message, hint: "try again", kind: .unavailable, code: failure.code.name)
        }
    }
}
