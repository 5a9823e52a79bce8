// Ends the work for a caller who has gone (docs/guides/api.md#disconnecting).
//
// The end of a caller's input does not mean that: some close only their sending half, and still wait for the response. TCP
// tells the two apart only when something is sent, which a closed socket answers with a reset. So the first bytes of the
// response, which are always the same, are sent early, one at a time.

import HTTPTypes
import HummingbirdCore
internal import Logging
import NIOCore
import NIOHTTPTypes

/// An HTTP/1 connection whose task is cancelled when it is lost, with the handler or the response body that it runs.
struct WatchedConnection: ServerChildChannel {
    /// One accepted connection.
    struct Value: ServerChildChannelValue {
        let parts: HTTP1Channel.Value
        /// Ends when nobody needs the connection's work any more.
        let interest: AsyncStream<Never>

        var channel: any Channel { parts.channel }
    }

    let base: HTTP1Channel
    /// Whether a request is carried out even if its caller goes.
    let outlivesCaller: @Sendable (HTTPRequest) -> Bool

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        let (interest, loss) = AsyncStream.makeStream(of: Never.self)
        return channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(EarlyBytes()) }
            .flatMap { base.setup(channel: channel, logger: logger) }
            .flatMapThrowing { parts in
                let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
                let watch = CallerWatch(try pipeline.handler(type: EarlyBytes.self), outlivesCaller, loss)
                try pipeline.addHandler(
                    watch, position: .before(try pipeline.handler(type: HTTPConnectionStateHandler.self)))
                return Value(parts: parts, interest: interest)
            }
    }

    func handle(value: Value, logger: Logger) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await base.handle(value: value.parts, logger: logger) }
            group.addTask { for await _ in value.interest {} }
            await group.next()
            group.cancelAll()
        }
    }
}

/// Follows the requests of a connection, probes it after the end of its input, and reports its loss.
private final class CallerWatch: ChannelDuplexHandler {
    typealias InboundIn = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart

    /// Before each probe, tripling. Quick responses are sent before the first, and so in one piece. The later ones find a
    /// caller behind a tunnel, or one who stops waiting.
    private static let pauses: ClosedRange<TimeAmount> = .milliseconds(20) ... .seconds(120)

    private let early: EarlyBytes
    private let outlivesCaller: (HTTPRequest) -> Bool
    private let loss: AsyncStream<Never>.Continuation
    /// Requests whose responses have not ended, the oldest first.
    private var unanswered: [HTTPRequest] = []
    /// The body of a response is its own probe.
    private var isResponding: Bool = false
    /// After the last response, Hummingbird reads no more. A caller who is still sending a refused body would wait for ever.
    private var isDiscarding: Bool = false
    private var nextProbe: Scheduled<Void>?

    init(
        _ early: EarlyBytes, _ outlivesCaller: @escaping (HTTPRequest) -> Bool, _ loss: AsyncStream<Never>.Continuation
    ) {
        (self.early, self.outlivesCaller, self.loss) = (early, outlivesCaller, loss)
    }

    private var mayBeAbandoned: Bool { !unanswered.isEmpty && !unanswered.contains(where: outlivesCaller) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isDiscarding else { return }
        if case .head(let request) = unwrapInboundIn(data) { unanswered.append(request) }
        context.fireChannelRead(data)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isDiscarding { context.read() }
        context.fireChannelReadComplete()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        switch unwrapOutboundIn(data) {
        case .head(let response): isResponding = response.status.kind != .informational
        case .body: break
        case .end:
            isResponding = false
            // Bytes that are no request get a response, too.
            if !unanswered.isEmpty, unanswered.removeFirst().headerFields[.connection] == "close" {
                (isDiscarding, unanswered) = (true, [])
                context.read()
            }
        }
        context.write(data, promise: promise)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event, nextProbe == nil {
            probe(after: Self.pauses.lowerBound, on: context.eventLoop)
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelInactive(context: ChannelHandlerContext) {
        nextProbe?.cancel()
        if mayBeAbandoned { loss.finish() }
        context.fireChannelInactive()
    }

    private func probe(after pause: TimeAmount, on loop: any EventLoop) {
        nextProbe = loop.assumeIsolated().scheduleTask(in: pause) { [weak self] in
            guard let self else { return }
            probe(after: min(pause * 3, Self.pauses.upperBound), on: loop)
            if mayBeAbandoned, !isResponding { early.sendOne() }
        }
    }
}

/// Sends bytes of the next response before it exists, and leaves them out of it.
private final class EarlyBytes: ChannelOutboundHandler {
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    /// How every response begins, whatever the version of its request.
    private static let opening: [UInt8] = Array("HTTP/1.1 ".utf8)

    private var context: ChannelHandlerContext?
    private var sentCount: Int = 0

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    /// Only between two responses.
    func sendOne() {
        guard let context, sentCount < Self.opening.count else { return }
        let byte = ByteBuffer(integer: Self.opening[sentCount])
        sentCount += 1
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(byte)), promise: nil)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard sentCount > 0, case .byteBuffer(var head) = unwrapOutboundIn(data) else {
            return context.write(data, promise: promise)
        }
        assert(head.readableBytesView.starts(with: Self.opening))
        head.moveReaderIndex(forwardBy: min(sentCount, head.readableBytes))
        sentCount = 0
        context.write(wrapOutboundOut(.byteBuffer(head)), promise: promise)
    }
}
