// Decides whether a text from a backup replaces a later state of its job. A later epoch alone does not mean a better state.

package import ClusterModel
internal import Coordination

/// A done job whose whole result is in a backup.
package struct SavedResult: Sendable {
    /// A state of the same job in the cluster or its sink.
    package struct State: Sendable {
        fileprivate let epoch: UInt32
        fileprivate let outcome: Outcome
        fileprivate let version: UInt64?
        fileprivate let hasUnreadPages: Bool

        package init(epoch: UInt32, outcome: Outcome, fingerprint: SourceFingerprint?, hasUnreadPages: Bool) {
            (self.epoch, self.outcome) = (epoch, outcome)
            (version, self.hasUnreadPages) = (fingerprint?.version, hasUnreadPages)
        }
    }

    private let copy: RecordCopy

    package init(_ copy: RecordCopy) { self.copy = copy }

    /// The job in an epoch that wins over its latest state, if that state lacks the text. Otherwise nil.
    ///
    /// - Parameters:
    ///   - held: the job in the cluster.
    ///   - delivered: what the sink has of the job's source; nil if the batch has no sink.
    package func replacing(_ held: State?, delivered: [SinkEntry]?) -> RecordCopy? {
        var record: Record = copy.record
        let lines: [SinkEntry] = (delivered ?? []).filter {
            $0.record.specification.pages == record.specification.pages
        }
        let states: [State] =
            lines.map(\.record).map {
                State(
                    epoch: $0.epoch, outcome: $0.outcome, fingerprint: $0.specification.fingerprint,
                    hasUnreadPages: $0.hasUnreadPages)
            } + [held].compactMap(\.self)
        guard let latest = states.max(by: { ($0.epoch, $0.outcome) < ($1.epoch, $1.outcome) }),
            (latest.epoch, latest.outcome) >= (record.epoch, record.outcome),
            latest.version == record.specification.fingerprint?.version
        else { return nil }
        // A relabel or a second pass was asked for, and must not be undone.
        let isSameRun: Bool =
            latest.epoch / Limits.epochBlockSize == record.epoch / Limits.epochBlockSize
            && (latest.epoch == record.epoch || !NextEpoch.isImproved(latest.epoch))
        let lacksText: Bool =
            switch latest.outcome {
            case .failed, .cancelled: true
            case .pending: isSameRun && !record.hasUnreadPages
            case .done where latest.hasUnreadPages != record.hasUnreadPages: latest.hasUnreadPages
            case .done: isSameRun && delivered != nil && !lines.contains { $0.record.outcome == .done }
            }
        guard lacksText else { return nil }
        record.epoch = NextEpoch.returning(to: record.epoch, after: latest.epoch)
        return RecordCopy(sequence: 0, record: record, result: copy.result)
    }
}
