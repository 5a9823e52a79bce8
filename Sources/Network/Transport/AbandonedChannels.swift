// Keeps a server that stops from crashing on the connections and calls that arrive at that moment.
//
// SwiftNIO drops what it has accepted once nobody iterates over it, and traps if the last reference to the `NIOAsyncChannel` of
// an open channel goes ("Deinited NIOAsyncWriter without calling finish()"). So a reference is held until the channel closes.

internal import GRPCNIOTransportHTTP2
internal import NIOCore

extension HTTP2ServerTransport.ConnectionConfigurator {
    /// Use this instead of `configure`.
    func configureRetained(channel: any Channel, tls: TLS) -> EventLoopFuture<ConnectionChannel> {
        configure(channel: channel, tls: tls).map { connection in
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(connection) {} }
            return connection
        }
    }
}

extension HTTP2ServerTransport.Custom.Config {
    /// What all our servers start from.
    static var common: Self {
        var config = Self.defaults
        config.http2.targetWindowSize = TransportLimits.windowByteCount
        config.rpc.maxRequestPayloadSize = TransportLimits.requestByteCount
        config.channelDebuggingCallbacks.onAcceptHTTP2Stream = { stream in
            stream.eventLoop.makeCompletedFuture {
                try stream.pipeline.syncOperations.addHandler(ActivationFilter(), position: .first)
            }
        }
        return config
    }
}

/// gRPC does not expose a stream's `NIOAsyncChannel`. But that channel's own handler holds the reference until it sees
/// `channelActive`, which nothing else in a stream needs.
private final class ActivationFilter: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    func channelActive(context: ChannelHandlerContext) {}
}
