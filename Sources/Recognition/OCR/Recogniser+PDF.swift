// A page of a PDF: its own text, what is recognised in its scan or its pictures, and its earlier OCR layer
// (docs/guides/pdfs.md#existing-text).
//
// Invariant: visible text is never rendered for recognition, unless the job ignores it.

import CImages
import ClusterModel
import NativeText
import PageFormats
import PageLayout
import PageModel

/// The state of one page while it is read.
private struct PDFReading {
    let number: Int
    let document: PDFDocument
    let job: PageJob
    var drawn: PDFPage
    /// The phrases that the page shows, and those of its OCR layer.
    var shown: [Line] = []
    var layer: [Line]
    var remarks: PDFRemarks = PDFRemarks()
    var pageLayer: PageLayer

    var keepsLayer: Bool { job.profile.existingText == .keep }
}

extension Recogniser {
    /// From this share of a page, its images are read as one scan.
    private static let scanShare: Double = 0.5

    /// Reads a page of a PDF, counted from 1.
    ///
    /// - Throws: as `recognise`.
    func read(page number: Int, of document: PDFDocument, _ job: PageJob, keepsPicture: Bool, used: (Engine) -> Void)
        throws(Failure) -> ReadPage
    {
        let pageLayer = PageLayer(isArchival: job.profile.isArchival)
        var read: ReadPage
        if let drawn = try PDFPage(number, of: document, limits: job.limits) {
            var reading = PDFReading(
                number: number, document: document, job: job, drawn: drawn, layer: drawn.text.layer, pageLayer: pageLayer)
            reading.pageLayer.replacesHiddenText = !reading.keepsLayer && !reading.layer.isEmpty
            read =
                try job.profile.existingText == .ignore
                ? readIgnoringText(reading, keepsPicture: keepsPicture, used: used)
                : readWithText(&reading, keepsPicture: keepsPicture, used: used)
        } else {
            var page = try document.render(page: number, limits: job.limits)
            var scanned = try scan(&page, job, keepsPicture: keepsPicture, used: used)
            var remarks = PDFRemarks()
            remarks.compareAnnotations(ofPage: number, in: document, with: scanned.page)
            remarks.apply(to: &scanned.page, &scanned.notes)
            read = scanned.read(layer: pageLayer)
        }
        for remark in number == 1 ? document.unreadParts : [] { read.result.notes.add(remark: remark) }
        return read
    }

    private func readIgnoringText(_ reading: PDFReading, keepsPicture: Bool, used: (Engine) -> Void) throws(Failure)
        -> ReadPage
    {
        var page = try reading.document.render(page: reading.number, limits: reading.job.limits)
        var scanned = try scan(&page, reading.job, keepsPicture: keepsPicture, used: used)
        let shown = reading.drawn.text.shown
        let staying = shown + (reading.isLayerRemovable(beside: shown) ? [] : reading.layer)
        scanned.page.markAsInPDF(reading.mapped(staying, to: scanned.geometry))
        return scanned.read(layer: reading.pageLayer)
    }

    private func readWithText(_ reading: inout PDFReading, keepsPicture: Bool, used: (Engine) -> Void) throws(Failure)
        -> ReadPage
    {
        let job = reading.job
        let isAutomatic = LanguageSpecification.isAutomatic(job.language)
        let language = language(of: isAutomatic ? reading.drawn.text.shown + reading.layer : [], job)
        let engine = try self.engine(for: language.name, in: job.directory)
        used(engine)
        try reading.drawn.text.checkFonts(model: engine.knowledge) { strip, isRetry throws(Failure) in
            try engine.read(strip, isRetry: isRetry, job)
        }
        (reading.shown, reading.remarks.text) = (reading.drawn.text.shown, reading.drawn.text.counts)
        var notes = PageNotes()
        var added: [Region] = []
        if reading.drawn.drawing.imageShare >= Self.scanShare || reading.shown.isEmpty && !reading.keepsLayer {
            var page = try reading.document.render(page: reading.number, withoutTextOf: reading.drawn, limits: job.limits)
            notes.damage = page.damage
            if reading.needsRecognition(of: page) {
                var scanned = try scan(&page, job, keepsPixels: true, keepsPicture: keepsPicture, used: used)
                let reader = try self.engine(for: scanned.language, in: job.directory)
                let toScan = reading.map(to: scanned.geometry)
                let own = reading.merge(&scanned.page, of: page, layer: reading.layer, map: toScan, reader)
                reading.layer = []
                if scanned.page.words.count >= own.reduce(0, { $0 + $1.words.count }) {
                    return reading.finish(scanned, adding: own, reader)
                }
                reading.remarks.omittedCount += scanned.page.removeNoise(model: reader.knowledge)
                added = scanned.page.regions(adding: own.filter(\.isOfLayer), by: toScan(.init(x: 0, y: 0)).inverse)
            }
        } else {
            added = try readPictures(of: &reading, with: engine, notes: &notes)
        }
        let findings = isAutomatic ? PageFindings(language: language.isFound ? language.name : nil) : nil
        return reading.finish(adding: added, notes: notes, findings: findings, engine)
    }

