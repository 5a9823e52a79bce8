// The scoring of `plan --truth` for `make bench`, which recognises the pages itself (Benchmarks/text_quality.py).

import ClusterModel
import FoundationEssentials
import Results
import Submission

/// `node score-worker`: not for people.
enum ScoreWorker {
    static let command: String = "score-worker"

    /// A line of standard input.
    private struct Page: Decodable {
        /// The path of its transcription.
        let truth: String
        let text: String
    }

    /// Prints one JSON object: the score of all pages, and in `pages` that of each. Returns the exit status.
    static func serve() -> Int32 {
        do {
            var scores: [TextScore] = []
            while let line = readLine() {
                let page: Page = try JSONDecoder().decode(Page.self, from: Data(line.utf8))
                let truth = try Transcription(path: Array(page.truth.utf8))
                scores.append(TextScore(truth: truth.pages.joined(separator: "\n"), text: page.text))
            }
            let pages: JSONValue = .array(scores.map { .object($0.members) })
            Output.resultLine((TextScore(of: scores)?.members ?? []) + [("pages", pages)])
            return 0
        } catch {
            Output.message("\(error)")
            return 1
        }
    }
}
