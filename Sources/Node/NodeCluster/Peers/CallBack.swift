// Whether the address that a node tells the others leads back to it. From inside that cannot be seen: its own calls get their
// answers, whatever it says of itself. So somebody else calls it, and tells it the outcome.

import ClusterModel
import NodeCore
import Transport
import Wire

extension CallBackOutcome {
    /// Judges a member's report by how long it took to arrive.
    init(_ problem: ReachabilityProblem, after duration: Duration) {
        self = problem.isTimeout && duration > CallBack.promptReport ? .inconclusive : .reported(problem)
    }
}

package enum CallBack {
    private static let timeout = Duration.seconds(10)
    /// Two nodes that are not overloaded exchange the report of a timeout within this time.
    static let promptReport: Duration = ClusterProbe.timeout + .seconds(1)

    /// Asks a member to call this node back.
    static func ask(_ member: Endpoint, toCall own: Endpoint, in cluster: Cluster) async -> CallBackOutcome {
        // Nobody answers this ping but the one who is asked: it names no target.
        let ping = GossipPacket(sender: cluster.identity, kind: .gossip)
        var request = GossipCodec.probeRequest(packet: ping, cluster: cluster.clusterIdentity)
        request.callBack = GossipCodec.encode(own)
        let start = ContinuousClock.now
        let answer = await cluster.clients.ask(
            PeerMethod.Probe.self, request, at: member, member: nil, timeout: timeout)
        if case .failure(let failure) = answer, failure.kind == .timedOut { return .inconclusive }
        guard let response = try? answer.get(), response.hasTcpTrouble, response.hasUdpTrouble else {
            return .unavailable
        }
        let problem = ReachabilityProblem(
            tcp: response.tcpTrouble.isEmpty ? nil : response.tcpTrouble,
            udp: response.udpTrouble.isEmpty ? nil : response.udpTrouble)
        return CallBackOutcome(problem, after: ContinuousClock.now - start)
    }

    /// Calls a member that has asked for it. Another node that answers at its address does not count.
    package static func carryOut(
        _ message: Ocr_V1_EndpointMessage, of member: NodeID, _ keyring: Keyring, _ cluster: ClusterIdentity,
        into response: inout Ocr_V1_ProbeResponse
    ) async {
        guard let endpoint = try? GossipCodec.decode(message) else {
            response.tcpTrouble = "it is not an address"
            response.udpTrouble = response.tcpTrouble
            return
        }
        let probe = ClusterProbe(keyring: keyring, cluster: cluster)
        async let stream = probe.stream(to: endpoint, member: member)
        async let datagram = probe.datagram(to: endpoint)
        response.tcpTrouble = problem(await stream)
        response.udpTrouble = problem(await datagram)
    }

    private static func problem(_ outcome: ProbeOutcome) -> String {
        switch outcome {
        case .answered: ""
        case .silent: ReachabilityProblem.timeoutText
        case .refused(let why): why
        }
    }
}
