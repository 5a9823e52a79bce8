// The ways in which a node ends in order.

import ClusterModel

/// How a run has ended.
package enum NodeEnd: Hashable, Sendable {
    /// In order, as it was asked to.
    case stopped
    /// By `[work] exit_when_idle`, with everything that it held proven to be elsewhere: its machine may go.
    case idle
    /// By `[work] exit_when_stalled`: its machine may go too, and the process ends with this error.
    case stalled(OperationError)
    /// The ledger was set aside, and the program must restart, with the same process ID for any supervisor. The
    /// signals, files and sockets of this run would interfere with a second run in this process.
    case startAgain
}
