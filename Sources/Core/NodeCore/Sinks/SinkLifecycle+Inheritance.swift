// Proves that a sink still has what its inventory records, before that inventory is replaced. A new cluster, or one
// whose disks were rolled back, cannot find such a loss by comparing the sink with its own records.
//
// Totals cannot prove it either, because new work makes up for what is lost. The objects that the inventory lists are
// therefore counted apart from all later ones.

package import ClusterModel

extension SinkLifecycle {
    /// What the sink has lost since `closed` was written, and no job can bring back; nil if there is no such loss.
    ///
    /// - Parameter totals: of the whole sink, which agrees with the cluster.
    func inheritedLoss(
        since closed: SinkInventory, _ label: SinkLabel, _ listing: SinkListing, _ totals: SinkTotals,
        _ state: SinkBatchState, _ ask: SinkSteps
    ) throws -> (text: String, count: Int)? {
        func shortfall(files: Int, jobs: Int) -> Int { max(0, closed.files.map { $0 - files } ?? closed.jobs - jobs) }
        var lostCount: Int = shortfall(files: totals.counts.files, jobs: totals.counts.jobs)
        var lacksLines: Bool = closed.jobs <= totals.counts.jobs && totals.epochs < closed.epochs ?? 0
        // Earlier releases record neither their identity nor their objects.
        let isForeign: Bool = closed.identity.map { $0 != state.batch.identity } ?? (label.resumed == true)
        if isForeign || closed.listing != nil, closed.hasLostObjects(listing) || isForeign && closed.isTooLongToList {
            let remains: SinkRemains = try ask { .remains(of: closed, label, $0) }
            let isCompleted: Bool? = closed.checksum.flatMap { UInt64($0, radix: 16) }
                .map { remains.areCompleted(to: KeyTally(count: closed.jobs, checksum: $0)) }
            lostCount = isCompleted == true ? 0 : shortfall(files: remains.fileCount, jobs: remains.keys.count)
            // The cluster that wrote such lines has delivered them again by now.
            if isForeign, remains.epochs < closed.epochs ?? 0 { lacksLines = true }
        }
        if lostCount > 0 { return ("files that it had when it was last complete (\(lostCount))", lostCount) }
        return lacksLines ? ("results that had replaced earlier ones", 1) : nil
    }
}

extension SinkInventory {
    /// Whether it has too many segments to name them. Its objects are then those that the present cluster has not written.
    package var isTooLongToList: Bool { listing.map { $0.segments > 0 && $0.hashes.isEmpty } ?? false }
}
