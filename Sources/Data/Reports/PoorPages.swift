// What is said of pages that were read, and poorly.

import ClusterModel
import Results

package enum PoorPages {
    /// "12 pages below confidence 60 (turned? another language?): node jobs --below 60"; nil where there is none.
    ///
    /// - Parameters:
    ///   - isComplete: false where some results were not looked at: there may be more.
    ///   - batch: the one that was asked for; nil for all.
    ///   - isListed: whether a cluster is there that can list them.
    package static func note(
        _ count: UInt64, isComplete: Bool = true, batch: String? = nil, isListed: Bool = true
    ) -> String? {
        guard count > 0 else { return nil }
        let limit = Int(Limits.poorConfidence)
        let pages = "\(HumanText.count(count)) page\(count == 1 ? "" : "s")"
        let note =
            "\(isComplete ? "" : "at least ")\(pages) below confidence \(limit) (try --rotate-pages or another --language)"
        guard isListed else { return note }
        return note + ": node jobs" + (batch.map { " --batch \(ShellWord.quoted($0))" } ?? "") + " --below \(limit)"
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
