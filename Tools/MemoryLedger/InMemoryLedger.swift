// The ledger as plain collections: what `SQLiteLedger` must be indistinguishable from, and a simulated node's disk.
//
// Invariants:
// - Every change goes through a `set`, which notes its inverse: a transaction costs what it changes and not what is
//   stored, and so does its rollback.
// - Counters, digests and sorted lists are kept up by `apply` alone, which `set` and `rollback` share: they follow from
//   the entries, debts and origins that are there.

import ClusterModel

/// A ledger without a disk. A crash of a simulated node is `rollback`; the loss of its disk is a new ledger.
package final class InMemoryLedger: Ledger {
    package let layout: ShardLayout
    /// Whose ledger this is: says which dropped records are noted as submitted here (`drop`).
    package let node: NodeID?

    private var entries: [JobKey: Entry] = [:]
    /// The batches, in order of arrival.
    private var batchEntries: [BatchEntry] = []
    private var batchEntryIndex: [BatchID: Int] = [:]
    /// The state of each shard, by shard index; nil for a shard that has never held a record.
    private var shardEntries: [ShardEntry?]
    private var queue = SortedList<QueuedKey>()
    private var debts: [JobKey: [Debt]] = [:]
    private var outboxes: [NodeID: SortedList<OwedKey>] = [:]
    private var origins: [JobKey: BatchEntry] = [:]
    /// The records that their batch's sink has not received yet, in order of arrival.
    private var undelivered = SortedList<Arrival>()
    private var earlierResults: [JobKey: EarlierResult] = [:]
    private var settings: [String: String] = [:]
    private var tally = Tally()

    /// The tally at `begin`, nil outside of a transaction.
    private var saved: Tally?
    private var journal: [Inverse] = []
    private var committedCount = 0

    /// Changes of single rows since the beginning, those of the open transaction included.
    package var changeCount: Int { committedCount + journal.count }

    /// - Parameter node: nil where no record is ever dropped, or none names an origin.
    package init(layout: ShardLayout = .standard, node: NodeID? = nil) {
        self.layout = layout
        self.node = node
        shardEntries = Array(repeating: nil, count: layout.count)
    }

    /// The same content in another ledger: an image of a disk. Outside of a transaction.
    ///
    /// - Parameter newNode: the node that goes on with it; nil for the same.
    package func copy(for newNode: NodeID? = nil) -> InMemoryLedger {
        precondition(saved == nil, "a copy of a ledger in a transaction")
        let copy = InMemoryLedger(layout: layout, node: newNode ?? node)
        copy.tally = tally
        copy.settings = settings
        copy.earlierResults = earlierResults
        copy.batchEntries = batchEntries.map { BatchEntry($0.batch) }
        for (batchEntry, original) in zip(copy.batchEntries, batchEntries) { batchEntry.inventory = original.inventory }
        copy.batchEntryIndex = batchEntryIndex
        func batchEntry(_ original: BatchEntry) -> BatchEntry {
            guard let index = batchEntryIndex[original.batch.id] else { preconditionFailure("a shelf is not listed") }
            return copy.batchEntries[index]
        }
        for (key, entry) in entries {
            copy.apply(
                key,
                Entry(
                    sequence: entry.sequence, record: entry.record, result: entry.result,
                    isDivergent: entry.isDivergent, isUndelivered: entry.isUndelivered,
                    batchEntry: batchEntry(entry.batchEntry)))
        }
        for (key, list) in debts { for debt in list { copy.apply(key, debt.target, debt.sequence) } }
        for (key, original) in origins { copy.apply(key, originOf: batchEntry(original), isNoted: true) }
        return copy
    }

    // MARK: Transactions

    package func begin() throws(LedgerError) {
        guard saved == nil else { throw .invalid("the ledger is in a transaction already") }
        saved = tally
    }

    package func commit() throws(LedgerError) {
        guard saved != nil else { throw .invalid("no transaction is open") }
        saved = nil
        committedCount += journal.count
        journal.removeAll(keepingCapacity: true)
    }

    package func rollback() {
        guard let saved else { return }
        for inverse in journal.reversed() {
            switch inverse {
            case .entry(let key, let old): apply(key, old)
            case .debt(let key, let target, let old): apply(key, target, old)
            case .batch(let batchEntry, let old):
                if let old {
                    batchEntry.batch = old
                } else {
                    batchEntryIndex[batchEntry.batch.id] = nil
                    batchEntries.removeLast()
                }
            case .origin(let key, let batchEntry, let wasNoted): apply(key, originOf: batchEntry, isNoted: wasNoted)
            case .earlierResult(let key, let old): earlierResults[key] = old
            case .setting(let name, let old): settings[name] = old
            case .inventory(let batchEntry, let old): batchEntry.inventory = old
            }
        }
        journal.removeAll(keepingCapacity: true)
        tally = saved
        self.saved = nil
    }

    private func requireTransaction() throws(LedgerError) {
        guard saved != nil else { throw .invalid("no transaction is open") }
    }

    // MARK: Steps that the journal can undo

    private func set(_ key: JobKey, _ new: Entry?) {
        journal.append(.entry(key, entries[key]))
        apply(key, new)
    }

    /// Stores or removes the entry of `key` and updates all derived state, without writing to the undo journal.
    private func apply(_ key: JobKey, _ new: Entry?) {
        let old = entries[key]
        let shardEntry = shardEntry(of: key)
        let bucket = layout.bucket(of: key)
        if let old {
            shardEntry.digests[bucket].remove(old.stamp)
            shardEntry.counts[old.record.outcome] -= 1
            old.batchEntry.counts[old.record.outcome] -= 1
        }
        if let new {
            shardEntry.digests[bucket].add(new.stamp)
            shardEntry.counts[new.record.outcome] += 1
            new.batchEntry.counts[new.record.outcome] += 1
        }
        (new ?? old)?.batchEntry.holdings.replace(old?.record, with: new?.record, layout: layout)
        if old?.queued != new?.queued {
            if let queued = old?.queued { queue.remove(queued) }
            if let queued = new?.queued { queue.insert(queued) }
        }
        if old?.isUndelivered != new?.isUndelivered {
            if let old, old.isUndelivered { undelivered.remove(Arrival(sequence: old.sequence, key: key)) }
            if let new, new.isUndelivered { undelivered.insert(Arrival(sequence: new.sequence, key: key)) }
        }
        if old?.sequence != new?.sequence {
            if let old {
                old.batchEntry.arrivals.remove(Arrival(sequence: old.sequence, key: key))
                shardEntry.keys.remove(key)
            }
            if let new {
                new.batchEntry.arrivals.insert(Arrival(sequence: new.sequence, key: key))
                shardEntry.keys.insert(key)
            }
        }
        entries[key] = new
    }

    private func shardEntry(of key: JobKey) -> ShardEntry {
        let shard = layout.shard(of: key).rawValue
        if let shardEntry = shardEntries[shard] { return shardEntry }
        let shardEntry = ShardEntry()
        shardEntries[shard] = shardEntry
        return shardEntry
    }

    private func set(_ key: JobKey, _ target: NodeID, _ new: Int64?) {
        journal.append(.debt(key, target, debt(of: key, to: target)))
        apply(key, target, new)
    }

    private func debt(of key: JobKey, to target: NodeID) -> Int64? {
        debts[key]?.first { $0.target == target }?.sequence
    }

    private func apply(_ key: JobKey, _ target: NodeID, _ new: Int64?) {
        var rest = debts[key] ?? []
        let owed = entries[key]?.batchEntry
        if let index = rest.firstIndex(where: { $0.target == target }) {
            outboxes[target]?.remove(OwedKey(sequence: rest[index].sequence, key: key))
            rest.remove(at: index)
            owed?.owed -= 1
        }
        if let new {
            outboxes[target, default: SortedList()].insert(OwedKey(sequence: new, key: key))
            rest.append(Debt(target: target, sequence: new))
            owed?.owed += 1
        }
        debts[key] = rest.isEmpty ? nil : rest
        if outboxes[target]?.isEmpty == true { outboxes[target] = nil }
    }

    private func set(_ key: JobKey, originOf batchEntry: BatchEntry, isNoted: Bool) {
        let wasNoted = origins[key] != nil
        guard wasNoted != isNoted else { return }
        journal.append(.origin(key, batchEntry, wasNoted: wasNoted))
        apply(key, originOf: batchEntry, isNoted: isNoted)
    }

    private func apply(_ key: JobKey, originOf batchEntry: BatchEntry, isNoted: Bool) {
        if isNoted { batchEntry.origins.insert(key) } else { batchEntry.origins.remove(key) }
        origins[key] = isNoted ? batchEntry : nil
    }

    // MARK: Records

    package func record(_ key: JobKey) throws(LedgerError) -> Record? { entries[key]?.record }
    package func result(_ key: JobKey) throws(LedgerError) -> StoredResult? { entries[key]?.result }

    package func earlierResult(_ key: JobKey) throws(LedgerError) -> EarlierResult? { earlierResults[key] }

    package func setEarlierResult(_ earlier: EarlierResult?, of key: JobKey) throws(LedgerError) {
        try requireTransaction()
        guard entries[key] != nil else { throw .invalid("job \(key) is not here") }
        journal.append(.earlierResult(key, earlierResults[key]))
        earlierResults[key] = earlier
    }

    package func merge(_ incoming: Record, result: StoredResult?) throws(LedgerError) -> MergeEffect {
        try requireTransaction()
        let old = entries[incoming.key]
        guard let batchEntry = batchEntry(incoming.specification.batch) else {
            throw .invalid("job \(incoming.key) belongs to batch \(incoming.specification.batch), which is not known")
        }
        let decision = try MergeDecision(
            old: old?.record, wasDivergent: old?.isDivergent ?? false, incoming: incoming, result: result)
        let merged = decision.merged
        let sequence = old?.sequence ?? tally.nextRecord
        if old == nil { tally.nextRecord += 1 }
        if old?.record != merged || old?.isDivergent != decision.isDivergent {
            let kept = merged.outcome == .done ? (decision.storesResult ? result : old?.result) : nil
            let isUndelivered = batchEntry.batch.sink != nil && (decision.isUndelivered ?? old?.isUndelivered ?? false)
            set(
                incoming.key,
                Entry(
                    sequence: sequence, record: merged, result: kept, isDivergent: decision.isDivergent,
                    isUndelivered: isUndelivered, batchEntry: batchEntry))
            tally.divergentCount += (decision.isDivergent ? 1 : 0) - (old?.isDivergent == true ? 1 : 0)
        }
        return MergeEffect(
            old: old?.record, new: merged,
            position: QueuePosition(priority: merged.specification.priority, sequence: sequence))
    }

    package func pending(after position: QueuePosition?, limit: Int) throws(LedgerError) -> [QueuedRecord] {
        var found: [QueuedRecord] = []
        guard limit > 0 else { return found }
        let rest = position.map { position in queue.suffix { position < $0.position } } ?? queue.elements
        for queued in rest {
            guard let entry = entries[queued.key] else { continue }
            found.append(QueuedRecord(position: queued.position, record: entry.record))
            if found.count >= limit { break }
        }
        return found
    }

    package func records(
        batch: BatchID, outcome: Outcome?, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)] {
        var found: [(sequence: Int64, record: Record)] = []
        guard limit > 0, let batchEntry = batchEntry(batch), outcome.map({ batchEntry.counts[$0] > 0 }) ?? true else {
            return found
        }
        for arrival in batchEntry.arrivals.suffix(from: { $0.sequence > afterSequence }) {
            guard let entry = entries[arrival.key], outcome == nil || entry.record.outcome == outcome else { continue }
            found.append((arrival.sequence, entry.record))
            if found.count >= limit { break }
        }
        return found
    }

    /// Records that have seen two different results in their epoch.
    package func divergentCount() throws(LedgerError) -> Int { tally.divergentCount }

    // MARK: Batches

    private func batchEntry(_ batch: BatchID) -> BatchEntry? { batchEntryIndex[batch].map { batchEntries[$0] } }

    package func merge(_ batch: Batch) throws(LedgerError) -> Batch {
        try requireTransaction()
        try MergeDecision.check(batch)
        guard let batchEntry = batchEntry(batch.id) else {
            let batchEntry = BatchEntry(batch)
            journal.append(.batch(batchEntry, nil))
            batchEntryIndex[batch.id] = batchEntries.count
            batchEntries.append(batchEntry)
            return batch
        }
        let merged = Batch.merge(batchEntry.batch, batch)
        if merged != batchEntry.batch {
            let hasOtherSink = merged.sink != batchEntry.batch.sink
            journal.append(.batch(batchEntry, batchEntry.batch))
            batchEntry.batch = merged
            if merged.isRemoved {
                journal.append(.inventory(batchEntry, batchEntry.inventory))
                batchEntry.inventory = Inventory()
            }
            if hasOtherSink {
                for arrival in batchEntry.arrivals.elements {
                    guard let entry = entries[arrival.key] else { continue }
                    set(arrival.key, entry.with(isUndelivered: merged.sink != nil && entry.record.outcome != .pending))
                }
            }
        }
        return merged
    }

    package func batch(_ id: BatchID) throws(LedgerError) -> Batch? { batchEntry(id)?.batch }

    package func batches() throws(LedgerError) -> [Batch] { batchEntries.map(\.batch).sorted { $0.id < $1.id } }

    package func counts(_ batch: BatchID) throws(LedgerError) -> OutcomeCounts {
        batchEntry(batch)?.counts ?? OutcomeCounts()
    }

    package func dropRemoved(limit: Int) throws(LedgerError) -> Int {
        try requireTransaction()
        var dropped = 0
        for batchEntry in batchEntries where batchEntry.batch.isRemoved {
            for arrival in batchEntry.arrivals.elements.prefix(max(0, limit - dropped)) {
                for target in try pendingRecipients(of: arrival.key) { set(arrival.key, target, nil) }
                remove(arrival.key)
                dropped += 1
            }
            for key in batchEntry.origins.elements.prefix(max(0, limit - dropped)) {
                set(key, originOf: batchEntry, isNoted: false)
                dropped += 1
            }
        }
        return dropped
    }

    private func remove(_ key: JobKey) {
        if entries[key]?.isDivergent == true { tally.divergentCount -= 1 }
        if let earlier = earlierResults.removeValue(forKey: key) { journal.append(.earlierResult(key, earlier)) }
        set(key, nil)
    }

    // MARK: Inventories

    package func inventory(of batch: BatchID) throws(LedgerError) -> Inventory {
        batchEntry(batch)?.inventory ?? Inventory()
    }

    package func merge(_ update: Inventory, into batch: BatchID) throws(LedgerError) -> Inventory {
        try requireTransaction()
        guard let batchEntry = batchEntry(batch), !batchEntry.batch.isRemoved else { return Inventory() }
        let old = batchEntry.inventory
        let changed = batchEntry.inventory.merge(update)
        if !changed.isEmpty { journal.append(.inventory(batchEntry, old)) }
        return changed
    }

    package func holdings(of batch: BatchID) throws(LedgerError) -> Holdings {
        batchEntry(batch)?.holdings ?? Holdings()
    }

    package func keys(of batch: BatchID, in cell: InventoryCell) throws(LedgerError) -> [HeldKey] {
        let held =
            shardEntry(cell.shard).map { shardEntry in shardEntry.keys.elements.compactMap { entries[$0] } } ?? []
        return held.filter {
            $0.batchEntry.batch.id == batch && ($0.record.specification.pages != .all) == cell.holdsParts
        }
        .sorted { $0.sequence < $1.sequence }.map { HeldKey(key: $0.record.key, cohorts: $0.record.cohorts) }
    }

    // MARK: Comparing and handing over

    private func shardEntry(_ shard: ShardIndex) -> ShardEntry? {
        shardEntries.indices.contains(shard.rawValue) ? shardEntries[shard.rawValue] : nil
    }

    package func counts(_ shard: ShardIndex) throws(LedgerError) -> OutcomeCounts {
        shardEntry(shard)?.counts ?? OutcomeCounts()
    }

    package func digests(_ shard: ShardIndex) throws(LedgerError) -> [RecordDigest] {
        shardEntry(shard)?.digests ?? ShardEntry.emptyDigests
    }

    package func stamps(in range: ClosedRange<JobKey>, limit: Int) throws(LedgerError) -> [RecordStamp] {
        var found: [RecordStamp] = []
        let shards = layout.shard(of: range.lowerBound).rawValue...layout.shard(of: range.upperBound).rawValue
        for shard in shards {
            guard let shardEntry = shardEntries[shard] else { continue }
            for key in shardEntry.keys.suffix(from: { $0 >= range.lowerBound }) {
                guard key <= range.upperBound, found.count < limit else { return found }
                if let entry = entries[key] { found.append(entry.stamp) }
            }
        }
        return found
    }

    package func drop(_ stamps: [RecordStamp]) throws(LedgerError) -> [RecordStamp] {
        try requireTransaction()
        var dropped: [RecordStamp] = []
        for stamp in stamps {
            guard let entry = entries[stamp.key], entry.stamp == stamp, debts[stamp.key] == nil else { continue }
            remove(stamp.key)
            if let node, entry.record.specification.origin == node, entry.record.specification.source.isPath {
                note(stamp.key, entry.batchEntry)
            }
            dropped.append(stamp)
        }
        return dropped
    }

    package func noteOrigin(of keys: [JobKey], batch: BatchID) throws(LedgerError) {
        try requireTransaction()
        guard let batchEntry = batchEntry(batch) else { throw .invalid("batch \(batch) is not known") }
        for key in keys { note(key, batchEntry) }
    }

    private func note(_ key: JobKey, _ batchEntry: BatchEntry) {
        guard !batchEntry.batch.isRemoved else { return }
        set(key, originOf: batchEntry, isNoted: true)
    }

    package func isOrigin(of key: JobKey) throws(LedgerError) -> Bool {
        origins[key].map { !$0.batch.isRemoved } ?? false
    }

    // MARK: Sinks

    package func undelivered(afterSequence: Int64, limit: Int) throws(LedgerError) -> [(sequence: Int64, key: JobKey)] {
        undelivered.suffix { $0.sequence > afterSequence }.prefix(max(0, limit)).map { ($0.sequence, $0.key) }
    }

    package func undeliveredCount() throws(LedgerError) -> Int { undelivered.count }

    package func isUndelivered(_ key: JobKey) throws(LedgerError) -> Bool { entries[key]?.isUndelivered ?? false }

    @discardableResult
    package func markDelivered(_ key: JobKey, stub: StoredResult?) throws(LedgerError) -> Bool {
        try requireTransaction()
        guard let entry = entries[key], entry.isUndelivered else { return false }
        try MergeDecision.check(stub: stub, of: entry.record)
        set(key, entry.with(isUndelivered: false, stub: stub))
        return true
    }

    // MARK: Outbox

    @discardableResult
    package func owe(_ key: JobKey, to target: NodeID) throws(LedgerError) -> Int64 {
        try requireTransaction()
        guard entries[key] != nil else { throw .invalid("job \(key) is owed, but not here") }
        set(key, target, tally.nextOwed)
        defer { tally.nextOwed += 1 }
        return tally.nextOwed
    }

    package func outbox(
        to target: NodeID, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [OutboxEntry] {
        guard let outbox = outboxes[target] else { return [] }
        return outbox.suffix(from: { $0.sequence > afterSequence }).prefix(max(0, limit)).map {
            OutboxEntry(sequence: $0.sequence, key: $0.key, target: target)
        }
    }

    package func acknowledge(_ entry: OutboxEntry) throws(LedgerError) -> Bool {
        try requireTransaction()
        guard debt(of: entry.key, to: entry.target) == entry.sequence else { return false }
        set(entry.key, entry.target, nil)
        return true
    }

    package func outboxCount(_ batch: BatchID?) throws(LedgerError) -> Int {
        guard let batch else { return batchEntries.reduce(0) { $0 + $1.owed } }
        return batchEntry(batch)?.owed ?? 0
    }

    package func outboxTargets() throws(LedgerError) -> [(target: NodeID, count: Int)] {
        outboxes.map { (target: $0.key, count: $0.value.count) }.sorted { $0.target < $1.target }
    }

    package func pendingRecipients(of key: JobKey) throws(LedgerError) -> [NodeID] {
        (debts[key] ?? []).map(\.target).sorted()
    }

    // MARK: Settings

    package func setting(_ name: String) throws(LedgerError) -> String? { settings[name] }

    package func setSetting(_ name: String, to value: String) throws(LedgerError) {
        try requireTransaction()
        journal.append(.setting(name, settings[name]))
        settings[name] = value
    }

    package func settings(withPrefix prefix: String) throws(LedgerError) -> [(name: String, value: String)] {
        settings.filter { $0.key.hasPrefix(prefix) }.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) }
    }

    package func removeSetting(_ name: String) throws(LedgerError) {
        try requireTransaction()
        journal.append(.setting(name, settings[name]))
        settings[name] = nil
    }
}
