// The one path that calls to other nodes take. Which call it is says its type: `clients.ask(PeerMethod.LookUp.self, …)`.
//
// In all of them `member` is the node that has to answer, nil for any (a seed whose id is not known yet). A cancelled task
// gets its failure at once. A request may reach the node twice, when the connection breaks before anything has arrived.
//
// In those with a stream, `silence` is the longest time that connecting may take and, after it, that the other side may
// say or take nothing; the whole call may take any time. What a closure throws ends the call as `stopped`; it is called
// by one task at a time, and should notice the cancellation of its task. A stream is begun once more on a new connection
// only where nothing had arrived yet.

package import struct ClusterModel.Endpoint
package import struct ClusterModel.NodeID
internal import GRPCCore
internal import GRPCProtobuf
internal import Synchronization
package import Wire

extension PeerClients {
    /// A call with one answer.
    ///
    /// - Parameters:
    ///   - estimatedByteCount: the size of the request, right within a factor of two; nil when nobody knows. Its exact size
    ///     takes another encoding of it, and matters only near the limit.
    ///   - timeout: for everything, connecting included.
    package func ask<Call: PeerCall>(
        _ call: Call.Type, _ request: Call.Input, estimatedByteCount: Int? = nil, at endpoint: Endpoint,
        member: NodeID?,
        timeout: Duration
    ) async -> Result<Call.Output, PeerFailure> {
        let isFarBelow = estimatedByteCount.map { $0 < requestByteLimit / 2 } ?? false
        if !isFarBelow, let failure = tooLarge(request, endpoint) { return .failure(failure) }
        return await attempt(endpoint, member, .total, timeout: timeout) { client, options, _ in
            try await client.unary(
                request: ClientRequest(message: request), descriptor: Call.descriptor,
                serializer: ProtobufSerializer<Call.Input>(), deserializer: ProtobufDeserializer<Call.Output>(),
                options: options
            ) { try $0.message }
        }
    }

    /// `Deliver`, as a call or in the connection's stream. A streamed delivery succeeds once the connection has it. One task
    /// at a time for each member.
    ///
    /// - Parameter mayStream: false if the caller needs the answer.
    package func deliver(
        _ request: Ocr_V1_DeliverRequest, estimatedByteCount: Int, mayStream: Bool, at endpoint: Endpoint,
        member: NodeID, timeout: Duration
    ) async -> Result<Ocr_V1_DeliverResponse, PeerFailure> {
        let fitsStream = mayStream && estimatedByteCount <= TransportLimits.streamedDeliveryByteCount
        if fitsStream, await keptConnection(to: endpoint, member: member)?.deliveries.write(request) == true {
            return .success(Ocr_V1_DeliverResponse())
        }
        let result = await ask(
            PeerMethod.Deliver.self, request, estimatedByteCount: estimatedByteCount, at: endpoint, member: member,
            timeout: timeout)
        if fitsStream, case .success(let answer) = result, !answer.busy,
            let connection = keptConnection(to: endpoint, member: member)
        {
            connection.deliveries.noteAnswer(on: connection, timeout: timeout)
        }
        return result
    }

    /// A call that is answered with a stream, message by message.
    package func follow<Call: PeerCall>(
        _ call: Call.Type, _ request: Call.Input, at endpoint: Endpoint, member: NodeID?, silence: Duration,
        receive: @escaping @Sendable (Call.Output) async throws -> Void
    ) async -> Result<Void, PeerFailure> {
        if let failure = tooLarge(request, endpoint) { return .failure(failure) }
        let hasReceived = Atomic(false)
        return await attempt(
            endpoint, member, .silence, timeout: silence, canRepeat: { !hasReceived.load(ordering: .relaxed) }
        ) { client, options, _ in
            let watch = SilenceWatch(limit: silence)
            let stopped = StoppedBox()
            try await stopped.run(watch) {
                watch.begin()
                try await client.serverStreaming(
                    request: ClientRequest(message: request), descriptor: Call.descriptor,
                    serializer: ProtobufSerializer<Call.Input>(), deserializer: ProtobufDeserializer<Call.Output>(),
                    options: options
                ) { response in
                    for try await message in response.messages {
                        hasReceived.store(true, ordering: .relaxed)
                        watch.end()
                        try await stopped.noting(endpoint) {
                            if let byteCount = excessiveChunk(message) {
                                throw PeerFailure(.tooLarge, "\(endpoint) sent a chunk of \(byteCount) bytes")
                            }
                            try await receive(message)
                        }
                        watch.begin()
                    }
                }
            }
        }
    }

