// Batches, the outbox and settings.

import ClusterModel
import SQLite

extension SQLiteLedger {
    package func merge(_ batch: Batch) throws(LedgerError) -> Batch {
        try writing { () throws(LedgerError) in
            try MergeDecision.check(batch)
            guard let index = cache.batchIndex[batch.id] else {
                let row = cache.batches.count + 1
                let cachedBatch = CachedBatch(batch: batch)
                try cachedBatch.store(row: row, in: connection)
                cache.batchIndex[batch.id] = row - 1
                cache.batches.append(cachedBatch)
                youngest = (row - 1, KeyFilter())
                return batch
            }
            let merged = Batch.merge(cache.batches[index].batch, batch)
            if merged != cache.batches[index].batch {
                let hasOtherSink = merged.sink != cache.batches[index].batch.sink
                if merged.isRemoved { try dropInventory(of: index) } else { cache.batches[index].droppedOrigins = nil }
                if !merged.isRemoved { cache.batches[index].detachedSequence = 0 }
                cache.batches[index].batch = merged
                cache.batches[index].isChanged = true
                if hasOtherSink { try resetUndelivered(batch: index) }
            }
            return merged
        }
    }

    package func batch(_ id: BatchID) throws(LedgerError) -> Batch? {
        try reading { () throws(LedgerError) in cache.batchIndex[id].map { cache.batches[$0].batch } }
    }

    package func batches() throws(LedgerError) -> [Batch] {
        try reading { () throws(LedgerError) in cache.batches.map(\.batch).sorted { $0.id < $1.id } }
    }

    package func counts(_ batch: BatchID) throws(LedgerError) -> OutcomeCounts {
        try reading { () throws(LedgerError) in
            cache.batchIndex[batch].map { cache.batches[$0].counts } ?? OutcomeCounts()
        }
    }

    /// For a large batch, a step may instead prepare up to `limit` records or drop them all (`dropInBulk`), and counts those.
    package func dropRemoved(limit: Int) throws(LedgerError) -> Int {
        try writing { () throws(LedgerError) in
            if let handled = try dropInBulk(limit: limit) { return handled }
            var dropped = 0
            for index in cache.batches.indices where cache.batches[index].batch.isRemoved {
                // The counters say when to stop, because a query that finds nothing would read the whole table.
                while dropped < limit, cache.batches[index].counts.total > 0 {
                    dropped += try dropRecords(of: index, limit: limit - dropped)
                }
                while dropped < limit, cache.batches[index].origins > 0 {
                    dropped += try dropOrigins(of: index, limit: limit - dropped)
                }
            }
            return dropped
        }
    }

    private func dropRecords(of index: Int, limit: Int) throws(LedgerError) -> Int {
        let doomed = try rows(of: index, from: cache.batches[index].firstSequence, limit: limit)
        guard let last = doomed.last else { throw .corrupt("the counters of batch \(index + 1) name missing records") }
        for row in doomed {
            try dropOwed(row, batch: index)
            try delete(row, batch: index)
        }
        cache.batches[index].firstSequence = last.sequence + 1
        return doomed.count
    }

    /// The next records of a batch, in order of arrival.
    func rows(of index: Int, from sequence: Int64, limit: Int) throws(LedgerError) -> [RecordRow] {
        let query = try connection.cached(
            "SELECT \(RecordRow.columns) FROM records WHERE sequence BETWEEN ? AND ? AND +batch = ? ORDER BY sequence LIMIT ?"
        )
        return try query.with(sequence, cache.batches[index].lastSequence, index + 1, limit)
            .rows { row throws(LedgerError) in try RecordRow(columnsOf: row, names: cache) }
    }

    /// Deletes the outbox entries of a record.
    func dropOwed(_ row: RecordRow, batch: Int) throws(LedgerError) {
        let entries = try owed(row.sequence, batch: batch)
        guard !entries.isEmpty else { return }
        try statements.deleteOwedRecord.with(row.sequence).run()
        for entry in entries { cache.owe(batch: batch, to: Int(entry.target) - 1, by: -1) }
    }

    private func dropOrigins(of index: Int, limit: Int) throws(LedgerError) -> Int {
        let after: [UInt8] = cache.batches[index].droppedOrigins?.bits.bytes ?? []
        let query = try connection.cached("SELECT key FROM origins WHERE key > ? AND batch = ? ORDER BY key LIMIT ?")
        let doomed: [Bits128] = try query.with(after, index + 1, limit).rows { row throws(LedgerError) in
            guard let key = row.bits(0) else { throw .corrupt("a row of origins is damaged") }
            return key
        }
        guard let last = doomed.last else { throw .corrupt("the counters of batch \(index + 1) name missing origins") }
        let delete = try connection.cached("DELETE FROM origins WHERE key = ?")
        for key in doomed { try delete.with(key).run() }
        // No key of a removed batch is noted any more: what was scanned need not be scanned again.
        cache.batches[index].droppedOrigins = JobKey(last)
        cache.noteOrigins(batch: index, by: -doomed.count)
        return doomed.count
    }

    // MARK: Outbox

