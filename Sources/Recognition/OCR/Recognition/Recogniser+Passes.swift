// Recognises a page in one or more passes. Large letters are scaled down, tables are read row by row, and a
// low-confidence page is read again in other ways. The best reading is kept and completed (docs/guides/accuracy.md).
//
// Invariants:
// - What is kept depends on the page, the options and the models only, unless the page's time runs out.
// - A failed extra pass loses nothing: the best reading before it stays, with a remark.

import CTesseract
import ClusterModel
import PageLayout
import PageModel

/// The outcome of all passes over a page: its words, the reading that was kept, the enhancements applied, a remark about skipped steps,
/// and the survey of the page in its final orientation.
typealias RecognisedPage = (
    page: Page, reading: PageReading, enhancement: PageEnhancement, remark: String?, survey: PageSurvey?
)

/// The parameters of one recognition pass over a page: which image is read, at what scale and with which thresholds.
private struct RecognitionPass {
    /// The survey whose flattened page is read; nil: the page as it was scanned.
    var survey: PageSurvey?
    /// Whether the survey's tables stand in for their part of the page.
    var usesTables: Bool = false
    /// Size of the copy in grey that is read, as a share of the page's; nil: no copy is made.
    var scale: Float?
    /// Pixels per inch that are told; nil: those of the page.
    var resolution: Int?
    var hasLocalThresholds = false
    /// Tesseract's variables as lines of NAME=VALUE, which those of the job override.
    var variables: String = ""
}

/// The best reading so far, and how it came about.
private struct BestReading {
    var reading: PageReading
    var pass: RecognitionPass
    /// Of the page as it lies now.
    var survey: PageSurvey
    /// How often the page has been read.
    var count: Int = 1

    /// Mean of the characters, 0...100.
    var confidence: Double { reading.page.character_confidence }

    /// The rule that chooses between readings: sure characters less unsure ones, less those that `other` separates from
    /// their rows and this reading does not.
    func isBeaten(by other: PageReading, margin: Double) -> Bool {
        let torn = Double(max(other.page.torn_character_count - reading.page.torn_character_count, 0))
        let score: Double = reading.page.score
        return other.page.score - torn > (margin != 1 ? margin * max(score, 0) : score)
    }
}

extension Recogniser {
    private enum Rules {
        /// From this mean confidence of its characters on a page is read with certainty.
        static let certain = 85.0
        /// Rotated pages have a lower mean confidence than this, and upright ones a higher one.
        static let turned = 50.0
        /// Tables that are read with less confidence must stand up to an ordinary reading.
        static let certainTables: Double = 70
        static let certainDenseTables: Double = 50
        /// A page with more of its letters in tables is not read again for the sake of the rest.
        static let tablePage: Double = 0.75
        /// Pixels of small letters: up to that they are enlarged, from that on they are reduced, to that.
        static let smallLetters = 12
        static let largeLetters = 32
        static let reducedLetters: Float = 25
        static let enlargement: Float = 2
        /// Type of 10 points at 300 dpi has small letters of 20 pixels.
        static let resolutionOfLetter = 15
        static let usualLetters = 20
        static let resolutions = 100...600
        /// By how much a reading with local thresholds must be surer.
        static let margin = 1.1
        /// An upright reading that shows the columns may be a little less sure.
        static let columnMargin: Double = 0.9
        /// So may one with straight lines, whose order is more reliable.
        static let dewarpedMargin: Double = 0.98
        /// Page segmentation modes in which tables are sought, and those in which missed lines are.
        static let tableModes: Set<Int> = [1, 3, 4, 6]
        static let pageModes: Set<Int> = [1, 3, 4, 6, 11, 12]
    }

