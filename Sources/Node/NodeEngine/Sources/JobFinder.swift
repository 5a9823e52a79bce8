// Finds jobs by their keys, in this node's ledger or on the nodes that hold them.
//
// Invariant: a job does not exist only if every live node says so, one of its replicas among them. While shards move, a
// record may be on any node.

import ClusterModel
import Coordination
import Ledger
import NodeCore
import Wire

/// Serves one pass over files, during which it asks a silent node only once. Its calls block.
final class JobFinder {
    /// What a node knows of some jobs; nil when it does not answer.
    typealias Lookup = (_ keys: [JobKey], _ node: NodeID, _ withResult: Bool) -> [Ocr_V1_JobDetail]?

    /// Results in one answer. They are requested singly if they do not fit.
    private static let resultCount: Int = 64

    private let node: NodeID
    private let reader: LedgerReader
    private let snapshot: () -> CoordinatorSnapshot?
    private let lookup: Lookup
    private var silent: Set<NodeID> = []

    init(node: NodeID, reader: LedgerReader, snapshot: @escaping () -> CoordinatorSnapshot?, lookup: @escaping Lookup) {
        (self.node, self.reader, self.snapshot, self.lookup) = (node, reader, snapshot, lookup)
    }

    /// See `OriginalNeeds.find`.
    func find(_ keys: [JobKey], withResults: Bool) throws -> OriginalNeeds.Found {
        var found = OriginalNeeds.Found()
        guard let snapshot = snapshot() else { return OriginalNeeds.Found(unknown: Set(keys)) }
        let placement: Placement = snapshot.placement
        let isCurrent: (JobKey) -> Bool = { snapshot.syncedShards.contains(placement.layout.shard(of: $0)) }
        for key in keys where isCurrent(key) { found.jobs[key] = try ownJob(key) }
        var left: [(key: JobKey, holders: [NodeID])] = keys.filter { found.jobs[$0] == nil }.map { key in
            (key, placement.holders(of: key).filter { $0 != node && placement.alive.contains($0) })
        }
        // Every key has as many holders, and each round asks the next one.
        for round in 0..<(left.first?.holders.count ?? 0) {
            for (holder, asked) in Dictionary(grouping: left, by: { $0.holders[round] }) {
                try ask(holder, for: asked.map(\.key), withResults: withResults, into: &found)
            }
            left.removeAll { found.jobs[$0.key] != nil }
        }
        for (key, holders) in left {
            let isAnswered: Bool = !holders.contains(where: silent.contains) && placement.primary(of: key) != nil
            let own: OriginalNeeds.Job? = try ownJob(key)
            if isAnswered || own?.part.outcome == .pending { found.jobs[key] = own } else { found.unknown.insert(key) }
        }
        return found
    }

    private func ownJob(_ key: JobKey) throws -> OriginalNeeds.Job? {
        try reader.record(key).map {
            OriginalNeeds.Job(key: key, $0.record.specification, $0.record.part, result: $0.result?.body)
        }
    }

    private func ask(_ holder: NodeID, for keys: [JobKey], withResults: Bool, into found: inout OriginalNeeds.Found)
        throws
    {
        let details: [Ocr_V1_JobDetail] = self.details(keys, on: holder, withResults: withResults)
        guard !details.isEmpty else { return }
        let batches = Dictionary(grouping: try reader.batches().map(\.id), by: \.name)
        for detail in details {
            guard let key = Bits128(hex: detail.line.job).map(JobKey.init) else { continue }
            let named: [JobSpecification] = batches[detail.line.batch, default: []].map {
                JobSpecification(detail, batch: $0)
            }
            guard
                let job = named.first(where: { JobKeys.key(batch: $0.batch, source: $0.source, pages: $0.pages) == key }
                )
            else {
                // Its batch has not reached this node yet.
                found.unknown.insert(key)
                continue
            }
            found.jobs[key] = OriginalNeeds.Job(
                key: key, job, detail.line.part, result: detail.hasResult ? Array(detail.result) : nil)
        }
    }

    /// What a node has of some jobs. One that fails to answer is noted as silent.
    private func details(_ keys: [JobKey], on holder: NodeID, withResults: Bool) -> [Ocr_V1_JobDetail] {
        let count: Int = withResults ? Self.resultCount : Limits.lookupCount
        var details: [Ocr_V1_JobDetail] = []
        for start in stride(from: 0, to: keys.count, by: count) where !silent.contains(holder) {
            let chunk = Array(keys[start...].prefix(count))
            if let answer = lookup(chunk, holder, withResults) {
                details += answer
            } else if withResults, chunk.count > 1 {
                details += chunk.flatMap { self.details([$0], on: holder, withResults: true) }
            } else {
                silent.insert(holder)
            }
        }
        return details
    }
}
