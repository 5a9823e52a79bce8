// The rows of an export on their way from the nodes or a sink to their output.

import ClusterModel
import OCRClient
import Reports
import ResultDatabases
import Results

/// What is there of an interrupted export is not of the batch as it is now.
private struct StaleExport: Error {}

extension OperationContext {
    /// Writes the export, from where an earlier one was interrupted.
    ///
    /// - Parameters:
    ///   - output: where the bytes go of an export without a path.
    ///   - afterRow: is called after each row, to take bytes out of `output`.
    func transfer(_ request: ExportRequest, output: (any ByteOutput)? = nil, afterRow: (() async throws -> Void)? = nil)
        async throws -> ExportTally
    {
        func attempt(resuming state: ExportState?) async throws -> ExportTally {
            try await ExportReceiver(request, self, resuming: state, output: output, afterRow: afterRow).receive()
        }
        var state: ExportState? = request.sink == nil ? ExportState.load(request.plan) : nil
        if let found = state, found.identity != ExportIdentity(request.plan, found.identity.facts) {
            report(.note("a different export to the same path was interrupted; starting over"))
            state = nil
        }
        do {
            return try await attempt(resuming: state)
        } catch is StaleExport {
            report(.note("the batch has changed since the export was interrupted; starting over"))
            return try await attempt(resuming: nil)
        }
    }
}

/// One attempt at an export.
///
/// `@unchecked Sendable`: gRPC's response handler captures it, but `readRecords` awaits each call before the next.
private final class ExportReceiver: RecordConsumer, @unchecked Sendable {
    private let request: ExportRequest
    private let context: OperationContext
    private var plan: ExportPlan
    private let resuming: ExportState?
    private let output: (any ByteOutput)?
    private let afterRow: (() async throws -> Void)?
    private var run: ExportRun?
    /// Why the node cannot prove that the sink has every result; empty if it can.
    private var sinkLoss: String = ""
    private let stage: DocumentStage
    /// Nil where the records come from a sink.
    private var counts: BatchStatus?
    private var total: UInt64 = 0
    private var reported: ContinuousClock.Instant = .now

    private var acceptsPartial: Bool { request.acceptsPartial }

    init(
        _ request: ExportRequest, _ context: OperationContext, resuming: ExportState?, output: (any ByteOutput)?,
        afterRow: (() async throws -> Void)?
    ) {
        self.request = request
        self.context = context
        plan = request.plan
        self.resuming = resuming
        self.output = output
        self.afterRow = afterRow
        stage = DocumentStage(request.documents, makesPDFs: plan.format == .pdf, context: context)
        stage.missingPDF = request.requiresPDFs ? .incomplete : nil
    }

    func receive() async throws -> ExportTally {
        do {
            if let sink = request.sink {
                try await pass(nil) { [self] consumer in
                    try await context.readRecords(
                        fromSink: sink, batch: request.batch, expected: nil, isNatural: plan.isNatural, into: consumer)
                }
            } else {
                try await context.withNode { [question = question()] admin in
                    try await pass(admin) { try await context.readRecords(question, from: admin, into: $0) }
                }
            }
            guard let run else { throw OperationError("the export did not begin") }
            try stage.requireListed(acceptsPartial: acceptsPartial)
            if let counts { try check(run.tally, against: counts) }
            guard run.tally.verdict != .unfinished || acceptsPartial else {
                throw OperationError(
                    "the sink has only an earlier version of some pages: nothing was written",
                    hint: "submit again, or use --partial", kind: .incomplete)
            }
            if plan.format == .tables, plan.requiresTables, run.tally.tableCount == 0 { throw NoTables.error }
            try run.finish()
            try await afterRow?()
            return run.tally
        } catch  where error is StaleExport || counts == nil {
            throw abandoning(error)
        } catch {
            // What a file system refuses is refused again; what is lost on the way comes when it is asked for again.
            let isKept: Bool = run?.suspend() ?? (resuming != nil)
            let failure = OperationError(from: error)
            guard isKept, failure.kind != .incomplete else { throw error }
            throw OperationError(failure.message, hint: "rerun the command to resume the export", kind: failure.kind)
        }
    }

    /// Passes the records that `read` gives through the stage.
    private func pass(_ admin: AdminClient?, _ read: (any RecordConsumer) async throws -> Void) async throws {
        try await stage.begin(admin)
        if plan.format == .iiif { try await stage.findSiteRoot(read) }
        try await read(self)
        try await stage.finish(write)
    }

    /// Removes what was written, because a rerun could not resume it.
    private func abandoning(_ error: any Error) -> any Error {
        run?.abandon()
        run = nil
        return error
    }

    private func question() -> RecordQuery {
        var question = RecordQuery(batch: request.batch ?? "", acceptsPartial: acceptsPartial)
        (question.isNatural, question.after) = (plan.isNatural, resuming)
        if let state = resuming {
            context.report(.note("the export resumes after \(HumanText.count(state.tally.total, "job"))"))
        }
        return question
    }

