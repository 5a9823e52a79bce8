// Tracks the two halves of delivering a result that has a PDF: its line in a segment, and the PDF itself. They reach
// the sink in either order.
//
// Invariants:
// - A line is written as `pdfPending` unless its PDF is in the sink, so that another cluster knows which PDFs to write.
// - A record stays undelivered until both halves are in the sink and the sink records that. Other nodes can therefore
//   see what is missing, and the tracker need not outlive the process.
// - A line is written once. While the tracker is full, further lines therefore wait for their PDFs or for room.

package import ClusterModel
internal import Coordination

/// Tracks which lines and PDFs one node has written for the undelivered records of a batch, and retries failed PDFs.
package struct PDFDeliveryTracker: Sendable {
    /// What a record needs from the writer of segments.
    package enum Step: Hashable, Sendable {
        /// Its line. It is delivered then, unless the PDF is still owed.
        case write(isOwed: Bool)
        /// A receipt for its PDF, after which it is delivered.
        case confirm
        case wait
    }

    /// Attempts at a PDF that fails for a reason that may pass.
    package static let attemptCount: Int = 3
    /// How long a local source file may be unreachable before its PDF fails permanently. `retry` makes such a PDF again.
    package static let originalTimeout: Duration = .seconds(3_600)

    /// With the name of the segment, if it is known.
    private var written: [RecordStamp: String?] = [:]
    private var deliveredPDFs: Set<RecordStamp> = []
    private var retries = Duties<RecordStamp>(.sink)
    private var attempts: [RecordStamp: Int] = [:]

    /// The receipts that the sink does not have yet, the oldest first.
    package var receipts: [SinkReceipt] = []

    private let capacity: Int
    private var isFlushing: Bool = false

    /// - Parameter capacity: lines whose PDFs may be owed. The segment that reaches this number is completed.
    package init(capacity: Int = Limits.trackedPDFCount) { self.capacity = capacity }

    /// How many of so many undelivered records have a line that can be written now, at most.
    package func writableCount(of backlog: Int) -> Int {
        min(backlog - written.count, max(0, capacity - written.count) + deliveredPDFs.count)
    }

    /// The number of tracked records whose PDF is in the sink, or that need none.
    package var deliveredPDFCount: Int { deliveredPDFs.count }
    /// The stamps of all tracked records, for `forget`.
    package var stamps: Set<RecordStamp> { deliveredPDFs.union(written.keys).union(attempts.keys) }

    /// Whether a record's end may change its file's PDF. Even a failure does, if the file's other parts are done.
    ///
    /// - Parameter hasLayer: false for a stub, whose PDF is in the sink.
    package static func concernsPDF(_ record: Record, hasLayer: Bool) -> Bool {
        guard record.outcome != .done else { return hasLayer && !record.lacksPDF }
        let hasNoParts: Bool = record.specification.pages == .all && record.attempts == 0 && record.epoch == 0
        return !hasNoParts && !record.part.isBeyondEnd
    }

    /// Who makes the PDF of a split file when one of its parts has ended.
    package enum Turn: Hashable, Sendable {
        case now
        /// A part that has yet to end owes it then.
        case laterPart
        /// The part still owes it. Those that are missing may come back from the sink as delivered, and would owe nothing.
        case retry
        /// The first part ended before it had admitted the others. It owes the PDF if it is retried.
        case nobody
    }

    /// - Parameter file: the parts that the cluster has at this moment.
    package static func turn(for file: FileResult) -> Turn {
        if file.hasEnded { return .now }
        if file.parts.contains(where: { $0.outcome == .pending }) { return .laterPart }
        return file.parts.contains { $0.pages == .all && $0.outcome != .done } ? .nobody : .retry
    }

    /// The record that says of a done job that its PDF cannot be made, or with a nil `damage` that it is to be made again.
    ///
    /// - Parameter result: the whole result, which says the same.
    package static func amendment(of record: Record, result: StoredResult, damage: String?) -> Submission {
        var next: Record = record
        next.epoch = NextEpoch.sameResult(after: record.epoch)
        next.end(with: result, damage: damage)
        return Submission(
            key: record.key, specification: record.specification,
            sinkEntry: RecordCopy(sequence: 0, record: next, result: result), isRestored: true)
    }

    /// - Parameter concernsPDF: true where the record's result has not been read yet.
    package func step(for stamp: RecordStamp, concernsPDF: Bool = true) -> Step {
        let isOwed: Bool = concernsPDF && !deliveredPDFs.contains(stamp)
        if written[stamp] != nil { return isOwed ? .wait : .confirm }
        return isOwed && written.count >= capacity && !isFlushing ? .wait : .write(isOwed: isOwed)
    }

    /// Lets every line be written, because the process is about to exit.
    package mutating func beginLastFlush() { isFlushing = true }

    /// Notes that the sink has the lines of these records as `pdfPending`.
    package mutating func noteWritten(_ stamps: [RecordStamp], in segment: String? = nil) {
        guard written.count < capacity || !isFlushing else { return }
        for stamp in stamps { written.updateValue(segment, forKey: stamp) }
    }

    /// The segment that has the line of a record whose PDF was pending.
    package func segment(of stamp: RecordStamp) -> String? { written[stamp] ?? nil }

    /// These records are delivered, or are no longer this node's to deliver.
    package mutating func forget(_ stamps: some Sequence<RecordStamp>) {
        for stamp in stamps {
            written.removeValue(forKey: stamp)
            settle(stamp)
            deliveredPDFs.remove(stamp)
        }
    }

    /// Whether the record's PDF is to be made now.
    package mutating func isDue(_ stamp: RecordStamp, at now: Instant) -> Bool {
        guard !deliveredPDFs.contains(stamp) else { return false }
        guard attempts[stamp] == nil else { return retries.isTurn(stamp, at: now) }
        return deliveredPDFs.count + attempts.count < capacity || written[stamp] != nil
    }

    /// Notes that the sink has a record's PDF, or that the record needs none.
    package mutating func markPDFDelivered(_ stamp: RecordStamp) {
        settle(stamp)
        deliveredPDFs.insert(stamp)
    }

    /// Takes the failure of a PDF. Returns whether it is final, and must be recorded with an `amendment`.
    ///
    /// - Parameter timeout: how long the original may be unreachable.
    package mutating func noteFailure(
        _ failure: Failure, of stamp: RecordStamp, at now: Instant, timeout: Duration = originalTimeout
    ) -> Bool {
        retries.fail(stamp, at: now)
        let isUnreachable: Bool = failure.code == .sourceUnreachable
        attempts[stamp, default: 0] += isUnreachable ? 0 : 1
        if isUnreachable { return retries.age(of: stamp, at: now) >= timeout }
        return !failure.code.isTransient || attempts[stamp, default: 0] >= Self.attemptCount
    }

    /// Has the record's PDF tried again later, without counting a failure.
    package mutating func postpone(_ stamp: RecordStamp, at now: Instant) {
        retries.fail(stamp, at: now)
        if attempts[stamp] == nil { attempts[stamp] = 0 }
    }

    /// Whether some PDF is waiting for another attempt.
    package var hasRetries: Bool { !attempts.isEmpty }

    private mutating func settle(_ stamp: RecordStamp) {
        retries.succeed(stamp)
        attempts[stamp] = nil
    }
}
