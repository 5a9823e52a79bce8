// Segments, the journal entries for PDFs that came after their lines, and the receipts for both kinds of object.

import ClusterModel
import Ledger
import NodeCore
import NodeEngine
import NodeSupport
import Results
import SystemSupport
import Wire

extension SinkWriter {
    /// What is written at once.
    private struct Segment: Sendable {
        /// Empty where there is nothing to write.
        var lines: [UInt8] = []
        var sha256: String = ""
        var summary: [UInt8] = []
        var receipts: [UInt8] = []
        /// The records that the sink has in full afterwards, those whose PDFs it is still owed, and all that were read.
        var delivered: [RecordStamp] = []
        var owed: [RecordStamp] = []
        var seen: [RecordStamp] = []
        /// Nil when there was nothing left.
        var lastSequence: Int64?
        /// A result that cannot be read: it stays where it is.
        var damage: String?
        /// Records whose stubs lack some of their corrections. They stay undelivered until those are applied.
        var uncorrected: [Record] = []
    }

    /// Writes the undelivered records of some shards to the batch's sink. Returns why some are left.
    ///
    /// - Parameter sinks: nil while the node shuts down.
    func writeText(_ batch: Batch, _ shards: ShardSet, sinks: BatchSinks? = nil) async -> String? {
        guard let sink = batch.sink else { return nil }
        var problem: String?
        do {
            let storage = try Sink.storage(sink, engine.options.stores).child(batch.id.name)
            var gone: Set<RecordStamp> = withTracker(of: batch) { $0.stamps }
            var afterSequence: Int64 = 0
            while !Task.isCancelled {
                let after = afterSequence
                let segment = try await queue.run { [self] in try makeSegment(batch, shards, afterSequence: after) }
                guard let last = segment.lastSequence else {
                    // The lines of shards that this node delivers only at times must not be written again each time.
                    let others: [RecordStamp] = gone.filter { !shards.contains($0.key) }
                    gone.subtract(try await queue.run { [reader] in try reader.undelivered(among: others) })
                    withTracker(of: batch) { $0.forget(gone) }
                    break
                }
                afterSequence = last
                gone.subtract(segment.seen)
                let name: String? = segment.lines.isEmpty ? nil : try await write(segment, of: batch, to: storage)
                withTracker(of: batch) { $0.noteWritten(segment.owed, in: name) }
                if !segment.receipts.isEmpty {
                    let random = Bits128(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max))
                    let journal = SinkJournal(of: try await storage.label())
                    try await storage.write(journal.name(random, identity: batch.identity), segment.receipts)
                }
                try await writeReceipts(of: batch, to: storage)
                let bySegment: [String?: [RecordStamp]] = withTracker(of: batch) { tracker in
                    Dictionary(grouping: segment.delivered) { tracker.segment(of: $0) ?? name }
                }
                for (name, stamps) in bySegment { try await tell(stamps, segment: name) }
                withTracker(of: batch) { $0.forget(segment.delivered) }
                problem = segment.damage ?? problem
                if !segment.uncorrected.isEmpty { try await sinks?.showCorrections(of: segment.uncorrected, in: batch) }
            }
        } catch {
            problem = "\(error)"
        }
        return problem
    }

    /// Writes the summary and then the lines. Returns the name of the segment.
    private func write(_ segment: Segment, of batch: Batch, to storage: any SinkStorage) async throws -> String {
        let name: String = SinkName.segment(nextSegmentStem(), identity: batch.identity, byteCount: segment.lines.count)
        try await storage.write(SegmentSummary.name(ofSegment: name), segment.summary)
        try Task.checkCancellation()
        let receipt = SinkReceipt(try await storage.write(name, segment.lines), sha256: segment.sha256)
        withTracker(of: batch) { $0.receipts.append(receipt) }
        return name
    }

    /// Comes before the core is told, so that a check of a finished batch has nothing to read. Receipts that are not
    /// written cost only that.
    private func writeReceipts(of batch: Batch, to storage: any SinkStorage) async throws {
        let receipts: [SinkReceipt] = withTracker(of: batch) { exchange(&$0.receipts, with: []) }
        for start in stride(from: 0, to: receipts.count, by: SinkReceipt.fileCount) {
            do { try await storage.write(Array(receipts[start...].prefix(SinkReceipt.fileCount))) } catch {
                withTracker(of: batch) { $0.receipts += receipts[start...] }
                throw error
            }
        }
    }

    /// Reads the next undelivered records, until there are enough for a segment. Blocks.
    private func makeSegment(_ batch: Batch, _ shards: ShardSet, afterSequence: Int64) throws -> Segment {
        var segment = Segment()
        let writer = try SegmentWriter()
        var (summary, receipts) = (SegmentSummary(), SegmentSummary())
        let hasLayers: Bool = batch.profile.outputs.contains(.pdfLayer)
        var page: ArraySlice<(sequence: Int64, record: Record)> = []
        while writer.byteCount < Limits.segmentByteCount, !summary.isFull, !receipts.isFull {
            if page.isEmpty {
                page = try reader.undelivered(
                    batch.id, shards: shards, afterSequence: segment.lastSequence ?? afterSequence,
                    limit: Limits.segmentReadCount)[...]
            }
            guard let (sequence, listed) = page.popFirst() else { break }
            segment.lastSequence = sequence
            if hasLayers {
                segment.seen.append(listed.stamp)
                if withTracker(of: batch, { $0.step(for: listed.stamp) }) == .wait { continue }
            }
            // A record that was removed or retried since the listing no longer awaits delivery.
            guard let entry = try reader.records(at: [sequence]).first, entry.record.outcome != .pending else {
                continue
            }
            let (record, stamp) = (entry.record, entry.record.stamp)
            let result: JobResult?
            do throws(ResultCodecError) {
                result = try entry.result.map { stored throws(ResultCodecError) in try ResultCodec.decode(stored.body) }
            } catch {
                segment.damage = "the result of job \(record.key) is damaged: \(error)"
                continue
            }
            if let result, !result.isWhole, result.corrections != record.corrections {
                segment.uncorrected.append(record)
                continue
            }
            let concernsPDF: Bool =
                hasLayers && PDFDeliveryTracker.concernsPDF(record, hasLayer: result?.isWhole ?? false)
            switch hasLayers
                ? withTracker(of: batch, { $0.step(for: stamp, concernsPDF: concernsPDF) }) : .write(isOwed: false)
            {
            case .wait: break
            case .confirm:
                try receipts.add(
                    SinkEntry(kind: .pdfDelivered, record: record, stub: entry.result.flatMap(ResultCodec.stub)))
                segment.delivered.append(stamp)
            case .write(let isOwed):
                // A stub implies that some sink has the whole result, so only what it adds to that is written.
                let lineCount = writer.lineCount
                try writer.add(SegmentRecord(record, result, node: result.map { engine.nodeName($0.node) }))
                if writer.lineCount > lineCount {
                    try summary.add(
                        SinkEntry(
                            kind: isOwed ? .pdfPending : result?.isWhole ?? true ? .whole : .readings, record: record,
                            stub: isOwed ? entry.result : entry.result.flatMap(ResultCodec.stub)))
                }
                if isOwed { segment.owed.append(stamp) } else { segment.delivered.append(stamp) }
            }
        }
        if writer.lineCount > 0 { (segment.lines, segment.summary) = (try writer.finish(), try summary.finish()) }
        segment.sha256 = StreamDigest.sha256(of: segment.lines)
        if !receipts.isEmpty { segment.receipts = try receipts.finish() }
        return segment
    }
}
