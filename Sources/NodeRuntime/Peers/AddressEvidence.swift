// Decides what call-backs prove about the address that a node advertises.
//
// A refusal proves that the address is wrong. A timeout does not: when many nodes start at once, either side may be short of
// CPU time. So timeouts count only if they repeat, and only those that the calling member reported without delay.

/// The call-backs of one node so far.
struct AddressEvidence: Sendable {
    /// Consecutive timeouts after which the address counts as unreachable.
    static let timeoutCount: Int = 3
    /// Consecutive call-backs without a usable result after which the node stops asking.
    static let inconclusiveCount: Int = 10

    /// The problem that is proven; nil while there is none.
    private(set) var trouble: AddressTrouble?
    /// Whether another call-back is needed.
    private(set) var isOpen: Bool = true
    private var timeouts: Int = 0
    private var inconclusive: Int = 0

    /// Takes the result of one call-back into account.
    mutating func note(_ outcome: CallBack.Outcome) {
        switch outcome {
        case .unavailable: isOpen = false
        case .inconclusive:
            inconclusive += 1
            isOpen = inconclusive < Self.inconclusiveCount
        case .reported(let reported):
            inconclusive = 0
            timeouts = reported.isTimeout ? timeouts + 1 : 0
            isOpen = reported != AddressTrouble()
            if !reported.isTimeout || timeouts >= Self.timeoutCount { trouble = isOpen ? reported : nil }
        }
    }
}
