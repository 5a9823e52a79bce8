// Looking up a job or a file.

import ClusterModel
import FoundationEssentials
import GRPCCore
import OCRClient
import Reports
import Results
import Wire

/// What one batch has of a target.
package struct ShownFile: Sendable {
    /// In page order, including the jobs of the file's earlier versions.
    package fileprivate(set) var jobs: [(detail: Ocr_V1_JobDetail, record: ExportRecord)] = []
    /// The current parts.
    package fileprivate(set) var records: [ExportRecord] = []
    /// Whether one job was asked for, and not its file.
    fileprivate let isOneJob: Bool
    /// A second pass has only those parts of a file that it was to improve.
    fileprivate let isSecondPass: Bool

    package var batch: String { jobs[0].record.batch }

    /// The verdict on what was asked for.
    package var verdict: FileVerdict {
        let file = FileResult(records.lazy.map(\.part))
        return isOneJob || isSecondPass ? file.verdictOnParts : file.verdict
    }
}

extension OperationContext {
    /// What each batch has of a target. Throws if none has it.
    ///
    /// - Parameter withTexts: whether texts and outputs that have left the cluster are read from the batch's sink.
    package func show(_ target: JobTarget, in batch: String?, withTexts: Bool) async throws -> [ShownFile] {
        try await withNode { admin in
            var files: [ShownFile] = []
            var staleFilter = StalePageFilter()
            for detail in try await admin.jobs(of: target, in: batch, withResults: true) {
                let record = try ExportRecord(checking: Ocr_V1_ExportRow(detail))
                if files.last?.batch != record.batch || record.page == nil {
                    let named = record.page == nil ? nil : try await admin.batches(.init()).batch(named: record.batch)
                    files.append(
                        ShownFile(isOneJob: record.job == target.id, isSecondPass: named?.hasImproves ?? false))
                    staleFilter = StalePageFilter()
                }
                files[files.count - 1].jobs.append((detail, record))
                if record.job == target.id, record.result != nil, files.last?.isSecondPass == false,
                    try await admin.isSuperseded(record.part, of: detail.line.source, in: batch ?? record.batch)
                {
                    continue
                }
                let current: ExportRecord = record.job == target.id ? record : staleFilter.pass(record)
                if record.job == target.id || !current.part.isBeyondEnd {
                    files[files.count - 1].records.append(current)
                }
            }
            for index in files.indices where withTexts {
                try await complete(&files[index], in: batch ?? files[index].batch, admin)
            }
            return files
        }
    }

    /// Adds what an answer to `show` lacks: texts that are in the sink, and the last parts of a very long file.
    private func complete(_ file: inout ShownFile, in batch: String, _ admin: AdminClient) async throws {
        guard file.records.contains(where: { $0.result?.isWhole == false }) || file.jobs.count >= Limits.lookupCount
        else { return }
        var rows: [ExportRecord] = []
        try await readFile(file.jobs[0].record.source, in: batch, from: admin) { _ in
        } take: {
            rows.append($0)
        }
        let byJob = Dictionary(rows.map { ($0.job, $0) }) { first, _ in first }
        for index in file.jobs.indices {
            file.jobs[index].record = byJob[file.jobs[index].record.job] ?? file.jobs[index].record
        }
        file.records = file.isOneJob ? file.jobs.map(\.record) : rows
    }
}
