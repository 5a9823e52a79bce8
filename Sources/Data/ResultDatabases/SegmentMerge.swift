// All segments of a batch as one export has them: every job once, by its newest line, in source order.
//
// The lines are put into a database in a temporary folder, which sorts them: memory does not grow with their number, the
// folder takes about as much as the segments do. A job is known by its source and pages: a cluster that resumed the batch may
// have had other keys.

import ClusterModel
internal import Glibc
import Results
import SQLite
internal import Wire

/// Takes segments in any order, then gives the jobs.
package final class SegmentMerge {
    /// Lines that were read, doubled and outdated ones included.
    package private(set) var lineCount = 0
    private let scratch: ScratchFolder
    private let database: SQLConnection
    private var reader: SegmentReader?
    private var page: [(line: [UInt8], readings: [UInt8]?)] = []
    /// The position of the latest job in the merged order: its source, then its page range.
    private var last: [any SQLValue]?
    private let order: SourceOrder
    private let batch: BatchID?
    /// How many of the lines so far have added a job or replaced its line.
    package private(set) var changeCount: Int = 0

    private static let pageCount = 64
    private static let transactionCount = 10_000

    /// - Parameters:
    ///   - isNatural: whether sources stand in the order of the numbers in their names.
    ///   - batch: the one whose job keys `holdings` tallies; nil for no checksum.
    package init(isNatural: Bool = false, batch: BatchID? = nil) throws(ExportError) {
        self.batch = batch
        order = isNatural ? .natural : .bytes
        scratch = try ScratchFolder()
        let path: String = String(decoding: scratch.path, as: UTF8.self) + "/lines"
        database = try Self.sorting { try SQLConnection(path: path, subject: "the database") }
        try Self.sorting {
            try database.execute(
                """
                PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
                PRAGMA cache_size = -65536;
                CREATE TABLE lines(
                  id INTEGER PRIMARY KEY, source BLOB NOT NULL,
                  first_page INTEGER NOT NULL, last_page INTEGER NOT NULL, checksum INTEGER NOT NULL,
                  pages INTEGER NOT NULL, rank BLOB NOT NULL, line BLOB NOT NULL);
                CREATE UNIQUE INDEX sorted ON lines(source, first_page, last_page);
                CREATE TABLE readings(
                  source BLOB NOT NULL, first_page INTEGER NOT NULL, last_page INTEGER NOT NULL,
                  epoch INTEGER NOT NULL, line BLOB NOT NULL, PRIMARY KEY(source, first_page, last_page));
                BEGIN
                """)
        }
    }

    /// Runs calls of the database, and explains their errors.
    private static func sorting<Value>(_ body: () throws -> Value) throws(ExportError) -> Value {
        do { return try body() } catch {
            throw ExportError(
                "the lines of the sink cannot be sorted: \((error as? LedgerError)?.message ?? "\(error)")",
                hint: "set TMPDIR to use another directory")
        }
    }

    // MARK: Taking

    package func beginSegment() throws(ExportError) { reader = try SegmentReader() }

    package func add(_ bytes: [UInt8]) throws(ExportError) {
        try reader?.read(bytes) { line throws(ExportError) in try take(line) }
    }

    /// Throws when the segment was cut.
    package func endSegment() throws(ExportError) {
        try reader?.finish()
        reader = nil
    }

    private func take(_ line: [UInt8]) throws(ExportError) {
        let sortKey = try SegmentSortKey(line)
        guard let rank = sortKey.rank else { throw ExportError("the line of job \(sortKey.job) is damaged") }
        let packed: [UInt8] = Zstandard.pack(line)
        lineCount += 1
        let reference = SourceReference(text: sortKey.source)
        let source = order.key(of: reference.bytes)
        let (first, last) = (sortKey.firstPage ?? 0, sortKey.lastPage ?? 0)
        let pages: PageRange = first == 0 ? .all : .pages(first: first, last: last)
        let checksum = batch.map { KeyTally(JobKeys.key(batch: $0, source: reference, pages: pages)).checksum } ?? 0
        try Self.sorting {
            if let epoch = sortKey.readingsEpoch {
                try database.query(
                    """
                    INSERT INTO readings(source, first_page, last_page, epoch, line) VALUES (?, ?, ?, ?, ?)
                    ON CONFLICT(source, first_page, last_page)
                    DO UPDATE SET epoch = excluded.epoch, line = excluded.line
                    WHERE excluded.epoch > readings.epoch
                    """, [source, first, last, Int64(epoch), packed]
                ).run()
            } else {
                try database.query(
                    """
                    INSERT INTO lines(source, first_page, last_page, checksum, pages, rank, line)
                    VALUES (?, ?, ?, ?, ?, ?, ?)
                    ON CONFLICT(source, first_page, last_page)
                    DO UPDATE SET pages = excluded.pages, rank = excluded.rank, line = excluded.line
                    WHERE excluded.rank > lines.rank
                    """,
                    [
                        source, first, last, Int64(bitPattern: checksum), sortKey.pages ?? 0, rank,
                        packed,
                    ]
                ).run()
                changeCount += Int(database.changeCount)
            }
            if lineCount % Self.transactionCount == 0 { try database.execute("COMMIT; BEGIN") }
        }
    }

    // MARK: Giving

    /// Ends the taking. Returns how many jobs there are.
    package func finish() throws(ExportError) -> Int {
        try Self.sorting {
            try database.execute("COMMIT")
            return Int(try database.integer("SELECT count(*) FROM lines") ?? 0)
        }
    }

    /// The jobs that were taken, for a comparison with what the batch must contain. Call after `finish`.
    package func holdings() throws(ExportError) -> SinkHoldings {
        try Self.sorting { try Self.holdings(in: database, keyedFor: nil) }
    }

    /// - Parameter batch: the one whose job keys are tallied, instead of the stored checksums.
    static func holdings(in database: SQLConnection, keyedFor batch: BatchID?) throws(LedgerError) -> SinkHoldings {
        var held = SinkHoldings(keys: KeyTally())
        let part = "SELECT 1 FROM lines WHERE source = ? AND first_page = ? AND last_page = ?"
        let row = try database.prepare("SELECT source, first_page, checksum, pages, rank, last_page FROM lines")
        while try row.step() {
            let (source, firstPage, pageCount) = (row.bytes(0), Int(row.integer(1)), Int(row.integer(3)))
            let pages: PageRange = firstPage == 0 ? .all : .pages(first: firstPage, last: Int(row.integer(5)))
            held.keys +=
                batch.map { KeyTally(JobKeys.key(batch: $0, source: SourceReference(bytes: source), pages: pages)) }
                ?? KeyTally(count: 1, checksum: UInt64(bitPattern: row.integer(2)))
            held.epochs += SinkInventory.epoch(ofRank: row.bytes(4))
            guard firstPage == 0 else { continue }
            let ranges = PageSplit.furtherParts(pageCount: min(pageCount, Limits.filePageCount))
            for case .pages(let first, let last) in ranges
            where try !database.query(part, [source, first, last]).step() {
                held.lackingPartCount += 1
            }
        }
        return held
    }

    /// The next job; nil behind the last.
    package func next() throws(ExportError) -> ExportRecord? {
        if page.isEmpty { try readPage() }
        guard let next = page.popLast() else { return nil }
        var record = try SegmentRecord(line: try Self.unpack(next.line))
        if let readings = next.readings {
            try ReadingsLine(try Self.unpack(readings)).add(to: &record)
        }
        return record.record
    }

    private func readPage() throws(ExportError) {
        try Self.sorting {
            let columns = """
                SELECT source, first_page, last_page, line,
                  (SELECT r.line FROM readings r WHERE r.source = lines.source
                    AND r.first_page = lines.first_page AND r.last_page = lines.last_page)
                FROM lines INDEXED BY sorted
                """
            let rest: String = last == nil ? "" : "WHERE (source, first_page, last_page) > (?, ?, ?)"
            let row = try database.query(
                "\(columns) \(rest) ORDER BY source, first_page, last_page LIMIT \(Self.pageCount)", last ?? [])
            var byteCount = 0
            while byteCount < Limits.segmentReadByteCount, try row.step() {
                last = [row.bytes(0), row.integer(1), row.integer(2)]
                let readings = row.isNull(4) ? nil : row.bytes(4)
                page.append((row.bytes(3), readings))
                byteCount += page.last?.line.count ?? 0
            }
            page.reverse()
        }
    }

    static func unpack(_ packed: [UInt8]) throws(ExportError) -> [UInt8] {
        guard let line = Zstandard.unpack(packed, sizes: 0...Limits.segmentLineByteCount) else {
            throw ExportError("a sorted line is damaged")
        }
        return line
    }
}
