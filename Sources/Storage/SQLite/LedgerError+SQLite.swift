// What SQLite's result codes mean to an operator.

import ClusterModel
import CSQLite
import Glibc
import SystemPackage
import SystemSupport

extension LedgerError {
    /// The error for a result code of SQLite; `what` says what the ledger was doing.
    package static func sqlite(
        _ code: Int32, _ database: OpaquePointer?, while what: String, subject: String = SQLConnection.ledger
    ) -> LedgerError {
        let text = database.map { String(cString: sqlite3_errmsg($0)) } ?? String(cString: sqlite3_errstr(code))
        let systemError = database.map { sqlite3_system_errno($0) } ?? 0
        let message = "\(subject) cannot \(what): \(text) (SQLite \(code))"
        switch code & 0xFF {
        case SQLITE_FULL:
            return LedgerError(.diskFull, message, hint: diskFullHint)
        case SQLITE_IOERR where systemError == ENOSPC || systemError == EDQUOT:
            return LedgerError(.diskFull, message, hint: diskFullHint)
        case SQLITE_IOERR, SQLITE_CANTOPEN, SQLITE_READONLY, SQLITE_PERM:
            let cause = systemError == 0 ? "" : "; the system says: \(Errno(rawValue: systemError))"
            return LedgerError(
                .ioError, message + cause, hint: "check the disk and the permissions of the data directory")
        case SQLITE_CORRUPT, SQLITE_NOTADB:
            return corrupt(message).structural
        case SQLITE_BUSY, SQLITE_LOCKED:
            return LedgerError(.locked, message, hint: "another process holds ledger.sqlite; find and stop it")
        default:
            return LedgerError(.other, message)
        }
    }

    /// An error about rows that contradict each other or their checksum.
    package static func corrupt(_ message: String) -> LedgerError { LedgerError(.corrupt, message, hint: corruptHint) }

    /// The same error; if it is damage, then of the whole file.
    package var structural: LedgerError {
        var error = self
        error.isStructural = kind == .corrupt
        return error
    }

    private static let diskFullHint =
        "free space on the disk of the data directory: a running node resumes automatically"
    private static let corruptHint =
        "stop the node, keep a copy of the data directory, and start with an empty one: "
        + "the other nodes hold whatever was replicated"
}
