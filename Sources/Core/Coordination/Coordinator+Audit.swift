// Writes inventory marks, which record the jobs that a batch must contain: at admission, and in an audit of the records
// that this node holds.
//
// The audit covers jobs that no mark does, such as those of earlier releases, and clears the shortfall of cells whose
// lost jobs were submitted again.

import ClusterModel

/// Chooses the cohort of each new job of one admission, and remembers the cells that the admission touches.
struct CohortChoice {
    private let inventory: Inventory
    private let holdings: Holdings
    private let floor: UInt32
    private var chosen: [InventoryCell: CohortRange] = [:]
    var touched: Set<InventoryCell> = []

    init(batch: BatchID, floor: UInt32, ledger: some Ledger) throws(LedgerError) {
        inventory = try ledger.inventory(of: batch)
        holdings = try ledger.holdings(of: batch)
        self.floor = floor
    }

    mutating func cohorts(in cell: InventoryCell, tenure: @autoclosure () -> UInt16) -> CohortRange {
        if let known = chosen[cell] { return known }
        let range = CohortRange(inventory[cell].cohort(for: tenure(), holdings: holdings[cell], floor: floor))
        chosen[cell] = range
        return range
    }
}

extension Coordinator {
    /// Batches that are audited in one step.
    private static let auditBatchCount: Int = 8
    /// Keys that are read in one step to prove cells restored.
    private static let auditKeyCount: Int = 50_000

    /// The cohorts of a job that this node admits now.
    func cohorts(in cell: InventoryCell, by choice: inout CohortChoice) -> CohortRange {
        guard !isBroken(by: .admitWithoutCohorts) else { return .any }
        return choice.cohorts(in: cell, tenure: inventories.tenure(of: cell.shard, process: processIdentity))
    }

    /// Distinguishes this boot of this node from all others. The seed cannot: it may be derived from the same values.
    var processIdentity: UInt64 { InventoryHash.of(InventoryHash.of(node.bits.high, node.bits.low), boot.rawValue) }

    /// The highest `CellMarks.floor` among the cells of some jobs.
    func floor(of entries: [Submission], in batch: BatchID, ledger: some Ledger) throws(LedgerError) -> UInt32 {
        let inventory = try ledger.inventory(of: batch)
        return entries.reduce(0) { floor, entry in
            max(floor, inventory[InventoryCell(key: entry.key, pages: entry.specification.pages, layout: layout)].floor)
        }
    }

    /// The marks that cover what is in some cells now. They are recorded only when the admission is answered: before that,
    /// nobody has been told that the jobs are accepted.
    mutating func marks(
        of cells: Set<InventoryCell>, in batch: BatchID, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Inventory {
        guard !isBroken(by: .admitWithoutMarks) else { return Inventory() }
        let inventory = try step.ledger.inventory(of: batch)
        let holdings = try step.ledger.holdings(of: batch)
        var marks = Inventory()
        var isShort = false
        for cell in cells {
            let held = holdings[cell]
            let known = inventory[cell]
            isShort = isShort || known.missing(in: held) > 0
            marks[cell] = known.raised(to: held).compacted(held)
        }
        if isShort { auditLater(batch, at: step.now) }
        return marks
    }

    mutating func auditSoon(_ batch: BatchID, at now: Instant) {
        inventories.unaudited.insert(batch)
        timers[.audit] = now
    }

    mutating func auditLater(_ batch: BatchID, at now: Instant) {
        inventories.unaudited.insert(batch)
        timers.start(.audit, at: now + timing.comparison)
    }

    mutating func continueAudits(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard timers.isDue(.audit, at: step.now), isSettled, !isBroken(by: .admitWithoutMarks) else { return }
        timers[.audit] = nil
        // Jobs whose admission is not answered yet must not be marked: their copies may never arrive.
        let busy = Set(submissions.admitted.compactMap(\.batch))
        let ready = inventories.unaudited.subtracting(busy).sorted()
        var budget = Self.auditKeyCount
        for batch in ready.prefix(Self.auditBatchCount) where budget > 0 {
            try audit(batch, budget: &budget, in: &step)
            if budget > 0 { inventories.unaudited.remove(batch) }
        }
        guard !inventories.unaudited.isEmpty else { return }
        let hasMore = budget <= 0 || ready.count > Self.auditBatchCount
        timers[.audit] = hasMore ? step.now : step.now + timing.settling
    }

    private mutating func audit(_ batch: BatchID, budget: inout Int, in step: inout Step<some Ledger>)
        throws(LedgerError)
    {
        let inventory = try step.ledger.inventory(of: batch)
        var update = Inventory()
        var unproven: [InventoryCell: KeyTally] = [:]
        for (cell, held) in try step.ledger.holdings(of: batch).cells.inOrder {
            let known = inventory[cell]
            // What a thief holds of a shard says nothing about the shard.
            guard ownShards.replica.contains(cell.shard) || handOver.strays.contains(cell.shard) else { continue }
            update[cell] = known.raised(to: held)
            // A former replica lacks what the new primary admits, and would close a cohort that is still growing.
            guard ownShards.replica.contains(cell.shard), known.mayBeRestored(in: held) else { continue }
            let total = held.tally(.any)
            if inventories.unproven[batch]?[cell] == total {
                unproven[cell] = total
            } else if budget > 0 {
                budget -= try step.ledger.counts(cell.shard).total
                let isRestored = known.isRestored(in: held, keys: try step.ledger.keys(of: batch, in: cell))
                if isRestored, let waiver = known.waiver(held) { update[cell] = waiver } else { unproven[cell] = total }
            }
        }
        inventories.unproven[batch] = unproven.isEmpty ? nil : unproven
        try merge(update.changes(for: inventory), into: batch, isOwn: true, in: &step)
    }
}
