// One node's comparison of the jobs that it holds of a batch with the batch's `Inventory`, the jobs that must exist.

/// What a node reports about one batch, so that the asking node can decide `Completeness`.
package struct BatchAccount: Hashable, Sendable {
    /// `Inventory.digest` and `Inventory.submissionsDigest` of the node's copy.
    package var digest: UInt64 = 0
    package var submissionsDigest: UInt64 = 0
    /// `CellMarks.weight` of all cells, and of those that the node was asked to answer for.
    package var weight: Int = 0
    package var askedWeight: Int = 0
    /// Jobs that the node lacks in the shards that it was asked to answer for.
    package var missing: [InventoryCell: Int] = [:]
    /// The update that accepts the loss of those jobs.
    package var waivers: Inventory = Inventory()
    /// The jobs that the node holds in the shards that it was asked to answer for.
    package var held: KeyTally = KeyTally()

    package init() {}

    /// - Parameter short: gains every shard, asked for or not, in which the node lacks jobs.
    package init(inventory: Inventory, holdings: Holdings, asked: ShardSet, short: inout ShardSet) {
        digest = inventory.digest
        submissionsDigest = inventory.submissionsDigest
        for (cell, jobs) in holdings.cells where asked.contains(cell.shard) { self.held += jobs.tally(.any) }
        for (cell, marks) in inventory.cells {
            let held = holdings[cell]
            let lacking = marks.missing(in: held)
            weight += marks.weight
            if lacking > 0 { short.insert(cell.shard) }
            guard asked.contains(cell.shard) else { continue }
            askedWeight += marks.weight
            guard lacking > 0, let waiver = marks.waiver(held) else { continue }
            missing[cell] = lacking
            waivers[cell] = waiver
        }
    }
}
