// This node's estimate of its own slowness (Lifeguard §IV-A, "LHA-Probe", the local health multiplier).
//
// Every sign that this node is slow raises the score: a failed probe without the expected nacks, a suspicion that it
// had to refute, a missed deadline or a late answer. Every successful probe lowers it. The probe interval and timeout
// are multiplied by score + 1.

struct LocalHealth: Hashable, Sendable {
    /// 0 (healthy) ... maximum.
    private(set) var score = 0
    let maximum: Int

    init(maximum: Int) { self.maximum = maximum }

    var multiplier: Int { score + 1 }

    mutating func worsen(by count: Int = 1) { score = min(maximum, score + count) }

    mutating func improve() { score = max(0, score - 1) }
}
