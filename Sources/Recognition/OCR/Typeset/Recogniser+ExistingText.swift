// Which of the text that a page of a PDF has already stands for what the page shows (docs/guides/pdfs.md#existing-text).

import CPoppler
import CTesseract
import ClusterModel
import PageLayout

/// The text of a page, checked against its rendering.
struct ExistingText {
    /// With boxes in the pixels of `rendering`.
    var words: [TypesetWord] = []
    let rendering: PDFDocument.Rendering
    var rest: WordOverlay.Rest
    /// Whether the page as a whole must be recognised: it is a scan, or its text is wrong or incomplete.
    var needsRecognition: Bool = false
    /// What was not checked, or left out by a threshold.
    var remarks: [String] = []
    /// What was read in pictures at their own resolution, or on a kept layer, with boxes in the pixels of `rendering`.
    var smallPrint: [[PositionedWord]] = []
    /// The readings of it that were left out.
    var omittedSmallPrint: [PositionedWord] = []
    /// Around the marks that may be text, in those pixels; nil where there are none.
    var pictureArea: PageBox?
    fileprivate(set) var ink: TextInk?
    /// Whether a first reading has shown that its images are only a background.
    fileprivate var hasBackground: Bool = false
    /// Around each thing that the page draws besides text, in those pixels; nil where that is not known.
    fileprivate(set) var graphics: [PageBox]?
    /// For `TextOrigins`, in those pixels.
    fileprivate(set) var origins: [PageBox] = []

    /// Recognition misreads words that are slanted by more, and finds lines that cross theirs.
    static let steepDegrees: Double = 4
    /// The usual width of a letter, in heights of its line.
    fileprivate static let letterAspect: Double = 0.55

    /// Whether images are most of the page.
    var isScan: Bool { rest.imageShare >= 0.5 }
    /// Whether its words may be only stamps and notes on a scan, which say nothing of how the page lies.
    var annotatesScan: Bool { isScan && !hasKeptWords && !hasBackground }
    /// Whether pictures or drawings beside the text may have words.
    var hasPictures: Bool { !hasKeptWords && pictureArea != nil }
    /// Whether recognition must be compared with it.
    var hasVisibleText: Bool { words.contains { $0.trust != .hidden } }
    /// Whether it has several mirrored lines, which layout analysis would put in reverse order. A mirrored sign is an arrow
    /// or a bracket.
    var hasMirroredLines: Bool {
        let mirrored = words.lazy.filter {
            $0.trust != .hidden && $0.slant?.isMirrored == true && $0.scalars.contains(where: \.isAlphanumeric)
        }
        return Set(mirrored.map(\.phrase)).count > 1
    }
    /// Whether those lines have most of its words.
    var isMirrored: Bool { 2 * words.count { $0.slant?.isMirrored == true } > words.count && hasMirroredLines }
    var hasHiddenWords: Bool { words.contains { $0.trust == .hidden } }
    var hasKeptWords: Bool { words.contains { $0.trust == .kept } }

    /// Nil where no typeset word is left.
    func origin(of overlay: WordOverlay) -> PageNotes.TextOrigin? {
        let words: [PositionedWord] = overlay.lines.flatMap(\.words)
        guard words.contains(where: \.isTypeset) else { return nil }
        return !words.allSatisfy(\.isTypeset) ? .mixed : hasKeptWords ? .kept : .extracted
    }

    /// The clockwise quarter turns that make most of the words level, unless they only annotate a scan.
    var uprightTurns: Int {
        guard !annotatesScan else { return 0 }
        var counts: [Int] = [0, 0, 0, 0]
        for word in words where word.trust != .hidden {
            counts[[.sound, .flawed, .kept].contains(word.trust) ? word.quarterTurns : 0] += word.glyphs.count
        }
        return (4 - (counts.indices.max { counts[$0] < counts[$1] } ?? 0)) % 4
    }

    /// Words that would hide what is under them from recognition.
    private static func isErased(_ word: TypesetWord) -> Bool {
        word.trust == .sound && word.isOverInk
    }

    /// Takes stamps and watermarks off the rendering.
    func uncover(_ page: borrowing DecodedPage) {
        for word in words where Self.isErased(word) { ink?.erase(word, from: page) }
    }

