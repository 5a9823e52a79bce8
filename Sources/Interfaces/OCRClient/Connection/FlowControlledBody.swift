// Flow control for a request that continues while its response comes (docs/internals/protocol.md#remote-commands).
//
// Once a response has begun, nginx never resumes a request after one write to the node has blocked. So no more may be on its
// way than any socket takes at once.

import NIOCore

/// The frames of a request, held back until the node has read what came before.
struct FlowControlledBody: AsyncSequence, Sendable {
    /// Below the smallest send buffer of a Linux connection, 45 KiB.
    static let windowByteCount: Int = 32 << 10

    let frames: AsyncThrowingStream<ByteBuffer, any Error>
    /// The node's receipts. Once they have ended, nothing is held back.
    let receipts: AsyncStream<UInt64>

    struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var frames: AsyncThrowingStream<ByteBuffer, any Error>.Iterator
        fileprivate var receipts: AsyncStream<UInt64>.Iterator
        fileprivate var rest = ByteBuffer()
        fileprivate var sentCount: Int = 0
        fileprivate var allowedCount: Int = windowByteCount

        mutating func next() async throws -> ByteBuffer? {
            if rest.readableBytes == 0 {
                guard let frame = try await frames.next() else { return nil }
                rest = frame
            }
            while sentCount >= allowedCount {
                let read: UInt64? = await receipts.next()
                allowedCount = read.map { Swift.min(Int(clamping: $0), sentCount) + windowByteCount } ?? .max
            }
            let count: Int = Swift.min(rest.readableBytes, allowedCount - sentCount)
            sentCount += count
            return rest.readSlice(length: count)
        }
    }

    func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(frames: frames.makeAsyncIterator(), receipts: receipts.makeAsyncIterator())
    }
}
