// Compares the objects of a simulated sink with their receipts, as `SinkAudit` does.

internal import ClusterModel
internal import NodeCore

extension SimulatedSinkShell {
    /// Performs `SinkRequest.auditSegments`.
    func auditSegments(of label: SinkLabel, readsAll: Bool, records: Bool, then next: @escaping (String?) -> Void) {
        let names: [String] = location.jobFiles(of: label)
            .filter { $1.isSegment && $1.isWhole && (readsAll || $1.condition == .overwritten) }.keys.sorted()
        guard !names.isEmpty else { return next(nil) }
        send(.read("segments")) {
            names.filter { location.objects[$0]?.condition != .intact }
        } then: { unreadable in
            guard unreadable.allSatisfy({ location.objects[$0].map { $0.condition != .archived } == true }) else {
                return fail(OperationError("a segment is absent or archived"))
            }
            guard records, let first = unreadable.first else { return next(unreadable.first) }
            send(.write("marks"), { world.store[id.name].mark(unreadable) }, then: { next(first) })
        }
    }

    /// Changes whenever a PDF is lost or written again after a loss.
    var pdfListing: UInt64 { world.store.lostPDFs.reduce(0) { $0 &+ InventoryHash.of($1.high, $1.low) } }

    /// Performs `SinkRequest.auditPDFs`.
    func auditPDFs(of index: SimulatedIndex) -> PDFAudit {
        var audit = PDFAudit()
        audit.listing = pdfListing
        for source in index.sources where !world.store.lostPDFs.isEmpty {
            let lines: [Record] = index.jobs(of: source).map(\.record)
            let isLost: Bool = !world.store.lostPDFs.isDisjoint(with: lines.compactMap(\.resultDigest))
            if isLost, SinkReceipt.results(ofFile: lines) != nil { audit.lost.append(lines[0]) }
        }
        return audit
    }

    /// Performs `SinkRequest.remakePDFs`.
    func remakePDFs(of lines: [Record], _ index: SimulatedIndex, then next: @escaping () -> Void) {
        records { records, _ in
            let lost: [Record] = records.filter { record in
                record.specification.pages == .all
                    && lines.contains { $0.specification.source == record.specification.source }
            }
            admit(
                lost.compactMap { record in
                    index.result(of: record).map { PDFDeliveryTracker.amendment(of: record, result: $0, damage: nil) }
                }, then: next)
        }
    }
}
