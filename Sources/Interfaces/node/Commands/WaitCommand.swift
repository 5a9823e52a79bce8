import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Reports
import Results
import Synchronization

/// `node wait`.
struct WaitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "wait", abstract: "Wait until all jobs have finished and their results are replicated.",
        discussion: """
            Does not wait for files that a running watch submits later.

            Exit status: 0 all done; 1 some jobs failed, were cancelled or are missing a page, a part of one or a PDF; 2 timed out, \
            jobs are lost, or a submission was interrupted. An unknown batch also gives 1; with --allow-failed, failed jobs do not.

            Example: node wait --batch letters --timeout 1h
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Option(help: ArgumentHelp("Maximum time to wait, such as 90s, 5m or 2h.", valueName: "time"))
    var timeout: TimeSpan?

    @Flag(help: "Exit with status 0 even if jobs failed, were cancelled or have a missing or damaged page.")
    var allowFailed = false

    @Flag(help: "Print one JSON line per update.")
    var json = false

    func run() async throws {
        let display = WaitDisplay(lines: Throttle(interval: .seconds(10)))
        let latest = Mutex<WaitProgress?>(nil)
        let context = client.context { event in
            guard json else { return display.show(event) }
            if case .progress(let progress) = event, !progress.finished {
                latest.withLock { $0 = progress }
                Output.resultLine(Self.members(progress, nil))
            }
        }
        let result: WaitResult
        do {
            result = try await context.cluster().wait(batch: batch, timeout: timeout?.duration)
        } catch  where json {
            // With the counts, which scripts read from the last line.
            let counts = latest.withLock { $0 }.map { Self.members($0, nil) } ?? []
            Output.resultLine(counts + [OperationError(from: error).member])
            throw error
        }
        let last = result.progress
        if last.watches > 0 {
            let subject = HumanText.count(last.watches, "watch is", "watches are")
            Output.message("note: \(subject) running: more jobs may arrive (node watch ls)")
        }
        if last.watches == 0, last.done + last.failed + last.cancelled == 0 {
            Output.show(.warning("there are no jobs to wait for"))
        }
        Output.resultLine(json ? JSONValue.object(Self.members(last, result.files)).line : last.summary)
        let notes = [
            result.files.note(batch: batch),
            LowConfidencePages.note(last.lowConfidencePages ?? 0, isComplete: last.hasAllConfidences, batch: batch),
        ]
        for case let note? in notes where !json { Output.message(note) }
        if !allowFailed, let shortfall = result.verdict.shortfall { throw ExitCode(shortfall.exitStatus) }
    }

    /// - Parameter damaged: nil before the end.
    private static func members(_ progress: WaitProgress, _ damaged: BatchVerdict?) -> [(String, JSONValue)] {
        progress.countMembers + [
            ("outbox", .unsigned(progress.outbox)),
            ("jobs_per_second", JSONValue(progress.jobsPerSecond)),
            ("eta_seconds", JSONValue(progress.etaSeconds)),
            ("finished", .bool(progress.finished)), ("paused", .bool(progress.paused)),
            ("unknown_shards", .unsigned(progress.unknownShards)), ("watches", .unsigned(progress.watches)),
            ("unsunk", .unsigned(progress.undelivered)), ("completeness", progress.completeness.json),
            ("sink_trouble", JSONValue(progress.sinkProblem)),
            ("obstacle", JSONValue(progress.obstacle)),
            ("node_problems", .array(progress.nodeProblems.map { .text($0) })),
            ("poor_pages", JSONValue(progress.lowConfidencePages)),
            ("poor_pages_complete", .bool(progress.hasAllConfidences)),
            ("damaged", damaged.map { JSONValue.unsigned($0.count) } ?? .null),
            ("incomplete", damaged.map { JSONValue.unsigned($0.incomplete) } ?? .null),
            ("missing_pdfs", damaged.map { JSONValue.unsigned($0.withoutPDF) } ?? .null),
        ]
    }
}
