// Lists the sources of `node adapt`, and has sandboxed workers read their pages.

import Adaptation
import ClusterConfiguration
import ClusterModel
import NodeEngine
import NodeSupport
import OCR
import OCRClient
import PageFormats
import Results
import Submission
import Synchronization
import SystemSupport

/// One page of a source.
struct AdaptPage: Sendable {
    let image: PlanImage
    /// From 1.
    var number: Int = 1
    /// Its transcription, or a fallback engine's answer.
    var reference: String?
    var isSingleLine: Bool = false
    /// Empty until the page is read.
    var lines = PageLines(lines: [])
    /// Why it cannot be used.
    var problem: String?
    /// Of a page of a batch: its source, of which `image` is a copy, and the lines that `reference` consists of.
    var title: String?
    var correctedLines: [EditableLine] = []

    /// Whether its reference is the recognised text, as in a draft.
    var isUncorrected: Bool { reference?.filter { !$0.isWhitespace } == lines.text.filter { !$0.isWhitespace } }

    var name: String { (title ?? image.source.text) + (max(number, lines.filePageCount) > 1 ? " page \(number)" : "") }
}

/// What drafting and training share.
struct AdaptSession: Sendable {
    /// So many line images count as one page.
    private static let linesPerPage: Int = 30

    let context: OperationContext
    let request: AdaptRequest
    let settings: NodeConfiguration
    let tessdata: String
    /// The model to start from.
    let base: String
    var profile: Profile
    /// Those of `Profile.lineModels` that are installed.
    let lineModels: [String]
    let slotCount: Int
    let queue = BlockingQueue("adapt")

    /// Blocks. Throws `OperationError`.
    init(_ request: AdaptRequest, _ context: OperationContext) throws {
        (self.request, self.context) = (request, context)
        settings = try context.configuration()
        tessdata = try NodeSettings.tessdata(settings)
        let usual: Int = settings.workerCount(cores: MachineShare.current().workerCount)
        slotCount = request.workers ?? usual
        let asked: String = request.recognition.language ?? settings.ocr.language
        let written: String = LanguageSpecification.written(asked) ?? asked
        base =
            LanguageWords.specification(written, installed: ModelDirectory.installed(in: tessdata).sorted()) ?? written
        var profile: Profile = settings.profile
        (profile.quality, profile.models, profile.reader) = (.better, .fast, nil)
        lineModels = NodeSettings.optionalModels(settings, tessdata: tessdata).lineModel?.modelNames ?? []
        profile.autoModels = lineModels
        self.profile = try profile.applying(request.recognition.options)
        guard LanguageSpecification.names(in: base)?.count == 1, !LanguageSpecification.isAutomatic(base) else {
            throw OperationError.badUsage(
                "'\(base)' is not a single model", hint: "name the pages' main language, such as --language deu")
        }
        let needed: [String] = [base] + (self.profile.needsDetector ? ["osd"] : [])
        let missing: [String] = needed.flatMap { ModelDirectory.missing(specification: $0, in: tessdata) }
        guard missing.isEmpty else {
            throw OperationError(
                "no model for \(missing.joined(separator: ", ")) in \(tessdata)",
                hint: ModelDirectory.installHint(for: missing, in: tessdata), kind: .refused)
        }
    }

    /// Lists every image into a value.
    func list<Value: Sendable>(into initial: Value, _ add: @escaping @Sendable (inout Value, PlanImage) -> Void)
        async throws -> Value
    {
        let feed: SourceFeed = try await context.choosingImages(of: try await context.feed(request.list))
        defer { context.report(.phaseEnded) }
        return try await queue.run {
            var value: Value = initial
            try context.listImages(of: feed, language: { _ in base }) { if let image = $1 { add(&value, image) } }
            return value
        }
    }

    /// Reads up to `limit` pages, spread over the files and over each file's pages.
    func sample(of images: [PlanImage], limit: Int) async throws -> [AdaptPage] {
        // Only a worker can count a file's pages.
        let first: [AdaptPage] = try await read(images.map { AdaptPage(image: $0) })
        var (kept, further, remaining): ([AdaptPage], [AdaptPage], Int) = ([], [], limit)
        for (index, page) in first.sorted(by: { $0.lines.filePageCount < $1.lines.filePageCount }).enumerated() {
            let total: Int = min(page.lines.filePageCount, Limits.filePageCount)
            let count: Int = min(total, remaining / (first.count - index))
            remaining -= count
            for number in (0..<count).map({ 1 + (2 * $0 + 1) * total / (2 * count) }) {
                if number == 1 {
                    kept.append(page)
                } else {
                    further.append(AdaptPage(image: page.image, number: number))
                }
            }
        }
        return try await kept + read(further, step: "Reading further pages")
    }