    /// Recognises a page with the stages of its `Cascade`.
    ///
    /// - Parameter isClean: see `PreparedPage`.
    /// - Throws: as `Engine.read`, where not even the first reading succeeds or the line model fails.
    func recognise(_ page: inout DecodedPage, _ job: PageJob, isClean: Bool) throws(Failure) -> RecognisedPage {
        let cascade = Cascade(job.profile)
        var reusable: PageReading?
        if cascade.readsPlain(isClean: isClean) {
            let pass: RecognitionPass = shrunk(RecognitionPass(), page, job)
            let reading: PageReading = try read(page, pass, job)
            let words: Page = try reading.model()
            let estimate: ErrorEstimate? = try self.estimate(of: reading, isPlain: true, job)
            guard cascade.enhances(words, estimate) || cascade.seeksFadedText(in: reading) else {
                let droppedCount = Int(reading.page.dropped_line_count)
                return (words, reading, PageEnhancement(scale: pass.scale ?? 1, droppedLines: droppedCount), nil, nil)
            }
            if !reading.page.is_doubtful, !reading.page.has_ink, cascade.reuses(estimate) { reusable = reading }
        }
        let findsLayout: Bool = try withEngine(job) { $0.seeksColumns(job.profile) }
        var best: BestReading = try firstReading(&page, job, seeksColumns: findsLayout, reusing: reusable)
        var omission: Failure?
        do throws(Failure) { try runFurtherPasses(&page, job, best: &best) } catch { omission = error }
        do throws(Failure) { try tryFaded(page, job, best: &best) } catch { omission = omission ?? error }
        do throws(Failure) { try tryDewarped(page, job, best: &best) } catch { omission = omission ?? error }
        do throws(Failure) { try rereadCrossedColumns(best, page, job) } catch { omission = omission ?? error }
        do throws(Failure) { try complete(best, page, job) } catch {
            guard error.code == .timeout else { throw error }
            omission = omission ?? error
        }
        var words: Page = try best.reading.model()
        if findsLayout {
            words = PageLayout.arrange(scan: words, columns: best.survey.regions, level: best.survey.level)
        }
        best.survey.restoreCurl(of: &words)
        let enhancement = PageEnhancement(
            scale: best.pass.scale ?? 1, readings: best.count, droppedLines: Int(best.reading.page.dropped_line_count))
        return (
            words, best.reading, enhancement,
            omission.map {
                "page \(job.number): some steps of --quality \(job.profile.quality.rawValue) were skipped: \($0.text)"
            }, best.survey
        )
    }

    private func estimate(of reading: PageReading, isPlain: Bool, _ job: PageJob) throws(Failure) -> ErrorEstimate? {
        ErrorModel.estimate(
            try reading.model(), facts: reading.page, isPlain: isPlain,
            engine: try engine(for: job.language, in: job.directory))
    }

    /// - Parameter earlier: a reading of the page as it was scanned, which stands unless the survey finds tables.
    private func firstReading(
        _ page: inout DecodedPage, _ job: PageJob, seeksColumns: Bool, reusing earlier: PageReading?
    )
        throws(Failure) -> BestReading
    {
        let survey: PageSurvey = try self.survey(&page, job, seeksColumns: seeksColumns)
        let pass: RecognitionPass = shrunk(
            RecognitionPass(survey: survey, usesTables: survey.facts.table_count > 0), page, job)
        if let earlier, !pass.usesTables { return BestReading(reading: earlier, pass: pass, survey: survey) }
        return BestReading(reading: try read(page, pass, job), pass: pass, survey: survey)
    }

    /// Flattens a page, finds its columns, and reads its tables in whichever way they lie, which may turn it.
    private func survey(_ page: inout DecodedPage, _ job: PageJob, seeksColumns: Bool) throws(Failure) -> PageSurvey {
        let (survey, turns): (PageSurvey, Int) = try withEngine(job) { engine throws(Failure) in
            let own = try PageSurvey(page, seeksColumns: seeksColumns)
            guard Rules.tableModes.contains(engine.mode(of: job.profile)) else { return (own, 0) }
            let levelling: Int = own.facts.is_sideways ? 1 : 0
            let level: PageSurvey = levelling == 0 ? own : try own.turned(quarterTurns: levelling)
            own.hasColumnsWhenRotated = levelling != 0 && level.regions != nil
            guard level.proposesTables, let more = try engine.sampleTables(level, of: page, job) else {
                return (own, 0)
            }
            let upright: PageSurvey = more == 0 ? level : try own.turned(quarterTurns: levelling + more)
            try engine.readTables(upright, of: page, job)
            return upright.facts.table_count > 0 ? (upright, levelling + more) : (own, 0)
        }
        try page.turn(quarterTurns: turns)
        return survey
    }

    /// Reads the columns alone whose lines have run on across a gutter.
    private func rereadCrossedColumns(_ best: BestReading, _ page: borrowing DecodedPage, _ job: PageJob)
        throws(Failure)
    {
        guard let regions = best.survey.regions else { return }
        let words: Page = try best.reading.model()
        for region in regions.crossed(in: words, level: best.survey.level) {
            guard let body = regions.bodies[region] else { continue }
            let column = ocr_column(
                region: Int32(region),
                body: ocr_area(left: body.left, top: body.top, right: body.right, bottom: body.bottom),
                is_fraktur: job.repairsLigatures)
            try withEngine(job) { engine throws(Failure) in
                try engine.reread(column, of: best.survey, in: best.reading, of: page, job)
            }
        }
    }

