// The summary of a segment: its records without texts and outputs, with the version of each source. A cluster that resumes
// from a sink reads summaries instead of segments, which can be a thousand times larger (docs/reference/formats.md#sink-layout).
//
// Format: one Zstandard frame of entries. An entry is its length (4 bytes, big-endian), a `SinkEntry.Kind` and a `CopyMessage`.
//
// Invariant: a summary is written before its segment and counts only where the segment exists.

import ClusterModel
internal import Wire

extension SinkEntry {
    /// The entry, without its length.
    package var bytes: [UInt8] {
        get throws(ExportError) {
            do throws(PacketError) {
                let copy = RecordCopy(sequence: 0, record: record, result: stub)
                return [kind.rawValue] + (try CoordinationCodec.bytes(of: copy))
            } catch {
                throw ExportError("job \(record.key) cannot be encoded: \(error)")
            }
        }
    }

    /// Reads what `bytes` wrote.
    package init(bytes: ArraySlice<UInt8>) throws(ExportError) {
        guard let kind = bytes.first.flatMap(Kind.init(rawValue:)) else { throw ExportError("an entry is damaged") }
        do throws(PacketError) {
            let copy = try CoordinationCodec.copy(from: Array(bytes.dropFirst()))
            self.init(kind: kind, record: copy.record, stub: copy.result)
        } catch {
            throw ExportError("an entry is damaged: \(error)")
        }
    }

    /// The job of a line whose segment has no summary. Nil for a line without a text of its own.
    ///
    /// - Parameter mayOwePDF: whether a lost summary may have said that the job's PDF is pending. A job with a text layer
    ///   then counts as absent.
    package init?(line: [UInt8], mayOwePDF: Bool) throws(ExportError) {
        guard try SegmentSortKey(line).readingsEpoch == nil else { return nil }
        let read = try SegmentRecord(line: line)
        let job = read.record
        let damaged = ExportError("the line of job \(job.job) is damaged")
        let outcome: Outcome = job.outcome
        guard outcome != .pending else { throw damaged }
        let specification = JobSpecification(
            batch: BatchID(name: job.batch), source: job.source, pages: job.pageRange, language: job.language)
        var record = Record(
            key: JobKeys.key(batch: specification.batch, source: job.source, pages: job.pageRange),
            specification: specification, epoch: job.epoch, outcome: outcome, attempts: UInt32(clamping: job.attempts))
        var stub: StoredResult?
        if var result = job.result {
            if mayOwePDF, result.outputs.contains(where: { $0.kind == .pdfLayer }) { return nil }
            result.outputs = []
            guard let digest = read.digest, let body = try? ResultCodec.encode(result).body else { throw damaged }
            stub = ResultCodec.stub(of: StoredResult(digest: digest, body: body))
            (record.resultDigest, record.corrections) = (digest, result.corrections)
        } else if let failure = job.failure {
            record.lastFailure = AttemptFailure(attempt: outcome == .failed ? record.attempts : 0, failure: failure)
        }
        guard record.isConsistent, (outcome == .done) == (stub != nil) else { throw damaged }
        self.init(kind: .unversioned, record: record, stub: stub)
    }
}

/// Makes the summary of one segment in memory, and reads one.
package struct SegmentSummary: Sendable {
    package static let nameEnding = ".summary"
    /// Bytes of entries after which a segment ends.
    package static let fullByteCount = 16 << 20
    /// The largest summary that is read: a full one, and the records that were read together with its last one.
    package static let byteLimit = 64 << 20

    private var entries: [UInt8] = []

    package init() {}

    /// The name of the summary of a segment.
    package static func name(ofSegment name: String) -> String {
        name.dropLast(SegmentWriter.nameEnding.count) + nameEnding
    }

    package var isEmpty: Bool { entries.isEmpty }

    package var isFull: Bool { entries.count >= Self.fullByteCount }

    package mutating func add(_ job: SinkEntry) throws(ExportError) {
        var job: SinkEntry = job
        // Others can read a sink. The submission that resumes from it brings its own signature.
        // For an upload the field has no secret, but its sender.
        if !job.record.specification.source.isPath { job.record.specification.signedURL = nil }
        let bytes = try job.bytes
        withUnsafeBytes(of: UInt32(bytes.count).bigEndian) { entries += $0 }
        entries += bytes
    }

    /// The bytes of the file.
    package func finish() throws(ExportError) -> [UInt8] {
        let packed = Zstandard.pack(entries)
        guard !packed.isEmpty else { throw ExportError("there is no memory to compress the summary of a segment") }
        return packed
    }

    /// The jobs of a file, each with the bytes of its entry. Throws for a damaged file.
    package static func read(_ packed: [UInt8]) throws(ExportError) -> [(job: SinkEntry, bytes: ArraySlice<UInt8>)] {
        guard let entries = Zstandard.unpack(packed, sizes: 1...byteLimit) else { throw ExportError("it is damaged") }
        var jobs: [(job: SinkEntry, bytes: ArraySlice<UInt8>)] = []
        var rest = entries[...]
        while !rest.isEmpty {
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            guard rest.count >= 4 + length else { throw ExportError("it ends too early") }
            let entry = rest.dropFirst(4).prefix(length)
            jobs.append((try SinkEntry(bytes: entry), entry))
            rest = rest.dropFirst(4 + length)
        }
        return jobs
    }
}

extension ExportRecord {
    /// The pages of the job.
    package var pageRange: PageRange {
        guard let page, let lastPage else { return .all }
        return .pages(first: page, last: lastPage)
    }
}
