// A page whose image has existing OCR: that is kept as it is, or if it is better than a new reading.
//
// Invariant: a page that does not get the text of its existing OCR gets a new reading, and says why unless that is better.

import ClusterModel
import NativeText
import PageFormats
import PageModel

extension Recogniser {
    /// Reads a page of a file, which may have existing OCR.
    ///
    /// - Throws: as `recognise`.
    func read(_ file: ImageDecoder, _ job: PageJob, beside existing: ExistingPages?) throws(Failure) -> ReadPage {
        guard let existing else { return try self.read(file, job) }
        func unused(_ read: ReadPage, because reason: String) -> ReadPage {
            var read: ReadPage = read
            read.result.notes.add(remark: "the existing OCR in \(existing.name) was not used: \(reason)")
            return read
        }
        guard var old = existing[job.number] else {
            return unused(try self.read(file, job), because: existing.problem ?? "")
        }
        let isKept: Bool = job.profile.existingText == .keep && !old.regions.isEmpty
        let isTrusted: Bool = isKept && !existing.namesOtherImage(atPage: job.number)
        if isTrusted, let sheet = try Sheet(page: job.number, of: file, job.profile),
            let fitted = existing.fitted(page: job.number, to: sheet)
        {
            return ReadPage(existing: fitted, sheet.geometry, layer: PageLayer(for: sheet.page, job.profile))
        }
        var pixels: DecodedPage = try file.decode(page: job.number)
        let sheet = Sheet(pixels, job.profile)
        var layer = PageLayer(for: sheet.page, job.profile)
        layer.isRepaired = pixels.damage != nil
        let fitted: Page? = existing.fitted(page: job.number, to: sheet)
        if isTrusted, let fitted {
            return ReadPage(existing: fitted, sheet.geometry, layer: layer, notes: PageNotes(damage: pixels.damage))
        }
        // Recognition may rotate the pixels.
        let shown: (page: Page, lostCount: Int)? = fitted.map { pixels.withoutConcealedWords($0) }
        var scanned: ScannedPage = try scan(&pixels, job, keepsPixels: true)
        let engine: Engine = try self.engine(for: scanned.language, in: job.directory)
        let toScan: PageMap = sheet.geometry.file.left.then(scanned.geometry.file.left.inverse)
        let comparison = ReadingComparison(old: fitted ?? old, new: scanned.page, map: toScan, model: engine.knowledge)
        let isAstray: Bool = shown.map { $0.lostCount > $0.page.words.count } ?? !old.regions.isEmpty
        if comparison.isOfOtherPage || isAstray && !comparison.isOfSamePage {
            let reason: String = fitted == nil ? "its size does not fit the image" : "it seems to be of another page"
            return unused(scanned.read(layer: layer), because: reason)
        }
        guard isKept || comparison.isOldBetter else {
            var read: ReadPage = scanned.read(layer: layer)
            read.result.notes.textOrigin = .improved
            return read
        }
        var lostCount: Int = shown?.lostCount ?? 0
        var read: ReadPage
        var notes = PageNotes(damage: scanned.notes.damage)
        notes.estimate =
            scanned.page.words.isEmpty && old.regions.isEmpty
            ? scanned.notes.estimate : ErrorEstimate(rate: comparison.oldErrorRate, cause: .existingText)
        if let shown, !comparison.isMisplaced {
            let (kept, erasedCount) = pixels.withoutConcealedWords(shown.page, beside: scanned.page.lines, map: toScan)
            lostCount += erasedCount
            let findings: PageFindings? = scanned.findings.map { PageFindings(language: $0.language) }
            read = ReadPage(existing: kept, sheet.geometry, layer: layer, findings: findings, notes: notes)
        } else {
            // It is of another scan or another cut of the same page.
            old.locate(on: scanned.page)
            (scanned.page, lostCount) = pixels.withoutConcealedWords(old, beside: scanned.page.lines)
            scanned.notes = notes
            read = scanned.read(layer: layer)
            read.result.notes.textOrigin = .existing
        }
        if lostCount > 0 {
            read.result.notes.add(
                remark: "words of \(existing.name) that the image does not show were left out: \(lostCount)")
        }
        if isKept, !isTrusted, !comparison.isOfSamePage {
            read.result.notes.add(remark: "\(existing.name) names another image; check that it is of this page")
        }
        return read
    }
}

extension ReadPage {
    fileprivate init(
        existing page: Page, _ geometry: PageGeometry, layer: PageLayer, findings: PageFindings? = nil,
        notes: PageNotes = .none
    ) {
        var page: Page = page
        // The text layer of a PDF needs one.
        if page.resolution == 0 { page.resolution = Int((72 * Double(page.width) / layer.width).rounded()) }
        self.init(page, geometry: geometry, layer: layer, findings: findings, notes: notes)
        result.notes.textOrigin = .existing
        // A file without confidences must not pass for flawless.
        if notes.estimate == nil, result.confidence == 100 { result.confidence = nil }
    }
}

extension PageLayer {
    fileprivate init(for page: Page, _ profile: Profile) {
        self.init(isArchival: profile.isArchival)
        setSize(width: page.width, height: page.height, resolution: page.resolution)
    }
}

extension DecodedPage {
    /// A page without the words that were blacked out or erased after its OCR was made.
    /// If a `map` leads from the page to these pixels, only their new `reading` is evidence, and not the words' boxes.
    fileprivate func withoutConcealedWords(_ page: Page, beside reading: [Line] = [], map: PageMap? = nil)
        -> (page: Page, lostCount: Int)
    {
        withStrokeTest(of: page.lines) { test in
            var (shown, lostCount): (Page, Int) = (page, 0)
            shown.changeLines { line in
                let texts: [String] = test.unerasedTexts(of: line.mapped(map ?? .identity), beside: reading)
                line.words = zip(line.words, texts).compactMap { [line] word, text in
                    var kept: Word = word
                    kept.text = map == nil && test.conceals(word, in: line) ? "" : text
                    guard kept.text != word.text else { return word }
                    lostCount += 1
                    return kept.text.isEmpty ? nil : kept
                }
            }
            if lostCount > 0 { shown.tidy() }
            return (shown, lostCount)
        }
    }
}
