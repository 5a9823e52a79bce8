import Hummingbird
import HummingbirdTesting
import NIOCore
import Results
import TestHarness
import Testing

@testable import Dashboard

/// All requests go to a server of the test itself, on loopback.
@Suite(.waits) struct DeliveryTests {
    /// Makes pieces without end, and tells when nobody holds it any more.
    private final class Maker: Sendable {
        private let onEnd: @Sendable () -> Void

        init(onEnd: @escaping @Sendable () -> Void) { self.onEnd = onEnd }

        deinit { onEnd() }

        func piece() -> [UInt8] { [UInt8](repeating: 0, count: 64 << 10) }
    }

    @Test(.timeLimit(.minutes(5)))
    func `a download of which nothing is taken ends, and with it what makes it`() async throws {
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        let router = Router(context: VisitContext.self)
        router.get("/") { _, context in
            let maker = Maker { end.finish() }
            let download = Download(pieces: AsyncThrowingStream { maker.piece() })
            let delivery = Delivery(connection: context.connection, timeout: .milliseconds(100))
            return Response(status: .ok, body: delivery.body(of: download))
        }
        try await Application(router: router).test(.live) { client in
            let port = try #require(client.port)
            try await TestClient.withClient(host: "localhost", port: port) { reader in
                try await reader.getChannel().setOption(.autoRead, value: false).get()
                try await reader.executeAndDontWaitForResponse(
                    TestClient.Request("/", method: .get, authority: "localhost"))
                for await _ in ends {}
            }
        }
    }

    @Test(.timeLimit(.minutes(5)))
    func `a download that fails midway does not end like a whole one`() async throws {
        let router = Router(context: VisitContext.self)
        router.get("/:end") { _, context in
            let (pieces, maker) = AsyncThrowingStream.makeStream(of: [UInt8].self)
            maker.yield([1, 2, 3])
            maker.finish(throwing: context.parameters.get("end") == "whole" ? nil : CancellationError())
            return Delivery(connection: context.connection).response(
                of: Download(pieces: pieces), batch: "b", format: .jsonl, isPartial: false)
        }
        try await Application(router: router).test(.live) { client in
            try await client.execute(uri: "/whole", method: .get) { #expect($0.body.readableBytes == 3) }
            await #expect(throws: (any Error).self) { try await client.execute(uri: "/broken", method: .get) }
        }
    }
}
