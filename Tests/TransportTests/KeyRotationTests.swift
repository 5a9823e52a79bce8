// Exchanging the key of nodes that talk all the time, and what ends connections.

import ClusterModel
import Synchronization
import TestHarness
import Testing
import Wire

@testable import Transport

@Suite(.waits) struct KeyRotationTests {
    private let old = ClusterKey.random()
    private let new = ClusterKey.random()

    /// A node as the tests see it: serves and calls with one ring.
    private final class Peer: Sendable {
        let id: NodeID
        let server: PeerServer
        let clients: PeerClients

        init(_ number: UInt64, _ keyring: Keyring) throws {
            id = node(number)
            server = try PeerServer(endpoint: Loopback.ipv4, node: id, keyring: keyring, answers: EchoHandler().answers)
            clients = try PeerClients(node: id, keyring: keyring)
        }

        func replace(_ keyring: Keyring) throws {
            try server.replace(keyring: keyring)
            try clients.replace(keyring: keyring)
        }
    }

    /// How the calls went.
    private final class Tally: Sendable {
        private let state = Mutex<(counts: [Int], failures: [String], isOver: Bool)>(([0, 0], [], false))
        var counts: [Int] { state.withLock { $0.counts } }
        var failures: [String] { state.withLock { $0.failures } }
        var isOver: Bool { state.withLock { $0.isOver || !$0.failures.isEmpty } }
        func end() { state.withLock { $0.isOver = true } }
        func count(_ answer: Result<Ocr_V1_ExchangeResponse, PeerFailure>, _ peer: Int) {
            state.withLock { state in
                if answer.failureKind == nil {
                    state.counts[peer] += 1
                } else {
                    state.failures.append(answer.failureText)
                }
            }
        }
    }

