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
    package init(line: [UInt8]) throws(ExportError) {
        let fields = try SegmentFields.read(line)
        let result = fields.outcome == Outcome.done.name ? try fields.result : nil
        self.init(
            record: ExportRecord(
                job: fields.job, source: SourceReference(text: fields.source), batch: fields.batch,
                page: fields.firstPage, lastPage: fields.lastPage, outcome: Outcome(name: fields.outcome) ?? .pending,
                language: fields.language,
                attempts: fields.attempts, failure: fields.reason.map(Failure.init(text:)), node: fields.node,
                result: result),
            epoch: fields.epoch, digest: fields.digest.flatMap(Bits128.init(hex:)))
        record.version = fields.sourceVersion.flatMap { UInt64($0, radix: 16) }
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

/// A line as it is decoded.
struct SegmentFields: Decodable {
    struct Estimate: Decodable {
        let wordErrors: Float
        let cause: String
        let evidence: [Float]

        enum CodingKeys: String, CodingKey {
            case wordErrors = "word_errors"
            case cause, evidence
        }
    }

    struct Page: Decodable {
        let text: String
        let confidence: Float?
        let words: Int
        let width: Int
        let height: Int
        let dpi: Int
        let rotation: Int
        let blank: Bool
        /// Findings: all of them, or none.
        let foundLanguage: String?
        let script: String?
        let scriptConfidence: Float?
        let orientationConfidence: Float?
        let skew: Float?
        /// Where there is something to say.
        let damage: String?
        let unread: Bool?
        let unreadInk: Bool?
        let textOrigin: String?
        let member: String?
        let remark: String?
        let warnings: [String]?
        let estimate: Estimate?
        /// What was done to read the page better: all of them, or none.
        let readScale: Float?
        let readings: Int?
        let droppedLines: Int?

        enum CodingKeys: String, CodingKey {
            case text, confidence, words, width, height, dpi, rotation, blank, script, skew, damage, unread, member,
                remark, warnings, estimate
            case textOrigin = "text_origin"
            case foundLanguage = "found_language"
            case scriptConfidence = "script_confidence"
            case orientationConfidence = "orientation_confidence"
            case unreadInk = "unread_ink"
            case readScale = "read_scale"
            case readings
            case droppedLines = "dropped_lines"
        }

        /// How the page was enhanced for recognition; nil unless the line has all three fields.
        var enhancement: PageEnhancement? {
            guard let readScale, let readings, let droppedLines else { return nil }
            return PageEnhancement(scale: readScale, readings: readings, droppedLines: droppedLines)
        }

        var findings: PageFindings? {
            guard let scriptConfidence, let orientationConfidence, let skew else { return nil }
            return PageFindings(
                script: script, scriptConfidence: scriptConfidence, orientationConfidence: orientationConfidence,
                skewDegrees: skew, language: foundLanguage)
        }
    }

    /// A page of a segment line, with its fallback readings.
    struct ReadPage: Decodable {
        let page: Page
        let readings: [FallbackReading]

        init(from decoder: any Decoder) throws {
            page = try Page(from: decoder)
            readings = try ReadingFields(from: decoder).readings
        }
    }

    let job: String
    let source: String
    let batch: String
    let outcome: String
    let language: String
    let attempts: Int
    let reason: String?
    let node: String?
    let pages: Int?
    let sha256: String?
    let engine: String?
    let models: String?
    let profile: String?
    let milliseconds: Int?
    let reused: String?
    let epoch: UInt32
    let digest: String?
    let firstPage: Int?
    let lastPage: Int?
    let sourceVersion: String?
    let outputs: [String: String]?
    /// One for each page, or none.
    let pageModels: [Data]?
    let pageCorrections: [Data]?
    /// Where there is more than one; else the line itself is the page.
    var pageResults: [ReadPage]?

    enum CodingKeys: String, CodingKey {
        case job, source, batch, outcome, language, attempts, reason, node, pages, sha256, engine, models, profile,
            milliseconds, reused, epoch, digest, outputs
        case firstPage = "first_page"
        case lastPage = "last_page"
        case pageResults = "page_results"
        case sourceVersion = "source_version"
        case pageModels = "page_models"
        case pageCorrections = "page_corrections"
    }

    /// The fields, in which a done job has `pageResults` even if the line itself is its page.
    private struct Line: Decodable {
        var fields: SegmentFields

        init(from decoder: any Decoder) throws {
            fields = try SegmentFields(from: decoder)
            guard fields.outcome == Outcome.done.name, fields.pageResults == nil else { return }
            fields.pageResults = [try ReadPage(from: decoder)]
        }
    }

    static func read(_ line: [UInt8]) throws(ExportError) -> SegmentFields { try (decode(line) as Line).fields }

    static func decode<Value: Decodable>(_ line: [UInt8]) throws(ExportError) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(line))
        } catch {
            throw ExportError("a line of the sink is damaged: \(error)")
        }
    }

    /// Of a done job.
    var result: JobResult {
        get throws(ExportError) {
            guard let sha256, let source = HexText.bytes(sha256), let engine, let models, let profile else {
                throw ExportError("the line of job \(job) in the sink has no result")
            }
            var results = (pageResults ?? []).map { read in
                let page = read.page
                var notes = PageNotes(
                    damage: page.damage, isUnread: page.unread == true, hasUnreadInk: page.unreadInk == true,
                    enhancement: page.enhancement)
                notes.take(read.readings)
                notes.textOrigin = page.textOrigin.flatMap(PageNotes.TextOrigin.init)
                notes.member = page.member
                notes.restore(remark: page.remark, warnings: page.warnings ?? [])
                notes.estimate = page.estimate.map {
                    ErrorEstimate(
                        rate: $0.wordErrors, cause: .init(rawValue: $0.cause) ?? .words, evidence: $0.evidence)
                }
                return PageResult(
                    text: page.text, confidence: page.confidence, wordCount: page.words, width: page.width,
                    height: page.height, dpi: page.dpi, rotationDegrees: page.rotation,
                    isBlank: page.blank || page.unread == true || page.unreadInk == true && page.words == 0,
                    findings: page.findings,
                    notes: notes)
            }
            for (index, model) in zip(results.indices, pageModels ?? []) { results[index].model = Array(model) }
            for (index, bytes) in zip(results.indices, pageCorrections ?? []) {
                results[index].corrected = CorrectedPage(bytes: bytes)
            }
            var bodies: [OutputBody] = []
            for kind in Profile.Output.allCases {
                guard let text = outputs?[kind.rawValue] else { continue }
                guard let data = Data(base64Encoded: text) else {
                    throw ExportError("the output \(kind.rawValue) of job \(job) in the sink is damaged")
                }
                bodies.append(OutputBody(kind: kind, bytes: Array(data)))
            }
            return JobResult(
                pages: results, sourceSHA256: source, engine: engine, models: models, profileDigest: profile,
                // The line has its name, which `ExportRecord.node` keeps.
                node: NodeID(Bits128(high: 0, low: 0)), milliseconds: milliseconds ?? 0,
                filePageCount: pages == results.count ? nil : pages,
                reused: reused.flatMap(Bits128.init(hex:)).map(JobKey.init), outputs: bodies)
        }
    }
}