    /// Returns what was read in the pictures of a page, in the pixels of its rendering.
    private func readPictures(of reading: inout PDFReading, with engine: Engine, notes: inout PageNotes) throws(Failure)
        -> [Region]
    {
        let (drawn, limits, turns) = (reading.drawn, reading.job.limits, reading.shown.uprightTurns)
        var profile = reading.job.profile
        (profile.dpi, profile.rotatesPages, profile.deskews) = (nil, false, false)
        let job = PageJob(
            number: reading.job.number, language: engine.language, directory: reading.job.directory, profile: profile,
            limits: limits, deadline: reading.job.deadline)
        var (regions, complaint): ([Region], String?) = ([], drawn.complaint)
        for picture in drawn.drawing.pictures {
            let layer = reading.layer.filter { picture.box.contains(middleOf: $0.box) }
            if reading.keepsLayer, !layer.isEmpty { continue }
            reading.layer.removeAll { picture.box.contains(middleOf: $0.box) }
            var toPicture = PageMap.identity
            var pixels = try drawn.render(picture, toPicture: &toPicture, limits: limits)
            complaint = complaint ?? PDFDocument.complaint
            try pixels.turn(quarterTurns: turns)
            var page =
                try profile.quality == .plain
                ? engine.read(picture: pixels, job) : scan(&pixels, job, keepsPixels: true, keepsPicture: false) { _ in }.page
            let map = toPicture.then(pixels.inFile.left.inverse)
            let own = reading.merge(&page, of: pixels, layer: layer, map: { _ in map }, engine)
            reading.remarks.omittedCount += page.removeNoise(model: engine.knowledge)
            regions += page.regions(adding: own.filter(\.isOfLayer), by: map.inverse)
        }
        if complaint != nil || drawn.drawing.imageShare > 0 {
            let pageInfo = reading.document.pageInfo(atPage: reading.number)
            notes.damage = try reading.document.damage(ofPage: reading.number, pageInfo, complaint: complaint, limits: limits)
        }
        notes.damage = notes.damage ?? drawn.source.fault
        return regions
    }
}

extension PDFReading {
    /// From the rendering to a scan of the page, whose halves may have been deskewed separately.
    fileprivate func map(to geometry: PageGeometry) -> (PagePoint) -> PageMap {
        let toFile = drawn.geometry.shown.then(geometry.shown.inverse)
        let (left, right) = (toFile.then(geometry.file.left.inverse), toFile.then(geometry.file.right.inverse))
        return { geometry.file.side.point(left.point($0)).x >= 0 ? right : left }
    }

    fileprivate func mapped(_ lines: [Line], to geometry: PageGeometry) -> [Line] {
        let map = map(to: geometry)
        return lines.map { $0.mapped(map($0.start)) }
    }

    /// A kept layer stands for its scan, unless that has much more text.
    fileprivate func needsRecognition(of page: borrowing DecodedPage) -> Bool {
        guard keepsLayer, !layer.isEmpty else { return true }
        let own = mapped(layer, to: page.geometry(.source))
        return page.withStrokeTest(of: []) { $0.hasMoreText(than: own) }
    }

    /// Whether the searchable PDF will lose the layer. Painted glyphs can go only together with all others of their kind.
    fileprivate func isLayerRemovable(beside shown: [Line]) -> Bool {
        guard pageLayer.replacesHiddenText else { return false }
        return !drawn.hasPaintedLayer || shown.isEmpty
            || !document.removableText(ofPage: number, limits: job.limits).kinds.isEmpty
    }

    /// Merges a part of the layer into the reading of some pixels, and removes the readings that repeat visible text.
    ///
    /// - Returns: the lines of the layer that are to be added, and all visible ones, in those pixels.
    fileprivate mutating func merge(
        _ read: inout Page, of pixels: borrowing DecodedPage, layer: [Line], map: (PagePoint) -> PageMap, _ engine: Engine
    ) -> [Line] {
        let visible = shown.map { $0.mapped(map($0.start)) }
        read.changeRepetitions(of: visible.flatMap(\.words)) { _ in nil }
        guard !layer.isEmpty else { return visible }
        let (own, keeps) = (layer.map { $0.mapped(map($0.start)) }, keepsLayer)
        let merge = pixels.withStrokeTest(of: own) { [read] test in
            LayerMerge(reading: read, layer: own, prefersLayer: keeps, model: engine.knowledge) { keeps || test.shows($0, in: $1) }
        }
        read = merge.page
        remarks.layers.append(merge.counts)
        if merge.isLayerBetter, !keeps { remarks.others.append("its OCR layer was kept unchecked, because the new reading is worse") }
        guard !isLayerRemovable(beside: shown) else { return merge.additions + visible }
        read.markAsInPDF(own)
        return merge.additions.map(\.asInPDF) + visible
    }