    /// Maps boxes from `rendering` to the page as it lies now.
    func mapping(to page: borrowing DecodedPage) -> (PageBox) -> PageBox {
        let pixels = (
            across: rendering.inches.width * rendering.resolution, down: rendering.inches.height * rendering.resolution
        )
        let toFile: PageMap = PageMap.scale(1 / pixels.across, 1 / pixels.down).then(page.shown.inverse)
        let (left, right) = (toFile.then(page.inFile.left.inverse), toFile.then(page.inFile.right.inverse))
        let side: PageMap = page.inFile.side
        return { box in
            let own: PageBox = box.mapped(left)
            return side.point(own.left, own.top).x >= 0 ? box.mapped(right) : own
        }
    }

    /// Each of some words on the page as it lies now, or beside it.
    func located(_ words: [TypesetWord], on page: borrowing DecodedPage, isUncovered: Bool = false) -> [WordOverlay
        .Word]
    {
        let (moved, turns) = (mapping(to: page), Int((page.inFile.left_degrees / 90).rounded()))
        return words.map { word in
            // A glyph that does not advance has a box without a width.
            let box: PageBox = moved(word.pageBox.area > 0 ? word.pageBox : word.pageBox.grown(1, 1))
            let runsLeftward: Bool = word.quarterTurns == 0 && word.levelToPage.a < 0
            let isSuspect: Bool = word.trust == .flawed || word.trust == .suspect
            let completed: PositionedWord? = word.completion.map {
                PositionedWord(text: $0.text, box: moved($0.box), confidence: $0.confidence)
            }
            let direction = CrossingText.Direction(
                degrees: word.slant?.degrees ?? 0, quarterTurns: word.quarterTurns,
                isMirrored: word.slant?.isMirrored == true)
            let isStraight: Bool = word.trust != .kept && !word.isCurved && !word.isVertical && !word.isOverprint
            return WordOverlay.Word(
                placed: completed
                    ?? PositionedWord(
                        text: word.text, box: box,
                        confidence: isSuspect ? WordOverlay.suspectWordConfidence : 100, isTypeset: true),
                trust: word.trust, quarterTurns: (word.quarterTurns + (runsLeftward ? 2 : 0) + turns) & 3,
                phrase: word.phrase,
                isErased: isUncovered && Self.isErased(word),
                isSteep: word.isOverprint || abs(word.slant?.degrees ?? 0) > Self.steepDegrees,
                followsCover: word.followsCover,
                levelled: isStraight ? (direction, word.levelBox) : nil
            )
        }
    }

    /// The words, and what else the page shows, on the page as it lies now.
    ///
    /// - Parameter isUncovered: whether `uncover` was called.
    func placed(on page: borrowing DecodedPage, isUncovered: Bool) -> (
        words: [WordOverlay.Word], rest: WordOverlay.Rest
    ) {
        let (toPage, turns) = (mapping(to: page), Int((page.inFile.left_degrees / 90).rounded()))
        let sheet = PageBox(left: 0, top: 0, right: Double(page.width), bottom: Double(page.height))
        func moved(_ box: PageBox) -> PageBox { toPage(box).intersection(sheet) }
        var placed: [WordOverlay.Word] = located(words, on: page, isUncovered: isUncovered)
        for index in placed.indices { placed[index].placed.box = placed[index].placed.box.intersection(sheet) }
        let angles: [Double] = words.map { $0.slant?.degrees ?? 0 }
        let usual: Double = angles.quantile(0.5)
        for index in placed.indices where abs(angles[index] - usual) > Self.steepDegrees / 2 {
            placed[index].isSteep = true
        }
        let origins = TextOrigins(self, on: page)
        for (index, word) in words.enumerated() {
            guard placed[index].isSteep || placed[index].quarterTurns != 0, placed[index].box.area > 0 else {
                placed[index].drawingRank = origins.rank(of: placed[index].box)
                continue
            }
            let (x, y) = word.levelToPage.point(word.levelBox.left, word.levelBox.typesetBaseline)
            let start: PageBox = toPage(PageBox(left: x, top: y, right: x, bottom: y))
            let rank: Int? = origins.rank(at: start.middle, height: word.levelBox.height)
            placed[index].drawingRank = rank
            placed[index].continuesDrawing = rank.map { follows(word, at: $0) } ?? true
        }
        placed.removeAll { $0.trust == .hidden || !($0.placed.box.area > 0) }
        if let tilt = TiltedText(self, on: page) {
            for index in placed.indices where tilt.hasSeveralAngles || tilt.isStamp(placed[index].placed.box) {
                placed[index].isSteep = true
            }
        }
        let rest = WordOverlay.Rest(
            marks: rest.marks?.map(moved), glyphs: rest.glyphs?.map(moved), smallMarks: rest.smallMarks.map(moved),
            imageShare: rest.imageShare,
            continuesText: rest.continuesText)
        let read: [WordOverlay.Word] = smallPrint.enumerated().flatMap { line, words in
            words.map {
                WordOverlay.Word(
                    placed: PositionedWord(
                        text: $0.text, box: moved($0.box), confidence: $0.confidence, isRightToLeft: $0.isRightToLeft),
                    trust: .sound, quarterTurns: turns & 3, phrase: .max - line)
            }
        }
        return (placed.attachingMarks() + read, rest)
    }

