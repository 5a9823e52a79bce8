// The stage that reads handwriting, and print that Tesseract is unsure of (docs/guides/handwriting.md).

import CImages
import CTesseract
import ClusterModel
import Handwriting
import NativeText
import PageModel

extension Recogniser {
    /// By which factor the function words of another language must outweigh those of the page's own, and their least score.
    private static let languageLead: Double = 2
    private static let leastLanguageScore: Double = 1.5
    /// The estimate from which another script may be Latin handwriting. Its models are surer of their nonsense.
    private static let foreignRate: Float = 0.4

    /// Whether the stage is installed for a page.
    func readsHandwriting(_ context: PageContext) throws(Failure) -> Bool {
        guard context.suitsLineModel, Cascade(context.profile).allowsHandwriting else { return false }
        return try lineModel().detector != nil
    }

    /// A language in which the stage can try a page that was taken for another script, and then read badly.
    func handwritingLanguage(for scanned: ScannedPage, _ job: PageJob) throws(Failure) -> String? {
        let suited: [NamedModel] = job.candidates.filter(\.properties.suitsLineModel)
        guard Cascade(job.profile).allowsHandwriting, job.hasGuessedScript(scanned.findings),
            scanned.notes.estimate?.rate ?? 0 >= Self.foreignRate,
            !suited.contains(where: { $0.name == scanned.language }),
            try lineModel().detector != nil
        else { return nil }
        return (suited.first { $0.name == "eng" } ?? suited.first)?.name
    }

    /// Reads the lines that `printed` lacks or is unsure of, and merges both readings.
    ///
    /// - Parameter survey: of the page as it lies.
    /// - Throws: `timeout`, `outOfMemory`, `engineError`, `languageUnavailable`.
    func readHandwriting(
        on page: borrowing DecodedPage, beside printed: Page, _ survey: PageSurvey, _ context: PageContext
    ) throws(Failure) -> MergedPage {
        let model: LineModel = try lineModel()
        guard let detector = model.detector else { throw Failure(.languageUnavailable, "the line detector is missing") }
        model.recogniser.deadline = context.deadline
        let reader = HandwritingReader(
            detector: detector, recogniser: model.recogniser, alphabet: model.alphabet, height: model.recogniser.height)
        let written: WrittenPage = try reader.read(try page.raster(), beside: printed)
        let own: String? = context.models.map(\.properties.base).first(where: model.files.wordLanguages.contains)
        let language: String? = Self.language(of: written.greedyText, among: model.files.wordLanguages, own: own)
        let names: [String] = [context.profile.userWords] + context.models.map(\.properties.handwrittenWords)
        let words = LanguageModel(try model.lexicon(of: language), names: names.joined(separator: "\n"))
        var merged: MergedPage = written.merged(words, rules: survey.verticalRules)
        for line in merged.page.join(merged.additions) {
            merged.page.insert(Region(box: line.box, paragraphs: [Paragraph(lines: [line])]))
        }
        if merged.isWritten {
            for region in merged.page.regions.indices {
                for paragraph in merged.page.regions[region].paragraphs.indices {
                    merged.page.regions[region].paragraphs[paragraph].language = language ?? context.language
                }
            }
        }
        return merged
    }

    /// Tesseract's choice of a language rests on words that it could not read.
    private static func language(of text: String, among languages: [String], own: String?) -> String? {
        let scores: [(language: String, score: Double)] = Array(
            zip(languages, FunctionWords.scores(of: text, among: languages, countsRepeats: false)))
        let least: Double = max(leastLanguageScore, languageLead * (scores.first { $0.language == own }?.score ?? 0))
        return scores.filter { $0.score >= least }.max { $0.score < $1.score }?.language ?? own
    }
}

extension Page {
    /// Whether the handwriting stage has read most of it.
    var isHandwritten: Bool { 2 * words.count { $0.source == .handwriting } > words.count }

    /// Whether it has twice as many credible characters as a reading in another script, whose estimate does not compare.
    func outweighs(_ other: Page) -> Bool { credibleCount > 2 * other.credibleCount }

    private var credibleCount: Float { words.reduce(0) { $0 + Float($1.text.count) * $1.confidence / 100 } }
}

extension DecodedPage {
    fileprivate func raster() throws(Failure) -> Raster {
        guard let grey = image.flatMap({ ocr_image_prepared($0, 1) }) else {
            throw Failure(.outOfMemory, "no memory for a copy of the page")
        }
        defer { ocr_image_free(grey) }
        var rowByteCount: Int = 0
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(grey, &rowByteCount)
        return Raster(width: width, height: height, words: rows, rowByteCount: rowByteCount)
    }
}
