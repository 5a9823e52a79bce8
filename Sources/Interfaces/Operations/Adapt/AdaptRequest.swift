// What `node adapt` is asked for, and what it answers (docs/guides/adapt.md).

import Adaptation
import ClusterModel
import Results

/// Pages to learn from.
package struct AdaptRequest: Sendable {
    /// The lines of all pages are kept in memory.
    package static let pageLimit: Int = 200

    package let list: SourceList
    package internal(set) var recognition: RecognitionRequest
    /// The batch whose corrected lines replace sources and transcriptions.
    package var batch: String?
    /// A folder of transcriptions.
    package var truth: String?
    /// The fallback engine whose answers replace transcriptions.
    package var reader: String?
    /// The most pages to use or to draft; nil for the default.
    package var pageCount: Int?
    /// Nil for one per core.
    package var workers: Int?
    /// Whether an installed model may be replaced.
    package var overwrites: Bool = false
    /// Called on any thread.
    package var progress: @Sendable (_ step: String, _ done: Int, _ total: Int) -> Void = { _, _, _ in }

    package init(_ list: SourceList, _ recognition: RecognitionRequest) {
        (self.list, self.recognition) = (list, recognition)
    }
}

/// How a model reads the held-out pages.
package struct HeldOutScore: Sendable {
    /// Against the transcriptions or the fallback engine's answers; nil without either.
    package let errors: TextScore?
    /// The mean over the characters, 0...100.
    package let confidence: Double
    let characterCount: Int

    /// One error rate must fall, and neither may rise. Without a reference, confidence must rise, and not by dropping text.
    func isBetter(than earlier: HeldOutScore) -> Bool {
        guard let errors, let before = earlier.errors else {
            return confidence > earlier.confidence && 100 * characterCount >= 98 * earlier.characterCount
        }
        let changes: [Double] = [
            errors.characterErrorRate - before.characterErrorRate, errors.wordErrorRate - before.wordErrorRate,
        ]
        return changes.allSatisfy { $0 <= 0 } && changes.contains { $0 < 0 }
    }
}

/// The outcome of training, as far as it got.
package struct AdaptReport: Sendable {
    /// Where the text of the training lines comes from.
    package enum Labels: String, Sendable {
        case transcriptions, reader
        case confidentWords = "confident_words"
    }

    package let name: String
    package let base: String
    package internal(set) var quality: String
    package let labels: Labels
    package internal(set) var trainingPages: [String] = []
    package internal(set) var heldOutPages: [String] = []
    package internal(set) var unusedPages: [(page: String, reason: String)] = []
    /// Of the training pages.
    package internal(set) var lineCount: Int = 0
    package internal(set) var characterCount: Int = 0
    /// The distinct words that were learnt from handwriting; nil if the network was trained instead.
    package internal(set) var wordCount: Int?
    package internal(set) var unusedLines: [(page: String, line: LineOmission)] = []
    package internal(set) var unknownCharacters: [Character] = []
    package internal(set) var before: HeldOutScore?
    package internal(set) var after: HeldOutScore?
    /// The installed file; nil if there is a `problem`.
    package internal(set) var path: String?
    package internal(set) var problem: OperationError?
}
