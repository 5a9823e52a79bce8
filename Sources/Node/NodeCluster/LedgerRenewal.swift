// When a node's ledger is damaged, it is set aside and a new one is filled from the replicas
// (docs/internals/coordination.md). Only
// where there are others to fill it: a node alone has no other copy, and refuses to start instead.

import ClusterModel
import Ledger
import Logging
import NodeSupport

/// Opens a node's ledger, and replaces one that is damaged.
package enum LedgerRenewal {

    /// Whether other nodes are known that may hold what this one's ledger did.
    package static func isPossible(_ options: NodeOptions) -> Bool {
        !ClusterFiles.members(directory: options.dataDirectory).isEmpty
    }

    /// Moves the ledger out of the way. Throws when that is impossible; then nothing, or some of it, has moved.
    package static func setAside(_ options: NodeOptions, because reason: String, _ logger: Logger) throws(LedgerError) {
        let location = try LedgerQuarantine.setAside(directory: options.dataDirectory)
        logger.critical("\(reason): the ledger was moved to \(location); rebuilding it from the other nodes")
    }

    /// Opens the ledger and chooses the boot of this run. A damaged ledger is set aside where others hold what it held.
    package static func open(_ options: NodeOptions, _ logger: Logger) throws(LedgerError) -> (SQLiteLedger, Boot) {
        let directory: String = options.dataDirectory
        let identity: NodeID? = try besideLedger { () throws(OperationError) in
            try ClusterFiles.identity(directory: directory)
        }
        let ledger: SQLiteLedger
        do throws(LedgerError) {
            ledger = try SQLiteLedger(directory: directory, layout: options.layout, identity: identity)
        } catch {
            guard error.kind == .corrupt, isPossible(options) else { throw error }
            try setAside(options, because: error.message, logger)
            ledger = try SQLiteLedger(directory: directory, layout: options.layout, identity: identity)
        }
        return try besideLedger { () throws(OperationError) in
            try ClusterFiles.write(identity: ledger.nodeID, directory: directory)
            return (ledger, try ClusterFiles.boot(ledger: ledger.boot, directory: directory))
        }
    }

    /// Uses the files beside the ledger, whose errors count as its own.
    private static func besideLedger<Value>(_ body: () throws(OperationError) -> Value) throws(LedgerError) -> Value {
        do { return try body() } catch { throw LedgerError(.ioError, error.message, hint: error.hint) }
    }
}
