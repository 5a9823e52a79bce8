// Writes what has ended to the sinks of its batches: the records of the shards of which this node is primary
// (docs/guides/sinks.md). A node that drains or stops writes all unsunk records that it holds, at once: the primaries may be
// leaving too.
//
//     unsunk ──read──▶ segment in memory ──write──▶ durable in the sink ──the core is told──▶ sunk
//       ▲                                  │
//       └────────── again, later ◀─────────┘ failed
//
// Invariants:
// - The core hears of a record only after the segment that has it is durable. A node that dies between the two writes it
//   again: a record may be in several segments, never in none.
// - No two segments have one name: it is made of chance that is drawn at each start, and a number.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeEngine
import NodeSupport
import ObjectStorage
import Results
import ServiceLifecycle
import Synchronization
import SystemSupport
import Wire

/// The writer of one node.
package final class SinkWriter: Service {
    /// How writing the records of one batch goes.
    private struct Progress {
        /// When something of the batch was first there to be written.
        let first = ContinuousClock.now
        /// Since when something has been waiting; nil while nothing is.
        var since: ContinuousClock.Instant?
        /// The write that is under way.
        var task: Task<Void, Never>?
        var failureCount = 0
        var nextTry = ContinuousClock.now
        /// Why it did not work last; empty when it did.
        var trouble = ""

        var isWriting: Bool { task != nil }
    }

    private struct State {
        var batches: [BatchID: Progress] = [:]
        var task: Task<Void, Never>?
        var nextNumber = 1
        /// No more writes begin by themselves.
        var isStopped = false
        /// When the last flush is given up; set by the first.
        var flushDeadline: ContinuousClock.Instant?
        /// Ends the wait for the flush that is under way.
        var flushEnd: AsyncStream<Void>.Continuation?
    }

    private static let lookInterval = Duration.milliseconds(250)
    /// Looking takes time with what is unsunk: it gets a twentieth of it at most.
    private static let restFactor = 20
    /// How long the last records of a batch wait for others that may follow: a hundredth of the time that the batch has
    /// taken, so that a watch does not write a segment for each file.
    private static let shortestRest = Duration.milliseconds(500)
    private static let longestRest = Duration.seconds(30)
    /// How long a record waits for others to share a segment with, while its batch goes on.
    private static let patience = Duration.seconds(300)
    /// Records of which the core is told at once: it rewrites the result of each in one transaction.
    private static let toldCount = 256
    /// Jobs of one segment whose PDFs are made. All of them are made again if the segment cannot be written.
    private static let documentCount: Int = 1_000
    /// Batches of which it is remembered how writing them went.
    private static let rememberedCount = 1_000
    /// Between two segments of a batch while the node drains.
    private static let drainRest = Duration.seconds(1)
    /// How long a node that ends waits for its sinks: what is left of its deadline, within these bounds.
    package static let flushTime = Duration.seconds(3)...Duration.seconds(30)
    private static let retryBase = Duration.seconds(1)
    private static let retryCeiling = Duration.seconds(120)

    private let facts: NodeFacts
    private let loop: StepLoop
    private let reader: LedgerReader
    private let stores: RemoteStores
    private let departure: Departure
    private let documents: SinkDocuments
    private let nodeName: @Sendable (NodeID) -> String
    private let logger: Logger
    private let session: String
    private let queue = BlockingQueue("sink-segments")
    private let state = Mutex(State())

    package init(
        facts: NodeFacts, loop: StepLoop, reader: LedgerReader, stores: RemoteStores, departure: Departure,
        documents: SinkDocuments, logger: Logger, nodeName: @escaping @Sendable (NodeID) -> String
    ) {
        self.facts = facts
        self.loop = loop
        self.reader = reader
        self.stores = stores
        self.departure = departure
        self.documents = documents
        self.logger = logger
        self.nodeName = nodeName
        var random = SystemRandomNumberGenerator()
        session =
            "\(facts.id.description.prefix(8))-\(HexText.text(Bits128(high: random.next(), low: 0).bytes.prefix(8)))"
    }

    /// Writes until the group stops it, and then flushes.
    package func run() async {
        let task = Task { [self] in
            while !Task.isCancelled {
                let begin = ContinuousClock.now
                await look()
                let rest = max(Self.lookInterval, (.now - begin) * Self.restFactor)
                do { try await Task.sleep(for: rest) } catch { return }
                guard loop.snapshot?.unsunkCount == 0 else { continue }
                state.withLock { forget(except: [], &$0) }
                await loop.waiters.wait { $0.unsunkCount > 0 }
            }
        }
        state.withLock { $0.task = task }
        await awaitShutdown()
        await flush()
    }

    /// Writes all unsunk records of this node, which is ending; nothing is written by itself afterwards. What a sink does not
    /// take in time stays in the ledger. All calls share one deadline.
    package func flush() async {
        let left = Duration.seconds(departure.remainingSeconds ?? 0)
        let (ended, end) = AsyncStream<Void>.makeStream()
        let (deadline, writes) = state.withLock { state in
            state.isStopped = true
            state.task?.cancel()
            let time = min(max(left, Self.flushTime.lowerBound), Self.flushTime.upperBound)
            let deadline = state.flushDeadline ?? .now + time
            state.flushDeadline = deadline
            state.flushEnd = end
            return (deadline, state.batches.values.compactMap(\.task))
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
        _ = try? await loop.ask { .sunk($0, []) }
        let (reader, shards) = (reader, ShardSet.all(facts.layout))
        guard let waiting = try? await queue.run({ try reader.unsunk(shards: shards) }) else { return }
        await withDiscardingTaskGroup { group in
            // One after the other at each sink: one that is away does not keep results from the others.
            for batches in Dictionary(grouping: waiting.map(\.batch), by: \.sink).values {
                group.addTask { [self] in
                    for batch in batches where !Task.isCancelled { await write(batch, shards) }
                }
            }
        }
    }

    /// What keeps the results of batches from their sinks now.
    package var troubles: [BatchID: String] {
        state.withLock { $0.batches.compactMapValues { $0.trouble.isEmpty ? nil : $0.trouble } }
    }

    // MARK: Looking

    /// Begins to write the batches that are due.
    private func look() async {
        guard let snapshot = loop.snapshot, snapshot.unsunkCount > 0, loop.failing == nil else {
            return state.withLock { forget(except: [], &$0) }
        }
        let isLeaving = departure.stage != .serving
        let (reader, shards) = (reader, isLeaving ? ShardSet.all(facts.layout) : snapshot.primaryShards)
        guard let waiting = try? await queue.run({ try reader.unsunk(shards: shards) }) else { return }
        state.withLock { state in
            forget(except: Set(waiting.map(\.batch.id)), &state)
            for entry in waiting {
                guard isDue(entry, isLeaving: isLeaving, &state) else { continue }
                state.batches[entry.batch.id]?.task = Task { [self] in await write(entry.batch, shards) }
            }
        }
    }

    /// Nothing waits of the other batches: it was written, here or by others, or removed.
    private func forget(except known: Set<BatchID>, _ state: inout State) {
        for id in state.batches.keys where !known.contains(id) {
            state.batches[id]?.since = nil
            state.batches[id]?.trouble = ""
        }
        if state.batches.count > Self.rememberedCount {
            state.batches = state.batches.filter { $0.value.since != nil || $0.value.isWriting }
        }
    }

    /// Whether a batch is to be written now. Notes since when it has been waiting.
    private func isDue(_ waiting: UnsunkBatch, isLeaving: Bool, _ state: inout State) -> Bool {
        var progress = state.batches[waiting.batch.id] ?? Progress()
        let now = ContinuousClock.now
        let since = progress.since ?? now
        progress.since = since
        let rest = min(max(Self.shortestRest, (now - progress.first) / 100), Self.longestRest)
        let isDue =
            isLeaving || waiting.count >= Limits.segmentRecordCount
            || now - since >= (waiting.pendingCount == 0 ? rest : Self.patience)
        let isFree = state.batches.values.count(where: \.isWriting) < Limits.sinkWriterCount && !state.isStopped
        state.batches[waiting.batch.id] = progress
        return isDue && isFree && !progress.isWriting && now >= progress.nextTry
    }

    // MARK: Writing

    private func write(_ batch: Batch, _ shards: ShardSet) async {
        var trouble = ""
        do {
            guard let sink = batch.sink else { return }
            let place = try Sink.storage(sink, stores).child(batch.id.name)
            var afterSequence: Int64 = 0
            while !Task.isCancelled {
                let after = afterSequence
                let segment = try await queue.run { [self] in try makeSegment(batch, shards, afterSequence: after) }
                guard let last = segment.lastSequence else { break }
                afterSequence = last
                let held: [JobKey: String] = try await documents.write(segment.layered, to: place)
                if let problem = held.values.min() { trouble = problem }
                let stamps: [RecordStamp] = segment.stamps.filter { held[$0.key] == nil }
                // The same lines would be written again at each try.
                if !segment.bytes.isEmpty, !stamps.isEmpty {
                    let name = nextName()
                    try await place.write(SegmentSummary.name(ofSegment: name), segment.summary)
                    try await place.write(name, segment.bytes)
                }
                try await tell(stamps)
                if let damage = segment.damage { trouble = damage }
            }
        } catch {
            trouble = "\(error)"
        }
        note(trouble, of: batch)
    }

    private func nextName() -> String {
        let number = state.withLock { state in
            defer { state.nextNumber += 1 }
            return state.nextNumber
        }
        let digits = String(number)
        return
            "\(session)-\(String(repeating: "0", count: max(0, 6 - digits.count)))\(digits)\(SegmentWriter.nameEnding)"
    }

    private struct Segment: Sendable {
        /// Empty where nothing has to be written.
        var bytes: [UInt8] = []
        var summary: [UInt8] = []
        var stamps: [RecordStamp] = []
        /// The jobs whose PDFs are to be made.
        var layered: [SinkDocuments.Job] = []
        /// Nil when there was nothing left.
        var lastSequence: Int64?
        /// A result that cannot be read: it stays where it is.
        var damage: String?
    }

    /// Reads the next unsunk records, until there are enough for a segment. Blocks.
    private func makeSegment(_ batch: Batch, _ shards: ShardSet, afterSequence: Int64) throws -> Segment {
        var segment = Segment()
        let writer = try SegmentWriter()
        var summary = SegmentSummary()
        let hasLayers: Bool = batch.profile.outputs.contains(.pdfLayer)
        while writer.byteCount < Limits.segmentByteCount, !summary.isFull, segment.layered.count < Self.documentCount {
            let page = try reader.unsunk(
                batch.id, shards: shards, afterSequence: segment.lastSequence ?? afterSequence,
                limit: Limits.segmentReadCount, byteLimit: Limits.segmentReadByteCount)
            guard let last = page.last else { break }
            segment.lastSequence = last.sequence
            // One that was retried since is not unsunk any more.
            for entry in page where entry.record.outcome != .pending {
                let result: JobResult?
                do throws(ResultCodecError) {
                    result = try entry.result.map { stored throws(ResultCodecError) in
                        try ResultCodec.decode(stored.body)
                    }
                } catch {
                    segment.damage = "the result of job \(entry.record.key) is damaged: \(error)"
                    continue
                }
                // A remainder says by itself that some sink has the whole: what it adds to that is written.
                let lineCount = writer.lineCount
                try writer.add(SegmentRecord(entry.record, result, node: result.map { nodeName($0.node) }))
                if writer.lineCount > lineCount {
                    // A sink is read by others. The submission that resumes from it brings its own signature.
                    var record: Record = entry.record
                    record.specification.signedURL = nil
                    try summary.add(
                        SunkJob(
                            kind: result?.isWhole ?? true ? .whole : .readings, record: record,
                            remainder: entry.result.flatMap(ResultCodec.remainder)))
                }
                if hasLayers, result?.isWhole ?? true {
                    segment.layered.append(SinkDocuments.Job(entry.record, result))
                }
                segment.stamps.append(entry.record.stamp)
            }
        }
        if writer.lineCount > 0 { (segment.bytes, segment.summary) = (try writer.finish(), try summary.finish()) }
        return segment
    }

    /// Tells the core that the sink has these.
    private func tell(_ stamps: [RecordStamp]) async throws {
        var rest = stamps[...]
        while !rest.isEmpty {
            let chunk = Array(rest.prefix(Self.toldCount))
            rest = rest.dropFirst(Self.toldCount)
            do {
                _ = try await loop.ask { .sunk($0, chunk) }
            } catch {
                // A ledger that is closed or full must not keep the last results from the sink.
                guard state.withLock({ $0.isStopped }) else { throw error }
            }
        }
    }

    private func note(_ trouble: String, of batch: Batch) {
        let isLeaving = departure.stage != .serving
        let before = state.withLock { state in
            var progress = state.batches[batch.id] ?? Progress()
            let before = progress.trouble
            progress.task = nil
            progress.since = nil
            progress.trouble = trouble
            progress.failureCount = trouble.isEmpty ? 0 : progress.failureCount + 1
            if !trouble.isEmpty {
                let wait = Self.retryBase * (1 << min(progress.failureCount - 1, 10))
                progress.nextTry = .now + min(wait, Self.retryCeiling)
            } else if isLeaving {
                progress.nextTry = .now + Self.drainRest
            }
            state.batches[batch.id] = progress
            return before
        }
        guard trouble != before else { return }
        if trouble.isEmpty {
            logger.notice(
                "the sink of batch \(batch.id) is accepting results again", metadata: ["batch": "\(batch.id.name)"])
        } else {
            logger.warning(
                "results of batch \(batch.id) stay in the cluster; delivery will be retried: \(trouble)",
                metadata: ["batch": "\(batch.id.name)"])
        }
    }
}
