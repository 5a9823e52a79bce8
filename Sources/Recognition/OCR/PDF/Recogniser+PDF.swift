// A page of a PDF: its own text, what is recognised in its scan or its pictures, and its earlier OCR layer
// (docs/guides/pdfs.md#existing-text).
//
// Invariant: visible text is never rendered for recognition, unless the job ignores it.

import ClusterModel
import NativeText
import PageFormats
import PageModel

extension Recogniser {
    /// From this share of a page, its images are read as one scan.
    private static let scanShare: Double = 0.5
    /// A picture up to this height is read as one block, because layout analysis drops its single characters.
    private static let blockInches: Double = 1.2
    private static let blockMode: Int = 6

    /// Reads a page of a PDF, counted from 1.
    ///
    /// - Throws: as `recognise`.
    func read(page number: Int, of document: PDFDocument, _ job: PageJob) throws(Failure) -> ReadPage {
        let pageLayer = PageLayer(isArchival: job.profile.isArchival)
        var read: ReadPage
        if let drawn = try PDFPage(number, of: document) {
            var reading = PDFReading(
                number: number, document: document, job: job, drawn: drawn, layer: drawn.text.layer,
                pageLayer: pageLayer)
            reading.pageLayer.replacesHiddenText = !reading.keepsLayer && drawn.hasLayer
            reading.pageLayer.hasNoCoveredWords = drawn.text.counts.concealed == 0
            read =
                try job.profile.existingText == .ignore
                ? readIgnoringText(reading)
                : readWithText(&reading)
        } else {
            var page = try document.render(page: number)
            var scanned = try scan(&page, job)
            var remarks = PDFRemarks()
            remarks.compareAnnotations(ofPage: number, in: document, with: scanned.page)
            remarks.apply(to: &scanned.page, &scanned.notes)
            read = scanned.read(layer: pageLayer)
        }
        for remark in number == 1 ? document.unreadParts : [] { read.result.notes.add(remark: remark) }
        return read
    }

    private func readIgnoringText(_ reading: PDFReading) throws(Failure) -> ReadPage {
        var page = try reading.document.render(page: reading.number)
        var scanned = try scan(&page, reading.job)
        let shown = reading.drawn.text.shown
        let staying = shown + (reading.isLayerRemovable(beside: shown) ? [] : reading.layer)
        scanned.page.markAsInPDF(reading.mapped(staying, to: scanned.geometry))
        return scanned.read(layer: reading.pageLayer)
    }

    private func readWithText(_ reading: inout PDFReading) throws(Failure) -> ReadPage {
        let job = reading.job
        let isAutomatic = LanguageSpecification.isAutomatic(job.language)
        let language = language(of: isAutomatic ? reading.drawn.text.shown + reading.layer : [], job)
        let engine = try self.engine(for: language.name, in: job.directory)
        job.used(engine)
        try reading.drawn.text.checkFonts(model: engine.knowledge) { strip, isRetry throws(Failure) in
            try engine.read(strip, isRetry: isRetry, job)
        }
        (reading.shown, reading.remarks.text) = (reading.drawn.text.shown, reading.drawn.text.counts)
        var notes = PageNotes()
        var added: [Region] = []
        var original: OriginalPage?
        if reading.drawn.drawing.imageShare >= Self.scanShare || reading.shown.isEmpty && !reading.keepsLayer {
            var page = try reading.document.render(page: reading.number, withoutTextOf: reading.drawn)
            notes.damage = page.damage
            if reading.needsRecognition(of: page) {
                // Before recognition turns it, because text that outweighs its scan stays as the page shows it.
                original = job.keepsPicture ? OriginalPage(page) : nil
                var scanned = try scan(&page, job, keepsPixels: true)
                let reader = try self.engine(for: scanned.language, in: job.directory)
                let toScan = reading.map(to: scanned.geometry)
                let own = reading.merge(&scanned.page, of: page, layer: reading.layer, map: toScan, reader)
                reading.layer = []
                if scanned.page.words.count >= own.reduce(0, { $0 + $1.words.count }) {
                    return reading.finish(scanned, adding: own)
                }
                reading.hasUnreadScan = page.withStrokeTest(of: []) { $0.dwarfs(own) }
                reading.remarks.omitted += scanned.page.removeNoise(model: reader.knowledge)
                added = scanned.page.regions(adding: own.filter(\.isOfLayer), by: toScan(.init(x: 0, y: 0)).inverse)
            }
        } else {
            added = try readPictures(of: &reading, with: engine, notes: &notes)
        }
        let findings = isAutomatic ? PageFindings(language: language.isFound ? language.name : nil) : nil
        var read = reading.finish(adding: added, notes: notes, findings: findings, engine)
        read.original = original
        return read
    }

    /// Returns what was read in the pictures of a page, in the pixels of its rendering.
    private func readPictures(of reading: inout PDFReading, with engine: Engine, notes: inout PageNotes) throws(Failure)
        -> [Region]
    {
        let (drawn, turns) = (reading.drawn, reading.shown.uprightTurns)
        var profile = reading.job.profile
        (profile.dpi, profile.rotatesPages, profile.deskews) = (nil, false, false)
        let job = PageJob(
            number: reading.job.number, language: engine.language, directory: reading.job.directory, profile: profile,
            limits: reading.job.limits, deadline: reading.job.deadline)
        var (regions, complaint): ([Region], String?) = ([], drawn.complaint)
        for picture in drawn.drawing.pictures {
            let layer = reading.layer.filter { picture.box.contains(middleOf: $0.box) }
            if reading.keepsLayer, !layer.isEmpty { continue }
            reading.layer.removeAll { picture.box.contains(middleOf: $0.box) }
            var toPicture = PageMap.identity
            var pixels = try drawn.render(picture, toPicture: &toPicture)
            complaint = complaint ?? PDFDocument.complaint
            try pixels.turn(quarterTurns: turns)
            var job = job
            if picture.box.height < Self.blockInches * drawn.rendering.resolution, engine.seeksColumns(profile) {
                job.profile.pageSegmentationMode = Self.blockMode
            }
            var page =
                try profile.quality == .plain || profile.quality == .auto
                ? engine.read(picture: pixels, job)
                : scan(&pixels, job, keepsPixels: true).page
            let map = toPicture.then(pixels.inFile.left.inverse)
            let own = reading.merge(&page, of: pixels, layer: layer, map: { _ in map }, engine)
            reading.remarks.omitted += page.removeNoise(model: engine.knowledge)
            regions += page.regions(adding: own.filter(\.isOfLayer), by: map.inverse)
        }
        if complaint != nil || drawn.drawing.imageShare > 0 {
            let pageInfo = reading.document.pageInfo(atPage: reading.number)
            notes.damage = try reading.document.damage(ofPage: reading.number, pageInfo, complaint: complaint)
        }
        notes.damage = notes.damage ?? drawn.source.fault
        return regions
    }
}
