// How calls of the admin interface reach a node: by its Unix socket, or through its HTTP port.

import AsyncHTTPClient
import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2
import NIOCore
import NIOHTTP1
import Synchronization
import SystemSupport
internal import Wire

/// The transport of `AdminClient`.
package enum NodeTransport: ClientTransport {
    package typealias Bytes = HTTP2ClientTransport.Posix.Bytes

    case socket(HTTP2ClientTransport.Posix)
    case http(RemoteServer)

    package var retryThrottle: RetryThrottle? { nil }

    package func connect() async throws {
        switch self {
        case .socket(let socket): try await socket.connect()
        // Each call connects by itself. The client counts as stopped once this returns.
        case .http: while true { try await Task.sleep(for: .seconds(3_600)) }
        }
    }

    package func beginGracefulShutdown() { if case .socket(let socket) = self { socket.beginGracefulShutdown() } }

    package func config(forMethod descriptor: MethodDescriptor) -> MethodConfig? {
        guard case .socket(let socket) = self else { return nil }
        return socket.config(forMethod: descriptor)
    }

    package func withStream<Value: Sendable>(
        descriptor: MethodDescriptor, options: CallOptions,
        _ closure: (RPCStream<Inbound, Outbound>, ClientContext) async throws -> Value
    ) async throws -> Value {
        switch self {
        case .socket(let socket): return try await socket.withStream(descriptor: descriptor, options: options, closure)
        case .http(let server):
            let call = TunnelCall(server: server)
            let tasks = [Task { await call.exchange(descriptor.method) }, Task { await call.sent.beat() }]
            defer {
                for task in tasks { task.cancel() }
                call.sent.close()
                call.received.close()
            }
            return try await closure(
                RPCStream(
                    descriptor: descriptor, inbound: Inbound(wrapping: call.received.stream),
                    outbound: Outbound(wrapping: call)),
                ClientContext(descriptor: descriptor, remotePeer: server.address, localPeer: "client"))
        }
    }
}

extension BoundedChannel<ByteBuffer> {
    /// Sends heartbeat frames while nothing else is sent, until the task is cancelled.
    package func beat() async {
        while (try? await Task.sleep(for: TunnelFrame.heartbeatInterval)) != nil { offer(TunnelFrame.heartbeat.bytes) }
    }
}

/// One call as one HTTP request.
private final class TunnelCall: ClosableRPCWriterProtocol {
    typealias Element = RPCRequestPart<NodeTransport.Bytes>

    let server: RemoteServer
    let sent = BoundedChannel<ByteBuffer>(limit: 4)
    let received = BoundedChannel<RPCResponsePart<NodeTransport.Bytes>>(limit: 4)
    private let isSent = Atomic<Bool>(false)

    init(server: RemoteServer) { self.server = server }

    func write(_ element: Element) async throws {
        guard case .message(let bytes) = element else { return }
        try await sent.send(TunnelFrame.message(bytes.withUnsafeBytes { Array($0) }).bytes)
    }

    func write(contentsOf elements: some Sequence<Element>) async throws {
        for element in elements { try await write(element) }
    }

    func finish() async {
        isSent.store(true, ordering: .relaxed)
        sent.finish(.success(()))
    }

    func finish(throwing error: any Error) async { sent.finish(.failure(error)) }

    func exchange(_ method: String) async {
        var end: OperationError??
        let (receipts, reading) = AsyncStream.makeStream(of: UInt64.self, bufferingPolicy: .bufferingNewest(1))
        defer { reading.finish() }
        // Any other request is one message, which a proxy may as well collect first.
        if method != Ocr_V1_Admin.Method.Submit.descriptor.method { reading.finish() }
        do {
            let body = FlowControlledBody(frames: sent.stream, receipts: receipts)
            let response = try await server.stream(
                "/v1/rpc/\(method)", body: .stream(body, length: .unknown),
                isSent: { self.isSent.load(ordering: .relaxed) })
            let isBehindNginx: Bool = !response.headers.contains(name: TunnelFrame.nginxHeader)
            if !isBehindNginx || !response.headers.contains(name: TunnelFrame.receiptsHeader) { reading.finish() }
            try await received.send(.metadata([:]))
            var reader = TunnelReader(byteLimit: NodeClient.messageByteLimit)
            for try await piece in response.body {
                for frame in try reader.frames(after: piece) {
                    if case .message(let bytes) = frame { try await received.send(.message(.init(bytes))) }
                    if case .receipt(let count) = frame { reading.yield(count) }
                    guard case .end(let error) = frame else { continue }
                    end = .some(error)
                    reading.finish()
                    sent.finish(.success(()))
                }
            }
        } catch {
            if end == nil { end = error as? OperationError ?? server.lost(error) }
        }
        if let error = end ?? OperationError("\(server.address) closed the connection", kind: .unavailable) {
            let status = Status(code: Status.Code(error.rpcErrorCode), message: error.message)
            try? await received.send(.status(status, error.rpcErrorMetadata))
        } else {
            try? await received.send(.status(Status(code: .ok, message: ""), [:]))
        }
        received.finish(.success(()))
        sent.close()
    }
}
