// Applies the decisions of `PageLayout` to a reading.

import CTesseract
import ClusterModel
import PageLayout

extension PageReading {
    /// Cuts the lines at the gutters of the page, brings them into reading order, joins records, and writes the outputs
    /// again. Changes nothing on a page without columns.
    ///
    /// - Parameters:
    ///   - survey: nil at plain quality, which has neither regions nor tables.
    ///   - text: of which the reading has typeset words.
    /// - Throws: `outOfMemory`.
    func arrange(
        by survey: PageSurvey?, text: ExistingText? = nil, of decoded: borrowing DecodedPage, number: Int,
        profile: Profile
    )
        throws(Failure)
    {
        let read: [PositionedLine] = try lines()
        var (tilt, origins): (TiltedText?, TextOrigins?) = (nil, nil)
        if let text { (tilt, origins) = (TiltedText(text, on: decoded), TextOrigins(text, on: decoded)) }
        let (lines, isRightToLeft) = (read.layout(in: survey, origins: origins), read.areRightToLeft)
        let regions: PageRegions? = survey?.regions?.areRivers(in: lines) == true ? nil : survey?.regions
        let ordered: [LinePart] = regions?.order(lines, isRightToLeft: isRightToLeft) ?? LinePart.whole(lines)
        let levelled: [LayoutLine] = tilt == nil ? lines : read.layout(in: survey, tilt: tilt, origins: origins)
        var pageRules: PageRules? = survey.map { read.rules(of: $0, levelledBy: $0) }
        func findRules() throws(Failure) {
            guard pageRules == nil, decoded.image != nil else { return }
            if let text, text.graphics?.map(text.mapping(to: decoded)).allSatisfy(lines.haveInMargin) == true { return }
            pageRules = read.rules(of: try PageSurvey(decoded, seeksColumns: false), levelledBy: nil)
        }
        // Tilted words are levelled without their rules.
        var rules: PageRules { (tilt == nil ? pageRules : nil) ?? PageRules() }
        func joinRecords() -> RecordLayout {
            RecordLayout(ordered, of: levelled, isRightToLeft: isRightToLeft, findsTables: survey != nil, rules: rules)
        }
        var records: RecordLayout = joinRecords()
        if records.needsRules, survey == nil, tilt == nil {
            try findRules()
            if !rules.isEmpty { records = joinRecords() }
        }
        let drawn = DrawnOrder(records.parts, of: records.lines, isRightToLeft: isRightToLeft)
        // Before the survey below, which may find rules that the records were joined without.
        let check = OrderCheck(drawn.parts, of: levelled, isRightToLeft: isRightToLeft, rules: rules)
        var turned: [LayoutLine] = lines
        for index in lines.indices { turned[index].quarterTurns = levelled[index].quarterTurns }
        if lines.count > 1, drawn.parts.count <= RecordLayout.phraseLimit { try findRules() }
        let framed = FramedOrder(
            drawn.parts, of: turned, isRightToLeft: isRightToLeft, rules: pageRules ?? PageRules(),
            cards: records.cardBoxes)
        // Records have their order from their words, whatever the regions.
        let followsRegions: Bool = regions != nil && 2 * records.parts.count { $0.record == nil } > records.parts.count
        let mayMixRows: Bool = records.parts.contains { $0.record != nil } && read.hasSeveralSkews
        hasAmbiguousLayout =
            mayMixRows || records.isAmbiguous || tilt?.isAmbiguous == true || read.contains(where: \.isOverprinted)
            || drawn.isAmbiguous || framed.isAmbiguous || check.needsReview
            || FormFields(drawn.parts, of: records.lines, isRightToLeft: isRightToLeft).areMispaired
            || followsRegions
                && survey?.dividedInk?.hasUnstableOrder(ordered, of: lines, isRightToLeft: isRightToLeft) == true
        guard framed.parts != LinePart.whole(lines), survey != nil || !mayMixRows else { return }
        try write(framed.parts, of: decoded, number: number, profile: profile)
    }

    /// Reads a PDF's own words row by row, also where boxes and rules have kept layout analysis from finding the rows.
    /// A page with a table keeps its cells.
    ///
    /// - Throws: `outOfMemory`.
    func arrangeInRows(text: ExistingText, of decoded: borrowing DecodedPage, number: Int, profile: Profile)
        throws(Failure)
    {
        let read: [PositionedLine] = try lines()
        guard read.allSatisfy({ $0.table == nil }) else { return }
        let lines: [LayoutLine] = read.layout(in: nil, tilt: TiltedText(text, on: decoded))
        let rows: [LinePart] = LinePart.rows(lines, isRightToLeft: read.areRightToLeft)
        hasAmbiguousLayout = FormFields(rows, of: lines, isRightToLeft: read.areRightToLeft).areMispaired
        let hasChanged: Bool = zip(rows, rows.dropFirst()).contains {
            $1.line < $0.line || $1.continuesLine != ($1.line == $0.line)
        }
        guard hasChanged else { return }
        try write(rows, of: decoded, number: number, profile: profile)
    }

