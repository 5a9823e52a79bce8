// The rows of an export on their way from the node to where they belong.

import ArgumentParser
internal import ClusterModel
import GRPCCore
import Glibc
internal import Results
internal import Wire

/// What is there of an interrupted export is not of the batch as it is now.
private struct StaleExport: Error {}

/// The results are not in the cluster.
private struct SunkBatch: Error {
    let sink: String
    let unsunk: UInt64
    let total: UInt64
    /// Whether the sink cannot have all jobs, whatever it holds.
    let isIncomplete: Bool
}

extension ExportCommand {
    /// Writes the export, from where an earlier one was interrupted. Returns how many jobs and pages lack their text.
    ///
    /// - Parameters:
    ///   - output: where the bytes go of an export without a path.
    ///   - afterRow: is called after each row, to take bytes out of `output`.
    func transfer(
        _ plan: ExportPlan, output: (any ByteOutput)? = nil, afterRow: (() async throws -> Void)? = nil
    ) async throws -> UInt64 {
        if let from { return try await transfer(from: from, plan, expected: nil, output: output, afterRow: afterRow) }
        do {
            return try await transferFromNodes(plan, output, afterRow)
        } catch let batch as SunkBatch {
            guard batch.unsunk == 0 || partial else {
                throw CommandFailure(
                    "\(HumanText.count(batch.unsunk)) results are not in \(batch.sink) yet: nothing was written",
                    hint: "wait for them (node wait), or use --partial", exitCode: 2)
            }
            Output.message("note: reading the results from \(batch.sink)")
            var plan = plan
            plan.lacksShards = batch.isIncomplete
            return try await transfer(
                from: batch.sink, plan, expected: Int(clamping: batch.total), output: output,
                afterRow: afterRow)
        }
    }

    private func transferFromNodes(
        _ plan: ExportPlan, _ output: (any ByteOutput)?, _ afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        var state = ExportState.load(plan)
        if let found = state, found.identity != ExportIdentity(plan, found.identity.facts) {
            Output.message("note: a different export to the same path was interrupted; starting over")
            state = nil
        }
        do {
            return try await attempt(plan, state, output, afterRow)
        } catch is StaleExport {
            Output.message("note: the batch has changed since the export was interrupted; starting over")
            return try await attempt(plan, nil, output, afterRow)
        }
    }

    private func attempt(
        _ plan: ExportPlan, _ state: ExportState?, _ output: (any ByteOutput)?, _ afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        var request = Ocr_V1_ExportRequest()
        request.batch = batch ?? ""
        request.partial = partial
        request.natural = plan.isNatural
        if let state {
            request.after.source = .init(state.source)
            request.after.firstPage = UInt32(clamping: state.firstPage)
            request.after.lastPage = UInt32(clamping: state.lastPage)
            request.after.job = state.job
            Output.message("note: the export resumes after \(HumanText.count(UInt64(state.tally.total))) jobs")
        }
        let reception = ExportReception(
            batch: batch ?? "", acceptsPartial: partial, plan: plan, resuming: state, output: output, afterRow: afterRow
        )
        let sent = request
        return try await client.withNode { admin in
            try await admin.export(sent) { response in try await reception.take(response.messages) }
        }
    }
}

/// Takes the messages of one export.
///
/// `@unchecked Sendable`: used by one task at a time.
private final class ExportReception: @unchecked Sendable {
    private let progress: ExportProgress
    private let acceptsPartial: Bool
    private let batch: String
    private var plan: ExportPlan
    private let resuming: ExportState?
    private let output: (any ByteOutput)?
    private let afterRow: (() async throws -> Void)?
    private var run: ExportRun?
    private var counts = Ocr_V1_BatchStatus()
    private var rows: UInt64 = 0

    init(
        batch: String, acceptsPartial: Bool, plan: ExportPlan, resuming: ExportState?, output: (any ByteOutput)?,
        afterRow: (() async throws -> Void)?
    ) {
        progress = ExportProgress()
        self.batch = batch
        self.acceptsPartial = acceptsPartial
        self.plan = plan
        self.resuming = resuming
        self.output = output
        self.afterRow = afterRow
    }

    /// Writes the stream; returns how many jobs and pages lack their text.
    func take(_ messages: some AsyncSequence<Ocr_V1_ExportMessage, any Error>) async throws -> UInt64 {
        do {
            var isComplete = false
            for try await message in messages {
                switch message.kind {
                case .header(let header): try begin(header)
                case .row(let row):
                    guard let run, !isComplete else { throw CommandFailure("the node's export is out of order") }
                    do {
                        try run.write(try ExportRecord(row))
                    } catch let error as ResultCodecError {
                        throw CommandFailure("the result of job \(row.job) is damaged: \(error)")
                    }
                    rows += 1
                    try await afterRow?()
                    progress.show(UInt64(run.tally.total), of: counts.total)
                case .summary(let summary):
                    guard summary.rows == rows else {
                        throw CommandFailure("the export was interrupted: received \(rows) of \(summary.rows) jobs")
                    }
                    isComplete = true
                case nil: break
                }
            }
            guard isComplete, let run else {
                throw CommandFailure("the export was interrupted after \(rows) jobs", hint: "rerun the command")
            }
            try check(run.tally)
            try run.finish()
            try await afterRow?()
            return progress.finish(run.tally, batch: batch)
        } catch let error as StaleExport {
            run?.abandon()
            throw error
        } catch let error as SunkBatch {
            throw error
        } catch {
            // What a file system refuses is refused again; what is lost on the way comes when it is asked for again.
            let isKept = run?.suspend() ?? (resuming != nil)
            let failure = CommandFailure(error)
            guard isKept, failure.exitCode != 2 else { throw error }
            throw CommandFailure(
                failure.message, hint: "rerun the command to resume the export", exitCode: failure.exitCode)
        }
    }

