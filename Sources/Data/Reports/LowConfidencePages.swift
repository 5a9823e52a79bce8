// The notes and advice that commands give about pages that were recognised with low confidence.

import ClusterModel
import Results

/// Builds the note about low-confidence pages, and chooses the option that is most likely to improve them.
package enum LowConfidencePages {
    /// Returns a note such as "12 pages to review for … (try --quality better, …): node jobs --below 60", or nil if
    /// `count` is 0.
    ///
    /// - Parameters:
    ///   - count: of the pages to review, for whichever reason.
    ///   - quality: the quality level at which the pages were recognised; nil if it is not known.
    ///   - isComplete: false if some results were not counted, so that there may be more pages.
    ///   - batch: the batch that was asked for; nil for all.
    ///   - isListed: whether a running cluster can list the pages.
    package static func note(
        _ count: UInt64, quality: String?, isComplete: Bool = true, batch: String? = nil, isListed: Bool = true
    ) -> String? {
        guard count > 0 else { return nil }
        let limit = Int(Limits.lowConfidenceThreshold)
        let pages = "\(HumanText.count(count)) page\(count == 1 ? "" : "s")"
        let note: String =
            "\(isComplete ? "" : "at least ")\(pages) to review for unrecognised areas or low confidence "
            + "(\(advice(after: quality)))"
        guard isListed else { return note }
        return note + ": node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "") + " --below \(limit)"
    }

    /// What to try for pages that had low confidence at a quality level. The higher levels rotate pages themselves.
    static func advice(after quality: String?) -> String {
        "try \(nextOption(after: quality))\(rank(quality) == 0 ? ", --rotate-pages" : "") or another --language"
    }

    /// What to try after each quality level.
    private static let steps: [(quality: String, option: String)] = [
        ("plain", "--quality better"), ("better", "--quality best"), ("best", "--reader NAME"),
    ]

    private static func rank(_ quality: String?) -> Int { steps.firstIndex { $0.quality == quality } ?? 0 }

    /// The option to try for a page that had low confidence at a quality level. A nil level stands for the default.
    package static func nextOption(after quality: String?) -> String { steps[rank(quality)].option }

    /// The lowest quality level among the batches that have pages to review.
    package static func quality(of batches: [BatchStatus]) -> String? {
        batches.filter { $0.lowConfidencePages ?? 0 > 0 }.compactMap(\.quality).min { rank($0) < rank($1) }
    }
}

extension PageReview {

    /// The option to try. Nil from a node that does not tell the quality level, and if only the layout is in doubt.
    package var advice: String? {
        quality != nil && ambiguousPages.count < max(lowConfidencePages.count, 1)
            ? LowConfidencePages.nextOption(after: quality) : nil
    }

    /// "confidence 41, pages 2, 3; try --quality better".
    var text: String {
        func listed(_ pages: [Int]) -> String {
            pages.isEmpty
                ? "" : (pages.count == 1 ? ", page " : ", pages ") + pages.map(String.init).joined(separator: ", ")
        }
        var parts: [String] = [
            ("large unrecognised areas", unreadInkPages), ("ambiguous layout", ambiguousPages),
        ]
        .filter { !$1.isEmpty }.map { $0 + listed(lowConfidencePages.isEmpty ? [] : $1) }
        if parts.isEmpty {
            parts.append("confidence \(Int(confidence))" + listed(lowConfidencePages))
        } else {
            let others: [Int] = lowConfidencePages.filter { !(unreadInkPages + ambiguousPages).contains($0) }
            if !others.isEmpty { parts.append("low confidence" + listed(others)) }
        }
        return (parts + [advice.map { "try \($0)" }].compactMap(\.self)).joined(separator: "; ")
    }

    /// Members of the job's JSON.
    package var members: [(String, JSONValue)] {
        func array(_ pages: [Int]) -> JSONValue { .array(pages.map { JSONValue($0) }) }
        return [
            ("confidence", .float(confidence)), ("poor_pages", array(lowConfidencePages)),
            ("unread_ink_pages", array(unreadInkPages)), ("ambiguous_pages", array(ambiguousPages)),
            ("advice", JSONValue(advice)),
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
