// Parameters of statements. The ledger's records, which are its hot path, bind their own.

import ClusterModel

/// A value that a statement can take.
package protocol SQLValue {
    /// Binds the value to a parameter, counted from 1.
    func bind(to statement: SQLStatement, at index: Int32)
}

extension Int: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self) }
}

extension Int64: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self) }
}

extension Bool: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self ? 1 : 0) }
}

extension String: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self) }
}

extension [UInt8]: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self) }
}

extension Bits128: SQLValue {
    package func bind(to statement: SQLStatement, at index: Int32) { statement.bind(index, self) }
}