    @Test func `no call fails while the key is added, used and removed on both sides`() async throws {
        var keyring = Keyring(old)
        let peers = [try Peer(1, keyring), try Peer(2, keyring)]
        let endpoints = [try await peers[0].server.start(), try await peers[1].server.start()]
        let tally = Tally()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (from, to) in [(0, 1), (1, 0)] {
                for _ in 0..<4 {
                    group.addTask {
                        while !tally.isOver {
                            let answer = await peers[from].clients.ask(
                                PeerMethod.Exchange.self, exchange(), at: endpoints[to], member: peers[to].id,
                                timeout: Loopback.timeout)
                            tally.count(answer, from)
                        }
                    }
                }
            }
            /// Waits until calls in both directions were answered that began after now.
            func settle() async {
                let before = tally.counts
                // A call that stalls fails by its own timeout. Other tests share these event loops, and may slow all calls.
                let isMoving = await eventually(within: .seconds(300)) {
                    !tally.failures.isEmpty
                        || (tally.counts[0] > before[0] + 30 && tally.counts[1] > before[1] + 30)
                }
                #expect(isMoving)
            }
            for round in 0..<(Tier.isLong ? 3 : 1) {
                let (current, next) = round % 2 == 0 ? (old, new) : (new, old)
                try keyring.add(next)
                for peer in peers {
                    try peer.replace(keyring)
                    await settle()
                }
                try keyring.use(next.digest)
                for peer in peers {
                    try peer.replace(keyring)
                    await settle()
                }
                try keyring.remove(current.digest)
                for peer in peers {
                    try peer.replace(keyring)
                    await settle()
                }
            }
            tally.end()
            try await group.waitForAll()
        }
        #expect(tally.failures == [])
        for peer in peers {
            await peer.clients.close()
            await peer.server.stop()
        }
    }

    @Test func `a removed key is served no longer, not even on a connection that is there`() async throws {
        try await withServer(keyring: Keyring(old)) { server, endpoint, _ in
            try await withClients(keyring: Keyring(old)) { clients in
                let before = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(before.failureKind == nil, "\(before.failureText)")
                try server.replace(keyring: Keyring(new))
                #expect(await eventually { server.statistics.openCount == 0 })
                let after = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: node(1), timeout: Loopback.timeout)
                #expect(after.failureKind == .wrongKey, "\(after.failureText)")
            }
        }
    }

    @Test func `a running call outlives the removal of its key`() async throws {
        try await withServer(keyring: Keyring(old)) { server, endpoint, handler in
            try await withClients(keyring: Keyring(old)) { clients in
                handler.hold()
                async let running = clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                #expect(await eventually { handler.callCount == 1 })
                try server.replace(keyring: Keyring(new))
                handler.release()
                let answer = await running
                #expect(answer.failureKind == nil, "\(answer.failureText)")
                #expect(handler.callCount == 1)
            }
        }
    }

    @Test func `a call whose connection breaks is made once more on a new one`() async throws {
        var both = Keyring(new)
        try both.add(old)
        try await withServer(keyring: both) { server, endpoint, handler in
            try await withClients(keyring: Keyring(old)) { clients in
                // The client knows the old key only: the server has to present it.
                var presenting = both
                try presenting.use(old.digest)
                try server.replace(keyring: presenting)
                handler.hold()
                async let running = clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                #expect(await eventually { handler.callCount == 1 })
                // Ends the connection after the grace period, and takes the key back at once.
                try server.replace(keyring: Keyring(new))
                try server.replace(keyring: presenting)
                #expect(await eventually { handler.callCount == 2 })
                handler.release()
                let answer = await running
                #expect(answer.failureKind == nil, "\(answer.failureText)")
            }
        }
    }

    @Test func `a stop lets running calls finish`() async throws {
        let handler = EchoHandler()
        let server = try PeerServer(
            endpoint: Loopback.ipv4, node: node(1), keyring: Keyring(old), answers: handler.answers)
        let endpoint = try await server.start()
        try await withClients(keyring: Keyring(old)) { clients in
            handler.hold()
            async let running = clients.ask(
                PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
            #expect(await eventually { handler.callCount == 1 })
            async let stopped: Void = server.stop(within: .seconds(60))
            handler.release()
            let answer = await running
            #expect(answer.failureKind == nil, "\(answer.failureText)")
            await stopped
            // A child that another test is forking has the socket until it runs its own program, and then resets.
            let end = ContinuousClock.now + Loopback.timeout
            var later = answer
            repeat {
                later = await clients.ask(
                    PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
            } while later.failureKind == .closed && .now < end
            #expect(later.failureKind == .refused, "\(later.failureText)")
        }
    }

    @Test func `a stop does not wait for a handler that never answers`() async throws {
        let handler = EchoHandler()
        let server = try PeerServer(
            endpoint: Loopback.ipv4, node: node(1), keyring: Keyring(old), answers: handler.answers)
        let endpoint = try await server.start()
        try await withClients(keyring: Keyring(old)) { clients in
            handler.hold()
            async let running = clients.ask(
                PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: .seconds(600))
            #expect(await eventually { handler.callCount == 1 })
            await server.stop(within: .milliseconds(50))
            let answer = await running
            // It was broken and made once more; nobody listens there, or the second connection was just being closed too.
            #expect(answer.failureKind == .refused || answer.failureKind == .closed, "\(answer.failureText)")
            handler.release()
        }
    }

    @Test func `a port in use is said to be so`() async throws {
        try await withServer(keyring: Keyring(old)) { _, endpoint, _ in
            let second = try PeerServer(
                endpoint: endpoint, node: node(2), keyring: Keyring(old), answers: EchoHandler().answers)
            let failure = await #expect(throws: TransportFailure.self) { try await second.start() }
            #expect(failure?.kind == .addressInUse)
            #expect(failure?.message.contains("\(endpoint) (TCP)") == true)
            await second.stop()
        }
    }

    @Test func `a server that was restarted is reached again`() async throws {
        try await withClients(keyring: Keyring(old)) { clients in
            var location = Loopback.own
            for _ in 0..<2 {
                location = try await withServerAgain(at: location, keyring: Keyring(old)) { _, endpoint, _ in
                    let answer = await clients.ask(
                        PeerMethod.Exchange.self, exchange(), at: endpoint, member: nil, timeout: Loopback.timeout)
                    #expect(answer.failureKind == nil, "\(answer.failureText)")
                    return endpoint
                }
            }
        }
    }

    @Test(arguments: [(0, 1), (2, 2)])
    func `polling keeps a connection to every member beyond the limit`(reserved: Int, kept: Int) async throws {
        try await withServer(keyring: Keyring(old)) { _, endpoint, _ in
            try await withClients(keyring: Keyring(old), connectionLimit: 1, idleTimeout: .seconds(3_600)) { clients in
                clients.reserveConnections(reserved)
                for member in [node(1), nil, node(1), nil] {
                    let answer = await clients.ask(
                        PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: endpoint, member: member,
                        timeout: Loopback.timeout)
                    #expect(answer.failureKind == nil, "\(answer.failureText)")
                }
                #expect(clients.keptConnectionCount == kept)
            }
        }
    }

    @Test func `connections are bounded, and idle ones are closed`() async throws {
        try await withServer(keyring: Keyring(old)) { server, endpoint, _ in
            try await withClients(
                keyring: Keyring(old), connectionLimit: 2, idleTimeout: .seconds(2)
            ) { clients in
                for member in [node(1), nil, node(1)] {
                    let answer = await clients.ask(
                        PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: endpoint, member: member,
                        timeout: Loopback.timeout)
                    #expect(answer.failureKind == nil, "\(answer.failureText)")
                }
                let third = await clients.ask(
                    PeerMethod.Probe.self, Ocr_V1_ProbeRequest(), at: endpoint, member: node(9),
                    timeout: Loopback.timeout)
                #expect(third.failureKind == .wrongNode)
                #expect(clients.keptConnectionCount <= 2)
                #expect(await eventually { clients.openConnectionCount == 0 && server.statistics.openCount == 0 })
            }
        }
    }
}
