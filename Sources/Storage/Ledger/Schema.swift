// The versions of ledger.sqlite, and how older files are brought forward.

import ClusterModel
import SQLite

/// A version of the tables, and the steps that lead to it.
package struct Schema: Sendable {
    /// The version that this program writes: `PRAGMA user_version`.
    package let version: Int
    /// Statements that make an empty ledger of `version`.
    package let creation: String
    /// `migrations[v]` brings a file from version `v` to `v + 1`. Never changed once released.
    package let migrations: [Int: Migration]

    /// A step from one version to the next, in one transaction.
    package struct Migration: Sendable, ExpressibleByStringLiteral {
        let sql: String
        /// What SQL alone cannot do; runs after it.
        var completion: @Sendable (SQLConnection) throws(LedgerError) -> Void = { _ in }

        package init(stringLiteral sql: String) { self.sql = sql }

        init(sql: String, completion: @escaping @Sendable (SQLConnection) throws(LedgerError) -> Void) {
            self.sql = sql
            self.completion = completion
        }
    }

    /// A new version needs both a migration and the same change in `tables`; MigrationTests compares their results.
    package static let current = Schema(
        version: 13, creation: tables,
        migrations: [
            1: Migration(sql: version2, completion: addChecksums), 2: Migration(stringLiteral: version3),
            3: Migration(stringLiteral: version4), 4: Migration(stringLiteral: version5),
            5: Migration(stringLiteral: version6), 6: Migration(stringLiteral: version7),
            7: Migration(stringLiteral: version8), 8: Migration(sql: version9, completion: addHoldings),
            9: Migration(stringLiteral: version10), 10: Migration(sql: version11, completion: addParts),
            11: Migration(stringLiteral: version12), 12: Migration(stringLiteral: version13),
        ])

    /// `PRAGMA application_id` of a ledger: "OCRl".
    static let applicationID: Int64 = 0x4F43_526C

    private static let version2 = """
        ALTER TABLE targets RENAME TO nodes;
        ALTER TABLE records ADD COLUMN runner INTEGER;
        ALTER TABLE records ADD COLUMN origin INTEGER;
        ALTER TABLE batches ADD COLUMN origins INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE batches ADD COLUMN checksum INTEGER;
        ALTER TABLE outbox ADD COLUMN checksum INTEGER;
        CREATE TABLE origins(key BLOB PRIMARY KEY, batch INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE digests(checksum INTEGER NOT NULL, body BLOB NOT NULL) STRICT;
        """

    private static let version3 = "ALTER TABLE records ADD COLUMN tag BLOB;"

    /// Large bodies go to files; those that are rows already stay rows.
    private static let version4 = """
        ALTER TABLE results ADD COLUMN file BLOB;
        CREATE INDEX result_files ON results(file) WHERE file IS NOT NULL;
        """

    /// Options of a profile that came later, sinks, second passes. The checksums of older rows stay: these columns count
    /// only where they say something.
    private static let version5 = """
        ALTER TABLE batches ADD COLUMN models TEXT NOT NULL DEFAULT 'fast';
        ALTER TABLE batches ADD COLUMN rotates INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE batches ADD COLUMN deskews INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE batches ADD COLUMN sink TEXT;
        ALTER TABLE batches ADD COLUMN improves_name TEXT;
        ALTER TABLE batches ADD COLUMN improves_generation INTEGER;
        """

    /// Records that have ended and are not in the sink of their batch yet. No batch of an older file has a sink.
    private static let version6 = """
        CREATE TABLE unsunk(record INTEGER PRIMARY KEY, batch INTEGER NOT NULL, shard INTEGER NOT NULL) STRICT;
        """

    /// What is done for the text of low-confidence pages. As with version 5, older rows keep their checksums.
    private static let version7 = """
        ALTER TABLE batches ADD COLUMN quality TEXT NOT NULL DEFAULT 'plain';
        ALTER TABLE batches ADD COLUMN shrinks INTEGER NOT NULL DEFAULT 0;
        """

    /// The fallback engine of a batch.
    private static let version8 = "ALTER TABLE batches ADD COLUMN reader TEXT;"

    /// What each batch must contain and what is here of it (SQLiteLedger+Inventories); the creations of a batch.
    private static let version9 = """
        ALTER TABLE records ADD COLUMN cohorts INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE batches ADD COLUMN creations BLOB;
        CREATE TABLE holdings(
            batch INTEGER NOT NULL, cell INTEGER NOT NULL, cohorts INTEGER NOT NULL,
            count INTEGER NOT NULL, keys INTEGER NOT NULL,
            PRIMARY KEY(batch, cell, cohorts)) STRICT, WITHOUT ROWID;
        CREATE TABLE inventories(
            batch INTEGER NOT NULL, cell INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL,
            PRIMARY KEY(batch, cell)) STRICT, WITHOUT ROWID;
        CREATE TABLE inventory_versions(batch INTEGER PRIMARY KEY, version INTEGER NOT NULL) STRICT;
        """

    /// The options of a batch as lines of `name=value`, so that a new one needs no column. Checksums stay.
    private static let version10 = """
        ALTER TABLE batches ADD COLUMN options TEXT NOT NULL DEFAULT '';
        UPDATE batches SET options = \(firstOptions) || char(10) || 'models=' || models
            || char(10) || 'rotate_pages=' || iif(rotates, 'true', 'false')
            || char(10) || 'deskew=' || iif(deskews, 'true', 'false') || char(10) || 'quality=' || quality
            || char(10) || 'shrink=' || iif(shrinks, 'true', 'false') || char(10) || 'reader=' || coalesce(reader, '');
        """
        + ["page_segmentation", "dpi", "outputs", "models", "rotates", "deskews", "quality", "shrinks", "reader"]
        .map { "ALTER TABLE batches DROP COLUMN \($0);" }.joined()

    /// How many of the records in `counts` are further parts of split files (ShardSums).
    private static let version11 = """
        CREATE TABLE parts(
            batch INTEGER NOT NULL, shard INTEGER NOT NULL, count INTEGER NOT NULL,
            PRIMARY KEY(batch, shard)) STRICT, WITHOUT ROWID;
        """

    @Sendable private static func addParts(_ connection: SQLConnection) throws(LedgerError) {
        guard let layout = try LedgerIdentity(connection)?.layout else { return }
        try ShardSums(.parts, countedIn: connection, layout: layout).add(to: connection)
    }

    /// The options that version 1 has columns for, as version 10 writes them.
    private static let firstOptions: String =
        "'psm=' || page_segmentation || char(10) || 'dpi=' || coalesce(dpi, '') || char(10) || 'outputs=' || outputs"

    @Sendable private static func addHoldings(_ connection: SQLConnection) throws(LedgerError) {
        guard let layout = try LedgerIdentity(connection)?.layout else { return }
        try InventoryRows.recount(connection, layout: layout)
    }

    /// Whether a record is done and marked as damaged (`Record.damage`).
    static let isDamaged = "outcome = \(Outcome.done.rawValue) AND failure_code = \(Failure.Code.undecodable.rawValue)"

    /// The URL with its secret, of jobs that are named without it.
    private static let version12 = "ALTER TABLE records ADD COLUMN signed_url BLOB;"

    /// The other readings of a job's pages: existing OCR, and what people have corrected.
    private static let version13: String = """
        ALTER TABLE records ADD COLUMN companion BLOB;
        ALTER TABLE records ADD COLUMN corrections BLOB;
        """

    /// What no version depends on, so that an earlier program still opens the file. Every program keeps up an index,
    /// `epochs` is corrected at startup, and a row of `earlier` is checked against its record before it is used.
    private static let unversioned: String = """
        CREATE INDEX IF NOT EXISTS damaged ON records(batch, key) WHERE \(isDamaged);
        CREATE INDEX IF NOT EXISTS later_epochs ON records(batch) WHERE epoch > 0;
        CREATE TABLE IF NOT EXISTS epochs(
            batch INTEGER NOT NULL, shard INTEGER NOT NULL, count INTEGER NOT NULL,
            PRIMARY KEY(batch, shard)) STRICT, WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS earlier(
            record INTEGER PRIMARY KEY, epoch INTEGER NOT NULL, language TEXT NOT NULL, digest BLOB NOT NULL,
            checksum INTEGER NOT NULL, body BLOB NOT NULL, version INTEGER) STRICT;
        """

    @Sendable private static func addChecksums(_ connection: SQLConnection) throws(LedgerError) {
        let batches = try connection.prepare(
            "SELECT \(firstOptions), \(CachedBatch.firstColumns), id FROM batches ORDER BY id")
        let setBatch = try connection.prepare("UPDATE batches SET checksum = ? WHERE id = ?")
        while try batches.step() {
            try setBatch.with(
                try CachedBatch(firstColumnsOf: batches).checksum, batches.integer(CachedBatch.firstColumnCount)
            ).run()
        }
        let entries = try connection.prepare("SELECT sequence, record, target FROM outbox ORDER BY sequence")
        let setEntry = try connection.prepare("UPDATE outbox SET checksum = ? WHERE sequence = ?")
        while try entries.step() {
            let (sequence, record, target) = (entries.integer(0), entries.integer(1), entries.integer(2))
            try setEntry.with(OutboxRow.checksum(sequence: sequence, record: record, target: target), sequence).run()
        }
    }

    /// Makes the tables of an empty file, or brings those of an older version forward, each step in one transaction.
    ///
    /// Returns the version that was found, nil for an empty file. Throws `newerSchema` and `corrupt`.
    func prepare(_ connection: SQLConnection, _ path: String) throws(LedgerError) -> Int? {
        let found = try prepareTables(connection, path)
        try connection.execute(Self.unversioned)
        return found
    }

    private func prepareTables(_ connection: SQLConnection, _ path: String) throws(LedgerError) -> Int? {
        let found = Int(try connection.integer("PRAGMA user_version") ?? 0)
        let application = try connection.integer("PRAGMA application_id") ?? 0
        if found == 0, application == 0, try connection.integer("SELECT count(*) FROM sqlite_schema") == 0 {
            try connection.transaction { () throws(LedgerError) in
                try connection.execute(creation)
                try connection.execute(
                    "PRAGMA application_id = \(Self.applicationID); PRAGMA user_version = \(version)")
            }
            return nil
        }
        guard application == Self.applicationID else { throw .corrupt("\(path) is a database, but not a ledger") }
        guard found <= version else {
            throw LedgerError(
                .newerSchema, "\(path) has schema version \(found), this program knows versions up to \(version)",
                hint: "start the newer program that wrote it, or use another data directory")
        }
        for step in found..<version {
            guard let migration = migrations[step] else {
                throw .corrupt("\(path) has schema version \(found), which cannot be migrated to \(version)")
            }
            try connection.transaction { () throws(LedgerError) in
                try connection.execute(migration.sql)
                try migration.completion(connection)
                try connection.execute("PRAGMA user_version = \(step + 1)")
            }
        }
        return found
    }
}
