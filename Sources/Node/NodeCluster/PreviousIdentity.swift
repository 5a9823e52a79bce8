// Asks a cluster whether a node is still running, without joining it. A data directory may be a copy, and must not use
// its node ID while the original runs.

import ClusterModel
import Membership
import NodeSupport
import Transport
import Wire

/// Searches the cluster for a running node with the ID that is stored in this data directory.
struct PreviousIdentity: Sendable {
    enum Answer: Hashable, Sendable {
        /// It runs at that address.
        case runs(Endpoint)
        /// Nobody who answered knows it to run.
        case isGone
        /// Nobody answered.
        case isUnknown
    }

    private static let callTime = Duration.seconds(2)
    /// How long `find` retries a node that is listed but silent. One that has just exited stays listed for some
    /// seconds.
    private static let timeout = Duration.seconds(20)
    private static let pause = Duration.milliseconds(500)
    private static let askedCount = 8

    private let id: NodeID
    private let cluster: ClusterIdentity
    private let clients: PeerClients
    /// A member of that id has left long ago: nobody takes it in.
    private let onlooker: MemberUpdate

    init(_ id: NodeID, cluster: ClusterIdentity, keyring: Keyring) throws(TransportFailure) {
        self.id = id
        self.cluster = cluster
        var random = SystemRandomNumberGenerator()
        let own = NodeID(Bits128(high: random.next(), low: random.next()))
        clients = try PeerClients(node: own, keyring: keyring)
        onlooker = MemberUpdate(
            identity: MemberIdentity(id: own, boot: Boot(1), session: random.next()), incarnation: 0, status: .left,
            facts: MemberFacts(
                name: "onlooker", endpoint: Endpoint(ipv4: 0x7F00_0001, port: 1), zone: "", version: NodeFacts.version),
            statusAgeSeconds: .max)
    }

    /// Searches for the node by asking the members at `endpoints`, which include its own previous address.
    func find(through endpoints: [Endpoint]) async -> Answer {
        let end = ContinuousClock.now + Self.timeout
        var answer = Answer.isUnknown
        while true {
            let (found, hasAnswer) = await probe(endpoints)
            if let found {
                if await isThere(found) { return .runs(found) }
                answer = .runs(found)
            } else {
                return hasAnswer ? .isGone : answer
            }
            // Others reach it, and this machine does not: in the end they are right.
            guard ContinuousClock.now < end else { return answer }
            do { try await Task.sleep(for: Self.pause) } catch { return answer }
        }
    }

    func close() async { await clients.close() }

    /// Asks several endpoints at once for the node's address. Returns the first address reported, and whether any
    /// endpoint answered.
    private func probe(_ endpoints: [Endpoint]) async -> (found: Endpoint?, hasAnswer: Bool) {
        await withTaskGroup(of: (Endpoint?, Bool).self) { group in
            for endpoint in endpoints.prefix(Self.askedCount) {
                group.addTask {
                    let request = GossipCodec.encode(
                        StateExchange(cluster: cluster, sender: onlooker, digest: 0, members: nil, loads: []))
                    let answer = await clients.ask(
                        PeerMethod.Exchange.self, request, at: endpoint, member: nil, timeout: Self.callTime)
                    guard let response = try? answer.get(), let reply = try? GossipCodec.decode(response),
                        case .state(let state) = reply
                    else { return (nil, false) }
                    let known = [state.sender] + (state.members ?? [])
                    let own = known.first { $0.identity.id == id && $0.status.isPresent }
                    return (own?.facts?.endpoint, true)
                }
            }
            var hasAnswer = false
            for await (found, answered) in group {
                hasAnswer = hasAnswer || answered
                if let found {
                    group.cancelAll()
                    return (found, true)
                }
            }
            return (nil, hasAnswer)
        }
    }

    private func isThere(_ endpoint: Endpoint) async -> Bool {
        let ping = GossipPacket(sender: onlooker.identity, kind: .ping(sequence: 1, target: id))
        let answer = await clients.ask(
            PeerMethod.Probe.self, GossipCodec.probeRequest(packet: ping, cluster: cluster), at: endpoint, member: id,
            timeout: Self.callTime
        )
        return (try? GossipCodec.decode(answer.get(), cluster: cluster)) != nil
    }
}
