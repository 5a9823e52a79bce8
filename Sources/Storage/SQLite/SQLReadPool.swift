// A few read-only connections to one database, for any thread.

import ClusterModel
import Dispatch
import Synchronization

/// Lends connections for one read transaction each. Calls block.
package final class SQLReadPool: Sendable {
    /// `@unchecked Sendable`: a connection is either idle here or lent to one thread.
    private struct Idle: @unchecked Sendable { let connection: SQLConnection }

    private let path: String
    private let idle: Mutex<[Idle]> = Mutex([])
    /// Limits the number of connections that are in use at the same time.
    private let permits: DispatchSemaphore

    /// Throws when the file is not a database. Further connections, up to `limit`, are opened on demand.
    package init(path: String, limit: Int) throws(LedgerError) {
        self.path = path
        permits = DispatchSemaphore(value: limit)
        _ = try read { connection throws(LedgerError) in try connection.integer("SELECT count(*) FROM sqlite_schema") }
    }

    /// Runs `body` on one snapshot of the database. Its statements must not outlive the call.
    package func read<Value>(_ body: (SQLConnection) throws(LedgerError) -> Value) throws(LedgerError) -> Value {
        permits.wait()
        defer { permits.signal() }
        let spare: Idle? = idle.withLock { $0.popLast() }
        let lent: Idle =
            if let spare { spare } else { Idle(connection: try SQLConnection(path: path, isReadOnly: true)) }
        try lent.connection.cached("BEGIN").run()
        defer {
            try? lent.connection.cached("ROLLBACK").run()
            // A transaction that stayed open would show the past, and keep the writer from emptying its log.
            if !lent.connection.isInTransaction { idle.withLock { $0.append(lent) } }
        }
        return try body(lent.connection)
    }
}
