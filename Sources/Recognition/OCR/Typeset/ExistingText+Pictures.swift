// Recognises the pictures and drawings of a digital page, without its text.

import CPageText
import CPoppler
import CTesseract
import ClusterModel
import PageLayout

extension ExistingText {
    /// Tesseract's page segmentation mode for as much text as possible, in no order.
    private static let sparseTextMode: Int = 11
    /// Its mode for one line.
    static let lineMode: Int = 7
    /// Pixels around the marks that are read.
    private static let margin: Double = 40
    /// Pixels beside a rule that are not read, because `TextInk` widens an area by up to three.
    private static let ruleMargin: Double = 4
    /// In its heights, between a tinted word and the line that it is part of.
    private static let badgeGap: Double = 2
    /// After so many tinted lines without a word, the other marks of a page are not read by themselves.
    private static let tintedLineLimit: Int = 40
    /// Pixels of the rendering. Lower words are not read reliably at its resolution.
    private static let smallHeight: Double = 20
    /// A picture is read by itself at so many times the resolution of its page, and with no more pixels than the page has.
    private static let enlargements: ClosedRange<Double> = 2...8

    private var toUpright: PageMap {
        .turn(
            Orientation(quarterTurns: uprightTurns, isMirrored: false), width: rendering.sheet.width,
            height: rendering.sheet.height)
    }

    /// The lines of `readPictures` on the page as it lies now; none if it has been turned otherwise since.
    func locatedPictures(_ lines: [PositionedLine], on page: borrowing DecodedPage) -> [[PositionedWord]] {
        guard Int((page.inFile.left_degrees / 90).rounded()) & 3 == uprightTurns else { return [] }
        let (toRendering, toPage) = (toUpright.inverse, mapping(to: page))
        return lines.filter { $0.quarterTurns == 0 }.map { line in
            var words: [PositionedWord] = line.words
            for index in words.indices { words[index].box = toPage(words[index].box.mapped(toRendering)) }
            return words
        }
    }

    /// Reads `pictureArea`, and gives its lines on the page as `uprightTurns` turn it.
    ///
    /// - Throws: as `Engine.read`.
    func readPictures(with engine: Engine, _ job: PageJob, remarks: inout [String]) throws(Failure) -> [PositionedLine]
    {
        guard hasPictures, let pictureArea, let ink else { return [] }
        let turn: PageMap = toUpright
        // Layout analysis would pass over scattered labels.
        var lines: [PositionedLine] = try read(
            pictureArea, of: ink, margin: Self.margin, mode: Self.sparseTextMode, with: engine, job)
        // Its one threshold suits only one pair of colours, and it takes a narrow bar for one mark.
        let legible: [PageBox] = lines.flatMap(\.words).filter(AddedWords.isLikely).map(\.box)
        let unread: [PageBox] = (rest.marks ?? []).filter { Self.isUnread($0.mapped(turn), besides: legible) }
        for (box, own) in try readTintedLines(among: unread, of: ink, with: engine, job, remarks: &remarks) {
            func isInside(_ word: PositionedWord) -> Bool { word.box.intersection(box.mapped(turn)).area > 0 }
            let earlier: [PositionedWord] = lines.flatMap(\.words).filter(isInside)
            func worth(_ words: [PositionedWord]) -> Int {
                words.filter(AddedWords.isLikely).reduce(0) { $0 + $1.text.count }
            }
            guard earlier.isEmpty || worth(own.flatMap(\.words).filter(isInside)) > worth(earlier) else { continue }
            for index in lines.indices { lines[index].words.removeAll(where: isInside) }
            lines = Self.merged(own, into: lines.filter { !$0.words.isEmpty })
        }
        // Even that mode passes over one or two characters that stand alone.
        try addShortWords(to: &lines, turn: turn, ink) { area throws(Failure) in
            try read(area, of: ink, margin: 0, mode: Self.lineMode, with: engine, job)
        }
        let refuted: [PageBox] = AddedWords.refuted(among: lines.map(\.words)) {
            WordBackground(of: $0.mapped(turn.inverse), greys: ink.greysWithoutText)
        }
        for box in refuted {
            for line in lines.indices {
                for (index, word) in lines[line].words.enumerated() where box.union(word.box) == box {
                    lines[line].words[index].setting = .refuted
                }
            }
        }
        return lines
    }

    /// Reads the coloured lines that recognition has passed over on a whole page, unless `readPictures` has read them.
    ///
    /// - Parameter reading: of `page`.
    /// - Throws: as `Engine.read`.
    func readSkippedLines(
        besides reading: [PositionedLine], on page: borrowing DecodedPage, with engine: Engine, _ job: PageJob,
        remarks: inout [String]
    ) throws(Failure) -> [PositionedLine] {
        guard isScan || hasPictures && job.isPlain, !hasKeptWords, let ink,
            let marks = rest.marks ?? ink.otherMarks().marks
        else { return [] }
        let (toPage, boxes) = (
            mapping(to: page), reading.flatMap(\.words).filter { !$0.text.allSatisfy(\.isWhitespace) }.map(\.box)
        )
        let unread: [PageBox] = marks.filter { Self.isUnread(toPage($0), besides: boxes) }
        return try readTintedLines(among: unread, of: ink, with: engine, job, remarks: &remarks).flatMap(\.lines)
    }

