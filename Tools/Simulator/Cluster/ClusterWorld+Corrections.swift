// People who correct the results of a simulated cluster while it suffers its faults, and what they may rely on.

internal import ClusterModel
internal import Coordination

/// A correction that a client was told is safe.
struct PromisedCorrection {
    let key: JobKey
    let correction: Correction
    /// The disks that held it then, and how many disks had been lost before.
    let copies: Int
    let lossesBefore: Int
}

extension StoredResult {
    /// A simulated result keeps the first half of its digest, and the second half tells which corrections it shows.
    func showingCorrections(of record: Record) -> StoredResult? {
        let shown = Bits128(high: digest.high, low: record.corrections.all.reduce(0) { $0 &+ $1.id })
        return hasText && shown != digest ? StoredResult(digest: shown, body: shown.bytes + stub.body) : nil
    }
}

extension Record {
    /// Whether its result is a recognition with this digest, apart from its corrections.
    func isMade(from digest: Bits128) -> Bool {
        corrections.isEmpty ? resultDigest == digest : resultDigest?.high == digest.high
    }
}

extension ClusterWorld {
    private static let correctionCount: Int = 40
    /// So few jobs of a submission are corrected that many corrections meet.
    private static let correctedJobCount: Int = 4

    /// Corrects some jobs of a submission at random times, through random nodes.
    func requestCorrections(_ task: SubmissionTask, of batch: Batch) {
        for _ in 0..<Self.correctionCount {
            let number: Int = task.numbers.lowerBound + chance.number(below: Self.correctedJobCount)
            after(chance.uniform(.seconds(1), .seconds(60))) { $0.correct(JobRegistry.key(batch.id, number)) }
        }
    }

    private func correct(_ key: JobKey) {
        let open: [ClusterNode] = open
        guard !open.isEmpty, case let node = open[chance.number(below: open.count)],
            let holder = open.first(where: { isInReach($0, of: node) && record(key, on: $0)?.outcome == .done }),
            var record = record(key, on: holder)
        else { return }
        let correction = Correction(
            id: chance.generator.next(), seconds: 0, page: 1, scan: 0, corners: [0, 0, 1, 1], hasBox: true,
            recognised: "", text: "", replaces: [])
        record.corrections = record.corrections.union(Corrections([correction]))
        let copy = RecordCopy(sequence: 0, record: record, result: try? holder.disk.result(key))
        var entry = Submission(key: key, specification: record.specification, sinkEntry: copy, isRestored: true)
        entry.isCorrection = true
        let hear: (CoordinatorReply?) -> Void = { [unowned self] reply in
            guard case .submitted(let admission) = reply, admission.refusal == nil, admission.unanswered == 0,
                jobs[key]?.mayBeGone == false
            else { return }
            let held: Int = disks.count { self.record(key, on: $0)?.corrections.all.contains(correction) == true }
            if held + lossCount + nodes.count(where: \.isGone) < admission.copies {
                violate(.copies, "\(node.name) promised \(admission.copies) copies of a correction; there are \(held)")
            }
            checker.corrections.append(
                PromisedCorrection(key: key, correction: correction, copies: held, lossesBefore: lossCount))
        }
        ask(node, .follow(hear)) { .submit($0, [entry]) }
    }

    /// At rest, a record has every correction that was promised, and its result shows them all.
    func checkCorrections(of record: Record) {
        for promise in checker.corrections
        where promise.key == record.key && lossCount - promise.lossesBefore < promise.copies
            && jobs[record.key]?.mayBeGone == false && !record.corrections.all.contains(promise.correction)
        {
            violate(.lost, "\(ClusterText.text(record)) has lost a correction")
        }
        guard !record.corrections.isEmpty, let digest = record.resultDigest,
            StoredResult(digest: digest, body: digest.bytes).showingCorrections(of: record) != nil
        else { return }
        violate(.outcome, "the result of \(ClusterText.text(record)) does not show its corrections")
    }
}
