// One page of a job: the text that it has already, what is recognised on it, and its part of each output.

import CPoppler
import CTesseract
import ClusterModel
import PageLayout

/// What holds for the reading of one page.
struct PageJob {
    /// In its file, from 1.
    let number: Int
    /// As the job names it.
    let language: String
    let directory: String
    var profile: Profile
    let limits: RecognitionLimits
    let deadline: ProcessorClock.Instant
    /// Set where the layer is kept although the user did not ask for that.
    var preferredLayer: PreferredLayer?
    /// The page's painted text, where an earlier reading has checked it already.
    var checkedText: ExistingText?
    /// Set where the images that cover the page have too few upright words to tell how it lies.
    var hasBackground: Bool = false

    /// Whether the page is read once, as it lies and in a known language.
    var isPlain: Bool {
        profile.quality == .plain && !profile.rotatesPages && !LanguageSpecification.isAutomatic(language)
    }
    /// Whether an output has a text layer.
    var writesLayer: Bool { profile.outputs.contains { $0 == .pdf || $0 == .pdfLayer } }
}

/// What a page gave.
struct ReadPage {
    var result: PageResult
    var outputs: PageOutputs
    /// The page as it was decoded, where it was asked for.
    var original: OriginalPage?
}

/// The words of a page, before its layer is placed.
private struct ReadText {
    let reading: PageReading
    /// Of the engine that read it.
    let language: String
    var result: PageResult
    var original: OriginalPage?
    /// The readings of pictures that were left out.
    var omitted: [PositionedWord] = []
    /// What a limit left unread in its pictures.
    var remarks: [String] = []
    /// Those of the text layer, where they differ from the reading's.
    var layerLines: [PositionedLine]?
    /// Whether it was read as its images lie, although most of its words stand in another direction.
    var isTurned: Bool = false
}

extension Recogniser {
    /// Reads a page of a file.
    ///
    /// - Parameter used: told each engine before it reads.
    /// - Throws: as `recognise`.
    func read(_ file: ImageDecoder, _ given: PageJob, keepsPicture: Bool, used: (Engine) -> Void) throws(Failure)
        -> ReadPage
    {
        var job: PageJob = given
        let (decoder, number) = try file.source(ofPage: job.number)
        var page: DecodedPage = try decoder.decode(page: number)
        var layer = PageLayer(isArchival: job.profile.isArchival)
        let extracts: Bool = job.profile.existingText != .ignore
        var existing: ExistingText?
        var isAudited: Bool = false
        if let document = decoder.document {
            // Text that is ignored is still in the searchable PDF, whose layer must not repeat it.
            if extracts || job.writesLayer {
                existing = try existingText(ofPage: number, in: document, page, job, used: used)
                isAudited = existing != nil || document.textKinds(ofPage: number).contains(.hidden)
            }
            let isReplaced: Bool =
                existing.map { $0.hasHiddenWords && ($0.needsRecognition || $0.hasPictures) } ?? false
            layer.replacesHiddenText =
                job.preferredLayer != nil
                || existing?.hasKeptWords != true
                    && (isReplaced || document.textKinds(ofPage: number).contains(.hidden))
        } else {
            layer.setSize(width: page.width, height: page.height, resolution: job.profile.dpi ?? page.resolution)
            layer.isRepaired = page.damage != nil
        }
        var shownDegrees: Double = page.inFile.left_degrees
        var ownTurns: Int = 0
        if extracts, let existing {
            existing.uncover(page)
            try page.turn(quarterTurns: existing.uprightTurns)
            // Unless the job asks for it, only the analysis sees the page turned.
            if !job.profile.rotatesPages, existing.uprightTurns != 0 {
                (ownTurns, job.profile.coordinates) = (existing.uprightTurns, .source)
                shownDegrees = page.inFile.left_degrees
            }
        }
        var read: ReadText
        if extracts, let existing, let extracted = try extract(existing, page, job, used: used) {
            read = extracted
        } else {
            read = try recognise(
                &page, job, existing: existing, keepsLayout: isAudited, keepsPicture: keepsPicture, used: used)
        }
        if read.isTurned {
            var turning: PageJob = given
            turning.hasBackground = true
            let turned: ReadPage = try self.read(file, turning, keepsPicture: keepsPicture, used: used)
            // The words of an upright scan must not be given up for those of a long stamp along its edge.
            if turned.result.wordCount >= read.result.wordCount { return turned }
            read.reading.hasAmbiguousLayout = true
        }
        if isAudited, let document = decoder.document,
            let preferred = try audit(&read, &layer, ofPage: number, in: document, existing, page, job),
            job.profile.existingText == .replace
        {
            var keeping: PageJob = given
            (keeping.profile.existingText, keeping.preferredLayer) = (.keep, preferred)
            // Without words, the check may have failed, and no layer may then be added.
            keeping.checkedText = existing?.words.isEmpty == false ? existing : nil
            var kept: ReadPage = try self.read(file, keeping, keepsPicture: keepsPicture, used: used)
            kept.result.notes.add(
                remark: "page \(job.number): its OCR layer was kept unchecked, because \(preferred.reason)")
            return kept
        }
        read.result.rotationDegrees = (read.result.rotationDegrees + 360 - 90 * ownTurns) % 360
        let pageInfo: pdf_look? = decoder.document?.pageInfo(atPage: number)
        if let count = pageInfo?.choice_count, count > 0 {
            read.result.notes.add(remark: "page \(job.number): form choices that the text may not show: \(count)")
        }
        if extracts, pageInfo?.is_complete == false {
            read.result.notes.add(
                remark: "page \(job.number): too complex or damaged to extract all its text, so some may be misread")
        }
        let remarks: [String] = ((extracts ? existing?.remarks ?? [] : []) + Set(read.remarks).sorted()).map {
            "page \(job.number): \($0)"
        }
        for remark in remarks + (number == 1 ? decoder.document?.unreadParts ?? [] : []) {
            read.result.notes.add(remark: remark)
        }
        if read.reading.hasAmbiguousLayout || extracts && existing?.hasMirroredLines == true {
            read.result.notes.add(remark: "page \(job.number): \(PageNotes.ambiguousLayoutMark)")
        }
        layer.setText(read.reading.page.layer, shown: page.shown)
        layer.quarterTurns = Int(((page.inFile.left_degrees - shownDegrees) / 90).rounded()) % 4
        if page.inFile.left_degrees == page.inFile.right_degrees {
            layer.skewDegrees = Double(read.result.findings?.skewDegrees ?? 0)
        }
        var outputs = PageOutputs(read.reading.page)
        outputs.layer = layer
        return ReadPage(result: read.result, outputs: outputs, original: read.original)
    }

