// The table of `node plan`.

import Operations
import Results
import Terminal

extension PlanReport {

    var text: String {
        var lines = [
            "\(HumanText.count(imageCount, "image")), \(HumanText.bytes(UInt64(max(0, byteCount))))"
                + (skippedCount > 0 ? ", \(HumanText.count(UInt64(skippedCount))) skipped" : "")
                + "; \(HumanText.count(UInt64(sampleCount))) of them recognised; "
                + (pageCount.map { "estimated for \(HumanText.count($0, "page")) on " } ?? "")
                + "\(HumanText.count(machines, "machine")) of \(HumanText.count(slots, "worker"))"
        ]
        lines += Self.estimates(
            "SETTING", forecasts.map { (setting(with: $0.models), $0.forecast, $0.models.complaint) })
        if let (name, all, hours) = readings {
            lines.append(
                "\(name) would read \(HumanText.count(UInt64(all.pages.rounded()))) low-confidence pages in "
                    + "\(HumanText.amount(hours)) hours on one machine like this, for \(HumanText.amount(all.dollars)) dollars"
                    + (all.pages > 0 ? "; it improves \(HumanText.percent(all.kept / all.pages)) of them" : ""))
        }
        if costPerHour == nil {
            lines.append("no cost estimate: set --cost-per-hour, or cost_per_hour in cluster.conf")
        }
        if !levels.isEmpty {
            lines += [""] + Self.estimates("QUALITY", levels.map { ($0.name, $0.forecast, $0.complaint) })
        }
        if let s3 {
            lines.append("")
            lines += s3.lines(recognitionDollars: forecasts.first?.forecast?.dollars?.value)
        }
        if let unmatched {
            lines += [""] + accuracyLines
            lines += Self.listed("images without a transcription", unmatched.images.names, of: unmatched.images.count)
            lines += Self.listed(
                "transcriptions without an image", unmatched.transcriptions.names, of: unmatched.transcriptions.count)
        }
        if let comparison { lines += [""] + Self.lines(of: comparison) }
        lines += ["", "trying all these settings took \(HumanText.amount(cpuSeconds)) CPU seconds"]
        return lines.joined(separator: "\n") + "\n"
    }

    /// A table of forecasts, then what went wrong.
    private static func estimates(_ title: String, _ rows: [(name: String, PlanForecast?, complaint: String?)])
        -> [String]
    {
        var table = TextTable([
            .text(title), .number("S/IMAGE"), .number("HOURS"), .text("(95 %)"), .number("DOLLARS"),
            .number("CONFIDENCE"), .number("BELOW 60"), .number("FAILED"),
        ])
        var notes: [String] = []
        for (name, forecast, complaint) in rows {
            if let complaint { notes.append("\(name): \(ProgramName.spelled(HumanText.printable(complaint)))") }
            guard let forecast else { continue }
            table.add([
                name, HumanText.amount(forecast.secondsPerImage?.value), HumanText.amount(forecast.hours?.value),
                range(forecast.hours), HumanText.amount(forecast.dollars?.value), HumanText.rate(forecast.confidence),
                HumanText.percent(forecast.lowConfidenceShare), HumanText.percent(forecast.failedShare),
            ])
            guard !forecast.failures.isEmpty else { continue }
            let list = forecast.failures.map { "\($0.count) \($0.name)" }.joined(separator: ", ")
            notes.append("\(name): failures in the sample: \(list)")
        }
        return table.lines + notes
    }

    private static let worstPageCount: Int = 3
    private static let namedFileCount: Int = 20

    /// A row for each level that was scored.
    private static func scores(_ title: String, _ rows: [(name: String, level: PlanLevel)]) -> [String] {
        var table = TextTable([
            .text(title), .number("PAGES"), .number("CER"), .number("WER"), .number("WORDS FOUND"),
            .number("SURNAMES"), .number("NUMBERS"), .number("CPU S/PAGE"),
        ])
        for (name, level) in rows {
            guard let accuracy = level.accuracy, let forecast = level.forecast else { continue }
            let total: TextScore? = accuracy.total
            let shares: [Double?] = [
                total?.characterErrorRate, total?.wordErrorRate, total?.words.share, total?.surnames.share,
                total?.numbers.share,
            ]
            table.add(
                [name, "\(accuracy.pages.count)"] + shares.map(HumanText.percent)
                    + [HumanText.amount(forecast.cpuSecondsPerPage)])
        }
        return table.lines
    }

    private static func lines(of comparison: ModelComparison) -> [String] {
        let rows = comparison.entries.map { (name: HumanText.printable($0.language ?? "as given"), level: $0.level) }
        var lines = scores("LANGUAGE", rows)
        for (name, level) in rows {
            if let complaint = level.complaint {
                lines.append("\(name): \(ProgramName.spelled(HumanText.printable(complaint)))")
            }
        }
        if !comparison.eliminated.isEmpty {
            lines.append(
                "eliminated after a few images: " + HumanText.printable(comparison.eliminated.joined(separator: " ")))
        }
        guard let best = comparison.recommended else { return lines + ["no recommendation: no model found any word"] }
        return lines + [
            "recommended: " + HumanText.printable(best.language.map { "--language \($0)" } ?? "the languages as given")
        ]
    }

    /// The comparison with the transcriptions.
    private var accuracyLines: [String] {
        var notes: [String] = []
        for level in levels {
            guard let accuracy = level.accuracy, let forecast = level.forecast else { continue }
            if let reader = level.reader, case let all = forecast.secondReadings, all.pages > 0 {
                notes.append(
                    "\(reader) adds \(HumanText.amount(all.seconds / all.pages)) s and "
                        + "\(HumanText.amount(all.dollars / all.pages)) dollars for each low-confidence page")
            }
            let worst = accuracy.pages.prefix(Self.worstPageCount).filter { $0.score.characterErrorRate > 0 }
            if !worst.isEmpty { notes.append("worst pages, \(level.name):") }
            notes += worst.map { page in
                "  \(HumanText.printable(page.source))\(page.number.map { " page \($0)" } ?? ""): "
                    + "CER \(HumanText.percent(page.score.characterErrorRate)), "
                    + "WER \(HumanText.percent(page.score.wordErrorRate))"
            }
            notes += Self.listed(
                "not scored, \(level.name)", accuracy.unscored.map { "\($0.source): \($0.reason)" },
                of: accuracy.unscored.count)
        }
        return Self.scores("QUALITY", levels.map { ($0.name, $0) }) + notes
    }

    /// A heading and the first names; nothing if the count is 0.
    private static func listed(_ heading: String, _ names: [String], of count: Int) -> [String] {
        guard count > 0 else { return [] }
        let more: Int = count - namedFileCount
        return ["\(heading) (\(HumanText.count(UInt64(count)))):"]
            + names.prefix(namedFileCount).map { "  " + HumanText.printable($0) }
            + (more > 0 ? ["  … and \(HumanText.count(UInt64(more))) more (see --json)"] : [])
    }

    private static func range(_ estimate: PlanEstimate?) -> String {
        guard let estimate, estimate.high.isFinite else { return "–" }
        return "\(HumanText.amount(estimate.low))–\(HumanText.amount(estimate.high))"
    }
}
