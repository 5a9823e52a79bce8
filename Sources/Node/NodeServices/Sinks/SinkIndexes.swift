// The indexes of the sinks to which this node submits, or which it closes (docs/guides/sinks.md#resuming-on-a-new-cluster). It
// reads each summary and journal file once, and lists the sink again now and then for new ones.

import ClusterModel
import FoundationEssentials
import Logging
import Results
import SystemSupport

/// What a sink holds of one batch.
struct SinkContents: Sendable {
    let index: SinkIndex
    /// When the batch was first created, in seconds since 1970.
    let createdSeconds: Int64
    let journal: SinkJournal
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

    /// Adds records that are not done to a journal. When this returns, they outlive the cluster.
    ///
    /// - Parameter index: gets them too, so that they need not be read back.
    nonisolated func append(
        _ records: [Record], to journal: SinkJournal, in storage: any SinkStorage, index: SinkIndex?
    ) async throws {
        guard !records.isEmpty else { return }
        let name = journal.name(Bits128(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)))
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
        let label = try await storage.label()
        let files = try await storage.jobFiles(SinkJournal(of: label))
        entries[name]?.listingTime = .now - begin
        do {
            let contents = try await add(files, of: storage, label, to: entries[name]?.contents)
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
        _ files: [String], of storage: any SinkStorage, _ label: SinkLabel?, to known: SinkContents?
    ) async throws -> SinkContents {
        let (journal, created) = (SinkJournal(of: label), label?.created ?? 0)
        // The jobs of files that somebody has removed must not be adopted.
        if let known, known.journal == journal,
            let missing = try await queue.run({ try known.index.missing(of: files) })
        {
            try await read(missing, of: storage, into: known.index)
            return SinkContents(index: known.index, createdSeconds: created, journal: journal)
        }
        let (directory, path) = (directory, "\(directory)/\(nextNumber).sqlite")
        nextNumber += 1
        let index = try await queue.run {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            return try SinkIndex(path: path)
        }
        let contents = SinkContents(index: index, createdSeconds: created, journal: journal)
        // What was read before a transfer fails is not read again.
        entries[storage.text]?.contents = contents
        entries[storage.text]?.listed = nil
        try await read(files, of: storage, into: index)
        return contents
    }

    private func read(_ segments: [String], of storage: any SinkStorage, into index: SinkIndex) async throws {
        if segments.count >= Self.manySegmentCount {
            logger.info("reading which jobs \(segments.count) files of \(storage.text) hold")
        }
        let queue = queue
        var unsummarised: [String] = []
        try await withThrowingTaskGroup(of: String?.self) { group in
            for (number, name) in segments.enumerated() {
                if number >= Self.fetchCount, let lacking = try await group.next() ?? nil {
                    unsummarised.append(lacking)
                }
                group.addTask {
                    let file = name.hasSuffix(SinkJournal.nameEnding) ? name : SegmentSummary.name(ofSegment: name)
                    guard let summary = try await storage.contents(file, limit: SegmentSummary.byteLimit) else {
                        return name
                    }
                    return try await queue.run { try index.add(name, summary: summary) } ? nil : name
                }
            }
            while let result = try await group.next() {
                if let lacking = result { unsummarised.append(lacking) }
            }
        }
        // One at a time: each is in memory as a whole.
        for name in unsummarised {
            guard !name.hasSuffix(SinkJournal.nameEnding) else {
                throw SinkError(
                    "\(storage.text)/\(name) is damaged",
                    hint: "restore the file, or remove it and repeat the submissions of the batch")
            }
            let segment = try await Self.bytes(of: name, in: storage)
            do {
                try await queue.run { try index.add(name, segment: segment) }
            } catch let error as ExportError {
                entries[storage.text]?.contents = nil
                entries[storage.text]?.listed = nil
                throw SinkError(
                    "\(storage.text)/\(name): \(error.message)",
                    hint: "restore the file, or remove it to have its jobs recognised again")
            }
        }
    }

    /// A whole segment.
    static func bytes(of name: String, in storage: any SinkStorage) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        try await storage.read(name) { piece in
            bytes += piece
            guard bytes.count <= Limits.segmentByteCount + Limits.segmentLineByteCount else {
                throw SinkError("\(storage.text)/\(name) is too large to be a segment")
            }
        }
        return bytes
    }
}
