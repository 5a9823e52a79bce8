// The keys of [membership]: what a crash that is found sooner costs, and where false alarms begin.

import ClusterModel

extension ConfigurationKey {
    static let membership: [ConfigurationKey] = [
        ConfigurationKey(
            "membership", "probe_interval",
            .duration(\.membership.probeInterval, .milliseconds(100) ... .seconds(60)),
            "interval between a node's failure-detection probes"),
        ConfigurationKey(
            "membership", "probe_timeout", .duration(\.membership.probeTimeout, .milliseconds(10) ... .seconds(30)),
            "time to wait for a direct reply before probing indirectly and over TCP"),
        ConfigurationKey(
            "membership", "indirect_probes", .integer(\.membership.indirectProbes, 0...16),
            "number of members asked to probe indirectly"),
        ConfigurationKey(
            "membership", "gossip_interval",
            .duration(\.membership.gossipInterval, .milliseconds(20) ... .seconds(10)),
            "interval between gossip rounds while updates are pending"),
        ConfigurationKey(
            "membership", "gossip_fanout", .integer(\.membership.gossipFanout, 1...16),
            "number of members contacted per gossip round"),
        ConfigurationKey(
            "membership", "retransmit_factor", .integer(\.membership.retransmitFactor, 1...16),
            "retransmissions of an update per decimal digit of the cluster size"),
        ConfigurationKey(
            "membership", "suspicion_min_factor", .decimal(\.membership.suspicionMinimumFactor, 0.5...100),
            "minimum suspicion timeout, in probe intervals"),
        ConfigurationKey(
            "membership", "suspicion_max_factor", .decimal(\.membership.suspicionMaximumFactor, 1...100),
            "maximum suspicion timeout, as a multiple of the minimum"),
        ConfigurationKey(
            "membership", "confirmations", .integer(\.membership.confirmations, 0...16),
            "independent confirmations that shorten a suspicion to its minimum"),
        ConfigurationKey(
            "membership", "local_health_max", .integer(\.membership.localHealthMaximum, 0...8),
            "maximum factor by which a slow node extends its probe timing"),
        ConfigurationKey(
            "membership", "exchange_interval",
            .duration(\.membership.exchangeInterval, .seconds(1) ... .seconds(3_600)),
            "interval between full state exchanges with a random member"),
        ConfigurationKey(
            "membership", "reconnect_interval",
            .duration(\.membership.reconnectInterval, .seconds(1) ... .seconds(3_600)),
            "interval between attempts to reconnect to a dead member"),
        ConfigurationKey(
            "membership", "forget_after", .duration(\.membership.forgetAfter, .seconds(60) ... .seconds(720 * 3_600)),
            "how long a member that died or left is remembered"),
        ConfigurationKey(
            "membership", "pause_guard", .duration(\.membership.pauseGuard, .seconds(1) ... .seconds(600)),
            "pause of this node after which it refreshes its view before declaring members dead"),
    ]
}
