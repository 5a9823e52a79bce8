// The interface between the coordinator and a worker slot: the assignment of a job, and how it ended.

/// A job handed to a worker slot.
package struct Assignment: Hashable, Sendable {
    package let key: JobKey
    package let epoch: UInt32
    /// Which attempt this is, counted from 1; already marked in the ledger.
    package let attempt: UInt32
    /// Earlier attempts that failed for a reason that may pass.
    package let failures: UInt32
    package let specification: JobSpecification
    package let profile: Profile
    /// Whether another node will try the job if it fails here for a reason that may be this machine's.
    package let canRetryElsewhere: Bool

    package init(
        key: JobKey, epoch: UInt32, attempt: UInt32, failures: UInt32 = 0, specification: JobSpecification,
        profile: Profile, canRetryElsewhere: Bool = false
    ) {
        self.canRetryElsewhere = canRetryElsewhere
        self.key = key
        self.epoch = epoch
        self.attempt = attempt
        self.failures = failures
        self.specification = specification
        self.profile = profile
    }
}

/// How an assignment ended.
package enum WorkOutcome: Hashable, Sendable {
    case recognised(StoredResult)
    /// The first part of a file of so many pages (`PageSplit`): its job is done when the others are jobs.
    case recognisedFirstPart(StoredResult, pageCount: Int)
    case failed(Failure)
    /// The job was given back un-started or interrupted by a stop: no attempt's fault.
    case returned

    package var isResult: Bool { recognition != nil }

    /// Its result, with the file's number of pages if that is a first part.
    package var recognition: (result: StoredResult, pageCount: Int?)? {
        switch self {
        case .recognised(let result): (result, nil)
        case .recognisedFirstPart(let result, let pageCount): (result, pageCount)
        case .failed, .returned: nil
        }
    }
}
