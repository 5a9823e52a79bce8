// Assembles the page of a PDF from its visible text, its OCR layer and what was recognised. Nothing here recognises.

import CImages
import ClusterModel
import NativeText
import PageFormats
import PageLayout
import PageModel

/// The state of one page while it is read.
struct PDFReading {
    /// The word error rate of a page whose scan has about ten times the text that was found.
    private static let unreadScanRate: Float = 0.9

    let number: Int
    let document: PDFDocument
    let job: PageJob
    var drawn: PDFPage
    /// The phrases that the page shows, and those of its OCR layer.
    var shown: [Line] = []
    var layer: [Line]
    var remarks: PDFRemarks = PDFRemarks()
    var pageLayer: PageLayer
    /// Whether its text lies on a scan that gave few words, although it has far more writing.
    var hasUnreadScan: Bool = false

    var keepsLayer: Bool { job.profile.existingText == .keep }
}

extension PDFReading {
    /// From the rendering to a scan of the page, whose halves may have been deskewed separately.
    func map(to geometry: PageGeometry) -> (PagePoint) -> PageMap {
        let toFile = drawn.geometry.shown.then(geometry.shown.inverse)
        let (left, right) = (toFile.then(geometry.file.left.inverse), toFile.then(geometry.file.right.inverse))
        return { geometry.file.side.point(left.point($0)).x >= 0 ? right : left }
    }

    func mapped(_ lines: [Line], to geometry: PageGeometry) -> [Line] {
        let map = map(to: geometry)
        return lines.map { $0.mapped(map($0.start)) }
    }

    /// A kept layer stands for its scan, unless that has much more text.
    func needsRecognition(of page: borrowing DecodedPage) -> Bool {
        guard keepsLayer, !layer.isEmpty else { return true }
        let own = mapped(layer, to: page.geometry(.source))
        return page.withStrokeTest(of: []) { $0.hasMoreText(than: own) }
    }

    /// Whether the searchable PDF will lose the layer. Painted glyphs can go only together with all others of their kind.
    func isLayerRemovable(beside shown: [Line]) -> Bool {
        guard pageLayer.replacesHiddenText else { return false }
        return !drawn.hasPaintedLayer || shown.isEmpty
            || !document.removableText(ofPage: number).kinds.isEmpty
    }

    /// Merges a part of the layer into the reading of some pixels, and removes the readings that repeat visible text.
    ///
    /// - Returns: the lines of the layer that are to be added, and all visible ones, in those pixels.
    mutating func merge(
        _ read: inout Page, of pixels: borrowing DecodedPage, layer: [Line], map: (PagePoint) -> PageMap,
        _ engine: Engine
    ) -> [Line] {
        let visible = shown.map { $0.mapped(map($0.start)) }
        read.changeRepetitions(of: visible.flatMap(\.words)) { _ in nil }
        guard !layer.isEmpty else { return visible }
        let (own, keeps, model) = (layer.map { $0.mapped(map($0.start)) }, keepsLayer, engine.knowledge)
        // No reading can confirm the layer of a scan that is rotated or in another script.
        let isLegible = own.uprightTurns == 0 && !model.cannotRead(own.lazy.flatMap(\.text.unicodeScalars))
        let mayBeCovered = drawn.hasPaintedLayer && (isLegible || !shown.isEmpty)
        let merge = pixels.withStrokeTest(of: own) { [read] test in
            LayerMerge(reading: read, layer: own, prefersLayer: keeps, mayBeCovered: mayBeCovered, model: model) {
                keeps || test.shows($0, in: $1)
            }
        }
        read = merge.page
        remarks.layers.append(merge.counts)
        if merge.isLayerBetter, !keeps {
            remarks.others.append("its OCR layer was kept unchecked, because the new reading is worse")
        }
        guard !isLayerRemovable(beside: shown) else { return merge.additions + visible }
        read.markAsInPDF(own)
        return merge.additions.map(\.asInPDF) + visible
    }

    /// The result of a page that is mostly a scan, whose reading takes the other lines.
    mutating func finish(_ given: ScannedPage, adding lines: [Line]) -> ReadPage {
        var scanned = given
        var rest = scanned.page
        rest.regions = [Region(box: drawn.rendering.sheet, paragraphs: [Paragraph(lines: scanned.page.join(lines))])]
        if !rest.lines.isEmpty {
            for region in PageLayout.arrange(nativeText: rest, rules: [], mode: .automatic).regions {
                scanned.page.insert(region)
            }
        }
        remarks.compareAnnotations(ofPage: number, in: document, with: scanned.page)
        scanned.notes.estimate?.rate *= 1 - (remarks.layers.first?.resolvedShare ?? 0)
        remarks.apply(to: &scanned.page, &scanned.notes)
        return scanned.read(layer: pageLayer)
    }

    /// The result of a page that is mostly text.
    mutating func finish(adding added: [Region], notes given: PageNotes, findings: PageFindings?, _ engine: Engine)
        -> ReadPage
    {
        if !keepsLayer { remarks.text.concealed += layer.reduce(0) { $0 + $1.words.count } }
        let pictured = added.filter { !$0.isCredibleTable }.flatMap { $0.paragraphs.flatMap(\.lines) }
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
            if job.profile.coordinates == .upright {
                geometry.output = PagePlacement(width: page.width, height: page.height)
            }
        }
        let rules = drawn.drawing.rules.map { $0.mapped(turn) }
        page = PageLayout.arrange(nativeText: page, rules: rules, mode: engine.layoutMode(job.profile))
        for table in added where table.isCredibleTable { page.insert(table.mapped(turn)) }
        var notes = given
        if hasUnreadScan {
            notes.estimate = ErrorEstimate(rate: Self.unreadScanRate, cause: .ink)
            page.warnings.append(.unreadInk)
        }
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
    /// Calls `body` with a test of these pixels, on which the lines of a layer lie.
    func withStrokeTest<Value>(of layer: [Line], _ body: (StrokeTest) -> Value) -> Value {
        let sheet = PageBox(left: 0, top: 0, right: Double(width), bottom: Double(height))
        return body(
            StrokeTest(layer: layer, on: sheet) { [image] in
                Int(ocr_image_pixel(image, Int32($0), Int32($1)) >> 8 & 0xFF)
            })
    }
}

extension Page {
    /// Keeps the words that repeat some lines of the PDF out of the new text layer.
    mutating func markAsInPDF(_ lines: [Line]) {
        changeRepetitions(of: lines.flatMap(\.words)) { word in
            var marked = word
            marked.isInPDF = true
            return marked
        }
    }

    /// Its text and its tables, with further lines, in another picture of the page.
    func regions(adding lines: [Line], by map: PageMap) -> [Region] {
        let further = lines.isEmpty ? [] : [Region(box: lines[0].box, paragraphs: [Paragraph(lines: lines)])]
        return (further + regions.filter(\.hasWords)).map { $0.mapped(map) }
    }
}

extension Region {
    fileprivate func mapped(_ map: PageMap) -> Region {
        var region = self
        region.box = box.mapped(map)
        for index in paragraphs.indices {
            region.paragraphs[index].lines = paragraphs[index].lines.map { $0.mapped(map) }
        }
        return region
    }
}

extension Line {
    var isOfLayer: Bool { words.contains { $0.source == .ocrLayer } }

    fileprivate var asInPDF: Line {
        var line = self
        for index in words.indices { line.words[index].isInPDF = true }
        return line
    }
}
