// `node adapt`: fine-tunes a model on a user's pages (docs/guides/adapt.md).
//
// Invariant: the installed file is the one that has read the held-out pages better, and those were not trained on.

import Adaptation
import ClusterConfiguration
import ClusterModel
import Glibc
import NodeEngine
import OCR
import OCRClient
import PageModel
import Readers
import Results
import SystemPackage
import SystemSupport

extension OperationContext {
    /// Trains the model `name`, and installs it if it is better. Only a batch needs a node. Throws for what prevents a start.
    package func adapt(_ given: AdaptRequest, as name: String) async throws -> AdaptReport {
        let queue = BlockingQueue("adapt")
        let scratch: ScratchFolder = try await queue.run { try ScratchFolder() }
        let folder: String = DataDirectories.absolute(String(decoding: scratch.path, as: UTF8.self))
        var (asked, corrected): (AdaptRequest, [AdaptPage]) = (given, [])
        if let batch = given.batch {
            let limit: Int = given.pageCount ?? AdaptOperation.defaultPageCount.transcribed
            corrected = try await correctedPages(of: batch, limit: limit, in: folder)
            let languages: [String] = corrected.map(\.image.language).sorted()
            let usual: String? = languages.runs(continuing: ==).max { $0.count < $1.count }?.first
            asked.recognition.language = given.recognition.language ?? usual
        }
        let request: AdaptRequest = asked
        let operation: AdaptOperation = try await queue.run {
            try AdaptOperation(AdaptSession(request, self), name: name, folder: folder)
        }
        let isTranscribed: Bool = request.truth != nil || request.batch != nil
        var report = AdaptReport(
            name: name, base: operation.session.base, quality: operation.session.profile.quality.rawValue,
            labels: isTranscribed ? .transcriptions : request.reader != nil ? .reader : .confidentWords)
        do {
            try await operation.run(on: corrected, &report)
        } catch let error as Errno {
            report.problem = OperationError(
                "\(folder) cannot be used: \(error.reason)", hint: "check the free disk space, or set TMPDIR")
        } catch let error as TrainingError {
            report.problem = OperationError(
                "training failed: \(HumanText.printable(error.text))",
                hint: "check the free memory, and the disk space of TMPDIR",
                code: "training_failed")
        } catch {
            report.problem = OperationError(from: error)
        }
        await queue.run { ScratchFolder.remove(scratch.path) }
        return report
    }
}

private struct AdaptOperation: Sendable {
    static let defaultPageCount: (transcribed: Int, others: Int) = (50, 20)

    private(set) var session: AdaptSession
    private let name: String
    private let folder: String
    private let model: TrainedData
    private let properties: ModelProperties
    private let launch: TrainerLaunch
    private let reader: ReaderDefinition?

    /// Checks all that it can before minutes are spent. Blocks.
    init(_ session: AdaptSession, name: String, folder: String) throws {
        (self.session, self.name, self.folder) = (session, name, folder)
        let path: String = ModelDirectory.path(of: session.base, in: session.tessdata)
        func unusable(_ reason: String) -> OperationError {
            OperationError("\(path) cannot be adapted: \(reason)", hint: "choose another --language, or reinstall it")
        }
        // The declaration needs room, too.
        let limit: Int = TrainedData.byteLimit - 1_024 - Vocabulary.byteLimit
        guard let bytes = try? Files.read(path, upTo: limit + 1),
            let properties = ModelProperties(of: session.base, in: session.tessdata)
        else { throw unusable("it is unreadable or damaged") }
        guard bytes.count <= limit else { throw unusable("it is larger than \(TrainedData.byteLimit >> 20) MiB") }
        do throws(TrainingError) {
            model = try TrainedData(bytes)
            _ = try model.trainableNetwork()
        } catch {
            throw unusable(HumanText.printable(error.text))
        }
        guard
            let launch = TrainerLaunch(
                searchPath: session.context.environment["PATH"] ?? "", folder: folder + "/training",
                isConfined: session.settings.worker.sandbox == .on,
                memoryLimitBytes: UInt64(session.settings.worker.memoryByteCount))
        else { throw AdaptProblem.noTrainer }
        (self.launch, self.properties, reader) = (launch, properties, try session.reader())
        try ModelStaging(in: destination(), waits: true).clean(keeping: LineModelFiles.name)
    }

