// Calls between nodes over real connections on loopback.

import ClusterModel
import Glibc
import TestHarness
import Testing
import Wire

@testable import Transport

@Suite(.waits) struct PeerCallTests {
    private let ring = Keyring(.random())

    @Test func `a call under mutual TLS tells the server who calls`() async throws {
        try await withServer(keyring: ring) { server, endpoint, _ in
            try await withClients(keyring: ring) { clients in
                let answer = try await clients.ask(
                    PeerMethod.Exchange.self, exchange(9), at: endpoint, member: node(1), timeout: Loopback.timeout
                ).get()
                #expect(answer.state.digest == 9)
                #expect(answer.state.cluster.name == "\(node(2))")
                let unnamed = try await clients.ask(
                    PeerMethod.Keyring.self, Ocr_V1_KeyringRequest(), at: endpoint, member: nil,
                    timeout: Loopback.timeout
                ).get()
                #expect(unnamed.keys == ["\(node(2))"])
                #expect(server.statistics.acceptedCount == 2)
                #expect(clients.keptConnectionCount == 2)
            }
        }
    }

    @Test(.enabled(if: Loopback.hasIPv6)) func `an IPv6 server and a dual-stack one are reached`() async throws {
        try await withServer(at: Loopback.ipv6, keyring: ring) { _, endpoint, _ in
            try await withClients(keyring: ring) { clients in
                let answer = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(answer.failureKind == nil, "\(answer.failureText)")
            }
        }
        try await withServer(at: Endpoint(address: Bits128(high: 0, low: 0), port: 0), keyring: ring) {
            _, endpoint, _ in
            try await withClients(keyring: ring) { clients in
                for address in [Loopback.ipv4, Loopback.ipv6] {
                    let answer = await clients.ask(
                        PeerMethod.Exchange.self, exchange(), at: address.with(port: endpoint.port), member: node(1),
                        timeout: Loopback.timeout)
                    #expect(answer.failureKind == nil, "\(answer.failureText)")
                }
            }
        }
    }

    @Test func `another cluster's key is refused and named as the reason on both sides`() async throws {
        try await withServer(keyring: ring) { server, endpoint, handler in
            try await withClients(keyring: Keyring(.random())) { clients in
                let answer = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                #expect(answer.failureKind == .wrongKey, "\(answer.failureText)")
                #expect(answer.failureText.contains("wrong cluster key"))
                #expect(handler.callCount == 0)
                #expect(await eventually { server.statistics.wrongKeyCount == 1 }, "\(server.statistics)")
            }
        }
    }

