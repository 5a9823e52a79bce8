// Detects that lost jobs have been submitted again, so that the inventory stops reporting them as missing.
//
// A resubmitted job joins a new cohort, so the mark of its original cohort remains unsatisfied. That mark's checksum
// yields the XOR of the missing keys' hashes. If a subset of the cell's other keys has that XOR, those are the missing
// keys.

extension CellMarks {
    /// Whether a ledger has enough other jobs in the cell that `isRestored` could succeed.
    package func mayBeRestored(in holdings: CellHoldings) -> Bool {
        let total = holdings.tally(.any).count
        let short = marks.filter { $0.shortfall(in: holdings) > 0 }
        return !short.isEmpty && short.allSatisfy { $0.tally.count <= total }
    }

    /// Whether every job that the marks miss is in the ledger under another cohort.
    ///
    /// - Parameter keys: all jobs of the cell, in order of arrival.
    package func isRestored(in holdings: CellHoldings, keys: [HeldKey]) -> Bool {
        let short = marks.filter { $0.shortfall(in: holdings) > 0 }
        if short.allSatisfy({ Self.contains([$0], holdings, keys) }) { return true }
        // One resubmission mixes the jobs of all the cohorts that it restores.
        return short.count > 1 && Self.contains(short, holdings, keys)
    }

    private static func contains(_ marks: [Mark], _ holdings: CellHoldings, _ keys: [HeldKey]) -> Bool {
        func hashes(_ keys: [HeldKey]) -> [UInt64] { keys.map { KeyTally($0.key).checksum } }
        if keys.count <= KeyTally.subsetLimit {
            return marks.allSatisfy { $0.tally.isFound(among: hashes(keys)) }
        }
        var lacking = KeyTally()
        for mark in marks {
            let held = holdings.tally(mark.cohorts)
            lacking += KeyTally(count: mark.tally.count - held.count, checksum: mark.tally.checksum ^ held.checksum)
        }
        let others = keys.filter { key in !marks.contains { key.cohorts.counts(for: $0.cohorts) } }
        let spanning = others.filter { key in marks.contains { $0.cohorts.overlaps(key.cohorts) } }
        let later = others.filter { key in marks.allSatisfy { key.cohorts.first > $0.cohort } }
        return [spanning, later, others].contains { lacking.isFound(among: hashes($0)) }
    }
}

extension KeyTally {
    /// The most keys among which every subset is tried. A false match has a probability of 2^(40 − 64).
    fileprivate static let subsetLimit: Int = 40

    /// Whether the keys of this tally are among some others. Among many, they are found only if they are consecutive.
    ///
    /// - Parameter hashes: the checksum of each candidate.
    func isFound(among hashes: [UInt64]) -> Bool {
        hashes.count <= Self.subsetLimit ? Self.hasSubset(of: hashes, xor: checksum) : Self.hasRun(in: hashes, self)
    }

    /// Gaussian elimination over GF(2).
    private static func hasSubset(of values: [UInt64], xor target: UInt64) -> Bool {
        var basis: [UInt64] = []
        func reduced(_ value: UInt64) -> UInt64 { basis.reduce(value) { min($0, $0 ^ $1) } }
        for value in values {
            let rest = reduced(value)
            if rest != 0 { basis.append(rest) }
        }
        return reduced(target) == 0
    }

    /// Whether consecutive values make up a tally. The run may wrap around: a resumed submission restores a few jobs right
    /// after the loss, and the repair restores the rest at the end.
    private static func hasRun(in values: [UInt64], _ wanted: KeyTally) -> Bool {
        guard wanted.count > 0, wanted.count <= values.count else { return false }
        var checksum = values.prefix(wanted.count).reduce(0, ^)
        for start in values.indices {
            if checksum == wanted.checksum { return true }
            checksum ^= values[start] ^ values[(start + wanted.count) % values.count]
        }
        return false
    }
}
