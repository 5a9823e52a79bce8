// Records and results: reading, merging, listing.

import ClusterModel
import SQLite

extension SQLiteLedger {
    package func record(_ key: JobKey) throws(LedgerError) -> Record? {
        try reading { () throws(LedgerError) in try row(key)?.record }
    }

    package func result(_ key: JobKey) throws(LedgerError) -> StoredResult? {
        try reading { () throws(LedgerError) in
            let statement = statements.resultByKey.with(key.bits)
            defer { statement.reset() }
            guard try statement.step() else { return nil }
            return try StoredResult(columnsOf: statement, bodies: bodies)
        }
    }

    package func merge(_ incoming: Record, result: StoredResult?) throws(LedgerError) -> MergeEffect {
        try writing { () throws(LedgerError) in
            guard let batch = cache.batchIndex[incoming.specification.batch] else {
                throw .invalid(
                    "job \(incoming.key) belongs to batch \(incoming.specification.batch), which is not known")
            }
            let old = try row(incoming.key)
            let decision = try MergeDecision(
                old: old?.record, wasDivergent: old?.isDivergent ?? false, incoming: incoming, result: result)
            var new = RecordRow(
                sequence: old?.sequence ?? cache.nextRecord, record: decision.merged, resultID: old?.resultID,
                isDivergent: decision.isDivergent)
            try replaceResult(of: &new, decision.storesResult ? result : nil)
            if let old {
                try update(from: old, to: new, batch: batch)
            } else {
                try insert(new, batch: batch)
            }
            try note(decision, new, batch: batch)
            remember(incoming.key, RecordLocation(sequence: new.sequence, batch: batch))
            return MergeEffect(
                old: old?.record, new: new.record,
                position: QueuePosition(priority: new.record.specification.priority, sequence: new.sequence))
        }
    }

    package func expect(_ keys: [JobKey], of batch: BatchID) {
        guard let youngest, cache.batchIndex[batch] == youngest.batch else { return }
        for key in keys where !youngest.keys.mayContain(key) { noteAbsent(key) }
    }

    private func noteAbsent(_ key: JobKey) {
        if absentKeys.count >= Self.cachedLocationCount { absentKeys.removeAll(keepingCapacity: true) }
        absentKeys.insert(key)
    }

    func row(_ key: JobKey) throws(LedgerError) -> RecordRow? {
        // Who finds that a job is not there is about to add it.
        if absentKeys.contains(key) { return nil }
        let location = locations[key]
        let statement = location == nil ? statements.recordByKey : statements.recordBySequence
        if let location { statement.bind(1, location.sequence) } else { statement.bind(1, key.bits) }
        defer { statement.reset() }
        guard try statement.step() else {
            noteAbsent(key)
            return nil
        }
        let row = try RecordRow(columnsOf: statement, names: cache)
        guard row.record.key == key else { throw .corrupt("record \(row.sequence) is not job \(key)") }
        return row
    }

    /// Stores a new result, and drops the one that no record names any more.
    private func replaceResult(of row: inout RecordRow, _ stored: StoredResult?) throws(LedgerError) {
        if let superseded = row.resultID, stored != nil || row.record.outcome != .done {
            try deleteResult(superseded)
            row.resultID = nil
        }
        guard let stored else { return }
        let id = cache.nextResult
        let statement = statements.insertResult
        let sequence = row.sequence
        // The body is bound without a copy, so the statement must end before the bytes may move.
        let outcome = stored.body.withUnsafeBytes { body in
            Result { () throws(LedgerError) in
                let file = body.count > BodyFiles.inlineByteCount ? try bodies.store(body) : nil
                statement.with(
                    id, sequence, StoredResult.checksum(sequence: sequence, digest: stored.digest, body: body))
                if let file {
                    statement.bindBorrowed(4, UnsafeRawBufferPointer(start: nil, count: 0))
                    statement.bind(5, file)
                } else {
                    statement.bindBorrowed(4, body)
                    statement.bindNull(5)
                }
                try statement.run()
            }
        }
        try outcome.get()
        cache.nextResult += 1
        row.resultID = id
    }

    /// Deletes a row of `results`; its file goes after the commit.
    private func deleteResult(_ id: Int64) throws(LedgerError) {
        try doomFile(ofResult: id)
        try statements.deleteResult.with(id).run()
    }

    /// The file of a row of `results`, where it has one, goes after the commit.
    func doomFile(ofResult id: Int64) throws(LedgerError) {
        let query = statements.fileOfResult.with(id)
        defer { query.reset() }
        if try query.step(), !query.isNull(0) { bodies.doom(query.bytes(0)) }
    }

    /// Whether a row of `results` names a file.
    func isNamed(_ file: [UInt8]) throws(LedgerError) -> Bool {
        try statements.resultOfFile.with(file).hasRow()
    }

    private func insert(_ row: RecordRow, batch: Int) throws(LedgerError) {
        row.bindAll(to: statements.insertRecord, try numbers(of: row, batch: batch))
        try statements.insertRecord.run()
        absentKeys.remove(row.record.key)
        if youngest?.batch == batch { youngest?.keys.add(row.record.key) }
        cache.nextRecord += 1
        count(batch: batch, from: nil, to: row.record)
        if cache.batches[batch].lastSequence < cache.batches[batch].firstSequence {
            cache.batches[batch].firstSequence = row.sequence
        }
        cache.batches[batch].lastSequence = row.sequence
    }

