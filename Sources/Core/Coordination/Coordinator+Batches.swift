// Creates and removes batches, and validates their names. A removed batch leaves a tombstone, and a batch that reuses
// its name gets a later generation.

import ClusterModel

extension Coordinator {
    /// Finds or makes the batch that a client submits to. A removed batch's name can be used again: its tombstone stays
    /// and the new batch is its next generation.
    mutating func open(_ draft: BatchDraft, in step: inout Step<some Ledger>) throws(LedgerError) -> BatchOpening {
        if let complaint = BatchName.complaint(about: draft.name) { return .invalidName(complaint) }
        let known = try step.ledger.batches().filter { $0.id.name == draft.name }
        // Clusters that have merged may have several live batches of one name.
        // A backup may have such twins too, so a restore continues only the batch that it was taken of.
        let live = known.filter { !$0.isRemoved && (draft.restoredGeneration == nil || draft.describes($0)) }
        let alike = live.last { $0.profile == draft.profile && $0.sink == draft.sink }
        if let latest = alike ?? live.last {
            // Who submits to a second pass by its name names none of what it betters.
            guard draft.improves == nil || draft.improves == latest.improves else {
                return .passDiffers(existing: latest)
            }
            return latest.profile == draft.profile ? .opened(latest, isNew: false) : .profileDiffers(existing: latest)
        }
        try beginLineage(ledger: step.ledger)
        // Every node may create the pass of a reader on its own. They must all mean the same creation, or one that is late
        // would bring back a pass that was removed.
        let nonce = InventoryHash.of(processIdentity, takeNumber()) | 1
        let own = BatchCreation(seconds: draft.createdSeconds, nonce: nonce)
        let creations: [BatchCreation] = draft.improves == nil ? [own, draft.predecessor].compactMap(\.self) : []
        let batch = Batch(
            id: BatchID(name: draft.name, generation: Self.generation(for: draft, after: known.last?.id.generation)),
            profile: draft.profile, language: draft.language, version: 1, writer: node,
            createdSeconds: draft.createdSeconds, sink: draft.sink, improves: draft.improves, creations: creations)
        try merge(Catalogue(batches: [batch]), in: &step)
        publish(Catalogue(batches: [batch]), in: &step)
        return .opened(batch, isNew: true)
    }

    /// The generation of a new batch. It depends on the options, so that nodes which do not know of each other create the
    /// same batch for the same options and different batches for different ones.
    private static func generation(for draft: BatchDraft, after latest: UInt32?) -> UInt32 {
        let next = latest.map { $0 + 1 } ?? 0
        if let restored = draft.restoredGeneration, restored >= next, restored < 1 << 30 { return restored }
        guard draft.improves == nil, draft.profile != .standard || draft.sink != nil, next < 1 << 30 else {
            return next
        }
        let options = "\(draft.profile.canonicalText(language: "")) \(draft.profile.reader ?? "") \(draft.sink ?? "")"
        return next + 1 + UInt32(InventoryHash.of(options.utf8) % 0xFFFF)
    }

    /// Removes a batch and its second passes: tombstones now, everywhere; their records in bounded steps.
    ///
    /// - Parameter generation: nil for the latest live batch of that name.
    mutating func remove(
        _ name: String, generation: UInt32?, _ removal: BatchRemoval, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> CoordinatorReply {
        let known = try step.ledger.batches().filter { !$0.isRemoved }
        let named = known.map(\.id).last { $0.name == name && $0.generation == (generation ?? $0.generation) }
        guard let named else { return .refused("there is no batch \(name)") }
        // One at a time: there may be more of them than one message holds.
        for batch in known where batch.id == named || batch.improves == named {
            let changes = Catalogue(batches: [batch.removed(removal, by: node)])
            try merge(changes, in: &step)
            publish(changes, in: &step)
        }
        return .done
    }
}

extension BatchDraft {
    /// Whether a batch is the one that the draft would create, in any generation.
    package func describes(_ batch: Batch) -> Bool {
        batch.id.name == name && batch.createdSeconds == createdSeconds && batch.profile == profile
            && batch.sink == sink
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
