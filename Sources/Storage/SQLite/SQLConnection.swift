// A connection of SQLite's C interface, for one thread.

import ClusterModel
import CSQLite

/// An open database. Closes itself; statements must be gone by then.
package final class SQLConnection {
    package let handle: OpaquePointer

    /// What errors call a database unless it is given another name.
    package static let ledger: String = "the ledger"

    /// Memory statistics take a process-wide lock for every allocation. They can be disabled only before the first
    /// connection is opened.
    private static let configuration: Int32 = ocr_sqlite_disable_memory_statistics()

    private let subject: String
    private var statements: [String: SQLStatement] = [:]

    /// - Parameters:
    ///   - creates: whether a missing file is made.
    ///   - subject: what errors call the database.
    package init(path: String, creates: Bool = true, isReadOnly: Bool = false, subject: String = ledger)
        throws(LedgerError)
    {
        self.subject = subject
        _ = Self.configuration
        var opened: OpaquePointer?
        let access = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | (creates ? SQLITE_OPEN_CREATE : 0)
        let code = sqlite3_open_v2(path, &opened, access | SQLITE_OPEN_NOMUTEX, nil)
        guard code == SQLITE_OK, let opened else {
            defer { sqlite3_close_v2(opened) }
            throw .sqlite(code, opened, while: "open \(path)", subject: subject)
        }
        handle = opened
        sqlite3_extended_result_codes(handle, 1)
        sqlite3_busy_timeout(handle, 5_000)
    }

    deinit {
        statements = [:]
        sqlite3_close_v2(handle)
    }

    /// Whether a transaction is open.
    package var isInTransaction: Bool { sqlite3_get_autocommit(handle) == 0 }
    /// Rows that the last statement changed.
    package var changeCount: Int { Int(sqlite3_changes64(handle)) }

    package func prepare(_ sql: String) throws(LedgerError) -> SQLStatement {
        try SQLStatement(handle, sql, subject: subject)
    }

    /// A statement that is compiled only once, and reset when the returned value goes. `sql` must be one of a fixed number of
    /// texts, and in use only once at a time.
    package func cached(_ sql: String) throws(LedgerError) -> SQLStatement {
        if let known = statements[sql] { return SQLStatement(borrowing: known) }
        let compiled = try prepare(sql)
        statements[sql] = compiled
        return SQLStatement(borrowing: compiled)
    }

    /// A cached statement with its parameters bound, ready to `step` or `run`.
    package func query(_ sql: String, _ values: [any SQLValue]) throws(LedgerError) -> SQLStatement {
        let statement = try cached(sql)
        for (value, index) in zip(values, Int32(1)...) { value.bind(to: statement, at: index) }
        return statement
    }

    /// Runs any number of statements separated by semicolons.
    package func execute(_ sql: String) throws(LedgerError) {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        guard code == SQLITE_OK else { throw .sqlite(code, handle, while: "run “\(sql)”", subject: subject) }
    }

    /// The first column of the first row as an integer; nil where there is no row or it is null.
    package func integer(_ sql: String) throws(LedgerError) -> Int64? {
        let statement = try prepare(sql)
        return try statement.step() ? statement.optionalInteger(0) : nil
    }

    /// The first column of the first row as text.
    package func text(_ sql: String) throws(LedgerError) -> String? {
        let statement = try prepare(sql)
        return try statement.step() ? statement.text(0) : nil
    }

    /// Runs `body` in a transaction of its own, undone when it throws.
    package func transaction(_ body: () throws(LedgerError) -> Void) throws(LedgerError) {
        try execute("BEGIN IMMEDIATE")
        do throws(LedgerError) {
            try body()
            try execute("COMMIT")
        } catch {
            if isInTransaction { try? execute("ROLLBACK") }
            throw error
        }
    }
}

extension SQLConnection {
    /// Runs `body`, whose statements fail with `SQLITE_INTERRUPT` after the deadline.
    package func until<Value>(
        _ deadline: ContinuousClock.Instant, _ body: () throws(LedgerError) -> Value
    ) throws(LedgerError) -> Value {
        let end = UnsafeMutablePointer<ContinuousClock.Instant>.allocate(capacity: 1)
        end.initialize(to: deadline)
        sqlite3_progress_handler(
            handle, Self.operationsBetweenChecks,
            { context in
                guard let end = context?.assumingMemoryBound(to: ContinuousClock.Instant.self) else { return 0 }
                return .now < end.pointee ? 0 : 1
            }, end)
        defer {
            sqlite3_progress_handler(handle, 0, nil, nil)
            end.deallocate()
        }
        return try body()
    }

    /// The number of SQLite virtual machine instructions between two checks of the deadline. Reading a page of the
    /// full-text index takes a few.
    private static let operationsBetweenChecks: Int32 = 100

    /// Writes the number of pages in the write-ahead log to an address after every commit; nil ends that.
    package func countWALPages(into address: UnsafeMutablePointer<Int32>?) {
        guard let address else {
            sqlite3_wal_hook(handle, nil, nil)
            return
        }
        sqlite3_wal_hook(
            handle,
            { context, _, _, pages in
                context?.assumingMemoryBound(to: Int32.self).pointee = pages
                return SQLITE_OK
            }, address)
    }

    /// Moves pages of the log to the database as far as readers allow. Returns whether all were moved, so that the log
    /// starts again from its beginning.
    package func checkpoint() throws(LedgerError) -> Bool {
        var logged: Int32 = 0
        var moved: Int32 = 0
        let code = sqlite3_wal_checkpoint_v2(handle, nil, SQLITE_CHECKPOINT_PASSIVE, &logged, &moved)
        if code & 0xFF == SQLITE_BUSY { return false }
        guard code == SQLITE_OK else {
            throw .sqlite(code, handle, while: "move the write-ahead log", subject: subject)
        }
        return logged == moved
    }
}
