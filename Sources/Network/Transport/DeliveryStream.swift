// Frequent deliveries to one peer share a streaming call (docs/internals/protocol.md#coordination-messages): a message in it
// costs a fraction of a call of its own.
//
//     closed ──second call within the idle time──▶ opening ──▶ open ──idle, retired, stuck or ended by the peer──▶ closed
//
// A delivery that finds the stream in any state but open is a call, so failures are still found and named by calls.

internal import GRPCCore
internal import GRPCProtobuf
internal import NIOCore
internal import Synchronization
internal import Wire

/// The `DeliverStream` call of one connection.
final class DeliveryStream: Sendable {
    private struct Call: Sendable {
        /// Nil while the call is being opened.
        var writer: RPCWriter<Ocr_V1_DeliverRequest>?
        /// Bounds a write that the peer does not take.
        let blocked: SilenceWatch
        let idle: SilenceWatch
        let end: AsyncStream<Never>.Continuation
    }

    private struct State {
        var call: Call?
        var lastAnswer: NIODeadline?
    }

    private let state: Mutex<State> = Mutex(State())

    var isOpen: Bool { state.withLock { $0.call?.writer != nil } }

    /// Hands a delivery to the connection. Returns false if the stream is not open or has just ended. One task at a time.
    func write(_ request: Ocr_V1_DeliverRequest) async -> Bool {
        guard let call = state.withLock({ $0.call }), let writer = call.writer else { return false }
        call.idle.begin()
        return (try? await call.blocked.waiting { try await writer.write(request) }) != nil
    }

    /// Ends the stream after what has been written.
    func finish() {
        state.withLock { state in
            state.call?.writer = nil
            return state.call?.end
        }?.finish()
    }

    /// Notes that the peer has taken a delivery as a call and accepts streams, and opens one if that happens often.
    ///
    /// - Parameter timeout: how long the peer may take nothing.
    func noteAnswer(on connection: PeerConnection, timeout: Duration) {
        let (now, idleTime) = (NIODeadline.now(), TransportLimits.deliveryStreamIdleTime)
        let opened: (call: Call, ended: AsyncStream<Never>)? = state.withLock { state in
            defer { state.lastAnswer = now }
            guard state.call == nil, let last = state.lastAnswer, now - last < TimeAmount(idleTime) else { return nil }
            let (ended, end) = AsyncStream<Never>.makeStream()
            let call = Call(blocked: SilenceWatch(limit: timeout), idle: SilenceWatch(limit: idleTime), end: end)
            state.call = call
            return (call, ended)
        }
        guard let (call, ended) = opened else { return }
        Task {
            if connection.begin() {
                // The next delivery is a call, which reports whatever is wrong.
                try? await call.blocked.run { try await self.run(call, until: ended, connection, timeout) }
                connection.end()
            }
            state.withLock { $0.call = nil }
        }
    }

    private func run(
        _ call: Call, until ended: AsyncStream<Never>, _ connection: PeerConnection, _ timeout: Duration
    ) async throws {
        let request = StreamingClientRequest<Ocr_V1_DeliverRequest> { writer in
            self.state.withLock { $0.call?.writer = writer }
            call.idle.begin()
            try? await call.idle.run { for await _ in ended {} }
            self.state.withLock { $0.call?.writer = nil }
            // For the answer.
            call.blocked.begin()
        }
        try await connection.client(until: .now() + TimeAmount(timeout), timeout: timeout).clientStreaming(
            request: request, descriptor: PeerMethod.DeliverStream.descriptor,
            serializer: ProtobufSerializer<Ocr_V1_DeliverRequest>(),
            deserializer: ProtobufDeserializer<Ocr_V1_DeliverResponse>(), options: .defaults
        ) { _ = try $0.message }
    }
}
