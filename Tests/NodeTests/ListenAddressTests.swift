// One port for TCP and UDP.

import ClusterModel
@testable import NodeCluster
import TestHarness
import Testing
import Transport
import Wire

@Suite(.computes) struct ListenAddressTests {
    /// Binds on loopback while other sockets take the first `takenCount` ports for UDP. Returns the ports that were tried.
    private func bind(port: UInt16, mayChoosePort: Bool = false, takenCount: Int) async throws -> [UInt16] {
        let address = ListenAddress(endpoint: Endpoint(ipv4: 0x7F00_0001, port: port), mayChoosePort: mayChoosePort)
        var rivals: [DatagramSocket?] = []
        var tried: [UInt16] = []
        let opened = try await address.bind(
            makeSocket: { endpoint throws(TransportFailure) in
                tried.append(endpoint.port)
                if rivals.count < takenCount { rivals.append(try? DatagramSocket(endpoint: endpoint)) }
                return try DatagramSocket(endpoint: endpoint)
            },
            makeServer: { endpoint throws(TransportFailure) in
                try PeerServer(
                    endpoint: endpoint, node: NodeID(Bits128(high: 1, low: 1)), keyring: Keyring(.random()),
                    answers: PeerHandlers())
            })
        await opened.server.stop()
        #expect(opened.bound.port == tried.last)
        return tried
    }

    @Test func `port 0 skips ports that are free for TCP only`() async throws {
        #expect(try await bind(port: 0, takenCount: 3).count > 3)
    }

    @Test func `a node that may choose its port leaves a taken one`() async throws {
        let port = try LoopbackPort.free()
        #expect(try await bind(port: port, mayChoosePort: true, takenCount: 2).last != port)
    }

    @Test func `a configured port is never replaced, and the search for a free one ends`() async throws {
        let port = try LoopbackPort.free()
        await #expect(throws: OperationError.self) { try await bind(port: port, takenCount: 1) }
        await #expect(throws: OperationError.self) { try await bind(port: 0, takenCount: .max) }
    }
}
