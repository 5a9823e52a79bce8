// Why a node ends that nobody has asked to: its ledger failed or is damaged, or the cluster does not want it.

import ClusterModel
import Logging
import NodeCluster
import NodeSupport
import Synchronization

/// Records a node's fatal errors, requests its shutdown, and reports the cause when it exits.
package final class FatalErrorHandler: Sendable {
    private struct State {
        var ledger: LedgerError?
        var cluster: OperationError?
        /// Why the ledger is to be set aside; nil if it is not.
        var renewal: String?
    }

    package let departure = Departure()
    private let state = Mutex(State())
    private let options: NodeOptions
    private let logger: Logger

    package init(_ options: NodeOptions, _ logger: Logger) {
        self.options = options
        self.logger = logger
    }

    /// Whether the node starts again at once, with a new ledger.
    package var startsAgain: Bool { state.withLock { $0.renewal != nil } }

    /// The step loop has ended by itself.
    func ledgerFailed(_ error: LedgerError) {
        state.withLock { $0.ledger = error }
        logger.critical("the ledger failed, stopping the node: \(error)")
        if error.kind == .corrupt { sawDamage(error) }
        departure.request(within: .zero)
    }

    /// Another process has this node's identity, or `node join` was refused. The first failure counts.
    package func clusterFailed(_ failure: OperationError) {
        state.withLock { if $0.cluster == nil { $0.cluster = failure } }
        departure.request(within: .zero)
    }

    /// Something that reads beside the loop has seen that the ledger's file is damaged.
    func sawDamage(_ error: LedgerError) {
        guard LedgerRenewal.isPossible(options) else { return }
        state.withLock { $0.renewal = $0.renewal ?? error.message }
        departure.request(within: .zero)
    }

    /// Once everything has stopped: why the node starts again with a new ledger, nil when it does not. Throws what ended it.
    package func outcome() throws(OperationError) -> String? {
        let state = state.withLock { $0 }
        if let reason = state.renewal { return reason }
        if let error = state.ledger { throw OperationError(ledger: error) }
        if let failure = state.cluster { throw failure }
        return nil
    }
}
