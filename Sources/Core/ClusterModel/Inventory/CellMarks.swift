// The jobs that one cell of a batch (`InventoryCell`) must contain, recorded as marks. A mark is the count and checksum
// of the jobs of a cohort (see Holdings.swift). A ledger that does not satisfy a mark lacks jobs.
//
// Invariants:
// - A mark describes jobs that some ledger really held, and no other job counts for it.
// - A ledger that has every job satisfies every mark, unless three or more cohorts admitted one job. A middle one may then
//   be short until `isRestored` has found the job.
// - `merge` is commutative, associative and idempotent.

/// A lower bound on the jobs of one cohort, or of all cohorts up to one.
package struct Mark: Hashable, Sendable {
    package let cohort: UInt32
    /// 0 for the mark of a single cohort. Otherwise this is the cell's base, which replaces the marks of all cohorts up to
    /// `cohort`; a later revision may ask for less, because a loss was repaired or accepted.
    package let revision: UInt32
    package let tally: KeyTally

    package init(cohort: UInt32, revision: UInt32 = 0, tally: KeyTally) {
        self.cohort = cohort
        self.revision = revision
        self.tally = tally
    }

    var isBase: Bool { revision > 0 }
    var cohorts: CohortRange { CohortRange(first: isBase ? 0 : cohort, last: cohort) }

    /// How many of its jobs a ledger lacks at least. Two different sets of equal size cannot contain each other.
    func shortfall(in holdings: CellHoldings) -> Int {
        if isMet(by: holdings) || holdings.tally(where: cohorts.overlaps) == tally { return 0 }
        return max(1, tally.count - holdings.tally(cohorts).count)
    }

    /// Whether the jobs that count for its cohorts suffice, without those that only span them.
    fileprivate func isMet(by holdings: CellHoldings) -> Bool {
        let held: KeyTally = holdings.tally(cohorts)
        return held.count > tally.count || held == tally
    }

    fileprivate func precedes(_ other: Mark) -> Bool {
        (cohort, revision, tally.count, tally.checksum)
            < (other.cohort, other.revision, other.tally.count, other.tally.checksum)
    }
}

/// The marks of one cell.
package struct CellMarks: Hashable, Sendable {
    /// A cell with more marks than this folds its older ones into the base.
    package static let foldThreshold: Int = 8
    /// The newest marks stay separate, because their admissions may still be in flight.
    private static let keptCount: Int = 4
    /// A cell that cannot be folded exactly, because jobs are missing, is folded by addition beyond this.
    package static let markLimit: Int = 64

    /// In the order of their cohorts; only the first can be a base.
    package private(set) var marks: [Mark] = []

    package init() {}

    /// Keeps the highest base and, above it, the highest mark of each cohort.
    package init(_ candidates: [Mark]) {
        guard candidates.count > 1 else {
            marks = candidates
            return
        }
        let base = candidates.filter(\.isBase).max { $0.precedes($1) }
        if let base { marks = [base] }
        for mark in candidates.sorted(by: { $0.precedes($1) }) where !mark.isBase {
            if let base, mark.cohort <= base.cohort { continue }
            if marks.last?.cohort == mark.cohort { marks.removeLast() }
            marks.append(mark)
        }
    }

    package static func merge(_ left: CellMarks, _ right: CellMarks) -> CellMarks {
        left == right ? left : CellMarks(left.marks + right.marks)
    }

    private var base: Mark? { marks.first?.isBase == true ? marks.first : nil }

    /// Cohorts up to this one are closed: a new job must go into a later one.
    package var floor: UInt32 { base?.cohort ?? 0 }

    /// The sum of the marks' counts. It only grows, except when a loss is repaired or accepted.
    package var weight: Int { marks.reduce(0) { $0 + $1.tally.count } }

    /// How many jobs a ledger lacks; 0 only when it satisfies every mark.
    package func missing(in holdings: CellHoldings) -> Int {
        var untagged = 0
        var sum = 0
        for mark in marks {
            let shortfall = mark.shortfall(in: holdings)
            // Jobs without a cohort count for every mark, so their loss shows in each of them.
            if mark.cohort == 0 { untagged = shortfall } else { sum += max(0, shortfall - untagged) }
        }
        return untagged + sum
    }

    /// The cohort for new jobs of an admitting node.
    ///
    /// - Parameters:
    ///   - tenure: identifies the process and its present set of replicas.
    ///   - floor: the highest `floor` that anybody else is known to have for this cell.
    package func cohort(for tenure: UInt16, holdings: CellHoldings, floor: UInt32) -> UInt32 {
        let closed = max(floor, self.floor)
        var highest = closed
        var own: UInt32?
        for cohort in marks.map(\.cohort) + Self.cohorts(in: holdings) {
            highest = max(highest, cohort)
            if cohort > closed, UInt16(truncatingIfNeeded: cohort) == tenure { own = max(own ?? 0, cohort) }
        }
        if let own, marks.allSatisfy({ $0.cohort != own || $0.isMet(by: holdings) }) { return own }
        return min(highest >> 16 + 1, 0xFFFE) << 16 | UInt32(tenure)
    }

    private static func cohorts(in holdings: CellHoldings) -> [UInt32] {
        var cohorts: [UInt32] = []
        for group in holdings.groups where group.cohorts != .any {
            cohorts.append(group.cohorts.first)
            if group.cohorts.last != group.cohorts.first { cohorts.append(group.cohorts.last) }
        }
        return cohorts
    }

    /// These marks, raised so that they cover every job that a ledger holds. No shortfall is forgiven.
    package func raised(to holdings: CellHoldings) -> CellMarks {
        var all = marks.map { mark in
            let held = holdings.tally(mark.cohorts)
            return held.count > mark.tally.count
                ? Mark(cohort: mark.cohort, revision: mark.revision, tally: held) : mark
        }
        if base == nil, holdings.groups.first?.cohorts == .any {
            all.append(Mark(cohort: 0, revision: 1, tally: holdings.tally(CohortRange(0))))
        }
        for cohort in Self.cohorts(in: holdings) where cohort > floor && !all.contains(where: { $0.cohort == cohort }) {
            all.append(Mark(cohort: cohort, tally: holdings.tally(CohortRange(cohort))))
        }
        return CellMarks(all)
    }

    /// The same requirement in a bounded number of marks.
    package func compacted(_ holdings: CellHoldings) -> CellMarks {
        guard marks.count > Self.foldThreshold else { return self }
        let older = marks.dropLast(Self.keptCount)
        guard let last = older.last else { return self }
        if older.allSatisfy({ $0.shortfall(in: holdings) == 0 }) { return folded(through: last.cohort, holdings) }
        guard marks.count > Self.markLimit else { return self }
        var sum = KeyTally()
        for mark in older { sum += mark.tally }
        return CellMarks(marks + [Mark(cohort: last.cohort, revision: 1, tally: sum)])
    }

    /// Marks that ask for what a ledger holds in place of what it lacks; nil if it lacks nothing.
    package func waiver(_ holdings: CellHoldings) -> CellMarks? {
        guard let last = marks.last(where: { $0.shortfall(in: holdings) > 0 }) else { return nil }
        return raised(to: holdings).folded(through: last.cohort, holdings)
    }

    private func folded(through cohort: UInt32, _ holdings: CellHoldings) -> CellMarks {
        let revision = base.flatMap { $0.cohort == cohort ? min($0.revision, .max - 1) + 1 : nil } ?? 1
        let held = holdings.tally(CohortRange(first: 0, last: cohort))
        return CellMarks(marks + [Mark(cohort: cohort, revision: revision, tally: held)])
    }
}
