// A job as a line of a segment: what `node export --format jsonl` writes of it, and what is needed to find the newest line of
// a job and to make every other format of it.

import ClusterModel
internal import FoundationEssentials

/// A job as it stood when it was written to a sink.
package struct SegmentRecord: Hashable, Sendable {
    package var record: ExportRecord
    /// With the epoch and the outcome it tells which of two lines of one job counts: the greater.
    package var digest: Bits128?

    package init(record: ExportRecord, epoch: UInt32, digest: Bits128?) {
        self.record = record
        self.record.epoch = epoch
        self.digest = digest
    }

    package var epoch: UInt32 {
        get { record.epoch }
        set { record.epoch = newValue }
    }

    /// As a ledger has it.
    package init(_ record: Record, _ result: JobResult?, node: String?) {
        var exported = ExportRecord(
            job: record.key.description, source: record.specification.source,
            batch: record.specification.batch.name, outcome: record.outcome,
            language: result?.textLanguage ?? record.specification.language, attempts: Int(record.attempts),
            failure: record.reason, node: node, result: result)
        if case .pages(let first, let last) = record.specification.pages {
            (exported.page, exported.lastPage) = (first, last)
        }
        exported.version = record.specification.fingerprint?.version
        self.init(record: exported, epoch: record.epoch, digest: record.resultDigest)
    }

    /// The record's line, including the newline. For a stub, whose text is in an earlier line, this is a
    /// `ReadingsLine`, or empty if no fallback engine had any of its pages.
    package var line: [UInt8] {
        guard record.result?.isWhole ?? true else { return ReadingsLine.line(of: record, epoch: epoch) ?? [] }
        let outputs = (record.result?.outputs ?? []).map { output in
            (output.kind.rawValue, JSONValue.text(Data(output.bytes).base64EncodedString()))
        }
        let models: [[UInt8]] = record.result?.pages.map(\.model) ?? []
        var stored: [(String, JSONValue)] =
            models.allSatisfy(\.isEmpty)
            ? [] : [("page_models", .array(models.map { .text(Data($0).base64EncodedString()) }))]
        if let pages = record.result?.pages, pages.contains(where: { $0.corrected != nil }) {
            let texts: [String] = pages.map { Data($0.corrected?.bytes ?? []).base64EncodedString() }
            stored.append(("page_corrections", .array(texts.map(JSONValue.text))))
        }
        return JSONValue.object(
            record.columns + record.details + [
                ("epoch", .unsigned(UInt64(epoch))), ("digest", JSONValue(digest?.hex)),
                ("first_page", JSONValue(record.page)), ("last_page", JSONValue(record.lastPage)),
                ("source_version", JSONValue(record.version.map { String($0, radix: 16) })),
                ("outputs", .object(outputs)),
            ] + stored
        ).bytes
    }

    /// Reads what `line` wrote; its end may be missing. Throws for anything else.
    package init(line: [UInt8]) throws(ExportError) { self = try SegmentFields.decode(line) }
}

extension SegmentRecord: Decodable {
    package init(from decoder: any Decoder) throws {
        let fields = try SegmentFields(from: decoder)
        record = try ExportRecord(
            job: fields.required("job"), source: SourceReference(text: fields.required("source")),
            batch: fields.required("batch"), page: fields.optional("first_page"),
            lastPage: fields.optional("last_page"),
            outcome: Outcome(name: fields.required("outcome")) ?? .pending, language: fields.required("language"),
            attempts: fields.required("attempts"), failure: fields.optional("reason").map(Failure.init(text:)),
            node: fields.optional("node"))
        if record.outcome == .done { record.result = try fields.result(ofJob: record.job) }
        record.epoch = try fields.required("epoch")
        record.version = try fields.optional("source_version", as: String.self).flatMap { UInt64($0, radix: 16) }
        digest = try fields.optional("digest", as: String.self).flatMap(Bits128.init(hex:))
    }
}

/// The fields of a segment line that decide where it sorts and whether it supersedes another line. Decoding them skips
/// the text.
package struct SegmentSortKey: Decodable {
    package let job: String
    package let source: String
    let batch: String
    package let outcome: String
    package let epoch: UInt32
    let digest: String?
    package let firstPage: Int?
    package let lastPage: Int?
    /// Of the whole file, where the job is done.
    package let pages: Int?
    /// Only of a `ReadingsLine`.
    package let readingsEpoch: UInt32?

    enum CodingKeys: String, CodingKey {
        case job, source, batch, outcome, epoch, digest, pages
        case firstPage = "first_page"
        case lastPage = "last_page"
        case readingsEpoch = "readings_epoch"
    }

    package init(_ line: [UInt8]) throws(ExportError) { self = try SegmentFields.decode(line) }

    /// Of two lines of a job the one with the greater rank counts, as `Record.merge` has it: by epoch, outcome, digest.
    /// Nil for what no line has.
    package var rank: [UInt8]? {
        guard let outcome = Outcome(name: outcome), digest.map({ Bits128(hex: $0) != nil }) ?? true else { return nil }
        let digest = digest.flatMap(Bits128.init(hex:))?.bytes ?? []
        return withUnsafeBytes(of: epoch.bigEndian) { Array($0) } + [outcome.rawValue] + digest
    }
}
