// The writer's frequent statements, compiled once. It runs the others through `SQLConnection.cached`.

import ClusterModel
import SQLite

struct LedgerStatements {
    let begin, commit: SQLStatement
    let recordByKey, recordBySequence, locate: SQLStatement
    let insertRecord, updateCounters, updateRecord, deleteRecord: SQLStatement
    let resultByKey, insertResult, deleteResult, fileOfResult, resultOfFile: SQLStatement
    let queueFront, queueSame, queueBelow: SQLStatement
    let insertOwed, deleteOwed, acknowledgeOwed, deleteOwedRecord, owedTo: SQLStatement
    let pendingRecipients, stamps, noteOrigin: SQLStatement
    let addUndelivered, deleteUndelivered, isUndelivered, listUndelivered: SQLStatement
    let replaceResult: SQLStatement

    init(_ connection: SQLConnection) throws(LedgerError) {
        func prepare(_ sql: String) throws(LedgerError) -> SQLStatement { try connection.prepare(sql) }
        func marks(_ count: Int32) -> String { repeatElement("?", count: Int(count)).joined(separator: ", ") }
        let columns = RecordRow.columns
        begin = try prepare("BEGIN IMMEDIATE")
        commit = try prepare("COMMIT")

        recordByKey = try prepare("SELECT \(columns) FROM records WHERE key = ?")
        recordBySequence = try prepare(RecordRow.bySequence)
        insertRecord = try prepare("INSERT INTO records(\(columns)) VALUES (\(marks(RecordRow.columnCount)))")
        let unindexed = """
            epoch = ?10, attempts = ?12, failures = ?13, failed_attempt = ?14, failure_code = ?15,
            result = ?16, digest = ?17, divergent = ?18, checksum = ?19, failure_detail = ?20,
            language = ?4, size = ?8, modified = ?9, runner = ?21, origin = ?22, tag = ?23, cohorts = ?24,
            signed_url = ?25, companion = ?26, corrections = ?27
            """
        // The common claim. It names no column of the queue's indexes, so that they are not touched.
        updateCounters = try prepare("UPDATE records SET \(unindexed) WHERE sequence = ?1")
        updateRecord = try prepare("UPDATE records SET priority = ?7, outcome = ?11, \(unindexed) WHERE sequence = ?1")
        deleteRecord = try prepare("DELETE FROM records WHERE sequence = ?")
        locate = try prepare("SELECT sequence, batch FROM records WHERE key = ?")

        resultByKey = try prepare(
            """
            SELECT s.sequence, r.digest, s.checksum, s.body, s.file FROM records r JOIN results s ON s.id = r.result
            WHERE r.key = ?
            """)
        insertResult = try prepare("INSERT INTO results(id, sequence, checksum, body, file) VALUES (?, ?, ?, ?, ?)")
        deleteResult = try prepare("DELETE FROM results WHERE id = ?")
        fileOfResult = try prepare("SELECT file FROM results WHERE id = ?")
        resultOfFile = try prepare("SELECT 1 FROM results WHERE file = ? LIMIT 1")

        let queue = "SELECT \(columns) FROM records INDEXED BY queue WHERE outcome = 0"
        queueFront = try prepare("\(queue) ORDER BY priority DESC, sequence LIMIT ?")
        queueSame = try prepare("\(queue) AND priority = ? AND sequence > ? ORDER BY sequence LIMIT ?")
        queueBelow = try prepare("\(queue) AND priority < ? ORDER BY priority DESC, sequence LIMIT ?")

        insertOwed = try prepare("INSERT INTO outbox(sequence, record, target, checksum) VALUES (?, ?, ?, ?)")
        deleteOwed = try prepare("DELETE FROM outbox WHERE record = ? AND target = ?")
        acknowledgeOwed = try prepare("DELETE FROM outbox WHERE sequence = ? AND record = ? AND target = ?")
        deleteOwedRecord = try prepare("DELETE FROM outbox WHERE record = ?")
        owedTo = try prepare(
            """
            SELECT \(OutboxRow.columns), r.key FROM outbox o INDEXED BY outbox_target
            CROSS JOIN records r ON r.sequence = o.record
            WHERE o.target = ? AND o.sequence > ? ORDER BY o.sequence LIMIT ?
            """)
        pendingRecipients = try prepare("SELECT \(OutboxRow.columns) FROM outbox o WHERE o.record = ?")

        stamps = try prepare("SELECT \(columns) FROM records WHERE key >= ? AND key <= ? ORDER BY key LIMIT ?")
        noteOrigin = try prepare("INSERT OR IGNORE INTO origins(key, batch) VALUES (?, ?)")

        addUndelivered = try prepare("INSERT OR IGNORE INTO unsunk(record, batch, shard) VALUES (?, ?, ?)")
        deleteUndelivered = try prepare("DELETE FROM unsunk WHERE record = ?")
        isUndelivered = try prepare("SELECT 1 FROM unsunk WHERE record = ?")
        listUndelivered = try prepare(
            """
            SELECT u.record, r.key FROM unsunk u CROSS JOIN records r ON r.sequence = u.record
            WHERE u.record > ? ORDER BY u.record LIMIT ?
            """)
        replaceResult = try prepare("UPDATE results SET checksum = ?, body = ?, file = NULL WHERE id = ?")
    }
}
