// A step between the sources that a submission finds and the node.

import AdminCodec
import ClusterModel
import Submission
internal import Wire

/// Uploads or checks the entries of a submission before they are sent.
package protocol SubmissionFilter: Sendable {
    /// Changes the header.
    func adjust(_ header: inout SubmitHeader)
    /// Returns one entry for each entry, in order. One that is rejected becomes a failed job. An error ends the
    /// submission.
    func prepare(_ entries: [SubmitEntry], batch: String) async throws -> [SubmitEntry]
}

/// What becomes one job.
package enum SubmitEntry: Sendable {
    case input(SourceEntry)
    /// An input to record as a failed job.
    case rejected(SourceReference, Failure)

    /// The source of its job.
    package var source: SourceReference {
        switch self {
        case .input(let entry): entry.source
        case .rejected(let name, _): RejectedInput.source(for: name.withoutSecrets)
        }
    }

    var failure: Failure? { if case .rejected(_, let failure) = self { failure } else { nil } }

    var message: Ocr_V1_SubmitEntry {
        switch self {
        case .input(let entry): Ocr_V1_SubmitEntry(entry)
        case .rejected(let name, let failure): Ocr_V1_SubmitEntry(name, failure)
        }
    }
}
