// The events of operations in a terminal.

import ClusterModel
import Glibc
import OCRClient
import Reports
import Results
import Synchronization
import Terminal

extension Output {
    private static let isInteractive: Bool = Terminal.isInteractive(STDERR_FILENO)

    /// A progress bar with its text, as wide as the terminal allows.
    static func bar(_ finished: UInt64, of total: UInt64, _ text: String, ending: String = "") -> String {
        ProgressText.line(
            finished: finished, total: total, text: text, ending: ending, columns: Terminal.width(STDERR_FILENO))
    }

    /// Prints an event to standard error. `watching` and `progress` are left to their commands.
    ///
    /// - Parameter showsProgress: whether running totals are drawn in a terminal.
    static func show(_ event: OperationEvent, showsProgress: Bool = true) {
        func update(_ text: @autoclosure () -> String) { if showsProgress, isInteractive { draw(text()) } }
        switch event {
        case .note(let text): message("note: \(text)")
        case .warning(let text): message("warning: \(text)")
        case .waiting(let text): message("waiting: \(text)")
        case .detail(let text): message(text)
        case .submitting(let accepted, let skipped):
            update("\(HumanText.count(accepted)) submitted, \(HumanText.count(skipped)) skipped")
        case .exporting(let rows, let total): update(bar(rows, of: total, HumanText.count(rows, "job")))
        case .listing(let found): update("\(HumanText.count(found, "image")) found")
        case .sampling(let models, let ended, let total):
            update(bar(UInt64(ended), of: UInt64(total), "\(models): \(ended) of \(total) sample images"))
        case .phaseEnded: endProgress()
        case .watching, .progress: break
        }
    }
}

extension OperationError {
    /// The member `error` of a command's JSON output.
    var member: (String, JSONValue) {
        (
            "error",
            .object([
                ("code", .text(code)), ("message", .text(ProgramName.spelled(message))),
                ("hint", .text(ProgramName.spelled(hint))),
            ])
        )
    }
}

/// Selects the reports of progress that are worth a line in a log.
final class Throttle: Sendable {
    private let interval: Duration?
    private let next: Mutex<(subject: String, due: ContinuousClock.Instant)>

    /// - Parameters:
    ///   - interval: between two lines; nil for one line about each subject.
    ///   - delay: before the first.
    init(interval: Duration?, delay: Duration = .zero) {
        self.interval = interval
        next = Mutex(("", .now + delay))
    }

    /// Whether to show a report now, which is then recorded as the latest. One about a new subject is always due.
    func isDue(_ subject: String = "") -> Bool {
        next.withLock { next in
            guard subject != next.subject || interval != nil && .now >= next.due else { return false }
            next = (subject, .now + (interval ?? .zero))
            return true
        }
    }

    /// Draws a report in a terminal, as `bar` if there is one. Elsewhere it prints the report if that is due.
    func show(_ text: String, bar: @autoclosure () -> String? = nil, about subject: String = "") {
        if Terminal.isInteractive(STDERR_FILENO) { return Output.draw(bar() ?? text) }
        if isDue(subject) { Output.message(text) }
    }
}

/// Shows how far the jobs are: a bar in a terminal, and few plain lines elsewhere, since those go to logs.
struct WaitDisplay: Sendable {
    let lines: Throttle

    func show(_ event: OperationEvent) {
        guard case .progress(let progress) = event else { return Output.show(event) }
        if Terminal.isInteractive(STDERR_FILENO) { return Output.draw(Self.bar(progress)) }
        if !progress.finished, lines.isDue() { Output.message(progress.summary) }
    }

    static func bar(_ progress: WaitProgress) -> String {
        let finished = progress.ended
        let total = finished + progress.remaining
        let left = HumanText.duration(progress.etaSeconds)
        return Output.bar(finished, of: total, progress.summary, ending: progress.finished ? "" : "  \(left) left")
    }
}
