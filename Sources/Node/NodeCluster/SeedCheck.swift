// A joining node tests the address that its seed advertises, which may differ from the one it was reached at.

import ClusterModel
import Transport
import Wire

/// Tests the advertised address of the member that has admitted this node.
struct SeedCheck: Sendable {
    let cluster: Cluster

    /// How long a joining node gives its seed to find a better address through the seed's own call-backs.
    static let timeout: Duration = .seconds(15)
    private static let pause = Duration.milliseconds(500)

    /// Returns why this node cannot use the address that the seed advertises; nil when it can, or when that is unknown.
    func problem(of seed: Endpoint, until deadline: ContinuousClock.Instant) async -> String? {
        guard case .success(let id?) = await ping(seed, member: nil) else { return nil }
        while let advertised = cluster.feed.endpoint(of: id), advertised != seed {
            guard case .failure(let failure) = await ping(advertised, member: id) else { return nil }
            guard ContinuousClock.now < deadline else {
                // A seed that is overloaded or has gone answers nowhere.
                guard case .success = await ping(seed, member: id), cluster.feed.endpoint(of: id) == advertised else {
                    break
                }
                return
                    "\(cluster.feed.name(of: id)) advertises \(advertised), which this node cannot reach: \(failure.message)"
            }
            do { try await Task.sleep(for: Self.pause) } catch { break }
        }
        return nil
    }

    /// Returns who has answered.
    private func ping(_ endpoint: Endpoint, member: NodeID?) async -> Result<NodeID?, PeerFailure> {
        let request = GossipCodec.probeRequest(
            packet: GossipPacket(sender: cluster.identity, kind: .ping(sequence: 0, target: member)),
            cluster: cluster.clusterIdentity)
        let answer = await cluster.clients.ask(
            PeerMethod.Probe.self, request, at: endpoint, member: member, timeout: ClusterProbe.timeout)
        return answer.map { (try? GossipCodec.decode($0, cluster: cluster.clusterIdentity))?.sender.id }
    }
}
