// Compares a text from a backup with a later state of its job. A later epoch alone does not mean a better state.

package import ClusterModel
internal import Coordination

/// A done job whose whole result is in a backup.
package struct SavedResult: Sendable {
    /// A state of the job in a cluster, a sink or a backup.
    package struct State: Sendable {
        fileprivate let version: UInt64?
        fileprivate let language: String
        fileprivate let digest: Bits128?
        fileprivate let epoch: UInt32
        fileprivate let outcome: Outcome
        fileprivate let hasUnreadPages: Bool
        fileprivate let isNotRelabelled: Bool

        package init(_ job: JobSpecification, _ part: FilePart, epoch: UInt32, digest: Bits128?) {
            (version, language, self.digest, self.epoch) = (job.fingerprint?.version, job.language, digest, epoch)
            (outcome, hasUnreadPages, isNotRelabelled) = (part.outcome, part.hasUnreadPages, part.isNotRelabelled)
        }

        package init(_ record: Record) {
            self.init(record.specification, record.part, epoch: record.epoch, digest: record.resultDigest)
        }

        /// Whether both are done, and this one lacks pages, the relabelling or the improvement that `saved` has.
        package func fallsShort(of saved: State) -> Bool {
            guard outcome == .done, saved.outcome == .done, digest != saved.digest else { return false }
            if hasUnreadPages != saved.hasUnreadPages { return hasUnreadPages }
            guard version == saved.version, !saved.isNotRelabelled else { return false }
            if isNotRelabelled { return language == saved.language }
            // A job whose improved text was lost runs again with the options of the first pass.
            if NextEpoch.isImproved(saved.epoch),
                [saved.epoch, NextEpoch.repetition(after: saved.epoch)].contains(epoch)
            {
                return true
            }
            // A cancelled relabel returns to its earlier language.
            return language != saved.language && isSameRun(as: saved)
                && NextEpoch.isRelabel(saved.epoch, to: saved.language)
        }

        /// Whether the job has neither restarted nor been improved since `saved`.
        fileprivate func isSameRun(as saved: State) -> Bool {
            epoch == saved.epoch || epoch < NextEpoch.changedFile(after: saved.epoch) && !NextEpoch.isImproved(epoch)
        }
    }

    package enum Decision: Sendable {
        /// The merge of records decides. It keeps the text for a rerun that lacks one (`EarlierResult`).
        case merge
        /// Its latest state lacks the text, and this one wins over it.
        case replace(RecordCopy)
        /// It has restarted, there is no later text, and this one does not fit or might not be used.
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
        let saved = State(record)
        let lines: [SinkEntry] = (delivered ?? []).filter {
            $0.record.specification.pages == record.specification.pages && !$0.record.part.isBeyondEnd
        }
        let states: [State] = [held].compactMap(\.self) + lines.map { State($0.record) }
        guard let latest = states.max(by: { ($0.epoch, $0.outcome) < ($1.epoch, $1.outcome) }),
            (latest.epoch, latest.outcome) >= (record.epoch, record.outcome)
        else { return .merge }
        let isUndelivered: Bool =
            delivered != nil
            && !lines.contains {
                $0.record.outcome == .done && $0.record.specification.fingerprint?.version == latest.version
                    && ($0.record.epoch >= record.epoch || $0.accountsFor(record))
            }
        let (isLost, isWorse) = (isUndelivered && latest.outcome == .done, latest.fallsShort(of: saved))
        guard latest.version == saved.version else {
            return isLost || isWorse || latest.outcome != .done ? .conflict : .merge
        }
        // The rerun may fall back on the stub of a later text, which is lost too.
        if isUndelivered, held?.outcome == .pending, latest.epoch > record.epoch { return .conflict }
        guard isLost || isWorse else { return .merge }
        // The text of a relabel or a second pass may be on its way to the sink.
        guard isWorse || latest.digest == saved.digest || latest.isSameRun(as: saved) else { return .conflict }
        record.epoch = NextEpoch.returning(to: record.epoch, after: latest.epoch)
        return .replace(RecordCopy(sequence: 0, record: record, result: copy.result))
    }
}
