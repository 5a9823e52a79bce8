// A prepared statement of SQLite's C interface: the ledger's hot path binds and reads columns without a value of an
// intermediate type per row.

import ClusterModel
import CSQLite

/// A prepared statement. Not `Sendable`: it belongs to the thread that uses its connection.
package final class SQLStatement {
    private let database: OpaquePointer
    private let statement: OpaquePointer
    /// Whose a borrowed statement is.
    private let owner: SQLStatement?
    private let subject: String
    /// The first failure of a `bind` since the last `reset`; `step` throws it.
    private var bindFailure = SQLITE_OK

    /// Compiles one statement. Throws when it does not parse, or when the schema cannot be read.
    package init(_ database: OpaquePointer, _ sql: String, subject: String) throws(LedgerError) {
        self.subject = subject
        var prepared: OpaquePointer?
        let code = sqlite3_prepare_v3(database, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &prepared, nil)
        guard code == SQLITE_OK, let prepared else {
            throw .sqlite(code, database, while: "prepare “\(sql)”", subject: subject)
        }
        self.database = database
        statement = prepared
        owner = nil
    }

    /// Uses a statement that `owner` has compiled and will finalise; leaves it reset.
    package init(borrowing owner: SQLStatement) {
        database = owner.database
        statement = owner.statement
        subject = owner.subject
        self.owner = owner
    }

    deinit {
        if owner == nil {
            sqlite3_finalize(statement)
        } else {
            sqlite3_reset(statement)
            sqlite3_clear_bindings(statement)
        }
    }

    // MARK: Parameters, counted from 1

    package func bind(_ index: Int32, _ value: Int64) { note(sqlite3_bind_int64(statement, index, value)) }
    package func bind(_ index: Int32, _ value: Int) { bind(index, Int64(value)) }
    package func bind(_ index: Int32, real value: Double) { note(sqlite3_bind_double(statement, index, value)) }

    package func bindNull(_ index: Int32) { note(sqlite3_bind_null(statement, index)) }

    package func bind(_ index: Int32, _ value: Int64?) {
        if let value { bind(index, value) } else { bindNull(index) }
    }

    package func bind(_ index: Int32, _ bits: Bits128) {
        let code = withUnsafeBytes(of: (bits.high.bigEndian, bits.low.bigEndian)) { bytes in
            sqlite3_bind_blob(statement, index, bytes.baseAddress, 16, Self.copied)
        }
        note(code)
    }

    package func bind(_ index: Int32, _ bytes: [UInt8]) {
        note(bytes.withUnsafeBytes { Self.bindBlob(statement, index, $0, Self.copied) })
    }

    /// Binds bytes that the caller keeps in place until `reset`.
    package func bindBorrowed(_ index: Int32, _ bytes: UnsafeRawBufferPointer) {
        note(Self.bindBlob(statement, index, bytes, nil))
    }

    package func bind(_ index: Int32, _ text: String?) {
        if let text { bind(index, text) } else { bindNull(index) }
    }

    package func bind(_ index: Int32, _ text: String) {
        var text = text
        let code = text.withUTF8 { bytes in
            bytes.withMemoryRebound(to: CChar.self) { characters in
                // An empty string has no address, and a null pointer would bind NULL.
                characters.baseAddress == nil
                    ? sqlite3_bind_text(statement, index, "", 0, Self.copied)
                    : sqlite3_bind_text(statement, index, characters.baseAddress, Int32(characters.count), Self.copied)
            }
        }
        note(code)
    }

    /// Binds the first parameters, in order.
    @discardableResult
    package func with<each Value: SQLValue>(_ values: repeat each Value) -> SQLStatement {
        var index: Int32 = 1
        for value in repeat each values {
            value.bind(to: self, at: index)
            index += 1
        }
        return self
    }

    private static func bindBlob(
        _ statement: OpaquePointer, _ index: Int32, _ bytes: UnsafeRawBufferPointer,
        _ destructor: sqlite3_destructor_type?
    ) -> Int32 {
        bytes.count == 0
            ? sqlite3_bind_zeroblob(statement, index, 0)
            : sqlite3_bind_blob64(statement, index, bytes.baseAddress, UInt64(bytes.count), destructor)
    }

    /// SQLITE_TRANSIENT, a macro that Swift does not import: the value -1 as a function pointer, never called.
    private static var copied: sqlite3_destructor_type { unsafeBitCast(-1, to: sqlite3_destructor_type.self) }

    private func note(_ code: Int32) {
        if bindFailure == SQLITE_OK { bindFailure = code }
    }

    // MARK: Running

    /// Goes to the next row; false after the last, when the statement is ready to be bound again.
    package func step() throws(LedgerError) -> Bool {
        let code = bindFailure == SQLITE_OK ? sqlite3_step(statement) : bindFailure
        switch code {
        case SQLITE_ROW: return true
        case SQLITE_DONE:
            reset()
            return false
        default:
            let extended = bindFailure == SQLITE_OK ? sqlite3_extended_errcode(database) : code
            let error = LedgerError.sqlite(extended, database, while: "run “\(sql)”", subject: subject)
            reset()
            throw error
        }
    }

    /// Runs a statement to its end, whatever rows it has.
    package func run() throws(LedgerError) {
        while try step() {}
    }

    /// Whether there is a row. Leaves the statement reset.
    package func hasRow() throws(LedgerError) -> Bool {
        defer { reset() }
        return try step()
    }

    /// What `read` makes of each row. Leaves the statement reset.
    package func rows<Row>(_ read: (SQLStatement) throws(LedgerError) -> Row) throws(LedgerError) -> [Row] {
        defer { reset() }
        var rows: [Row] = []
        while try step() { rows.append(try read(self)) }
        return rows
    }

    /// Leaves the rows that are left and releases what they hold.
    package func reset() {
        sqlite3_reset(statement)
        bindFailure = SQLITE_OK
    }

    private var sql: String { sqlite3_sql(statement).map { String(cString: $0) } ?? "" }

    // MARK: Columns, counted from 0

    package func isNull(_ column: Int32) -> Bool { sqlite3_column_type(statement, column) == SQLITE_NULL }
    package func integer(_ column: Int32) -> Int64 { sqlite3_column_int64(statement, column) }
    package func optionalInteger(_ column: Int32) -> Int64? { isNull(column) ? nil : integer(column) }

    /// The bytes of a column, valid until the next `step`.
    package func withBytes<Value>(_ column: Int32, _ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        let address = sqlite3_column_blob(statement, column)
        let count = Int(sqlite3_column_bytes(statement, column))
        return body(UnsafeRawBufferPointer(start: address, count: address == nil ? 0 : count))
    }

    package func bytes(_ column: Int32) -> [UInt8] { withBytes(column) { [UInt8]($0) } }
    package func text(_ column: Int32) -> String { withBytes(column) { String(decoding: $0, as: UTF8.self) } }
    package func optionalText(_ column: Int32) -> String? { isNull(column) ? nil : text(column) }

    /// 16 bytes; nil for any other value.
    package func bits(_ column: Int32) -> Bits128? {
        withBytes(column) { bytes in
            guard bytes.count == 16 else { return nil }
            return Bits128(
                high: UInt64(bigEndian: bytes.loadUnaligned(as: UInt64.self)),
                low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self)))
        }
    }
}