    private func update(from old: RecordRow, to new: RecordRow, batch: Int) throws(LedgerError) {
        guard old.record != new.record || old.isDivergent != new.isDivergent else { return }
        let keepsIndexes =
            old.record.outcome == new.record.outcome
            && old.record.specification.priority == new.record.specification.priority
        let statement = keepsIndexes ? statements.updateCounters : statements.updateRecord
        new.bindAllButSource(to: statement, try numbers(of: new, batch: batch))
        try statement.run()
        count(batch: batch, from: old.record, to: new.record)
        cache.divergentCount += (new.isDivergent ? 1 : 0) - (old.isDivergent ? 1 : 0)
    }

    /// Removes a record that nobody is owed any more, with its result.
    func delete(_ row: RecordRow, batch: Int) throws(LedgerError) {
        try statements.deleteRecord.with(row.sequence).run()
        if let result = row.resultID {
            try deleteResult(result)
        }
        if row.record.epoch > 0 { try deleteEarlierResult(row.sequence) }
        try setUndelivered(row, batch: batch, false)
        count(batch: batch, from: row.record, to: nil)
        if row.isDivergent { cache.divergentCount -= 1 }
        locations[row.record.key] = nil
    }

    /// Deletes the result of a record of a removed batch. The record becomes pending: if the batch is created again elsewhere,
    /// any replica's copy wins over it, and without one the job runs again.
    func dropResult(of row: RecordRow, batch: Int) throws(LedgerError) {
        guard let result = row.resultID else { return }
        var pending = row
        pending.resultID = nil
        pending.record.resultDigest = nil
        pending.record.outcome = .pending
        try deleteResult(result)
        try setUndelivered(row, batch: batch, false)
        try update(from: row, to: pending, batch: batch)
    }

    private func count(batch: Int, from old: Record?, to new: Record?) {
        guard let key = (new ?? old)?.key else { return }
        cache.count(batch: batch, shard: layout.shard(of: key), from: old?.outcome, to: new?.outcome)
        let cell = ShardCell(batch: batch, shard: layout.shard(of: key).rawValue)
        cache.partChanges.replace(old, with: new, in: cell)
        cache.epochChanges.replace(old, with: new, in: cell)
        shards.replace(old, by: new)
        inventories.replace(old, with: new, batch: batch, layout: layout)
    }

    func numbers(of row: RecordRow, batch: Int) throws(LedgerError) -> RowNumbers {
        let specification = row.record.specification
        return RowNumbers(
            batch: Int64(batch + 1), language: try languageRow(specification.language),
            runner: try row.record.runner.map { node throws(LedgerError) in try nodeRow(node) },
            origin: try specification.origin.map { node throws(LedgerError) in try nodeRow(node) })
    }

    private func languageRow(_ specification: String) throws(LedgerError) -> Int64 {
        if let index = cache.languageIndex[specification] { return Int64(index + 1) }
        let row = cache.languages.count + 1
        try connection.query("INSERT INTO languages(id, specification) VALUES (?, ?)", [row, specification]).run()
        cache.languageIndex[specification] = row - 1
        cache.languages.append(specification)
        return Int64(row)
    }

    package func pending(after position: QueuePosition?, limit: Int) throws(LedgerError) -> [QueuedRecord] {
        try reading { () throws(LedgerError) in
            var found: [QueuedRecord] = []
            func take(_ statement: SQLStatement) throws(LedgerError) {
                for (sequence, record) in try cache.records(of: statement) {
                    if let batch = cache.batchIndex[record.specification.batch] {
                        remember(record.key, RecordLocation(sequence: sequence, batch: batch))
                    }
                    let position = QueuePosition(priority: record.specification.priority, sequence: sequence)
                    found.append(QueuedRecord(position: position, record: record))
                }
            }
            guard limit > 0 else { return [] }
            guard let position else {
                try take(statements.queueFront.with(limit))
                return found
            }
            // Two walks of the index instead of one condition with OR, which SQLite would answer by a scan.
            try take(statements.queueSame.with(position.priority, position.sequence, limit))
            guard found.count < limit else { return found }
            try take(statements.queueBelow.with(position.priority, limit - found.count))
            return found
        }
    }

    package func records(
        batch: BatchID, outcome: Outcome?, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)] {
        try reading { () throws(LedgerError) in
            try cache.records(
                of: batch, outcome: outcome, after: afterSequence, limit: limit, shards: nil, in: connection)
        }
    }
}

extension StoredResult {
    /// Reads a row of (sequence, digest, checksum, body, file), and the file where the body is in one. Throws `corrupt`
    /// when it does not match its checksum.
    init(columnsOf row: SQLStatement, from column: Int32 = 0, bodies: BodyFiles) throws(LedgerError) {
        let sequence = row.integer(column)
        guard let digest = row.bits(column + 1) else { throw .corrupt("the digest of record \(sequence) is damaged") }
        let body: [UInt8]
        if row.isNull(column + 4) {
            body = row.bytes(column + 3)
        } else {
            let name = row.bytes(column + 4)
            guard name.count == BodyFiles.nameByteCount else {
                throw .corrupt("the result of record \(sequence) names no file")
            }
            body = try bodies.read(name)
        }
        let sum = body.withUnsafeBytes { StoredResult.checksum(sequence: sequence, digest: digest, body: $0) }
        guard sum == row.integer(column + 2) else {
            throw .corrupt("the result of record \(sequence) does not match its checksum")
        }
        self.init(digest: digest, body: body)
    }
}
