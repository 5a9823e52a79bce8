// One way to read the sample, and how well it did.

import ClusterModel
import Results
import Submission

/// A quality level, alone or with a fallback engine.
package struct PlanLevel: Sendable {
    package let quality: String
    package let reader: String?
    /// Why there is no forecast.
    package var complaint: String?
    package var forecast: PlanForecast?
    /// Nil without transcriptions.
    package var accuracy: PlanAccuracy?
    /// Of each file of the sample, in its order; 0 for one that failed. Empty without a forecast.
    var pageCounts: [Int] = []

    /// "better", or "plain + paddle".
    package var name: String { quality + (reader.map { " + \($0)" } ?? "") }
}

extension PlanLevel {
    /// Why a level read nothing at all, if that is for lack of a model or an engine.
    static func complaint(about measurements: [PlanMeasurement], _ profile: Profile) -> String? {
        let failures: [Failure] = measurements.compactMap(\.failure)
        guard failures.count == measurements.count,
            let failure = failures.first(where: { $0.code == .languageUnavailable })
        else { return nil }
        guard let model = profile.requiredLineModel, profile.reader == nil else { return failure.detail }
        return "the line model is not installed; run `node models install \(model)`"
    }
}

/// The texts of a sample against their transcriptions.
package struct PlanAccuracy: Sendable {
    package struct Page: Sendable {
        package let source: String
        /// From 1; nil for a whole file.
        package let number: Int?
        package let score: TextScore
    }

    /// The highest character error rate first.
    package private(set) var pages: [Page] = []
    /// Images that could not be compared.
    package private(set) var unscored: [(source: String, reason: String)] = []

    /// Nil if no page was scored.
    package var total: TextScore? { TextScore(of: pages.map(\.score)) }

    /// All three are in the order of the sample.
    init(_ images: [PlanImage], _ truths: [Transcription], _ measurements: [PlanMeasurement]) {
        for (image, (truth, measurement)) in zip(images, zip(truths, measurements)) {
            let (source, texts): (String, [String]) = (image.source.text, measurement.texts)
            let pageCount: Int = measurement.filePageCount ?? texts.count
            if let failure = measurement.failure {
                unscored.append((source, failure.text))
            } else if pageCount > 1, truth.pages.count == pageCount {
                pages += texts.indices.map {
                    Page(source: source, number: $0 + 1, score: TextScore(truth: truth.pages[$0], text: texts[$0]))
                }
            } else if texts.count == pageCount, truth.pages.count <= pageCount {
                let score = TextScore(truth: truth.pages.joined(separator: "\n"), text: texts.joined(separator: "\n"))
                pages.append(Page(source: source, number: nil, score: score))
            } else {
                let counts: String = "the file and its transcription have \(pageCount) and \(truth.pages.count) pages"
                unscored.append((source, counts + "; in a text file, form feeds separate pages"))
            }
        }
        pages.sort { $0.score.characterErrorRate > $1.score.characterErrorRate }
    }

    var members: [(String, JSONValue)] {
        let pages: [JSONValue] = pages.map {
            .object([("source", .text($0.source)), ("page", JSONValue($0.number))] + $0.score.members)
        }
        let unscored: [JSONValue] = unscored.map {
            .object([("source", .text($0.source)), ("reason", .text($0.reason))])
        }
        return (total?.members ?? []) + [("pages", .array(pages)), ("unscored", .array(unscored))]
    }
}
