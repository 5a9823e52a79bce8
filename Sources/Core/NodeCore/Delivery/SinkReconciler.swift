// Decides whether the sink of a finished batch may be closed, and which lost results must be delivered again first
// (docs/internals/completeness.md#the-journal-of-a-sink). `Adoption` restores the records that only the sink has.

package import ClusterModel
internal import Coordination

/// The closing decisions of one node.
package struct SinkReconciler: Sendable {
    /// The token of the opening during which lost results were last repeated.
    private var repeated: [BatchID: String] = [:]

    package init() {}

    /// Whether a job has ended, and none of the states that the sink has of its source delivers it.
    package static func isLost(_ record: Record, among states: [SinkEntry]) -> Bool {
        record.outcome != .pending && !states.contains { $0.accountsFor(record) }
    }

    /// What has lost jobs delivered again, each in a new epoch. A done one must run, unless the cluster still has its text.
    ///
    /// - Parameters:
    ///   - kept: the whole results of those that a second pass has improved, whose own jobs keep them.
    ///   - isAll: false if more of the same loss are to follow.
    /// - Returns: nil for the second loss of one opening. A sink that keeps losing results, or lists them late, must not
    ///   keep the cluster busy for ever.
    package mutating func repetitions(
        of lost: [Record], kept: [JobKey: StoredResult], in batch: BatchID, token: String, isAll: Bool
    ) -> [Submission]? {
        guard repeated[batch] != token else { return nil }
        if isAll { repeated[batch] = token }
        return lost.map { record in
            var next: Record = record
            next.epoch = NextEpoch.retry(after: record.epoch)
            let result: StoredResult? = kept[record.key]
            return Submission(
                key: record.key, specification: record.specification, fileEpoch: next.epoch,
                sinkEntry: record.outcome == .done && result == nil
                    ? nil : RecordCopy(sequence: 0, record: next, result: result),
                isRestored: true)
        }
    }
}
