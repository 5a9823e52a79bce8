// Replicates each batch's `Inventory`, the record of which jobs the batch must contain, to all nodes.
//
// A primary writes marks when it admits jobs, and its answer carries them to the submitting node. That node announces
// them to all members when a submission ends. Everything else spreads by comparing digests with a random member, more
// often while inventories change.

import ClusterModel

extension Coordinator {
    /// A larger cluster compares as often in total as one of this size.
    private static let spreadingNodeCount: Int = 32
    /// The number of members to which a draining node sends the inventories that only it may have.
    private static let successorCount: Int = 3

    /// Covers everything that is replicated to all nodes and that the digest of the catalogue leaves out.
    private var inventoryDigest: UInt64 { inventories.digest ^ catalogue.pausesDigest }

    mutating func readInventories(ledger: some Ledger) throws(LedgerError) {
        for batch in try ledger.batches() {
            inventories.note(batch, inventoryDigest: try ledger.inventory(of: batch.id).digest)
            guard !batch.isRemoved else { continue }
            inventories.unaudited.insert(batch.id)
            timers[.audit] = .origin
        }
    }

    /// Merges an update into the inventory of a batch.
    ///
    /// - Parameter isOwn: this node made the marks, or a primary answered with them.
    mutating func merge(
        _ update: Inventory, into id: BatchID, isOwn: Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard !update.isEmpty, let batch = try step.ledger.batch(id) else { return }
        // The author of a base may not have seen the latest jobs of the cohorts that it replaces.
        if !isOwn, try bringsBase(update, of: id, ledger: step.ledger) { auditSoon(id, at: step.now) }
        let changed = try step.ledger.merge(update, into: id)
        if isOwn, !update.cells.isEmpty {
            var unspread = shards(of: update)
            if let earlier = inventories.unspread[id] { unspread.formUnion(earlier) }
            inventories.unspread[id] = unspread
        }
        guard !changed.isEmpty else { return }
        inventories.note(batch, inventoryDigest: try step.ledger.inventory(of: id).digest)
        spreadSoon(at: step.now)
        if isOwn { inventories.unshared.insert(id) }
    }

    /// Whether an update replaces the base of a cell in one of this node's shards.
    private func bringsBase(_ update: Inventory, of id: BatchID, ledger: some Ledger) throws(LedgerError) -> Bool {
        for (cell, marks) in update.cells where marks.floor > 0 && ownShards.replica.contains(cell.shard) {
            let known: CellMarks = try ledger.inventory(of: id)[cell]
            if CellMarks.merge(known, marks).marks.first != known.marks.first { return true }
        }
        return false
    }

    mutating func spreadSoon(at now: Instant) {
        guard timers[.catalogue] != nil else { return }
        catalogue.isSpreading = true
        timers.bringForward(.catalogue, to: now + scaled(timing.inventorySpread))
    }

    /// An interval that grows with the cluster, because an inventory can take hundreds of kilobytes.
    private func scaled(_ interval: Duration) -> Duration {
        interval * max(1, members.alivePeers.count / Self.spreadingNodeCount)
    }

    // MARK: Comparing

    /// Compares catalogue and inventories with these members now, because their answers to a question differed.
    mutating func synchronise(with peers: [NodeID], in step: inout Step<some Ledger>) {
        for peer in peers where peer != node && members.isAlive(peer) {
            send(.catalogueDigest(catalogue.digest), to: peer, in: &step)
            send(.inventory(.digest(inventoryDigest)), to: peer, in: &step)
        }
    }

    mutating func handleInventory(
        _ message: InventoryMessage, from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        switch message {
        case .digest(let digest) where digest == inventoryDigest:
            if members.isServing(peer) { inventories.unshared = [] }
        case .digest:
            send(.catalogue(withPauses(Catalogue(batches: [])), wantsAnswer: false), to: peer, in: &step)
            let all = inventories.digests.inOrder.map { BatchDigest(batch: $0.key, digest: $0.value) }
            for chunk in all.chunked(by: Limits.catalogueChunkCount) {
                send(.inventory(.list(chunk)), to: peer, in: &step)
            }
        case .list(let digests):
            // A batch that is not known here arrives with the catalogue, and its inventory with the next comparison.
            for theirs in digests where inventories.digests[theirs.batch] != theirs.digest {
                guard let batch = try step.ledger.batch(theirs.batch) else { continue }
                let own = InventoryUpdate(
                    batch: batch, inventory: try step.ledger.inventory(of: batch.id), isWhole: true)
                send(.inventory(.update(own)), to: peer, in: &step)
            }
        case .update(let update): try take(update, from: peer, in: &step)
        case .receipt(let number): inventories.announcements[number]?.waiting.remove(peer)
        }
    }

