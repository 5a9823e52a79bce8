// What a node knows, of itself and of the jobs in its ledger. Its own commands ask for it, other nodes do (PeerService),
// and whatever else shows a node. Reads come from the ledger's reader, on threads of their own; nothing here changes
// anything.

import ClusterModel
import Coordination
import Ledger
import NodeCluster
import NodeEngine
import NodeSupport
import SystemSupport
import Wire

/// Answers about this node.
package struct NodeAnswers: Sendable {
    let engine: NodeEngine
    package let indexes: LedgerIndexes
    let languages: InstalledLanguages
    package let notices: CloudNotices
    package let watches: WatchSupervisor
    package let sinks: SinkWriter
    package let costs: CostTracker
    package let verifyWorkers: VerifyWorkers
    let reads = BlockingQueue("ledger-reads")
    let searches = BlockingQueue("ledger-search")
    let ratings = BlockingQueue("ledger-confidence")

    init(_ engine: NodeEngine) throws(LedgerError) {
        self.engine = engine
        notices = CloudNotices(engine)
        indexes = try LedgerIndexes(engine.reader, engine.facts)
        languages = InstalledLanguages(engine.options.workers, store: engine.workerNote.faults.store)
        watches = WatchSupervisor(engine)
        sinks = SinkWriter(engine)
        costs = CostTracker(
            node: engine.facts.id, perHour: MachineCost.micros(engine.options.costPerHour),
            directory: engine.options.dataDirectory, startedAt: engine.facts.startedAt)
        verifyWorkers = VerifyWorkers(beside: engine.options.workers, of: engine)
    }

    var facts: NodeFacts { engine.facts }
    var loop: StepLoop { engine.loop }
    var reader: LedgerReader { engine.reader }
    var departure: Departure { engine.departure }
    var cluster: ClusterReference { engine.cluster }
}

extension NodeAnswers {
    /// The live batch of a name. Where merged clusters have several, the name must be given as NAME#N.
    package func batch(named name: String) async throws -> Batch {
        let live = try await batches(named: nil)
        let named = live.filter { $0.id.name == name }
        guard named.count <= 1 else {
            throw OperationError.refused(
                "batch-ambiguous", "\(named.count) batches are named \(name)",
                hint:
                    "name one of \(named.map(\.id.selector).joined(separator: ", ")); `node batches --json` shows their options"
            )
        }
        guard let found = named.first ?? live.first(where: { $0.id.selector == name }) else {
            let membership: Finding = await membership()
            guard membership.state == .proved else {
                throw OperationError.incomplete(
                    "batch \(name) is not known here, and \(membership.detail)", hint: "ask a member of the cluster")
            }
            throw OperationError.notFound("there is no batch \(name)", hint: "see `node batches`")
        }
        return found
    }

    /// The batches that a request means: the named one, or all that are not removed.
    package func batches(named name: String?) async throws -> [Batch] {
        if let name { return [try await batch(named: name)] }
        return try await reads.run { try reader.batches() }.filter { !$0.isRemoved }
    }

    /// The batches that recognise jobs of these again.
    func secondPasses(of batches: [BatchID]) async throws -> [Batch] {
        try await self.batches(named: nil).filter { $0.improves.map(batches.contains) ?? false }
    }

    /// Reads the ledger off the cooperative pool.
    func read<Value: Sendable>(_ body: @escaping @Sendable (LedgerReader) throws -> Value) async throws -> Value {
        try await reads.run { try body(reader) }
    }

    static func outcome(named name: String) throws -> Outcome {
        guard let outcome = Outcome(name: name) else {
            throw OperationError.badUsage(
                "unknown outcome '\(name)'", hint: "expected one of pending, running, failed, cancelled, done")
        }
        return outcome
    }

    /// The shards of another node's question.
    package func shards(_ words: [UInt64]) throws -> ShardSet {
        guard let shards = ShardSet(words: words, layout: facts.layout) else {
            throw OperationError.badUsage("the requested shards do not belong to this cluster")
        }
        return shards
    }

    /// The batch of another node's question; one that is not known here yet has no jobs here either.
    func batchID(of request: some BatchRequest) async throws -> BatchID {
        if request.hasGeneration { return BatchID(name: request.batch, generation: request.generation) }
        return try await batch(named: request.batch).id
    }

    /// Nil if it has been removed, or has not reached this node yet.
    func batch(_ id: BatchID) async throws -> Batch? { try await batches(named: nil).first { $0.id == id } }

    /// The label of a node, as far as this one knows it.
    func nodeName(_ id: NodeID) -> String { engine.nodeName(id) }

    /// Everything that this machine holds.
    func ownRecords() async throws -> (jobs: Int, results: Int) {
        let totals = try await reads.run { try reader.totals() }
        var counts = OutcomeCounts()
        for entry in totals.batches where !entry.batch.isRemoved { counts += entry.counts }
        return (counts.pending, counts.total - counts.pending)
    }

    /// Running watches by batch.
    var watchCounts: [BatchID: Int] {
        (loop.snapshot?.watches ?? []).reduce(into: [:]) { counts, watch in
            if watch.isRunning { counts[watch.batch, default: 0] += 1 }
        }
    }
}

/// A peer's request that can name a batch.
protocol BatchRequest {
    var batch: String { get set }
    var generation: UInt32 { get set }
    var hasGeneration: Bool { get }
    init()
}

extension BatchRequest {
    /// For one batch, or all (nil).
    init(_ batch: BatchID?) {
        self.init()
        if let batch { (self.batch, generation) = (batch.name, batch.generation) }
    }
}

extension Ocr_V1_PeerListRequest: BatchRequest {}
extension Ocr_V1_PeerExportRequest: BatchRequest {}
extension Ocr_V1_PeerSampleRequest: BatchRequest {}
extension Ocr_V1_PeerSearchRequest: BatchRequest {}

extension OperationError {
    static let starting: OperationError = OperationError("the node is starting", kind: .unavailable, code: "starting")

    /// For an answer or a change that may lack something: exit status 2.
    static func incomplete(_ message: String, hint: String = "") -> OperationError {
        OperationError(message, hint: hint, kind: .incomplete, code: "incomplete")
    }

    /// The refusal for a complaint of `InstalledLanguages`.
    static func missingLanguage(_ complaint: (message: String, hint: String)) -> OperationError {
        .refused("language-not-installed", complaint.message, hint: complaint.hint)
    }
}
