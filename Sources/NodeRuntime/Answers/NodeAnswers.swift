// What a node knows, of itself and of the jobs in its ledger. Its own commands ask for it, other nodes do (PeerService),
// and whatever else shows a node. Reads come from the ledger's reader, on threads of their own; nothing here changes
// anything.

internal import ClusterModel
internal import Coordination
import Foundation
import ImageSources
internal import Ledger
internal import Wire

/// What the workers of a node say of themselves.
struct WorkerFigures: Sendable {
    let reports: @Sendable () -> [SlotReport]
    let slots: @Sendable () -> SlotFigures
    let prefetch: @Sendable () -> PrefetchStatistics
    let note: WorkerNote
    let readers: @Sendable () -> [Ocr_V1_ReaderStatus]
}

/// Answers about this node.
struct NodeAnswers: Sendable {
    let facts: NodeFacts
    let loop: StepLoop
    let reader: LedgerReader
    let indexes: LedgerIndexes
    let languages: any LanguageCatalogue
    let workers: WorkerFigures
    /// What the cloud announces to this machine; nil when nothing.
    let notice: @Sendable () -> String?
    let departure: Departure
    /// Set once the node's ports are open.
    let cluster: ClusterReference
    let watches: WatchSupervisor
    let sinks: SinkWriter
    let costs: CostBook
    let verifyWorkers: VerifyWorkers
    let reads = BlockingQueue("ledger-reads")
    let searches = BlockingQueue("ledger-search")
    let ratings = BlockingQueue("ledger-confidence")
}

extension NodeAnswers {
    /// The live batch of a name. Where merged clusters have several, the name must be given as NAME#N.
    func batch(named name: String) async throws -> Batch {
        let live = try await batches(named: nil)
        let named = live.filter { $0.id.name == name }
        guard named.count <= 1 else {
            throw AdminError.refused(
                "batch-ambiguous", "\(named.count) batches are named \(name)",
                hint:
                    "name one of \(named.map(\.id.selector).joined(separator: ", ")); `node batches --json` shows their options"
            )
        }
        guard let found = named.first ?? live.first(where: { $0.id.selector == name }) else {
            throw AdminError.notFound("there is no batch \(name)", hint: "see `node batches`")
        }
        return found
    }

    /// The batches that a request means: the named one, or all that are not removed.
    func batches(named name: String?) async throws -> [Batch] {
        if let name { return [try await batch(named: name)] }
        let reader = reader
        return try await reads.run { try reader.batches() }.filter { !$0.isRemoved }
    }

    /// The batches that recognise jobs of these again.
    func secondPasses(of batches: [BatchID]) async throws -> [Batch] {
        try await self.batches(named: nil).filter { $0.improves.map(batches.contains) ?? false }
    }

    static func outcome(named name: String) throws -> Outcome {
        guard let outcome = Outcome(name: name) else {
            throw AdminError.badUsage(
                "unknown outcome '\(name)'", hint: "expected one of pending, running, failed, cancelled, done")
        }
        return outcome
    }

    /// The shards of another node's question.
    func shards(_ words: [UInt64]) throws -> ShardSet {
        guard let shards = ShardSet(words: words, layout: facts.layout) else {
            throw AdminError.badUsage("the requested shards do not belong to this cluster")
        }
        return shards
    }

    /// The batch of another node's question; one that is not known here yet has no jobs here either.
    func batchID(_ name: String, _ generation: UInt32?) async throws -> BatchID {
        if let generation { return BatchID(name: name, generation: generation) }
        return try await batch(named: name).id
    }

    /// The label of a node, as far as this one knows it.
    func nodeName(_ id: NodeID) -> String {
        id == facts.id ? facts.name : cluster.name(of: id)
    }

    /// The label of the node that recognised a job.
    func recogniser(of result: StoredResult?) -> String? {
        result.flatMap { ResultCodec.node(of: $0.body) }.map(nodeName)
    }

    /// Everything that this machine holds.
    func ownRecords() async throws -> OutcomeCounts {
        let reader = reader
        let totals = try await reads.run { try reader.totals() }
        var counts = OutcomeCounts()
        for entry in totals.batches where !entry.batch.isRemoved { counts += entry.counts }
        return counts
    }

    /// Running watches by batch.
    var watchCounts: [BatchID: Int] {
        (loop.snapshot?.watches ?? []).reduce(into: [:]) { counts, watch in
            if watch.isRunning { counts[watch.batch, default: 0] += 1 }
        }
    }
}
