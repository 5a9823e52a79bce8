// The request line as it was prepared, byte for byte.
//
// AsyncHTTPClient makes it of a parsed URL, and Foundation has no path for one with escapes that are not UTF-8 ("%FC" of
// Latin-1, which is as good as any by RFC 3986): "/" would be asked for. So the client is given the origin alone, and
// the target travels in a header that leaves the request before it is sent.

import AsyncHTTPClient
internal import NIOCore
internal import NIOHTTP1

final class RequestTarget: ChannelOutboundHandler {
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = HTTPClientRequestPart

    /// What it has is the target: a path with its query, or a whole URL for a proxy.
    static let header = "X-OCR-Request-Target"

    /// Adds the handler to a connection of the client.
    static func join(_ channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.submit {
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(
                RequestTarget(), position: .after(try pipeline.handler(type: HTTPRequestEncoder.self)))
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .head(var head) = unwrapOutboundIn(data), let target = head.headers.first(name: Self.header) else {
            return context.write(data, promise: promise)
        }
        head.headers.remove(name: Self.header)
        head.uri = target
        context.write(wrapOutboundOut(.head(head)), promise: promise)
    }
}
