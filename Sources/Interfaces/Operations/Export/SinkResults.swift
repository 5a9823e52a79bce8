// The results of one batch as a sink has them, for `export` and `run`.

import ClusterModel
import NodeServices
import OCRClient
import ResultDatabases
import Results
import Submission

/// Every job that the segments of a batch have, by its newest line.
struct SinkResults {
    /// Batches that are named where one has to be chosen.
    private static let namedBatchCount: Int = 20

    let label: SinkLabel
    /// Yields the jobs in order.
    let merge: SegmentMerge
    let count: Int
    /// False for a sink of an earlier release, which does not record whether jobs are missing.
    let isChecked: Bool
    /// Why these are not known to be the whole batch, and what to do.
    let problem: (text: String, hint: String)?

    /// A sink as an absolute path, or its URL as it is.
    static func absolute(_ text: String) throws -> String {
        String(decoding: try SourceFeed.absolute(Array(text.utf8)), as: UTF8.self)
    }

    /// Reads all segments. Throws `OperationError`.
    ///
    /// - Parameters:
    ///   - batch: nil for the only one in the sink.
    ///   - expected: what the cluster has found; nil where only the sink can tell.
    ///   - check: may refuse the batch before any segment is read.
    init(
        at text: String, batch: String?, context: OperationContext, expected: SinkInventory?, isNatural: Bool = false,
        check: (SinkLabel) throws -> Void = { _ in }
    ) async throws {
        do {
            let (storage, label) = try await Self.find(batch, in: try Self.storage(at: text, context: context))
            try check(label)
            let reading = try await SinkReading(storage, label, expected: expected)
            let merge = try SegmentMerge(isNatural: isNatural, batch: reading.keys)
            var damaged: [String] = reading.listing.damaged.filter { $0.hasSuffix(SegmentWriter.nameEnding) }
            func read(_ segments: some Sequence<SinkJobFiles.File>) async throws {
                for segment in segments where try await !Self.read(segment, of: storage, into: merge) {
                    damaged.append(segment.name)
                }
            }
            try await read(reading.listing.segments.filter { !reading.foreign.contains($0) })
            let provedChangeCount: Int = merge.changeCount
            try await read(reading.listing.segments.filter(reading.foreign.contains))
            for name in damaged { context.report(.warning("\(storage.text)/\(name) is damaged, and was skipped")) }
            self.label = label
            self.merge = merge
            count = try merge.finish()
            isChecked = reading.isChecked
            problem = try await reading.problem(
                holding: merge.holdings(), damage: damaged.first.map { "\($0) is damaged" },
                hasForeignLines: merge.changeCount > provedChangeCount
            ).map { ($0.text, $0.hint + "; use --partial to export what is there") }
        } catch let error as SinkError {
            throw OperationError(error.message, hint: error.hint)
        }
    }

    /// The root of the sink that a user has named.
    static func storage(at text: String, context: OperationContext) throws -> any SinkStorage {
        guard let sink = Sink.normalised(try absolute(text)) else {
            throw SinkError("'\(text)' is not a sink", hint: "specify a folder or s3://bucket/prefix")
        }
        return try Sink.storage(sink, try context.stores())
    }

    /// Returns false, and adds nothing, for a damaged segment or one of another batch.
    private static func read(_ file: SinkJobFiles.File, of storage: any SinkStorage, into merge: SegmentMerge)
        async throws -> Bool
    {
        guard let segment = try await storage.intactSegment(file) else { return false }
        do {
            try merge.beginSegment()
            try merge.add(segment)
            try merge.endSegment()
            return true
        } catch {
            throw SinkError(
                "\(storage.text)/\(file.name): \(error.message)",
                hint: error.hint.isEmpty ? "restore the segment, or delete it and submit again" : error.hint)
        }
    }

    /// Finds the requested batch in a sink, and returns its storage and its label.
    static func find(_ batch: String?, in root: any SinkStorage) async throws -> (any SinkStorage, SinkLabel) {
        if let batch {
            if let label = try await root.child(batch).label() { return (try root.child(batch), label) }
            if let label = try await root.label(), label.batch == batch { return (root, label) }
            throw SinkError("\(root.text) has no results for batch \(batch)")
        }
        if let label = try await root.label() { return (root, label) }
        let names = try await root.children(limit: namedBatchCount)
        guard let only = names.first else {
            throw SinkError("\(root.text) is not a sink: it contains no output from `submit --sink`")
        }
        guard names.count == 1 else {
            throw SinkError(
                "\(root.text) has several batches", hint: "choose one with --batch: \(names.joined(separator: ", "))")
        }
        guard let label = try await root.child(only).label() else {
            throw SinkError("\(root.text)/\(only) has no \(SinkLabel.name)")
        }
        return (try root.child(only), label)
    }
}
