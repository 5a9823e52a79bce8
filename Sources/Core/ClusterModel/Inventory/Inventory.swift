// The inventory of a batch: a replicated summary of the jobs that it must contain. It is the part of the catalogue that
// lets any node prove that no accepted job is missing.
//
// An inventory only grows by `merge`, so any subset of one is a valid update for another. Its size is bounded by the number
// of shards and by `finishedLimit` and `unfinishedLimit`, not by the number of jobs or submissions.

/// The marks and submissions of one batch, or an update to them.
package struct Inventory: Hashable, Sendable {
    /// Finished submissions that are remembered. The marks still cover the jobs of older ones.
    package static let finishedLimit: Int = 64
    /// Unfinished submissions that are told apart. Older ones are reported together, under `overflowID`.
    package static let unfinishedLimit: Int = 256
    package static let overflowID: UInt64 = 0

    package private(set) var cells: [InventoryCell: CellMarks] = [:]
    package private(set) var submissions: [UInt64: SubmissionRecord] = [:]
    /// Submissions with a stamp up to this are forgotten. Above 0, the remembered sources are not all that were submitted.
    package private(set) var horizon: UInt64 = 0
    private var cellsDigest: UInt64 = 0
    /// Equal for inventories with the same submissions; 0 without any.
    package private(set) var submissionsDigest: UInt64 = 0

    package init(cells: [InventoryCell: CellMarks] = [:], submissions: [SubmissionRecord] = [], horizon: UInt64 = 0) {
        for (cell, marks) in cells { self[cell] = marks }
        for record in submissions { self.submissions[record.id] = record.bounded }
        self.horizon = horizon
        digestSubmissions()
    }

    package subscript(cell: InventoryCell) -> CellMarks {
        get { cells[cell] ?? CellMarks() }
        set {
            cellsDigest ^= Self.digest(cell, self[cell]) ^ Self.digest(cell, newValue)
            cells[cell] = newValue.marks.isEmpty ? nil : newValue
        }
    }

    package var isEmpty: Bool { cells.isEmpty && !hasSubmissions }
    package var hasSubmissions: Bool { !submissions.isEmpty || horizon > 0 }
    /// Equal for equal inventories; 0 for an empty one.
    package var digest: UInt64 { cellsDigest ^ submissionsDigest }
    /// Oldest first.
    package var orderedSubmissions: [SubmissionRecord] {
        submissions.values.sorted { ($0.stamp, $0.id) < ($1.stamp, $1.id) }
    }

    /// The submissions without the marks.
    package var submissionsOnly: Inventory { Inventory(submissions: Array(submissions.values), horizon: horizon) }

    /// Merges another inventory in. Returns what changed here, as an update.
    @discardableResult
    package mutating func merge(_ other: Inventory) -> Inventory {
        var changed = Inventory()
        for (cell, marks) in other.cells {
            let known = self[cell]
            let merged = CellMarks.merge(known, marks)
            guard merged != known else { continue }
            self[cell] = merged
            changed[cell] = merged
        }
        guard other.hasSubmissions, other.submissionsDigest != submissionsDigest else { return changed }
        let before = submissions
        if other.horizon > horizon {
            horizon = other.horizon
            changed.horizon = horizon
        }
        submissions.merge(other.submissions, uniquingKeysWith: SubmissionRecord.merge)
        submissions = submissions.filter { $0.value.stamp > horizon || horizon == 0 }
        changed.submissions = submissions.filter { before[$0.key] != $0.value }
        digestSubmissions()
        changed.digestSubmissions()
        return changed
    }

    /// The changes that merging this inventory into `other` would make, as an update. Empty if `other` is up to date.
    package func changes(for other: Inventory) -> Inventory {
        var copy = other
        return copy.merge(self)
    }

    /// The update that applies `update` to this inventory: it stamps the submissions and forgets the oldest ones.
    package func recording(_ update: Inventory) -> Inventory {
        guard !update.submissions.isEmpty else { return update }
        var stamp = max(horizon, submissions.values.map(\.stamp).max() ?? 0)
        var written: [UInt64: SubmissionRecord] = [:]
        func write(_ record: SubmissionRecord) {
            stamp += 1
            written[record.id] = submissions[record.id].map { SubmissionRecord.merge($0, record) } ?? record
            written[record.id]?.stamp = stamp
        }
        for record in update.orderedSubmissions { write(record) }
        let all = submissions.merging(written) { _, new in new }.values.sorted { ($0.stamp, $0.id) < ($1.stamp, $1.id) }
        let unfinished = all.filter(\.isUnfinished)
        let overflow = unfinished.dropLast(Self.unfinishedLimit)
        let forgotten = all.filter { !$0.isUnfinished }.dropLast(Self.finishedLimit) + overflow
        let horizon = max(horizon, forgotten.map(\.stamp).max() ?? 0)
        for record in unfinished.suffix(Self.unfinishedLimit) where record.stamp <= horizon { write(record) }
        if let last = overflow.last {
            let run = min(submissions[Self.overflowID]?.run ?? 0, .max - 1) + 1
            write(
                SubmissionRecord(id: Self.overflowID, run: run, state: .interrupted, owner: last.owner, boot: last.boot)
            )
        }
        return Inventory(cells: update.cells, submissions: Array(written.values), horizon: horizon)
    }

    private static func digest(_ cell: InventoryCell, _ marks: CellMarks) -> UInt64 {
        var digest: UInt64 = 0
        for mark in marks.marks {
            let cellHash = InventoryHash.of(UInt64(cell.rawValue), UInt64(mark.cohort) << 32 | UInt64(mark.revision))
            digest ^= InventoryHash.of(cellHash &+ UInt64(mark.tally.count), mark.tally.checksum)
        }
        return digest
    }

    private mutating func digestSubmissions() {
        submissionsDigest = submissions.values.reduce(horizon) { $0 ^ InventoryHash.of($1.bytes) }
    }
}
