// Servers that stop while connections and calls arrive. A failure is a trap, which ends the test process.

import ClusterModel
import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import TestHarness
import Testing
import Wire

@testable import Transport

@Suite(.waits) struct ServerStopTests {
    private static let roundCount = Tier.isLong ? 40 : 5
    private let ring = Keyring(.random())

    @Test func `the peer server stops while connections arrive`() async throws {
        for _ in 0..<Self.roundCount {
            let (server, endpoint) = try await start(EchoHandler())
            let count = await ConnectionBurst.tcp(port: endpoint.port).interrupt { await server.stop(within: .zero) }
            #expect(count > 0)
            #expect(await eventually { server.statistics.openCount == 0 })
        }
    }

    @Test(.systemTier) func `the peer server stops without a grace period while calls arrive`() async throws {
        for _ in 0..<Self.roundCount {
            let handler = EchoHandler()
            let (server, endpoint) = try await start(handler)
            try await withClients(keyring: ring) { clients in
                await withTaskGroup(of: Void.self) { group in
                    for _ in 0..<32 {
                        group.addTask {
                            while case .success = await clients.ask(
                                PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1),
                                timeout: Loopback.timeout)
                            {}
                        }
                    }
                    #expect(await eventually { handler.callCount > 32 })
                    await server.stop(within: .zero)
                }
            }
        }
    }

    @Test func `the admin server stops while connections arrive`() async throws {
        let path = NSTemporaryDirectory() + "stop-\(UInt64.random(in: 0 ..< .max)).sock"
        defer { unlink(path) }
        for _ in 0..<Self.roundCount {
            let transport = LocalServer.transport(at: path)
            let server = GRPCServer(transport: transport, services: [])
            let serving = Task { try await server.serve() }
            let address = await transport.listeningAddress
            #expect(address == .unixDomainSocket(path: path))
            let count = await ConnectionBurst.unix(path: path).interrupt {
                server.beginGracefulShutdown()
                serving.cancel()
                _ = await serving.result
            }
            #expect(count > 0)
        }
    }

    private func start(_ handler: EchoHandler) async throws -> (PeerServer, ClusterModel.Endpoint) {
        let endpoint = ClusterModel.Endpoint(ipv4: inet_addr(ConnectionBurst.host).bigEndian, port: 0)
        let server = try PeerServer(endpoint: endpoint, node: node(1), keyring: ring, answers: handler.answers)
        return (server, try await server.start())
    }
}
