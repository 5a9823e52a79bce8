// The part of a drain that hands over source files.

import ClusterModel
import NodeCore

/// Copies the files that only this machine can read, and that are still needed, to other nodes.
package protocol DrainSpooling: Sendable {
    /// Makes one pass over the files. Returns when all have their replicas or are refused, or at the deadline.
    ///
    /// - Parameters:
    ///   - copies: false only finds the files that no other node has or can read.
    ///   - finishedBatches: those that are proven to need no file. It is called only if there are many files.
    func spool(
        within deadline: Duration, copies: Bool, finishedBatches: @escaping @Sendable () async -> Set<BatchID>,
        progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async -> SpoolingProgress
}
