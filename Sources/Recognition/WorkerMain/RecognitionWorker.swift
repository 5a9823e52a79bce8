// The recogniser that a worker process of this product runs.

import ClusterModel
import OCR
import PageFormats
import WorkerPool
import Readers
import Wire

/// Recognises with Tesseract and encodes the result as the ledger stores it.
package struct RecognitionWorker: WorkerRecogniser {
    private let recogniser: Recogniser
    private let node: NodeID

    private let pageDeadline: Duration
    package private(set) var engine: EngineReport
    package private(set) var passedSelfTest: String?

    /// Made inside the sandbox; loads models as jobs ask for them.
    ///
    /// - Parameter fastEngineOff: what `prepare` answered.
    package init(_ hello: WorkerHello, node: NodeID, fastEngineOff: String?) {
        recogniser = Recogniser(
            tessdata: hello.tessdata, bestTessdata: hello.bestTessdata, lineModel: hello.lineModelFiles)
        recogniser.adaptedModels = hello.adaptedModels
        let outcome: SelfTestOutcome =
            fastEngineOff.map(SelfTestOutcome.failed)
            ?? recogniser.startFastEngine(language: hello.language, cachedSelfTests: hello.cachedSelfTests)
        if case .passed(let record) = outcome { passedSelfTest = record }
        if case .failed(let reason) = outcome {
            engine = .library(because: reason)
        } else {
            engine = .fast(networks: FastEngine.instructions)
        }
        pageDeadline = hello.softDeadlineMs == 0 ? .seconds(86_400) : .milliseconds(Int64(hello.softDeadlineMs))
        self.node = node
    }

    /// What the sandbox would forbid. Call it in the worker process, before the sandbox closes.
    ///
    /// - Returns: why the fast functions cannot be used; nil if they can be tried.
    package static func prepare(_ hello: WorkerHello) -> String? {
        Recogniser.keepFreedMemory()
        Recogniser.openDebugOutput()
        let reason: String? = hello.fastEngineOff ?? FastEngine.prepare()
        // Afterwards, because a library may start a thread.
        Recogniser.loadLibraries(optionalCodecs: hello.loadsOptionalCodecs)
        // The job that needs it fails with the reason.
        if let files = hello.lineModelFiles { try? LineModel.loadRuntime(files) }
        return reason
    }

    /// The files outside of the model directories that a worker reads: the targets of links, the line model and adapted models.
    package static func linkedModels(_ hello: WorkerHello) -> [String] {
        [hello.tessdata, hello.bestTessdata].compactMap(\.self).flatMap(ModelDirectory.linkTargets)
            + (hello.lineModelFiles?.readablePaths ?? [])
            + [hello.adaptedModels.flatMap(ModelDirectory.resolved)].compactMap(\.self)
    }

    package var loadedLanguages: [String] { recogniser.loadedLanguages }

    package mutating func recognise(
        image: UnsafeRawBufferPointer, request: WorkerRequest
    ) throws(Failure) -> StoredResult {
        guard request.revisedResult.isEmpty else { return try revise(image, request) }
        guard engine.isFast else { return try read(image, request) }
        let use: EngineUse = FastEngine.isVerified(with: request.profile) ? request.engine : .library
        FastEngine.use(use != .library)
        let started = ProcessorClock.now
        let result = try read(image, request)
        // The library's own functions may take ten times as long; a page's time must not run out for a comparison.
        guard use == .both, started.duration(to: ProcessorClock.now) * 20 < pageDeadline else {
            return result
        }
        FastEngine.use(false)
        // What they cannot do is no difference.
        guard let expected = try? read(image, request, isSecond: true), expected.digest != result.digest else {
            return result
        }
        engine = .library(because: "it read a page differently")
        request.progress.engineDiffers("result \(result.digest.hex) instead of \(expected.digest.hex)")
        return expected
    }

    /// - Parameter isSecond: the node was told of the file's pages; each of them begins once more.
    private func read(
        _ image: UnsafeRawBufferPointer, _ request: WorkerRequest, isSecond: Bool = false
    ) throws(Failure) -> StoredResult {
        let started = ContinuousClock.now
        var limits: RecognitionLimits = request.limits
        limits.pageDeadline = pageDeadline
        let hasFallback: Bool = request.profile.reader != nil
        var recognition = try recogniser.recognise(
            image: image, version: request.fileVersion, language: request.language,
            profile: request.profile,
            pages: request.pages, existing: request.existingOCR, limits: limits,
            tolerance: PageTolerance(
                isRepeated: request.isRepeated,
                lostPages: Dictionary(
                    request.lostPages.map { ($0.number, $0.failure) }, uniquingKeysWith: { first, _ in first })),
            narrow: { pageCount in
                if !isSecond, PageSplit.isSplit(pageCount: pageCount) { request.progress.counted(pageCount) }
                return PageSplit.firstPart(pageCount: pageCount)
            }, pageBegins: { request.progress.pageStarted($0 + (isSecond ? request.limits.maximumPages : 0)) },
            pictureSidePixels: request.pictureSidePixels,
            picture: !hasFallback || isSecond ? nil : { request.progress.picture(of: $0, $1) })
        for index in recognition.pages.indices where !request.terms.isEmpty {
            guard var stored = recognition.pages[index].stored else { continue }
            stored.terms = request.terms
            recognition.pages[index].model = stored.encode(text: recognition.pages[index].text) ?? []
        }
        for index in recognition.pages.indices where hasFallback { recognition.pages[index].requestFallback() }
        let result = JobResult(
            pages: recognition.pages, sourceSHA256: recognition.sourceSHA256, engine: recognition.engine,
            models: recognition.models,
            profileDigest: ProfileDigest.digest(of: request.profile, language: request.language), node: node,
            milliseconds: Int(clamping: (ContinuousClock.now - started).nanoseconds / 1_000_000),
            filePageCount: recognition.pages.count < recognition.pageCount ? recognition.pageCount : nil,
            outputs: recognition.outputs, candidates: recognition.candidates)
        return try stored(result)
    }

    private func revise(_ image: UnsafeRawBufferPointer, _ request: WorkerRequest) throws(Failure) -> StoredResult {
        guard var result = try? ResultCodec.decode(request.revisedResult) else {
            throw Failure(.workerProtocol, "the result of the fallback engine is malformed")
        }
        try result.rewritePDF(from: image, firstPage: request.pages.firstPage, limits: request.limits)
        return try stored(result)
    }

    private func stored(_ result: JobResult) throws(Failure) -> StoredResult {
        do throws(ResultCodecError) {
            return try ResultCodec.encode(result)
        } catch {
            throw Failure(.tooManyBytes, "the result cannot be stored: \(error.description)")
        }
    }
}

extension WorkerHello {
    fileprivate var lineModelFiles: LineModelFiles? { lineModel.flatMap(LineModelFiles.init(directory:)) }
}
