import ArgumentParser
import GRPCCore
import Glibc
internal import Results
internal import Wire

/// `node wait`.
package struct WaitCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "wait", abstract: "Wait until all jobs have finished and their results are replicated.",
        discussion: """
            Does not wait for files that a running watch submits later.

            Exit status: 0 all done; 1 some jobs failed, were cancelled or are missing a page; 2 timed out, jobs are \
            lost, or a submission was interrupted.

            Example: node wait --batch letters --timeout 1h
            """)

    @OptionGroup package var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    package var batch: String?

    @Option(help: ArgumentHelp("Maximum time to wait, such as 90s, 5m or 2h.", valueName: "time"))
    package var timeout: TimeSpan?

    @Flag(help: "Print one JSON line per update.")
    package var json = false

    package init() {}

    package func run() async throws {
        try await runCommand {
            var request = Ocr_V1_WaitRequest()
            if let batch { request.batch = batch }
            var options = CallOptions.defaults
            options.timeout = timeout?.duration
            let wanted = request
            let callOptions = options
            let last: Ocr_V1_WaitProgress?
            let damaged: DamagedJobs
            do {
                (last, damaged) = try await client.withNode { admin in
                    let end = try await follow(admin, wanted, callOptions)
                    guard end?.finished == true else { return (end, DamagedJobs()) }
                    return (end, try await DamagedJobs.counted(in: batch, admin, options: callOptions))
                }
            } catch let error as RPCError where error.code == .deadlineExceeded && timeout != nil {
                throw CommandFailure("timed out before everything was finished", exitCode: 2)
            }
            Output.endProgress()
            if let last, last.finished, last.watches > 0 {
                Output.message(
                    "note: \(HumanText.count(last.watches)) watches are running: more jobs may arrive (node watch ls)")
            }
            if let last, last.stalled { throw Self.failure(stalled: last, batch: batch) }
            guard let last, last.finished else {
                throw CommandFailure("the node stopped before everything was finished", exitCode: 2)
            }
            Output.resultLine(json ? Self.json(last, damaged).line : Self.text(last))
            if !json, let note = damaged.note(batch: batch) { Output.message(note) }
            if !json, let note = PoorPages.note(last.poorPages, isComplete: last.poorPagesComplete, batch: batch) {
                Output.message(note)
            }
            if last.failed + damaged.incomplete > 0 { return 1 }
            guard last.cancelled > 0 else { return 0 }
            let withdrawn = try await client.withNode { try await withdrawnCount($0) }
            return withdrawn >= last.cancelled ? 0 : 1
        }
    }

    /// The cancelled jobs that are withdrawn failures of rejected inputs; 0 if any other job was cancelled.
    private func withdrawnCount(_ admin: AdminClient) async throws -> UInt64 {
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.outcome = "cancelled"
        return try await admin.jobs(request) { response in
            var count: UInt64 = 0
            for try await line in response.messages {
                guard RejectedInput.isWithdrawn(outcome: line.outcome, reason: line.failure.detail) else { return 0 }
                count += 1
            }
            return count
        }
    }

    private func follow(
        _ admin: AdminClient, _ request: Ocr_V1_WaitRequest, _ options: CallOptions
    ) async throws -> Ocr_V1_WaitProgress? {
        let isInteractive = Terminal.isInteractive(STDERR_FILENO)
        let clock = ContinuousClock()
        return try await admin.wait(request, options: options) { response in
            var last: Ocr_V1_WaitProgress?
            var shown: ContinuousClock.Instant?
            for try await progress in response.messages {
                // At once, and whole: nothing may change after it, and the bar has no room for it.
                if !json, !progress.obstacle.isEmpty, last?.obstacle.isEmpty ?? true {
                    Output.message("waiting: \(HumanText.printable(progress.obstacle))")
                }
                for problem in progress.nodeProblems where !json && last?.nodeProblems.contains(problem) != true {
                    Output.message("warning: \(problem)")
                }
                last = progress
                if json {
                    if !progress.finished { Output.resultLine(Self.json(progress, nil).line) }
                } else if isInteractive {
                    Output.draw(Self.bar(progress))
                } else if shown.map({ clock.now - $0 > .seconds(10) }) ?? true, !progress.finished {
                    // Plain lines go to logs: few of them.
                    Output.message(Self.text(progress))
                    shown = clock.now
                }
            }
            return last
        }
    }

    /// The error for a wait that cannot finish without an operator.
    static func failure(stalled progress: Ocr_V1_WaitProgress, batch: String?) -> CommandFailure {
        CommandFailure(text(progress), hint: progress.completeness.remedy(batch: batch), exitCode: 2)
    }

    static func text(_ progress: Ocr_V1_WaitProgress) -> String {
        var parts = [
            "\(HumanText.count(progress.done)) done", "\(HumanText.count(progress.failed)) failed",
        ]
        if progress.cancelled > 0 { parts.append("\(HumanText.count(progress.cancelled)) cancelled") }
        if progress.pending + progress.running > 0 {
            let obstacle = progress.obstacle.isEmpty ? "" : " (\(HumanText.printable(progress.obstacle)))"
            parts.append("\(HumanText.count(progress.pending + progress.running)) remaining\(obstacle)")
        }
        if progress.outbox > 0 { parts.append("\(HumanText.count(progress.outbox)) awaiting replication") }
        if progress.unsunk > 0 {
            let trouble = progress.sinkTrouble.isEmpty ? "" : " (\(HumanText.printable(progress.sinkTrouble)))"
            parts.append("\(HumanText.count(progress.unsunk)) not in their sink yet\(trouble)")
        }
        if progress.unknownShards > 0 {
            parts.append("\(HumanText.count(progress.unknownShards)) shards are unavailable")
        } else if let problem = progress.completeness.problem {
            parts.append(problem)
        }
        if progress.paused { parts.append("paused") }
        return parts.joined(separator: ", ")
    }

    static func bar(_ progress: Ocr_V1_WaitProgress) -> String {
        let finished = progress.done + progress.failed + progress.cancelled
        let total = finished + progress.pending + progress.running
        let bar = ProgressText.bar(finished: finished, total: total, width: 30)
        let left = HumanText.duration(progress.hasEtaSeconds ? progress.etaSeconds : nil)
        let text = "\(bar)  \(text(progress))" + (progress.finished ? "" : "  \(left) left")
        return String(text.prefix(Terminal.width(STDERR_FILENO) - 1))
    }

    /// - Parameter damaged: nil before the end.
    private static func json(_ progress: Ocr_V1_WaitProgress, _ damaged: DamagedJobs?) -> JSONValue {
        .object([
            ("pending", .unsigned(progress.pending)), ("running", .unsigned(progress.running)),
            ("done", .unsigned(progress.done)), ("failed", .unsigned(progress.failed)),
            ("cancelled", .unsigned(progress.cancelled)), ("outbox", .unsigned(progress.outbox)),
            ("jobs_per_second", .known(progress.hasJobsPerSecond, progress.jobsPerSecond)),
            ("eta_seconds", .known(progress.hasEtaSeconds, progress.etaSeconds)),
            ("finished", .bool(progress.finished)), ("paused", .bool(progress.paused)),
            ("unknown_shards", .unsigned(progress.unknownShards)), ("watches", .unsigned(progress.watches)),
            ("unsunk", .unsigned(progress.unsunk)), ("completeness", progress.completeness.json),
            ("sink_trouble", .known(!progress.sinkTrouble.isEmpty, progress.sinkTrouble)),
            ("obstacle", .known(!progress.obstacle.isEmpty, progress.obstacle)),
            ("node_problems", .array(progress.nodeProblems.map { .text($0) })),
            ("poor_pages", .known(progress.hasPoorPages, progress.poorPages)),
            ("poor_pages_complete", .bool(progress.poorPagesComplete)),
            ("damaged", damaged.map { JSONValue.unsigned($0.count) } ?? .null),
            ("incomplete", damaged.map { JSONValue.unsigned($0.incomplete) } ?? .null),
        ])
    }
}