    @Test func `a node that was off while another key was taken into use is understood as long as its own is accepted`()
        async throws
    {
        var both = Keyring(.random())
        try both.add(ring.primary)
        try await withServer(keyring: ring) { _, endpoint, handler in
            try await withClients(keyring: both) { clients in
                let answer = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                #expect(answer.failureKind == nil, "\(answer.failureText)")
                #expect(handler.callCount == 1)
            }
        }
        // The other way round: the server uses the new key, the client knows only the old one.
        try await withServer(keyring: both) { _, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                let answer = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                #expect(answer.failureKind == nil, "\(answer.failureText)")
            }
        }
    }

    @Test func `a server that is another node than the expected one is not called`() async throws {
        try await withServer(keyring: ring) { _, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                let answer = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(3), timeout: Loopback.timeout)
                #expect(answer.failureKind == .wrongNode)
                #expect(answer.failureText.contains("\(node(1))") && answer.failureText.contains("\(node(3))"))
                #expect(handler.callCount == 0)
            }
        }
    }

    @Test func `a connection without TLS is closed and counted`() async throws {
        try await withServer(keyring: ring) { server, endpoint, _ in
            let plain = socket(AF_INET, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
            defer { close(plain) }
            let connected = endpoint.withSocketAddress(family: AF_INET) { connect(plain, $0, $1) }
            try #require(connected == 0)
            let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
            #expect(write(plain, preface, preface.count) == preface.count)
            #expect(await eventually { server.statistics.failedHandshakeCount == 1 }, "\(server.statistics)")
            #expect(await eventually { server.statistics.openCount == 0 })
        }
    }

    @Test func `a port without a node is refused at once`() async throws {
        let listener = try DatagramSocket(endpoint: Loopback.ipv4)
        try await withClients(keyring: ring) { clients in
            let answer = await clients.ask(
                PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: listener.localEndpoint, member: nil,
                timeout: Loopback.timeout)
            #expect(answer.failureKind == .refused)
            #expect(answer.failureText.contains("connection refused"))
        }
    }

    @Test func `silence ends with the timeout and says how far it got`() async throws {
        let accepting = try SilentListener()
        let full = try SilentListener(backlog: 0)
        full.fill()
        try await withClients(keyring: ring) { clients in
            // On a busy machine a connection takes its time, too: then the next probe gets further.
            var handshake = ""
            for _ in 1...20 where !handshake.contains("TLS handshake") {
                let answer = await clients.ask(
                    PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: accepting.endpoint, member: nil,
                    timeout: .seconds(2))
                #expect(answer.failureKind == .timedOut)
                handshake = answer.failureText
            }
            #expect(handshake.contains("TLS handshake"), "\(handshake)")
            let start = ContinuousClock.now
            let dropped = await clients.ask(
                PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: full.endpoint, member: nil,
                timeout: .milliseconds(300))
            #expect(dropped.failureKind == .timedOut)
            #expect(dropped.failureText.contains("firewall"), "\(dropped.failureText)")
            // It was the caller's time that ended it, not the limit of connecting.
            #expect(ContinuousClock.now - start < TransportLimits.unacknowledgedTimeout)
        }
    }

    @Test func `a slow call does not hold up a probe on the same connection`() async throws {
        try await withServer(keyring: ring) { _, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                handler.hold()
                async let slow = clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(await eventually { handler.callCount == 1 })
                let probe = await clients.ask(
                    PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: endpoint, member: node(1),
                    timeout: Loopback.timeout)
                #expect(probe.failureKind == nil, "\(probe.failureText)")
                let late = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: .milliseconds(200))
                #expect(late.failureKind == .timedOut)
                #expect(late.failureText.contains("did not answer the call"), "\(late.failureText)")
                handler.release()
                let answer = await slow
                #expect(answer.failureKind == nil, "\(answer.failureText)")
            }
        }
    }

    @Test func `a cancelled call ends at once, connected or not`() async throws {
        let silent = try SilentListener()
        try await withServer(keyring: ring) { _, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                handler.hold()
                let calls = [silent.endpoint, endpoint].map { target in
                    Task {
                        await clients.ask(
                            PeerMethod.Exchange.self, exchange(), at: target, member: nil, timeout: .seconds(600))
                    }
                }
                #expect(await eventually { handler.callCount == 1 })
                let start = ContinuousClock.now
                for call in calls { call.cancel() }
                for call in calls {
                    let answer = await call.value
                    #expect(answer.failureKind == .cancelled)
                }
                #expect(ContinuousClock.now - start < Loopback.timeout)
            }
        }
    }

    @Test func `five hundred calls at a time share a connection`() async throws {
        try await withServer(keyring: ring) { server, endpoint, _ in
            try await withClients(keyring: ring) { clients in
                let failures = await withTaskGroup(of: String?.self) { group in
                    for number in 0..<500 {
                        group.addTask {
                            let answer = await clients.ask(
                                PeerMethod.Exchange.self, exchange(UInt64(number)), at: endpoint, member: node(1),
                                timeout: .seconds(60))
                            return (try? answer.get().state.digest) == UInt64(number) ? nil : answer.failureText
                        }
                    }
                    return await group.reduce(into: [String]()) { if let text = $1 { $0.append(text) } }
                }
                #expect(failures == [])
                #expect(server.statistics.acceptedCount == 1)
            }
        }
    }

    @Test func `a request above the limit is refused and the next call works`() async throws {
        var request = exchange()
        request.state.cluster.name = String(repeating: "x", count: TransportLimits.requestByteCount + 1)
        try await withServer(keyring: ring) { _, endpoint, handler in
            try await withClients(keyring: ring) { clients in
                let unsent = await clients.ask(
                    PeerMethod.Exchange.self, request, at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(unsent.failureKind == .tooLarge, "\(unsent)")
            }
            // A client that does not keep to the limit: the server does.
            try await withClients(keyring: ring, requestByteLimit: .max) { clients in
                let refused = await clients.ask(
                    PeerMethod.Exchange.self, request, at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(refused.failureKind == .closed, "\(refused)")
                #expect(handler.callCount == 0)
                let next = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(next.failureKind == nil, "\(next.failureText)")
            }
        }
    }

    @Test func `what a handler throws reaches the caller as text`() async throws {
        try await withServer(keyring: ring) { _, endpoint, _ in
            try await withClients(keyring: ring) { clients in
                let answer = await clients.ask(
                    PeerMethod.Report.self, Ocr_V1_ReportRequest(), at: endpoint, member: nil,
                    timeout: Loopback.timeout)
                #expect(answer.failureKind == .failed)
                #expect(answer.failureText.contains("the ledger is closed"))
            }
        }
    }
}