    /// Whether the operator before that of a word begins on its baseline, and before it.
    private func follows(_ word: TypesetWord, at rank: Int) -> Bool {
        guard rank > 0 else { return false }
        let (own, last) = (word.levelBox, origins[rank - 1].mapped(word.levelToPage.inverse).middle)
        return last.x < own.left && abs(last.y - own.typesetBaseline) < own.height / 2
    }
}

extension Recogniser {
    /// Nil where a page has no text that the profile takes.
    ///
    /// - Parameters:
    ///   - page: as the document renders it.
    ///   - used: told the engine that reads samples.
    /// - Throws: `timeout`, `outOfMemory`, `engineError`, `languageUnavailable`.
    func existingText(
        ofPage number: Int, in document: PDFDocument, _ page: borrowing DecodedPage, _ job: PageJob,
        used: (Engine) -> Void
    ) throws(Failure) -> ExistingText? {
        let pageInfo: pdf_look = document.pageInfo(atPage: number)
        let kinds = TextKinds(rawValue: pageInfo.text_kinds)
        let keeps: Bool = job.profile.existingText == .keep
        guard !kinds.isDisjoint(with: keeps ? [.painted, .hidden] : .painted),
            let rendering = try? document.rendering(ofPage: number, pageInfo, limits: job.limits)
        else { return nil }
        var text = ExistingText(rendering: rendering, rest: WordOverlay.Rest(imageShare: pageInfo.image_share))
        text.graphics = pageInfo.has_graphics ? nil : []
        if let checked = job.checkedText { text = checked }
        text.hasBackground = job.hasBackground
        do throws(Failure) {
            if job.checkedText == nil, !kinds.isDisjoint(with: .painted) {
                try check(&text, ofPage: number, in: document, page, job, used: used)
            }
            if keeps { try keepLayer(in: &text, ofPage: number, in: document, job) }
        } catch {
            guard error.code == .undecodable else { throw error }
            (text.words, text.needsRecognition) = ([], true)
            text.remarks = ["its own text was recognised, because it cannot be extracted: \(error.detail)"]
        }
        return text
    }

