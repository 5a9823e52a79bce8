// Looking up a job or a file.

import ClusterModel
import OCRClient
import Results

extension OperationContext {
    /// What each batch has of a target. Throws if none has it.
    ///
    /// - Parameter withTexts: whether texts and outputs that have left the cluster are read from the batch's sink.
    package func show(_ target: JobTarget, in batch: String?, withTexts: Bool) async throws -> [ShownFile] {
        try await withNode { admin in
            var files: [ShownFile] = try await admin.show(target, in: batch)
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
        try await readFile(file.jobs[0].record.source, in: batch, from: admin) { rows.append($0) }
        let byJob = Dictionary(rows.map { ($0.job, $0) }) { first, _ in first }
        for index in file.jobs.indices {
            file.jobs[index].record = byJob[file.jobs[index].record.job] ?? file.jobs[index].record
        }
        file.records = file.isOneJob ? file.jobs.map(\.record) : rows
    }
}
