// What a node's exit status says about its disk. A node that was to leave permanently exits with status 0 only if
// `NodeClaim` is proved, and `[work] idle_command` runs only then.

import ClusterModel
import Coordination
import Logging
import NodeCore
import NodeSupport

/// How a departure has ended, judged after the ledger was closed.
package enum ExitVerdict: Hashable, Sendable {
    /// It was stopped, and its disk is kept. `kept` names what only that disk has, where that was counted.
    case stopped(kept: String?)
    /// It has drained, and its machine may be terminated.
    case drained(Success)
    /// It exited for lack of work, and its machine may be terminated.
    case idle(Success)
    /// It exited because its cluster made no progress, for this reason, and its machine may be terminated.
    case stalled(String, Success)
    /// The node was to leave permanently, but ended before that was proved safe, for this reason.
    case unsafe(String)
    /// It was to exit for lack of work, but its machine may still be needed, for this reason.
    case notIdle(String)

    package init(_ control: DrainControl) async {
        let departure = control.departure
        let isIdle: Bool = control.purpose.isIdle
        guard isIdle || departure.mode == .leave && departure.end != .stopped else {
            self = .stopped(kept: departure.leftBehind)
            return
        }
        let verdict: Verdict = await control.verdict()
        if let success = verdict.success, control.purpose.isStalled {
            self = .stalled(departure.reason, success)
        } else if let success = verdict.success {
            self = isIdle ? .idle(success) : .drained(success)
        } else {
            let wasCutShort: Bool = departure.mode == .leave && departure.end == .forced
            self = isIdle && !wasCutShort ? .notIdle(verdict.reason) : .unsafe(verdict.reason)
        }
    }

    /// The last words of a node whose shutdown hangs, from what is in memory. The status is 0 only after a complete drain.
    package static func failure(abandoning departure: Departure, isIdle: Bool, node name: String, directory: String)
        -> OperationError
    {
        let step = departure.stage < .leaving ? "before its ledger was closed" : "after its ledger was closed"
        let lead = "node \(name) did not shut down by its deadline and exits \(step)"
        let check = "check the disk of \(directory) (`dmesg`)"
        if Verdict(departure.claim).isProved {
            return OperationError(
                "\(lead); other nodes have all its data", hint: check, kind: isIdle ? .failed : .harmless)
        }
        let left = departure.leftBehind.map { "no other node has confirmed \($0)" } ?? "it may hold unreplicated data"
        // Status 2 keeps a service manager from undoing a requested stop; a node that failed by itself is restarted.
        return OperationError(
            "\(lead); \(left)", hint: "\(check), keep the directory and restart the node there",
            kind: departure.isUnderWay ? .incomplete : .failed)
    }

    /// Logs the node's last line. Throws where the exit status must not be 0.
    package func conclude(node name: String, directory: String, _ logger: Logger) throws(OperationError) -> NodeEnd {
        switch self {
        case .stopped(nil), .drained:
            logger.info("node \(name) has stopped")
            return .stopped
        case .stopped(let kept?):
            logger.warning(
                "node \(name) has stopped, and no running node has \(kept) of \(directory): restart it there")
            return .stopped
        case .idle:
            logger.info("node \(name) has stopped: no work is left, and no result exists only in its data directory")
            return .idle
        case .stalled(let reason, _):
            return .stalled(
                OperationError(
                    "node \(name) has stopped because its cluster made no progress: \(reason)",
                    hint: "fix the cause, then restart the nodes or repeat the submissions on a new cluster",
                    kind: .incomplete))
        case .unsafe(let reason):
            throw OperationError(
                "node \(name) stopped before its drain was complete: \(reason)",
                hint: "keep \(directory) and restart the node there", kind: .incomplete)
        case .notIdle(let reason):
            throw OperationError(
                "node \(name) was exiting for lack of work, but \(reason)",
                hint: "keep \(directory) and restart the node there; idle_command was not run")
        }
    }
}
