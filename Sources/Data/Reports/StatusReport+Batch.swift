// `status --batch`. Every status carries all batches.

import ClusterModel

extension StatusReport {
    /// The same status with one batch in place of all work. Nodes and their throughput remain those of the cluster.
    ///
    /// - Parameter name: of the batch, or NAME#N. Throws if it names no batch, or several.
    package func restricted(toBatch name: String) throws(OperationError) -> StatusReport {
        let named = batches.filter { $0.name == name }
        guard named.count <= 1 else {
            throw OperationError.refused(
                "batch-ambiguous", "\(named.count) batches are named \(name)",
                hint: "name one of \(named.map(\.label).joined(separator: ", "))")
        }
        guard let batch = named.first ?? batches.first(where: { $0.label == name }) else {
            throw OperationError.notFound("there is no batch \(name)", hint: "see `node batches`")
        }
        var restricted = self
        restricted.batches = [batch]
        restricted.verdicts = verdicts.filter { $0.batch == batch.label }
        restricted.work = work(of: batch)
        return restricted
    }

    /// What is only known of the whole cluster, such as its cost, is left out.
    private func work(of batch: BatchStatus) -> WorkStatus {
        let all: WorkStatus = self.work
        var work = WorkStatus()
        (work.jobs, work.total) = (batch.jobs, batch.total)
        (work.damaged, work.files, work.pages) = (batch.damaged, batch.files, batch.pages)
        (work.lowConfidencePages, work.accuracy) = (batch.lowConfidencePages, batch.accuracy)
        (work.otherLanguagePages, work.hasAllConfidences) = (batch.otherLanguagePages, all.hasAllConfidences)
        work.unknownShards = all.unknownShards
        work.clusterPaused = all.clusterPaused
        work.completeness = batch.completeness
        work.complete = batch.completeness.value.map { $0 == .complete } ?? all.complete
        (work.jobsPerSecond, work.pagesPerSecond) = (all.jobsPerSecond, all.pagesPerSecond)
        // Batches share the workers, so the cluster's ETA is the only safe bound.
        work.etaSeconds = work.complete && batch.remaining == 0 ? 0 : all.etaSeconds
        return work
    }
}
