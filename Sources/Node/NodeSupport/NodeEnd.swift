// The ways in which a node ends without an error.

/// How a run has ended.
package enum NodeEnd: Hashable, Sendable {
    /// In order, as it was asked to.
    case stopped
    /// By `[work] exit_when_idle`, with everything that it held proven to be elsewhere: its machine may go.
    case idle
    /// The ledger was set aside: the program is to be started anew, with the same process id where somebody watches it. Signals,
    /// files and sockets of this run would be in the way of another one in this process.
    case startAgain
}
