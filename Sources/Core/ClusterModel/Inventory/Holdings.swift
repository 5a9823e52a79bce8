// What a ledger holds of a batch, summarised so that it can be compared with the batch's `Inventory`.
//
// Every job belongs to a cohort: the jobs that one process admitted to one shard while the shard's replicas stayed the
// same. Jobs are counted per cohort, so jobs that are admitted after a loss cannot stand in for the lost ones.

/// The cohorts that admitted a job. Only the first and the last are known; others may lie between them.
package struct CohortRange: Hashable, Sendable {
    package let first: UInt32
    package let last: UInt32

    /// Jobs that a release without cohorts admitted or passed on. They count for every cohort.
    package static let any: CohortRange = CohortRange(first: 0, last: .max)

    /// - Precondition: `first <= last`.
    package init(first: UInt32, last: UInt32) {
        precondition(first <= last, "a range of cohorts is not empty")
        self.first = first
        self.last = last
    }

    package init(_ cohort: UInt32) { self.init(first: cohort, last: cohort) }

    /// Reads `packed`. Returns nil for an empty range.
    package init?(packed: UInt64) {
        let first = UInt32(packed >> 32)
        let last = ~UInt32(truncatingIfNeeded: packed)
        guard first <= last else { return nil }
        self.init(first: first, last: last)
    }

    /// The form on disk and on the wire. `any` is 0, which is what an absent field reads as.
    package var packed: UInt64 { UInt64(first) << 32 | UInt64(~last) }

    package func overlaps(_ other: CohortRange) -> Bool { first <= other.last && other.first <= last }

    /// Whether a job with these cohorts is known to belong to one of the others. Spanning a cohort is not enough: the job
    /// would stand in for one that the cohort has lost.
    package func counts(for other: CohortRange) -> Bool {
        self == .any || (other.first...other.last).contains(first) || (other.first...other.last).contains(last)
    }

    /// The smallest range that covers both.
    package func union(_ other: CohortRange) -> CohortRange {
        CohortRange(first: min(first, other.first), last: max(last, other.last))
    }
}

/// The size and checksum of a set of job keys.
package struct KeyTally: Hashable, Sendable {
    package var count: Int
    /// The XOR of the keys' hashes.
    package var checksum: UInt64

    package init(count: Int = 0, checksum: UInt64 = 0) {
        self.count = count
        self.checksum = checksum
    }

    /// The tally of one key.
    package init(_ key: JobKey) { self.init(count: 1, checksum: InventoryHash.of(key.bits.high, key.bits.low)) }

    /// Adds a disjoint set, or removes a subset that is given with a negative count.
    package static func += (left: inout KeyTally, right: KeyTally) {
        left.count += right.count
        left.checksum ^= right.checksum
    }
}

/// The unit in which a batch's jobs are accounted for: the submitted files of one shard, or its page ranges.
package struct InventoryCell: Hashable, Comparable, Sendable {
    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    package init(key: JobKey, pages: PageRange, layout: ShardLayout) {
        rawValue = layout.shard(of: key).rawValue * 2 + (pages == .all ? 0 : 1)
    }

    package var shard: ShardIndex { ShardIndex(rawValue / 2) }
    /// Whether it counts the further parts of multi-page files, which are made from the first part and not submitted.
    package var holdsParts: Bool { rawValue % 2 == 1 }

    package static func < (left: InventoryCell, right: InventoryCell) -> Bool { left.rawValue < right.rawValue }
}

/// A job as the inventory sees it.
package struct HeldKey: Hashable, Sendable {
    package let key: JobKey
    package let cohorts: CohortRange

    package init(key: JobKey, cohorts: CohortRange) {
        self.key = key
        self.cohorts = cohorts
    }
}

/// The jobs that a ledger holds in one cell, by their cohorts.
package struct CellHoldings: Hashable, Sendable {
    package struct Group: Hashable, Sendable {
        package let cohorts: CohortRange
        package var tally: KeyTally
    }

    /// Ordered by `CohortRange.packed`; none is empty.
    package private(set) var groups: [Group] = []

    package init() {}

    /// The jobs that count for any of these cohorts.
    package func tally(_ cohorts: CohortRange) -> KeyTally { tally { $0.counts(for: cohorts) } }

    func tally(where isIncluded: (CohortRange) -> Bool) -> KeyTally {
        var sum = KeyTally()
        for group in groups where isIncluded(group.cohorts) { sum += group.tally }
        return sum
    }

    mutating func add(_ change: KeyTally, to cohorts: CohortRange) {
        let index = groups.firstIndex { $0.cohorts.packed >= cohorts.packed } ?? groups.count
        if index == groups.count || groups[index].cohorts != cohorts {
            groups.insert(Group(cohorts: cohorts, tally: KeyTally()), at: index)
        }
        groups[index].tally += change
        if groups[index].tally == KeyTally() { groups.remove(at: index) }
    }
}

/// The jobs that a ledger holds of one batch, or a change to them.
package struct Holdings: Hashable, Sendable {
    /// No cell is empty.
    package private(set) var cells: [InventoryCell: CellHoldings] = [:]

    package init() {}

    package subscript(cell: InventoryCell) -> CellHoldings { cells[cell] ?? CellHoldings() }

    package mutating func add(_ change: KeyTally, to cohorts: CohortRange, in cell: InventoryCell) {
        cells[cell, default: CellHoldings()].add(change, to: cohorts)
        if cells[cell]?.groups.isEmpty == true { cells[cell] = nil }
    }

    /// Replaces one record of a job with another; nil means that the job is absent.
    package mutating func replace(_ old: Record?, with new: Record?, layout: ShardLayout) {
        guard old?.cohorts != new?.cohorts, let record = new ?? old else { return }
        let cell = InventoryCell(key: record.key, pages: record.specification.pages, layout: layout)
        let tally = KeyTally(record.key)
        if let old { add(KeyTally(count: -1, checksum: tally.checksum), to: old.cohorts, in: cell) }
        if let new { add(tally, to: new.cohorts, in: cell) }
    }
}

/// The hash behind the inventory's checksums and digests. It is stored and sent, so it must never change.
package enum InventoryHash {
    package static func of(_ first: UInt64, _ second: UInt64) -> UInt64 {
        var inner = SeededGenerator(seed: first)
        var outer = SeededGenerator(seed: inner.next() ^ second)
        return outer.next()
    }

    @_specialize(where Bytes == [UInt8])
    @_specialize(where Bytes == String.UTF8View)
    package static func of<Bytes: Sequence<UInt8>>(_ bytes: Bytes, seed: UInt64 = 0) -> UInt64 {
        var state: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in bytes { state = (state ^ UInt64(byte)) &* 0x100_0000_01B3 }
        return of(state, seed)
    }
}
