// One pass over the pending PDFs of undelivered records. Each file succeeds or fails alone, and holds up no other.

import ClusterModel
import Ledger
import NodeCore
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport

extension SinkWriter {
    private enum Attempt: Sendable {
        case settled
        /// The file waits for another node.
        case awaited
        /// The file will be tried again.
        case postponed(String)
        /// The sink or the cluster has failed.
        case refused(String)
    }

    /// Records of one pass, so that other batches get their turn.
    private static let passCount: Int = 2_000
    /// Refusals after which a pass starts no further file.
    private static let refusalLimit: Int = 8

    /// Writes the PDFs that are due in some shards. Returns why some are left, and whether the sink is to blame.
    func writePDFs(_ batch: Batch, _ shards: ShardSet, _ pdfWriter: SinkPDFWriter) async -> (String?, backsOff: Bool) {
        guard let sink = batch.sink else { return (nil, false) }
        let storage: any SinkStorage
        let files: [[Int64]]
        let begin = ContinuousClock.now
        do {
            storage = try Sink.storage(sink, engine.options.stores).child(batch.id.name)
            files = try await BlockingQueue("sink-owed").run { [self] in try dueFiles(batch, shards) }
            // PDFs have fixed names, and a node behind a network partition may not know of the removal.
            if !files.isEmpty, try await storage.label()?.removed?.contains(batch.identity) == true {
                throw SinkError.removed(batch, from: storage)
            }
        } catch {
            return ("\(error)", true)
        }
        let rested: ContinuousClock.Instant = begin + (.now - begin) * Self.restFactor
        var (postponed, refusals): (String?, [String]) = (nil, [])
        await withTaskGroup(of: Attempt.self) { group in
            func note(_ attempt: Attempt?) {
                if case .postponed(let reason) = attempt { postponed = reason }
                if case .refused(let reason) = attempt { refusals.append(reason) }
            }
            for (number, sequences) in files.enumerated() {
                if number >= pdfWriter.concurrency { note(await group.next()) }
                guard refusals.count < Self.refusalLimit, !Task.isCancelled else { break }
                group.addTask { [self] in await attempt(sequences, of: batch, storage, pdfWriter) }
            }
            while let attempt = await group.next() { note(attempt) }
        }
        try? await Task.sleep(until: rested)
        if let refusal = refusals.first { return (refusal, true) }
        return (postponed ?? (withTracker(of: batch) { $0.hasRetries } ? problems[batch.id] : nil), false)
    }

    /// The sequence numbers of the records whose PDFs are due, by file. Blocks.
    private func dueFiles(_ batch: Batch, _ shards: ShardSet) throws -> [[Int64]] {
        var files: [SourceReference: [Int64]] = [:]
        var (after, count): (Int64, Int) = (0, 0)
        while count < Self.passCount {
            let page = try reader.undelivered(
                batch.id, shards: shards, afterSequence: after, limit: Limits.segmentReadCount)
            guard let last = page.last else { break }
            after = last.sequence
            let now: Instant = loop.now
            for (sequence, record) in withTracker(
                of: batch, { tracker in page.filter { tracker.isDue($0.record.stamp, at: now) } })
            {
                files[record.specification.source, default: []].append(sequence)
                count += 1
            }
        }
        return files.values.sorted { $0[0] < $1[0] }
    }

    private func attempt(_ sequences: [Int64], of batch: Batch, _ storage: any SinkStorage, _ pdfWriter: SinkPDFWriter)
        async
        -> Attempt
    {
        do {
            let parts: [ReadRecord] = try await BlockingQueue("sink-owed").run { [reader] in
                try reader.records(at: sequences).filter { $0.record.outcome != .pending }
            }
            var settled: [ReadRecord] = parts
            do {
                try await pdfWriter.write(parts, of: batch, to: storage) { receipt in
                    withTracker(of: batch) { $0.receipts.append(receipt) }
                }
            } catch is AwaitedLayer {
                let now: Instant = loop.now
                withTracker(of: batch) { tracker in for part in parts { tracker.postpone(part.record.stamp, at: now) } }
                return .awaited
            } catch let failure as Failure where !Task.isCancelled {
                let now: Instant = loop.now
                // An outage of a store says nothing against the file, so its PDF waits as long as a job would.
                let isLocal: Bool = parts.allSatisfy(\.record.specification.source.isPath)
                let timeout: Duration = isLocal ? PDFDeliveryTracker.originalTimeout : engine.options.sourcePatience
                let isFinal: Bool = withTracker(of: batch) { tracker in
                    parts.map { tracker.noteFailure(failure, of: $0.record.stamp, at: now, timeout: timeout) }.contains(
                        true)
                }
                let name: String = parts.first?.record.specification.source.text ?? ""
                guard isFinal else { return .postponed("the PDF of \(name) cannot be made yet: \(failure.text)") }
                // The amended record takes its place. Its earlier state must never be written as delivered.
                let amended: [ReadRecord] = try await pdfWriter.record(failure, of: parts)
                settled.removeAll { part in amended.contains { $0.sequence == part.sequence } }
                withTracker(of: batch) { $0.forget(amended.map(\.record.stamp)) }
            }
            withTracker(of: batch) { tracker in for part in settled { tracker.markPDFDelivered(part.record.stamp) } }
            deliveredPDFCount.add(1, ordering: .relaxed)
            return .settled
        } catch {
            return .refused("\(error)")
        }
    }
}