    /// Compares the painted text of a page with its rendering and with recognition.
    private func check(
        _ text: inout ExistingText, ofPage number: Int, in document: PDFDocument, _ page: borrowing DecodedPage,
        _ job: PageJob, used: (Engine) -> Void
    ) throws(Failure) {
        text.needsRecognition = true
        let painted: PaintedText? = try document.paintedText(ofPage: number, page, text.rendering, limits: job.limits)
        let undrawnCount: Int = try document.undrawnValueCount(
            ofPage: number, in: painted, text.rendering, limits: job.limits)
        if undrawnCount > 0 {
            text.remarks.append(
                "words of form values that are drawn differently or not at all: \(undrawnCount)")
        }
        guard let painted else { return }
        let language: String = sampleLanguage(job, for: painted.visible)
        var check = FontCheck(
            painted.visible, sorter: GlyphSorter(models: NamedModel.all(of: language, in: job.directory)))
        let engine: Engine = try self.engine(for: language, in: job.directory)
        used(engine)
        while case let samples = check.nextSamples(), !samples.isEmpty {
            check.take(
                try painted.ink.read(
                    samples, of: painted.visible, with: engine, isRaw: check.round % 2 == 1, deadline: job.deadline))
        }
        let (judged, uncheckedCount) = check.verdicts()
        (text.words, text.ink) = (judged + painted.hidden, painted.ink)
        text.origins = document.areas(PDF_AREA_TEXT_ORIGIN, ofPage: number, text.rendering)
        text.rest.glyphs = painted.ink.glyphs(outside: judged)?.filter { mark in
            // A covered word leaves traces in the seams of its cover.
            painted.ink.hasStroke(in: mark) || !painted.hidden.contains { $0.pageBox.intersection(mark).area > 0 }
        }
        if !text.isScan {
            (text.rest.marks, text.rest.smallMarks, text.graphics) = painted.ink.otherMarks()
            if job.profile.dpi == nil, job.profile.existingText != .ignore {
                try text.readSmallPrint(ofPage: number, in: document, with: engine, job)
            }
            text.pictureArea =
                text.rest.marks.map { AddedWords.area(ofText: $0, resolution: text.rendering.resolution) }
                ?? text.rendering.sheet
            if text.pictureArea == nil { text.pictureArea = text.shortWords(besides: []).first }
        }
        try text.completeWords(on: page, with: engine, job)
        // A picture that is read by itself has broken letters where it completes a word.
        text.needsRecognition =
            text.isScan || text.rest.continuesText || text.rest.glyphs?.isEmpty != true
            || judged.contains { $0.trust == .refuted || $0.trust == .suspect }
        text.remarks += painted.remarks
        if case let refutedCount = judged.count(where: { $0.trust == .refuted }), refutedCount > 0 {
            text.remarks.append("words left to recognition, because it contradicts their font: \(refutedCount)")
        }
        if uncheckedCount > 0 {
            text.remarks.append(
                "words extracted unchecked, because \(language) does not read their script: \(uncheckedCount)")
        }
    }

    /// Adds an earlier OCR layer: text that is not painted, or lies under the images of a scan.
    private func keepLayer(in text: inout ExistingText, ofPage number: Int, in document: PDFDocument, _ job: PageJob)
        throws(Failure)
    {
        let unseen: [UnseenText.Word] = try UnseenText(ofPage: number, in: document, beside: text, limits: job.limits)
            .words
        // A scan may be small, or be drawn as a pattern or through a mask.
        let isScan: Bool = text.isScan || 2 * unseen.count { $0.isPainted && $0.isOfLayer } > text.words.count
        func isKept(_ word: UnseenText.Word) -> Bool {
            guard isScan || !word.isPainted else { return false }
            return job.preferredLayer?.kept.contains(word.typeset.pageBox) ?? (!word.isPainted || word.isOfLayer)
        }
        var layer: [TypesetWord] = unseen.filter(isKept).map(\.typeset)
        var sorter = GlyphSorter(models: [])
        let glyphs: [TypesetWord.Glyph] = layer.flatMap(\.glyphs)
        guard 2 * glyphs.count(where: { sorter.facts($0.scalar).kind == .meaningless }) < glyphs.count else {
            text.needsRecognition = text.needsRecognition || text.ink == nil
            return
        }
        for index in layer.indices { layer[index].trust = .kept }
        let suspectCount: Int = unseen.count {
            isKept($0) && !$0.isOnLetters && $0.typeset.scalars.contains(where: \.isAlphanumeric)
        }
        if suspectCount > 0, job.preferredLayer == nil {
            text.remarks.append("words of its kept OCR layer that may be redacted: \(suspectCount)")
        }
        let toPixels: PageMap = .scale(text.rendering.sheet.width, text.rendering.sheet.height)
        for var line in job.preferredLayer?.readings ?? [] {
            for index in line.indices { line[index].box = line[index].box.mapped(toPixels) }
            line.removeAll { read in
                text.smallPrint.joined().contains { $0.box.intersection(read.box).area > read.box.area / 2 }
            }
            text.smallPrint.append(line)
        }
        text.omittedSmallPrint += job.preferredLayer?.omitted ?? []
        var omitted: [TypesetWord] = unseen.filter { !isKept($0) }.map(\.typeset)
        for index in omitted.indices { omitted[index].trust = .hidden }
        text.words = text.words.filter { $0.trust != .hidden } + layer + omitted
        // Whether the layer accounts for the scan shows when its words are laid on it.
        text.needsRecognition = text.words.contains { $0.trust == .refuted }
    }