    /// A call that sends a stream and gets one answer.
    ///
    /// - Parameter produce: sends the messages, chunks of at most `TransportLimits.chunkByteCount`. It is called a second
    ///   time, to restart, when the connection broke. `send` throws when the other side wants no more, and `produce`
    ///   has to end then.
    package func send<Call: PeerCall>(
        _ call: Call.Type, to endpoint: Endpoint, member: NodeID?, silence: Duration,
        produce:
            @escaping @Sendable (_ send: @escaping @Sendable (Call.Input) async throws -> Void) async throws -> Void
    ) async -> Result<Call.Output, PeerFailure> {
        await attempt(endpoint, member, .silence, timeout: silence) { client, options, eventLoop in
            let watch = SilenceWatch(limit: silence)
            let stopped = StoppedBox()
            let pacer = Pacer(eventLoop, every: 1)
            let producer = RequestProducer()
            let request = StreamingClientRequest<Call.Input> { writer in
                try await producer.run {
                    try await stopped.noting(endpoint) {
                        try await produce { message in
                            if let byteCount = excessiveChunk(message) {
                                throw PeerFailure(.tooLarge, "a chunk of \(byteCount) bytes")
                            }
                            try await watch.waiting {
                                do {
                                    try await writer.write(message)
                                    try await pacer.pass()
                                } catch {
                                    // What the other side said about it is in its answer.
                                    throw SendingEnded()
                                }
                            }
                        }
                    }
                }
                // For the answer.
                watch.begin()
            }
            return try await stopped.run(watch) {
                try await client.clientStreaming(
                    request: request, descriptor: Call.descriptor, serializer: ProtobufSerializer<Call.Input>(),
                    deserializer: ProtobufDeserializer<Call.Output>(), options: options
                ) { response in
                    await producer.stop()
                    return try response.message
                }
            }
        }
    }
}

/// The size of a part of a file that is larger than one may be; nil for all other messages.
func excessiveChunk(_ message: some Sendable) -> Int? {
    let byteCount =
        switch message {
        case let chunk as Ocr_V1_SourceChunk: chunk.bytes.count
        case let chunk as Ocr_V1_SpoolChunk: chunk.bytes.count
        default: 0
        }
    return byteCount > TransportLimits.chunkByteCount ? byteCount : nil
}

/// The writer of a stream takes no more.
private struct SendingEnded: Error {}

/// Keeps what the caller's closure threw apart from what gRPC makes of it.
private final class StoppedBox: Sendable {
    private let box = Mutex<PeerFailure?>(nil)

    /// Runs the call under a watch. What the closure threw goes before any other error.
    func run<Value: Sendable>(_ watch: SilenceWatch, _ call: @escaping @Sendable () async throws -> Value) async throws
        -> Value
    {
        do { return try await watch.run(call) } catch { throw box.withLock { $0 } ?? error }
    }

    func noting(_ endpoint: Endpoint, _ body: () async throws -> Void) async throws {
        do {
            try await body()
        } catch let error as SendingEnded {
            throw error
        } catch let error as CancellationError {
            throw error
        } catch {
            let failure =
                error as? PeerFailure ?? PeerFailure(.stopped, "the call to \(endpoint) was aborted locally: \(error)")
            box.withLock { $0 = failure }
            throw failure
        }
    }
}
