// The entries of a submission, which both clients and nodes build.

import ClusterModel
import FoundationEssentials
import Submission
import Wire

extension Ocr_V1_SubmitEntry {
    /// An input to process.
    package init(_ entry: SourceEntry) {
        self.init()
        source = Data(entry.source.bytes)
        if let language = entry.language { self.language = language }
        if let priority = entry.priority { self.priority = Int32(clamping: priority) }
        companion = Data(Companion.stored(entry.companion, terms: entry.terms))
        guard let fingerprint = entry.fingerprint else { return }
        byteCount = fingerprint.byteCount
        modifiedNanoseconds = fingerprint.modifiedNanoseconds
        if let tag = fingerprint.tag { self.tag = Data(tag) }
    }

    /// An input to record as a failed job.
    package init(_ name: SourceReference, _ failure: Failure) {
        self.init()
        source = Data(RejectedInput.source(for: name.withoutSecrets).bytes)
        self.failure.code = failure.code.name
        self.failure.detail = failure.detail
    }
}