    /// A highlighted word or a badge joins the line that it interrupts or continues.
    private static func merged(_ added: [PositionedLine], into given: [PositionedLine]) -> [PositionedLine] {
        var lines: [PositionedLine] = given
        for line in added {
            let near: PageBox = line.box.grown(badgeGap * line.box.height, -line.box.height / 3)
            let host: Int? = lines.firstIndex { own in
                own.quarterTurns == 0 && line.quarterTurns == 0
                    && own.words.contains { $0.box.intersection(near).area > 0 }
                    && !(own.words + line.words).contains(where: \.isRightToLeft)
            }
            guard let host else {
                lines.append(line)
                continue
            }
            lines[host].words = (lines[host].words + line.words).sorted { $0.box.left < $1.box.left }
            lines[host].box = lines[host].box.union(line.box)
        }
        return lines
    }

    private static func isUnread(_ mark: PageBox, besides words: [PageBox]) -> Bool {
        words.reduce(0) { $0 + $1.intersection(mark).area } < mark.area / 2
    }

    /// - Parameter mode: of page segmentation, unless the job has its own.
    private func read(
        _ box: PageBox, of ink: TextInk, margin: Double, mode: Int, tint: TintedLine? = nil, with engine: Engine,
        _ job: PageJob
    ) throws(Failure) -> [PositionedLine] {
        var area: PageBox = box.grown(margin, margin).intersection(rendering.sheet)
        var part: DecodedPage = try ink.withoutText(in: &area)
        tint?.isolate(in: part, at: area)
        try part.turn(quarterTurns: uprightTurns)
        area = area.mapped(toUpright)
        var own: PageJob = job
        if engine.mode(of: job.profile) == Profile.standard.pageSegmentationMode {
            own.profile.pageSegmentationMode = mode
        }
        return try Self.read(part, to: .shift(area.left, area.top), with: engine, own)
    }

    /// Reads the small groups of marks that have no reading, or stand on a plain ground and have no plausible one.
    ///
    /// - Parameter turn: from the rendering to `lines`.
    private func addShortWords(
        to lines: inout [PositionedLine], turn: PageMap, _ ink: TextInk,
        read: (PageBox) throws(Failure) -> [PositionedLine]
    ) throws(Failure) {
        let found: [PositionedWord] = lines.flatMap(\.words)
        let kept: [PageBox] = AddedWords.plausible(among: lines.map(\.words)).joined().map(\.box)
        for box in shortWords(besides: kept.map { $0.mapped(turn.inverse) }) {
            func isOnMarks(_ word: PositionedWord) -> Bool { word.box.intersection(box.mapped(turn)).area > 0 }
            var readings: [PositionedWord] = found.filter(isOnMarks)
            let wide: PageBox = box.grown(5 * box.height / 6, box.height / 3)
            guard let around = WordBackground(of: box, greys: ink.greysWithoutText), around.isPlain else {
                if readings.isEmpty { lines += try read(wide) }
                continue
            }
            var best: PositionedWord {
                AddedWords.value(among: readings, at: box.mapped(turn), markCount: around.markCount)
            }
            // The reading of so few characters varies with their margin.
            for area in [wide, around.extent.grown(box.height / 3, box.height / 4)]
            where !AddedWords.isIsolatedValue(best) {
                readings += try read(area.intersection(around.area.grown(-Self.ruleMargin, 0)).union(box)).flatMap(
                    \.words)
            }
            for index in lines.indices { lines[index].words.removeAll(where: isOnMarks) }
            lines.append(PositionedLine(words: [best], box: best.box))
        }
    }

    /// Reads each row of some marks by itself, unless it is black on white.
    private func readTintedLines(
        among marks: [PageBox], of ink: TextInk, with engine: Engine, _ job: PageJob, remarks: inout [String]
    )
        throws(Failure) -> [(box: PageBox, lines: [PositionedLine])]
    {
        let letters: [PageBox] = marks.filter { AddedWords.hasCharacterHeight($0, resolution: rendering.resolution) }
        var found: [(box: PageBox, lines: [PositionedLine])] = []
        var emptyCount: Int = 0
        for (group, _) in AddedWords.groups(of: letters).sorted(by: { $0.count > $1.count })
        where rest.imageShare > 0 || group.width > 2 * group.height {
            let area = PageBox(ocr_box(group.grown(2, 2).intersection(rendering.sheet)))
            guard var tint = TintedLine(in: ink.greysWithoutText(in: area)) else { continue }
            guard emptyCount < Self.tintedLineLimit else {
                remarks.append("its pictures have too many coloured marks, so words among them may be missing")
                break
            }
            tint.box = tint.box.mapped(.shift(area.left, area.top))
            let lines: [PositionedLine] = try read(
                tint.box, of: ink, margin: tint.box.height / 2, mode: Self.lineMode, tint: tint, with: engine, job)
            found.append((tint.box, lines))
            if !lines.flatMap(\.words).contains(where: AddedWords.isLikely) { emptyCount += 1 }
        }
        return found
    }

