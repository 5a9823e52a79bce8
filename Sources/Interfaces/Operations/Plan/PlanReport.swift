// What `node plan` says.

import ClusterModel
import Results

package struct PlanReport: Sendable {
    /// A set of models that the sample was recognised with.
    package struct Models: Sendable {
        /// "fast" or "best".
        package let name: String
        let directory: String?
        /// Why nothing was recognised with it.
        package var complaint: String?
    }

    package var imageCount: Int
    /// Of the images whose size is known.
    package var byteCount: Int64
    package var skippedCount: Int
    package var sampleCount: Int
    package var slots: Int
    package var machines: Int
    package var costPerHour: Double?
    /// The requested fallback engine, and the number of pages that it reads concurrently.
    package var reader: (name: String, parallelCount: Int)?
    package var forecasts: [(models: Models, forecast: PlanForecast?)]
    /// Each quality level with the ordinary models; with transcriptions, then each fallback engine.
    package var levels: [PlanLevel] = []
    /// Nil without transcriptions.
    package var unmatched: (images: NameSample, transcriptions: NameSample)?
    /// Nil without transcriptions.
    package var comparison: ModelComparison?
    /// Nil unless some sources are in S3.
    package var s3: S3Forecast?
    /// The level of `forecasts`.
    package var quality: String = ""
    /// The pages that all forecasts are for; nil for those of the sources.
    package var pageCount: Int?
    /// What the estimate itself has taken, for all settings together.
    package var cpuSeconds: Double = 0

    /// The flags that a row of `forecasts` stands for.
    package func setting(with models: Models) -> String { "--quality \(quality) --model \(models.name)" }

    /// Whether there is a prediction at all, and with transcriptions a score.
    package var hasForecast: Bool {
        forecasts.contains { $0.forecast?.hours != nil }
            && (unmatched == nil || levels.contains { $0.accuracy?.pages.isEmpty == false })
    }

    // MARK: JSON

    package var json: JSONValue {
        let bill: (String, JSONValue) = ("s3", s3?.json ?? .null)
        return .object(
            [
                ("images", JSONValue(imageCount)), ("bytes", JSONValue(Int(byteCount))),
                ("skipped", JSONValue(skippedCount)),
                ("sample", JSONValue(sampleCount)), ("machines", JSONValue(machines)), ("workers", JSONValue(slots)),
                ("cost_per_hour", costPerHour.map { .double($0) } ?? .null),
                ("pages", JSONValue(pageCount)), ("quality", .text(quality)), ("cpu_seconds", .double(cpuSeconds)),
                ("profiles", .array(forecasts.map { Self.json($0.models, $0.forecast) })),
                ("levels", .array(levels.map { .object(Self.members($0)) })),
            ] + readerMembers + truthMembers + comparisonMembers + [bill])
    }

    private var comparisonMembers: [(String, JSONValue)] {
        guard let comparison else { return [] }
        let entries: [JSONValue] = comparison.entries.map {
            .object([("language", JSONValue($0.language))] + Self.members($0.level))
        }
        return [
            ("languages", .array(entries)), ("eliminated_languages", .array(comparison.eliminated.map(JSONValue.text))),
            ("recommended_language", JSONValue(comparison.recommended?.language)),
        ]
    }

    private var truthMembers: [(String, JSONValue)] {
        guard let unmatched else { return [] }
        return [("unmatched_images", unmatched.images), ("unmatched_transcriptions", unmatched.transcriptions)].flatMap
        {
            [($0, .array($1.names.map(JSONValue.text))), ("\($0)_total", JSONValue($1.count))]
        }
    }

    /// Of the first set of models.
    package var readings: (name: String, all: PlanReadings, hours: Double)? {
        guard let reader, let all = forecasts.first?.forecast?.secondReadings else { return nil }
        return (reader.name, all, all.seconds / 3_600 / Double(max(1, reader.parallelCount)))
    }

    private var readerMembers: [(String, JSONValue)] {
        guard let (name, all, hours) = readings else { return [] }
        return [
            ("reader", .text(name)), ("reader_pages", JSONValue(Int(all.pages.rounded()))),
            ("reader_kept_share", all.pages > 0 ? .double(all.kept / all.pages) : .null),
            ("reader_hours", .double(hours)), ("reader_dollars", .double(all.dollars)),
        ]
    }

    private static func json(_ models: Models, _ forecast: PlanForecast?) -> JSONValue {
        .object(
            [("profile", .text(models.name)), ("models", JSONValue(models.directory))]
                + members(forecast, reason: models.complaint))
    }

    private static func members(_ level: PlanLevel) -> [(String, JSONValue)] {
        var members: [(String, JSONValue)] = [("quality", .text(level.quality)), ("reader", JSONValue(level.reader))]
        members += Self.members(level.forecast, reason: level.complaint)
        if level.reader != nil, let all = level.forecast?.secondReadings {
            members += [
                ("reader_pages", JSONValue(Int(all.pages.rounded()))),
                ("reader_seconds_per_page", all.pages > 0 ? .double(all.seconds / all.pages) : .null),
                ("reader_dollars", .double(all.dollars)),
            ]
        }
        return members + (level.accuracy?.members ?? [])
    }

    private static func members(_ forecast: PlanForecast?, reason: String?) -> [(String, JSONValue)] {
        func estimate(_ name: String, _ estimate: PlanEstimate?) -> [(String, JSONValue)] {
            [
                (name, JSONValue(estimate?.value)), ("\(name)_low", JSONValue(estimate?.low)),
                ("\(name)_high", JSONValue(estimate?.high)),
            ]
        }
        let failures: JSONValue = .object((forecast?.failures ?? []).map { ($0.name, JSONValue($0.count)) })
        return estimate("seconds_per_image", forecast?.secondsPerImage) + estimate("hours", forecast?.hours)
            + estimate("dollars", forecast?.dollars) + [
                ("cpu_seconds_per_page", JSONValue(forecast?.cpuSecondsPerPage)),
                ("confidence", JSONValue(forecast?.confidence)),
                ("low_confidence_share", JSONValue(forecast?.lowConfidenceShare)),
                ("failed_share", JSONValue(forecast?.failedShare)), ("failures", failures),
                ("reason", JSONValue(reason)),
            ]
    }
}