    private func write(_ ordered: [LinePart], of decoded: borrowing DecodedPage, number: Int, profile: Profile)
        throws(Failure)
    {
        func fromOne(_ index: Int?) -> Int32 { index.map { Int32($0 + 1) } ?? 0 }
        let parts: [ocr_line_part] = ordered.map {
            ocr_line_part(
                line: $0.line, first_word: $0.words.lowerBound, word_count: $0.words.count, region: Int32($0.region),
                continues_line: $0.continuesLine, block: fromOne($0.record?.block), row: fromOne($0.record?.row),
                column: fromOne($0.record?.column))
        }
        var request = ocr_request(decoded, number: number, profile: profile)
        try Self.check(ocr_page_arrange(&page, &request, parts, parts.count))
    }

    /// If the survey was dewarped, moves the words back to where the page has them.
    ///
    /// - Throws: `outOfMemory`.
    func restoreCurl(of survey: PageSurvey, on decoded: borrowing DecodedPage, _ context: PageContext) throws(Failure) {
        guard let curl = survey.removedCurl else { return }
        var request = ocr_request(decoded, number: context.number, profile: context.profile)
        try Self.check(ocr_page_warp(&page, &request, curl))
    }
}

extension PositionedLine {
    /// Whether two of a PDF's own words lie on each other, as under a level stamp, so that their lines are mixed.
    fileprivate var isOverprinted: Bool {
        let own: [PageBox] = words.filter { $0.isTypeset && $0.text.unicodeScalars.count(where: \.isAlphanumeric) > 2 }
            .map(\.box)
        return zip(own, own.dropFirst()).contains { $0.intersection($1).area > min($0.area, $1.area) / 3 }
    }
}

extension [PositionedLine] {
    /// Slopes at these quantiles that differ by more belong to different sheets, as in an open book.
    private static let oneSkew: (low: Double, high: Double, difference: Double) = (0.15, 0.85, 0.02)

    fileprivate var hasSeveralSkews: Bool {
        slope(atQuantile: Self.oneSkew.high) - slope(atQuantile: Self.oneSkew.low) > Self.oneSkew.difference
    }

    /// Among the words of level lines. `TiltedText` has the angles of typeset ones.
    private func slope(atQuantile share: Double) -> Double {
        let slopes: [Double] = filter { $0.quarterTurns == 0 }.flatMap { line in
            line.words.map { $0.isTypeset ? 0 : line.slope }
        }
        return slopes.quantile(share)
    }

    /// Removes the skew of a scan.
    private func levelling(in survey: PageSurvey?) -> PageMap {
        let slope: Double = slope(atQuantile: 0.5)
        let level = PageMap(a: 1, b: -slope, c: slope, d: 1, x: 0, y: 0)
        // In the ink, cells that are centred vertically may line up at a false angle.
        if let found = survey?.facts.to_level,
            abs(found.b - level.b) < Self.oneSkew.difference || contains(where: { $0.table != nil })
        {
            return found
        }
        return level
    }

    /// The rules of a page, in the coordinates of `layout(in: levelledBy)`.
    fileprivate func rules(of survey: PageSurvey, levelledBy: PageSurvey?) -> PageRules {
        let map: PageMap = survey.facts.to_level.inverse.then(levelling(in: levelledBy))
        return PageRules(
            horizontal: survey.rules(areVertical: false).map {
                let (begin, end) = (map.point($0.begin, $0.atBegin), map.point($0.end, $0.atEnd))
                return PageInk.Rule(begin: begin.x, end: end.x, atBegin: begin.y, atEnd: end.y)
            },
            vertical: survey.rules(areVertical: true).map {
                let (begin, end) = (map.point($0.atBegin, $0.begin), map.point($0.atEnd, $0.end))
                return PageInk.Rule(begin: begin.y, end: end.y, atBegin: begin.x, atEnd: end.x)
            })
    }

    /// The lines as `PageLayout` takes them, without the skew of a scan or the tilt of a PDF's text.
    func layout(in survey: PageSurvey?, tilt: TiltedText? = nil, origins: TextOrigins? = nil) -> [LayoutLine] {
        let level: PageMap = levelling(in: survey)
        return map { line in
            // Like a sideways line, a stamp is no part of a record.
            let isStamp: Bool = line.words.allSatisfy { tilt?.isStamp($0.box) == true } && !line.words.isEmpty
            var last: (rank: Int, right: Double)?
            return LayoutLine(
                words: line.words.map { word in
                    let x: Double = word.box.middle.x
                    let untilted = tilt?.levelled(word.box)
                    let (box, baseline) =
                        untilted ?? (word.box.mapped(level), level.point(x, line.baseline + line.slope * x).y)
                    var own = LayoutLine.Word(
                        box: box, text: word.text, baseline: baseline, confidence: word.confidence)
                    if word.isTypeset, untilted == nil {
                        // No operator begins on the baseline of a mark that the text rise has moved.
                        let inherited: Int? = last.flatMap {
                            abs(word.box.left - $0.right) < word.box.height ? $0.rank : nil
                        }
                        own.drawingRank = origins?.rank(of: word.box) ?? inherited
                    }
                    last = own.drawingRank.map { ($0, word.box.right) }
                    return own
                }, quarterTurns: isStamp ? 1 : line.quarterTurns, paragraph: line.paragraph, table: line.table,
                cell: line.cell)
        }
    }
}
