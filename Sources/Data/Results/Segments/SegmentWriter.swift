// Segments: files of a sink, each some lines under Zstandard. Written as a whole, never changed; docs/guides/sinks.md.

internal import CCompression
import ClusterModel
internal import Glibc

/// Makes the bytes of one segment in memory.
package final class SegmentWriter {
    package static let nameEnding = ".jsonl.zst"

    private let buffer = BufferedOutput()
    private let output: ZstandardOutput
    package private(set) var lineCount = 0
    /// Of the lines, before they are compressed.
    package private(set) var byteCount = 0

    package init() throws(ExportError) { output = try ZstandardOutput(buffer) }

    package func add(_ record: SegmentRecord) throws(ExportError) {
        let line = record.line
        guard !line.isEmpty else { return }
        try output.write(line)
        lineCount += 1
        byteCount += line.count
    }

    /// The segment. Nothing can be added afterwards.
    package func finish() throws(ExportError) -> [UInt8] {
        try output.finish()
        return buffer.take(buffer.bytes.count)
    }
}

/// Takes the bytes of a segment piece by piece and gives its lines.
package final class SegmentReader {
    private let stream: OpaquePointer
    private let room: UnsafeMutableRawBufferPointer
    /// The start of a line that continues in the next piece.
    private var line: [UInt8] = []
    /// Whether the bytes so far end with a whole frame.
    private var isComplete = false

    package init() throws(ExportError) {
        guard let stream = ZSTD_createDCtx() else { throw ExportError("not enough memory to decompress") }
        self.stream = stream
        room = .allocate(byteCount: ZSTD_DStreamOutSize(), alignment: 1)
    }

    deinit {
        ZSTD_freeDCtx(stream)
        room.deallocate()
    }

    /// Whether the bytes are a whole segment with the right checksum. Lines count only after this check, because the
    /// checksum comes last.
    ///
    /// - Parameter batch: the name of the batch whose results it must have; nil for any.
    package static func isIntact(_ segment: [UInt8], batch: String? = nil) throws(ExportError) -> Bool {
        let reader = try SegmentReader()
        var first: [UInt8]?
        do throws(ExportError) {
            try reader.scan(segment) { if first == nil { first = Array($0) } }
            try reader.finish()
            guard let batch else { return true }
            return try SegmentSortKey(first ?? []).batch == batch
        } catch {
            return false
        }
    }

    package func read(_ bytes: [UInt8], _ body: ([UInt8]) throws(ExportError) -> Void) throws(ExportError) {
        try scan(bytes) { line throws(ExportError) in try body(Array(line)) }
    }

    /// The same without a copy of each line, which is valid only during the call.
    func scan(_ bytes: [UInt8], _ body: (UnsafeRawBufferPointer) throws(ExportError) -> Void) throws(ExportError) {
        var position = 0
        var isFull = false
        while position < bytes.count || isFull {
            let (given, rest) = bytes.withUnsafeBytes { source in
                var input = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: position)
                var output = ZSTD_outBuffer(dst: room.baseAddress, size: room.count, pos: 0)
                let rest = ZSTD_decompressStream(stream, &output, &input)
                position = input.pos
                return (output.pos, rest)
            }
            guard !zstandard_failed(rest) else {
                throw ExportError("it is damaged: \(String(cString: ZSTD_getErrorName(rest)))")
            }
            isComplete = rest == 0
            isFull = given == room.count && !isComplete
            try split(given, body)
        }
    }

    private func split(_ byteCount: Int, _ body: (UnsafeRawBufferPointer) throws(ExportError) -> Void)
        throws(ExportError)
    {
        guard var start = room.baseAddress else { return }
        let end: UnsafeMutableRawPointer = start + byteCount
        while let newline = memchr(start, 0x0A, end - start) {
            let piece = UnsafeRawBufferPointer(start: start, count: newline - start)
            start = newline + 1
            if line.isEmpty {
                try body(piece)
                continue
            }
            line += piece
            try line.withUnsafeBytes { whole in Result { () throws(ExportError) in try body(whole) } }.get()
            line.removeAll(keepingCapacity: true)
        }
        guard line.count + (end - start) <= Limits.segmentLineByteCount else {
            throw ExportError("it has a line of more than \(Limits.segmentLineByteCount >> 20) MiB")
        }
        line += UnsafeRawBufferPointer(start: start, count: end - start)
    }

    /// Throws when the segment was cut.
    package func finish() throws(ExportError) {
        guard isComplete, line.isEmpty else { throw ExportError("it is truncated") }
    }
}
