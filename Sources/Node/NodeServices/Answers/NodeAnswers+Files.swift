// This node's part of a list of files (ClusterQuestions+Files).

import ClusterModel
import Ledger
import SwiftProtobuf
import SystemSupport
import Wire

extension NodeAnswers {
    /// One job for each of the first files in the named shards; or, if the request names files, all their jobs there.
    func listFilesHere(
        _ request: Ocr_V1_PeerListRequest, _ write: @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let outcome = request.hasOutcome ? try Self.outcome(named: request.outcome) : nil
        let batch = request.hasBatch ? try await batchID(of: request) : nil
        let filter = FileFilter(request.files)
        if filter.order == .natural {
            try await write(Ocr_V1_JobLine.with { $0.sortsNaturally = true })
        }
        var first = FirstFiles(limit: filter.limit, order: filter.order)
        var next: Int64? = 0
        while let sequence = next {
            try Task.checkCancellation()
            let bound = first.bound
            let step = try await reads.run {
                try reader.scanSources(batch: batch, outcome: outcome, shards: shards, afterSequence: sequence) {
                    filter.admits($0, batch: $1.name, before: bound)
                }
            }
            next = step.next
            for record in step.records {
                if filter.positions.isEmpty {
                    first.add(Self.line(record))
                } else {
                    try await write(try await lineWithPages(record))
                }
            }
        }
        for file in first.files { try await write(file.line) }
    }

    /// The result of a job knows how many pages its file has, and which bytes.
    private func lineWithPages(_ record: Record) async throws -> Ocr_V1_JobLine {
        var line = Self.line(record)
        guard record.outcome == .done else { return line }
        if let result = try await read({ try $0.record(record.key)?.summary }) { line.describeFile(from: result) }
        return line
    }
}
