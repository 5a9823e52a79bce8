// Measures how long this node has recently had to wait for the CPU, and slows failure detection to match
// (docs/internals/membership.md#overload).

internal import ClusterModel

/// Estimates the scheduling delay from the lateness of timers.
struct Starvation: Hashable, Sendable {
    /// The delay that stretches all deadlines by one more multiple.
    private static let step: Duration = .milliseconds(25)
    private static let greatestStretch: Int = 16
    /// A longer delay counts as this one, so that a single pause is soon forgotten.
    private static let longestSample: Duration = .seconds(1)

    private var delay: Duration = .zero

    /// 1 on a machine that keeps up.
    var stretch: Int { min(max(1, Int(delay.nanoseconds / Self.step.nanoseconds)), Self.greatestStretch) }

    /// The estimate rises fast and falls slowly, because what overloaded the machine may only have paused.
    mutating func note(lateness: Duration) {
        let sample: Duration = min(max(lateness, .zero), Self.longestSample)
        delay += (sample - delay) / (sample > delay ? 2 : 8)
    }
}

extension Membership {
    /// Up to this size, a false suspicion costs too little to sustain an overload.
    private static let smallClusterCount: Int = 32
    /// Gossip and exchanges are slowed less than probes: they carry the refutations.
    private static let greatestGossipStretch: Int = 4

    /// The factor on this node's probe and suspicion times. In a large cluster, every late answer costs a TLS handshake
    /// and every suspicion costs every member, so failure detection at its usual rate would keep overloaded machines
    /// overloaded.
    var stretch: Int { table.presentCount > Self.smallClusterCount ? starvation.stretch : 1 }

    /// The factor on the intervals of gossip and exchanges, and on the coordinator's waits for its peers.
    package var gossipStretch: Int { min(stretch, Self.greatestGossipStretch) }

    /// The factor on the probe interval and timeout.
    var probeMultiplier: Int { max(health.multiplier, stretch) }

    /// Whether this node is so short of CPU that its peers' silence says little about them.
    package var isStarved: Bool { stretch > 1 }
}
