// The results of a batch, one file at a time.

import ClusterModel
import Reports
import Results

/// The current version of a submitted file, however many jobs the cluster has made of it.
public struct RecognisedFile: Sendable {
    /// A page that was read.
    public struct Page: Sendable {
        /// Counted from 1.
        public let number: Int
        /// Empty for a blank page.
        public let text: String
        /// From 0 to 100; nil without recognised words.
        public let confidence: Float?
    }

    /// Its path or URL.
    public let source: String
    /// Never `unfinished`.
    public let verdict: FileVerdict
    /// In order. Some are missing or damaged unless `verdict.hasAllText`.
    public let pages: [Page]
    /// The first failure or damage, for people.
    public let problem: String?
}

extension OCRCluster {
    /// Passes every file of a finished batch to `body`, including those that failed, in the order of their sources.
    ///
    /// Returns only if all files have arrived. One file is in memory at a time. An error from `body` ends the stream.
    public func results(batch: String, _ body: @escaping @Sendable (RecognisedFile) async throws -> Void) async throws {
        try await call { admin in
            var query = RecordQuery(batch: batch, acceptsPartial: false)
            query.readsSink = true
            let files = FileAssembler(body)
            _ = try await admin.readRecords(query, into: files)
            try await files.finish()
        }
    }
}

/// Joins records into files.
///
/// `@unchecked Sendable`: `readRecords` awaits each call before the next.
final class FileAssembler: NodeRecordConsumer, @unchecked Sendable {
    private static let incomplete: OperationError = OperationError(
        "the batch is unfinished, or changed while it was read", hint: "wait for it, and try again", kind: .incomplete)

    private let deliver: (RecognisedFile) async throws -> Void
    private var records: [ExportRecord] = []
    private var awaitedCount: Int = 0

    init(_ deliver: @escaping (RecognisedFile) async throws -> Void) { self.deliver = deliver }

    func begin(_ header: ExportHeader) throws {
        guard header.counts.remaining == 0 else { throw Self.incomplete }
        awaitedCount = Int(clamping: header.counts.total)
    }

    func take(_ record: ExportRecord) async throws {
        if record.source != records.last?.source { try await deliverFile() }
        awaitedCount -= 1
        let part: FilePart = record.part
        if !part.isBeyondEnd, !(record.isRejected && part.isWithdrawn) { records.append(record) }
    }

    func finish() async throws {
        // A shard may move between the count and the rows.
        guard awaitedCount <= 0 else { throw Self.incomplete }
        try await deliverFile()
    }

    private func deliverFile() async throws {
        guard let source = records.first?.source else { return }
        let file = FileResult(records.map(\.part))
        guard file.verdict != .unfinished, records.allSatisfy({ $0.outcome != .done || $0.result?.isWhole == true })
        else { throw Self.incomplete }
        let pages: [RecognisedFile.Page] = exchange(&records, with: []).flatMap { record in
            zip(record.pageRange.firstPage..., record.result?.pages ?? []).filter { !$1.notes.isUnread }
                .map { RecognisedFile.Page(number: $0, text: $1.text, confidence: $1.confidence) }
        }
        // A dismissed failure no longer fails its batch, but its file still has no text.
        let verdict: FileVerdict = file.outcome == .done ? file.verdict : .lacksPages
        try await deliver(
            RecognisedFile(
                source: source.text, verdict: verdict, pages: pages, problem: file.failure?.text ?? file.damage))
    }
}
