// One Tesseract handle with the models of one language specification.

import CTesseract
import ClusterModel
import Glibc
import PageModel

/// What `--user-words` and `--user-patterns` add to the dictionary of an engine.
struct WordLists: Hashable {
    var words: String = ""
    var patterns: String = ""
}

/// A loaded Tesseract. It gives the same text for the same page whatever it recognised before.
final class Engine {
    /// "deu+eng": the specification that it was loaded for.
    let language: String
    /// Directory of its models.
    let tessdata: String
    /// "deu:<16 hexadecimal digits>,eng:…".
    let models: String
    /// Those that `language` names, as they were when it was loaded.
    let namedModels: [NamedModel]
    /// The user words and patterns that it was loaded with.
    let lists: WordLists
    private let handle: OpaquePointer

    /// Loads the models.
    ///
    /// - Throws: `languageUnavailable` if a model is missing, or Tesseract refuses one.
    init(language: String, tessdata: String, lists: WordLists = WordLists()) throws(Failure) {
        let missing = ModelDirectory.missing(specification: language, in: tessdata)
        guard missing.isEmpty else {
            let hint: String = ModelDirectory.installHint(for: missing, in: tessdata)
            throw Failure(
                .languageUnavailable, "no model for \(missing.joined(separator: ", ")) in \(tessdata); \(hint)")
        }
        var message = [CChar](repeating: 0, count: 200)
        guard let handle = ocr_engine_create(tessdata, language, lists.words, lists.patterns, &message, message.count)
        else {
            throw Failure(.languageUnavailable, "\(language): \(ImageDecoder.text(message))")
        }
        var names = [CChar](repeating: 0, count: 4_096)
        ocr_engine_languages(handle, &names, names.count)
        do throws(Failure) {
            // Tesseract continues without a model of "deu+eng" that it cannot load.
            let loaded = ImageDecoder.text(names).split(separator: "+")
            if let absent = language.split(separator: "+").first(where: { !loaded.contains($0) }) {
                throw Failure(.languageUnavailable, "\(absent): Tesseract cannot load the model")
            }
            models = try Self.digests(of: ImageDecoder.text(names), in: tessdata)
        } catch {
            // Nothing else frees the handle: an initialiser that throws before all is set runs no deinit.
            ocr_engine_free(handle)
            throw error
        }
        self.handle = handle
        self.language = language
        self.tessdata = tessdata
        self.lists = lists
        namedModels = NamedModel.all(of: language, in: tessdata)
    }

    deinit { ocr_engine_free(handle) }

    /// Compares the fast functions with Tesseract's on a drawn page, and uses them if they agree; else says why not.
    func startFastFunctions() -> String? { FastEngine.reason { ocr_fast_engine_start(handle, $0, $1) } }

    /// "tesseract 5.3.0 leptonica-1.82.0".
    static let version: String = {
        var leptonica = [CChar](repeating: 0, count: 100)
        ocr_leptonica_version(&leptonica, leptonica.count)
        return "tesseract \(String(cString: ocr_tesseract_version())) \(ImageDecoder.text(leptonica))"
    }()

    /// Every model that Tesseract loaded, also those that a model asked for, with its digest.
    private static func digests(of names: String, in tessdata: String) throws(Failure) -> String {
        var parts: [String] = []
        for name in names.split(separator: "+") {
            let digest = try ModelDirectory.digest(of: String(name), in: tessdata)
            guard digest == AdaptedModel(name)?.digest ?? digest else {
                throw Failure(.languageUnavailable, "\(name): the file does not have its digest")
            }
            parts.append("\(name):\(digest)")
        }
        return parts.joined(separator: ",")
    }

    /// Recognises `image` and takes ownership of it. It is the page itself or, with a `pass`, possibly a copy.
    ///
    /// - Throws: `timeout`, `outOfMemory`, `engineError`. The engine is not to be used again after that.
    func read(
        _ image: OpaquePointer?, of page: borrowing DecodedPage, _ job: PageJob, pass: ocr_look? = nil,
        resolution: Int? = nil
    ) throws(Failure) -> PageReading {
        let reading = PageReading(number: job.number)
        try perform(job, on: page, resolution: resolution, failure: reading.message) {
            if var pass {
                ocr_engine_recognise(handle, image, &$0, &pass, &reading.page)
            } else {
                ocr_engine_recognise(handle, image, &$0, nil, &reading.page)
            }
            return reading.page.status
        }
        return reading
    }

    /// Recognises a picture on a page as it is, which keeps its pixels.
    ///
    /// - Throws: as `read`.
    func read(picture: borrowing DecodedPage, _ job: PageJob) throws(Failure) -> Page {
        let (reading, image) = (PageReading(number: job.number), picture.shared())
        try perform(job, on: picture, failure: reading.message) { request in
            request.is_picture = true
            ocr_engine_recognise(handle, image, &request, nil, &reading.page)
            return reading.page.status
        }
        return try reading.model()
    }

