// What SQLite's full text (FTS5) offers to those that extend it.

import CSQLite

package enum FullTextInterface {
    /// The interface of a connection; nil with SQLite's code where it cannot be had.
    package static func of(_ connection: OpaquePointer) -> (interface: UnsafeMutablePointer<fts5_api>?, code: Int32) {
        var interface: UnsafeMutablePointer<fts5_api>?
        let code = withUnsafeMutablePointer(to: &interface) { address in
            var statement: OpaquePointer?
            defer { sqlite3_finalize(statement) }
            let code = sqlite3_prepare_v2(connection, "SELECT fts5(?1)", -1, &statement, nil)
            guard code == SQLITE_OK else { return code }
            sqlite3_bind_pointer(statement, 1, address, "fts5_api_ptr", nil)
            return sqlite3_step(statement) == SQLITE_ROW ? SQLITE_OK : SQLITE_ERROR
        }
        return (interface, code)
    }
}

/// FTS5's function that takes a token: its flags, bytes, and byte range in the text.
typealias TokenTaker =
    @convention(c) (
        UnsafeMutableRawPointer?, Int32, UnsafePointer<CChar>?, Int32, Int32, Int32
    ) -> Int32

/// Where tokens go; remembers the first refusal, after which nothing more is sent.
struct TokenOutput {
    let context: UnsafeMutableRawPointer?
    let taker: TokenTaker
    private(set) var code = SQLITE_OK

    init(_ context: UnsafeMutableRawPointer?, _ taker: @escaping TokenTaker) {
        self.context = context
        self.taker = taker
    }

    /// - Parameter isColocated: whether it stands at the position of the last one, as another word for it.
    mutating func send(_ token: ArraySlice<UInt8>, _ range: Range<Int>, isColocated: Bool = false) {
        token.withUnsafeBytes { send($0, range, isColocated: isColocated) }
    }

    mutating func send(_ token: UnsafeRawBufferPointer, _ range: Range<Int>, isColocated: Bool) {
        guard code == SQLITE_OK, !token.isEmpty else { return }
        code = taker(
            context, isColocated ? FTS5_TOKEN_COLOCATED : 0, token.baseAddress?.assumingMemoryBound(to: CChar.self),
            Int32(token.count), Int32(range.lowerBound), Int32(range.upperBound))
    }
}
