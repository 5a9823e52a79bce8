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
    /// What was read in pictures at their own resolution, with boxes in the pixels of `rendering`.
    var smallPrint: [[PositionedWord]] = []
    /// Around the marks that may be text, in those pixels; nil where there are none.
    var pictureArea: PageBox?
    fileprivate(set) var ink: TextInk?

    /// Words that are slanted by more cross the lines of the page.
    private static let steepDegrees: Double = 10

    /// Whether images are most of the page.
    var isScan: Bool { rest.imageShare >= 0.5 }
    /// Whether pictures or drawings beside the text may have words.
    var hasPictures: Bool { !hasKeptWords && pictureArea != nil }
    /// Whether recognition must be compared with it.
    var hasVisibleText: Bool { words.contains { $0.trust != .hidden } }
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
        guard !isScan || hasKeptWords else { return 0 }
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

    /// The words, and what else the page shows, on the page as it lies now.
    ///
    /// - Parameter isUncovered: whether `uncover` was called.
    func placed(on page: borrowing DecodedPage, isUncovered: Bool) -> (
        words: [WordOverlay.Word], rest: WordOverlay.Rest
    ) {
        let pixels = (
            across: rendering.inches.width * rendering.resolution, down: rendering.inches.height * rendering.resolution
        )
        let toFile: PageMap = PageMap.scale(1 / pixels.across, 1 / pixels.down).then(page.shown.inverse)
        let (left, right) = (toFile.then(page.inFile.left.inverse), toFile.then(page.inFile.right.inverse))
        let (side, turns) = (page.inFile.side, Int((page.inFile.left_degrees / 90).rounded()))
        let sheet = PageBox(left: 0, top: 0, right: Double(page.width), bottom: Double(page.height))
        func moved(_ box: PageBox) -> PageBox {
            let own: PageBox = box.mapped(left)
            return (side.point(own.left, own.top).x >= 0 ? box.mapped(right) : own).intersection(sheet)
        }
        let placed: [WordOverlay.Word] = words.compactMap { word in
            // A glyph that does not advance has a box without a width.
            let own: PageBox = word.pageBox.area > 0 ? word.pageBox : word.pageBox.grown(1, 1)
            guard word.trust != .hidden, case let box = moved(own), box.area > 0 else { return nil }
            let runsLeftward: Bool = word.quarterTurns == 0 && word.levelToPage.a < 0
            let isSuspect: Bool = word.trust == .flawed || word.trust == .suspect
            return WordOverlay.Word(
                placed: PositionedWord(
                    text: String(String.UnicodeScalarView(word.scalars)), box: box,
                    confidence: isSuspect ? WordOverlay.suspectWordConfidence : 100, isTypeset: true),
                trust: word.trust, quarterTurns: (word.quarterTurns + (runsLeftward ? 2 : 0) + turns) & 3,
                phrase: word.phrase,
                isErased: isUncovered && Self.isErased(word), isSteep: abs(word.slant?.degrees ?? 0) > Self.steepDegrees
            )
        }
        let rest = WordOverlay.Rest(
            marks: rest.marks?.map(moved), glyphs: rest.glyphs?.map(moved), imageShare: rest.imageShare)
        let read: [WordOverlay.Word] = smallPrint.enumerated().flatMap { line, words in
            words.map {
                WordOverlay.Word(
                    placed: PositionedWord(
                        text: $0.text, box: moved($0.box), confidence: $0.confidence, isRightToLeft: $0.isRightToLeft),
                    trust: .sound, quarterTurns: turns & 3, phrase: .max - line)
            }
        }
        return (placed + read, rest)
    }
}