    private func begin(_ header: Ocr_V1_ExportHeader) throws {
        if header.unknownShards > 0 {
            Output.message("note: \(header.unknownShards) shards are unavailable; their jobs are missing")
        } else if let problem = header.counts.completeness.problem {
            Output.message("note: \(problem); the export may lack jobs")
        }
        counts = header.counts
        guard counts.pending + counts.running == 0 || acceptsPartial else {
            throw ExportProgress.pendingFailure(
                done: counts.done, failed: counts.failed, cancelled: counts.cancelled,
                pending: counts.pending + counts.running)
        }
        try plan.checkOutputs(header.outputs, of: batch)
        if header.hasSink {
            let isUnfinished = header.unsunk + counts.pending + counts.running > 0
            throw SunkBatch(
                sink: header.sink, unsunk: header.unsunk, total: counts.total,
                isIncomplete: isUnfinished || header.unknownShards > 0 || counts.completeness.isIncomplete)
        }
        let facts = ExportFacts(
            batch: batch, generation: header.generation, createdSeconds: header.createdSeconds)
        if let resuming, resuming.identity.facts != facts { throw StaleExport() }
        plan.lacksShards = header.unknownShards > 0 || counts.completeness.isIncomplete
        run = try ExportRun(plan, facts, output: output, resuming: resuming)
    }

    /// Whether what was written is what the batch is.
    private func check(_ tally: ExportTally) throws {
        guard tally.pending == 0 || acceptsPartial else {
            run?.abandon()
            run = nil
            throw ExportProgress.pendingFailure(
                done: UInt64(tally.done + tally.reused), failed: UInt64(tally.failed),
                cancelled: UInt64(tally.cancelled), pending: UInt64(tally.pending))
        }
        // A shard may be handed over, and dropped by the node that was asked, between the count and the rows.
        guard resuming != nil || UInt64(tally.total) >= counts.total else {
            run?.abandon()
            run = nil
            throw CommandFailure(
                "only \(tally.total) of \(counts.total) jobs arrived, because shards moved: nothing was written",
                hint: "run the export again", exitCode: 2)
        }
        guard resuming != nil else { return }
        // Rows from before and rows of now must be of the same state of the batch.
        let isSame =
            UInt64(tally.done + tally.reused) == counts.done && UInt64(tally.failed) == counts.failed
            && UInt64(tally.cancelled) == counts.cancelled && UInt64(tally.total) == counts.total
        if !isSame { throw StaleExport() }
    }
}

extension ExportPlan {
    /// Throws when the results of a batch do not have what the format is made of.
    func checkOutputs(_ outputs: [String], of batch: String) throws {
        guard let kind = format.tree?.output, kind != .text, !outputs.isEmpty, !outputs.contains(kind.rawValue) else {
            return
        }
        let names = Set(outputs).union(["text"]).sorted().joined(separator: ", ")
        throw CommandFailure(
            "the batch \(batch) has no \(kind.rawValue): its results have \(names)",
            hint: "submit with --outputs text,\(kind.rawValue) to produce it", exitCode: 3)
    }
}

/// What an export says while it runs and at its end.
final class ExportProgress {
    private let isInteractive = Terminal.isInteractive(STDERR_FILENO)
    private var shown = ContinuousClock.now

    static func pendingFailure(done: UInt64, failed: UInt64, cancelled: UInt64, pending: UInt64) -> CommandFailure {
        CommandFailure(
            "\(summary(done: done, failed: failed, cancelled: cancelled, pending: pending)): nothing was written",
            hint: "wait for the rest (node wait), or use --partial", exitCode: 2)
    }

    func show(_ rows: UInt64, of total: UInt64) {
        guard isInteractive, ContinuousClock.now - shown > .milliseconds(200) else { return }
        shown = ContinuousClock.now
        Output.draw("\(ProgressText.bar(finished: rows, total: total, width: 30))  \(HumanText.count(rows)) jobs")
    }

    /// Says how many of how many, and what of them is damaged or poor; returns how many jobs and pages lack their text.
    ///
    /// - Parameter batch: the one in the cluster; nil for results of a sink alone.
    func finish(_ tally: ExportTally, batch: String?) -> UInt64 {
        if isInteractive { Output.draw("") }
        let done = tally.done + tally.reused
        Output.message(
            Self.summary(
                done: UInt64(done), failed: UInt64(tally.failed), cancelled: UInt64(tally.cancelled),
                pending: UInt64(tally.pending)))
        if let counts = tally.damageCounts {
            Output.message(counts + (batch.map { ": \(DamagedJobs.command(batch: $0))" } ?? ""))
        }
        if let note = PoorPages.note(UInt64(tally.poorPageCount), batch: batch, isListed: batch != nil) {
            Output.message(note)
        }
        return UInt64(tally.total - done - tally.withdrawnCount + tally.unreadPageCount)
    }

    /// "71 of 78 done, 7 failed".
    private static func summary(done: UInt64, failed: UInt64, cancelled: UInt64, pending: UInt64) -> String {
        var text = "\(HumanText.count(done)) of \(HumanText.count(done + failed + cancelled + pending)) done"
        for (name, count) in [("failed", failed), ("cancelled", cancelled), ("pending", pending)] where count > 0 {
            text += ", \(HumanText.count(count)) \(name)"
        }
        return text
    }
}
