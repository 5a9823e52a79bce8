// The ways in which a node ends without an error.

/// How a run has ended.
package enum NodeEnd: Hashable, Sendable {
    /// In order, as it was asked to.
    case stopped
    /// By `[work] exit_when_idle`, with everything that it held proven to be elsewhere: its machine may go.
    case idle
    /// The ledger was set aside, and the program must restart, with the same process ID for any supervisor. The
    /// signals, files and sockets of this run would interfere with a second run in this process.
    case startAgain
}
