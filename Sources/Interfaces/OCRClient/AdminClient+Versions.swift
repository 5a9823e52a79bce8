// Tells the current parts of a file from those of its earlier versions, in the answers that include both.

import ClusterModel
import Reports
import Results

/// What one batch has of a target.
package struct ShownFile: Sendable {
    /// In page order, including the jobs of the file's earlier versions.
    package var jobs: [(detail: JobDetail, record: ExportRecord)] = []
    /// The current parts.
    package var records: [ExportRecord] = []
    /// Whether one job was asked for, and not its file.
    package let isOneJob: Bool
    /// A second pass has only those parts of a file that it was to improve.
    fileprivate let isSecondPass: Bool

    package var batch: String { jobs[0].record.batch }

    /// The verdict on what was asked for.
    package var verdict: FileVerdict {
        let file = FileResult(records.lazy.map(\.part))
        return isOneJob || isSecondPass ? file.verdictOnParts : file.verdict
    }
}

extension AdminClient {
    /// What each batch has of a target, with the results that the cluster has. Throws if none has it.
    package func show(_ target: JobTarget, in batch: String?) async throws -> [ShownFile] {
        var files: [ShownFile] = []
        var staleFilter = StalePageFilter()
        for detail in try await jobs(of: target, in: batch, withResults: true) {
            let record: ExportRecord = try detail.record.get()
            if files.last?.batch != record.batch || record.page == nil {
                let named = record.page == nil ? nil : try await batches().batch(named: record.batch)
                files.append(ShownFile(isOneJob: record.job == target.id, isSecondPass: named?.improves != nil))
                let needsFirstPart: Bool = record.page != nil && record.result != nil && named?.improves == nil
                staleFilter =
                    needsFirstPart
                    ? try await filter(within: record.source, in: batch ?? record.batch) : StalePageFilter()
            }
            files[files.count - 1].jobs.append((detail, record))
            let current: ExportRecord = staleFilter.pass(record)
            if !current.part.isBeyondEnd { files[files.count - 1].records.append(current) }
        }
        return files
    }

    /// The filter for records that start within a file, and so lack the first part, which tells its version.
    func filter(within source: SourceReference, in batch: String) async throws -> StalePageFilter {
        var filter = StalePageFilter()
        do {
            let parts = try await jobs(of: JobTarget(source: source.bytes), in: batch, withResults: false)
            guard let first = parts.first(where: { $0.line.firstPage == nil }) else { return filter }
            _ = filter.pass(try await jobs(of: JobTarget(id: first.line.job), withResults: true)[0].record.get())
        } catch  where OperationError(from: error).kind == .notFound {}
        return filter
    }

    /// Whether a job is known to belong to an earlier version of its file.
    package func isSuperseded(_ line: JobLine, in batch: String) async throws -> Bool {
        guard line.firstPage != nil else { return false }
        var file: FileResult = try await filter(within: line.source, in: batch).file
        return !file.add(line.part)
    }
}
