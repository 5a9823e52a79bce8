// Keeps `pause --cluster` from spreading to another cluster when two clusters merge.
//
// Nodes that share a history share a lineage: the first node that writes to its empty catalogue draws one, and nodes
// that have none adopt it. A pause or resume applies to the lineages that its node knows, so it never takes over a
// cluster that is joined later.

import ClusterModel

extension Coordinator {
    private static let lineageKey: String = "cluster.lineage"
    private static let pausePrefix: String = "cluster.pause."
    /// The lineage of every node whose catalogue was written by a release without lineages.
    private static let upgradedLineage: UInt64 = 1

    /// Call after the rest of the catalogue was read.
    mutating func readPauses(ledger: some Ledger) throws(LedgerError) {
        for (name, value) in try ledger.settings(withPrefix: Self.pausePrefix) {
            guard let lineage = UInt64(name.dropFirst(Self.pausePrefix.count)) else { continue }
            catalogue.pauses[lineage] = Self.decode(.paused, value)
        }
        let stored = try ledger.setting(Self.lineageKey).flatMap { UInt64($0) }
        catalogue.lineage = stored ?? (catalogue.isEmpty ? 0 : Self.upgradedLineage)
        if catalogue.lineage == Self.upgradedLineage, catalogue.pauses[Self.upgradedLineage] == nil {
            catalogue.pauses[Self.upgradedLineage] = catalogue.settings[.paused] ?? Self.neverPaused
        }
    }

    private static var neverPaused: ClusterSetting {
        ClusterSetting(name: .paused, value: "no", version: 0, writer: NodeID(Bits128(high: 0, low: 0)))
    }

    /// Records the lineage before the catalogue changes, so that the next start does not take this node for an upgraded one.
    func storeLineage(ledger: some Ledger) throws(LedgerError) {
        guard try ledger.setting(Self.lineageKey) != "\(catalogue.lineage)" else { return }
        try ledger.setSetting(Self.lineageKey, to: "\(catalogue.lineage)")
        guard let own = catalogue.pauses[catalogue.lineage] else { return }
        try ledger.setSetting("\(Self.pausePrefix)\(catalogue.lineage)", to: Self.encode(own))
    }

    /// Starts a history, unless this node belongs to one.
    mutating func beginLineage(ledger: some Ledger) throws(LedgerError) {
        guard catalogue.lineage == 0 else { return }
        catalogue.lineage = isBroken(by: .shareLineage) ? 2 : InventoryHash.of(node.bits.low, configuration.seed) | 2
        try merge(pauses: [catalogue.lineage: catalogue.settings[.paused] ?? Self.neverPaused], ledger: ledger)
        try storeLineage(ledger: ledger)
    }

    /// Applies a pause or resume to every history that is known here.
    mutating func applyToKnownLineages(_ setting: ClusterSetting, ledger: some Ledger) throws(LedgerError) {
        try merge(pauses: catalogue.pauses.mapValues { _ in setting }, ledger: ledger)
    }

    /// Takes the lineage and pauses of a peer's catalogue. Call before the rest of it is merged.
    mutating func mergePauses(of incoming: Catalogue, ledger: some Ledger) throws(LedgerError) {
        try merge(pauses: incoming.pauses, ledger: ledger)
        if catalogue.lineage == 0, incoming.lineage != 0 {
            catalogue.lineage = incoming.lineage
            try storeLineage(ledger: ledger)
        }
    }

    func withPauses(_ changes: Catalogue) -> Catalogue {
        var changes = changes
        changes.lineage = catalogue.lineage
        changes.pauses = catalogue.pauses
        return changes
    }

    private mutating func merge(pauses: [UInt64: ClusterSetting], ledger: some Ledger) throws(LedgerError) {
        for (lineage, pause) in pauses.inOrder {
            let known = catalogue.pauses[lineage]
            let merged = known.map { ClusterSetting.merge($0, pause) } ?? pause
            guard merged != known, known != nil || catalogue.pauses.count < Catalogue.lineageLimit else { continue }
            catalogue.pauses[lineage] = merged
            try ledger.setSetting("\(Self.pausePrefix)\(lineage)", to: Self.encode(merged))
        }
    }
}