    /// Reads a few cells of what may be tables on a page.
    ///
    /// - Returns: the clockwise quarter turns, 0 or 2, after which they are upright; nil where there is nothing legible.
    /// - Throws: as `read`.
    func sampleTables(_ survey: PageSurvey, of page: borrowing DecodedPage, _ job: PageJob) throws(Failure) -> Int? {
        var turns: Int32 = 0
        try perform(job, on: page, failure: "Tesseract gave up on a cell of a table") {
            ocr_survey_sample_tables(survey.handle, handle, &$0, job.repairsLigatures, &turns)
        }
        return turns < 0 ? nil : Int(turns)
    }

    /// Reads the tables of a page into its survey.
    ///
    /// - Throws: as `read`.
    func readTables(_ survey: PageSurvey, of page: borrowing DecodedPage, _ job: PageJob) throws(Failure) {
        try perform(job, on: page, failure: "Tesseract gave up on a row of a table") {
            ocr_survey_read_tables(survey.handle, handle, &$0, job.repairsLigatures)
        }
    }

    /// Reads a column again, and puts that into a reading unless it is less confident.
    ///
    /// - Throws: as `read`.
    func reread(
        _ column: ocr_column, of survey: PageSurvey, in reading: PageReading, of page: borrowing DecodedPage,
        _ job: PageJob
    ) throws(Failure) {
        try perform(job, on: page, failure: "Tesseract gave up on a line of a column") {
            ocr_page_reread_column(&reading.page, handle, &$0, survey.handle, column)
        }
    }

    /// Adds to a reading what it has missed, and rereads its low-confidence words.
    ///
    /// - Throws: as `read`. After `timeout` the reading has the steps that were finished.
    func complete(
        _ reading: PageReading, of page: borrowing DecodedPage, _ requested: ocr_completion, _ job: PageJob
    ) throws(Failure) {
        var requested: ocr_completion = requested
        try perform(job, on: page, failure: reading.message) {
            ocr_page_complete(&reading.page, handle, &$0, &requested)
        }
    }

    /// The page segmentation mode of a job. A model of a vertical script brings its own, which "auto" leaves it, as the
    /// tesseract program does.
    func mode(of profile: Profile) -> Int {
        let modelMode = Int(ocr_engine_model_mode(handle))
        let isAutomatic: Bool = profile.pageSegmentationMode == Profile.standard.pageSegmentationMode
        return isAutomatic && modelMode != Self.libraryMode ? modelMode : profile.pageSegmentationMode
    }

    /// Whether the dictionary of its first model has a word.
    func hasWord(_ word: String) -> Bool { ocr_engine_has_word(handle, word) }

    /// Whether its first model can read a character.
    func hasCharacter(_ scalar: Unicode.Scalar) -> Bool { ocr_engine_has_character(handle, String(scalar)) }

    /// Whether a job leaves the layout of its pages to be found.
    func seeksColumns(_ profile: Profile) -> Bool { [1, 3].contains(mode(of: profile)) }

    /// Whether a job takes each page for one block of text.
    func readsRows(_ profile: Profile) -> Bool { mode(of: profile) == 6 }

    /// Calls `body` with the request of a job, and throws unless the status that it returns is a success.
    private func perform(
        _ job: PageJob, on page: borrowing DecodedPage, resolution: Int? = nil,
        failure message: @autoclosure () -> String, _ body: (inout ocr_request) -> ocr_status
    ) throws(Failure) {
        var request = ocr_request()
        (request.mode, request.resolution) = (Int32(mode(of: job.profile)), Int32(resolution ?? job.profile.dpi ?? 0))
        request.deadline_milliseconds = Self.milliseconds(job.remaining)
        let status: ocr_status = job.profile.variables.withCString { variables in
            request.variables = variables
            return body(&request)
        }
        switch status {
        case OCR_STATUS_DONE:
            return
        case OCR_STATUS_TIMEOUT:
            throw Failure(
                .timeout,
                "the page (\(page.width) × \(page.height) pixels) took too much processor time ([limits] page_timeout)")
        case OCR_STATUS_OUT_OF_MEMORY:
            throw Failure(.outOfMemory, "no memory to recognise \(page.width) × \(page.height) pixels")
        default:
            throw Failure(.engineError, message())
        }
    }

    /// Reads a line of a page.
    ///
    /// - Throws: `timeout`, `outOfMemory`, `engineError`. The engine is not to be used again after that.
    func read(_ line: LineImage, remaining: Duration) throws(Failure) -> LineReading {
        var reading = ocr_reading()
        defer { free(reading.text) }
        switch ocr_engine_read_line(handle, line.image, Self.milliseconds(remaining), &reading) {
        case OCR_STATUS_DONE:
            return LineReading(
                text: String(cString: reading.text) + "\n", letters: reading.letters,
                knownLetters: reading.known_letters)
        case OCR_STATUS_TIMEOUT:
            throw Failure(
                .timeout, "finding out how to recognise the page took too much processor time ([limits] page_timeout)")
        case OCR_STATUS_OUT_OF_MEMORY: throw Failure(.outOfMemory, "no memory to read a line of the page")
        default: throw Failure(.engineError, "Tesseract gave up on a line of the page")
        }
    }

    /// The mode of a handle whose models do not ask for one (PSM_SINGLE_BLOCK).
    private static let libraryMode = 6

    private static func milliseconds(_ duration: Duration) -> Int32 {
        // A day is as good as for ever.
        Int32(min(max(duration.nanoseconds / 1_000_000, 1), 86_400_000))
    }
}
