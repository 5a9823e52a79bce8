// Which stages read a page: Tesseract as it is, the enhanced passes, and the line model
// (docs/guides/accuracy.md#quality-levels).

import ClusterModel
import PageModel

/// The stages of a quality level. `plain`, `better` and `best` fix them; `auto` stops when the estimate is low enough.
struct Cascade {
    /// The estimated word error rate at which `auto` is content. Below it, enhancement gains nothing on the tuning pages.
    private static let autoTarget: Float = 0.05
    /// Above this rate, a page reads better once it is flattened.
    private static let reusedRate: Float = 0.1
    /// The share of the strokes that may be too pale for Tesseract. Above it, local thresholds may find faded text.
    static let toleratedPaleShare: Double = 0.1
    /// So many lines with a gap of so many line heights may be a table, whose cells only the enhanced passes find.
    private static let tableLineCount: Int = 3
    private static let cellGap: Double = 2

    private let profile: Profile

    init(_ profile: Profile) { self.profile = profile }

    /// Whether orientation and skew are corrected where a page needs it, without an option that asks for it.
    var prepares: Bool { profile.quality == .auto }

    /// Whether a detected language is checked after the page has been read, which may read it again.
    var checksLanguage: Bool { profile.quality != .plain }

    /// Whether Tesseract first reads the page as it is.
    ///
    /// - Parameter isClean: whether a few of its lines have read well.
    func readsPlain(isClean: Bool) -> Bool { profile.quality == .plain || profile.quality == .auto && isClean }

    /// Whether the enhanced passes follow that reading.
    func enhances(_ page: Page, _ estimate: ErrorEstimate?, paleShare: Double) -> Bool {
        profile.quality == .auto
            && (Self.exceedsTarget(estimate) || paleShare > Self.toleratedPaleShare || Self.mayHaveTable(page))
    }

    /// Whether the enhanced passes start from that reading. Flattening gains nothing for words that are certain and complete.
    func reuses(_ estimate: ErrorEstimate?) -> Bool {
        estimate.map { $0.rate <= Self.reusedRate && $0.cause != .ink } ?? true
    }

    /// Whether the line model follows the enhanced passes.
    func rereads(after estimate: @autoclosure () -> ErrorEstimate?) -> Bool {
        profile.needsLineModel && (profile.quality == .best || Self.exceedsTarget(estimate()))
    }

    private static func exceedsTarget(_ estimate: ErrorEstimate?) -> Bool { estimate?.rate ?? 0 > autoTarget }

    private static func mayHaveTable(_ page: Page) -> Bool {
        let count: Int = page.lines.count { line in
            zip(line.words, line.words.dropFirst()).contains {
                max($1.box.left - $0.box.right, $0.box.left - $1.box.right) > cellGap * line.height
            }
        }
        return count >= tableLineCount
    }
}
