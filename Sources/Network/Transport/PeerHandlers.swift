// What a node answers to others: a handler for each call of `Protos/peer.proto`, and the one path that all of them take
// between gRPC and the node. It says who calls, bounds what a call can take, and gives errors the form in which they travel.

package import ClusterModel
internal import GRPCCore
internal import GRPCProtobuf
package import Wire

/// The handlers of a node, added one by one.
///
/// Every call has its own task; one that takes long holds up nobody but its caller. In all handlers the node id is the
/// caller's, from its verified certificate. An `OperationError` that is thrown reaches the caller as it is
/// (`PeerFailure.answer`), any other error as text. A call without a handler is answered as one that this version does not
/// know.
package struct PeerHandlers: Sendable {
    /// Waits until the connection takes a message. Throws, and the handler's task is cancelled, when the caller is gone or
    /// takes nothing for `TransportLimits.streamSilence`.
    package typealias Send<Message> = @Sendable (Message) async throws -> Void

    private var entries: [@Sendable (inout RPCRouter<PeerTransport>, AnswerPath) -> Void] = []

    package init() {}

    /// A call with one answer.
    ///
    /// - Parameter busy: the answer when there is no room. With it at most `TransportLimits.deliverCallCount` calls of one
    ///   peer run at a time; without it all do.
    package mutating func answer<Call: PeerCall>(
        _ call: Call.Type, busy: Call.Output? = nil,
        _ handler: @escaping @Sendable (Call.Input, NodeID) async throws -> Call.Output
    ) {
        let gate = DeliveryGate()
        add(call) { path, request, context in
            let message = try await ServerRequest(stream: request).message
            return StreamingServerResponse(
                single: ServerResponse(
                    message: try await path.answer(context) { peer in
                        guard let busy else { return try await handler(message, peer) }
                        guard gate.enter(peer) else { return busy }
                        defer { gate.leave(peer) }
                        return try await handler(message, peer)
                    }))
        }
    }

    /// A call that is answered with a stream.
    ///
    /// - Parameter window: messages that may be written before the connection has processed them; more than one where
    ///   they are small.
    package mutating func stream<Call: PeerCall>(
        _ call: Call.Type, window: @escaping @Sendable (Call.Input) -> Int = { _ in 1 },
        _ handler: @escaping @Sendable (Call.Input, NodeID, @escaping Send<Call.Output>) async throws -> Void
    ) {
        add(call) { path, request, context in
            let message = try await ServerRequest(stream: request).message
            return StreamingServerResponse { writer in
                try await path.stream(writer, context, window: window(message)) {
                    try await handler(message, $0, $1)
                }
                return [:]
            }
        }
    }

    /// A call that sends a stream. The handler returns, or throws, as soon as it wants no more.
    ///
    /// - Parameter isOpenEnded: the caller keeps the call open, so a server that stops cancels it instead of waiting.
    package mutating func receive<Call: PeerCall>(
        _ call: Call.Type, isOpenEnded: Bool = false,
        _ handler: @escaping @Sendable (PeerStream<Call.Input>, NodeID) async throws -> Call.Output
    ) {
        add(call) { path, request, context in
            StreamingServerResponse(
                single: ServerResponse(
                    message: try await path.receive(request.messages, context, isOpenEnded: isOpenEnded, handler)))
        }
    }

    private mutating func add<Call: PeerCall>(
        _ call: Call.Type,
        _ handle:
            @escaping @Sendable (AnswerPath, StreamingServerRequest<Call.Input>, ServerContext) async throws ->
            StreamingServerResponse<Call.Output>
    ) {
        entries.append { router, path in
            router.registerHandler(
                forMethod: Call.descriptor, deserializer: ProtobufDeserializer<Call.Input>(),
                serializer: ProtobufSerializer<Call.Output>()
            ) { try await handle(path, $0, $1) }
        }
    }

    /// The handlers as gRPC wants them.
    func router(for path: AnswerPath) -> RPCRouter<PeerTransport> {
        entries.reduce(into: RPCRouter()) { router, entry in entry(&router, path) }
    }
}

