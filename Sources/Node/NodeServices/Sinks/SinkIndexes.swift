// The indexes of the sinks to which this node submits, or which it closes (docs/guides/sinks.md#resuming-on-a-new-cluster). It
// reads each summary and journal file once, and lists the sink again now and then for new ones.

import ClusterModel
import FoundationEssentials
import Logging
import ResultDatabases
import Results
import SystemSupport

/// What a sink holds of one batch.
struct SinkContents: Sendable {
    let index: SinkIndex
    /// When the batch was first created, in seconds since 1970.
    let createdSeconds: Int64
    let journal: SinkJournal
    /// The listing from which the index was made.
    let listing: SinkJobFiles
    /// The names of the damaged segments and journal files, whose jobs the index lacks, and of the lost or damaged
    /// summaries, whose jobs it has from their segments unless they may owe a PDF. Such files stay in the sink.
    var damaged: [String] = []
}

/// Makes, updates and removes the indexes of one node.
package actor SinkIndexes {
    private struct Entry {
        /// Nil until the sink was listed.
        var contents: SinkContents?
        /// When the latest listing began whose segments are all in the index, and how long the listing took.
        var listed: ContinuousClock.Instant?
        var listingTime = Duration.zero
        var update: Task<Void, any Error>?
        var used = ContinuousClock.now
    }

    /// Indexes that are kept at the same time, and for how long an unused one is.
    private static let keptCount = 64
    private static let keptTime = Duration.seconds(3_600)
    /// A listing serves the chunks of so much time, or of that many times its own duration.
    private static let listingLife = Duration.seconds(5)
    private static let listingLifeFactor = 20
    /// Summaries that are fetched at the same time.
    private static let fetchCount = 8
    /// Segments from which the log says why a submission waits.
    private static let manySegmentCount = 100

    /// Where the indexes are read and written.
    nonisolated let queue = BlockingQueue("sink-index")
    private let directory: String
    nonisolated let logger: Logger
    private var entries: [String: Entry] = [:]
    private var nextNumber = 1

    /// Removes what an earlier process left.
    package init(dataDirectory: String, logger: Logger) {
        directory = dataDirectory + "/sink-index"
        self.logger = logger
        try? FileManager.default.removeItem(atPath: directory)
    }

    /// The number of jobs in a sink whose result or PDF is still owed. Indexes it in a temporary folder.
    package static func undeliveredCount(in storage: any SinkStorage) async throws -> Int {
        let scratch = try ScratchFolder()
        defer { withExtendedLifetime(scratch) {} }
        let indexes = SinkIndexes(
            dataDirectory: String(decoding: scratch.path, as: UTF8.self),
            logger: Logger(label: "sink") { _ in SwiftLogNoOpLogHandler() })
        let index: SinkIndex = try await indexes.contents(of: storage, isFresh: true).index
        return try await indexes.queue.run { try index.counts().undelivered }
    }

    /// What a batch's folder or prefix in a sink holds.
    ///
    /// - Parameter isFresh: whether every segment that exists now must be in it. Otherwise it may be some seconds old.
    func contents(of storage: any SinkStorage, isFresh: Bool) async throws -> SinkContents {
        let name = storage.text
        let life = max(Self.listingLife, (entries[name]?.listingTime ?? .zero) * Self.listingLifeFactor)
        let oldest = ContinuousClock.now - (isFresh ? .zero : life)
        while true {
            entries[name, default: Entry()].used = .now
            if let contents = entries[name]?.contents, let listed = entries[name]?.listed, listed >= oldest {
                return contents
            }
            let update = entries[name]?.update ?? Task { try await self.update(storage) }
            entries[name]?.update = update
            try await update.value
        }
    }

    /// Has the next request for the contents of a sink list it again.
    func expire(_ storage: any SinkStorage) { entries[storage.text]?.listed = nil }

    /// A new index of some files of a sink. It is not kept.
    func index(of files: [SinkJobFiles.File], in storage: any SinkStorage) async throws -> SinkIndex {
        let index: SinkIndex = try await makeIndex()
        _ = try await read(files, of: storage, into: index)
        return index
    }

    private func makeIndex() async throws -> SinkIndex {
        let (directory, path) = (directory, "\(directory)/\(nextNumber).sqlite")
        nextNumber += 1
        return try await queue.run {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            return try SinkIndex(path: path)
        }
    }

    /// Adds records that are not done to a journal. When this returns, they outlive the cluster.
    ///
    /// - Parameter index: gets them too, so that they need not be read back.
    nonisolated func append(
        _ records: [Record], of batch: Batch, to journal: SinkJournal, in storage: any SinkStorage, index: SinkIndex?
    ) async throws {
        guard !records.isEmpty else { return }
        let name = journal.name(
            Bits128(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)), identity: batch.identity)
        guard journal.contains(name) else { throw SinkError.removed(batch, from: storage) }
        let bytes = try await queue.run { try SinkJournal.bytes(of: records) }
        try await storage.write(name, bytes)
        _ = try await queue.run { try index?.add(name, summary: bytes, isListed: false) }
    }

    /// Removes the indexes that nobody has used lately.
    func removeUnused() {
        let idle = entries.filter { $0.value.update == nil }.sorted { $0.value.used > $1.value.used }
        for (rank, entry) in idle.enumerated() where rank >= Self.keptCount || .now - entry.value.used > Self.keptTime {
            entries[entry.key] = nil
        }
    }

    private func update(_ storage: any SinkStorage) async throws {
        let name = storage.text
        defer {
            entries[name]?.update = nil
            removeUnused()
        }
        let begin = ContinuousClock.now
        let label = try await storage.intactLabel()
        let listing: SinkJobFiles = try await storage.jobFiles(label)
        entries[name]?.listingTime = .now - begin
        do {
            let contents = try await add(listing, of: storage, label, to: entries[name]?.contents)
            entries[name]?.contents = contents
            entries[name]?.listed = begin
        } catch let error as SinkError {
            throw error
        } catch {
            entries[name] = nil
            throw SinkError("\(name) cannot be indexed in \(directory): \(error)")
        }
    }

    private func add(
        _ listing: SinkJobFiles, of storage: any SinkStorage, _ label: SinkLabel?, to known: SinkContents?
    ) async throws -> SinkContents {
        let journal = SinkJournal(of: label)
        var unread: [SinkJobFiles.File] = listing.files
        let index: SinkIndex
        // The jobs of files that somebody has removed or changed must not be adopted.
        if let known, known.journal == journal,
            let missing = try await queue.run({
                listing.preserves(known.listing) ? try known.index.missing(of: listing.files.map(\.name)) : nil
            })
        {
            let names = Set(missing)
            unread.removeAll { !names.contains($0.name) }
            index = known.index
        } else {
            index = try await makeIndex()
            entries[storage.text]?.listed = nil
        }
        var contents = SinkContents(
            index: index, createdSeconds: label?.created ?? 0, journal: journal, listing: listing,
            damaged: known?.damaged ?? [])
        // What was read before a transfer fails is not read again.
        entries[storage.text]?.contents = contents
        let unreadable: [String] = try await read(unread, of: storage, into: index)
        contents.damaged = try await (listing.damaged + unreadable + queue.run { try index.damagedSummaries() })
            .sorted()
        let found: [String] = Set(contents.damaged).subtracting(known?.damaged ?? []).sorted()
        if let first = found.first {
            logger.warning("\(storage.text) has damaged files, which are ignored: \(found.count), such as \(first)")
        }
        return contents
    }

    /// Adds files to an index. Returns the names of those that are damaged, or of another batch.
    private func read(_ files: [SinkJobFiles.File], of storage: any SinkStorage, into index: SinkIndex)
        async throws -> [String]
    {
        if files.count >= Self.manySegmentCount {
            logger.info("reading which jobs \(files.count) files of \(storage.text) hold")
        }
        let trusted: [SinkJobFiles.File] = files.filter { $0.hasProvenSize && !$0.isSuspect }
        var rest: [SinkJobFiles.File] = files.filter { $0.isSegment && (!$0.hasProvenSize || $0.isSuspect) }
        // Segments first, so that the journal entries which they supersede are never stored.
        rest += try await (trusted + files.filter { !$0.isSegment }).concurrentMap(limit: Self.fetchCount) { file in
            try await self.addSummary(of: file, in: storage, to: index) ? nil : file
        }.compactMap(\.self)
        var damaged: [String] = []
        // One at a time: each is in memory as a whole.
        for file in rest {
            if file.isSegment, try await addSegment(file, in: storage, to: index) { continue }
            damaged.append(file.name)
        }
        return damaged
    }

    /// Adds a journal file, or a segment by its summary. Returns false if that is missing or damaged.
    private nonisolated func addSummary(
        of file: SinkJobFiles.File, in storage: any SinkStorage, to index: SinkIndex
    )
        async throws -> Bool
    {
        let name: String = file.isSegment ? SegmentSummary.name(ofSegment: file.name) : file.name
        let byteCount: Int64? = file.isSegment ? file.summary?.byteCount : file.byteCount
        guard byteCount ?? 0 <= SegmentSummary.byteLimit,
            let summary = try await storage.contents(name, limit: SegmentSummary.byteLimit)
        else { return false }
        return try await queue.run { try index.add(file.name, summary: summary, batch: file.batch) }
    }

    /// Adds a segment that has to be read, to prove it whole or for lack of a summary. Returns false if it is damaged.
    private nonisolated func addSegment(
        _ file: SinkJobFiles.File, in storage: any SinkStorage, to index: SinkIndex
    )
        async throws -> Bool
    {
        guard let segment = try await storage.intactSegment(file) else { return false }
        if try await addSummary(of: file, in: storage, to: index) { return true }
        return try await queue.run { try index.add(file.name, segment: segment, lacksSummary: file.expectsSummary) }
    }
}

extension SinkError {
    /// For a write of a batch that the sink's label lists as removed.
    static func removed(_ batch: Batch, from storage: any SinkStorage) -> SinkError {
        SinkError(
            "batch \(batch.id.name) was removed, and \(storage.text) belongs to a later batch",
            hint: "submit to another --batch or --sink")
    }
}
