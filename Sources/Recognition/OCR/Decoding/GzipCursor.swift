// The contents of a gzip file from any offset on, without unpacking all that is before it.

import CCompression
import ClusterModel

/// States of the decompressor at even distances, noted while a file is read from its beginning. They hold no address, so
/// they serve any copy of the file.
final class GzipCheckpoints {
    fileprivate final class State {
        let stream: OpaquePointer
        /// Bytes that were taken, and given.
        var (input, output): (Int, Int) = (0, 0)

        init?(copying other: State?) {
            guard let stream = other.map({ gzip_copy($0.stream) }) ?? gzip_open() else { return nil }
            self.stream = stream
            (input, output) = (other?.input ?? 0, other?.output ?? 0)
        }

        deinit { gzip_close(stream) }
    }

    /// Each takes 40 kB. At the limit every other one is dropped.
    private static let limit: Int = 128

    fileprivate private(set) var states: [State] = []
    private var distance: Int = 256 << 10

    fileprivate func note(_ state: State) {
        guard state.output >= (states.last?.output ?? 0) + distance, let copy = State(copying: state) else { return }
        states.append(copy)
        guard states.count >= Self.limit else { return }
        states = stride(from: 1, to: states.count, by: 2).map { states[$0] }
        distance *= 2
    }
}

/// Unpacks bytes that must outlive it, piece by piece.
final class GzipCursor {
    private static let pieceByteCount: Int = 64 << 10

    private let bytes: UnsafeRawBufferPointer
    private let checkpoints: GzipCheckpoints?
    private let state: GzipCheckpoints.State
    private let start: Int
    private let piece: UnsafeMutableBufferPointer<UInt8>
    private var hasEnded: Bool = false

    /// - Parameter checkpoints: used to begin near `offset`, and added to.
    /// - Throws: `outOfMemory`.
    init(_ bytes: UnsafeRawBufferPointer, from offset: Int = 0, checkpoints: GzipCheckpoints? = nil) throws(Failure) {
        guard let state = GzipCheckpoints.State(copying: checkpoints?.states.last { $0.output <= offset }) else {
            throw Failure(.outOfMemory, "no memory to open the archive")
        }
        (self.bytes, self.checkpoints, self.state, start) = (bytes, checkpoints, state, offset)
        piece = .allocate(capacity: Self.pieceByteCount)
    }

    deinit { piece.deallocate() }

    /// How many bytes the file has given, from its beginning.
    var position: Int { state.output }

    /// The next bytes, valid until the next call: none at the end, nil at damage.
    func next() -> UnsafeRawBufferPointer? {
        while !hasEnded {
            checkpoints?.note(state)
            var (taken, given) = (0, 0)
            let rest = UnsafeRawBufferPointer(rebasing: bytes[state.input...]).assumingMemoryBound(to: UInt8.self)
            let status = Int(
                gzip_step(state.stream, rest.baseAddress, rest.count, &taken, piece.baseAddress, piece.count, &given))
            guard status == GZIP_ENDED || status == GZIP_MORE && taken + given > 0 else { return nil }
            let skipped: Int = min(max(start - state.output, 0), given)
            (state.input, state.output) = (state.input + taken, state.output + given)
            // Like gzip, it ignores what follows a member and is no other one.
            hasEnded = status == GZIP_ENDED && !bytes[state.input...].starts(with: [0x1F, 0x8B])
            if given > skipped {
                return UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(piece)[skipped..<given])
            }
        }
        return UnsafeRawBufferPointer(start: nil, count: 0)
    }

    /// Whether a gzip file holds a tar file.
    static func holdsTar(_ bytes: UnsafeRawBufferPointer) throws(Failure) -> Bool {
        let cursor = try GzipCursor(bytes)
        var beginning: [UInt8] = []
        while beginning.count < ImageFormat.sniffByteCount, let piece = cursor.next(), !piece.isEmpty {
            beginning += piece
        }
        return beginning.withUnsafeBytes { try? ImageFormat.identify($0) } == .tar
    }
}
