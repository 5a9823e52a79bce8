// Estimates the word error rate of a scan from its reading (docs/guides/accuracy.md#estimated-accuracy).
//
// The model is a weighted sum of evidence. No weight is negative, so the largest part of the sum names the cause.
// Benchmarks/score/fit.py fits the weights to the evidence that results carry.

import CTesseract
import ClusterModel
import Handwriting
import PageFormats
import PageModel

enum ErrorModel {
    /// The weight of the words that the handwriting stage leaves on print, beside that of the estimate before it.
    private static let repairedShare: Float = 0.3

    /// Each is 0...1. The uncertainty of a word is the square of 1 less its confidence.
    enum Evidence: Int, CaseIterable {
        /// The uncertainties of numbers and of words in the dictionary, per word of the page.
        case knownWords
        /// The uncertainties of the other words, per word of the page.
        case unknownWords
        /// The mean uncertainty over the root of the number of words: handwriting often gives only a few uncertain ones.
        case fewWords
        /// The share of the lines that were left out as noise.
        case droppedLines
        /// Whether much that resembles letters gave no words.
        case unreadInk
        /// The squared share of the strokes that were too pale to be read.
        case paleInk
        /// The share of the characters that are in short lines beside other lines, if the layout was not analysed.
        case tornRows

        var cause: ErrorEstimate.Cause {
            switch self {
            case .knownWords, .unknownWords, .fewWords: .words
            case .droppedLines, .unreadInk, .paleInk: .ink
            case .tornRows: .order
            }
        }
    }

    /// The estimate for a reading; nil for an empty page.
    ///
    /// - Parameter isPlain: whether the layout is Tesseract's.
    static func estimate(_ page: Page, facts: ocr_page, isPlain: Bool, engine: Engine) -> ErrorEstimate? {
        let words: [Word] = page.words
        guard !words.isEmpty else { return facts.has_ink ? ErrorEstimate(rate: 1, cause: .ink) : nil }
        var evidence: [Evidence: Float] = Self.evidence(of: words, engine: engine)
        let (dropped, pale) = (Float(facts.dropped_line_count), Float(facts.pale_share))
        evidence[.droppedLines] = dropped / (dropped + Float(page.lines.count))
        (evidence[.unreadInk], evidence[.paleInk]) = (facts.has_ink ? 1 : 0, pale * pale)
        let characterCount: Int = words.reduce(0) { $0 + $1.text.unicodeScalars.count }
        if isPlain { evidence[.tornRows] = Float(facts.torn_character_count) / Float(max(characterCount, 1)) }
        // Rounded, because exports carry them.
        let values: [Float] = Evidence.allCases.map { (evidence[$0, default: 0] * 10_000).rounded() / 10_000 }
        func part(_ cause: ErrorEstimate.Cause) -> Float {
            Evidence.allCases.filter { $0.cause == cause }.reduce(0) { $0 + $1.weight * values[$1.rawValue] }
        }
        let causes: [ErrorEstimate.Cause] = [.words, .ink, .order]
        var estimate = ErrorEstimate(
            rate: causes.reduce(0) { $0 + part($1) }, cause: causes.max { part($0) < part($1) } ?? .words,
            evidence: values)
        if 100 - 100 * estimate.rate < PageThreshold.review.limit,
            FunctionWords.language(of: page.text, otherThan: engine.namedModels.map(\.properties.base)) != nil
        {
            estimate.cause = .language
        }
        return estimate
    }

    /// The estimate after the handwriting stage, whose confidences are probabilities.
    ///
    /// - Parameter earlier: that of Tesseract's reading.
    static func estimate(_ merged: MergedPage, earlier: ErrorEstimate?, lostShare: Float, engine: Engine)
        -> ErrorEstimate?
    {
        let words: [Word] = merged.page.words
        guard !words.isEmpty else { return earlier }
        let printed: [Word] = words.filter { $0.source != .handwriting }
        let parts: [Evidence: Float] = printed.isEmpty ? [:] : evidence(of: printed, engine: engine)
        let wrongCount: Float =
            Float(printed.count) * min(Evidence.allCases.reduce(0) { $0 + $1.weight * parts[$1, default: 0] }, 1)
            + words.reduce(0) { $0 + ($1.source == .handwriting ? 1 - $1.confidence / 100 : 0) }
        let misread: Float = wrongCount / Float(words.count)
        let lineCount: Int = merged.illegibleCount + merged.page.lines.count
        let illegible: Float = merged.isWritten ? Float(merged.illegibleCount) / Float(lineCount) : 0
        let read = ErrorEstimate(
            rate: illegible + (1 - illegible) * misread, cause: illegible > misread ? .ink : .words)
        let whole: ErrorEstimate = estimate(read, lostShare: lostShare) ?? read
        guard !merged.isWritten, let earlier else { return whole }
        // Uncertain words were the evidence for faults of the layout too, and those remain.
        return ErrorEstimate(
            rate: (1 - repairedShare) * earlier.rate + repairedShare * whole.rate, cause: earlier.cause)
    }

    /// The estimate for a page that has lost a share of its rows, which are assumed to be as full as the others.
    static func estimate(_ read: ErrorEstimate?, lostShare: Float) -> ErrorEstimate? {
        guard lostShare > 0 else { return read }
        guard let read else { return ErrorEstimate(rate: 1, cause: .damage) }
        let misread: Float = read.rate * (1 - lostShare)
        return ErrorEstimate(rate: lostShare + misread, cause: lostShare > misread ? .damage : read.cause)
    }

    /// Words count by their runs of at least two letters or digits, as the scoreboard counts them, unless there are none.
    private static func evidence(of words: [Word], engine: Engine) -> [Evidence: Float] {
        var runs: [(text: String, confidence: Float)] = words.flatMap { word in
            word.text.unicodeScalars.split { !$0.properties.isAlphabetic && $0.properties.numericType == nil }
                .filter { $0.count > 1 }.map { (String(String.UnicodeScalarView($0)), word.confidence) }
        }
        if runs.isEmpty { runs = words.map { ($0.text, $0.confidence) } }
        var (known, unknown, all): (Float, Float, Float) = (0, 0, 0)
        for (text, confidence) in runs {
            let uncertainty: Float = (1 - confidence / 100) * (1 - confidence / 100)
            let isKnown: Bool =
                text.allSatisfy(\.isNumber) || engine.hasWord(text) || engine.hasWord(text.lowercased())
                || engine.hasWord(text.prefix(1) + text.dropFirst().lowercased())
            if isKnown { known += uncertainty } else { unknown += uncertainty }
            all += uncertainty
        }
        let count = Float(runs.count)
        return [
            .knownWords: known / count, .unknownWords: unknown / count,
            .fewWords: all / count / (count + 1).squareRoot(),
        ]
    }
}