    /// Merges an OCR layer into a reading, marks the words that it still lacks, and keeps those in its text layer.
    ///
    /// - Returns: the page's OCR layer, if it is better than the reading.
    private func audit(
        _ read: inout ReadText, _ layer: inout PageLayer, ofPage number: Int, in document: PDFDocument,
        _ existing: ExistingText?, _ page: borrowing DecodedPage, _ job: PageJob
    ) throws(Failure) -> PreferredLayer? {
        let removed: TextKinds =
            job.writesLayer && layer.replacesHiddenText
            ? document.removableText(ofPage: number, limits: job.limits).kinds : []
        var own: (entries: [TextAudit.Entry], unfitLanguage: String?) = ([], nil)
        do throws(Failure) {
            own = try auditEntries(ofPage: number, in: document, existing, page, job, removed: removed)
        } catch {
            layer.replacesHiddenText = false
            read.result.notes.add(remark: "page \(job.number): not checked for missing words: \(error.detail)")
        }
        let isReadWell: Bool = read.result.reviewConfidence ?? 0 >= TextAudit.foreignConfidence
        var lines: [PositionedLine] = if let lines = read.layerLines { lines } else { try read.reading.lines() }
        var merge: LayerMerge?
        if job.profile.existingText == .replace, own.unfitLanguage == nil,
            own.entries.contains(where: { $0.source == .layer })
        {
            let engine: Engine = try self.engine(for: read.language, in: job.directory)
            merge = LayerMerge(
                own.entries, into: lines, isReadable: engine.hasCharacter, isInDictionary: engine.hasWord)
        }
        if let merge {
            if merge.correctedCount + merge.uncheckedCount > 0 {
                try read.reading.replace(merge.lines, of: page, job, judgesInk: false, isLayerOnly: false)
            }
            if job.profile.quality == .plain, existing?.isScan != false,
                try engine(for: read.language, in: job.directory).seeksColumns(job.profile)
            {
                try read.reading.arrange(by: nil, of: page, number: job.number, profile: job.profile)
            }
            let merged: PageResult = read.reading.result(of: page, job.profile.coordinates)
            (read.result.text, read.result.wordCount) = (merged.text, merged.wordCount)
            (read.result.confidence, lines) = (merged.confidence, try read.reading.lines())
        }
        let audit = TextAudit(own.entries, against: lines)
        if job.profile.existingText != .ignore {
            audit.mark(
                &read.result.notes, ofPage: job.number, omitted: read.omitted + (existing?.omittedSmallPrint ?? []),
                merge: merge, keptLayer: job.preferredLayer)
        }
        if job.writesLayer, job.preferredLayer != nil {
            let rewritten: [PositionedLine] = TextAudit.rewriting(own.entries, in: lines)
            try read.reading.replace(rewritten, of: page, job, judgesInk: false, isLayerOnly: true)
        } else if job.writesLayer {
            let unique: [PositionedLine]? =
                removed.isDisjoint(with: .painted) ? existing?.omittingRepeatedWords(from: lines, on: page) : nil
            if let changed = audit.restoringLayer(in: unique ?? lines) ?? unique {
                try read.reading.replace(changed, of: page, job, judgesInk: false, isLayerOnly: true)
            }
        }
        guard merge?.isLayerBetter == true || !isReadWell && own.unfitLanguage != nil
        else { return nil }
        return PreferredLayer(
            own.entries, to: lines, audit, unfitLanguage: own.unfitLanguage, toShares: page.inFile.left.then(page.shown)
        )
    }

