// Which stages read a page: Tesseract as it is, the enhanced passes, and the line model or the handwriting stage
// (docs/guides/accuracy.md#quality-levels).

import CTesseract
import ClusterModel
import NativeText
import PageModel

/// The stages of a quality level. `plain`, `better` and `best` fix them; `auto` stops when the estimate is low enough.
struct Cascade {
    /// The estimated word error rate at which `auto` is content. Below it, enhancement gains nothing on the tuning pages.
    private static let autoTarget: Float = 0.05
    /// Above this rate, a page reads better once it is flattened.
    private static let reusedRate: Float = 0.1
    /// The share of the strokes that may be too pale for Tesseract.
    private static let toleratedPaleShare: Double = 0.1
    /// Above this rate, the direction of the lines is a guess too.
    private static let legibleRate: Float = 0.5
    /// Nearly all handwritten pages have at least this rate, and few printed ones.
    private static let handwrittenRate: Float = 0.6
    /// The detector takes many hands for Japanese or Arabic, whose models are surer of their nonsense.
    private static let foreignRate: Float = 0.3
    /// So many words of this confidence and length prove the script. A letterhead has fewer.
    private static let provingCount: Int = 50
    private static let provingConfidence: Float = 85
    private static let provingLength: Int = 4
    /// So many lines with a gap of so many line heights may be a table, whose cells only the enhanced passes find.
    private static let tableLineCount: Int = 3
    private static let cellGap: Double = 2

    private let profile: Profile

    init(_ profile: Profile) { self.profile = profile }

    /// Whether orientation and skew are corrected where a page needs it, without an option that asks for it.
    var prepares: Bool { profile.quality == .auto }

    /// The clockwise quarter turns that a page still needs, if most of its legible text was found in rotated lines.
    func turns(after page: Page, _ estimate: ErrorEstimate?) -> Int {
        guard prepares, let estimate, estimate.rate < Self.legibleRate else { return 0 }
        return page.lines.contains(where: \.isVerticalScript) ? 0 : page.lines.uprightTurns
    }

    /// The same for a page that the handwriting stage has laid out, which has compared both directions itself.
    func turns(afterWriting page: Page) -> Int { prepares ? page.lines.uprightTurns : 0 }

    /// Whether a detected language is checked after the page has been read, which may read it again.
    var checksLanguage: Bool { profile.quality != .plain }

    /// Whether Tesseract first reads the page as it is.
    ///
    /// - Parameter isClean: whether a few of its lines have read well.
    func readsPlain(isClean: Bool) -> Bool { profile.quality == .plain || profile.quality == .auto && isClean }

    /// Whether the enhanced passes follow that reading.
    func enhances(_ page: Page, _ estimate: ErrorEstimate?) -> Bool {
        profile.quality == .auto && (Self.exceedsTarget(estimate) || Self.mayHaveTable(page))
    }

    /// Whether a reading has left so many pale strokes that they may be text. Only reading tells that from show-through.
    /// An uncertain page has had local thresholds already, and these would spend seconds on its noise.
    func seeksFadedText(in reading: PageReading) -> Bool {
        profile.quality == .auto && !reading.page.is_doubtful && reading.page.pale_share > Self.toleratedPaleShare
    }

    /// Whether the enhanced passes start from that reading. Flattening gains nothing for words that are certain and complete.
    func reuses(_ estimate: ErrorEstimate?) -> Bool {
        estimate.map { $0.rate <= Self.reusedRate && $0.cause != .ink } ?? true
    }

    /// Whether the line model follows the enhanced passes.
    func rereads(after estimate: @autoclosure () -> ErrorEstimate?) -> Bool {
        profile.needsLineModel && (profile.quality == .best || Self.exceedsTarget(estimate()))
    }

    /// Whether the handwriting stage takes the place of the line model, if it is installed.
    var allowsHandwriting: Bool { !limitsCharacters && (profile.needsHandwriting || profile.quality == .best) }

    /// Only Tesseract obeys these lists.
    private var limitsCharacters: Bool {
        TesseractVariables.pairs(in: profile.variables).contains {
            ["tessedit_char_whitelist", "tessedit_char_blacklist"].contains($0.name) && !$0.value.isEmpty
        }
    }

    /// Whether Tesseract has read as little as it does of handwriting, in a batch without the model for that.
    func lacksHandwriting(_ estimate: ErrorEstimate?) -> Bool {
        guard let estimate, profile.quality == .auto, !profile.needsHandwriting, !limitsCharacters else { return false }
        return estimate.rate >= Self.handwrittenRate && [.words, .ink, .order].contains(estimate.cause)
    }

    /// Whether a page that the models of another script have read may be Latin handwriting.
    static func suspectsScript(of page: Page, _ estimate: ErrorEstimate?) -> Bool {
        let count: Int = page.words.count { $0.confidence >= provingConfidence && $0.text.count >= provingLength }
        return estimate?.rate ?? 0 >= foreignRate && count < provingCount
    }

    /// Whether the stage has only made Latin words of a script that no model reads.
    static func isInvented(_ estimate: ErrorEstimate?, after earlier: ErrorEstimate?) -> Bool {
        earlier?.cause == .language && estimate?.rate ?? 1 >= legibleRate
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
