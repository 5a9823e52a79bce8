// Formats the output of `node jobs`, as text or JSON Lines. A listing may have millions of jobs, so each line is
// appended directly to a byte buffer, without building a value for each field.

import ClusterModel
import Results

/// Formats jobs as the lines of `node jobs`, one line per job.
package struct JobFormatter: Sendable {
    package enum Form: Sendable { case text, json }

    private let form: Form
    private let running: Set<JobKey>

    /// - Parameter running: the jobs that slots are processing. Those that are pending are shown as running.
    package init(_ form: Form, running: Set<JobKey> = []) {
        self.form = form
        self.running = running
    }

    /// Appends the line for a job's record to `output`, including the newline.
    package func format(_ record: Record, to output: inout [UInt8]) {
        let specification = record.specification
        let isRunning = record.outcome == .pending && !running.isEmpty && running.contains(record.key)
        var job = FormattedJob(
            key: record.key.bits, source: specification.source.text, batch: specification.batch.name,
            outcome: record.outcome.name, isRunning: isRunning, language: specification.language,
            priority: specification.priority, attempts: record.attempts, epoch: record.epoch)
        if case .pages(let first, let last) = specification.pages { job.pages = (first, last) }
        if let reason = record.reason { job.reason = "\(reason.code.name): \(reason.detail)" }
        job.damage = record.damage
        format(job, to: &output)
    }

    /// Appends the line for a job that a node sent without formatting it, including the newline.
    package func format(_ line: JobLine, to output: inout [UInt8]) {
        var job = FormattedJob(
            key: Bits128(hex: line.job) ?? Bits128(high: 0, low: 0), source: line.source.text,
            batch: line.batch, outcome: line.part.outcome.name, isRunning: line.running, language: line.part.language,
            priority: line.priority, attempts: UInt32(clamping: line.attempts), epoch: line.part.epoch)
        if case .pages(let first, let last) = line.part.pages { job.pages = (first, last) }
        (job.reason, job.damage, job.review) = (line.failure?.text, line.damage, line.review)
        format(job, to: &output)
    }

    private func format(_ job: FormattedJob, to output: inout [UInt8]) {
        switch form {
        case .text: job.appendText(to: &output)
        case .json: job.appendJSON(to: &output)
        }
        output.append(0x0A)
    }
}

/// The fields that `node jobs` shows of one job, and their text and JSON forms.
private struct FormattedJob {
    let key: Bits128
    let source: String
    let batch: String
    let outcome: String
    let isRunning: Bool
    let language: String
    let priority: Int
    let attempts: UInt32
    let epoch: UInt32
    var pages: (first: Int, last: Int)?
    var reason: String?
    /// What of its pages is damaged.
    var damage: String?
    var review: PageReview?

    private static let outcomeWidth = 9

    func appendText(to output: inout [UInt8]) {
        append(key, to: &output)
        output += "  ".utf8
        let outcome = isRunning ? "running" : outcome
        output += outcome.utf8
        for _ in outcome.utf8.count..<max(outcome.utf8.count, Self.outcomeWidth) + 2 { output.append(0x20) }
        // Names cannot drive the terminal.
        output += HumanText.printable(source).utf8
        if let pages { output += "  pages \(pages.first) to \(pages.last)".utf8 }
        if let reason { output += HumanText.printable("  (\(reason))").utf8 }
        if let damage { output += HumanText.printable("  (damaged: \(damage))").utf8 }
        if let review { output += "  (\(review.text))".utf8 }
    }

    func appendJSON(to output: inout [UInt8]) {
        output += #"{"job":""#.utf8
        append(key, to: &output)
        output += #"","source":"#.utf8
        JSONValue.write(source, to: &output)
        output += #","batch":"#.utf8
        JSONValue.write(batch, to: &output)
        output += #","page":"#.utf8
        append(pages?.first, to: &output)
        output += #","last_page":"#.utf8
        append(pages?.last, to: &output)
        output += #","outcome":"#.utf8
        JSONValue.write(outcome, to: &output)
        output += isRunning ? #","running":true,"language":"#.utf8 : #","running":false,"language":"#.utf8
        JSONValue.write(language, to: &output)
        output += #","priority":"#.utf8
        append(priority, to: &output)
        output += #","attempts":"#.utf8
        append(Int(attempts), to: &output)
        output += #","epoch":"#.utf8
        append(Int(epoch), to: &output)
        output += #","reason":"#.utf8
        if let reason { JSONValue.write(reason, to: &output) } else { output += "null".utf8 }
        output += #","damage":"#.utf8
        if let damage { JSONValue.write(damage, to: &output) } else { output += "null".utf8 }
        for (name, value) in review?.members ?? [] {
            output += ",\"\(name)\":".utf8
            value.write(to: &output)
        }
        output.append(UInt8(ascii: "}"))
    }

    private func append(_ number: Int?, to output: inout [UInt8]) {
        guard let number else { return output += "null".utf8 }
        // Most are one digit.
        if (0...9).contains(number) {
            output.append(UInt8(ascii: "0") + UInt8(number))
        } else {
            output += String(number).utf8
        }
    }

    private func append(_ key: Bits128, to output: inout [UInt8]) {
        for word in [key.high, key.low] {
            for shift in stride(from: 60, through: 0, by: -4) {
                let digit = UInt8(word >> UInt64(shift) & 15)
                output.append(digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10)
            }
        }
    }
}