    /// Recognises the whole page, and lays its typeset words over that.
    private func recognise(
        _ page: inout DecodedPage, _ job: PageJob, existing: ExistingText?, keepsLayout: Bool, keepsPicture: Bool,
        used: (Engine) -> Void
    ) throws(Failure) -> ReadText {
        let prepared = try prepare(
            &page, language: job.language, in: job.directory, profile: job.profile, deadline: job.deadline)
        let engine: Engine = try self.engine(for: prepared.language, in: job.directory)
        used(engine)
        let original: OriginalPage? = keepsPicture ? OriginalPage(page) : nil
        let checksPictures: Bool = !job.isPlain && job.profile.existingText != .ignore
        var remarks: [String] = []
        let pictures: [PositionedLine] =
            checksPictures ? try existing?.readPictures(with: engine, job, remarks: &remarks) ?? [] : []
        let (reading, enhancement, remark, survey) = try read(&page, with: engine, job, keepsLayout: keepsLayout)
        var origin: PageNotes.TextOrigin?
        var omitted: [PositionedWord] = []
        var layerLines: [PositionedLine]?
        var isTurned: Bool = false
        if let existing, existing.hasVisibleText {
            let extracts: Bool = job.profile.existingText != .ignore
            let (words, rest) = existing.placed(on: page, isUncovered: extracts)
            let lines: [PositionedLine] = try reading.lines()
            let skipped: [PositionedLine] =
                extracts
                ? try existing.readSkippedLines(besides: lines, on: page, with: engine, job, remarks: &remarks) : []
            let overlay = WordOverlay(
                words, on: lines, rest: rest, checkedBy: existing.locatedPictures(pictures + skipped, on: page))
            let judgesInk: Bool = reading.page.has_ink || existing.isScan && !overlay.omitted.isEmpty
            try reading.replace(overlay.lines, of: page, job, judgesInk: judgesInk, isLayerOnly: !extracts)
            let isStampedScan: Bool = existing.annotatesScan && overlay.hasOnlyStamps
            if extracts, survey != nil || !isStampedScan, engine.seeksColumns(job.profile) {
                try reading.arrange(by: survey, text: existing, of: page, number: job.number, profile: job.profile)
            } else if extracts, !isStampedScan, engine.readsRows(job.profile) {
                try reading.arrangeInRows(text: existing, of: page, number: job.number, profile: job.profile)
            }
            if extracts {
                (origin, omitted) = (existing.origin(of: overlay), overlay.omitted)
                remarks += overlay.remarks
                isTurned = existing.annotatesScan && overlay.isMostlyTurned
            } else {
                layerLines = overlay.lines
            }
        }
        var result: PageResult = reading.result(of: page, job.profile.coordinates)
        (result.findings, result.notes.enhancement) = (prepared.findings, enhancement.isNone ? nil : enhancement)
        (result.notes.remark, result.notes.textOrigin) = (remark, origin)
        if job.profile.quality == .best, !result.isEmpty,
            let unsuited = engine.namedModels.first(where: { !$0.properties.suitsLineModel })
        {
            result.notes.add(remark: "read at quality better, because the line model does not suit \(unsuited.name)")
        }
        return ReadText(
            reading: reading, language: engine.language, result: result, original: origin == nil ? original : nil,
            omitted: omitted, remarks: remarks, layerLines: layerLines, isTurned: isTurned)
    }

