// The socket in the data directory, at which commands ask the node.

package import GRPCNIOTransportHTTP2
internal import NIOCore
internal import NIOPosix
package import Wire

/// All connections of the admin interface are on one thread of their own: so it is known whom a writer has to wait for, and
/// a command is answered beside any traffic of the nodes.
package enum LocalServer {
    private static let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    /// - Parameter path: of the socket; nothing may be there.
    package static func transport(at path: String) -> HTTP2ServerTransport.Posix {
        HTTP2ServerTransport.Posix(
            address: .unixDomainSocket(path: path), transportSecurity: .plaintext,
            config: .defaults {
                $0.http2.targetWindowSize = TransportLimits.windowByteCount
                // A restore sends whole results.
                $0.rpc.maxRequestPayloadSize = TransportLimits.requestByteCount
            }, eventLoopGroup: threads)
    }

    /// For one answer of many messages; their weight is in bytes.
    package static func makePacer() -> Pacer { Pacer(threads.any(), every: TransportLimits.writeAheadByteCount) }
}

extension Ocr_V1_ExportRow {
    /// About its bytes: one without a result has some hundred.
    package var weight: Int { 256 + result.count }
}