    private mutating func take(
        _ update: InventoryUpdate, from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let id = update.batch.id
        try merge(Catalogue(batches: [update.batch]), in: &step)
        try merge(update.inventory, into: id, isOwn: false, in: &step)
        if update.number != 0 {
            // A submission may have ended that restored lost jobs: whoever asks after the receipt must see that.
            if !update.inventory.cells.isEmpty { auditSoon(id, at: step.now) }
            send(.inventory(.receipt(update.number)), to: peer, in: &step)
        }
        guard update.isWhole, let batch = try step.ledger.batch(id) else { return }
        let changes = try step.ledger.inventory(of: id).changes(for: update.inventory)
        guard !changes.isEmpty || batch != update.batch else { return }
        send(.inventory(.update(InventoryUpdate(batch: batch, inventory: changes))), to: peer, in: &step)
    }

    // MARK: Announcing

    /// Records an update and tells all members, together with the marks that they may not have yet.
    mutating func announce(
        _ update: Inventory, of id: BatchID, request: RequestID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard let batch = try step.ledger.batch(id), !batch.isRemoved else {
            return step.reply(.refused("the batch \(id.name) was removed"), to: request)
        }
        let recorded = try step.ledger.inventory(of: id).recording(update)
        try merge(recorded, into: id, isOwn: true, in: &step)
        var changes = try unspreadMarks(of: id, ledger: step.ledger)
        changes.merge(recorded)
        if !changes.cells.isEmpty { auditSoon(id, at: step.now) }
        begin(announcing: changes, of: batch, to: writablePeers, request: request, at: step.now)
    }

    /// A draining node hands over what only it may know, so that the others can tell what is lost if it goes too early.
    mutating func handOverInventories(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard !inventories.unshared.isEmpty, !configuration.isReadOnly else { return }
        let staying = writablePeers.filter { members.isServing($0) }
        let successors = Array(staying.shuffled(using: &generator).prefix(Self.successorCount))
        guard !successors.isEmpty else { return }
        defer { inventories.unshared = [] }
        for id in inventories.unshared.sorted() {
            guard let batch = try step.ledger.batch(id) else { continue }
            // Send all of it: a successor that has just joined would take a finished submission without its marks for
            // complete.
            begin(announcing: try step.ledger.inventory(of: id), of: batch, to: successors, request: nil, at: step.now)
        }
    }

    private var writablePeers: [NodeID] {
        members.alivePeers.filter { members[$0]?.serviceState != .failing }
    }

    private func unspreadMarks(of id: BatchID, ledger: some Ledger) throws(LedgerError) -> Inventory {
        guard let shards = inventories.unspread[id] else { return Inventory() }
        return Inventory(cells: try ledger.inventory(of: id).cells.filter { shards.contains($0.key.shard) })
    }

    private mutating func begin(
        announcing changes: Inventory, of batch: Batch, to peers: [NodeID], request: RequestID?, at now: Instant
    ) {
        let number = takeNumber()
        inventories.announcements[number] = Announcement(
            request: request, update: InventoryUpdate(batch: batch, inventory: changes, number: number),
            waiting: Set(peers),
            nextSend: now, deadline: now + timing.proof)
    }

    /// Every member has an update. Only marks that have changed since must be announced again.
    private mutating func noteSpread(_ update: InventoryUpdate, ledger: some Ledger) throws(LedgerError) {
        let left = try unspreadMarks(of: update.batch.id, ledger: ledger).changes(for: update.inventory)
        inventories.unspread[update.batch.id] = left.cells.isEmpty ? nil : shards(of: left)
    }

    private func shards(of marks: Inventory) -> ShardSet { ShardSet(marks.cells.keys.map(\.shard), layout: layout) }

    /// Sends what is due, and ends the announcements that all have committed. A member that is silent until the deadline
    /// catches up by comparison.
    mutating func continueAnnouncements(in step: inout Step<some Ledger>) throws(LedgerError) {
        for (number, announcement) in inventories.announcements.inOrder {
            let waiting = announcement.waiting.filter { members.isAlive($0) }.sorted()
            if waiting.isEmpty || step.now >= announcement.deadline {
                inventories.announcements[number] = nil
                guard let request = announcement.request else { continue }
                if waiting.isEmpty { try noteSpread(announcement.update, ledger: step.ledger) }
                step.reply(.done, to: request)
            } else if step.now >= announcement.nextSend {
                let next: Instant = step.now + scaled(timing.announcementResend)
                inventories.announcements[number]?.nextSend = next
                for peer in waiting { send(.inventory(.update(announcement.update)), to: peer, in: &step) }
            }
        }
    }
}