    /// Runs the extra passes that a page needs, mainly if its confidence is low: without tables, as scanned, upright,
    /// enlarged, and with local thresholds. Keeps the best reading in `best`.
    private func runFurtherPasses(_ page: inout DecodedPage, _ job: PageJob, best: inout BestReading) throws(Failure) {
        let facts: ocr_survey_facts = best.survey.facts
        let certainTables: Double = facts.has_dense_table ? Rules.certainDenseTables : Rules.certainTables
        if facts.table_count > 0, facts.table_confidence < certainTables {
            try tryPass(page, shrunk(RecognitionPass(survey: best.survey), page, job), job, best: &best)
        }
        if best.pass.usesTables, facts.table_share >= Rules.tablePage { return }
        if facts.has_light_letters {
            try tryPass(page, shrunk(RecognitionPass(scale: 1), page, job), job, best: &best)
        }
        let mayTurn: Bool = !best.pass.usesTables && !job.profile.rotatesPages && !Cascade(job.profile).prepares
        // Tesseract reads a page that lies on its left side, but its columns are only found upright.
        let hasRotatedColumns: Bool = mayTurn && best.survey.hasColumnsWhenRotated
        if hasRotatedColumns { try tryUpright(&page, job, margin: Rules.columnMargin, best: &best) }
        let isUnread: Bool = best.reading.page.has_ink
        guard best.reading.page.is_doubtful || isUnread else { return }
        if best.confidence < Rules.turned || facts.is_sideways, mayTurn, !hasRotatedColumns {
            try tryUpright(&page, job, best: &best)
        }
        let letters = Int(ocr_image_letter_height(best.survey.image(withoutTables: false)))
        var pass: RecognitionPass = best.pass
        if (1...Rules.smallLetters).contains(letters), canEnlarge(page, job.limits) {
            pass.scale = Rules.enlargement
            pass.resolution = resolution(pass, letters, job.profile)
            try tryPass(page, pass, job, best: &best)
        }
        // Thresholds only decide where Tesseract finds lines, and these have shown clear columns with nothing left over.
        if best.survey.regions != nil, !best.reading.page.has_ink { return }
        let isBitonal = page.image.map { ocr_image_is_two_valued($0) } ?? false
        guard best.confidence < Rules.certain, pass.scale != nil || !isBitonal else { return }
        pass.hasLocalThresholds = true
        pass.resolution = resolution(pass, letters, job.profile)
        try tryPass(page, pass, job, margin: Rules.margin, best: &best)
    }

    /// Turns a page that lies the wrong way, and turns it back where it reads no better then.
    private func tryUpright(
        _ page: inout DecodedPage, _ job: PageJob, margin: Double = 1, best: inout BestReading
    )
        throws(Failure)
    {
        let turns: Int = try turnUpright(&page, job)
        guard turns != 0 else { return }
        do throws(Failure) {
            let survey: PageSurvey = try best.survey.turned(quarterTurns: turns)
            if try tryPass(page, shrunk(RecognitionPass(survey: survey), page, job), job, margin: margin, best: &best) {
                best.survey = survey
                return
            }
        } catch {
            try page.turn(quarterTurns: 4 - turns)
            throw error
        }
        try page.turn(quarterTurns: 4 - turns)
    }

    /// Reads a page that has faded text beside dark text again, with a threshold for each tile (adaptive Otsu).
    private func tryFaded(_ page: borrowing DecodedPage, _ job: PageJob, best: inout BestReading) throws(Failure) {
        guard Cascade(job.profile).seeksFadedText(in: best.reading) else { return }
        let pass = RecognitionPass(variables: "thresholding_method=1\n")
        try tryPass(page, shrunk(pass, page, job), job, margin: Rules.margin, best: &best)
    }

    /// Reads a page whose lines are curved again with straight ones.
    private func tryDewarped(_ page: borrowing DecodedPage, _ job: PageJob, best: inout BestReading) throws(Failure) {
        guard let survey = try best.pass.survey?.dewarped(width: page.width) else { return }
        try withEngine(job) { engine throws(Failure) in
            guard Rules.tableModes.contains(engine.mode(of: job.profile)), survey.proposesTables else { return }
            try engine.readTables(survey, of: page, job)
        }
        var pass: RecognitionPass = best.pass
        (pass.survey, pass.usesTables) = (survey, survey.facts.table_count > 0)
        best.count += 1
        let reading: PageReading = try read(page, pass, job)
        // Not `isBeaten`: curved cells share no baseline, so only the straight ones would count as separated.
        guard reading.page.score >= Rules.dewarpedMargin * max(best.reading.page.score, 0) else { return }
        (best.reading, best.pass, best.survey) = (reading, pass, survey)
    }

