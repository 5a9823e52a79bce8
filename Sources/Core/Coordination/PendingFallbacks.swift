// What is under way for pages that Tesseract doubts (Coordinator+Doubtful).

import ClusterModel

/// The end of a first job that waits until its pages are a job of the second reader.
struct PendingFallback: Sendable {
    let slot: SlotIndex
    let assignment: Assignment
    let result: StoredResult
    let job: Submission
    /// The submission that is under way; nil when it is still to be made, or to be made again: nobody has answered in time.
    var request: RequestID?
    var isAdmitted = false
}

/// Ends of first jobs that wait for their jobs of the second reader.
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
