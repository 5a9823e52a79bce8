// One page of a job, from its file to its words.

import CTesseract
import ClusterModel
import PageFormats
import PageModel

/// What recognition made of the pixels of a page.
struct ScannedPage {
    /// In the pixels of the decoded page as it lies afterwards.
    var page: Page
    var geometry: PageGeometry
    var findings: PageFindings?
    /// Damage, enhancement and remarks.
    var notes: PageNotes
    /// Nil at plain quality.
    let survey: PageSurvey?
    /// Of the engine that read it.
    let language: String
    var original: OriginalPage?
    /// By how much recognition has rotated the page clockwise from the way it is shown.
    let quarterTurns: Int
    /// Whether the handwriting stage has laid it out.
    var isWritten: Bool = false

    /// - Parameter layer: is given the page's rotation and skew.
    func read(layer: PageLayer) -> ReadPage {
        var layer: PageLayer = layer
        layer.quarterTurns = quarterTurns
        if geometry.file.leftDegrees == geometry.file.rightDegrees {
            layer.skewDegrees = Double(findings?.skewDegrees ?? 0)
        }
        var read = ReadPage(page, geometry: geometry, layer: layer, findings: findings, notes: notes)
        read.original = original
        return read
    }
}

extension Recogniser {
    /// Reads a page of a file.
    ///
    /// - Throws: as `recognise`.
    func read(_ file: ImageDecoder, _ job: PageJob) throws(Failure) -> ReadPage {
        let (decoder, number) = try file.source(ofPage: job.number)
        if let document = decoder.document {
            return try read(page: number, of: document, job)
        }
        var page: DecodedPage = try decoder.decode(page: number)
        var layer = PageLayer(isArchival: job.profile.isArchival)
        layer.setSize(width: page.width, height: page.height, resolution: job.profile.dpi ?? page.resolution)
        layer.isRepaired = page.damage != nil
        let scanned: ScannedPage = try scan(&page, job)
        return scanned.read(layer: layer)
    }

    /// Prepares and recognises the pixels of a page, which may rotate and deskew them.
    ///
    /// - Parameter keepsPixels: whether `page` must still have its image afterwards. A plain reading otherwise takes it.
    /// - Throws: as `recognise`.
    func scan(_ page: inout DecodedPage, _ job: PageJob, keepsPixels: Bool = false) throws(Failure) -> ScannedPage {
        let shownDegrees: Double = page.inFile.leftDegrees
        let prepared: PreparedPage = try prepare(&page, job)
        func reading(_ page: inout DecodedPage, _ prepared: PreparedPage) throws(Failure) -> ScannedPage {
            try read(&page, prepared, job, shownDegrees: shownDegrees, keepsPixels: keepsPixels)
        }
        let printed: ScannedPage = try readPrint(&page, prepared, job, with: reading)
        let whole: ScannedPage = try addHandwriting(to: printed, on: page, job)
        let turns: Int = whole.isWritten ? Cascade(job.profile).turns(afterWriting: whole.page) : 0
        guard turns != 0 else { return whole }
        try page.turn(quarterTurns: turns)
        return try addHandwriting(to: try reading(&page, prepared), on: page, job)
    }

    /// Tesseract's reading of a page, in the direction and the language that fit best.
    private func readPrint(
        _ page: inout DecodedPage, _ given: PreparedPage, _ job: PageJob,
        with reading: (inout DecodedPage, PreparedPage) throws(Failure) -> ScannedPage
    ) throws(Failure) -> ScannedPage {
        var prepared: PreparedPage = given
        var first: ScannedPage = try reading(&page, prepared)
        if case let turns = Cascade(job.profile).turns(after: first.page, first.notes.estimate), turns != 0 {
            try page.turn(quarterTurns: turns)
            first = try reading(&page, prepared)
        }
        guard Cascade(job.profile).checksLanguage else { return first }
        let degrees: Double = page.inFile.leftDegrees
        do throws(Failure) {
            guard let other = try otherLanguage(for: first, on: page, job) else { return first }
            prepared.language = other
            prepared.findings?.language = other
            let second: ScannedPage = try reading(&page, prepared)
            // Only the second reading fits a page that it has turned.
            let isBetter: Bool = second.notes.estimate?.rate ?? 1 < first.notes.estimate?.rate ?? 1
            return isBetter || page.inFile.leftDegrees != degrees ? second : first
        } catch {
            guard error.code == .timeout, page.inFile.leftDegrees == degrees else { throw error }
            // It may have been interrupted.
            if prepared.language != first.language { forget(try engine(for: prepared.language, in: job.directory)) }
            first.notes.add(remark: "page \(job.number): no time was left to try other languages")
            return first
        }
    }

