// Decides what call-backs prove about the address that a node advertises.
//
// A refusal proves that the address is wrong. A timeout does not: when many nodes start at once, either side may be short of
// CPU time. So timeouts count only if they repeat, and only those that the calling member reported without delay.

package import ClusterModel

/// Why a member's call-back did not reach a node, over TCP and over UDP. Both are nil if the call-back succeeded.
package struct ReachabilityProblem: Hashable, Sendable {
    package var tcp: String?
    package var udp: String?

    /// What a member reports for a call that timed out. Nodes of all releases send this text: do not change it.
    package static let timeoutText: String = "nobody answers there"

    package init(tcp: String? = nil, udp: String? = nil) {
        self.tcp = tcp
        self.udp = udp
    }

    /// Whether something failed, and nothing failed in another way than by a timeout.
    package var isTimeout: Bool { Set([tcp, udp].compactMap(\.self)) == [Self.timeoutText] }

    /// Nil when both ways lead back.
    package func text(_ endpoint: Endpoint) -> String? {
        switch (tcp, udp) {
        case (nil, nil): nil
        case (let tcp?, _): "other nodes cannot reach this node at \(endpoint): \(tcp)"
        case (nil, let udp?): "datagrams (UDP) do not reach this node at \(endpoint): \(udp)"
        }
    }
}

/// The result of asking a member for a call-back.
package enum CallBackOutcome: Hashable, Sendable {
    case reported(ReachabilityProblem)
    /// One of the two nodes was too slow for a timeout to mean anything.
    case inconclusive
    /// The member is gone, or too old to know call-backs.
    case unavailable
}

/// The call-backs of one node so far.
package struct AddressEvidence: Sendable {
    /// Consecutive timeouts after which the address counts as unreachable.
    package static let timeoutCount: Int = 3
    /// Consecutive call-backs without a usable result after which the node stops asking.
    package static let inconclusiveCount: Int = 10

    /// The reachability problem that call-backs have proven; nil while there is none.
    package private(set) var problem: ReachabilityProblem?
    /// Whether another call-back is needed.
    package private(set) var isOpen: Bool = true
    private var timeouts: Int = 0
    private var inconclusive: Int = 0

    package init() {}

    /// Takes the result of one call-back into account.
    package mutating func note(_ outcome: CallBackOutcome) {
        switch outcome {
        case .unavailable: isOpen = false
        case .inconclusive:
            inconclusive += 1
            isOpen = inconclusive < Self.inconclusiveCount
        case .reported(let reported):
            inconclusive = 0
            timeouts = reported.isTimeout ? timeouts + 1 : 0
            isOpen = reported != ReachabilityProblem()
            if !reported.isTimeout || timeouts >= Self.timeoutCount { problem = isOpen ? reported : nil }
        }
    }
}
