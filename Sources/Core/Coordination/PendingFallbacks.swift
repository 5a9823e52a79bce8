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

/// All first-pass results on this node that wait for the admission of their fallback jobs, by the key of the first job.
extension [JobKey: PendingFallback] {
    /// Whether there is something to do at once.
    var hasReady: Bool { values.contains { $0.isAdmitted || $0.request == nil } }

    /// Takes the answer to a submission, if one of these has made it. A batch that was removed has no job to wait for.
    mutating func note(_ admission: Admission, for request: RequestID) {
        guard let key = first(where: { $0.value.request == request })?.key else { return }
        if admission.unanswered > 0, admission.refusal == nil {
            self[key]?.request = nil
        } else {
            self[key]?.isAdmitted = true
        }
    }
}
