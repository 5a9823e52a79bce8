// The tables of a new ledger.sqlite. Replaying the migrations would take ten times as long, which every `run` would pay.
//
// A record's row is found by `sequence` (order of arrival) everywhere but in `record(key)`: what is submitted together
// lies together, so claiming and finishing jobs in queue order touch neighbouring pages. Only the key index is random.

extension Schema {
    /// Columns are in the order in which the migrations leave them.
    static let tables: String = """
        CREATE TABLE meta(name TEXT PRIMARY KEY, value ANY NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE settings(name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE batches(
            id INTEGER PRIMARY KEY,
            name TEXT NOT NULL, generation INTEGER NOT NULL, language TEXT NOT NULL,
            version INTEGER NOT NULL, writer BLOB NOT NULL, created INTEGER NOT NULL, removed INTEGER NOT NULL,
            -- Exact in every transaction: how many records stand where, and how many outbox entries there are.
            pending INTEGER NOT NULL DEFAULT 0, failed INTEGER NOT NULL DEFAULT 0,
            cancelled INTEGER NOT NULL DEFAULT 0, done INTEGER NOT NULL DEFAULT 0, owed INTEGER NOT NULL DEFAULT 0,
            -- No record of the batch has a sequence outside of this range.
            first_sequence INTEGER NOT NULL DEFAULT 0, last_sequence INTEGER NOT NULL DEFAULT -1,
            origins INTEGER NOT NULL DEFAULT 0, checksum INTEGER,
            sink TEXT, improves_name TEXT, improves_generation INTEGER, creations BLOB,
            options TEXT NOT NULL DEFAULT '',
            UNIQUE(name, generation)) STRICT;
        CREATE TABLE languages(id INTEGER PRIMARY KEY, specification TEXT NOT NULL UNIQUE) STRICT;
        CREATE TABLE records(
            sequence INTEGER PRIMARY KEY,
            key BLOB NOT NULL UNIQUE,
            batch INTEGER NOT NULL, language INTEGER NOT NULL,
            first_page INTEGER, last_page INTEGER,
            priority INTEGER NOT NULL, size INTEGER, modified INTEGER,
            epoch INTEGER NOT NULL, outcome INTEGER NOT NULL, attempts INTEGER NOT NULL, failures INTEGER NOT NULL,
            failed_attempt INTEGER, failure_code INTEGER,
            result INTEGER, digest BLOB,
            divergent INTEGER NOT NULL,
            checksum INTEGER NOT NULL,
            -- The columns before these long values are read without their overflow pages.
            failure_detail TEXT, source BLOB NOT NULL,
            runner INTEGER, origin INTEGER, tag BLOB, cohorts INTEGER NOT NULL DEFAULT 0, signed_url BLOB,
            companion BLOB, corrections BLOB) STRICT;
        CREATE INDEX queue ON records(priority DESC) WHERE outcome = 0;
        CREATE INDEX ended ON records(batch, outcome) WHERE outcome IN (1, 2);
        CREATE TABLE results(
            id INTEGER PRIMARY KEY, sequence INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL,
            file BLOB) STRICT;
        CREATE INDEX result_files ON results(file) WHERE file IS NOT NULL;
        CREATE TABLE counts(
            batch INTEGER NOT NULL, shard INTEGER NOT NULL,
            pending INTEGER NOT NULL, failed INTEGER NOT NULL, cancelled INTEGER NOT NULL, done INTEGER NOT NULL,
            PRIMARY KEY(batch, shard)) STRICT, WITHOUT ROWID;
        CREATE TABLE nodes(id INTEGER PRIMARY KEY, node BLOB NOT NULL UNIQUE) STRICT;
        CREATE TABLE outbox(
            sequence INTEGER PRIMARY KEY, record INTEGER NOT NULL, target INTEGER NOT NULL, checksum INTEGER,
            UNIQUE(record, target)) STRICT;
        CREATE INDEX outbox_target ON outbox(target);
        CREATE TABLE origins(key BLOB PRIMARY KEY, batch INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE digests(checksum INTEGER NOT NULL, body BLOB NOT NULL) STRICT;
        CREATE TABLE unsunk(record INTEGER PRIMARY KEY, batch INTEGER NOT NULL, shard INTEGER NOT NULL) STRICT;
        CREATE TABLE holdings(
            batch INTEGER NOT NULL, cell INTEGER NOT NULL, cohorts INTEGER NOT NULL,
            count INTEGER NOT NULL, keys INTEGER NOT NULL,
            PRIMARY KEY(batch, cell, cohorts)) STRICT, WITHOUT ROWID;
        CREATE TABLE inventories(
            batch INTEGER NOT NULL, cell INTEGER NOT NULL, checksum INTEGER NOT NULL, body BLOB NOT NULL,
            PRIMARY KEY(batch, cell)) STRICT, WITHOUT ROWID;
        CREATE TABLE inventory_versions(batch INTEGER PRIMARY KEY, version INTEGER NOT NULL) STRICT;
        CREATE TABLE parts(
            batch INTEGER NOT NULL, shard INTEGER NOT NULL, count INTEGER NOT NULL,
            PRIMARY KEY(batch, shard)) STRICT, WITHOUT ROWID;
        """
}
