// The results of `node run` on their way to where they belong, in passes over the batch while it is worked at.

internal import ClusterModel
import GRPCCore
internal import Results
internal import Wire

/// Writes what has ended, and sums up the last pass.
actor RunWriter {
    private enum Target {
        case folder(DocumentFolder)
        case stream(DocumentStream)
    }

    private let target: Target
    private let config: String?
    private var summary = RunSummary()
    private var rows: UInt64 = 0
    private var leftOut: Set<String> = []
    /// Time between two passes is so many times what one takes: reading results again must not slow down the work.
    private static let restFactor = 20
    private static let shortestRest = Duration.seconds(2)

    /// - Parameters:
    ///   - folder: nil is standard output, which gets everything in one pass at the end.
    ///   - base: as of `DocumentFolder`.
    ///   - config: the value of `--config`, for reaching a sink.
    init(folder: [UInt8]?, kinds: [TreeKind], base: [UInt8], config: String?) throws {
        self.config = config
        if let folder {
            target = .folder(try DocumentFolder(folder, kinds: kinds, base: base))
        } else {
            target = .stream(try DocumentStream(kinds.first ?? .text))
        }
    }

    /// Documents that are new or changed; nil on standard output.
    var written: UInt64? {
        if case .folder(let folder) = target { folder.writtenCount } else { nil }
    }

    /// Files of others that were set aside.
    var setAside: [String] {
        if case .folder(let folder) = target { folder.setAside } else { [] }
    }

    /// Jobs that failed or lack pages, and are no failures of this run.
    func leaveOut(_ jobs: Set<String>) { leftOut = jobs }

    /// Reads the whole batch once and writes every document that is new. Returns what the batch is now.
    ///
    /// - Parameter isLast: whether every job must be there; before, what no node answers for comes with a later pass.
    func pass(_ admin: AdminClient, batch: String, isLast: Bool) async throws -> RunSummary {
        summary = RunSummary()
        rows = 0
        if case .folder(let folder) = target { folder.beginPass() }
        var request = Ocr_V1_ExportRequest()
        request.batch = batch
        request.partial = !isLast
        return try await admin.export(request) { response in
            var isComplete = false
            for try await message in response.messages {
                switch message.kind {
                case .row(let row): try await self.take(row)
                case .summary(let summary): isComplete = await summary.rows == self.rows
                case .header(let header) where header.hasSink:
                    return try await self.passOverSink(header, batch: batch, isLast: isLast)
                case .header, nil: break
                }
            }
            guard isComplete else {
                throw CommandFailure("the result stream was interrupted", hint: "rerun the command to resume")
            }
            return try await self.end()
        }
    }

    /// A pass while jobs run, if one is due. Returns when the next one is.
    func passNow(
        _ admin: AdminClient, batch: String, due: ContinuousClock.Instant
    ) async throws -> ContinuousClock.Instant {
        let start = ContinuousClock.now
        guard start >= due, case .folder = target else { return due }
        _ = try await pass(admin, batch: batch, isLast: false)
        let end = ContinuousClock.now
        return end + max(Self.shortestRest, (end - start) * Self.restFactor)
    }

    /// The nodes have no results of a batch with a sink.
    private func passOverSink(_ header: Ocr_V1_ExportHeader, batch: String, isLast: Bool) async throws -> RunSummary {
        let results = try await SinkResults(
            at: header.sink, batch: batch, config: config, expected: Int(clamping: header.counts.total))
        while let record = try results.merge.next() { try write(record) }
        summary.addPending(header.counts.pending + header.counts.running)
        let result: RunSummary = try end()
        if isLast, let problem = results.problem {
            throw CommandFailure(
                problem.text, hint: "restore the sink, or remove the batch (node batch rm) and rerun the command",
                exitCode: 2)
        }
        return result
    }

    private func take(_ row: Ocr_V1_ExportRow) throws {
        rows += 1
        let record: ExportRecord
        do {
            record = try ExportRecord(row)
        } catch {
            throw CommandFailure("the result of job \(row.job) is damaged: \(error)")
        }
        try write(record)
    }

    private func write(_ record: ExportRecord) throws {
        let hasFailed = record.outcome == "failed" || (record.result?.unreadPageCount ?? 0) > 0
        if !record.isWithdrawn, !hasFailed || !leftOut.contains(record.job) { summary.add(record) }
        switch target {
        case .folder(let folder): try folder.write(record)
        case .stream(let stream): try stream.write(record)
        }
    }

    private func end() throws -> RunSummary {
        switch target {
        case .folder(let folder): try folder.endPass()
        case .stream(let stream): try stream.finish()
        }
        return summary
    }
}
