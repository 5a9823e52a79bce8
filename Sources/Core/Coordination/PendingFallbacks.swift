// First-pass results that are held back until their low-confidence pages have been admitted as a job for the fallback
// engine (Coordinator+Fallback).

import ClusterModel

/// A first-pass result that is not stored until the fallback job for its low-confidence pages has been admitted.
struct PendingFallback: Sendable {
    let slot: SlotIndex
    let assignment: Assignment
    let result: StoredResult
    let job: Submission
    /// The submission that is under way; nil when it is still to be made, or to be made again: nobody has answered in time.
    var request: RequestID?
    var isAdmitted = false
}

/// All first-pass results on this node that wait for the admission of their fallback jobs.
struct PendingFallbacks: Sendable {
    /// By the key of the first job.
    private(set) var byKey: [JobKey: PendingFallback] = [:]

    subscript(key: JobKey) -> PendingFallback? {
        get { byKey[key] }
        set { byKey[key] = newValue }
    }

    /// Whether there is something to do at once.
    var hasReady: Bool { byKey.values.contains { $0.isAdmitted || $0.request == nil } }

    /// Takes the answer to a submission, if one of these has made it. A batch that was removed has no job to wait for.
    mutating func note(_ admission: Admission, for request: RequestID) {
        guard let key = byKey.first(where: { $0.value.request == request })?.key else { return }
        if admission.unanswered > 0, admission.refusal == nil {
            byKey[key]?.request = nil
        } else {
            byKey[key]?.isAdmitted = true
        }
    }
}
