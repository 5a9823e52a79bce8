// The stage that reads handwriting, and print that Tesseract is unsure of (docs/guides/handwriting.md).

import CImages
import CTesseract
import ClusterModel
import Handwriting
import NativeText
import PageModel

extension Recogniser {
    /// By which factor the function words of another language must outweigh those of a named one, and their least score.
    private static let languageLead: Double = 2
    private static let leastLanguageScore: Double = 1.5
    /// Assumed where nothing shows another.
    private static let usualLanguage: String = "eng"

    /// Whether the stage is installed, and a job may use it.
    func readsHandwriting(_ profile: Profile) throws(Failure) -> Bool {
        Cascade(profile).allowsHandwriting ? try lineModel().detector != nil : false
    }

    /// Reads the lines that Tesseract's reading lacks or is unsure of, if the cascade goes on, and merges both readings.
    ///
    /// - Throws: `outOfMemory`, `engineError`, `languageUnavailable`.
    func addHandwriting(to printed: ScannedPage, on page: borrowing DecodedPage, _ job: PageJob) throws(Failure)
        -> ScannedPage
    {
        var scanned: ScannedPage = printed
        let (cascade, estimate) = (Cascade(job.profile), printed.notes.estimate)
        let isLacking: Bool = cascade.lacksHandwriting(estimate)
        let isWanted: Bool = cascade.rereads(after: estimate) ? try readsHandwriting(job.profile) : false
        guard isLacking || isWanted else { return scanned }
        let engine: Engine = try engine(for: printed.language, in: job.directory)
        let named: [NamedModel] = engine.namedModels.filter(\.properties.suitsLineModel)
        let isSuited: Bool = named.count == engine.namedModels.count
        let mayBeLatin: Bool = !named.isEmpty || job.candidates.contains(where: \.properties.suitsLineModel)
        guard isSuited || mayBeLatin && Cascade.suspectsScript(of: printed.page, estimate) else { return scanned }
        guard isWanted else {
            scanned.notes.estimate?.cause = .handwriting
            return scanned
        }
        if !isSuited { scanned.page.regions = [] }
        let models: [NamedModel] =
            named.isEmpty ? job.candidates.filter { $0.name == Self.usualLanguage } : named
        let (merged, language): (MergedPage, String?)
        do throws(Failure) {
            (merged, language) = try read(page, beside: scanned, models: models, job)
        } catch {
            guard error.code == .timeout else { throw error }
            scanned = printed
            scanned.notes.add(remark: "page \(job.number): no time was left for the handwriting model")
            return scanned
        }
        guard isSuited || merged.page.outweighs(printed.page) else { return printed }
        scanned.page = merged.page
        if merged.isWritten { scanned.adoptWriting(in: language, among: job.candidates) }
        scanned.notes.estimate = ErrorModel.estimate(
            merged, earlier: estimate, lostShare: page.lostShare, engine: engine)
        return Cascade.isInvented(scanned.notes.estimate, after: estimate) ? printed : scanned
    }

    /// - Returns: also the language whose words were expected.
    private func read(_ page: borrowing DecodedPage, beside printed: ScannedPage, models: [NamedModel], _ job: PageJob)
        throws(Failure) -> (MergedPage, String?)
    {
        let model: LineModel = try lineModel()
        guard let detector = model.detector else { throw Failure(.languageUnavailable, "the line detector is missing") }
        model.recogniser.deadline = job.deadline
        let reader = HandwritingReader(
            detector: detector, recogniser: model.recogniser, alphabet: model.alphabet, height: model.recogniser.height)
        let written: WrittenPage = try reader.read(try page.raster(), beside: printed.page)
        let listed: [String] = model.files.wordLanguages
        // The language that Tesseract has found on handwriting is arbitrary, so it may have no list.
        let expected: [String] = models.map(\.properties.base) + (job.candidates.isEmpty ? [] : [Self.usualLanguage])
        let language: String? = Self.language(
            of: written.greedyText, among: listed, own: expected.first(where: listed.contains),
            lead: job.candidates.isEmpty ? Self.languageLead : 1)
        let names: [String] = [job.profile.userWords] + models.map(\.properties.handwrittenWords)
        let words = LanguageModel(try model.lexicon(of: language), names: names.joined(separator: "\n"))
        var merged: MergedPage = written.merged(words, rules: printed.survey?.verticalRules ?? [])
        for line in merged.page.join(merged.additions) {
            merged.page.insert(Region(box: line.box, paragraphs: [Paragraph(lines: [line])]))
        }
        return (merged, language)
    }

    /// Tesseract's choice of a language rests on words that it could not read.
    private static func language(of text: String, among languages: [String], own: String?, lead: Double) -> String? {
        let scores: [(language: String, score: Double)] = Array(
            zip(languages, FunctionWords.scores(of: text, among: languages, countsRepeats: false)))
        let least: Double = max(leastLanguageScore, lead * (scores.first { $0.language == own }?.score ?? 0))
        return scores.filter { $0.score >= least }.max { $0.score < $1.score }?.language ?? own
    }
}

extension ScannedPage {
    /// Replaces what Tesseract has concluded from writing that it could not read.
    fileprivate mutating func adoptWriting(in found: String?, among candidates: [NamedModel]) {
        guard !page.words.isEmpty else { return }
        (isWritten, notes.remark) = (true, nil)
        page.warnings.removeAll { $0 == .unreadInk }
        if let found, candidates.contains(where: { $0.name == found }) {
            findings?.language = found
            findings?.script = "Latin"
        }
        for region in page.regions.indices {
            for paragraph in page.regions[region].paragraphs.indices {
                page.regions[region].paragraphs[paragraph].language = found ?? language
            }
        }
    }
}

extension Page {
    /// Fraktur gives both readings about the same weight, and other scripts leave the Latin one half as much.
    private static let latinLead: Float = 1.25

    /// Whether it has clearly more credible characters than a reading in another script, whose estimate does not compare.
    fileprivate func outweighs(_ other: Page) -> Bool { weight > Self.latinLead * other.weight }

    private var weight: Float { words.reduce(0) { $0 + Float($1.text.count) * $1.confidence * $1.confidence } }
}

extension DecodedPage {
    fileprivate func raster() throws(Failure) -> Raster {
        guard let grey = image.flatMap({ ocr_image_grey_copy($0) }) else {
            throw Failure(.outOfMemory, "no memory for a copy of the page")
        }
        defer { ocr_image_free(grey) }
        var rowByteCount: Int = 0
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(grey, &rowByteCount)
        return Raster(width: width, height: height, words: rows, rowByteCount: rowByteCount)
    }
}
