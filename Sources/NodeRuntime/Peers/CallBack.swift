// Whether the address that a node tells the others leads back to it. From inside that cannot be seen: its own calls get their
// answers, whatever it says of itself. So somebody else calls it, and tells it the outcome.

internal import ClusterModel
internal import Transport
internal import Wire

/// Why the others do not reach a node; nil where they do.
struct AddressTrouble: Hashable, Sendable {
    var tcp: String?
    var udp: String?

    /// Nil when both ways lead back.
    func text(_ endpoint: Endpoint) -> String? {
        switch (tcp, udp) {
        case (nil, nil): nil
        case (let tcp?, _): "other nodes cannot reach this node at \(endpoint): \(tcp)"
        case (nil, let udp?): "datagrams (UDP) do not reach this node at \(endpoint): \(udp)"
        }
    }
}

enum CallBack {
    private static let patience = Duration.seconds(10)

    /// Asks a member to call this node back. Nil where it does not answer, or is too old to know of this.
    static func ask(
        _ member: Endpoint, clients: PeerClients, cluster: ClusterIdentity, identity: MemberIdentity, at own: Endpoint
    ) async -> AddressTrouble? {
        // Nobody answers this ping but the one who is asked: it names no target.
        let ping = GossipPacket(sender: identity, kind: .gossip)
        var request = GossipCodec.probeRequest(packet: ping, cluster: cluster)
        request.callBack = GossipCodec.encode(own)
        let answer = await clients.ask(PeerMethod.Probe.self, request, at: member, member: nil, timeout: patience)
        guard let response = try? answer.get(), response.hasTcpTrouble, response.hasUdpTrouble else { return nil }
        return AddressTrouble(
            tcp: response.tcpTrouble.isEmpty ? nil : response.tcpTrouble,
            udp: response.udpTrouble.isEmpty ? nil : response.udpTrouble)
    }

    /// Calls a member that has asked for it.
    static func carryOut(
        _ message: Ocr_V1_EndpointMessage, _ keyring: Keyring, _ cluster: ClusterIdentity,
        into response: inout Ocr_V1_ProbeResponse
    ) async {
        guard let endpoint = try? GossipCodec.decode(message) else {
            response.tcpTrouble = "it is not an address"
            response.udpTrouble = response.tcpTrouble
            return
        }
        let probe = ClusterProbe(keyring: keyring, cluster: cluster)
        async let stream = probe.stream(to: endpoint)
        async let datagram = probe.datagram(to: endpoint)
        response.tcpTrouble = trouble(await stream)
        response.udpTrouble = trouble(await datagram)
    }

    private static func trouble(_ outcome: ProbeOutcome) -> String {
        switch outcome {
        case .answered: ""
        case .silent: "no response from that address"
        case .refused(let why): why
        }
    }
}
