// The socket in the data directory, at which commands ask the node.

package import GRPCNIOTransportHTTP2
package import NIOCore
internal import NIOPosix
package import Wire

/// All connections of the admin interface are on one thread of their own: so it is known whom a writer has to wait for, and
/// a command is answered beside any traffic of the nodes.
package enum LocalServer {
    private static let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    /// The 256 connections of the HTTP server share one to this socket. With the default of 100, long calls would block the rest.
    private static let streamCount: Int = 512

    /// - Parameter path: of the socket; nothing may be there.
    package static func transport(at path: String) -> HTTP2ServerTransport.Custom<LocalListener> {
        var config: HTTP2ServerTransport.Custom<LocalListener>.Config = .common
        config.http2.maxConcurrentStreams = streamCount
        return HTTP2ServerTransport.Custom(
            listenerFactory: LocalListener(path: path, eventLoopGroup: threads), config: config)
    }

    /// For one answer of many messages; their weight is in bytes.
    package static func makePacer() -> Pacer { Pacer(threads.any(), every: TransportLimits.writeAheadByteCount) }
}

/// Listens at a Unix socket. gRPC's own listener would crash on a connection that arrives while it stops.
package struct LocalListener: HTTP2ServerTransport.ListenerFactory {
    let path: String
    package let eventLoopGroup: any EventLoopGroup

    package func makeListeningChannel(
        listenerConfigurator: HTTP2ServerTransport.ListenerConfigurator,
        connectionConfigurator: HTTP2ServerTransport.ConnectionConfigurator
    ) async throws -> NIOAsyncChannel<HTTP2ServerTransport.ConnectionConfigurator.ConnectionChannel, Never> {
        try await ServerBootstrap(group: eventLoopGroup)
            .serverChannelInitializer { listenerConfigurator.configure(channel: $0) }
            .bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true) {
                connectionConfigurator.configureRetained(channel: $0, tls: .none)
            }
    }
}

extension Ocr_V1_ExportRow {
    /// About its bytes: one without a result has some hundred.
    package var weight: Int { 256 + result.count + earlier.count }
}
