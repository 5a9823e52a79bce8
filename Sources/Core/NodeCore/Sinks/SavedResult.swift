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
        /// Of its result, if that is known.
        package var digest: Bits128?

        package init(epoch: UInt32, outcome: Outcome, fingerprint: SourceFingerprint?, hasUnreadPages: Bool) {
            (self.epoch, self.outcome) = (epoch, outcome)
            (version, self.hasUnreadPages) = (fingerprint?.version, hasUnreadPages)
        }
    }

    package enum Decision: Sendable {
        /// The merge of records decides. It keeps the text for a rerun that lacks one (`EarlierResult`).
        case merge
        /// Its latest state lacks the text, and this one wins over it.
        case replace(RecordCopy)
        /// It has restarted, there is no later text, and this one does not fit or may not be used.
        case conflict
    }

    private let copy: RecordCopy

    package init(_ copy: RecordCopy) { self.copy = copy }

    /// Compares the job with its latest state.
    ///
    /// - Parameters:
    ///   - held: the job in the cluster.
    ///   - delivered: what the sink has of the job's source; nil if the batch has no sink.
    package func decide(_ held: State?, delivered: [SinkEntry]?) -> Decision {
        var record: Record = copy.record
        let lines: [SinkEntry] = (delivered ?? []).filter {
            $0.record.specification.pages == record.specification.pages && !$0.record.part.isBeyondEnd
        }
        let states: [State] =
            lines.map(\.record).map {
                State(
                    epoch: $0.epoch, outcome: $0.outcome, fingerprint: $0.specification.fingerprint,
                    hasUnreadPages: $0.hasUnreadPages)
            } + [held].compactMap(\.self)
        guard let latest = states.max(by: { ($0.epoch, $0.outcome) < ($1.epoch, $1.outcome) }),
            (latest.epoch, latest.outcome) >= (record.epoch, record.outcome)
        else { return .merge }
        let isUndelivered: Bool =
            delivered != nil
            && !lines.contains {
                $0.record.outcome == .done && $0.record.specification.fingerprint?.version == latest.version
                    && ($0.record.epoch >= record.epoch || $0.accountsFor(record))
            }
        let isLost: Bool = isUndelivered && latest.outcome == .done
        let lacksPages: Bool = latest.hasUnreadPages && !record.hasUnreadPages
        guard latest.version == record.specification.fingerprint?.version else {
            return isLost || latest.outcome != .done || lacksPages ? .conflict : .merge
        }
        // The rerun may fall back on the stub of a later text, which is lost too.
        if isUndelivered, held?.outcome == .pending, latest.epoch > record.epoch { return .conflict }
        let readsMore: Bool = latest.epoch == record.epoch && lacksPages
        guard isLost || readsMore else { return .merge }
        // The text of a relabel or a second pass may be on its way to the sink.
        guard
            latest.epoch == record.epoch || latest.digest == record.resultDigest
                || latest.epoch < NextEpoch.changedFile(after: record.epoch) && !NextEpoch.isImproved(latest.epoch)
        else { return .conflict }
        record.epoch = NextEpoch.returning(to: record.epoch, after: latest.epoch)
        return .replace(RecordCopy(sequence: 0, record: record, result: copy.result))
    }
}
