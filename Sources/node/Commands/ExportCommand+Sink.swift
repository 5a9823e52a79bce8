// An export of what a sink has: no node is asked.

internal import Results
internal import Submission

/// A sink as a command line names it.
enum SinkOption {
    /// An absolute path, or the URL as it is.
    static func absolute(_ text: String) throws -> String {
        String(decoding: try SourceFeed.absolute(Array(text.utf8)), as: UTF8.self)
    }
}

extension ExportCommand {
    /// Writes every job that the segments of a batch have, by its newest line. Returns how many are not done.
    ///
    /// - Parameters:
    ///   - expected: the number of jobs in the cluster; nil where only the sink can tell.
    ///   - output, afterRow: as of `transfer`.
    func transfer(
        from text: String, _ asked: ExportPlan, expected: Int?, output: (any ByteOutput)?,
        afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        let results = try await SinkResults(
            at: text, batch: batch, config: client.config, expected: expected, isNatural: asked.isNatural
        ) { try asked.checkOutputs($0.outputs, of: $0.batch) }
        var plan = asked
        if let (problem, hint) = results.problem {
            guard partial else { throw CommandFailure("\(problem): nothing was written", hint: hint, exitCode: 2) }
            Output.message("note: \(problem)")
            plan.lacksShards = true
        }
        if !results.isChecked {
            Output.message("note: an earlier release wrote this sink; it does not record whether jobs are missing")
        }
        // The lines would have to be sorted again.
        plan.isResumable = false
        return try await write(results.merge, results.count, plan, results.label, output, afterRow)
    }

    private func write(
        _ merge: SegmentMerge, _ count: Int, _ plan: ExportPlan, _ label: SinkLabel, _ output: (any ByteOutput)?,
        _ afterRow: (() async throws -> Void)?
    ) async throws -> UInt64 {
        let facts = ExportFacts(batch: label.batch, generation: 0, createdSeconds: label.created)
        let run = try ExportRun(plan, facts, output: output)
        let progress = ExportProgress()
        do {
            while let record = try merge.next() {
                try run.write(record)
                try await afterRow?()
                progress.show(UInt64(run.tally.total), of: UInt64(count))
            }
            try run.finish()
            try await afterRow?()
        } catch {
            run.abandon()
            throw error
        }
        return progress.finish(run.tally, batch: from == nil ? batch : nil)
    }
}