    /// Runs one more recognition pass, and stores its reading in `best` if it is better. Returns whether it was.
    @discardableResult
    private func tryPass(
        _ page: borrowing DecodedPage, _ pass: RecognitionPass, _ job: PageJob, margin: Double = 1,
        best: inout BestReading
    ) throws(Failure) -> Bool {
        best.count += 1
        let reading = try read(page, pass, job)
        guard best.isBeaten(by: reading, margin: margin) else { return false }
        (best.reading, best.pass) = (reading, pass)
        return true
    }

    private func read(
        _ page: borrowing DecodedPage, _ pass: RecognitionPass, _ job: PageJob
    ) throws(Failure) -> PageReading {
        guard job.remaining > .zero else { throw Failure(.timeout, "no time is left to read the page again") }
        let enhances = job.profile.quality != .plain
        var parameters = ocr_look()
        parameters.has_local_thresholds = pass.hasLocalThresholds
        parameters.is_fraktur = enhances && job.repairsLigatures
        parameters.certain_confidence = enhances ? Float(Rules.certain) : 0
        parameters.tables = pass.usesTables ? pass.survey?.handle : nil
        parameters.page = page.image
        let source: OpaquePointer? = pass.survey?.image(withoutTables: pass.usesTables) ?? page.image
        var job: PageJob = job
        job.profile.variables = pass.variables + job.profile.variables
        return try withEngine(job) { engine throws(Failure) in
            let image = source.flatMap { source in
                pass.scale.map { ocr_image_prepared(source, $0) } ?? ocr_image_shared(source)
            }
            guard let image else { throw Failure(.outOfMemory, "no memory for a copy of the page") }
            return try engine.read(image, of: page, job, pass: parameters, resolution: pass.resolution)
        }
    }

    /// Adds the lines that the best reading has missed, and rereads its low-confidence words if the cascade goes on.
    private func complete(_ best: BestReading, _ page: borrowing DecodedPage, _ job: PageJob) throws(Failure) {
        let rereads: Bool = Cascade(job.profile).rereads(after: try? estimate(of: best.reading, isPlain: false, job))
        let leavesWords: Bool = try readsHandwriting(job.profile)
        let model: OpaquePointer? =
            rereads && job.suitsLineModel && !leavesWords ? try lineModel().recogniser.handle : nil
        try withEngine(job) { engine throws(Failure) in
            let parameters = ocr_completion(
                survey: best.survey.handle, line_model: model,
                seeks_lines: Rules.pageModes.contains(engine.mode(of: job.profile)),
                is_fraktur: job.repairsLigatures, keeps_accents: job.keepsAccents)
            try engine.complete(best.reading, of: page, parameters, job)
        }
    }

    /// A handle that was interrupted is not trusted again.
    func withEngine<Value>(_ job: PageJob, language: String? = nil, _ body: (Engine) throws(Failure) -> Value)
        throws(Failure)
        -> Value
    {
        let engine: Engine = try self.engine(for: language ?? job.language, in: job.directory)
        do {
            return try body(engine)
        } catch {
            forget(engine)
            throw error
        }
    }

    /// Returns `pass` with a reduced scale if the job allows that and the letters are large, and otherwise unchanged.
    private func shrunk(_ pass: RecognitionPass, _ page: borrowing DecodedPage, _ job: PageJob) -> RecognitionPass {
        guard job.mayShrink, let image = page.image else { return pass }
        let letters = Int(ocr_image_letter_height(image))
        guard letters >= Rules.largeLetters else { return pass }
        var pass: RecognitionPass = pass
        pass.scale = Rules.reducedLetters / Float(letters)
        pass.resolution = resolution(pass, letters, job.profile)
        return pass
    }

    /// What a copy of the page is said to have, from the size of its letters; the job's own resolution comes first.
    private func resolution(_ pass: RecognitionPass, _ letters: Int, _ profile: Profile) -> Int {
        let scale = pass.scale ?? 1
        if let dpi = profile.dpi {
            let credible = ImageDecoder.credibleResolutions
            return min(max(Int((Float(dpi) * scale).rounded()), credible.lowerBound), credible.upperBound)
        }
        let copied = letters > 0 ? Int((Float(letters) * scale).rounded()) : Rules.usualLetters
        return min(max(Rules.resolutionOfLetter * copied, Rules.resolutions.lowerBound), Rules.resolutions.upperBound)
    }

    private func canEnlarge(_ page: borrowing DecodedPage, _ limits: RecognitionLimits) -> Bool {
        let (width, height) = (page.width * Int(Rules.enlargement), page.height * Int(Rules.enlargement))
        return (try? ImageHeader.checkSize(width: width, height: height, limits: limits)) != nil
    }
}