    func begin(_ header: ExportHeader) throws {
        let (batch, counts) = (request.batch ?? "", header.counts)
        if header.unknownShards > 0 {
            context.report(
                .note(
                    "\(HumanText.count(header.unknownShards, "shard is", "shards are")) unavailable; "
                        + "their jobs are missing"
                ))
        } else if let problem = counts.completeness.problem {
            context.report(.note("\(problem); the export may lack jobs"))
        }
        let pending: UInt64 = counts.remaining
        guard pending == 0 || acceptsPartial else { throw counts.jobs.pendingFailure }
        if NoTables.isExpected(at: counts.quality) { plan.requiresTables = true }
        plan.lacksShards = header.unknownShards > 0 || counts.completeness.isIncomplete
        if let sink = header.sink {
            guard header.undelivered == 0 || acceptsPartial else {
                throw OperationError(
                    "\(HumanText.count(header.undelivered, "result is", "results are")) not in \(sink) "
                        + "yet: nothing was written",
                    hint: "wait for them (node wait), or use --partial", kind: .incomplete)
            }
            if header.undelivered + pending > 0 { plan.lacksShards = true }
            sinkLoss = header.sinkLoss
            return context.report(.note("reading the results from \(sink)"))
        }
        var facts = ExportFacts(batch: batch, generation: header.generation, createdSeconds: header.createdSeconds)
        facts.epochSum = header.epochSum == 0 ? nil : header.epochSum
        if let resuming, resuming.identity.facts != facts || header.epochSum == nil { throw StaleExport() }
        (self.counts, total) = (counts, counts.total)
        run = try ExportRun(plan, facts, output: output, resuming: resuming)
    }

    func check(_ label: SinkLabel) {
        if request.sink != nil, NoTables.isExpected(at: label.options?["quality"]) { plan.requiresTables = true }
    }

    func begin(_ results: SinkResults) throws {
        if let (problem, hint) = results.problem { try accept(problem, hint: hint) }
        if !sinkLoss.isEmpty {
            try accept(
                sinkLoss, hint: "use --partial to export what is there")
        }
        if !results.isChecked {
            context.report(.note("an earlier release wrote this sink; it does not record whether jobs are missing"))
        }
        // The lines would have to be sorted again.
        plan.isResumable = false
        total = UInt64(results.count)
        let facts = ExportFacts(batch: results.label.batch, generation: 0, createdSeconds: results.label.created)
        run = try ExportRun(plan, facts, output: output)
    }

    /// Throws for a sink that lacks results, unless the export may be partial.
    private func accept(_ problem: String, hint: String) throws {
        guard acceptsPartial else {
            throw OperationError("\(problem): nothing was written", hint: hint, kind: .incomplete)
        }
        context.report(.note(problem))
        plan.lacksShards = true
    }

    func take(_ record: ExportRecord) async throws {
        do {
            try plan.format.tree?.require(in: record)
        } catch {
            throw abandoning(error)
        }
        try await stage.take(record, write)
    }

    private func write(_ record: ExportRecord) async throws {
        try run?.write(record)
        try await afterRow?()
        guard .now - reported > OperationContext.progressInterval, let run else { return }
        reported = .now
        context.report(.exporting(rows: UInt64(run.tally.total), total: total))
    }

    /// Whether what was written is what the batch is.
    private func check(_ tally: ExportTally, against counts: BatchStatus) throws {
        guard tally.pending == 0 || acceptsPartial else { throw abandoning(tally.jobs.pendingFailure) }
        // A shard may be handed over, and dropped by the node that was asked, between the count and the rows.
        guard resuming != nil || UInt64(tally.total) >= counts.total else {
            throw abandoning(
                OperationError(
                    "only \(tally.total) of \(counts.total) jobs arrived, because shards moved: nothing was written",
                    hint: "run the export again", kind: .incomplete))
        }
        guard resuming != nil else { return }
        // Rows from before and rows of now must be of the same state of the batch.
        let isSame =
            UInt64(tally.done + tally.reused) == counts.done && UInt64(tally.failed) == counts.failed
            && UInt64(tally.cancelled) == counts.cancelled && UInt64(tally.total) == counts.total
        if !isSame { throw StaleExport() }
    }
}

extension TreeKind {
    /// Throws for a result of a release up to 0.4 that was not asked for this format.
    func require(in record: ExportRecord) throws {
        guard let result = record.result, result.isWhole, !isAvailable(in: result) else { return }
        let names: String = (result.outputs.map(\.kind.rawValue) + ["text"]).sorted().joined(separator: ", ")
        throw OperationError(
            "the batch \(record.batch) has no \(self == .page ? "PAGE XML" : rawValue): its results have \(names)",
            hint: "results of releases up to 0.4 have only the outputs that were asked for; submit to a new batch",
            kind: .refused)
    }
}

/// The counts of an export in words.
extension JobCounts {
    fileprivate var pendingFailure: OperationError {
        OperationError(
            "\(exportSummary): nothing was written", hint: "wait for the rest (node wait), or use --partial",
            kind: .incomplete)
    }

    /// "71 of 78 done, 7 failed".
    package var exportSummary: String {
        var text = "\(HumanText.count(done)) of \(HumanText.count(ended + remaining)) done"
        for (name, count) in [("failed", failed), ("cancelled", cancelled), ("pending", remaining)] where count > 0 {
            text += ", \(HumanText.count(count)) \(name)"
        }
        return text
    }
}