    /// The result of a page that is mostly a scan, whose reading takes the other lines.
    fileprivate mutating func finish(_ given: ScannedPage, adding lines: [Line], _ engine: Engine) -> ReadPage {
        var scanned = given
        var rest = scanned.page
        rest.regions = [Region(box: drawn.rendering.sheet, paragraphs: [Paragraph(lines: scanned.page.join(lines))])]
        if !rest.lines.isEmpty {
            for region in PageLayout.arrange(nativeText: rest, rules: [], mode: .automatic).regions { scanned.page.insert(region) }
        }
        remarks.compareAnnotations(ofPage: number, in: document, with: scanned.page)
        remarks.apply(to: &scanned.page, &scanned.notes)
        return scanned.read(layer: pageLayer)
    }

    /// The result of a page that is mostly text.
    fileprivate mutating func finish(adding added: [Region], notes given: PageNotes, findings: PageFindings?, _ engine: Engine)
        -> ReadPage
    {
        if !keepsLayer { remarks.text.concealed += layer.reduce(0) { $0 + $1.words.count } }
        let pictured = added.filter { $0.kind == .text }.flatMap { $0.paragraphs.flatMap(\.lines) }
        let lines = shown + (keepsLayer ? layer.map(\.asInPDF) : []) + pictured
        let turns = lines.uprightTurns
        var page = drawn.sheet(number: job.number, lines: lines)
        let turn = PageMap.turn(
            Orientation(quarterTurns: turns, isMirrored: false), width: Double(page.width), height: Double(page.height))
        var geometry = drawn.geometry
        if turns != 0 {
            page.changeLines { $0 = $0.mapped(turn) }
            if turns % 2 == 1 { (page.width, page.height) = (page.height, page.width) }
            geometry.file.follow(turn, degrees: Double(90 * turns))
            geometry.output = geometry.file
        }
        // Unless the job asks for it, only layout sees the page turned.
        if job.profile.rotatesPages {
            (geometry.rotationDegrees, pageLayer.quarterTurns) = (90 * turns, turns)
            if job.profile.coordinates == .upright { geometry.output = PagePlacement(width: page.width, height: page.height) }
        }
        let rules = drawn.drawing.rules.map { $0.mapped(turn) }
        page = PageLayout.arrange(nativeText: page, rules: rules, mode: engine.layoutMode(job.profile))
        for table in added where table.kind == .table { page.insert(table.mapped(turn)) }
        var notes = given
        remarks.compareAnnotations(ofPage: number, in: document, with: page)
        remarks.apply(to: &page, &notes)
        return ReadPage(page, geometry: geometry, layer: pageLayer, findings: findings, notes: notes)
    }
}

extension Engine {
    fileprivate func layoutMode(_ profile: Profile) -> PageLayout.Mode {
        let findsCells = profile.quality != .plain
        return readsRows(profile) ? (findsCells ? .rowsAndTables : .rows) : (findsCells ? .structured : .automatic)
    }
}

extension DecodedPage {
    fileprivate func withStrokeTest<Value>(of layer: [Line], _ body: (StrokeTest) -> Value) -> Value {
        let sheet = PageBox(left: 0, top: 0, right: Double(width), bottom: Double(height))
        return body(StrokeTest(layer: layer, on: sheet) { [image] in Int(ocr_image_pixel(image, Int32($0), Int32($1)) >> 8 & 0xFF) })
    }
}

extension Page {
    /// Keeps the words that repeat some lines of the PDF out of the new text layer.
    fileprivate mutating func markAsInPDF(_ lines: [Line]) {
        changeRepetitions(of: lines.flatMap(\.words)) { word in
            var marked = word
            marked.isInPDF = true
            return marked
        }
    }

    /// Its text and its tables, with further lines, in another picture of the page.
    fileprivate func regions(adding lines: [Line], by map: PageMap) -> [Region] {
        let further = lines.isEmpty ? [] : [Region(box: lines[0].box, paragraphs: [Paragraph(lines: lines)])]
        return (further + regions.filter(\.hasWords)).map { $0.mapped(map) }
    }
}

extension Region {
    fileprivate func mapped(_ map: PageMap) -> Region {
        var region = self
        region.box = box.mapped(map)
        for index in paragraphs.indices { region.paragraphs[index].lines = paragraphs[index].lines.map { $0.mapped(map) } }
        return region
    }
}

extension Line {
    fileprivate var isOfLayer: Bool { words.contains { $0.source == .ocrLayer } }

    fileprivate var asInPDF: Line {
        var line = self
        for index in words.indices { line.words[index].isInPDF = true }
        return line
    }
}
