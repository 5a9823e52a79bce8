// The table of `node plan`.

import Operations
import Results
import Terminal

extension PlanReport {

    var text: String {
        var lines = [
            "\(HumanText.count(UInt64(imageCount))) images, \(HumanText.bytes(UInt64(max(0, byteCount))))"
                + (skippedCount > 0 ? ", \(HumanText.count(UInt64(skippedCount))) skipped" : "")
                + "; \(HumanText.count(UInt64(sampleCount))) of them recognised; "
                + "\(HumanText.count(UInt64(machines))) \(machines == 1 ? "machine" : "machines") of \(slots) workers"
        ]
        var table = TextTable([
            .text("PROFILE"), .number("S/IMAGE"), .number("HOURS"), .text("(95 %)"), .number("DOLLARS"),
            .number("CONFIDENCE"), .number("BELOW 60"), .number("FAILED"),
        ])
        for (models, forecast) in forecasts {
            guard let forecast else { continue }
            let below = forecast.lowConfidenceShare
            table.add([
                models.name, HumanText.amount(forecast.secondsPerImage?.value), HumanText.amount(forecast.hours?.value),
                Self.range(forecast.hours), HumanText.amount(forecast.dollars?.value),
                HumanText.rate(forecast.confidence), HumanText.percent(below), HumanText.percent(forecast.failedShare),
            ])
        }
        lines += table.lines
        for (models, forecast) in forecasts {
            if let complaint = models.complaint { lines.append("\(models.name): \(complaint)") }
            guard let failures = forecast?.failures, !failures.isEmpty else { continue }
            let list = failures.map { "\($0.count) \($0.name)" }.joined(separator: ", ")
            lines.append("\(models.name): failures in the sample: \(list)")
        }
        if let (name, all, hours) = readings {
            lines.append(
                "\(name) would read \(HumanText.count(UInt64(all.pages.rounded()))) low-confidence pages in "
                    + "\(HumanText.amount(hours)) hours on one machine like this, for \(HumanText.amount(all.dollars)) dollars"
                    + (all.pages > 0 ? "; it improves \(HumanText.percent(all.kept / all.pages)) of them" : ""))
        }
        if costPerHour == nil {
            lines.append("no cost estimate: set --cost-per-hour, or cost_per_hour in cluster.conf")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func range(_ estimate: PlanEstimate?) -> String {
        guard let estimate, estimate.high.isFinite else { return "–" }
        return "\(HumanText.amount(estimate.low))–\(HumanText.amount(estimate.high))"
    }
}
