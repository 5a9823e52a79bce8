package import ClusterModel

/// A job in one of its epochs: whoever prepares it does not know yet which attempt it becomes.
package struct JobEpoch: Hashable, Sendable {
    package let key: JobKey
    package let epoch: UInt32

    package init(_ assignment: Assignment) {
        key = assignment.key
        epoch = assignment.epoch
    }
}