    /// Reads up to `limit` of the pages that have a transcription. Also returns the files that are of no use.
    func transcribedPages(in path: String, limit: Int) async throws -> (
        pages: [AdaptPage], unused: [(page: String, reason: String)]
    ) {
        let listed: TruthFolder = try await list(into: try await queue.run { try TruthFolder(path) }) { $0.offer($1) }
        let (pairs, lone) = try await queue.run {
            var folder: TruthFolder = listed
            let pairs = try folder.pairs(limit: limit * Self.linesPerPage + 1) { context.report(.warning($0)) }
            return (pairs, folder.loneTranscriptions.names)
        }
        var unused: [(page: String, reason: String)] = lone.map { ($0, "it is not the transcription of any image") }
        var (whole, single) = (
            PlanSample<AdaptPage>(limit: limit), PlanSample<AdaptPage>(limit: limit * Self.linesPerPage)
        )
        for (image, truth) in pairs {
            let filled: [Int] = truth.pages.indices.filter { !truth.pages[$0].allSatisfy(\.isWhitespace) }
            if filled.isEmpty { unused.append((image.source.text, "its transcription is empty")) }
            for index in filled {
                let page = AdaptPage(
                    image: image, number: index + 1, reference: truth.pages[index], isSingleLine: truth.isOfLine)
                if truth.isOfLine { single.add(page) } else { whole.add(page) }
            }
        }
        let chosen: [AdaptPage] = whole.elements + single.elements
        var isSampled: Bool = chosen.count < whole.count + single.count
        let undivided = Set(pairs.filter { $0.truth.pages.count == 1 }.map(\.image))
        var (pages, room): ([AdaptPage], Int) = ([], limit - whole.elements.count)
        for page in try await read(chosen) {
            let isLonger: Bool = 10 * (page.reference?.count ?? 0) > 11 * page.lines.text.count
            guard undivided.contains(page.image), page.lines.filePageCount > 1, isLonger else {
                pages.append(page)
                continue
            }
            let count: Int = min(room, page.lines.filePageCount - 1)
            (room, isSampled) = (room - count, isSampled || count < page.lines.filePageCount - 1)
            pages += try await dividing(page, furtherCount: count)
        }
        if isSampled {
            context.report(.note("only part of the transcriptions is used; raise --pages (\(limit)) to use more"))
        }
        return (pages, unused)
    }

    /// The pages of a file whose transcription has no page breaks.
    private func dividing(_ first: AdaptPage, furtherCount: Int) async throws -> [AdaptPage] {
        let further: [AdaptPage] = (0..<furtherCount).map { AdaptPage(image: first.image, number: $0 + 2) }
        let pages: [AdaptPage] = try await [first] + read(further, step: "Reading further pages")
        let texts: [String] = await queue.run {
            ReferenceText(first.reference ?? "").divided(among: pages.map(\.lines.text))
        }
        return zip(pages, texts).map { page, text in
            var page: AdaptPage = page
            page.reference = text
            return page
        }
    }

    /// Recognises pages, with the base model unless another is given.
    func read(
        _ pages: [AdaptPage], with model: (name: String, directory: String)? = nil, step: String = "Reading pages"
    ) async throws -> [AdaptPage] {
        try await process(pages, as: .lines, with: model, step: step) { page, body in
            if let lines = PageLines(encoded: body) {
                page.lines = page.correctedLines.isEmpty ? lines : lines.selecting(page.correctedLines)
            } else {
                page.problem = "its worker's answer is invalid"
            }
        }
    }

    /// Gives each page to a worker, and its answer to `take`. A page that fails gets a `problem`.
    func process(
        _ pages: [AdaptPage], as product: SampleWorkers.Product, with model: (name: String, directory: String)? = nil,
        step: String,
        take: @escaping @Sendable (inout AdaptPage, [UInt8]) async -> Void
    ) async throws -> [AdaptPage] {
        guard !pages.isEmpty else { return [] }
        let workers: SampleWorkers = try await queue.run {
            let workers = SampleWorkers(
                alone: NodeSettings.workers(
                    settings, slotCount: min(slotCount, pages.count), tessdata: model?.directory ?? tessdata),
                stores: try StoreAccess.stores(settings, environment: context.environment),
                prefetchBytes: settings.worker.prefetchByteCount, product: product)
            workers.start()
            return workers
        }
        let done = Mutex<Int>(0)
        request.progress(step, 0, pages.count)
        let processed: [AdaptPage] = try await pages.indices.concurrentMap(limit: workers.slotCount + 1) { index in
            var page: AdaptPage = pages[index]
            let job: Assignment = assignment(of: page, index: index, language: model?.name ?? base, product: product)
            let outcome: WorkOutcome = await withCheckedContinuation { end in
                workers.recognise(job) { end.resume(returning: $1) }
            }
            switch outcome {
            case .recognised(let result), .recognisedFirstPart(let result, _): await take(&page, result.body)
            case .failed(let failure): page.problem = failure.text
            case .returned: page.problem = "it was interrupted"
            }
            done.withLock { done in
                done += 1
                request.progress(step, done, pages.count)
            }
            return page
        }
        await queue.run { workers.stop() }
        return processed
    }

    private func assignment(of page: AdaptPage, index: Int, language: String, product: SampleWorkers.Product)
        -> Assignment
    {
        var profile: Profile = profile
        if product == .pictures { profile.reader = request.reader }
        if page.isSingleLine {
            (profile.pageSegmentationMode, profile.quality, profile.rotatesPages) = (
                PageLines.singleLineMode, .plain, false
            )
        }
        var image: PlanImage = page.image
        image.language = language
        return image.assignment(index, profile, pages: .pages(first: page.number, last: page.number))
    }
}