    /// The directory that gets the model. Throws if its name is taken. Blocks.
    private func destination() throws -> String {
        guard !LanguageWords.isReserved(name), ![LanguageSpecification.automatic, "osd", "equ"].contains(name) else {
            throw OperationError.badUsage(
                "'\(name)' is reserved for a language or a published model",
                hint: "choose another --name, such as \(name)_letters")
        }
        let target = try TessdataTarget(.fast, session.settings)
        guard session.request.overwrites || !target.has(name) else {
            throw OperationError.refused(
                "model_exists", "the model \(name) is already installed",
                hint: "choose another --name, or replace it with --overwrite")
        }
        return target.directory
    }

    /// - Parameter corrected: the pages of a batch; empty if the request has sources.
    func run(on corrected: [AdaptPage], _ report: inout AdaptReport) async throws {
        try await session.queue.run { try Files.makeFolder(folder + "/training", permissions: 0o700) }
        let pages: [AdaptPage] =
            corrected.isEmpty
            ? try await pages(&report)
            : try await session.read(corrected.filter { $0.problem == nil }) + corrected.filter { $0.problem != nil }
        let material: AdaptMaterial = await session.queue.run { [labels = report.labels] in
            AdaptMaterial(pages, labels: labels, alphabet: model.alphabet)
        }
        if report.labels == .transcriptions, material.isMostlyHandwritten, properties.suitsLineModel,
            session.lineModels.contains(Profile.handwritingModel)
        {
            var operation: AdaptOperation = self
            if session.profile.quality != .best { operation.session.profile.quality = .auto }
            return try await operation.learnWords(of: pages, &report)
        }
        try material.check(&report)
        for warning in report.labels == .transcriptions ? material.warnings : [] {
            session.context.report(.warning(HumanText.printable(warning)))
        }
        let before: HeldOutScore = await score(material.heldOut)
        report.before = before
        guard before.errors?.characterErrorRate != 0 else {
            throw AdaptProblem.noErrors(with: session.base, report.labels)
        }

        let rehearsal: [LabelledRun] = try await rehearsal(for: material.runs)
        try await session.queue.run { try train(on: TrainingSet(material.runs, rehearsal: rehearsal)) }
        try await installIfBetter(on: material.heldOut, than: before, &report)
    }

    /// Tesseract's network cannot learn handwriting. The new model is the base with the words of the transcriptions.
    private func learnWords(of pages: [AdaptPage], _ report: inout AdaptReport) async throws {
        report.quality = session.profile.quality.rawValue
        let material: HandwrittenMaterial = await session.queue.run { HandwrittenMaterial(pages) }
        try material.check(&report)
        let heldOut: [AdaptPage] = try await session.read(material.heldOut, step: "Reading handwriting")
        if let page = heldOut.first(where: { $0.problem != nil }) {
            throw OperationError(HumanText.printable("\(page.name): \(page.problem ?? "")"), hint: "run `node doctor`")
        }
        let before: HeldOutScore = await score(heldOut)
        report.before = before
        report.wordCount = try await session.queue.run {
            let texts: [String] = material.training.compactMap(\.reference) + [properties.handwrittenWords]
            let words: [String] = Vocabulary.words(in: texts)
            var learnt: ModelProperties = properties
            learnt.handwrittenWords = words.joined(separator: "\n")
            try save(model.adopting(networkOf: model, declaration: learnt.adaptedDeclaration))
            return words.count
        }
        try await installIfBetter(on: heldOut, than: before, &report)
    }

    /// Tests the model in `folder`.
    private func installIfBetter(on heldOut: [AdaptPage], than before: HeldOutScore, _ report: inout AdaptReport)
        async throws
    {
        let reread: [AdaptPage] = try await session.read(heldOut, with: (name, folder), step: "Testing the model")
        for page in reread {
            guard let problem = page.problem else { continue }
            throw OperationError(
                HumanText.printable("the new model failed on \(page.name): \(problem)"), hint: "nothing was installed")
        }
        let after: HeldOutScore = await score(reread)
        report.after = after
        guard after.isBetter(than: before) else { throw AdaptProblem.notImproved(report.labels) }

        report.path = ModelDirectory.path(of: name, in: try await install())
    }