extension Recogniser {
    /// The confidence from which a reading replaces an OCR layer in another script.
    private static let layerConfidence: Float = 80
    /// Of the letters and digits of an OCR layer. A reading with fewer gets a remark.
    private static let layerShare: Double = 0.95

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
        do throws(Failure) {
            if !kinds.isDisjoint(with: .painted) {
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
        guard let painted = try document.paintedText(ofPage: number, page, text.rendering, limits: job.limits) else {
            return
        }
        let language: String = sampleLanguage(job, for: painted.visible)
        var check = FontCheck(
            painted.visible, sorter: GlyphSorter(languages: LanguageSpecification.names(in: language) ?? []))
        let engine: Engine = try self.engine(for: language, in: job.directory)
        used(engine)
        while case let samples = check.nextSamples(), !samples.isEmpty {
            check.take(
                try painted.ink.read(
                    samples, of: painted.visible, with: engine, isRaw: check.round % 2 == 1, deadline: job.deadline))
        }
        let (judged, uncheckedCount) = check.verdicts()
        (text.words, text.ink) = (judged + painted.hidden, painted.ink)
        text.rest.glyphs = painted.ink.glyphs(outside: judged)
        if !text.isScan {
            text.rest.marks = painted.ink.otherMarks()
            if job.profile.dpi == nil, job.profile.existingText != .ignore {
                try text.readSmallPrint(ofPage: number, in: document, with: engine, job)
            }
            text.pictureArea =
                text.rest.marks.map { AddedWords.area(ofText: $0, resolution: text.rendering.resolution) }
                ?? text.rendering.sheet
        }
        text.needsRecognition =
            text.isScan || text.rest.glyphs?.isEmpty != true
            || judged.contains { $0.trust == .refuted || $0.trust == .suspect }
        if uncheckedCount > 0 {
            text.remarks.append(
                "words extracted unchecked, because \(language) does not read their script: \(uncheckedCount)")
        }
        if painted.faintCount > 0 {
            text.remarks.append("words left out, because they are too faint to be seen: \(painted.faintCount)")
        }
    }

    /// Adds an earlier OCR layer: text that is not painted, or lies under the images of a scan.
    private func keepLayer(in text: inout ExistingText, ofPage number: Int, in document: PDFDocument, _ job: PageJob)
        throws(Failure)
    {
        var layer: [TypesetWord] = text.isScan ? text.words.filter { $0.trust == .hidden } : []
        if document.textKinds(ofPage: number).contains(.hidden) {
            layer += TypesetWord.assembled(
                try document.pieces(.hidden, ofPage: number, text.rendering, limits: job.limits))
        }
        var sorter = GlyphSorter(languages: [])
        let glyphs: [TypesetWord.Glyph] = layer.flatMap(\.glyphs)
        guard 2 * glyphs.count(where: { sorter.facts($0.scalar).kind == .meaningless }) < glyphs.count else {
            text.needsRecognition = text.needsRecognition || text.ink == nil
            return
        }
        // A layer over visible text would give each word twice.
        layer = Self.words(layer, beside: text.words.filter { $0.trust == .sound || $0.trust == .flawed })
        for index in layer.indices { layer[index].trust = .kept }
        text.words = text.words.filter { $0.trust != .hidden } + layer
        // Whether the layer accounts for the scan shows when its words are laid on it.
        if !layer.isEmpty { text.needsRecognition = text.words.contains { $0.trust == .refuted } }
    }

    /// The words of a layer that lie on no visible word.
    private static func words(_ layer: [TypesetWord], beside visible: [TypesetWord]) -> [TypesetWord] {
        let boxes: [PageBox] = visible.map(\.pageBox)
        return layer.filter { word in !boxes.contains { $0.intersection(word.pageBox).area > word.pageBox.area / 2 } }
    }

    /// Compares the reading of a page with the OCR layer that it is to replace.
    ///
    /// - Parameter words: the painted text of the page, which makes up for no other word of the layer.
    /// - Returns: nil where nothing suggests that the layer is better.
    func objection(
        toReplacingLayerOf number: Int, in document: PDFDocument, by result: PageResult, beside words: [TypesetWord],
        _ job: PageJob
    ) -> (remark: String, keepsLayer: Bool)? {
        let pageInfo: pdf_look = document.pageInfo(atPage: number)
        guard TextKinds(rawValue: pageInfo.text_kinds).contains(.hidden),
            let rendering = try? document.rendering(ofPage: number, pageInfo, limits: job.limits),
            let layer = try? document.pieces(.hidden, ofPage: number, rendering, limits: job.limits)
        else { return nil }
        let language: String = sampleLanguage(job, for: layer)
        var sorter = GlyphSorter(languages: LanguageSpecification.names(in: language) ?? [])
        // A layer with a wrong character map looks foreign too, but its scan is read well.
        if !result.isBlank, result.reviewConfidence ?? 0 < Self.layerConfidence, sorter.areForeign(layer) {
            return ("its OCR layer was kept unchecked, because \(language) does not read its script", true)
        }
        func letterCount(_ words: [TypesetWord]) -> Int {
            words.lazy.flatMap(\.glyphs).count(where: \.scalar.isAlphanumeric)
        }
        let seen: [TypesetWord] = words.filter { $0.trust == .sound || $0.trust == .flawed }
        let readCount: Int = max(result.text.unicodeScalars.count(where: \.isAlphanumeric) - letterCount(seen), 0)
        guard Double(readCount) < Self.layerShare * Double(letterCount(Self.words(layer, beside: seen))) else {
            return nil
        }
        return ("less text was recognised than its OCR layer has; --existing-text keep keeps the layer", false)
    }

    /// The models that check typeset text. Of the candidates of `auto`, the first that reads its script.
    func sampleLanguage(_ job: PageJob, for words: [TypesetWord]) -> String {
        guard LanguageSpecification.isAutomatic(job.language) else { return job.language }
        let names: [String] = LanguageCandidates.names(job.language, in: job.directory)
        let usual: String = Self.choices(names, nil)[0].first ?? job.language
        return ([usual] + names).first { name in
            var sorter = GlyphSorter(languages: [name])
            return !sorter.areForeign(words)
        } ?? usual
    }
}
