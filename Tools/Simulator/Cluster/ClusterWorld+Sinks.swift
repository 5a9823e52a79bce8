// The shell of a simulated node that writes results to the sink of their batches, as `SinkWriter` does, and what the sink has.

internal import ClusterModel
internal import Coordination

/// What a line of a sink is about. Equal results have equal texts.
struct SunkLine: Hashable {
    let key: JobKey
    let epoch: UInt32
    let outcome: Outcome
    let digest: Bits128?

    init(_ record: Record) {
        key = record.key
        epoch = record.epoch
        outcome = record.outcome
        digest = record.resultDigest
    }
}

extension ClusterWorld {
    /// Lets a node write what is unsunk with it, from time to time, as long as its process lives.
    func writeToSink(_ node: ClusterNode, _ life: Int) {
        guard node.life == life, let core = node.core else { return }
        after(chance.uniform(.milliseconds(200), .seconds(3))) { $0.writeToSink(node, life) }
        guard !world.isHeldUp(node.member), !node.disk.isFull else { return }
        var lines: [SunkLine] = []
        var stamps: [RecordStamp] = []
        do throws(LedgerError) {
            for (_, key) in try node.disk.unsunk(afterSequence: 0, limit: Limits.sunkCount) {
                guard core.snapshot.drain != nil || core.snapshot.primaryShards.contains(key),
                    let record = try node.disk.record(key)
                else { continue }
                stamps.append(record.stamp)
                // A remainder says by itself that the sink has the whole.
                if try node.disk.result(key)?.body.isEmpty != true { lines.append(SunkLine(record)) }
            }
        } catch { return violate(.ledger, "\(node.name) cannot read: \(error)") }
        guard !stamps.isEmpty else { return }
        if settings.sabotage.contains(.sinkBeforeDurable) { noteSunk(stamps, by: node) }
        after(chance.uniform(.milliseconds(10), .seconds(4))) { world in
            // The store is away now and then; a node that ends may have written and not said it.
            guard world.chance.happens(0.8), node.life == life || world.chance.happens(0.5) else { return }
            world.sunk.formUnion(lines)
            if node.life == life { world.noteSunk(stamps, by: node) }
        }
    }

    private func noteSunk(_ stamps: [RecordStamp], by node: ClusterNode) {
        let request = RequestID(client.nextRequest)
        client.nextRequest += 1
        take(.sunk(request, stamps), by: node)
    }

    // MARK: Checking

    /// What lost its text in a step is in the sink.
    func checkSunk(_ records: [Record], by node: ClusterNode) {
        for record in records where !sunk.contains(SunkLine(record)) {
            violate(.sink, "\(node.name) dropped the text of \(ClusterText.text(record)), which no sink has")
        }
    }

    /// Whose records are not in the sink, or not known to be there; nil when all are.
    func unsunk() -> String? {
        guard settings.writesToSinks else { return nil }
        for node in running {
            do throws(LedgerError) {
                let count = try node.disk.unsunkCount()
                if count > 0 { return "\(count) records are unsunk at \(node.name)" }
            } catch { return "\(node.name) cannot read: \(error)" }
        }
        return nil
    }

    /// Everything that has ended is in the sink, and its text nowhere else. A second pass has no sink: its better results
    /// get there as those of the first batch.
    func checkSink(_ record: Record, _ holders: [ClusterNode]) {
        guard settings.writesToSinks, record.outcome != .pending, jobs[record.key]?.first == nil else { return }
        if !sunk.contains(SunkLine(record)) { violate(.sink, "\(ClusterText.text(record)) is not in the sink") }
        for node in holders where record.outcome == .done {
            do throws(LedgerError) {
                if try node.disk.result(record.key)?.body.isEmpty == false {
                    violate(.sink, "\(node.name) has the text of \(ClusterText.text(record)) yet")
                }
            } catch { violate(.ledger, "\(node.name) cannot read: \(error)") }
        }
    }
}
