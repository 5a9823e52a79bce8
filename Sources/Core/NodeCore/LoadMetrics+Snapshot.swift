// Converts a coordinator snapshot into the load report that the membership core gossips with every probe
// (docs/internals/membership.md).

package import ClusterModel
package import Coordination

extension LoadMetrics {
    /// Creates a node's load report from its snapshot. The machine's cost is left out: the core does not know it.
    ///
    /// - Parameters:
    ///   - busy: slots that work.
    ///   - isDraining: whether the node is on its way out. One that stops is in any case.
    ///   - deadlineSeconds: left to the drain's deadline; nil without one.
    package init(of snapshot: CoordinatorSnapshot, busy: Int, isDraining: Bool, deadlineSeconds: Double? = nil) {
        let isLeaving = snapshot.isStopping || isDraining
        self.init(
            workers: UInt32(clamping: snapshot.slotCount), busy: UInt32(clamping: busy),
            backlog: UInt64(max(0, snapshot.backlog)),
            secondsToDrain: snapshot.secondsToDrain.map { UInt32(clamping: Int64(min($0, 1e9))) },
            isAccepting: !isLeaving && !snapshot.isPaused, isDraining: isLeaving,
            drainDeadlineSeconds: isLeaving ? deadlineSeconds.map { UInt32(clamping: Int64($0)) } : nil)
    }
}
