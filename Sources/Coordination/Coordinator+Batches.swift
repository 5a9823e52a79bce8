// Making and removing batches.

import ClusterModel

extension Coordinator {
    /// Finds or makes the batch that a client submits to. A removed batch's name can be used again: its tombstone stays
    /// and the new batch is its next generation.
    mutating func open(_ draft: BatchDraft, in step: inout Step<some Ledger>) throws(LedgerError) -> BatchOpening {
        if let complaint = BatchName.complaint(about: draft.name) { return .invalidName(complaint) }
        let known = try step.ledger.batches().filter { $0.id.name == draft.name }
        if let latest = known.max(by: { $0.id.generation < $1.id.generation }), !latest.isRemoved {
            // Who submits to a second pass by its name names none of what it betters.
            guard draft.improves == nil || draft.improves == latest.improves else {
                return .passDiffers(existing: latest)
            }
            return latest.profile == draft.profile ? .opened(latest, isNew: false) : .profileDiffers(existing: latest)
        }
        let generation = known.map(\.id.generation).max().map { $0 + 1 } ?? 0
        let batch = Batch(
            id: BatchID(name: draft.name, generation: generation), profile: draft.profile, language: draft.language,
            version: 1, writer: node, createdSeconds: draft.createdSeconds, sink: draft.sink, improves: draft.improves)
        try merge(Catalogue(batches: [batch]), in: &step)
        publish(Catalogue(batches: [batch]), in: &step)
        return .opened(batch, isNew: true)
    }

    /// Removes a batch and its second passes: tombstones now, everywhere; their records in bounded steps.
    mutating func remove(_ name: String, in step: inout Step<some Ledger>) throws(LedgerError) -> CoordinatorReply {
        let known = try step.ledger.batches().filter { !$0.isRemoved }
        let named = known.filter { $0.id.name == name }.map(\.id).max { $0.generation < $1.generation }
        guard let named else { return .refused("there is no batch \(name)") }
        // One at a time: there may be more of them than one message holds.
        for var batch in known where batch.id == named || batch.improves == named {
            batch.isRemoved = true
            batch.version += 1
            batch.writer = node
            try merge(Catalogue(batches: [batch]), in: &step)
            publish(Catalogue(batches: [batch]), in: &step)
        }
        return .done
    }
}

extension Ledger {
    /// The batches of some records, which go to other nodes with them.
    func batches(of records: [Record]) throws(LedgerError) -> [Batch] {
        var batches: [Batch] = []
        for id in Set(records.map(\.specification.batch)).sorted() {
            if let batch = try batch(id) { batches.append(batch) }
        }
        return batches
    }
}

/// What a batch may be called.
package enum BatchName {
    /// Why a name cannot be used, or nil: 1...200 bytes of letters, digits, signs and single blanks in any script, no `/`, not
    /// beginning with `-` or `.`.
    package static func complaint(about name: String) -> String? {
        let bytes = name.utf8
        guard (1...Limits.batchNameByteCount).contains(bytes.count) else {
            return "a batch name must have 1 to \(Limits.batchNameByteCount) bytes, not \(bytes.count)"
        }
        guard !bytes.contains(UInt8(ascii: "/")), name.unicodeScalars.allSatisfy(isVisible) else {
            return "a batch name must not contain '/', line breaks or invisible characters"
        }
        // What nobody sees when he reads it would have to be typed.
        guard bytes.first != 0x20, bytes.last != 0x20, !name.contains("  ") else {
            return "a batch name must not have leading, trailing or consecutive spaces"
        }
        guard let first = bytes.first, first != UInt8(ascii: "-"), first != UInt8(ascii: ".") else {
            return "a batch name must not begin with '-' or '.'"
        }
        return nil
    }

    private static func isVisible(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator: false
        // Of the blanks only the one of the keyboard.
        case .spaceSeparator: scalar == " "
        default: true
        }
    }
}
