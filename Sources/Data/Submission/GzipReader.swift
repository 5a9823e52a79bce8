// The content of a gzip file as it is read: data files of an S3 Inventory.

internal import CCompression
internal import ClusterModel

extension ByteSource {
    /// Gives what the gzip members of `source` hold, in pieces of at most 64 KiB. `name` is for messages.
    static func gunzip(_ source: ByteSource, name: String) throws(SubmissionError) -> ByteSource {
        ByteSource(try GzipStream(source, name: name).next)
    }
}

/// Owns zlib's state.
private final class GzipStream {
    private let source: ByteSource
    private let name: String
    private let stream: OpaquePointer
    private var input: ArraySlice<UInt8> = []
    /// Whether the input so far ends with a whole member.
    private var isComplete: Bool = false

    init(_ source: ByteSource, name: String) throws(SubmissionError) {
        guard let opened = gzip_open() else { throw SubmissionError("no memory to read \(name)") }
        (self.source, self.name, stream) = (source, name, opened)
    }

    deinit { gzip_close(stream) }

    func next() throws(SubmissionError) -> [UInt8] {
        while true {
            if input.isEmpty { input = try source.read()[...] }
            if input.isEmpty {
                guard isComplete else { throw SubmissionError("\(name) is a truncated gzip file") }
                return []
            }
            var (status, taken): (Int, Int) = (GZIP_DAMAGED, 0)
            let output = [UInt8](unsafeUninitializedCapacity: 64 << 10) { buffer, count in
                input.withUnsafeBufferPointer { bytes in
                    status = Int(
                        gzip_step(
                            stream, bytes.baseAddress, bytes.count, &taken, buffer.baseAddress, buffer.count, &count))
                }
            }
            input.removeFirst(taken)
            isComplete = status == GZIP_ENDED
            if status == GZIP_NO_MEMORY { throw SubmissionError("no memory to read \(name)") }
            guard isComplete || status == GZIP_MORE && (taken > 0 || !output.isEmpty) else {
                throw SubmissionError("\(name) is not a gzip file, or is damaged")
            }
            if !output.isEmpty { return output }
        }
    }
}