    private func read(_ page: inout DecodedPage, with engine: Engine, _ job: PageJob, keepsLayout: Bool) throws(Failure)
        -> RecognisedPage
    {
        guard job.profile.quality == .plain, !job.profile.shrinks, !keepsLayout else {
            let context = PageContext(
                number: job.number, language: engine.language, models: engine.namedModels, directory: job.directory,
                profile: job.profile, limits: job.limits, deadline: job.deadline)
            return try recognise(&page, context)
        }
        let image: OpaquePointer? = page.take()
        let remaining: Duration = ProcessorClock.now.duration(to: job.deadline)
        return (
            try engine.read(image, of: page, number: job.number, profile: job.profile, remaining: remaining),
            PageEnhancement(), nil, nil
        )
    }

    /// Lays the typeset words on the page's layout, and recognises only its pictures. Nil where the words are in doubt, where
    /// they may be a table, whose cells only recognition finds, and where pictures need more than a plain reading.
    private func extract(
        _ existing: ExistingText, _ page: borrowing DecodedPage, _ job: PageJob, used: (Engine) -> Void
    )
        throws(Failure) -> ReadText?
    {
        guard !existing.needsRecognition, job.isPlain || !existing.hasPictures else { return nil }
        let engine: Engine = try self.engine(for: sampleLanguage(job, for: existing.words), in: job.directory)
        used(engine)
        let survey: PageSurvey? =
            job.profile.quality == .plain ? nil : try PageSurvey(page, seeksColumns: engine.seeksColumns(job.profile))
        if survey?.proposesTables == true { return nil }
        var remarks: [String] = []
        let pictures: [PositionedLine] = try existing.readPictures(with: engine, job, remarks: &remarks)
        // That reading drops punctuation.
        if AddedWords.isPictureOfText(pictures.flatMap(\.words)) { return nil }
        let (words, rest) = existing.placed(on: page, isUncovered: true)
        let isAutomatic: Bool = engine.mode(of: job.profile) == Profile.standard.pageSegmentationMode
        let isMirrored: Bool = existing.isMirrored
        let prose: [WordOverlay.Word]? =
            isAutomatic && AddedWords.plausible(among: pictures.map(\.words)).joined().isEmpty && !existing.hasKeptWords
            ? isMirrored ? words : ProseLayout.ordered(words) : nil
        let reading: PageReading = try engine.analyse(page, job, findsLines: prose == nil)
        let overlay = WordOverlay(prose ?? words, on: try reading.lines(), rest: rest, pictures: pictures)
        try reading.replace(overlay.lines, of: page, job, judgesInk: existing.hasKeptWords, isLayerOnly: false)
        guard !reading.page.has_ink else { return nil }
        if let regions = survey?.regions, regions.areFields(by: try reading.lines().layout(in: survey)) { return nil }
        if !isMirrored, engine.seeksColumns(job.profile) {
            try reading.arrange(by: survey, text: existing, of: page, number: job.number, profile: job.profile)
        } else if !isMirrored, engine.readsRows(job.profile) {
            try reading.arrangeInRows(text: existing, of: page, number: job.number, profile: job.profile)
        }
        var result: PageResult = reading.result(of: page, job.profile.coordinates)
        result.notes.textOrigin = existing.origin(of: overlay)
        if LanguageSpecification.isAutomatic(job.language) {
            let models = LanguageCandidates.models(job.language, in: job.directory)
            let scores = FunctionWords.scores(of: result.text, among: models.map(\.properties.base))
            let best = zip(models.map(\.name), scores).max { $0.1 < $1.1 }
            result.findings = PageFindings(language: best.flatMap { $0.1 > 0 ? $0.0 : nil })
        }
        return ReadText(
            reading: reading, language: engine.language, result: result, omitted: overlay.omitted,
            remarks: remarks + overlay.remarks)
    }

    /// The placeholder for a page that cannot be read, so that later pages keep their numbers: an empty A4 sheet.
    static func unread(_ failure: Failure, _ job: PageJob) -> ReadPage {
        var outputs = PageOutputs(emptyPage: job.number, width: 827, height: 1_169, resolution: 100)
        outputs.layer.isArchival = job.profile.isArchival
        return ReadPage(result: .unread(failure), outputs: outputs)
    }
}
