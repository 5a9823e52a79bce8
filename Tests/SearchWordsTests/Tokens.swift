import CSQLite

@testable import SearchWords

/// A database in memory whose table `page` has one text, read by a tokenizer.
final class OnePage {
    private let connection: OpaquePointer
    /// SQLITE_TRANSIENT, a macro that Swift does not import.
    private static var copied: sqlite3_destructor_type { unsafeBitCast(-1, to: sqlite3_destructor_type.self) }

    /// - Parameter register: makes the tokenizer known.
    init?(_ text: String, tokenizer: String, register: (OpaquePointer) -> Int32) {
        var opened: OpaquePointer?
        guard sqlite3_open(":memory:", &opened) == SQLITE_OK, let opened else { return nil }
        connection = opened
        guard register(connection) == SQLITE_OK,
            sqlite3_exec(
                connection, "CREATE VIRTUAL TABLE page USING fts5(text, tokenize = '\(tokenizer)')", nil, nil, nil)
                == SQLITE_OK, ask("INSERT INTO page VALUES (?)", text) != nil
        else { return nil }
    }

    deinit { sqlite3_close(connection) }

    /// The first column of the first row; "" where there is none, nil after an error.
    private func ask(_ sql: String, _ argument: String) -> String? {
        var statement: OpaquePointer?
        defer { sqlite3_finalize(statement) }
        guard sqlite3_prepare_v2(connection, sql, -1, &statement, nil) == SQLITE_OK else { return nil }
        sqlite3_bind_text(statement, 1, argument, -1, Self.copied)
        switch sqlite3_step(statement) {
        case SQLITE_ROW: return sqlite3_column_text(statement, 0).map { String(cString: $0) } ?? ""
        case SQLITE_DONE: return ""
        default: return nil
        }
    }

    /// The text with the matches in brackets; nil where nothing matches.
    func found(_ query: String) -> String? {
        let text = ask("SELECT highlight(page, 0, '[', ']') FROM page WHERE page MATCH ?", query)
        return text == "" ? nil : text
    }
}
