// Runs this node's fallback OCR engines on low-confidence pages (docs/guides/fallback-engines.md).
//
//     worker: page images, fallback requests ──▶ engine ──▶ choice of text ──▶ result with both texts
//                                                  └──unavailable──▶ the job waits, here or on another node
//
// Everything runs on the thread of the job's slot. Meanwhile, the page images are files in the data directory.

import ClusterModel
import FoundationEssentials
import Glibc
import ImageSources
import PageFormats
import Readers
import Synchronization
import SystemSupport
import Wire

/// The fallback OCR engines configured on this node, by name, and the jobs that they are reading.
package final class FallbackEngines: Sendable {
    private struct JobAttempt: Hashable {
        let key: JobKey
        let attempt: UInt32

        init(_ assignment: Assignment) { (key, attempt) = (assignment.key, assignment.attempt) }
    }

    private struct State {
        /// Jobs that are being read again.
        var running: [JobAttempt: SourceCancellation] = [:]
        var isStopped = false
    }

    private let readers: [String: FallbackEngine]
    private let pictures: String
    private let state = Mutex(State())

    /// - Parameter dataDirectory: the readers keep answers, spending and pictures below it.
    init(_ definitions: [ReaderDefinition], conditions: EndpointConditions, dataDirectory: String) {
        let directory = "\(dataDirectory)/readers"
        pictures = "\(directory)/pages"
        guard !definitions.isEmpty else {
            self.readers = [:]
            return
        }
        // Those of an earlier process belong to nobody.
        try? FileManager.default.removeItem(atPath: pictures)
        try? FileManager.default.createDirectory(
            atPath: pictures, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let emptyPage = "\(pictures)/empty.png"
        try? EmptyPage.bytes.write(to: URL(filePath: emptyPage))
        var readers: [String: FallbackEngine] = [:]
        for var definition in definitions {
            if case .command(var command) = definition.access {
                command.readable.append(pictures)
                definition.access = .command(command)
            }
            readers[definition.name] = FallbackEngine(
                definition, directory: directory, emptyPage: emptyPage, conditions: conditions)
        }
        self.readers = readers
    }

    /// Pages that each working reader takes at the same time. Does not wait.
    var turns: [String: Int] { readers.compactMapValues { $0.isWorking ? $0.definition.parallelCount : nil } }

    /// In the order of their names.
    package var status: [Ocr_V1_ReaderStatus] {
        readers.values.sorted { $0.definition.name < $1.definition.name }.map { reader in
            let metrics = reader.metrics
            var status = Ocr_V1_ReaderStatus()
            status.name = reader.definition.name
            status.pages = UInt64(metrics.pageCount)
            status.failed = UInt64(metrics.failedCount)
            status.running = UInt64(metrics.runningCount)
            status.spent = Double(metrics.spentMicros) / 1e6
            status.trouble = metrics.problem ?? ""
            status.languages = reader.definition.languages.sorted()
            return status
        }
    }

    /// Whether low-confidence pages in `language` are worth a job for the named engine. True for an engine that this
    /// node lacks: the node that has it checks again.
    package func mayRead(_ language: String, by name: String) -> Bool {
        readers[name]?.definition.reads(language) ?? true
    }

    // MARK: A job

    /// Takes a page of a job: a PNG, or for an endpoint, which ignores the file's name, perhaps a JPEG.
    package func take(_ assignment: Assignment, page: Int, _ bytes: [UInt8]) {
        let file = picture(of: page, assignment)
        try? FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        // Without it the page stays as Tesseract read it, and says so.
        try? Data(bytes).write(to: file)
    }

    /// Sends the low-confidence pages of a job to its fallback engine, and chooses the text of each page. Blocks.
    ///
    /// - Returns: the result with both texts; a failure where the reader can read no page now; `returned` when it was cancelled.
    package func complete(_ assignment: Assignment, _ outcome: WorkOutcome) -> WorkOutcome {
        defer { try? FileManager.default.removeItem(at: picture(of: 0, assignment).deletingLastPathComponent()) }
        guard let (stored, pageCount) = outcome.recognition, let name = assignment.profile.reader,
            var result = try? ResultCodec.decode(stored.body)
        else { return outcome }
        let cancellation = SourceCancellation()
        guard begin(assignment, cancellation) else { return .returned }
        defer { state.withLock { $0.running[JobAttempt(assignment)] = nil } }
        for index in result.pages.indices {
            guard let fallbackRequest = result.pages[index].notes.fallbackRequest else { continue }
            result.pages[index].notes.fallbackRequest = nil
            let number = assignment.specification.pages.firstPage + index
            let page = ReaderPage(
                path: picture(of: number, assignment).path,
                language: result.pages[index].findings?.language ?? assignment.specification.language,
                dpi: result.pages[index].dpi, job: "\(assignment.key)-\(assignment.epoch)",
                owner: "\(assignment.key)-\(number)")
            do throws(ReaderFailure) {
                guard let reading = try read(page, by: name, cancellation) else { continue }
                Self.choose(reading, of: name, for: &result.pages[index], fallbackRequest)
            } catch {
                if cancellation.isCancelled || error.kind == .cancelled { return .returned }
                if error.isOfReader {
                    return .failed(Failure(.languageUnavailable, "fallback engine \(name): \(error.text)"))
                }
                result.pages[index].notes.fallbackReading = FallbackReading(
                    reader: name, problem: error.text, costMicros: error.costMicros,
                    milliseconds: error.milliseconds ?? 0)
            }
        }
        if result.fallbackPageCount > 0 { result.rewriteOutputs() }
        do throws(ResultCodecError) {
            let whole = try ResultCodec.encode(result)
            return pageCount.map { .recognisedFirstPart(whole, pageCount: $0) } ?? .recognised(whole)
        } catch {
            return .failed(Failure(.tooManyBytes, "the result cannot be stored: \(error.description)"))
        }
    }

    /// Nil where the reader does not read the language.
    private func read(
        _ page: ReaderPage, by name: String, _ cancellation: SourceCancellation
    ) throws(ReaderFailure) -> PageReading? {
        guard let reader = readers[name] else {
            throw ReaderFailure(.unusable, "this node has no such fallback engine", isOfReader: true)
        }
        guard reader.definition.reads(page.language) else { return nil }
        guard access(page.path, R_OK) == 0 else {
            throw ReaderFailure(
                .unreadable,
                "no page image: it is larger than \(Limits.pagePictureByteCount >> 20) MiB, or the disk is full")
        }
        let outcome = BlockingCall.wait(cancellation) { () -> Result<PageReading, ReaderFailure> in
            do throws(ReaderFailure) {
                return .success(try await reader.read(page))
            } catch {
                return .failure(error)
            }
        }
        return try outcome.get()
    }

    /// Notes a reading at its page, and gives the page its text if that is to be kept.
    static func choose(
        _ reading: PageReading, of reader: String, for page: inout PageResult, _ fallbackRequest: FallbackRequest
    ) {
        var isKept = TextChoice.keepsSecond(reading.text, certain: fallbackRequest.certainWords)
        let isUnchecked = reading.confidence == nil && !TextChoice.canJudge(by: fallbackRequest.certainWords)
        let firstConfidence = page.confidence ?? 0
        if isKept, isUnchecked, firstConfidence >= TextChoice.legibleConfidence {
            isKept = TextChoice.resembles(reading.text, first: page.text)
        }
        page.notes.fallbackReading = FallbackReading(
            reader: reader, isKept: isKept, otherText: isKept ? page.text : reading.text,
            costMicros: reading.costMicros, milliseconds: reading.milliseconds)
        guard isKept else { return }
        page.wordCount = reading.text.split(whereSeparator: \.isWhitespace).count
        // Nothing vouches for an unchecked text: its page stays among those that a person should look at.
        page.confidence = isUnchecked ? page.reviewConfidence ?? 0 : reading.confidence
        let rate: Float = page.estimate?.rate ?? 1
        page.notes.estimate = isUnchecked ? ErrorEstimate(rate: rate, cause: .unchecked) : nil
        reading.replaceText(of: &page, engine: reader)
        page.isBlank = false
        page.notes.hasUnreadInk = false
    }

    // MARK: The end

    /// The slot that has it wants it back.
    package func cancel(_ assignment: Assignment) { state.withLock { $0.running[JobAttempt(assignment)] }?.cancel() }

    /// Gives back what is being read, after a while; takes nothing any more. Does not wait.
    package func stop(after deadline: Duration) {
        state.withLock { $0.isStopped = true }
        guard !readers.isEmpty else { return }
        Task { [self] in
            try? await Task.sleep(for: deadline)
            for cancellation in state.withLock({ Array($0.running.values) }) { cancellation.cancel() }
            for reader in readers.values { reader.stop() }
        }
    }

    private func begin(_ assignment: Assignment, _ cancellation: SourceCancellation) -> Bool {
        state.withLock { state in
            guard !state.isStopped else { return false }
            state.running[JobAttempt(assignment)] = cancellation
            return true
        }
    }

    // MARK: Pictures

    /// In a directory of its job.
    private func picture(of page: Int, _ assignment: Assignment) -> URL {
        URL(filePath: pictures).appending(path: "\(assignment.key)-\(assignment.attempt)/\(page).png")
    }
}
