// When a node's ledger is damaged, it is set aside and a new one is filled from the replicas
// (docs/internals/coordination.md). Only
// where there are others to fill it: a node alone has no other copy, and refuses to start instead.

import ClusterModel
import Ledger
import Logging
import NodeSupport
import Synchronization

/// Whether, and why, the node is to end and start again with a new ledger.
package final class LedgerRenewal: Sendable {
    private let wanted = Mutex<String?>(nil)

    package init() {}

    /// Why the ledger is to be set aside; nil if it is not.
    package var reason: String? { wanted.withLock { $0 } }

    package func want(_ reason: String) { wanted.withLock { if $0 == nil { $0 = reason } } }

    /// Whether other nodes are known that may hold what this one's ledger did.
    package static func isPossible(_ options: NodeOptions) -> Bool {
        !ClusterFiles.members(directory: options.dataDirectory).isEmpty
    }

    /// Moves the ledger out of the way. Throws when that is impossible; then nothing, or some of it, has moved.
    package static func setAside(_ options: NodeOptions, because reason: String, _ logger: Logger) throws(LedgerError) {
        let location = try LedgerQuarantine.setAside(directory: options.dataDirectory)
        logger.critical("\(reason): the ledger was moved to \(location); rebuilding it from the other nodes")
    }

    /// Opens the ledger; a damaged one is set aside where others hold what it held.
    package static func open(_ options: NodeOptions, _ logger: Logger) throws(LedgerError) -> SQLiteLedger {
        let identity: NodeID?
        do throws(OperationError) {
            identity = try ClusterFiles.identity(directory: options.dataDirectory)
        } catch {
            throw LedgerError(.ioError, error.message, hint: error.hint)
        }
        let ledger: SQLiteLedger
        do throws(LedgerError) {
            ledger = try SQLiteLedger(
                directory: options.dataDirectory, layout: options.layout, identity: identity)
        } catch {
            guard error.kind == .corrupt, isPossible(options) else { throw error }
            try setAside(options, because: error.message, logger)
            ledger = try SQLiteLedger(
                directory: options.dataDirectory, layout: options.layout, identity: identity)
        }
        do throws(OperationError) {
            try ClusterFiles.write(identity: ledger.nodeID, directory: options.dataDirectory)
        } catch {
            throw LedgerError(.ioError, error.message, hint: error.hint)
        }
        return ledger
    }
}
