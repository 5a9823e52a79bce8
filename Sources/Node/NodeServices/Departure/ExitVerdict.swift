// What a node's exit status says about its disk. A node that was to leave permanently exits with status 0 only if
// nothing is left behind, and `[work] idle_command` runs only after that is proven.

import ClusterModel
import Coordination
import Logging
import NodeCore
import NodeSupport

/// How a departure has ended, judged after the ledger was closed.
package enum ExitVerdict: Hashable, Sendable {
    /// It was stopped, or drained completely. `kept` names what only its disk has, where that was counted.
    case stopped(kept: String?)
    /// It exited for lack of work, and its disk is not needed.
    case idle
    /// The node was to leave permanently, and the deadline came before other nodes had confirmed these records.
    case unreplicated(String)
    /// It was to exit for lack of work, but its disk is needed after all.
    case notIdle(String)

    package init(_ control: DrainControl, _ own: NodeAnswers) async {
        let departure = control.departure
        let isLeaving = departure.mode == .leave
        if isLeaving, departure.end == .forced {
            if let left = departure.leftBehind {
                self = .unreplicated(left)
                return
            }
            // The deadline came before the first count: nothing that the ledger holds is confirmed.
            if departure.progress == nil {
                let total = try? await own.ownRecords().total
                self = total == 0 ? .stopped(kept: nil) : .unreplicated(total.map { "\($0) records" } ?? "its records")
                return
            }
        }
        if !control.purpose.isIdle {
            self = .stopped(kept: departure.leftBehind)
        } else if isLeaving, departure.end == .safe {
            self = .idle
        } else if let holdings = try? await own.holdings() {
            self = holdings.isEmpty ? .idle : .notIdle(holdings.text)
        } else {
            self = .notIdle("a ledger that cannot be read")
        }
    }

    /// The last words of a node whose shutdown hangs, from what is in memory. The status is 0 only after a complete drain.
    package static func failure(abandoning departure: Departure, isIdle: Bool, node name: String, directory: String)
        -> OperationError
    {
        let step = departure.stage < .leaving ? "before its ledger was closed" : "after its ledger was closed"
        let lead = "node \(name) did not shut down by its deadline and exits \(step)"
        let check = "check the disk of \(directory) (`dmesg`)"
        if departure.mode == .leave, departure.end == .safe {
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
        case .stopped(nil):
            logger.info("node \(name) has stopped")
            return .stopped
        case .stopped(let kept?):
            logger.warning(
                "node \(name) has stopped, and no running node has \(kept) of \(directory): restart it there")
            return .stopped
        case .idle:
            logger.info("node \(name) has stopped: no work is left, and nothing exists only on its disk")
            return .idle
        case .unreplicated(let left):
            throw OperationError(
                "node \(name) reached its deadline with unreplicated data: no other node has confirmed \(left)",
                hint: "keep \(directory) and restart the node there", kind: .incomplete)
        case .notIdle(let held):
            throw OperationError(
                "node \(name) was exiting for lack of work, but holds \(held)",
                hint: "keep \(directory) and restart the node there; idle_command was not run")
        }
    }
}