    /// Reads a prepared page in one language, and estimates its errors.
    ///
    /// - Parameter shownDegrees: how the page lay in its file before it was prepared.
    private func read(
        _ page: inout DecodedPage, _ prepared: PreparedPage, _ job: PageJob, shownDegrees: Double, keepsPixels: Bool
    ) throws(Failure) -> ScannedPage {
        let engine: Engine = try self.engine(for: prepared.language, in: job.directory)
        job.used(engine)
        var original: OriginalPage? = job.keepsPicture ? OriginalPage(page) : nil
        let read: RecognisedPage = try read(
            &page, with: engine, job.read(by: engine), isClean: prepared.isClean, keepsPixels: keepsPixels)
        // A fallback engine's boxes must fit the page as the passes have rotated it.
        if job.keepsPicture, page.image != nil { original = OriginalPage(page) }
        var notes = PageNotes(damage: page.damage, enhancement: read.enhancement.isNone ? nil : read.enhancement)
        notes.remark = read.remark
        notes.estimate = ErrorModel.estimate(
            read.page, facts: read.reading.page, isPlain: read.survey == nil, engine: engine)
        if job.profile.quality == .best, !read.page.words.isEmpty || read.page.warnings.contains(.unreadInk),
            let unsuited = engine.namedModels.first(where: { !$0.properties.suitsLineModel })
        {
            notes.add(remark: "read at quality better, because the line model does not suit \(unsuited.name)")
        }
        if let missing = missingModel(for: read.page, prepared, job) {
            notes.add(remark: "page \(job.number) seems to be in \(missing), for which the batch has no model")
            notes.estimate?.cause = .language
        }
        notes.estimate = ErrorModel.estimate(notes.estimate, lostShare: page.lostShare)
        return ScannedPage(
            page: read.page, geometry: page.geometry(job.profile.coordinates), findings: prepared.findings,
            notes: notes, survey: read.survey, language: engine.language, original: original,
            quarterTurns: Int(((page.inFile.leftDegrees - shownDegrees) / 90).rounded()) % 4)
    }

    private func read(_ page: inout DecodedPage, with engine: Engine, _ job: PageJob, isClean: Bool, keepsPixels: Bool)
        throws(Failure)
        -> RecognisedPage
    {
        guard job.profile.quality == .plain, !job.profile.shrinks, !keepsPixels else {
            let read: RecognisedPage = try recognise(&page, job, isClean: isClean)
            // The enhanced passes can take a single short line for dirt.
            guard job.profile.quality == .auto, read.page.words.isEmpty, read.reading.page.has_ink else { return read }
            let plain: RecognisedPage = try readPlain(page.shared(), of: page, with: engine, job)
            let estimate = ErrorModel.estimate(plain.page, facts: plain.reading.page, isPlain: true, engine: engine)
            return plain.page.lines.count == 1 || estimate?.rate ?? 1 < 1 ? plain : read
        }
        let image: OpaquePointer? = page.take()
        return try readPlain(image, of: page, with: engine, job)
    }

    private func readPlain(
        _ image: OpaquePointer?, of page: borrowing DecodedPage, with engine: Engine, _ job: PageJob
    ) throws(Failure) -> RecognisedPage {
        let reading: PageReading = try engine.read(image, of: page, job)
        return (try reading.model(), reading, PageEnhancement(), nil, nil)
    }
}
