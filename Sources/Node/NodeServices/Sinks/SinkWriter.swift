// Performs the tasks of `DeliveryPlanner`: writes ended jobs to the sinks of their batches (docs/guides/sinks.md).
//
//     undelivered ──segment, and PDF if it has one──▶ durable in the sink ──the core is told──▶ delivered
//
// Invariants:
// - The core hears of a record only after the sink has all of it. A node that dies between the two writes it again: a record
//   may be in several segments, never in none.
// - No two segments have one name: it is made of chance that is drawn at each start, and a number.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeCore
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport
import WorkerPool

/// The writer of one node.
package final class SinkWriter: Sendable {
    private struct State {
        var planner: DeliveryPlanner
        var running: [DeliveryPlanner.DeliveryTask: Task<Void, Never>] = [:]
        var task: Task<Void, Never>?
        /// No more writes begin by themselves.
        var isStopped = false
        /// When the last flush is given up; set by the first.
        var flushDeadline: ContinuousClock.Instant?
        /// Ends the wait for the flush that is under way.
        var flushEnd: AsyncStream<Void>.Continuation?
    }

    /// The shortest pause between two polls for undelivered records.
    private static let pollInterval = Duration.milliseconds(250)
    /// A poll costs more the more records are undelivered, so the writer rests this many times as long as it took.
    static let restFactor = 20
    /// How long the workers for PDFs stay after the last delivery.
    private static let workerLife: Duration = .seconds(30)
    /// Records of which the core is told at once: it rewrites the result of each in one transaction.
    private static let toldCount = 256
    /// How long a node that ends waits for its sinks: what is left of its deadline, within these bounds.
    package static let flushTime = Duration.seconds(3)...Duration.seconds(30)

    let engine: NodeEngine
    var loop: StepLoop { engine.loop }
    var reader: LedgerReader { engine.reader }
    private let session: String
    private let segmentCount = Atomic<Int>(0)
    let queue = BlockingQueue("sink-segments")
    private let state: Mutex<State>
    /// Why this node's latest check of a sink has failed in a way that no repair follows. It is reported like a problem of
    /// delivery.
    let failedChecks = Mutex<[BatchID: String]>([:])
    /// The PDFs that this process has delivered.
    let deliveredPDFCount = Atomic<UInt64>(0)

    init(_ engine: NodeEngine) {
        self.engine = engine
        state = Mutex(State(planner: DeliveryPlanner(node: engine.facts.id)))
        var random = SystemRandomNumberGenerator()
        session =
            "\(engine.facts.id.description.prefix(8))-\(HexText.text(Bits128(high: random.next(), low: 0).bytes.prefix(8)))"
    }

    /// Writes until the group stops it, and then flushes.
    package func run(_ pdfWriter: SinkPDFWriter) async {
        let task = Task { [self] in
            while !Task.isCancelled {
                let begin = ContinuousClock.now
                let hasSeenAny: Bool = await poll(pdfWriter)
                let rest = max(Self.pollInterval, (.now - begin) * Self.restFactor)
                do { try await Task.sleep(for: rest) } catch { return }
                guard !hasSeenAny else { continue }
                await loop.waiters.wait(atMost: Self.workerLife) { $0.undeliveredCount > 0 }
                guard loop.snapshot?.undeliveredCount == 0 else { continue }
                await queue.run { pdfWriter.workers.trim() }
                await loop.waiters.wait { $0.undeliveredCount > 0 }
            }
        }
        state.withLock { $0.task = task }
        await awaitShutdown()
        await flush()
    }

    /// Writes all undelivered records when the node shuts down; nothing is written automatically afterwards. What a
    /// sink does not accept in time stays in the ledger. All calls share one deadline.
    package func flush() async {
        let left = Duration.seconds(engine.departure.remainingSeconds ?? 0)
        let (ended, end) = AsyncStream<Void>.makeStream()
        let (deadline, writes) = state.withLock { state in
            state.isStopped = true
            state.task?.cancel()
            let time = min(max(left, Self.flushTime.lowerBound), Self.flushTime.upperBound)
            let deadline = state.flushDeadline ?? .now + time
            state.flushDeadline = deadline
            state.flushEnd = end
            // The sink records the PDFs that are left as owed.
            for (delivery, task) in state.running where delivery.kind == .pdfs { task.cancel() }
            return (deadline, state.running.filter { $0.key.kind == .text }.map(\.value))
        }
        // Not children of this task: a folder that hangs does not notice a cancellation.
        let flush = Task { [self] in
            for write in writes { await write.value }
            await writeEverything()
            end.finish()
        }
        let timer = Task {
            try? await Task.sleep(until: deadline)
            end.finish()
        }
        for await _ in ended {}
        for task in writes + [flush, timer] { task.cancel() }
    }

    /// Has `flush` return at once, now and later.
    package func hasten() {
        state.withLock { state in
            state.flushDeadline = .now
            state.flushEnd?.finish()
        }
    }

    private func writeEverything() async {
        // Its reply comes after the commit of the results that the slots have delivered.
        _ = try? await loop.ask { .delivered($0, []) }
        let (reader, shards) = (reader, ShardSet.all(engine.facts.layout))
        guard let waiting = try? await queue.run({ try reader.undelivered(shards: shards) }) else { return }
        await withDiscardingTaskGroup { group in
            // One after the other at each sink: one that is away does not keep results from the others.
            for batches in Dictionary(grouping: waiting.map(\.batch), by: \.sink).values {
                group.addTask { [self] in
                    for batch in batches where !Task.isCancelled {
                        withTracker(of: batch) { $0.beginLastFlush() }
                        _ = await writeText(batch, shards)
                    }
                }
            }
        }
    }

    /// The problem that currently keeps each batch's results from reaching its sink.
    package var problems: [BatchID: String] { state.withLock { $0.planner.problemsByBatch } }

    /// Starts the delivery tasks that are due. Returns whether any record is undelivered or being written.
    private func poll(_ pdfWriter: SinkPDFWriter) async -> Bool {
        guard let snapshot = loop.snapshot else { return false }
        await cancelWritesOfRemovedBatches()
        var waiting: [UndeliveredBatch] = []
        if snapshot.undeliveredCount > 0, loop.failing == nil {
            let (reader, shards) = (reader, ShardSet.all(engine.facts.layout))
            guard let found = try? await queue.run({ try reader.undelivered(shards: shards) }) else { return true }
            waiting = found
        }
        let (isLeaving, now) = (engine.departure.stage != .serving, loop.now)
        state.withLock { state in
            guard !state.isStopped else { return }
            for delivery in state.planner.plan(waiting, snapshot, isLeaving: isLeaving, at: now) {
                state.running[delivery] = Task { [self] in await perform(delivery, pdfWriter) }
            }
        }
        return snapshot.undeliveredCount > 0 || state.withLock { !$0.running.isEmpty }
    }

    /// A later batch may use the same sink, and must not have its PDFs replaced.
    private func cancelWritesOfRemovedBatches() async {
        let running: [DeliveryPlanner.DeliveryTask: Task<Void, Never>] = state.withLock { $0.running }
        guard !running.isEmpty, let live = try? await queue.run({ [reader] in try reader.sinkBatches() }) else {
            return
        }
        for (delivery, task) in running where !live.contains(where: { $0.batch.id == delivery.batch.id }) {
            task.cancel()
        }
    }

    private func perform(_ delivery: DeliveryPlanner.DeliveryTask, _ pdfWriter: SinkPDFWriter) async {
        let (problem, backsOff): (String?, Bool) =
            switch delivery.kind {
            case .text: (await writeText(delivery.batch, delivery.shards, sinks: pdfWriter.sinks), true)
            case .pdfs: await writePDFs(delivery.batch, delivery.shards, pdfWriter)
            }
        let (id, now) = (delivery.batch.id, loop.now)
        let (before, after) = state.withLock { state in
            let before: String? = state.planner.problemsByBatch[id]
            state.running[delivery] = nil
            state.planner.end(delivery, problem: problem, backsOff: backsOff, at: now)
            return (before, state.planner.problemsByBatch[id])
        }
        guard before != after, !Task.isCancelled else { return }
        if let after {
            engine.logger.warning(
                "results of batch \(id) stay in the cluster; delivery will be retried: \(after)",
                metadata: ["batch": "\(id.name)"])
        } else {
            engine.logger.notice(
                "the sink of batch \(id) is accepting results again", metadata: ["batch": "\(id.name)"])
        }
    }

    /// Reads or changes a batch's `PDFDeliveryTracker` under the lock.
    func withTracker<Value: Sendable>(of batch: Batch, _ body: (inout PDFDeliveryTracker) -> Value) -> Value {
        state.withLock { body(&$0.planner[batch.id]) }
    }

    func nextSegmentStem() -> String {
        let digits = String(segmentCount.add(1, ordering: .relaxed).newValue)
        return "\(session)-\(String(repeating: "0", count: max(0, 6 - digits.count)))\(digits)"
    }

    /// Tells the core that the sink has these, with their lines in one segment.
    func tell(_ stamps: [RecordStamp], segment: String?) async throws {
        for chunk in stamps.chunked(by: Self.toldCount) {
            do {
                _ = try await loop.ask { .delivered($0, chunk, segment: segment) }
            } catch {
                // A ledger that is closed or full must not keep the last results from the sink.
                guard state.withLock({ $0.isStopped }) else { throw error }
            }
        }
    }
}
