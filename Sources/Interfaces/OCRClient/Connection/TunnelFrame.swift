// The admin interface over HTTP, for `--server` (docs/internals/protocol.md#remote-commands).
//
// One call is one `POST /v1/rpc/METHOD`. Both bodies are frames: a byte for the kind, a 32-bit big-endian length, and the
// payload. A response without its last frame has failed.

import ClusterModel
import FoundationEssentials
import NIOCore

/// A part of a request or response.
package enum TunnelFrame: Hashable, Sendable {
    /// A message of Protos/admin.proto.
    case message([UInt8])
    /// The last frame of a response: nil for success.
    case end(OperationError?)
    /// Keeps a quiet connection open.
    case heartbeat
    /// How many bytes of the request the node has read (see `FlowControlledBody`).
    case receipt(UInt64)

    /// The header of a response that has receipts.
    package static let receiptsHeader: String = "OCR-Receipts"
    /// Tells nginx to pass each frame on at once. nginx removes it, so its absence reveals one.
    package static let nginxHeader: String = "X-Accel-Buffering"
    /// Shorter than the idle timeouts of the node and of common proxies.
    package static let heartbeatInterval: Duration = .seconds(20)
    fileprivate static let headerByteCount: Int = 5

    /// The frame as it is sent.
    package var bytes: ByteBuffer {
        let (kind, payload): (UInt8, [UInt8]) =
            switch self {
            case .message(let message): (0, message)
            case .end(nil): (1, [])
            case .end(let error?): (2, Array((try? JSONEncoder().encode(error)) ?? Data()))
            case .heartbeat: (3, [])
            case .receipt(let count): (3, withUnsafeBytes(of: count.bigEndian) { Array($0) })
            }
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(kind, UInt32(payload.count))
        buffer.writeBytes(payload)
        return buffer
    }
}

/// Splits a body into frames, however its pieces fall.
package struct TunnelReader: Sendable {
    private let byteLimit: Int
    private var pending = ByteBuffer()

    /// - Parameter byteLimit: of one payload.
    package init(byteLimit: Int) { self.byteLimit = byteLimit }

    /// Whether the body may end here.
    package var isBetweenFrames: Bool { pending.readableBytes == 0 }

    /// The frames that a piece completes.
    package mutating func frames(after piece: ByteBuffer) throws(OperationError) -> [TunnelFrame] {
        pending.writeImmutableBuffer(piece)
        var frames: [TunnelFrame] = []
        while let kind: UInt8 = pending.getInteger(at: pending.readerIndex),
            let count: UInt32 = pending.getInteger(at: pending.readerIndex + 1)
        {
            guard kind <= 3, count <= byteLimit else { throw .badUsage("the data is not a call of the command line") }
            guard
                let payload = pending.getBytes(
                    at: pending.readerIndex + TunnelFrame.headerByteCount, length: Int(count))
            else { break }
            pending.moveReaderIndex(forwardBy: TunnelFrame.headerByteCount + payload.count)
            switch kind {
            case 0: frames.append(.message(payload))
            case 1: frames.append(.end(nil))
            case 2:
                let error = try? JSONDecoder().decode(OperationError.self, from: Data(payload))
                frames.append(.end(error ?? OperationError("the node reported an error that this version cannot read")))
            default: frames.append(ByteBuffer(bytes: payload).getInteger(at: 0).map(TunnelFrame.receipt) ?? .heartbeat)
            }
        }
        pending.discardReadBytes()
        return frames
    }
}
