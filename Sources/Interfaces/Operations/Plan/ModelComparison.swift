import Results
// Which installed model reads the transcribed pages best (docs/guides/cost.md#measure-accuracy-on-your-own-pages).

/// The requested language against the other models of its script. The measure is the number of words found, because the error
/// rates of a page in columns mostly reflect its reading order.
package struct ModelComparison: Sendable {
    /// One model's result.
    package struct Entry: Sendable {
        /// Nil for the requested languages, if they differ between images.
        package let language: String?
        package let level: PlanLevel

        fileprivate var wordsFound: Int { level.accuracy?.total?.words.found ?? 0 }
    }

    /// Those that read the whole sample: the requested language, and then the others, best first.
    package let entries: [Entry]
    /// Those that were dropped after a few images.
    package let eliminated: [String]
    /// Nil if no model found a word.
    package let recommended: Entry?

    /// Dozens of models may share a script, so all read a few images and only the best read the rest.
    private static let screeningImageCount: Int = 3
    private static let finalistCount: Int = 3
    /// A model must find this share more words than the requested one; less is chance.
    private static let leastGain: Double = 0.005

    /// - Parameters:
    ///   - imageCount: the size of the sample.
    ///   - measure: recognises the images at some positions of the sample with a model.
    init(requested: Entry, rivals: [String], imageCount: Int, measure: (String, [Int]) -> PlanLevel) {
        func ranked(_ models: [String], on positions: [Int]) -> [Entry] {
            models.map { Entry(language: $0, level: measure($0, positions)) }.sorted { $0.wordsFound > $1.wordsFound }
        }
        var finalists = rivals
        if rivals.count > Self.finalistCount, imageCount > Self.screeningImageCount {
            let spread = (0..<Self.screeningImageCount).map {
                (2 * $0 + 1) * imageCount / (2 * Self.screeningImageCount)
            }
            finalists = ranked(rivals, on: spread).prefix(Self.finalistCount).compactMap(\.language)
        }
        let others = ranked(finalists, on: Array(0..<imageCount))
        let best =
            others.first { Double($0.wordsFound) > Double(requested.wordsFound) * (1 + Self.leastGain) } ?? requested
        entries = [requested] + others
        eliminated = rivals.filter { !finalists.contains($0) }
        recommended = best.wordsFound > 0 ? best : nil
    }
}