    /// All the words of a page, seen or not, for its audit.
    ///
    /// - Parameter removed: the text that the searchable PDF will lack.
    /// - Returns: also the language, if it does not read the script of the page's OCR layer.
    /// - Throws: `undecodable`, `outOfMemory`.
    func auditEntries(
        ofPage number: Int, in document: PDFDocument, _ existing: ExistingText?, _ page: borrowing DecodedPage,
        _ job: PageJob, removed: TextKinds
    ) throws(Failure) -> (entries: [TextAudit.Entry], unfitLanguage: String?) {
        let rendering = try document.rendering(ofPage: number, document.pageInfo(atPage: number), limits: job.limits)
        let text: ExistingText = existing ?? ExistingText(rendering: rendering, rest: WordOverlay.Rest())
        let gone: [PageBox] = try document.pieces(
            text.hasKeptWords ? removed : removed.intersection(.painted), ofPage: number, rendering, limits: job.limits
        ).map(\.pageBox)
        func isGone(_ word: TypesetWord) -> Bool {
            gone.contains { $0.intersection(word.pageBox).area > min($0.area, word.pageBox.area) / 2 }
        }
        let shown: [TypesetWord] = text.words.filter { $0.trust != .hidden }
        var entries: [TextAudit.Entry] = zip(shown, text.located(shown, on: page)).map {
            TextAudit.Entry(
                word: $1, source: $0.trust == .kept ? .layer : .visible, isRemoved: $0.trust == .kept && isGone($0))
        }
        let unseen: [UnseenText.Word] = try UnseenText(ofPage: number, in: document, beside: text, limits: job.limits)
            .words
        guard !unseen.isEmpty else { return (entries, nil) }
        let layer: [TypesetWord] = unseen.filter { $0.ground == .strokes }.map(\.typeset)
        let language: String = sampleLanguage(job, for: layer)
        var sorter = GlyphSorter(models: NamedModel.all(of: language, in: job.directory))
        for (own, var word) in zip(unseen, text.located(unseen.map(\.typeset), on: page)) {
            let isRemoved: Bool = own.isPainted ? isGone(own.typeset) : removed.contains(.hidden)
            word.trust = .kept
            // The box of a single letter is often too narrow to meet its reading.
            if word.quarterTurns == 0, own.typeset.scalars.allSatisfy(\.isAlphanumeric) {
                let box: PageBox = word.placed.box
                word.placed.box = box.grown(max(ExistingText.letterAspect * box.height - box.width, 0) / 2, 0)
            }
            let degrees: Double = (own.typeset.slant?.degrees ?? 0) + page.inFile.left_degrees.remainder(dividingBy: 90)
            let isRotated: Bool =
                (word.quarterTurns != 0 || own.typeset.slant != nil && abs(degrees) > ExistingText.steepDegrees)
                && !own.typeset.scalars.contains(where: \.isEastAsian)
            entries.append(
                TextAudit.Entry(
                    word: word, source: own.isOfLayer ? .layer : .concealed,
                    isForeign: sorter.areForeign([own.typeset]),
                    isRemoved: isRemoved && own.ground == .strokes && !text.hasKeptWords,
                    isShown: own.ground == .strokes, isOnLetters: own.isOnLetters,
                    isOnLightLetters: own.isOnLightLetters, isRotated: isRotated,
                    degrees: own.typeset.slant?.degrees ?? 0,
                    origin: own.typeset.pageBox))
        }
        return (entries, sorter.areForeign(layer) ? language : nil)
    }

    /// The models that check typeset text. Of the candidates of `auto`, the first that reads its script.
    func sampleLanguage(_ job: PageJob, for words: [TypesetWord]) -> String {
        guard LanguageSpecification.isAutomatic(job.language) else { return job.language }
        let models = LanguageCandidates.models(job.language, in: job.directory)
        guard let usual = Self.choices(models, nil)[0].first else { return job.language }
        let fitting = ([usual] + models).first { model in
            var sorter = GlyphSorter(models: [model])
            return !sorter.areForeign(words)
        }
        return (fitting ?? usual).name
    }
}