    /// Returns the model's directory. Waits for other installations, so that the training is not lost.
    private func install() async throws -> String {
        while true {
            let directory: String = try await session.queue.run {
                try ModelStaging(in: destination(), waits: true).clean(keeping: LineModelFiles.name)
                // The other installation may have taken the name.
                return try destination()
            }
            do {
                _ = try await session.context.installModels([name], of: .fast, from: folder)
                return directory
            } catch let error as OperationError where error.code == "busy" {
                continue
            }
        }
    }

    private func pages(_ report: inout AdaptReport) async throws -> [AdaptPage] {
        if let truth = session.request.truth {
            let found = try await session.transcribedPages(
                in: truth, limit: session.request.pageCount ?? Self.defaultPageCount.transcribed)
            report.unusedPages = found.unused
            return found.pages
        }
        let limit: Int = session.request.pageCount ?? Self.defaultPageCount.others
        let images: PlanSample<PlanImage> = try await session.list(into: PlanSample(limit: limit)) { $0.add($1) }
        let pages: [AdaptPage] = try await session.sample(of: images.elements, limit: limit)
        guard let reader else { return pages }
        return try await session.ask(reader, about: pages, in: folder + "/pictures")
    }

    /// The lines of a generated page of ordinary print, which a worker draws.
    private func rehearsal(for runs: [LabelledRun]) async throws -> [LabelledRun] {
        guard let generated = await session.queue.run({ RehearsalPage(for: runs, alphabet: model.alphabet) }) else {
            return []
        }
        let path: String = folder + "/rehearsal.pdf"
        try await session.queue.run { try AtomicFile.replace(path, with: generated.file, synchronises: false) }
        var plain: AdaptSession = session
        plain.profile = .standard
        let image = PlanImage(source: SourceReference(path: path), language: session.base)
        let page: AdaptPage = try await plain.read(
            [AdaptPage(image: image)], step: "Preparing a page of ordinary print")[0]
        if let problem = page.problem {
            session.context.report(
                .warning("the model may get worse on ordinary print, which cannot be drawn: \(problem)"))
        }
        return await session.queue.run {
            LabelledPage(page.lines, text: generated.text, isTrusted: true, alphabet: model.alphabet).runs
        }
    }

    /// Trains the network, and saves the new model. Blocks.
    private func train(on set: TrainingSet) throws {
        session.request.progress("Training", 0, set.count)
        let trained: TrainedData = try Trainer(launch).train(model, on: set) {
            session.request.progress("Training", $0, set.count)
        }
        try save(model.adopting(networkOf: trained, declaration: properties.adaptedDeclaration))
    }

    /// Makes `folder` a model directory with the new model. Blocks.
    private func save(_ adapted: TrainedData) throws {
        try AtomicFile.replace(ModelDirectory.path(of: name, in: folder), with: adapted.bytes, synchronises: false)
        let detector: String = DataDirectories.absolute(ModelDirectory.path(of: "osd", in: session.tessdata))
        guard symlink(detector, ModelDirectory.path(of: "osd", in: folder)) == 0 else { throw Errno.latest }
    }

    /// Conventions of spelling and the order of lines are no errors of a model.
    private func score(_ pages: [AdaptPage]) async -> HeldOutScore {
        await session.queue.run {
            let alphabet: Alphabet = model.alphabet
            let scores: [TextScore] = pages.compactMap { page in
                guard let truth = page.reference.map(alphabet.spelling) else { return nil }
                return TextScore(
                    truth: Alphabet.plain(truth), text: Alphabet.plain(ReferenceText(truth).ordering(page.lines.lines)))
            }
            let words: [Word] = pages.flatMap(\.lines.words)
            return HeldOutScore(
                errors: TextScore(of: scores), confidence: words.confidence, characterCount: words.characterCount)
        }
    }
}
