// A page as `--quality better` sees it before Tesseract does.

import CTesseract
import ClusterModel
import PageLayout
import PageModel

/// A page with its background flattened, its ink analysed and its columns found. `Engine.readTables` adds its tables.
final class PageSurvey {
    /// The `ocr_survey`, valid for as long as this object lives.
    let handle: OpaquePointer
    /// Nil for a page that is not set in columns, or where they are not sought.
    private(set) var regions: PageRegions?
    /// Whether the page lies sideways and shows columns once it is rotated.
    var hasColumnsWhenRotated: Bool = false
    /// For each column of pixels, if this is the survey of a dewarped copy.
    private(set) var removedCurl: [ocr_curl]?
    private let seeksColumns: Bool

    private static let noMemory: Failure = Failure(.outOfMemory, "no memory for a copy of the page")

    /// - Throws: `outOfMemory`.
    convenience init(_ page: borrowing DecodedPage, seeksColumns: Bool) throws(Failure) {
        try self.init(handle: page.image.flatMap(ocr_survey_create), seeksColumns: seeksColumns)
    }

    private init(handle: OpaquePointer?, seeksColumns: Bool) throws(Failure) {
        guard let handle else { throw Self.noMemory }
        (self.handle, self.seeksColumns) = (handle, seeksColumns)
        guard !facts.is_sideways else { return }
        var ink: PageInk = self.ink
        let implied = DenseTable.rules(in: ink)
        let rules: [ocr_rule] = implied.dense.map {
            ocr_rule(begin: $0.begin, end: $0.end, at_begin: $0.atBegin, at_end: $0.atEnd)
        }
        guard ocr_survey_add_rules(handle, rules, rules.count) else { throw Self.noMemory }
        ink.verticalRules += implied.all
        guard seeksColumns, let found = PageRegions(ink) else { return }
        let (frame, labels) = (found.frame, found.labels)
        let isSet: Bool = labels.values.withUnsafeBufferPointer {
            ocr_survey_set_regions(
                handle,
                ocr_region_grid(
                    left: frame.left, top: frame.top, cell: frame.cell, labels: $0.baseAddress, width: labels.width,
                    count: $0.count))
        }
        guard isSet else { throw Self.noMemory }
        regions = found
    }

    deinit { ocr_survey_free(handle) }

    /// The survey of the page after clockwise quarter turns.
    ///
    /// - Throws: `outOfMemory`.
    func turned(quarterTurns: Int) throws(Failure) -> PageSurvey {
        try PageSurvey(handle: ocr_survey_turned(handle, Int32(quarterTurns)), seeksColumns: seeksColumns)
    }

    /// The survey of the page with its lines straightened; nil if they are not curved.
    ///
    /// - Parameter width: of the page, in pixels.
    /// - Throws: `outOfMemory`.
    func dewarped(width: Int) throws(Failure) -> PageSurvey? {
        let toPage: PageMap = toLevel.inverse
        guard !facts.is_sideways, let curl = PageCurl(ink.pieces.map { $0.mapped(toPage) }, size: facts.letter_size)
        else { return nil }
        let columns: [ocr_curl] = (0..<width).map { curl.heights(atColumn: Double($0)) }
            .map { ocr_curl(offset: $0.offset, factor: $0.factor) }
        let survey = try PageSurvey(handle: ocr_survey_dewarped(handle, columns), seeksColumns: seeksColumns)
        survey.removedCurl = columns
        return survey
    }

    var facts: ocr_survey_facts { ocr_survey_facts_of(handle) }

    /// Removes the page's skew.
    var toLevel: PageMap {
        let map: ocr_map = facts.to_level
        return PageMap(a: map.a, b: map.b, c: map.c, d: map.d, x: map.x, y: map.y)
    }

    /// The direction of its lines.
    var level: PagePoint { PagePoint(x: toLevel.a, y: -toLevel.b) }

    /// If this survey was dewarped, moves the words that were read on it back to where the page has them.
    func restoreCurl(of page: inout Page) {
        guard let columns = removedCurl else { return }
        let height = Double(page.height)
        page.move { point in
            let column: ocr_curl = columns[Int(min(max(point.x, 0), Double(columns.count - 1)))]
            return PagePoint(x: point.x, y: min(max(column.offset + column.factor * point.y, 0), height))
        }
    }

    /// By geometry alone: only reading their cells tells that they are tables.
    var proposesTables: Bool { ocr_survey_proposes_tables(handle) }

    /// The flattened page, which the survey owns.
    func image(withoutTables: Bool) -> OpaquePointer { ocr_survey_image(handle, withoutTables) }

    /// The strokes that run down the page, each from its top.
    var verticalRules: [(PagePoint, PagePoint)] {
        let toPage: PageMap = toLevel.inverse
        return rules(areVertical: true).map {
            (toPage.point(PagePoint(x: $0.atBegin, y: $0.begin)), toPage.point(PagePoint(x: $0.atEnd, y: $0.end)))
        }
    }

    /// In level coordinates.
    private func rules(areVertical: Bool) -> [PageInk.Rule] {
        copied(ocr_rule()) { ocr_survey_strokes(handle, areVertical, $0, $1) }
            .map { PageInk.Rule(begin: $0.begin, end: $0.end, atBegin: $0.at_begin, atEnd: $0.at_end) }
    }

    private func copied<Item>(_ empty: Item, _ copy: (UnsafeMutablePointer<Item>?, Int) -> Int) -> [Item] {
        var items = [Item](repeating: empty, count: copy(nil, 0))
        _ = items.withUnsafeMutableBufferPointer { copy($0.baseAddress, $0.count) }
        return items
    }

    private var ink: PageInk {
        func pieces(areMarks: Bool) -> [PageBox] {
            copied(ocr_area()) { ocr_survey_pieces(handle, areMarks, $0, $1) }
                .map { PageBox(left: $0.left, top: $0.top, right: $0.right, bottom: $0.bottom) }
        }
        return PageInk(
            size: facts.letter_size, pieces: pieces(areMarks: false), marks: pieces(areMarks: true),
            verticalRules: rules(areVertical: true), horizontalRules: rules(areVertical: false))
    }
}
