// Which of the inputs that have no job are the lost ones.
//
// Listing a source again also finds files that appeared later. A file's age is only a hint, but the inventory knows the
// count and checksum of the keys that each shard lacks. Where some candidates match those, they are the lost jobs and the
// rest is left alone. Where none do, for example because the shard also lost jobs of a list, the hint decides.

import ClusterModel
import Wire

/// Selects the inputs that a repair submits. It has no I/O.
struct LostJobs: Sendable {
    /// An input in a short shard that has no job.
    struct Candidate: Sendable {
        let key: JobKey
        let entry: Ocr_V1_SubmitEntry
        /// Orders candidates: lost jobs come before files that appeared later.
        let time: Int64
        /// Whether it was there when its submission ended.
        let isLikely: Bool
    }

    /// Likely candidates that are held back for an exact match. A larger loss is restored while the listing runs.
    static let likelyLimit: Int = 20_000
    /// Other candidates that are kept. Later ones are dropped.
    static let unlikelyLimit: Int = 100_000
    /// The most candidates among which every subset is tried. A false match has a probability of 2^(40 − 64).
    private static let subsetLimit: Int = 40

    private let layout: ShardLayout
    /// What each short shard still lacks.
    private var lacking: [ShardIndex: KeyTally]
    private var likely: [JobKey: Candidate] = [:]
    private var unlikely: [JobKey: (candidate: Candidate, sequence: Int)] = [:]
    private var nextSequence: Int = 0
    private var selected: [ShardIndex: Int] = [:]

    init(lacking: [ShardIndex: KeyTally], layout: ShardLayout) {
        self.lacking = lacking
        self.layout = layout
    }

    /// - Parameter waivers: the marks that would accept the loss, and so describe what is left.
    init(inventory: ClusterModel.Inventory, waivers: ClusterModel.Inventory, layout: ShardLayout) {
        var lacking: [ShardIndex: KeyTally] = [:]
        for (cell, waiver) in waivers.cells where !cell.holdsParts {
            guard let left = waiver.marks.first else { continue }
            var tally = KeyTally(count: -left.tally.count, checksum: left.tally.checksum)
            for mark in inventory[cell].marks where mark.cohort <= left.cohort { tally += mark.tally }
            lacking[cell.shard] = tally
        }
        self.init(lacking: lacking, layout: layout)
    }

    /// The shards whose lost jobs have all been selected, as their checksums prove.
    var restoredShards: Set<ShardIndex> { Set(lacking.filter { $0.value == KeyTally() }.keys) }

    /// How many inputs have been selected in some shards.
    func selectedCount(in shards: ShardSet) -> Int {
        selected.reduce(0) { $0 + (shards.contains($1.key) ? $1.value : 0) }
    }

    /// Takes candidates in listing order. Returns those to submit now.
    mutating func add(_ candidates: [Candidate]) -> [Candidate] {
        for candidate in candidates where likely[candidate.key] == nil {
            if candidate.isLikely {
                likely[candidate.key] = candidate
                unlikely[candidate.key] = nil
            } else if unlikely[candidate.key] == nil, unlikely.count < Self.unlikelyLimit {
                unlikely[candidate.key] = (candidate, nextSequence)
                nextSequence += 1
            }
        }
        guard likely.count >= Self.likelyLimit else { return [] }
        defer { likely = [:] }
        return select(Array(likely.values))
    }

    /// Returns the rest to submit, after all sources were listed.
    mutating func finish() -> [Candidate] {
        let layout = layout
        let first = Dictionary(grouping: likely.values.sorted { $0.time < $1.time }) { layout.shard(of: $0.key) }
        let others = unlikely.values.sorted { ($0.candidate.time, $0.sequence) < ($1.candidate.time, $1.sequence) }
        let second = Dictionary(grouping: others.map(\.candidate)) { layout.shard(of: $0.key) }
        (likely, unlikely) = ([:], [:])
        let chosen: [Candidate] = lacking.flatMap { shard, wanted -> [Candidate] in
            Self.match(wanted, likely: first[shard] ?? [], unlikely: second[shard] ?? []) ?? first[shard] ?? []
        }
        return select(chosen)
    }

    /// Counts jobs that exist again.
    mutating func noteRestored(_ keys: [JobKey]) {
        for key in keys { lacking[layout.shard(of: key)]? += KeyTally(count: -1, checksum: KeyTally(key).checksum) }
    }

    private mutating func select(_ candidates: [Candidate]) -> [Candidate] {
        noteRestored(candidates.map(\.key))
        for candidate in candidates { selected[layout.shard(of: candidate.key), default: 0] += 1 }
        return candidates.sorted { $0.entry.source.lexicographicallyPrecedes($1.entry.source) }
    }

    private static func tally(_ candidates: some Sequence<Candidate>) -> KeyTally {
        candidates.reduce(into: KeyTally()) { $0 += KeyTally($1.key) }
    }

    /// The candidates whose keys make up `wanted`; nil if none are found.
    private static func match(_ wanted: KeyTally, likely: [Candidate], unlikely: [Candidate]) -> [Candidate]? {
        let all = likely + unlikely
        guard (0...all.count).contains(wanted.count) else { return nil }
        if tally(all.prefix(wanted.count)) == wanted { return Array(all.prefix(wanted.count)) }
        let fixed: [Candidate] = all.count <= subsetLimit ? [] : likely
        let free = Array(all.dropFirst(fixed.count))
        guard free.count <= subsetLimit, let rest = subset(of: free, xor: wanted.checksum ^ tally(fixed).checksum),
            fixed.count + rest.count == wanted.count
        else { return nil }
        return fixed + rest
    }

    /// Gaussian elimination over GF(2), with the candidates that each basis vector is made of as a bit mask.
    private static func subset(of candidates: [Candidate], xor target: UInt64) -> [Candidate]? {
        typealias Vector = (value: UInt64, members: UInt64)
        var basis: [Vector] = []
        func reduced(_ vector: Vector) -> Vector {
            basis.reduce(vector) { left, right in
                let value = left.value ^ right.value
                return value < left.value ? (value, left.members ^ right.members) : left
            }
        }
        for (index, candidate) in candidates.enumerated() {
            let rest = reduced((KeyTally(candidate.key).checksum, 1 << UInt64(index)))
            if rest.value != 0 { basis.append(rest) }
        }
        let rest = reduced((target, 0))
        guard rest.value == 0 else { return nil }
        return candidates.indices.filter { (rest.members >> UInt64($0)) & 1 == 1 }.map { candidates[$0] }
    }
}