/// Messages that a peer sends, as they arrive; iterated once. Throws when the peer is gone, when it says nothing for
/// `TransportLimits.streamSilence`, and at a message that is too long.
package struct PeerStream<Element: Sendable>: AsyncSequence, Sendable {
    let messages: RPCAsyncSequence<Element, any Error>
    let watch: SilenceWatch

    package struct AsyncIterator: AsyncIteratorProtocol {
        var messages: RPCAsyncSequence<Element, any Error>.AsyncIterator
        let watch: SilenceWatch

        package mutating func next() async throws -> Element? {
            watch.begin()
            defer { watch.end() }
            guard let element = try await messages.next() else { return nil }
            if let byteCount = excessiveChunk(element) {
                throw RPCError(code: .resourceExhausted, message: "a chunk of \(byteCount) bytes")
            }
            return element
        }
    }

    package func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(messages: messages.makeAsyncIterator(), watch: watch)
    }
}

// MARK: gRPC

/// What all calls have in common on the side that answers.
struct AnswerPath: Sendable {
    let registry: ConnectionRegistry
    let streamSilence: Duration

    /// A call whose connection has no verified peer is answered by nobody. It happens when the connection closes while
    /// the call arrives.
    private func peer(_ context: ServerContext) throws -> NodeID {
        guard let node = registry.node(ofConnection: context.remotePeer, context.localPeer) else {
            throw RPCError(code: .unavailable, message: "the connection is closed")
        }
        return node
    }

    /// Errors of a handler in the form in which they travel.
    func answer<Value>(_ context: ServerContext, _ body: (NodeID) async throws -> Value) async throws -> Value {
        let peer = try peer(context)
        do {
            return try await body(peer)
        } catch let error as OperationError {
            throw error
        } catch is SilenceExpired {
            throw RPCError(code: .deadlineExceeded, message: "no data received for \(streamSilence.text)")
        } catch let error as RPCError where error.code == .resourceExhausted {
            throw error
        } catch {
            throw RPCError(code: .internalError, message: "\(error)")
        }
    }

    func stream<Message: Sendable>(
        _ response: RPCWriter<Message>, _ context: ServerContext, window: Int,
        _ body: @escaping @Sendable (NodeID, @escaping PeerHandlers.Send<Message>) async throws -> Void
    ) async throws {
        let watch = SilenceWatch(limit: streamSilence)
        let pacer = Pacer(registry.eventLoop(ofConnection: context.remotePeer, context.localPeer), every: window)
        try await answer(context) { peer in
            try await run(watch) {
                try await body(peer) { message in
                    // A writer of a cancelled call takes what it is given.
                    try Task.checkCancellation()
                    try await watch.waiting {
                        try await response.write(message)
                        try await pacer.pass()
                    }
                }
            }
        }
    }

    func receive<Element: Sendable, Value: Sendable>(
        _ messages: RPCAsyncSequence<Element, any Error>, _ context: ServerContext, isOpenEnded: Bool,
        _ body: @escaping @Sendable (PeerStream<Element>, NodeID) async throws -> Value
    ) async throws -> Value {
        let watch = SilenceWatch(limit: streamSilence)
        if isOpenEnded { registry.addOpenEnded(watch) }
        defer { if isOpenEnded { registry.removeOpenEnded(watch) } }
        return try await answer(context) { peer in
            try await run(watch) { try await body(PeerStream(messages: messages, watch: watch), peer) }
        }
    }

    /// gRPC tells of a caller that is gone, and cancels no task.
    private func run<Value: Sendable>(
        _ watch: SilenceWatch, _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await withRPCCancellationHandler {
            try await watch.run(body)
        } onCancelRPC: {
            watch.cancel()
        }
    }
}
