// The stages of layout, in the order in which they run (docs/internals/workers.md#layout).
//
// Invariants:
// - Every word of a page leaves each stage exactly once. Only a drop capital is joined to the next.
// - No stage does I/O, or depends on anything but the page and its context.

import PageModel

/// One step of layout. To add one, write its file and list it in `PageLayout`.
protocol LayoutStage: Sendable {
    func apply(to page: inout Page, _ context: LayoutContext)
}

/// What the stages know besides the words.
struct LayoutContext {
    /// In which the text is level and runs to the right.
    let frame: TextFrame
    /// In that frame.
    var rules: DrawnRules = DrawnRules()
    /// Of a scan that is set in columns.
    var columns: PageRegions?
}

/// Brings the words of a page into reading order.
package enum PageLayout {
    /// How a PDF's own text is arranged.
    package enum Mode: Sendable {
        /// In columns and paragraphs. The rows of a table are ordinary lines.
        case automatic
        /// The same, but tables have cells, and the columns of the page have numbers.
        case structured
        /// Row by row, across any columns.
        case rows
        /// The same, but tables have cells.
        case rowsAndTables
    }

    /// The order of drawing is right on most pages, so each of these changes it only where the page contradicts it.
    private static func stages(_ mode: Mode) -> [any LayoutStage] {
        let lines: [any LayoutStage] = [JoinedLines(), Paragraphs(), DropCapitals()]
        return switch mode {
        case .automatic: [StrayFragments(), Blocks(), BlockOrder()] + lines
        case .structured:
            [RuleCuts(), RuledTables(), StrayFragments(), AlignedTables(), Blocks(), BlockOrder(), ColumnNumbers()]
                + lines
        case .rows: [RowOrder()] + lines
        case .rowsAndTables: [RuleCuts(), RuledTables(), RowOrder(), AlignedTables()] + lines
        }
    }

    /// Tesseract's order is kept unless the columns that the ink shows contradict it.
    private static let scanStages: [any LayoutStage] = [GutterCuts(), DropCapitals(), TornLines(), ColumnOrder()]

    /// Arranges the text of a PDF in lines, paragraphs, regions and tables. Text that runs in another direction than
    /// most, such as a watermark, is arranged by itself and comes last.
    ///
    /// - Parameters:
    ///   - page: its lines are phrases in the order of drawing: words on one baseline, without a wide gap.
    ///   - rules: the boxes of the horizontal and vertical lines that the page draws.
    package static func arrange(nativeText page: Page, rules: [PageBox], mode: Mode) -> Page {
        var arranged: Page = page
        arranged.regions = TextFrame.directions(of: page.lines).flatMap { frame, lines in
            var part: Page = page
            part.regions = [Region(lines: lines)]
            return run(stages(mode), on: part, LayoutContext(frame: frame, rules: DrawnRules(rules, in: frame))).regions
        }
        let language: String? = page.regions.first?.paragraphs.first?.language
        for region in arranged.regions.indices {
            for index in arranged.regions[region].paragraphs.indices {
                arranged.regions[region].paragraphs[index].language = language
            }
        }
        arranged.regions += page.regions.filter { !$0.hasWords }
        arranged.tidy()
        return arranged
    }

    /// Brings a reading of a scan into the order of its columns.
    ///
    /// - Parameters:
    ///   - columns: nil for a page that is not set in columns.
    ///   - level: the direction of its lines, which the coordinates of `columns` follow.
    package static func arrange(scan page: Page, columns: PageRegions?, level: PagePoint) -> Page {
        let frame = TextFrame(along: level, isMirrored: page.lines.areRightToLeft)
        var given: Page = page
        given.replaceLines { $0.filter { !$0.words.isEmpty } }
        var arranged: Page = run(scanStages, on: given, LayoutContext(frame: frame, columns: columns))
        // A page that nothing has changed keeps Tesseract's own outputs.
        guard arranged != given else { return page }
        arranged.tidy()
        return arranged
    }

    private static func run(_ stages: [any LayoutStage], on page: Page, _ context: LayoutContext) -> Page {
        stages.reduce(into: page) { $1.apply(to: &$0, context) }
    }
}
