// The keys of [membership]: what a crash that is found sooner costs, and where false alarms begin.

import ClusterModel

extension ConfigurationKey {
    static let membership: [ConfigurationKey] = [
        ConfigurationKey(
            "membership", "probe_interval", .duration(\.membership.probeInterval, .milliseconds(100) ... .seconds(60))),
        ConfigurationKey(
            "membership", "probe_timeout", .duration(\.membership.probeTimeout, .milliseconds(10) ... .seconds(30))),
        ConfigurationKey("membership", "indirect_probes", .integer(\.membership.indirectProbes, 0...16)),
        ConfigurationKey(
            "membership", "gossip_interval", .duration(\.membership.gossipInterval, .milliseconds(20) ... .seconds(10))),
        ConfigurationKey("membership", "gossip_fanout", .integer(\.membership.gossipFanout, 1...16)),
        ConfigurationKey("membership", "retransmit_factor", .integer(\.membership.retransmitFactor, 1...16)),
        ConfigurationKey(
            "membership", "suspicion_min_factor", .decimal(\.membership.suspicionMinimumFactor, 0.5...100)),
        ConfigurationKey("membership", "suspicion_max_factor", .decimal(\.membership.suspicionMaximumFactor, 1...100)),
        ConfigurationKey("membership", "confirmations", .integer(\.membership.confirmations, 0...16)),
        ConfigurationKey("membership", "local_health_max", .integer(\.membership.localHealthMaximum, 0...8)),
        ConfigurationKey(
            "membership", "exchange_interval", .duration(\.membership.exchangeInterval, .seconds(1) ... .seconds(3_600))
        ),
        ConfigurationKey(
            "membership", "reconnect_interval",
            .duration(\.membership.reconnectInterval, .seconds(1) ... .seconds(3_600))),
        ConfigurationKey(
            "membership", "forget_after", .duration(\.membership.forgetAfter, .seconds(60) ... .seconds(720 * 3_600))),
        ConfigurationKey(
            "membership", "pause_guard", .duration(\.membership.pauseGuard, .seconds(1) ... .seconds(600))),
    ]
}
