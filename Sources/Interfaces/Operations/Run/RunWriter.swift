// The results of `node run` on their way to where they belong, in passes over the batch while it is worked at.

import ClusterModel
import GRPCCore
import Reports
import Results
import Wire

/// Writes what has ended, and sums up the last pass.
///
/// `@unchecked Sendable`: gRPC's response handler captures it, but `readRecords` awaits each call before the next.
final class RunWriter: RecordConsumer, @unchecked Sendable {
    private enum Target {
        case folder(DocumentFolder)
        case stream(DocumentStream)
    }

    private let target: Target
    private let context: OperationContext
    private var summary = RunSummary()
    /// Why the sink's records are not known to be the whole batch.
    private var sinkProblem: String?
    private var leftOut: Set<String> = []
    /// Time between two passes is so many times what one takes: reading results again must not slow down the work.
    private static let restFactor = 20
    private static let shortestRest = Duration.seconds(2)

    /// - Parameters:
    ///   - folder: nil is `stream`, which gets everything in one pass at the end.
    ///   - base: as of `DocumentFolder`.
    init(folder: [UInt8]?, stream: any ByteOutput, kinds: [TreeKind], base: [UInt8], context: OperationContext) throws {
        self.context = context
        if let folder {
            target = .folder(try DocumentFolder(folder, kinds: kinds, base: base))
        } else {
            target = .stream(try DocumentStream(kinds.first ?? .text, to: stream))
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
        sinkProblem = nil
        if case .folder(let folder) = target { folder.beginPass() }
        var request = Ocr_V1_ExportRequest()
        request.batch = batch
        request.partial = !isLast
        try await context.readRecords(request, from: admin, into: self)
        switch target {
        case .folder(let folder): try folder.endPass()
        case .stream(let stream): try stream.finish()
        }
        if isLast, let sinkProblem {
            throw OperationError(
                sinkProblem, hint: "restore the sink, or remove the batch (node batch rm) and rerun the command",
                kind: .incomplete)
        }
        return summary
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

    func begin(_ header: Ocr_V1_ExportHeader) {
        // A sink has no lines of pending jobs.
        if header.hasSink { summary.addPending(header.counts.pending + header.counts.running) }
    }

    func check(_ label: SinkLabel) {}

    func begin(_ results: SinkResults) { sinkProblem = results.problem?.text }

    func take(_ record: ExportRecord) throws {
        let hasFailed = record.outcome == "failed" || (record.result?.unreadPageCount ?? 0) > 0
        if !record.isWithdrawn, !hasFailed || !leftOut.contains(record.job) { summary.add(record) }
        switch target {
        case .folder(let folder): try folder.write(record)
        case .stream(let stream): try stream.write(record)
        }
    }

}
