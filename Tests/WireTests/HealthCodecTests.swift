// Health reports and link probes on the wire.

import ClusterModel
import Foundation
import TestHarness
import Testing
import Wire

@Suite(.computes) struct HealthCodecTests {
    @Test(arguments: MemberSymptom.allCases) func `a health report survives encoding`(symptom: MemberSymptom) throws {
        var facts = MemberFacts(name: "a", endpoint: Endpoint(ipv4: 0x7F00_0001, port: 1), zone: "", version: "0.4.0")
        facts.health = MemberHealth(
            symptom: symptom, silentPeers: [NodeID(Bits128(high: 1, low: 2))], silentCount: 300, reach: .inboundOnly)
        let decoded: MemberFacts = try GossipCodec.decode(GossipCodec.encode(facts))
        #expect(decoded == facts)
    }

    @Test(arguments: [LinkProbe.request, .answer]) func `a link probe is padded`(probe: LinkProbe) throws {
        let envelope = CoordinationCodec.encode(CoordinationMessage.linkProbe(probe))
        #expect(try CoordinationCodec.decode(envelope, layout: .standard) == .linkProbe(probe))
        let padding = probe == .request ? envelope.linkProbe : envelope.linkProbeAnswer
        #expect(padding.count == LinkProbe.paddingByteCount)
    }
}
