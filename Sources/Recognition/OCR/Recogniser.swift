// Bytes in, text out: the whole of what a worker process does with an image.

import CArchive
import CPoppler
import CTesseract
import ClusterModel
import SystemSupport

/// Recognises images, one at a time. Keeps the handles of the language sets used last, because loading models takes
/// longer than recognising a small page.
///
/// Not for concurrent use: one per worker process. Within a process the environment variable `OMP_THREAD_LIMIT=1` must
/// have been set when it started.
package final class Recogniser {
    /// Directory of the `*.traineddata` files.
    package let tessdata: String
    /// Directory of the better ones; nil where there are none.
    private let bestTessdata: String?
    /// The directory for the languages that name an `AdaptedModel`.
    package var adaptedModels: String?
    private let lineModelFiles: LineModelFiles?
    private var loadedLineModel: LineModel?
    private let handleCount: Int
    /// The one used last comes first.
    private var engines: [Engine] = []
    private var detector: OrientationDetector?
    private var detectorDigest: String?
    /// Directories whose model `osd` is known to load.
    private var soundDetectors: Set<String> = []
    /// Digests of what `auto…` chooses from, by specification.
    private var candidateDigests: [String: String] = [:]
    /// What the latest job could choose from. Listing the models costs as much as converting a page.
    private var choices: (key: [String], folder: ModelFileInfo?, models: [NamedModel]) = ([], nil, [])
    /// Those of the current job.
    private var lists = WordLists()
    private var knownFiles = KnownFiles()

    /// - Parameters:
    ///   - tessdata: directory of the models, see `ModelDirectory.locate`.
    ///   - bestTessdata: that of the better models, see `ModelDirectory.locateBest`.
    ///   - lineModel: what `Profile.Quality.best` reads with; loaded at its first use.
    ///   - handleCount: language sets kept loaded, 1 or more; each takes some tens of megabytes.
    package init(tessdata: String, bestTessdata: String? = nil, lineModel: LineModelFiles? = nil, handleCount: Int = 12)
    {
        self.tessdata = tessdata
        self.bestTessdata = bestTessdata
        lineModelFiles = lineModel
        self.handleCount = max(handleCount, 1)
    }

    /// Specifications whose models are loaded, the one used last first.
    package var loadedLanguages: [String] {
        candidateDigests.keys.sorted()
            + engines.map {
                $0.tessdata == tessdata || $0.tessdata == adaptedModels ? $0.language : "\($0.language) (best)"
            }
    }

    /// Keeps memory that is freed for the next page, up to a limit. For worker processes, once, at their start.
    package static func keepFreedMemory() { ocr_keep_freed_memory() }

    /// Lets Tesseract open its debug output now. Call it before a sandbox forbids to open files for writing: Tesseract
    /// opens even `/dev/null` only at its first message, and keeps it.
    package static func openDebugOutput() { ocr_open_debug_output() }

    /// Loads what decoders would load at their first use. Call it before a sandbox forbids that.
    ///
    /// - Parameter optionalCodecs: whether those for JPEG XL, HEIF and DjVu are among them.
    package static func loadLibraries(optionalCodecs: Bool = true) {
        if optionalCodecs { OptionalFormat.loadLibraries() }
        book_archive_prepare()
        pdf_prepare(Installation.current.carried("poppler"))
    }

    /// The first of a profile's variables that this Tesseract does not have, or whose value is not of its type.
    package static func invalidVariable(in profile: Profile) -> String? {
        TesseractVariables.pairs(in: profile.variables).first { !ocr_is_variable($0.name, $0.value) }.map {
            "\($0.name)=\($0.value)"
        }
    }

    /// "tesseract 5.3.0 leptonica-1.82.0".
    package static var engineVersion: String { Engine.version }

    /// The instruction set whose code Tesseract has chosen on this processor: "AVX512", "AVX2", "AVX", "SSE4.1", "NEON",
    /// "generic"; nil where it does not tell. Sums of other code differ in their last bits.
    package static var instructionSet: String? { ocr_instruction_set().map { String(cString: $0) } }

    /// Recognises the pages of an image file. The same bytes, language and profile give the same texts, whatever was
    /// recognised before.
    ///
    /// - Parameters:
    ///   - image: the file's bytes.
    ///   - version: tells this file from all others, so that its next part need not read all of it again.
    ///   - language: "deu" or "deu+eng"; "auto" or "auto+deu+eng" finds out page by page which one it is.
    ///   - pages: of a range, the pages that the file has; none of them is `undecodable`.
    ///   - narrow: told the file's number of pages where `pages` is all of them, before any is decoded; answers which
    ///     ones are wanted.
    ///   - pageBegins: told the number of each page, counted from 1, before it is decoded.
    ///   - picture: takes the pages that were not read with certainty, as image files, each after its `pageBegins`.
    ///   - pictureSidePixels: their size; see `OriginalPage.encoded`.
    ///   - existing: the OCR that the file has already. A PDF does without, and an archive contains its own.
    ///   - tolerance: what may cost one page of several.
    /// - Throws: the first failure of a page where no page can be read, or where it is not the page's own: else the page's
    ///   result says why it was not read.
    package func recognise(
        image: UnsafeRawBufferPointer, version: [Int64]? = nil, language: String, profile: Profile,
        pages: PageRange = .all, existing: ExistingOCR? = nil,
        limits: RecognitionLimits = RecognitionLimits(), tolerance: PageTolerance = PageTolerance(),
        narrow: (_ pageCount: Int) -> PageRange = { _ in .all },
        pageBegins: (Int) -> Void = { _ in }, pictureSidePixels: Int = 0, picture: ((Int, [UInt8]) -> Void)? = nil
    ) throws(Failure) -> Recognition {
        defer { ocr_release_spare_memory() }
        let directory = try directory(of: language, profile.models)
        try check(profile, language: language, in: directory)
        // The node notices a removed detector only after a moment, and the job must not be read without it meanwhile.
        guard !profile.needsHandwriting || lineModelFiles?.readsHandwriting == true else {
            throw Failure(.languageUnavailable, "no handwriting model; run `node models install handwriting`")
        }
        lists = WordLists(words: profile.userWords, patterns: profile.userPatterns)
        var outputs = OutputCollector(profile.outputs)
        let known: KnownFiles.File = knownFiles.file(image, version: version)
        let decoder = try ImageDecoder(
            image, pages: pages, resolution: profile.dpi, limits: limits, index: known.index, opened: known.opened,
            narrow: narrow)
        defer { knownFiles.note(decoder.archive, of: known) }
        var results: [PageResult] = []
        var models: [String] = []
        let lines: String? = try profile.needsLineModel ? lineModel().model : nil
        let candidates: String? =
            try LanguageSpecification.isAutomatic(language)
            ? LanguageCandidates.digest(
                ofModels: candidateModels(language, in: directory) + (lines.map { "," + $0 } ?? "")) : nil
        let (key, folder) = ([language, directory] + profile.autoLanguages, ModelDirectory.facts(ofPath: directory))
        if candidates != nil, (key, folder) != (self.choices.key, self.choices.folder) {
            self.choices = (
                key, folder, LanguageCandidates.models(language, in: directory, recorded: profile.autoLanguages)
            )
        }
        let choices: [NamedModel] = candidates == nil ? [] : self.choices.models
        let isImage: Bool = decoder.document == nil && decoder.archive == nil
        var existing: ExistingPages? = existing.flatMap {
            isImage ? ExistingPages($0, pageCount: decoder.pageCount) : nil
        }
        let passedOver: String? =
            decoder.pageNumbers.contains(1) ? decoder.archive?.index.remark(readsOCR: profile.readsExistingOCR) : nil
        var firstFailure: Failure?
        // What the notes of unread pages say of the file, for a failure that takes their place.
        var unnamed: [String] = []
        for number in decoder.pageNumbers {
            pageBegins(number)
            var engine: Engine?
            let job = PageJob(
                number: number, language: language, directory: directory, profile: profile, limits: limits,
                deadline: ProcessorClock.now + limits.pageDeadline, candidates: choices, keepsPicture: picture != nil,
                used: { used in
                    engine = used
                    models += used.models.split(separator: ",").map(String.init).filter { !models.contains($0) }
                })
            let member: String? = decoder.member(ofPage: number)
            var page: ReadPage
            do throws(Failure) {
                if let failure = tolerance.lostPages[number] { throw failure }
                if let archive = decoder.archive, profile.readsExistingOCR {
                    existing = try ExistingPages(ofPage: number, in: archive, previous: existing)
                }
                page = try read(decoder, job, beside: existing)
                if page.result.needsFallback, let bytes = page.original?.encoded(sidePixels: pictureSidePixels) {
                    picture?(number, bytes)
                }
            } catch {
                // A handle that was interrupted is not trusted again; loading another costs less than a wrong result.
                if let engine { forget(engine) }
                let own = Failure(error.code, (member.map { "\($0): " } ?? "") + error.detail)
                let source: (ImageDecoder, Int)? = try? decoder.source(ofPage: number)
                let parts: [String] = source?.1 == 1 ? source?.0.document?.unreadParts ?? [] : []
                unnamed += parts + (number == 1 ? [passedOver].compactMap(\.self) : [])
                if number == decoder.pageCount, let damage = decoder.archive?.index.damage { unnamed.append(damage) }
                guard decoder.pageNumbers.count > 1 else { throw own.adding(unnamed) }
                let failure = Failure(error.code, "page \(number): \(own.detail)")
                // What is wrong with a member's file costs only that member.
                let isOfMember: Bool = member != nil && [.emptyFile, .tooManyBytes, .tooManyPages].contains(error.code)
                guard isOfMember || tolerance.allows(error, of: number), !decoder.isCutOff else { throw failure }
                firstFailure = firstFailure ?? failure
                page = ReadPage(unread: own, job)
                for part in parts { page.result.notes.add(remark: part) }
            }
            page.result.notes.member = member
            if number == 1, let passedOver { page.result.notes.add(remark: passedOver) }
            if number == decoder.pageCount, let damage = decoder.archive?.index.damage {
                page.result.notes.damage = page.result.notes.damage.map { "\($0); \(damage)" } ?? damage
            }
            results.append(page.result)
            try outputs.take(page.stored)
        }
        // The first part of a long file must succeed, for the others to become jobs.
        let leadsOthers: Bool = pages == .all && decoder.pageNumbers.count < decoder.pageCount && decoder.archive != nil
        if let firstFailure, results.allSatisfy(\.notes.isUnread), !leadsOthers { throw firstFailure.adding(unnamed) }
        let bodies: [OutputBody] = try outputs.finish { [layers = outputs.layers] byteLimit throws(Failure) in
            let (bytes, remarks) = try SearchablePDF.selfContained(
                image, pages: decoder.pageNumbers, layers, index: decoder.archive?.index, limits: limits,
                byteLimit: byteLimit)
            for remark in remarks { results[0].notes.add(remark: remark) }
            return bytes
        }
        // It decided, too.
        if candidates != nil || profile.needsDetector, let detector = try detectorModel() { models.append(detector) }
        if let lines { models.append(lines) }
        let engine = EngineName(
            libraries: Engine.version, quality: profile.quality, runtime: lines == nil ? nil : LineModel.runtimeVersion)
        return Recognition(
            pages: results, pageCount: decoder.pageCount, sourceSHA256: known.sha256,
            engine: engine.text, models: models.joined(separator: ","),
            outputs: bodies, candidates: candidates)
    }

    private func directory(of language: String, _ models: Profile.ModelSet) throws(Failure) -> String {
        switch models {
        case .fast: return AdaptedModel.all(in: language).isEmpty ? tessdata : adaptedModels ?? tessdata
        case .best:
            guard let bestTessdata else {
                throw Failure(.languageUnavailable, "no models of tessdata_best; run `node models install best`")
            }
            return bestTessdata
        }
    }

    /// What can be refused before the image is examined.
    private func check(_ profile: Profile, language: String, in directory: String) throws(Failure) {
        let mode = profile.pageSegmentationMode
        guard (0...13).contains(mode), mode != 0, mode != 2 else {
            throw Failure(.engineError, "page segmentation mode \(mode) recognises no text; 1 and 3 to 13 do")
        }
        if let dpi = profile.dpi, !ImageDecoder.credibleResolutions.contains(dpi) {
            throw Failure(.engineError, "\(dpi) dpi; 70 to 2,400 are allowed")
        }
        guard LanguageSpecification.names(in: language) != nil else {
            throw Failure(.languageUnavailable, "malformed language specification")
        }
        // Without this model Tesseract would skip the detection that was asked for, with a warning that nobody sees.
        if mode == 1 || mode == 12 {
            try ModelDirectory.requireOrientationModel(in: directory, for: "page segmentation mode \(mode)")
            if !soundDetectors.contains(directory) { _ = try OrientationDetector(tessdata: directory) }
            soundDetectors.insert(directory)
        }
        if profile.requiresDetector {
            try ModelDirectory.requireOrientationModel(in: tessdata, for: "finding out how pages lie")
        }
    }

    /// The engine of a specification: kept, or loaded in the place of the one unused for longest.
    func engine(for language: String, in directory: String) throws(Failure) -> Engine {
        let engine: Engine
        if let index = engines.firstIndex(where: {
            $0.language == language && $0.tessdata == directory && $0.lists == lists
        }) {
            engine = engines.remove(at: index)
        } else {
            // Room first: two handles more than allowed would be held while the new one loads.
            if engines.count >= handleCount { engines.removeLast(engines.count - handleCount + 1) }
            engine = try Engine(language: language, tessdata: directory, lists: lists)
        }
        engines.insert(engine, at: 0)
        return engine
    }

    /// A handle that failed is not used again.
    func forget(_ engine: Engine) { engines.removeAll { $0 === engine } }

    /// Asks the detector, which is loaded at its first use. Nil also if its model is not installed.
    func detect(in image: OpaquePointer?, letterLimit: Int) throws(Failure) -> OrientationDetector.Detection? {
        if detector == nil, try detectorModel() != nil { detector = try OrientationDetector(tessdata: tessdata) }
        do throws(Failure) {
            return try detector?.detect(in: image, letterLimit: letterLimit)
        } catch {
            detector = nil
            throw error
        }
    }

    /// "osd:<16 hexadecimal digits>"; nil if that model is not installed.
    private func detectorModel() throws(Failure) -> String? {
        if detectorDigest == nil, ModelDirectory.hasOrientationModel(in: tessdata) {
            detectorDigest = try ModelDirectory.digest(of: "osd", in: tessdata)
        }
        return detectorDigest.map { "osd:\($0)" }
    }

    /// The line model, loaded at its first use.
    ///
    /// - Throws: `languageUnavailable`.
    package func lineModel() throws(Failure) -> LineModel {
        if let loadedLineModel { return loadedLineModel }
        guard let lineModelFiles else {
            throw Failure(
                .languageUnavailable,
                "the line model is not installed (node models install lines), or its runtime crashes")
        }
        let loaded = try LineModel(lineModelFiles)
        loadedLineModel = loaded
        return loaded
    }

    /// Reads all models among which a specification leaves the choice, once.
    private func candidateModels(_ specification: String, in directory: String) throws(Failure) -> String {
        let name = directory == tessdata || directory == adaptedModels ? specification : "\(specification) (best)"
        if let known = candidateDigests[name] { return known }
        var models: [String] = []
        for language in LanguageCandidates.names(specification, in: directory) {
            models.append("\(language):\(try ModelDirectory.digest(of: language, in: directory))")
        }
        if let detector = try detectorModel() { models.append(detector) }
        let digests: String = models.joined(separator: ",")
        candidateDigests[name] = digests
        return digests
    }
}

extension Failure {
    fileprivate func adding(_ notes: [String]) -> Failure { Failure(code, ([detail] + notes).joined(separator: "; ")) }
}
