// Decides whether submitting a known file again reruns its job. The primary, a sink's adoption and a dry run all ask here.

import ClusterModel

extension JobSpecification {
    /// Whether the job was made for something else than the file that is there now.
    ///
    /// - Parameters:
    ///   - present: nil if the file was not examined.
    ///   - failure: why the job has ended without a result, even if that was dismissed.
    ///   - createdSeconds: when the batch was created. A job without a version has read any object that is older.
    package func isOutdated(by present: SourceFingerprint?, failure: Failure?, createdSeconds: Int64) -> Bool {
        guard let present else { return false }
        if pages == .all, failure?.code == .objectMissing || failure?.code == .sourceMissing { return true }
        if let fingerprint { return present.isOther(than: fingerprint) }
        return pages == .all && !source.isPath
            && (present.modifiedNanoseconds == 0 || present.modifiedNanoseconds / 1_000_000_000 >= createdSeconds)
    }

    /// Whether the job may be that of another machine's file with the same path as a submitted one.
    ///
    /// - Parameter hasFailure: whether the job has ended without a result. A rejected input has no version.
    package func mayBeFromElsewhere(
        than file: SourceFingerprint?, origin: NodeID?, sender: String?, hasFailure: Bool
    ) -> Bool {
        guard fingerprint != file, fingerprint != nil || hasFailure else { return false }
        return self.origin != origin || self.sender != nil && self.sender != sender
    }

    /// The machine that has uploaded the file; nil for other files and for uploads of release 0.4.0 and earlier.
    ///
    /// An upload has no URL to sign, so this takes that field, which every release stores and replicates.
    package var sender: String? {
        get { source.isPath ? signedURL?.url.text : nil }
        set { signedURL = newValue.map { SignedURL(SourceReference(path: $0)) } }
    }
}

extension Record {
    /// Whether a file's first job reruns for the existing OCR, or for other terms of use, that a submission has found.
    ///
    /// A file that has only appeared beside a recognised image may be an export of that very result.
    func hasOutdatedCompanion(beside submitted: JobSpecification, _ profile: Profile) -> Bool {
        guard specification.pages == .all, outcome != .cancelled else { return false }
        let terms: [String] = [specification, submitted].map { Companion.terms(in: $0.companion) }
        if !terms.contains(""), terms[0] != terms[1] { return true }
        guard profile.readsExistingOCR, specification.origin == submitted.origin || !specification.source.isPath,
            let found = Companion(stored: submitted.companion)
        else { return false }
        guard let known = Companion(stored: specification.companion) else {
            return profile.existingText == .keep || outcome == .pending
        }
        return known.source == found.source && found.fingerprint != nil && known.fingerprint != found.fingerprint
    }
}
