// A new signature for a file that was split: its further parts are jobs of their own, and need it too.

import ClusterModel
import Wire

extension Admissions {
    /// Gives the signatures of submitted files to the parts that earlier submissions made of them.
    func renewParts(of submissions: [Submission]) async throws {
        let signed: [Submission] = submissions.filter {
            $0.specification.signedURL != nil && !$0.specification.source.isPath
        }
        guard !signed.isEmpty else { return }
        let (known, _) = try await questions.details(of: signed.map(\.key))
        for submission in signed {
            let file: JobSpecification = submission.specification
            // Only a file whose first job is done has parts.
            guard let job = known[submission.key], job.line.outcome == Outcome.done.name,
                SignedURL(stored: job.signedURL)?.url != file.signedURL?.url
            else { continue }
            let parts: [Submission] = try await questions.file(ofJob: submission.key).jobs.dropFirst().map { detail in
                var part = JobSpecification(detail, batch: file.batch)
                part.signedURL = file.signedURL
                return Submission(part)
            }
            _ = try await changes.admission(of: parts)
        }
    }
}
