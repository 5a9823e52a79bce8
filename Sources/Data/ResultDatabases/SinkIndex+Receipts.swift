// The receipts of a sink, beside its jobs. Only checks load them, and memory does not grow with their number.

import ClusterModel
import Results
import SQLite

extension SinkIndex {
    /// A PDF that the listing does not show with a receipt for its file's newest results.
    package struct UnprovedPDF: Sendable {
        /// The first job of its file.
        package let record: Record
        package let path: [UInt8]
        /// See `SinkReceipt.results`.
        package let results: String
        /// Those of the receipts for the same results.
        package let checksums: [String]
    }

    /// `listing` is the number of the latest listing that showed the object.
    static let receiptTables: String = """
        CREATE TABLE receipt_files(name TEXT PRIMARY KEY) WITHOUT ROWID;
        CREATE TABLE receipts(
          name TEXT, results TEXT, bytes INTEGER, tag TEXT, sha256 TEXT NOT NULL, listing INTEGER NOT NULL,
          is_stored INTEGER NOT NULL, PRIMARY KEY(name, results, bytes, tag)) WITHOUT ROWID;
        CREATE INDEX unstored ON receipts(is_stored) WHERE NOT is_stored;
        """

    /// Those files of receipts that were not added yet.
    package func missingReceiptFiles(among names: [String]) throws -> [String] {
        try use { database in
            try names.filter { try database.texts("SELECT name FROM receipt_files WHERE name = ?", [$0]).isEmpty }
        }
    }

    /// - Parameter file: the file of the sink that has them; nil for receipts that the sink does not have yet.
    package func add(_ receipts: [SinkReceipt], of file: String?) throws {
        try use { database in
            for receipt in receipts {
                try database.query(
                    """
                    INSERT INTO receipts VALUES (?, ?, ?, ?, ?, 0, ?) ON CONFLICT(name, results, bytes, tag)
                    DO UPDATE SET is_stored = max(is_stored, excluded.is_stored)
                    """, [receipt.name, receipt.results, receipt.bytes, receipt.tag, receipt.sha256, file != nil]
                ).run()
            }
            if let file { try database.query("INSERT OR IGNORE INTO receipt_files VALUES (?)", [file]).run() }
        }
    }

    /// One file's worth of the receipts that the sink does not have yet.
    package func unstoredReceipts() throws -> [SinkReceipt] {
        try use { try Self.receipts("NOT is_stored LIMIT ?", [SinkReceipt.fileCount], $0) }
    }

    /// The receipts for one segment.
    package func receipts(ofSegment name: String) throws -> [SinkReceipt] {
        try use { try Self.receipts("name = ?", [name], $0) }
    }

    private static func receipts(_ condition: String, _ values: [any SQLValue], _ database: SQLConnection) throws
        -> [SinkReceipt]
    {
        try database.query("SELECT name, bytes, tag, sha256, results FROM receipts WHERE \(condition)", values).rows {
            let object = SinkObject(name: $0.text(0), byteCount: $0.integer(1), tag: $0.text(2))
            return SinkReceipt(object, sha256: $0.text(3), results: $0.text(4))
        }
    }

    /// Notes which receipts a listing confirms.
    ///
    /// - Parameter listing: greater than the numbers of all listings that began earlier.
    package func confirm(_ objects: [SinkObject], listing: Int) throws {
        try use { database in
            for object in objects {
                try database.query(
                    "UPDATE receipts SET listing = max(listing, ?) WHERE name = ? AND bytes = ? AND tag = ?",
                    [listing, object.name, object.byteCount, object.tag]
                ).run()
            }
        }
    }

    /// The PDFs of some sources that a listing has not confirmed.
    package func unprovedPDFs(of sources: [SourceReference], listing: Int) throws -> [UnprovedPDF] {
        try use { database in
            try sources.compactMap { source in
                let row = try database.query(
                    "SELECT entry FROM jobs WHERE source = ? AND slot = 0 ORDER BY first_page, last_page",
                    [source.bytes])
                let lines: [Record] = try row.rows { $0.bytes(0) }.map { try SinkEntry(bytes: $0[...]).record }
                guard let results = SinkReceipt.results(ofFile: lines) else { return nil }
                let path: [UInt8] = Array(SinkName.pdf(of: source, job: lines[0].key).joined(separator: "/".utf8))
                let select: String = "SELECT sha256 FROM receipts WHERE name = ? AND results = ? AND listing >= ?"
                let name = String(decoding: path, as: UTF8.self)
                guard try database.texts(select, [name, results, listing]).isEmpty else { return nil }
                return UnprovedPDF(
                    record: lines[0], path: path, results: results,
                    checksums: try database.texts(select, [name, results, 0]))
            }
        }
    }
}

extension SQLConnection {
    /// The first column of every row.
    func texts(_ sql: String, _ values: [any SQLValue] = []) throws -> [String] {
        try query(sql, values).rows { $0.text(0) }
    }
}
