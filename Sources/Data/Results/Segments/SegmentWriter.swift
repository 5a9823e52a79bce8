// Segments: files of a sink, each some lines under Zstandard. Written as a whole, never changed; docs/guides/sinks.md.

internal import CCompression
import ClusterModel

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
final class SegmentReader {
    private let stream: OpaquePointer
    private var room: [UInt8]
    private var line: [UInt8] = []
    /// Whether the bytes so far end with a whole frame.
    private var isComplete = false

    init() throws(ExportError) {
        guard let stream = ZSTD_createDCtx() else { throw ExportError("not enough memory to decompress") }
        self.stream = stream
        room = [UInt8](repeating: 0, count: ZSTD_DStreamOutSize())
    }

    deinit { ZSTD_freeDCtx(stream) }

    func read(_ bytes: [UInt8], _ body: ([UInt8]) throws(ExportError) -> Void) throws(ExportError) {
        var position = 0
        var isFull = false
        while position < bytes.count || isFull {
            let (given, rest) = bytes.withUnsafeBytes { source in
                room.withUnsafeMutableBytes { target in
                    var input = ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: position)
                    var output = ZSTD_outBuffer(dst: target.baseAddress, size: target.count, pos: 0)
                    let rest = ZSTD_decompressStream(stream, &output, &input)
                    position = input.pos
                    return (output.pos, rest)
                }
            }
            guard !zstandard_failed(rest) else {
                throw ExportError("it is damaged: \(String(cString: ZSTD_getErrorName(rest)))")
            }
            isComplete = rest == 0
            isFull = given == room.count && !isComplete
            try split(room[..<given], body)
        }
    }

    private func split(
        _ bytes: ArraySlice<UInt8>, _ body: ([UInt8]) throws(ExportError) -> Void
    ) throws(ExportError) {
        var rest = bytes
        while let end = rest.firstIndex(of: 0x0A) {
            line += rest[..<end]
            try body(line)
            line.removeAll(keepingCapacity: true)
            rest = rest[(end + 1)...]
        }
        guard line.count + rest.count <= Limits.segmentLineByteCount else {
            throw ExportError("it has a line of more than \(Limits.segmentLineByteCount >> 20) MiB")
        }
        line += rest
    }

    /// Throws when the segment was cut.
    func finish() throws(ExportError) {
        guard isComplete, line.isEmpty else { throw ExportError("it is truncated") }
    }
}
