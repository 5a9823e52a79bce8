// From the sample to the whole: seconds, dollars and confidence.

import ClusterModel

/// What recognising one image of a sample came to.
struct PlanMeasurement: Hashable, Sendable {
    /// Of one slot, for all pages of the file; nil where it failed.
    var seconds: Double?
    /// Mean confidence of its words; nil where it has none.
    package var confidence: Double?
    var failure: Failure?
    /// Whether models were loaded for it: its time says little about later ones.
    var isFirst = false
    /// The fallback engine's share of the image's pages.
    var secondReadings = PlanReadings()
    /// Of its worker, for the pages that were recognised.
    var cpuSeconds: Double = 0
    var pageCount: Int = 0
    /// Of the whole file, if only its first pages were recognised.
    var filePageCount: Int?
    /// Of each page; kept only to compare with transcriptions.
    var texts: [String] = []
}

/// The pages that a fallback engine read, with their time and cost, for one image or for all.
package struct PlanReadings: Hashable, Sendable {
    package var pages = 0.0
    /// Of them those whose text was kept.
    package var kept = 0.0
    package var seconds = 0.0
    package var dollars = 0.0
}

extension PlanReadings {
    /// - Parameter part: pages of the file for each of these, of which it has as many.
    init(_ pages: [PageResult], part: Double) {
        for reading in pages.compactMap(\.notes.fallbackReading) {
            self.pages += part
            kept += reading.isKept ? part : 0
            seconds += Double(reading.milliseconds) / 1_000 * part
            dollars += Double(reading.costMicros) / 1e6 * part
        }
    }

    /// The sum of some readings, multiplied by a factor.
    init(sumOf all: [PlanReadings], times factor: Double) {
        func total(_ value: (PlanReadings) -> Double) -> Double { all.map(value).reduce(0, +) * factor }
        self.init(pages: total(\.pages), kept: total(\.kept), seconds: total(\.seconds), dollars: total(\.dollars))
    }
}

/// An estimate from a sample, with its 95% confidence interval.
package struct PlanEstimate: Hashable, Sendable {
    package var value: Double
    package var low: Double
    package var high: Double

    package static func * (estimate: PlanEstimate, factor: Double) -> PlanEstimate {
        PlanEstimate(value: estimate.value * factor, low: estimate.low * factor, high: estimate.high * factor)
    }
}

/// What a set of models would make of all images.
package struct PlanForecast: Sendable {
    /// Of one slot for one image; nil where no image of the sample was recognised.
    package let secondsPerImage: PlanEstimate?
    /// Of Tesseract's workers, without a fallback engine's own time.
    package let cpuSecondsPerPage: Double?
    package let hours: PlanEstimate?
    package let dollars: PlanEstimate?
    /// Mean over the images that have words, and the part of those below `lowConfidence`, 0...1.
    package let confidence: Double?
    package let lowConfidenceShare: Double?
    package let failedShare: Double
    /// The forecast of a fallback engine's work on all images.
    package let secondReadings: PlanReadings
    /// Failures of the sample by their names, the most frequent first.
    package let failures: [(name: String, count: Int)]
    let sampleCount: Int
    /// The images that it is for.
    let imageCount: Double

    /// Pages below this confidence are worth a second pass (`node redo --below-confidence 60`).
    static let lowConfidence = 60.0
    /// Standard errors on either side of a mean that hold the true one with 95 %.
    private static let quantile = 1.96

    /// - Parameters:
    ///   - measurements: of the sample, slots of this machine working side by side.
    ///   - imageCount: of all.
    ///   - pageCount: to estimate for instead, in files as long as those of the sample.
    ///   - slots: of each machine.
    ///   - machines: 1 or more.
    ///   - costPerHour: dollars, of one machine; nil where nobody has said.
    init(
        _ measurements: [PlanMeasurement], imageCount: Int, pageCount wanted: Int? = nil, slots: Int, machines: Int,
        costPerHour: Double?
    ) {
        sampleCount = measurements.count
        let filePageCount: Int = measurements.reduce(0) { $0 + max(1, $1.filePageCount ?? $1.pageCount) }
        self.imageCount =
            wanted.map { Double($0) * Double(measurements.count) / Double(max(1, filePageCount)) } ?? Double(imageCount)
        secondReadings = PlanReadings(
            sumOf: measurements.map(\.secondReadings), times: self.imageCount / Double(max(1, measurements.count)))
        let done = measurements.filter { $0.seconds != nil }
        let timed = done.allSatisfy(\.isFirst) ? done : done.filter { !$0.isFirst }
        let times = timed.compactMap(\.seconds)
        let pageCount: Int = timed.reduce(0) { $0 + $1.pageCount }
        cpuSecondsPerPage = pageCount > 0 ? timed.reduce(0) { $0 + $1.cpuSeconds } / Double(pageCount) : nil
        let failed = measurements.compactMap(\.failure)
        failedShare = measurements.isEmpty ? 0 : Double(failed.count) / Double(measurements.count)
        failures = Dictionary(grouping: failed, by: \.code.name).map { (name: $0.key, count: $0.value.count) }
            .sorted { ($1.count, $0.name) < ($0.count, $1.name) }
        secondsPerImage = Self.mean(times)
        // A failed image costs next to nothing; the others are what takes the time.
        let recognised = self.imageCount * (1 - failedShare)
        hours = secondsPerImage.map { $0 * (recognised / 3_600 / Double(max(1, slots)) / Double(max(1, machines))) }
        let price = costPerHour.map { $0 * Double(max(1, machines)) }
        dollars = hours.flatMap { hours in price.map { hours * $0 } }
        let confidences = measurements.compactMap(\.confidence)
        confidence = confidences.isEmpty ? nil : confidences.reduce(0, +) / Double(confidences.count)
        lowConfidenceShare =
            confidences.isEmpty
            ? nil : Double(confidences.count { $0 < Self.lowConfidence }) / Double(confidences.count)
    }

    private static func mean(_ values: [Double]) -> PlanEstimate? {
        guard !values.isEmpty else { return nil }
        let count = Double(values.count)
        let mean = values.reduce(0, +) / count
        guard values.count > 1 else { return PlanEstimate(value: mean, low: 0, high: .infinity) }
        let variance = values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / (count - 1)
        let margin = quantile * (variance / count).squareRoot()
        return PlanEstimate(value: mean, low: max(0, mean - margin), high: mean + margin)
    }
}
