// A connection to the node of a data directory.

import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2
import Glibc
import NIOCore
import SystemPackage
import SystemSupport
internal import Wire

/// Connects to `DATA_DIR/node.sock`.
///
/// The path of a Unix socket has at most 107 bytes, those of data directories have more: the socket is named through a
/// descriptor of its directory.
package enum NodeClient {
    /// The data directory of the packaged service.
    package static let serviceDirectory: String = "/var/lib/ocr"
    private static let socketName = "node.sock"
    /// Above the largest result with all that surrounds it.
    package static let messageByteLimit = Limits.resultByteCount + (4 << 20)

    /// Runs `body` with a connected client.
    /// - Throws: `OperationError` with exit code 69 when no node answers.
    package static func with<Result: Sendable>(
        dataDirectory: [UInt8], _ body: @Sendable (AdminClient) async throws -> Result
    ) async throws -> Result {
        let directory = CPath.with(dataDirectory) { open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        let code = errno
        let name = SourceReference(bytes: dataDirectory).text
        guard directory >= 0 else { throw unreachable(name, code) }
        defer { close(directory) }
        let path = "/proc/self/fd/\(directory)/\(socketName)"
        try knock(path, name: name)
        // A node that ends now is gone: a command that waited would speak to the next one that starts there, or for ever to none.
        return try await ReleaseCheck.with(try transport(to: path, waitsForNode: false), body)
    }

    /// Connects to a socket that may open later; calls wait for that. Cancelling the task drops the connection.
    package static func attach(toSocket path: String) throws -> (admin: AdminClient, connection: Task<Void, Never>) {
        let client = GRPCClient(transport: try transport(to: path, waitsForNode: true))
        return (AdminClient(connection: client), Task { _ = try? await client.runConnections() })
    }

    private static func transport(to path: String, waitsForNode: Bool) throws -> NodeTransport {
        let service = MethodConfig(
            names: [MethodConfig.Name(service: Ocr_V1_Admin.descriptor.fullyQualifiedService)],
            waitForReady: waitsForNode,
            maxRequestMessageBytes: messageByteLimit, maxResponseMessageBytes: messageByteLimit)
        let socket = try HTTP2ClientTransport.Posix(
            target: .unixDomainSocket(path: path), transportSecurity: .plaintext,
            config: .defaults {
                $0.http2.targetWindowSize = 1 << 20
                $0.backoff.max = .seconds(2)
            },
            serviceConfig: ServiceConfig(methodConfig: [service]))
        return .socket(socket)
    }

    /// The process ID of the node that answers in a data directory; nil if none does within two seconds.
    package static func processID(dataDirectory: String) async -> UInt32? {
        // Without `knock`, which blocks once a node that is stuck has a full backlog.
        let path: String = "\(dataDirectory)/\(socketName)"
        guard access(path, F_OK) == 0 else { return nil }
        return try? await ReleaseCheck.with(transport(to: path, waitsForNode: false)) {
            try await $0.within(.seconds(2)).ping().pid
        }
    }

    /// Connects once and hangs up: a node that is not there is found out at once, without the retries of a channel.
    private static func knock(_ path: String, name: String) throws {
        let socket = Glibc.socket(AF_UNIX, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
        guard socket >= 0 else { throw OperationError("cannot open a socket: \(Errno.latest)") }
        defer { close(socket) }
        let result = try SocketAddress(unixDomainSocketPath: path).withSockAddr { connect(socket, $0, socklen_t($1)) }
        if result != 0 { throw unreachable(name, errno) }
    }

    /// Why a data directory has no node to speak to.
    package static func unreachable(_ name: String, _ code: CInt) -> OperationError {
        switch code {
        case EACCES, EPERM:
            OperationError(
                "the node at \(name) cannot be reached: permission denied",
                hint:
                    "run the command as the user that started it; the system service accepts root and members of the group ocr",
                kind: .unavailable)
        case ENOENT, ENOTDIR, ECONNREFUSED:
            OperationError(
                "no node is responding in the data directory \(name)",
                hint: name == serviceDirectory
                    ? "check the service: systemctl status ocr-node"
                    : "if a node is running in another data directory, select it with --data-dir DIR or NODE_DATA_DIR; otherwise start one with `node start`"
                        + ". `node run --to DIR` leaves no node: see DIR/pages-to-review.tsv and `node search --from DIR`",
                kind: .unavailable)
        default:
            OperationError(
                "no node is responding in the data directory \(name): \(Errno(rawValue: code).reason)",
                kind: .unavailable)
        }
    }
}
