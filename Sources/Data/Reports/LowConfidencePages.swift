// The notes and advice that commands give about pages with many estimated errors.

import ClusterModel
import Results

/// Builds the notes about pages to review.
package enum LowConfidencePages {
    /// Returns a note such as "12 pages to review for …: node jobs --below-accuracy 90", or nil if `count` is 0.
    ///
    /// - Parameters:
    ///   - count: of the pages to review, for whichever reason.
    ///   - isComplete: false if some results were not counted, so that there may be more pages.
    ///   - batch: the batch that was asked for; nil for all.
    ///   - isListed: whether a running cluster can list the pages.
    package static func note(_ count: UInt64, isComplete: Bool = true, batch: String? = nil, isListed: Bool = true)
        -> String?
    {
        guard count > 0 else { return nil }
        let limit = Int(PageThreshold.review.limit)
        let pages = HumanText.count(count, "page")
        let note: String =
            "\(isComplete ? "" : "at least ")\(pages) to review for over \(100 - limit)% estimated word errors"
        guard isListed else { return note }
        return note + ": node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "")
            + " --below-accuracy \(limit)"
    }

    /// "estimated accuracy: 96.5% of words".
    package static func note(accuracy: Double) -> String {
        "estimated accuracy: \((accuracy * 10).rounded() / 10)% of words"
    }

    /// Says how many pages seem to be in a language whose model has not read them; nil for none.
    package static func note(otherLanguage count: UInt64) -> String? {
        guard count > 0 else { return nil }
        return "\(HumanText.count(count, "page seems", "pages seem")) to be in a language that is not "
            + "installed or was not selected: use `node models install fast NAME`, then --quality auto with `run`, "
            + "or with `redo --below-accuracy 100`"
    }

    /// Says how many pages seem to be handwritten, and were read without the model for that; nil for none.
    static func note(handwritten count: UInt64) -> String? {
        guard count > 0 else { return nil }
        return "\(HumanText.count(count, "page looks", "pages look")) handwritten: "
            + "use `node models install handwriting`, then run again with --quality auto"
    }
}

extension ReviewedPage {
    /// The estimated share of its words that are right, 0...100, rounded down.
    package var accuracy: Int { Int(100 - 100 * estimate.rate) }

    /// Why it is listed.
    package var reason: String {
        switch estimate.cause {
        case .words: "uncertain words"
        case .ink: "large unrecognised areas"
        case .order: "columns or tables may be out of order"
        case .language: "probably another language"
        case .existingText: "unreliable existing text"
        case .unchecked: "unchecked text of a fallback engine"
        case .handwriting: "probably handwritten"
        case .damage: "part of the image is lost"
        case .correction: "a correction is kept but not applied: see `node show`"
        }
    }

    /// The option to try after a quality level; nil if only a person can help.
    package func advice(after quality: String?) -> String? {
        switch estimate.cause {
        case .order where quality ?? "plain" != "plain": "--psm 6"
        case .words, .ink, .order:
            ["plain": "--quality auto", "better": "--quality best"][quality ?? "plain"] ?? "--reader NAME"
        case .handwriting: "node models install handwriting"
        case .language: "--language NAME"
        case .existingText: "--existing-text ignore"
        case .unchecked, .damage, .correction: nil
        }
    }

    /// "uncertain words; try --quality auto".
    func text(after quality: String?) -> String {
        "\(reason); "
            + (advice(after: quality).map { "try \($0)" }
                ?? (estimate.cause == .damage ? "copy or scan it again" : "compare it with the scan"))
    }
}

extension PageReview {
    /// The page with most estimated errors.
    package var worst: ReviewedPage? { pages.max { $0.estimate.rate < $1.estimate.rate } }

    /// The option to try for it. Nil from a node that does not tell the quality level.
    package var advice: String? { quality == nil ? nil : worst?.advice(after: quality) }

    /// "confidence 41, accuracy 30%, pages 2, 3: uncertain words; try --quality auto".
    var text: String {
        let numbers: String =
            lowConfidencePages.isEmpty
            ? ""
            : ", page\(lowConfidencePages.count == 1 ? "" : "s") "
                + lowConfidencePages.map(String.init).joined(separator: ", ")
        return "confidence \(Int(confidence))"
            + (worst.map { ", accuracy \($0.accuracy)%\(numbers): \($0.text(after: quality))" } ?? "")
    }

    /// Members of the job's JSON.
    package var members: [(String, JSONValue)] {
        func array(_ pages: [Int]) -> JSONValue { .array(pages.map { JSONValue($0) }) }
        return [
            ("confidence", .float(confidence)), ("poor_pages", array(lowConfidencePages)),
            ("unread_ink_pages", array(unreadInkPages)), ("ambiguous_pages", array(ambiguousPages)),
            ("advice", JSONValue(advice)), ("accuracy", JSONValue(worst?.accuracy)),
            ("cause", JSONValue(worst?.estimate.cause.rawValue)),
        ]
    }
}

/// A word as a shell reads it.
package enum ShellWord {
    private static let plain = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:@%+=,")

    /// The word itself, or in quotes where it has characters that a shell would not take as they are.
    package static func quoted(_ word: String) -> String {
        if !word.isEmpty, word.allSatisfy(plain.contains) { return word }
        return "'" + HumanText.printable(word).replacing("'", with: "'\\''") + "'"
    }
}
