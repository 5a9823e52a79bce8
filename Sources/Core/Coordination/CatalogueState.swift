// The coordinator's in-memory view of the catalogue: the batches, cluster settings and watches that every node holds.
// It saves ledger reads. Coordinator+Catalogue keeps it up to date.

import ClusterModel

/// What the core remembers of the catalogue besides the ledger.
struct CatalogueState: Sendable {
    static let emptyDigest: UInt64 = 0xCBF2_9CE4_8422_2325

    /// Equal catalogues have equal digests.
    var digest = emptyDigest
    var settings: [ClusterSetting.Name: ClusterSetting] = [:]
    /// The history that this node belongs to, 0 before it has one, and the pause of each known one (Coordinator+Pauses).
    var lineage: UInt64 = 0
    var pauses: [UInt64: ClusterSetting] = [:]
    var watches: [WatchID: Watch] = [:] {
        didSet { orderedWatches = watches.values.sorted { $0.id < $1.id } }
    }
    /// By their ids; kept, because each step shows them.
    private(set) var orderedWatches: [Watch] = []
    /// Whether this process has learnt what another node has: batches may have been removed while it was not there.
    var isCompared = false
    /// Whether the next comparison was brought forward to spread a change.
    var isSpreading: Bool = false

    /// What the batches' jobs are done with, of those that have asked for it.
    private var jobProfiles: [BatchID: Profile] = [:]
    private static let jobProfileCount = 10_000

    /// Neither batches, removed ones included, nor settings nor watches.
    var isEmpty: Bool { digest == Self.emptyDigest }
    var isPaused: Bool { (pauses[lineage] ?? settings[.paused])?.value == "yes" }
    var pausesDigest: UInt64 {
        pauses.reduce(0) { $0 ^ InventoryHash.of($1.key ^ $1.value.writer.bits.low, $1.value.version) }
    }

    /// What a batch's jobs are done with.
    mutating func jobProfile(of id: BatchID, ledger: some Ledger) throws(LedgerError) -> Profile {
        if let known = jobProfiles[id] { return known }
        guard let batch = try ledger.batch(id) else { return .standard }
        if jobProfiles.count >= Self.jobProfileCount { jobProfiles = [:] }
        jobProfiles[id] = batch.jobProfile
        return batch.jobProfile
    }
}