    /// Around the characters that may stand alone in images. In drawings, such marks are bullets and symbols.
    func shortWords(besides read: [PageBox]) -> [PageBox] {
        guard rest.imageShare > 0, let marks = rest.marks else { return [] }
        return AddedWords.shortWords(among: marks, besides: read, resolution: rendering.resolution)
    }

    /// Finds `smallPrint` in the pictures that are much finer than the rendering, and takes its marks out of `rest`.
    ///
    /// - Throws: `undecodable`, and as `Engine.read`.
    mutating func readSmallPrint(ofPage number: Int, in document: PDFDocument, with engine: Engine, _ job: PageJob)
        throws(Failure)
    {
        let pageInfo: pdf_look = document.pageInfo(atPage: number)
        let (units, scale) = (pageInfo.finest_images, rendering.unitResolution / 72)
        let area: PageBox = PageBox(left: units.left, top: units.top, right: units.right, bottom: units.bottom)
            .mapped(.scale(scale, scale)).intersection(rendering.sheet)
        let wanted: Double = min(pageInfo.dpi.rounded() / rendering.resolution, Self.enlargements.upperBound)
        guard Self.enlargements.contains(wanted), area.area > 0 else { return }
        let factor: Double = min(wanted, (rendering.sheet.area / area.area).squareRoot())
        guard Self.enlargements.contains(factor), uprightTurns == 0,
            factor * max(area.width, area.height) < Double(RecognitionLimits.engineSidePixels - 1)
        else {
            let dpi = Int((wanted * rendering.resolution).rounded())
            return remarks.append("small print in a picture of \(dpi) dpi may be missing; --dpi \(dpi) reads it")
        }
        let box = ocr_box(area.mapped(.scale(factor, factor)))
        let region = pdf_region(
            dpi: factor * rendering.unitResolution, left: box.left, top: box.top, width: max(box.right - box.left, 1),
            height: max(box.bottom - box.top, 1))
        // At its true resolution, Tesseract would take the letters for noise.
        let part: DecodedPage = try document.withoutText(
            region, ofPage: number, resolution: rendering.resolution, limits: job.limits)
        let toPage: PageMap = PageMap.scale(1 / factor, 1 / factor).then(.shift(area.left, area.top))
        let typeset: [PageBox] = words.filter { $0.trust != .hidden }.map(\.pageBox)
        let lines: [PositionedLine] = try Self.read(part, to: toPage, with: engine, job).filter { line in
            line.box.height < Self.smallHeight && !typeset.contains { $0.intersection(line.box).area > 0 }
        }
        smallPrint = AddedWords.plausible(among: lines.map(\.words))
        omittedSmallPrint = AddedWords.omitted(lines.map(\.words), smallPrint)
        let read: [PageBox] = smallPrint.joined().map(\.box)
        rest.marks?.removeAll { mark in read.reduce(0) { $0 + $1.intersection(mark).area } > mark.area / 3 }
    }

    /// The lines of a text layer without the readings whose letters and digits the PDF has there, under a picture or
    /// beside an unmapped sign. Nil where there are none.
    func omittingRepeatedWords(from given: [PositionedLine], on page: borrowing DecodedPage) -> [PositionedLine]? {
        let replaced: [TypesetWord] = words.filter { $0.trust != .sound && $0.trust != .kept }
        guard !replaced.isEmpty, hasVisibleText else { return nil }
        func key(_ word: PositionedWord) -> [Unicode.Scalar] {
            let own: [Unicode.Scalar] = TextAudit.key(word.text)
            return own.isEmpty || !own.allSatisfy(\.isASCII) ? Array(word.text.unicodeScalars) : own
        }
        let locations = Dictionary(grouping: located(replaced, on: page).map(\.placed), by: key)
        var lines: [PositionedLine] = given
        var hasRepeats: Bool = false
        for line in lines.indices {
            for (index, word) in lines[line].words.enumerated()
            where !word.isTypeset
                && locations[key(word), default: []].contains(where: { $0.box.intersection(word.box).area > 0 })
            {
                (lines[line].words[index].isTypeset, hasRepeats) = (true, true)
            }
        }
        return hasRepeats ? lines : nil
    }

    /// Recognises a part of a page.
    ///
    /// - Throws: as `Engine.read`.
    static func read(_ part: borrowing DecodedPage, to toPage: PageMap, with engine: Engine, _ job: PageJob)
        throws(Failure) -> [PositionedLine]
    {
        let lines: [PositionedLine] = try engine.read(
            part.shared(), of: part, number: job.number, profile: job.profile,
            remaining: ProcessorClock.now.duration(to: job.deadline), pass: ocr_look()
        ).lines()
        return WordFragments.resolved(in: lines) { part.greys(in: $0) }.map { line in
            var words: [PositionedWord] = line.words
            for index in words.indices { words[index].box = words[index].box.mapped(toPage) }
            return PositionedLine(words: words, box: line.box.mapped(toPage), quarterTurns: line.quarterTurns)
        }
    }
}