    @discardableResult
    package func owe(_ key: JobKey, to target: NodeID) throws(LedgerError) -> Int64 {
        try writing { () throws(LedgerError) in
            guard let location = try location(of: key) else { throw .invalid("job \(key) is owed, but not here") }
            let targetRow = try nodeRow(target)
            try statements.deleteOwed.with(location.sequence, targetRow).run()
            let isNew = connection.changeCount == 0
            let sequence = cache.nextOwed
            let checksum: Int64 = OutboxRow.checksum(sequence: sequence, record: location.sequence, target: targetRow)
            try statements.insertOwed.with(sequence, location.sequence, targetRow, checksum).run()
            cache.nextOwed += 1
            if isNew { cache.owe(batch: location.batch, to: Int(targetRow) - 1, by: 1) }
            return sequence
        }
    }

    package func outbox(
        to target: NodeID, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [OutboxEntry] {
        try reading { () throws(LedgerError) in
            guard limit > 0, let index = cache.nodeIndex[target], cache.owedTo[index] > 0 else { return [] }
            return try statements.owedTo.with(index + 1, afterSequence, limit).rows { statement throws(LedgerError) in
                let row = try OutboxRow(columnsOf: statement)
                guard let bits = statement.bits(4) else { throw .corrupt("an outbox entry names a damaged record") }
                return OutboxEntry(sequence: row.sequence, key: JobKey(bits), target: target)
            }
        }
    }

    package func acknowledge(_ entry: OutboxEntry) throws(LedgerError) -> Bool {
        try writing { () throws(LedgerError) in
            guard let location = try location(of: entry.key), let target = cache.nodeIndex[entry.target] else {
                return false
            }
            try statements.acknowledgeOwed.with(entry.sequence, location.sequence, target + 1).run()
            guard connection.changeCount > 0 else { return false }
            cache.owe(batch: location.batch, to: target, by: -1)
            return true
        }
    }

    package func outboxCount(_ batch: BatchID?) throws(LedgerError) -> Int {
        try reading { () throws(LedgerError) in
            guard let batch else { return cache.batches.reduce(0) { $0 + $1.owed } }
            return cache.batchIndex[batch].map { cache.batches[$0].owed } ?? 0
        }
    }

    package func outboxTargets() throws(LedgerError) -> [(target: NodeID, count: Int)] {
        try reading { () throws(LedgerError) in
            zip(cache.nodes, cache.owedTo).filter { $0.1 > 0 }.map { (target: $0.0, count: $0.1) }
                .sorted { $0.target < $1.target }
        }
    }

    /// The nodes to which the outbox still has to send a job's record, sorted.
    package func pendingRecipients(of key: JobKey) throws(LedgerError) -> [NodeID] {
        try reading { () throws(LedgerError) in
            guard let location = try location(of: key) else { return [] }
            return try owed(location.sequence, batch: location.batch).map { cache.nodes[Int($0.target) - 1] }.sorted()
        }
    }

    /// The outbox entries of a record.
    func owed(_ record: Int64, batch: Int) throws(LedgerError) -> [OutboxRow] {
        guard cache.batches[batch].owed > 0 else { return [] }
        return try statements.pendingRecipients.with(record).rows { statement throws(LedgerError) in
            let entry = try OutboxRow(columnsOf: statement)
            guard cache.node(entry.target) != nil else {
                throw .corrupt("outbox entry \(entry.sequence) names a node that is not known")
            }
            return entry
        }
    }

    /// Finds the row and batch of a job's record, from `locations` if possible. Returns nil if there is no record.
    private func location(of key: JobKey) throws(LedgerError) -> RecordLocation? {
        if let location = locations[key] { return location }
        statements.locate.bind(1, key.bits)
        defer { statements.locate.reset() }
        guard try statements.locate.step() else { return nil }
        guard let batch = cache.index(ofBatchRow: statements.locate.integer(1)) else {
            throw .corrupt("job \(key) belongs to no batch")
        }
        return RecordLocation(sequence: statements.locate.integer(0), batch: batch)
    }

    /// The row of `nodes` of a node, made where it is missing.
    func nodeRow(_ node: NodeID) throws(LedgerError) -> Int64 {
        if let index = cache.nodeIndex[node] { return Int64(index + 1) }
        let row = cache.nodes.count + 1
        try connection.query("INSERT INTO nodes(id, node) VALUES (?, ?)", [row, node.bits]).run()
        cache.nodeIndex[node] = row - 1
        cache.nodes.append(node)
        cache.owedTo.append(0)
        return Int64(row)
    }

    // MARK: Settings

    package func setting(_ name: String) throws(LedgerError) -> String? {
        try reading { () throws(LedgerError) in
            try connection.query("SELECT value FROM settings WHERE name = ?", [name]).rows { $0.text(0) }.first
        }
    }

    package func setSetting(_ name: String, to value: String) throws(LedgerError) {
        try writing { () throws(LedgerError) in
            try connection.query("INSERT OR REPLACE INTO settings(name, value) VALUES (?, ?)", [name, value]).run()
        }
    }

    package func settings(withPrefix prefix: String) throws(LedgerError) -> [(name: String, value: String)] {
        try reading { () throws(LedgerError) in
            // Names are ASCII: what begins so stands between the prefix and the prefix with "~" behind it.
            try connection.cached("SELECT name, value FROM settings WHERE name >= ? AND name < ? ORDER BY name")
                .with(prefix, prefix + "~").rows { (name: $0.text(0), value: $0.text(1)) }
        }
    }

    package func removeSetting(_ name: String) throws(LedgerError) {
        try writing { () throws(LedgerError) in
            try connection.query("DELETE FROM settings WHERE name = ?", [name]).run()
        }
    }
}
