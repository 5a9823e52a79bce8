// What comes out: `node export`, streamed with flat memory. Each node gives the jobs of the shards that fall to it; the
// one that was asked merges their streams.

import ClusterModel
import Coordination
import FoundationEssentials
import GRPCCore
import NodeCore
import NodeEngine
import NodeSupport
import Results
import SwiftProtobuf
import SystemSupport
import Transport
import Wire

extension ClusterQuestions {
    /// The results of a batch in their order: a header, the rows, a summary.
    package func export(
        _ request: Ocr_V1_ExportRequest, sinks: BatchSinks, to response: GRPCCore.RPCWriter<Ocr_V1_ExportMessage>
    ) async throws {
        let batch = try await own.batch(named: request.batch)
        for name in request.outcomes { _ = try NodeAnswers.outcome(named: name) }
        if request.hasAfter { _ = try NodeAnswers.position(request.after) }
        var survey = try await survey()
        let watches: [Watch] = request.records || request.hasFile ? [] : watches(of: [batch])
        // Whatever is exported as complete includes the files that the watches have not seen yet.
        while !watches.isEmpty, survey.completeness(of: batch.id) == .complete,
            survey.counts[batch.id]?.pending ?? 0 == 0
        {
            let isScanned: Bool = try await scan(self.watches(of: [batch]))
            survey = try await self.survey()
            if isScanned { break }
        }
        if request.records {
            // A backup has the running watches, which scan again after a restore.
            survey.evidence[batch.id]?.watches.activeCount = 0
        }
        if !request.partial {
            try survey.requireComplete(batch.id, "nothing was exported; use --partial to export what is available")
        }
        var header = Ocr_V1_ExportMessage()
        header.header.counts = Self.status(of: batch, survey)
        header.header.unknownShards = UInt64(survey.choice.unknown.count)
        header.header.generation = batch.id.generation
        if let epochs = survey.epochs[batch.id, default: ReportedSum()].value { header.header.epochs = epochs }
        header.header.createdSeconds = batch.createdSeconds
        header.header.outputs = batch.profile.outputs.map(\.rawValue)
        if let sink = batch.sink, !request.hasFile, !request.readsSink { header.header.sink = sink }
        header.header.unsunk = UInt64(survey.undelivered[batch.id] ?? 0)
        // The client refuses an export that is known to be partial, or marks it as such.
        let isPartial: Bool = header.header.counts.pending + header.header.counts.running + header.header.unsunk > 0
        if header.header.hasSink, !request.records, !isPartial {
            let finding: Finding = await sinks.check(.export, of: batch.id, after: survey)
            if finding.state == .proved, let inventory = sinks.keeper.memory(of: batch.id).exported {
                header.header.sinkInventory = Data(inventory.json)
            } else if request.partial {
                header.header.sinkLoss = finding.detail
            } else {
                throw OperationError.incomplete(
                    "\(finding.detail): nothing was written",
                    hint: "use --partial to export what is there, or --from to read the sink without its cluster")
            }
        }
        if request.records {
            header.header.backup = BackupCodec.message(of: batch, watches: own.loop.snapshot?.watches ?? [])
        }
        try await response.write(header)
        var summary = Ocr_V1_ExportMessage()
        summary.summary.rows = 0
        // The client reads the sink.
        if header.header.hasSink, !request.records { return try await response.write(summary) }

        let needsTexts: Bool = batch.sink != nil && !request.records
        let pacer = LocalServer.makePacer()
        var held: [Ocr_V1_ExportRow] = []
        func send(_ row: Ocr_V1_ExportRow) async throws {
            try await response.write(Ocr_V1_ExportMessage.with { $0.row = row })
            try await pacer.pass(weight: row.weight)
            summary.summary.rows += 1
        }
        func sendHeld() async throws {
            let done: [Int] = held.indices.filter { held[$0].hasResult }
            let whole: [JobResult] = try await sinks.wholeResults(
                of: done.map { Ocr_V1_JobDetail(held[$0]) }, in: batch)
            for (index, result) in zip(done, whole) {
                held[index].result = Data(try ResultCodec.encode(result).body)
            }
            for row in exchange(&held, with: []) { try await send(row) }
        }
        try await rows(request, of: batch, survey) { row in
            guard needsTexts else { return try await send(row) }
            held.append(row)
            if held.count == Self.sinkReadCount { try await sendHeld() }
        }
        try await sendHeld()
        try await response.write(summary)
    }

    /// Jobs whose results are read from a sink together.
    private static let sinkReadCount: Int = 32

    /// The rows that a request selects, with the results that the cluster has.
    private func rows(
        _ request: Ocr_V1_ExportRequest, of batch: Batch, _ survey: ClusterSurvey,
        _ take: (Ocr_V1_ExportRow) async throws -> Void
    ) async throws {
        if request.hasFile {
            let source = SourceReference(bytes: Array(request.file))
            let jobs: [Ocr_V1_JobDetail] = try await file(source, in: batch, whilePending: true)?.jobs ?? []
            // One at a time, because a result may fill a message.
            for key in jobs.compactMap({ Bits128(hex: $0.line.job).map(JobKey.init) }) {
                for part in try await answered([key], withResult: true) { try await take(Ocr_V1_ExportRow(part)) }
            }
            return
        }
        var part = Ocr_V1_PeerExportRequest(batch.id)
        part.outcomes = request.outcomes
        if request.hasAfter { part.after = request.after }
        part.natural = request.natural
        part.records = request.records
        try await merged(part, chosenNodes(survey), take)
    }

    /// Rows of another node, with their results, that are in memory at once.
    private static let exportAheadCount = 16

    /// Writes the rows of all nodes in their common order.
    /// - Parameter request: of each node, without its shards.
    func merged(
        _ request: Ocr_V1_PeerExportRequest, _ nodes: [(node: RemoteNode?, shards: ShardSet)],
        _ write: (Ocr_V1_ExportRow) async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            var streams: [ExportStream] = []
            // However it ends, nobody may wait for somebody to take its rows.
            defer { for stream in streams { stream.rows.close() } }
            for (node, shards) in nodes {
                var part = request
                part.shards = shards.words
                let stream = ExportStream(
                    name: node?.name ?? facts.name, rows: BoundedChannel(limit: Self.exportAheadCount))
                streams.append(stream)
                group.addTask { [part] in
                    do {
                        let summary = Tally()
                        let receive: @Sendable (Ocr_V1_ExportMessage) async throws -> Void = { message in
                            for row in message.rows { try await stream.rows.send(row) }
                            if case .summary = message.kind { summary.add(1) }
                        }
                        if let node {
                            try await node.follow(PeerMethod.ExportShards.self, part, receive: receive)
                        } else {
                            try await own.exportHere(part, receive)
                        }
                        guard summary.value == 1 else {
                            throw OperationError(
                                "node \(stream.name) aborted its export", hint: "rerun the command",
                                code: "export-broken")
                        }
                        stream.rows.finish(.success(()))
                    } catch {
                        stream.rows.finish(.failure(error))
                    }
                }
            }
            var merge = ExportMerge(request.natural ? .natural : .bytes)
            for stream in streams { try await merge.advance(stream) }
            while let (row, stream) = try merge.takeFirst() {
                try await write(row)
                try await merge.advance(stream)
            }
        }
    }
}

extension Ocr_V1_JobDetail {
    /// What finds the result of a row in a sink.
    fileprivate init(_ row: Ocr_V1_ExportRow) {
        self.init()
        line.source = row.source
        result = row.result
        if row.hasFirstPage { (line.firstPage, line.lastPage) = (row.firstPage, row.lastPage) }
    }
}
