// Frequent deliveries share a stream, and fall back to calls whenever it is not there.

import ClusterModel
import Synchronization
import TestHarness
import Testing
import Wire

@testable import Transport

@Suite(.serialized, .waits) struct DeliveryStreamTests {
    private struct Pair {
        let server: PeerServer
        let clients: PeerClients
        let endpoint: Endpoint
        let handler: EchoHandler

        var isOpen: Bool { clients.keptConnection(to: endpoint, member: node(1))?.deliveries.isOpen ?? false }
        var streamedCounts: [Int] { handler.work.withLock { $0.streamed.map(\.messages.count) } }

        /// Delivers so many empty messages.
        @discardableResult
        func deliver(_ count: Int = 1, byteCount: Int = 100, mayStream: Bool = true) async -> PeerFailure.Kind? {
            var request = Ocr_V1_DeliverRequest()
            request.messages = Array(repeating: Ocr_V1_CoordinationEnvelope(), count: count)
            return await clients.deliver(
                request, estimatedByteCount: byteCount, mayStream: mayStream, at: endpoint, member: node(1),
                timeout: Loopback.timeout
            ).failureKind
        }

        func open() async throws {
            for _ in 1...2 { try #require(await deliver() == nil) }
            try #require(await eventually { isOpen && handler.work.withLock { $0.openStreamCount } == 1 })
        }
    }

    private let ring = Keyring(.random())

    private func withPair(_ body: (Pair) async throws -> Void) async throws {
        try await withServer(keyring: ring) { server, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                try await body(Pair(server: server, clients: clients, endpoint: endpoint, handler: handler))
            }
        }
    }

    @Test func `after two calls, deliveries arrive in order through the stream`() async throws {
        try await withPair { pair in
            try await pair.open()
            for count in 1...50 { #expect(await pair.deliver(count) == nil) }
            #expect(await eventually { pair.streamedCounts == Array(1...50) })
            #expect(pair.handler.callCount == 2)
        }
    }

    @Test func `a large delivery and one that needs its answer are calls`() async throws {
        try await withPair { pair in
            try await pair.open()
            await pair.deliver(byteCount: TransportLimits.streamedDeliveryByteCount + 1)
            await pair.deliver(mayStream: false)
            #expect(pair.handler.callCount == 4 && pair.streamedCounts.isEmpty)
        }
    }

    @Test func `when the peer ends the stream, the next delivery is a call`() async throws {
        try await withPair { pair in
            try await pair.open()
            pair.handler.work.withLock { $0.error = OperationError.badUsage("refused") }
            await pair.deliver()
            #expect(await eventually { !pair.isOpen })
            #expect(await pair.deliver() == .failed)
        }
    }

    @Test func `a server that stops does not wait for the stream`() async throws {
        try await withPair { pair in
            try await pair.open()
            let stopping = Task { await pair.server.stop(within: .seconds(3_600)) }
            #expect(await eventually { !pair.isOpen && pair.handler.work.withLock { $0.openStreamCount } == 0 })
            await pair.clients.close()
            await stopping.value
        }
    }

    @Test func `a new keyring ends the stream and its connection`() async throws {
        try await withPair { pair in
            try await pair.open()
            await pair.deliver(7)
            try pair.clients.replace(keyring: ring)
            #expect(await eventually { pair.clients.openConnectionCount == 0 })
            #expect(pair.streamedCounts == [7])
        }
    }
}
