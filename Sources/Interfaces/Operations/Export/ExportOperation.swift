// Exporting a batch to a file, a folder, a stream or an object store.

import ClusterModel
import Reports
import Results

/// What to export, and how.
package struct ExportRequest: Sendable {
    /// Nil for the only batch in `sink`.
    package let batch: String?
    package var plan: ExportPlan
    /// Whether jobs may be missing or pending.
    let acceptsPartial: Bool
    /// Whether a PDF that cannot be made ends the export, for a caller that sees neither the tally nor an exit status.
    package var requiresPDFs: Bool = false
    /// A sink to read without asking a node.
    package var sink: String?
    /// The `s3://bucket/key` that takes the export, for a plan without a path.
    package var object: SourceReference?
    package var documents = DocumentOptions() {
        didSet {
            plan.stripsExtension = documents.stripsExtension
            plan.omitsRunningHeads = documents.omitsRunningHeads
            // Joined documents do not come in the order of their sources.
            if documents.join != nil { plan.isResumable = false }
        }
    }

    package init(batch: String?, plan: ExportPlan, acceptsPartial: Bool) {
        self.batch = batch
        self.plan = plan
        // The URLs of earlier manifests may be others.
        self.plan.isResumable = !acceptsPartial && plan.format != .iiif && !plan.isOneTable
        self.acceptsPartial = acceptsPartial
    }
}

extension ExportTally {
    /// "71 of 78 done, 7 failed".
    package var summary: String { jobs.exportSummary }

    var jobs: JobCounts {
        var jobs = JobCounts()
        (jobs.done, jobs.failed) = (UInt64(done + reused), UInt64(failed))
        (jobs.cancelled, jobs.pending) = (UInt64(cancelled), UInt64(pending))
        return jobs
    }
}

extension OperationContext {
    /// Writes an export, and resumes one that was interrupted.
    ///
    /// - Parameter stream: takes an export that has neither a path nor an object.
    package func export(_ request: ExportRequest, stream: any ByteOutput) async throws -> ExportTally {
        if let object = request.object { return try await upload(request, to: object) }
        return try await transfer(request, output: request.plan.path == nil ? stream : nil)
    }
}
