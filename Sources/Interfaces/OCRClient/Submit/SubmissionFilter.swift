// A step between the sources that a submission finds and the node.

import Wire

/// Uploads or checks the entries of a submission before they are sent.
package protocol SubmissionFilter: Sendable {
    /// Changes the header, after its recipe was set.
    func adjust(_ header: inout Ocr_V1_SubmitHeader)
    /// Returns one entry for each entry, in order. One that is given a failure becomes a failed job. An error ends the
    /// submission.
    func prepare(_ entries: [Ocr_V1_SubmitEntry], batch: String) async throws -> [Ocr_V1_SubmitEntry]
}
